/** Moves the replicas and leaders of all partitions of the pipeline. */
import assert from 'node:assert/strict';
import { electPreferredLeaders } from '../../../src/client/admin/membership';
import { alterReassignments, listReassignments } from '../../../src/client/admin/replicas';
import type { Cluster } from '../../../src/client/cluster';
import { ALL_TOPICS, until } from './pipeline';

export interface Placement {
  readonly topic: string;
  readonly partition: number;
  readonly replicas: readonly number[];
  readonly leaderId: number;
}

export const placements = (cluster: Cluster): Promise<Placement[]> =>
  until('all topics to exist', async () => {
    const { topics } = await cluster.describe(ALL_TOPICS);
    if (topics.some(({ partitions }) => partitions.length === 0)) return null;
    return topics.flatMap(({ name, partitions }) =>
      partitions.map(({ index, leaderId, replicas }) => ({
        topic: name,
        partition: index,
        replicas,
        leaderId,
      })),
    );
  });

/** Resolves when the cluster reports exactly these replicas and leaders. */
export async function place(cluster: Cluster, targets: readonly Placement[]): Promise<void> {
  await until('the reassignments to be accepted', async () => {
    for (const { error } of await alterReassignments(cluster, targets)) assert.ifError(error);
    return true;
  });
  await until('the reassignments and elections to finish', async () => {
    assert.deepEqual(await listReassignments(cluster), []);
    await electPreferredLeaders(cluster);
    assert.deepEqual(await placements(cluster), targets);
    return true;
  });
}

/** The last replica is replaced by a new one, which leads, so that the next copy is made from a copy. */
export function moved(placement: Placement, nodeIds: readonly number[]): Placement {
  return ledBy(placement, nodeIds.find((id) => !placement.replicas.includes(id))!);
}

export const rotated = (placement: Placement): Placement => ledBy(placement, placement.replicas.at(-1)!);

const ledBy = (placement: Placement, leaderId: number): Placement => ({
  ...placement,
  leaderId,
  replicas: [leaderId, ...placement.replicas.slice(0, -1)],
});
