/** Reads the committed offsets of a source's groups. */
import type { Cluster } from '../../client/cluster';
import { type CommittedOffset, committedOffsets, listGroups } from '../../client/groups';

export interface SourceGroup {
  readonly group: string;
  readonly hasMembers: boolean;
  /** Never empty. Their leader epochs mean nothing here: a Java consumer would wait for such an epoch for ever. */
  readonly offsets: readonly Omit<CommittedOffset, 'leaderEpoch'>[];
}

const GROUPS_AT_ONCE = 16;
/** Groups of Connect workers and of registries have no offsets, and the state of share groups cannot be read. */
const PROTOCOLS: readonly string[] = ['', 'consumer', 'streams'];

/** The selected groups that have offsets for the selected topics. */
export async function readGroups(
  source: Cluster,
  selectsGroup: (name: string) => boolean,
  selectsTopic: (name: string) => boolean,
): Promise<readonly SourceGroup[]> {
  const listed = (await source.retrying(() => listGroups(source))).filter(
    ({ group, protocol, type }) => type !== 'share' && PROTOCOLS.includes(protocol) && selectsGroup(group),
  );
  // Two brokers list a group while its coordinator changes.
  const states = [...new Map(listed.map(({ group, state }) => [group, state]))];
  const groups: SourceGroup[] = [];
  for (let from = 0; from < states.length; from += GROUPS_AT_ONCE) {
    const reads = states.slice(from, from + GROUPS_AT_ONCE).map(async ([group, state]) => ({
      group,
      hasMembers: !['', 'Empty', 'Dead'].includes(state),
      offsets: (await committedOffsets(source, group))
        .filter(({ topic }) => selectsTopic(topic))
        .map(({ metadata, offset, partition, topic }) => ({ topic, partition, offset, metadata })),
    }));
    groups.push(...(await Promise.all(reads)).filter(({ offsets }) => offsets.length > 0));
  }
  return groups;
}
