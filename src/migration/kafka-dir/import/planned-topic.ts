/** A topic that is to be imported, and the choice among the replicas of a partition. */
import { isExpected } from '../errors';
import { type PartitionFolder, partitionName } from '../log-directory';
import { endOffsetOf } from '../segments';

export interface PlannedPartition {
  readonly index: number;
  /** All replicas here are copies of this one. */
  readonly source: PartitionFolder;
  /** They replace `source` if that is damaged. */
  readonly alternatives: readonly PartitionFolder[];
  readonly replicas: readonly number[];
  /** The number of replicas in Kafka, if there are fewer here. */
  readonly wantedFactor?: number | undefined;
  /** No client has seen a higher one. */
  readonly leaderEpoch: number;
  /** Consumers may have read up to here. */
  readonly highWatermark: number;
}

export interface PlannedTopic {
  readonly name: string;
  readonly id: string;
  readonly configs: ReadonlyMap<string, string>;
  readonly partitions: readonly PlannedPartition[];
}

/** By partition name. */
export function replicasByName(folders: readonly PartitionFolder[]): Map<string, PartitionFolder[]> {
  const replicas = new Map<string, PartitionFolder[]>();
  for (const folder of folders) {
    const name = partitionName(folder.topic, folder.index);
    replicas.set(name, [...(replicas.get(name) ?? []), folder]);
  }
  return replicas;
}

export const highWatermarkOf = (replicas: readonly PartitionFolder[]): number =>
  Math.max(...replicas.map(({ highWatermark }) => highWatermark));

/**
 * As in a Raft election: the replica whose last batch has the newest leader epoch, and the longest of those. A replica
 * whose end cannot be read may be the longest, so it is chosen, and `readIntactReplica` decides what can replace it.
 */
export async function mostComplete(replicas: readonly PartitionFolder[]): Promise<PartitionFolder> {
  if (replicas.length === 1) return replicas[0]!;
  const ends = [];
  for (const replica of replicas) {
    const { epochs, recoveryPoint, segments, wasClosed } = replica;
    // The torn tail of the chosen replica is reported when it is copied.
    const endOffset = wasClosed
      ? recoveryPoint
      : await endOffsetOf(segments, { startOffset: replica.startOffset, onTornTail: () => {} }).catch(
          (error: Error) => (isExpected(error) ? null : Promise.reject(error)),
        );
    if (endOffset === null) return replica;
    const epoch = epochs.findLast(({ startOffset }) => startOffset < endOffset)?.epoch ?? -1;
    ends.push({ replica, epoch, endOffset });
  }
  // A follower learns of deleted records later than its leader.
  ends.sort(
    (left, right) =>
      right.epoch - left.epoch ||
      right.endOffset - left.endOffset ||
      right.replica.startOffset - left.replica.startOffset,
  );
  return ends[0]!.replica;
}
