/** A topic that is to be imported, and the choice among the replicas of a partition. */
import { concerning } from '../errors';
import { type PartitionFolder, partitionName } from '../log-directory';
import { endOffsetOf } from '../segments';

export interface PlannedPartition {
  readonly index: number;
  /** All replicas here are copies of this one. */
  readonly source: PartitionFolder;
  readonly replicas: readonly number[];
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

/** As in a Raft election: the replica whose last batch has the newest leader epoch, and the longest of those. */
export async function mostComplete(replicas: readonly PartitionFolder[]): Promise<PartitionFolder> {
  if (replicas.length === 1) return replicas[0]!;
  const ends = [];
  for (const replica of replicas) {
    const { epochs, path, recoveryPoint, segments, wasClosed } = replica;
    // The torn tail of the chosen replica is reported when it is copied.
    const endOffset = wasClosed
      ? recoveryPoint
      : await concerning(path, () => endOffsetOf(segments, { onTornTail: () => {} }));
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
