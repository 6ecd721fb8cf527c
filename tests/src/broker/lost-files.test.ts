// One node of a cluster loses the end of its journal, or the directory of a partition.
import { loseEnd } from '../../sim/disk/lost-ends';
import { MovingCluster } from '../../support/moving-cluster';

const start = () => MovingCluster.with([[1, 2, 3]], { nodeIds: [1, 2, 3] });

test('a node whose journal was cut does not elect a leader that lacks the records', async () => {
  const cluster = await start();
  await cluster.write('first');
  await cluster.stop(3);
  for (const text of ['second', 'third']) await cluster.write(text);
  await cluster.pass(1_500);
  for (const nodeId of [1, 2]) cluster.crash(nodeId);
  const { disk } = cluster.node(2).machine;
  loseEnd(disk, 'journal-0', disk.contents('journal-0')!.indexOf('second'), 'cut');
  const starts = [2, 3].map((nodeId) => cluster.launch(nodeId));
  await cluster.pass(2_000);
  await cluster.until(Promise.all([...starts, cluster.launch(1)]));
  expect(await cluster.read()).toBe('first second third');
  expect(cluster.node(2).lines.join()).toContain('the journal was rolled back');
});

test('a partition whose directory is deleted is repaired while its broker runs', async () => {
  const cluster = await start();
  const large = 'x'.repeat(200_000);
  await cluster.write(large);
  await cluster.pass(100);
  const { lines, machine } = cluster.node(2);
  machine.disk.damage.loseFile(`logs/${cluster.topic.id}-0`);
  cluster.replicaOn(2)!.log.roll();
  await cluster.write(large);
  await cluster.eventually(() => lines.join().includes('t-0 is whole again'));
  await cluster.write('last');
  await cluster.eventually(() => cluster.replicaOn(2)!.highWatermark === 3);
  expect(cluster.replicaOn(2)!.sizeBytes).toBe(cluster.replicaOn(1)!.sizeBytes);
});
