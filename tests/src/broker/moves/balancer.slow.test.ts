import { isMoving } from '../../../../src/metadata/transitions';
import { MovingCluster } from '../../../support/moving-cluster';

const nodeIds = [1, 2, 3, 4];
const onThree = (count: number) => Array.from({ length: count }, () => [1, 2, 3]);
const countOn = (cluster: MovingCluster, nodeId: number): number =>
  cluster.topic.partitions.filter(({ replicas }) => replicas.includes(nodeId)).length;

test('an empty broker gets replicas and leaders, a few at a time, and then nothing moves', async () => {
  const cluster = await MovingCluster.with(onThree(32), {
    nodeIds,
    config: { 'cluster.balance.interval.ms': '500' },
  });
  await cluster.pass(1_000);
  expect(countOn(cluster, 4)).toBe(0);
  await cluster.set('brokers', { 'cluster.balance': 'true', 'cluster.balance.moves': '3' });
  let movingMax = 0;
  await cluster.eventually(() => {
    movingMax = Math.max(movingMax, cluster.topic.partitions.filter(isMoving).length);
    return countOn(cluster, 4) >= 18;
  });
  expect(movingMax).toBe(3);
  await cluster.pass(4_000);
  const { topic, metadata } = cluster;
  const led = nodeIds.map(
    (id) =>
      topic.partitions.filter(({ index }) => metadata.leadership(topic.id, index).leaderId === id).length,
  );
  expect(Math.max(...led) - Math.min(...led)).toBeLessThanOrEqual(8);
  await cluster.pass(2_000);
  expect(cluster.topic).toBe(topic);
});

test('the next controller goes on with a drain, and new partitions avoid the broker', async () => {
  const cluster = await MovingCluster.with(onThree(6), { nodeIds });
  await cluster.write('a');
  await cluster.set('brokers', { 'cluster.drained.brokers': '3', 'cluster.balance.moves': '1' });
  await cluster.eventually(() => countOn(cluster, 3) === 4);
  const { controllerId } = cluster.metadata;
  cluster.crash(controllerId);
  await cluster.until(cluster.launch(controllerId));
  await cluster.eventually(() => countOn(cluster, 3) === 0);
  const request = {
    topics: [{ name: 't', count: 10, assignments: null }],
    validateOnly: false,
    timeoutMs: 5_000,
  };
  await cluster.until(new Promise((resolve) => cluster.metadata.createPartitions(request, resolve)));
  expect(nodeIds.map((id) => countOn(cluster, id))).toEqual([10, 10, 0, 10]);
  expect(await cluster.read()).toBe('a');
});

test('a broker that stays away is replaced, but not before its time', async () => {
  const config = {
    'cluster.balance': 'true',
    'cluster.balance.interval.ms': '500',
    'cluster.replace.after.ms': '4000',
  };
  const cluster = await MovingCluster.with(
    [
      [3, 2],
      [1, 2],
      [3, 1],
    ],
    { nodeIds, config },
  );
  await cluster.write('a');
  cluster.crash(3);
  await cluster.pass(3_500);
  expect(countOn(cluster, 3)).toBe(2);
  await cluster.eventually(() => countOn(cluster, 3) === 0);
  expect(cluster.topic.partitions.map(({ replicas }) => replicas.length)).toEqual([2, 2, 2]);
  expect(await cluster.read()).toBe('a');
});
