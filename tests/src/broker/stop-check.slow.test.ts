import { MovingCluster } from '../../support/moving-cluster';

const check = (cluster: MovingCluster, nodeId: number): Promise<string[]> =>
  new Promise((resolve) =>
    cluster
      .broker(1)
      .services.stopCheck.check(nodeId, (found) =>
        resolve(
          found.map(
            ({ isUnavoidable, message, partition, topic }) =>
              `${topic}-${partition} ${isUnavoidable ? 'always' : 'now'}: ${message}`,
          ),
        ),
      ),
  );
const obstacles = (cluster: MovingCluster, nodeId: number) => cluster.until(check(cluster, nodeId));

test.each([
  [[1], 'no replica would remain'],
  [[1, 2], 'no majority would remain'],
])('the cluster %j always needs each of its nodes', async (nodeIds, message) => {
  const cluster = await MovingCluster.with([nodeIds], { nodeIds });
  expect(await obstacles(cluster, 1)).toEqual([
    `__cluster_metadata-0 always: ${message}`,
    `t-0 always: ${message}`,
  ]);
});

test('concurrent checks of a healthy cluster end at once, and respect min.insync.replicas', async () => {
  const cluster = await MovingCluster.with([[1, 2]], { nodeIds: [1, 2, 3] });
  const all = () => cluster.until(Promise.all([1, 2, 3].map((nodeId) => check(cluster, nodeId))), 500);
  await cluster.set('topic', { 'min.insync.replicas': '1' });
  expect(await all()).toEqual([[], [], []]);
  await cluster.set('topic', { 'min.insync.replicas': '3' });
  const pair = ['t-0 always: 1 would be in sync, and min.insync.replicas requires 2'];
  expect(await all()).toEqual([pair, pair, []]);
});

test('a slow follower gets a second to catch up', async () => {
  const cluster = await MovingCluster.with([
    [3, 4, 5],
    [3, 1, 2],
  ]);
  const { faults } = cluster.node(5).machine.disk;
  faults.latencyMs = 100;
  await cluster.write('a');
  expect(await obstacles(cluster, 4)).toEqual([]);
  faults.isStalled = true;
  await cluster.write('b');
  expect(await cluster.until(check(cluster, 4), 1_500)).toEqual([
    't-0 now: no majority would remain; node 5 is behind',
  ]);
});

test('a voter that is down is named for the metadata log and for its partitions, and is not awaited', async () => {
  const cluster = await MovingCluster.with([[1, 2, 3]], { nodeIds: [1, 2, 3] });
  cluster.crash(3, 'process');
  await cluster.pass(3_000);
  await cluster.write('a');
  expect(await cluster.until(check(cluster, 2), 500)).toEqual([
    '__cluster_metadata-0 now: no majority would remain; node 3 is down',
    't-0 now: no majority would remain; node 3 is down',
  ]);
  expect(await obstacles(cluster, 3)).toEqual([]);
  cluster.crash(2, 'process');
  expect(await obstacles(cluster, 1)).toEqual(['__cluster_metadata-0 now: no controller responds']);
});

test('a reassignment needs its source, and a healthy target with whose help it may complete', async () => {
  const cluster = await MovingCluster.with([[3]]);
  await cluster.write('a');
  cluster.node(4).machine.disk.faults.isStalled = true;
  await cluster.move([4]);
  expect(await cluster.until(Promise.all([3, 4, 5].map((nodeId) => check(cluster, nodeId))))).toEqual([
    ['t-0 now: no replica would remain'],
    ['t-0 now: no majority would remain'],
    [],
  ]);
  cluster.crash(4, 'process');
  await cluster.pass(1_000);
  expect(await obstacles(cluster, 4)).toEqual([]);
});
