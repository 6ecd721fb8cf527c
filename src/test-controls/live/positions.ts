/** Whether a group's members know where to read. One that has yet to look up the latest offset would skip the next record. */
import { offsetsByKey, partitionKey, type TopicPartition } from '../../client/admin/offsets';
import type { Links } from './links';
import { clientsOf, type LiveGroup, type Members } from './members';
import type { Operations } from './operations';

/** A member that has an offset, but has not fetched from it for this long, has paused the partition. */
const PAUSED_MS = 1_000;

export class Positions {
  constructor(
    private readonly links: Links,
    private readonly members: Members,
    private readonly operations: Operations,
  ) {}

  /**
   * The subscribed partitions without a position, as of the last `survey`. Only a fetch proves one at once. After a
   * look-up or with a committed offset, the member may still seek, or may only be computing its lag.
   *
   * @param mayBePaused  With false, nothing but a fetch counts.
   */
  missing(group: LiveGroup, mayBePaused: boolean): readonly TopicPartition[] {
    const { operations } = this;
    const { assignedMs, groupId, topics } = group;
    const partitions = operations.partitionsOf(topics);
    if (group.isShare) return partitions.filter((one) => operations.shareStartOf(groupId, one) === undefined);
    const clients = clientsOf([group]);
    const links = this.links.live().filter(({ client }) => clients.includes(client));
    // A fetch names no group, so the groups that share a client id are counted together.
    const sharing = this.members.live().filter((one) => clientsOf([one]).some((id) => clients.includes(id)));
    const committed = offsetsByKey(operations.committedOffsets(groupId));
    return partitions.filter((partition) => {
      const [key, log] = [partitionKey(partition), operations.logOf(partition)];
      const isInLog = (offset = -1) =>
        log !== undefined && log.startOffset <= offset && offset <= log.endOffset;
      const groupCount = sharing.filter((one) => !one.isShare && one.topics.includes(partition.topic)).length;
      const lacking =
        groupCount - links.filter((link) => isInLog(link.offsetFetchedSince(assignedMs, key))).length;
      if (lacking <= 0 || !mayBePaused) return lacking > 0;
      const lookUpsMs = links
        .flatMap((link) => link.lookUpsMs.get(key) ?? [])
        .filter((ms) => ms >= assignedMs);
      const hasOffset = isInLog(committed.get(key)) || lookUpsMs.length >= lacking;
      return !hasOffset || this.links.nowMs() < Math.max(assignedMs, ...lookUpsMs) + PAUSED_MS;
    });
  }
}
