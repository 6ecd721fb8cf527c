import { MovingCluster } from '../../../support/moving-cluster';

test('a new follower gets a copy if a compaction ends while its entries are read', async () => {
  const cluster = await MovingCluster.with([[1]], { nodeIds: [1, 2, 3] });
  await cluster.set('topic', { 'cleanup.policy': 'compact' });
  for (const text of ['a=1', 'b=2', 'b=3', 'b=4']) await cluster.write(text);
  cluster.replicaOn(1)!.log.roll();
  await cluster.write('c=5');
  // After a restart, a read needs the file of rows before it opens that of the records.
  await cluster.stop(1);
  await cluster.until(cluster.launch(1));
  await cluster.pass(3_000);
  const { faults } = cluster.node(1).machine.disk;

  // The compaction begins before the follower exists, and overtakes the read for it.
  faults.readMs = 500;
  cluster.broker(1).upkeep.compact('t', () => {});
  await cluster.pass(100);
  faults.readMs = 2_000;
  await cluster.move([2]);
  await cluster.pass(200);
  faults.readMs = 0;

  await cluster.settled();
  expect(cluster.node(2).lines.filter((line) => line.startsWith('error'))).toEqual([]);
  expect(await cluster.read()).toMatch(/^1 4/);
});
