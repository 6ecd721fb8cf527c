/** Consumer lag: how far the offsets of a group are behind the ends of their partitions. */
import { ErrorCode } from '../../../protocol';
import type { Cluster } from '../cluster';
import { ResponseError } from '../errors';
import { findGroup, type GroupDescription, type MemberDescription } from './group-descriptions';
import { type CommittedOffset, committedOffsets, listGroups } from './groups';
import {
  availableEndOffsets,
  comparePartitions,
  endOffsets,
  type Offsets,
  partitionKey,
  startOffsets,
  type TopicPartition,
} from './offsets';
import { type ShareOffset, shareOffsets } from './share-groups';

/** A committed offset, or the start offset of a share group. */
export type GroupOffset = CommittedOffset | ShareOffset;

export interface PartitionLag extends TopicPartition {
  /** null: the group has no offset for this partition. */
  readonly offset: number | null;
  /** Leader epoch stored with the offset; null: unknown. */
  readonly leaderEpoch: number | null;
  /** null: the partition was deleted or has no leader. */
  readonly endOffset: number | null;
  /** null: unknown. */
  readonly lag: number | null;
}

export interface GroupLag {
  readonly group: string;
  readonly state: string;
  readonly assignor: string;
  readonly members: readonly MemberDescription[];
  /** Sum of the known lags. */
  readonly totalLag: number;
  /** Sorted by topic and partition. Only in a share group can a partition have several members. */
  readonly partitions: readonly (PartitionLag & { readonly members: readonly MemberDescription[] })[];
}

/** Fetches the offsets of a group of any type. `description` is null if the group could not be described. */
export const groupOffsets = (
  cluster: Cluster,
  group: string,
  description: GroupDescription | null,
): Promise<readonly GroupOffset[]> =>
  (description?.type === 'share' ? shareOffsets : committedOffsets)(cluster, group);

/**
 * Lag of each partition, in the given order. It is negative if the group's offset is beyond the end, as in
 * `kafka-consumer-groups`.
 */
export async function partitionLags(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  offsets: readonly GroupOffset[],
): Promise<readonly PartitionLag[]> {
  return computeLags(partitions, offsets, await availableEndOffsets(cluster, partitions));
}

/**
 * Like `partitionLags`, but a partition without an offset lags by its whole log, as in `kafka-streams-groups`.
 *
 * @throws ResponseError  if a partition does not exist or has no leader
 */
export async function partitionLagsFromStart(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  offsets: readonly GroupOffset[],
): Promise<readonly PartitionLag[]> {
  const starts = await startOffsets(cluster, partitions);
  return computeLags(partitions, offsets, await endOffsets(cluster, partitions), starts);
}

function computeLags(
  partitions: readonly TopicPartition[],
  offsets: readonly GroupOffset[],
  ends: Offsets,
  starts?: Offsets,
): readonly PartitionLag[] {
  const byKey = new Map(offsets.map((offset) => [partitionKey(offset), offset]));
  return partitions.map(({ partition, topic }) => {
    const key = partitionKey({ topic, partition });
    const stored = byKey.get(key);
    const offset = stored?.offset ?? null;
    const leaderEpoch = stored === undefined || stored.leaderEpoch < 0 ? null : stored.leaderEpoch;
    const endOffset = ends.get(key) ?? null;
    const from = offset ?? starts?.get(key) ?? null;
    const distance = from === null || endOffset === null ? null : endOffset - from;
    // A share group acknowledges records out of order, so only the broker knows its lag.
    const lag = stored !== undefined && 'lag' in stored ? stored.lag : distance;
    return { topic, partition, offset, leaderEpoch, endOffset, lag };
  });
}

/**
 * State and lag of a group of any type, for every partition that has an offset or a member. No lag is negative.
 *
 * @throws ResponseError  GROUP_ID_NOT_FOUND if the group does not exist
 */
export async function describeGroupLag(cluster: Cluster, group: string): Promise<GroupLag> {
  const description = await findGroup(cluster, group);
  const offsets = await groupOffsets(cluster, group, description);
  let state = description?.state;
  if (state === undefined || state === 'Dead') {
    // The group may be of a type that this client cannot describe. ListGroups still reports its state.
    state = (await listGroups(cluster)).find((listed) => listed.group === group)?.state;
    if (state === undefined && offsets.length === 0)
      throw new ResponseError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${group}`, 'there is no such group');
  }
  const members = description?.members ?? [];
  const owners = partitionOwners(members, offsets);
  const lags = await partitionLags(cluster, [...owners.values()].sort(comparePartitions), offsets);
  const partitions = lags.map((entry) => ({
    ...entry,
    lag: entry.lag === null ? null : Math.max(0, entry.lag),
    members: owners.get(partitionKey(entry))!.members,
  }));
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
