/** The state, members and lag of a group of any type. */
import { ErrorCode } from '../../../protocol';
import { findGroup, type MemberDescription } from '../admin/group-descriptions';
import { listGroups } from '../admin/groups';
import { groupOffsets, type PartitionLag } from '../admin/lag';
import {
  availableOffsets,
  comparePartitions,
  logRanges,
  offsetsByKey,
  partitionKey,
  type TopicPartition,
} from '../admin/offsets';
import type { Cluster } from '../cluster';
import { ResponseError } from '../errors';
import { abandonedPartitions } from './abandoned';
import { firstRecordFinder, measureLags, uncommittedIn } from './unread';

interface GroupPartition extends Omit<PartitionLag, 'leaderEpoch'> {
  /** From `uncommittedIn`. */
  readonly uncommitted: number;
  readonly note: string | null;
  readonly members: readonly MemberDescription[];
}

export interface GroupLag {
  readonly group: string;
  readonly state: string;
  readonly assignor: string;
  readonly members: readonly MemberDescription[];
  /** Sum of the known lags. */
  readonly totalLag: number;
  /** Sorted by topic and partition. Only in a share group can a partition have several members. */
  readonly partitions: readonly GroupPartition[];
}

/**
 * Covers every partition that has an offset or a member, or else those that the group has abandoned.
 *
 * @throws ResponseError  GROUP_ID_NOT_FOUND if the group does not exist
 */
export async function describeGroupLag(cluster: Cluster, group: string): Promise<GroupLag> {
  const description = await findGroup(cluster, group);
  const offsets = await groupOffsets(cluster, group, description);
  let state = description?.state;
  if (state === undefined || state === 'Dead') {
    if (offsets.length === 0)
      throw new ResponseError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${group}`, 'there is no such group');
    // The group is of a type that this client cannot describe. Only ListGroups reports its state.
    state = (await listGroups(cluster)).find((listed) => listed.group === group)?.state;
  }
  const members = description?.members ?? [];
  const isBare = members.length === 0 && offsets.length === 0 && description?.type !== 'share';
  const abandoned = (await abandonedPartitions(cluster, isBare ? [group] : [])).get(group);
  const owned = [...partitionOwners(members, abandoned ?? offsets).values()].sort(comparePartitions);
  const logs = await logRanges(cluster, owned, availableOffsets);
  const lags = await measureLags(logs, offsets, firstRecordFinder(cluster));
  const stored = offsetsByKey(offsets);
  const partitions = owned.map((one) => {
    const unread = lags.get(partitionKey(one));
    const { endOffset = null, lag = null, note = null } = unread ?? {};
    const uncommitted = unread === undefined ? 0 : uncommittedIn(unread);
    return { ...one, offset: stored.get(partitionKey(one)) ?? null, endOffset, lag, uncommitted, note };
  });
  const totalLag = partitions.reduce((sum, { lag }) => sum + (lag ?? 0), 0);
  return { group, state: state ?? '', assignor: description?.assignor ?? '', members, totalLag, partitions };
}

type OwnedPartition = TopicPartition & { readonly members: MemberDescription[] };

/** Every partition that has an offset or a member, by `partitionKey`. */
function partitionOwners(
  members: readonly MemberDescription[],
  offsets: readonly TopicPartition[],
): ReadonlyMap<string, OwnedPartition> {
  const owners = new Map<string, OwnedPartition>();
  const entryOf = (topic: string, partition: number): OwnedPartition => {
    const key = partitionKey({ topic, partition });
    if (!owners.has(key)) owners.set(key, { topic, partition, members: [] });
    return owners.get(key)!;
  };
  for (const { partition, topic } of offsets) entryOf(topic, partition);
  for (const member of members) {
    for (const { partitions, topic } of member.assigned) {
      for (const partition of partitions) entryOf(topic, partition).members.push(member);
    }
  }
  return owners;
}
