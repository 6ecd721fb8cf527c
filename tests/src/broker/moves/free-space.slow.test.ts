import { isMoving } from '../../../../src/metadata/transitions';
import { proposeLogStart } from '../../../../src/partition/replica/commands';
import { MovingCluster } from '../../../support/moving-cluster';

test('a move pauses before it fills a disk, and goes on when there is room', async () => {
  const cluster = await MovingCluster.with([[1, 2]], { nodeIds: [1, 2, 3] });
  for (let count = 0; count < 16; count++) await cluster.write('x'.repeat(900_000));
  await cluster.pass(1_000);
  const { disk } = cluster.node(3).machine;
  disk.faults.spaceSizeBytes = disk.usedSizeBytes() + 12_000_000;
  await cluster.move([1, 3]);
  await cluster.eventually(() =>
    cluster.node(1).lines.some((line) => line.includes('Moves to broker 3 are paused')),
  );
  await cluster.pass(1_000);
  expect([isMoving(cluster.partition), cluster.replicaOn(3)!.log.hasSpace]).toEqual([true, true]);
  expect(await cluster.write('a')).toBe('NONE');
  disk.faults.spaceSizeBytes *= 4;
  await cluster.settled();
});

test('the move of a log whose first segment is deleted pauses too', async () => {
  const cluster = await MovingCluster.with([[1, 2]], { nodeIds: [1, 2, 3] });
  await cluster.write('deleted');
  const leader = cluster.replicaOn(1)!;
  proposeLogStart(leader, leader.highWatermark);
  for (let count = 0; count < 16; count++) await cluster.write('x'.repeat(900_000));
  leader.freeBelowStart();
  await cluster.eventually(() => leader.log.firstIndex > 1);
  const { disk } = cluster.node(3).machine;
  const hasLogged = (text: string) => () => cluster.node(1).lines.some((line) => line.includes(text));
  await cluster.pass(1_000);
  disk.faults.spaceSizeBytes = disk.usedSizeBytes() + 12_000_000;
  await cluster.move([1, 3]);
  await cluster.eventually(hasLogged('is rebuilt on node 3'));
  await cluster.eventually(hasLogged('Moves to broker 3 are paused'));
  expect(cluster.replicaOn(3)!.endOffset).toBeLessThan(leader.endOffset);
  disk.faults.spaceSizeBytes *= 4;
  await cluster.settled();
});

test('the balancer plans no move to a broker without room, and says why a drain waits', async () => {
  const cluster = await MovingCluster.with([[1, 2]], {
    nodeIds: [1, 2, 3],
    config: { 'cluster.balance.interval.ms': '200' },
  });
  for (let count = 0; count < 4; count++) await cluster.write('x'.repeat(900_000));
  const { disk } = cluster.node(3).machine;
  disk.faults.spaceSizeBytes = disk.usedSizeBytes() + 4_000_000;
  await cluster.set('brokers', { 'cluster.drained.brokers': '2' });
  await cluster.pass(1_000);
  expect(cluster.partition.replicas).toEqual([1, 2]);
  expect(
    cluster.running.flatMap(({ lines }) => lines.filter((line) => line.includes('no other has room'))),
  ).toHaveLength(1);
  disk.faults.spaceSizeBytes *= 4;
  await cluster.eventually(() => cluster.partition.replicas.join() === '1,3');
});
