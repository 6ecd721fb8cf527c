import { MovingCluster } from '../../support/moving-cluster';

test('a restart of a broker changes no targets, and a new disk only those of its partitions', async () => {
  const cluster = await MovingCluster.with(
    [
      [1, 2, 4],
      [1, 2, 3],
    ],
    { nodeIds: [1, 2, 3, 4] },
  );
  const replicas = cluster
    .broker(1)
    .upkeep.replicas()
    .filter(({ topicName }) => topicName === 't');
  const spies = replicas.map(({ membership }) => jest.spyOn(membership, 'setTarget'));
  const counts = () => spies.map(({ mock }) => mock.calls.length);
  await cluster.stop(4);
  await cluster.until(cluster.launch(4));
  await cluster.pass(500);
  expect(counts()).toEqual([0, 0]);
  cluster.wipe(4);
  await cluster.until(cluster.launch(4));
  await cluster.pass(500);
  expect(counts()).toEqual([1, 0]);
});
