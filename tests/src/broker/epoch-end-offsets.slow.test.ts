import { MovingCluster } from '../../support/moving-cluster';

test('each partition is looked up at its leader, and has no result without one', async () => {
  const cluster = await MovingCluster.with([[2], [1], [3], [2]], { nodeIds: [1, 2, 3] });
  await cluster.write('a');
  const { id } = cluster.topic;
  const queries = [3, 2, 1, 0].map((index): [string, number, number] => [
    id,
    index,
    cluster.metadata.leadership(id, index).leaderEpoch,
  ]);
  const lookUp = () =>
    cluster.until(new Promise((resolve) => cluster.broker(1).services.epochEndOffsets(queries, resolve)));
  expect(await lookUp()).toEqual([0, 0, 0, 1]);
  cluster.crash(3, 'process');
  expect(await lookUp()).toEqual([0, null, 0, 1]);
});
