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

test('a controller hands over for a single node only if that node waits for it to start', async () => {
  const cluster = new ClusterWorld({ nodeIds: [1, 2, 3] });
  await cluster.start();
  const { metadata } = cluster.broker(3).services;
  const { controllerId } = metadata;
  const nodeId = controllerId === 2 ? 1 : 2;
  cluster.world.network.block(`10.0.0.${controllerId}`, `10.0.0.${nodeId}`);
  await cluster.pass(8_000);
  expect(metadata.controllerId).toBe(controllerId);
  cluster.crash(nodeId);
  await cluster.until(cluster.launch(nodeId), 10_000);
  expect(metadata.controllerId).not.toBe(controllerId);
});
