import { METADATA_TOPIC_ID } from '../../../../src/metadata/topic-names';
import { ClusterWorld } from '../../../support/cluster-world';

test('a controller that has lost its links to two nodes hands over, so that they can start', async () => {
  const cluster = new ClusterWorld({ nodeIds: [1, 2, 3, 4, 5] });
  await cluster.start();
  const { metadata } = cluster.broker(3).services;
  const { controllerId } = metadata;
  cluster.crash(5);
  for (const nodeId of [4, 5]) cluster.world.network.block(`10.0.0.${controllerId}`, `10.0.0.${nodeId}`);
  await cluster.until(cluster.launch(5), 10_000);
  await cluster.untilTrue(() => cluster.running.every(({ broker }) => broker!.notReadyReason() === null));
  expect(metadata.controllerId).not.toBe(controllerId);
});

test.each(['runs', 'restarts'])(
  'a controller hands over once for a node without a link that %s',
  async (state) => {
    const cluster = new ClusterWorld({ nodeIds: [1, 2, 3] });
    await cluster.start();
    const { metadata } = cluster.broker(3).services;
    const nodeId = metadata.controllerId === 2 ? 1 : 2;
    cluster.world.network.block(`10.0.0.${metadata.controllerId}`, `10.0.0.${nodeId}`);
    if (state === 'restarts') {
      cluster.crash(nodeId);
      await cluster.until(cluster.launch(nodeId), 10_000);
    }
    await cluster.pass(6_000);
    for (let second = 0; second < 12; second++) {
      expect([metadata.controllerId, cluster.broker(nodeId).notReadyReason()]).toEqual([3, null]);
      await cluster.pass(1_000);
    }
  },
);

test('a controller hands over ever more rarely to a voter whose disk is too slow to win the election', async () => {
  const cluster = new ClusterWorld({ nodeIds: [1, 2, 3, 4] });
  await cluster.start();
  await cluster.pass(1_000);
  const replica = cluster.broker(1).services.partitions.get(METADATA_TOPIC_ID, 0)!;
  const { faults } = cluster.node(2).machine.disk;
  faults.syncMs = 900;
  for (const nodeId of [1, 3]) cluster.world.network.block(`10.0.0.${nodeId}`, '10.0.0.4');
  await cluster.pass(60_000);
  const { leaderEpoch } = replica;
  for (let second = 0; second < 30; second++) {
    await cluster.pass(1_000);
    expect(cluster.broker(4).notReadyReason()).not.toBeNull();
  }
  // Each of the two other voters may try once, which takes two elections.
  expect(replica.leaderEpoch - leaderEpoch).toBeLessThanOrEqual(4);
  faults.syncMs = 0;
  await cluster.untilTrue(() => cluster.broker(4).notReadyReason() === null, 65_000);
});
