import type { Cluster } from '../cluster';
import type { GroupDescription } from './group-descriptions';
import { type CommittedOffset, committedOffsets } from './groups';
import {
  availableEndOffsets,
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
