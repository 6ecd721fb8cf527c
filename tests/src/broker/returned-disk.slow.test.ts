// A node gets its first disk back after an empty one has replaced it. Nodes 1 to 3 vote on metadata.
import { sameReplica } from '../../../raft';
import { METADATA_TOPIC_ID } from '../../../src/metadata/topic-names';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import { restoreSnapshot, takeSnapshot } from '../../support/disk-snapshots';
import { MovingCluster } from '../../support/moving-cluster';

const RETURNING = 3;

/** Whether all replicas of both Raft groups have the present disk of the node as a voter. */
function hasJoined(cluster: MovingCluster): boolean {
  const nodeOf = (nodeId: number, topicId: string) =>
    (cluster.broker(nodeId).services.partitions.get(topicId, 0) as PartitionReplica).membership.node;
  const { self } = nodeOf(RETURNING, METADATA_TOPIC_ID)!.state;
  const nodes = [
    ...[1, 2, 3].map((nodeId) => nodeOf(nodeId, METADATA_TOPIC_ID)),
    ...cluster.holders.map((nodeId) => nodeOf(nodeId, cluster.topic.id)),
  ];
  return nodes.every(
    (node) =>
      node?.membership?.outgoing.length === 0 && node.membership.voters.some((id) => sameReplica(id, self)),
  );
}

/** The node is down and has its first disk again, with "a". The cluster has "a b". */
async function withFirstDiskBack(replicas: readonly number[]): Promise<MovingCluster> {
  const cluster = await MovingCluster.with([replicas], { nodeIds: [1, 2, 3, 4] });
  await cluster.write('a');
  await cluster.stop(RETURNING);
  const firstDisk = takeSnapshot(cluster, RETURNING);
  cluster.wipe(RETURNING);
  await cluster.until(cluster.launch(RETURNING));
  await cluster.eventually(() => hasJoined(cluster));
  await cluster.settled();
  expect(await cluster.write('b')).toBe('NONE');
  cluster.crash(RETURNING);
  await restoreSnapshot(cluster, RETURNING, firstDisk);
  return cluster;
}

test.each([
  { replicas: [1, 2, 3], restarted: [] },
  { replicas: [3, 1, 2], restarted: [1, 2] },
  { replicas: [3, 1], restarted: [] },
])(
  'a returned disk catches up and votes again: replicas $replicas, nodes $restarted restarted',
  async ({ replicas, restarted }) => {
    const cluster = await withFirstDiskBack(replicas);
    for (const nodeId of restarted) cluster.crash(nodeId);
    await cluster.until(Promise.all([...restarted, RETURNING].map((nodeId) => cluster.launch(nodeId))));
    await cluster.eventually(() => hasJoined(cluster));
    await cluster.settled();
    cluster.crash(1);
    await cluster.pass(1_000);
    expect([await cluster.write('c'), await cluster.read()]).toEqual(['NONE', 'a b c']);
  },
);

test.each([[[3, 4]], [[3, 4, 1]]])(
  'a returned disk does not lead or vote on its old state: replicas %j',
  async (replicas) => {
    const cluster = await withFirstDiskBack(replicas);
    cluster.crash(4);
    await cluster.until(cluster.launch(RETURNING));
    await cluster.pass(3_000);
    expect(cluster.leaders).toEqual([]);
    await cluster.until(cluster.launch(4));
    await cluster.eventually(() => cluster.replicaOn(RETURNING)!.endOffset === 2);
    expect(await cluster.read()).toBe('a b');
  },
);
