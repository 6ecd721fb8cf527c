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
