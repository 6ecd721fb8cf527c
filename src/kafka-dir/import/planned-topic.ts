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

/** The longest among the replicas with the newest leader epoch. */
export async function mostComplete(replicas: readonly PartitionFolder[]): Promise<PartitionFolder> {
  const epoch = Math.max(...replicas.map(({ leaderEpoch }) => leaderEpoch));
  const newest = replicas.filter(({ leaderEpoch }) => leaderEpoch === epoch);
  if (newest.length === 1) return newest[0]!;
  const ends: number[] = [];
  // The torn tail of the chosen replica is reported when it is copied.
  for (const { path, segments } of newest)
    ends.push(await concerning(path, () => endOffsetOf(segments, { onTornTail: () => {} })));
  return newest[ends.indexOf(Math.max(...ends))]!;
}
