import type { StopCheckOptions } from '../../../src/broker/stop-check';
import { StopCheck } from '../../../src/broker/stop-check';
import type { Fitness } from '../../../src/cluster/fitness';
import { PeerRequestError } from '../../../src/cluster/types';
import type { BrokerMetadata } from '../../../src/metadata/log/metadata';
import { BrokerWorld } from '../../support/broker-world';
import { MovingCluster } from '../../support/moving-cluster';
import { PartitionCluster } from '../../support/partition-cluster';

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

test('a single broker is always needed', async () => {
  const single = new BrokerWorld();
  const { stopCheck } = (await single.start()).services;
  expect(await single.until(new Promise((resolve) => stopCheck.check(1, resolve)))).toEqual([
    { topic: '__cluster_metadata', partition: 0, message: 'no replica would remain', isUnavoidable: true },
  ]);
});

test('the holder of a permit is needed until it has returned it, and a partition without a leader is named', async () => {
  const cluster = await MovingCluster.with([[4, 5]]);
  cluster.crash(5, 'process');
  await cluster.eventually(() => cluster.partition.transition?.permit?.nodeId === 4);
  await cluster.write('a');
  expect(await obstacles(cluster, 5)).toEqual([]);
  expect(await obstacles(cluster, 4)).toEqual([expect.stringContaining('t-0 now: no replica would remain')]);
  cluster.crash(4, 'process');
  await cluster.pass(1_000);
  expect(await obstacles(cluster, 2)).toEqual(['t-0 now: no leader responds']);
});

describe('a check by node 4, which has no vote and no replica,', () => {
  const both = (cause: string) =>
    ['__cluster_metadata', 't'].map((topic) => `${topic}: no majority would remain; node 3 ${cause}`);

  /** The survey of a node fails with the result of `errorOf`. */
  async function started(errorOf: (nodeId: number) => PeerRequestError | null = () => null) {
    const cluster = await MovingCluster.with([[1, 2, 3]], { nodeIds: [1, 2, 3, 4] });
    await cluster.pass(500);
    const { peers, services } = cluster.broker(4);
    const surveyedIds: number[] = [];
    const stopCheck = new StopCheck({
      linkFaults: () => [],
      availability: services.availability as StopCheckOptions['availability'],
      config: services.config,
      fitness: services.fitness,
      clock: services.host.monotonic,
      metadata: () => services.metadata as BrokerMetadata,
      registry: new PartitionCluster({ nodeCount: 1 }).node(1).partitions!,
      peers: {
        peer: (nodeId) => peers!.peer(nodeId),
        peers: () => peers!.peers(),
        onRequest() {},
        request(nodeId, topic, body, timeoutMs, done) {
          surveyedIds.push(nodeId);
          const error = errorOf(nodeId);
          if (error === null) peers!.request(nodeId, topic, body, timeoutMs, done);
          else services.host.endOfTurn(() => done(error, null));
        },
      },
    });
    const checkOfTwo = (): Promise<string[]> =>
      new Promise((resolve) =>
        stopCheck.check(2, (found) => resolve(found.map(({ message, topic }) => `${topic}: ${message}`))),
      );
    return { checkOfTwo, cluster, surveyedIds };
  }

  test('shares the next survey with others that arrive during one, and skips nodes that are down', async () => {
    const { checkOfTwo, cluster, surveyedIds } = await started();
    cluster.crash(3, 'process');
    await cluster.pass(1_000);
    await cluster.until(Promise.all([checkOfTwo(), checkOfTwo(), checkOfTwo()]));
    expect(surveyedIds.sort()).toEqual([1, 1, 2, 2]);
  });

  test('does not count on a node that does not respond', async () => {
    const { checkOfTwo, cluster } = await started((id) =>
      id === 3 ? new PeerRequestError('TIMED_OUT', 'late') : null,
    );
    expect(await cluster.until(checkOfTwo())).toEqual(both('does not respond'));
  });

  test('does not count on a node that is shutting down', async () => {
    const { checkOfTwo, cluster } = await started();
    (cluster.broker(3).services.fitness as Fitness).onStopping();
    expect(await cluster.until(checkOfTwo())).toEqual(both('is shutting down'));
  });

  test('does not count on a fenced node that has not learned of it', async () => {
    const { checkOfTwo, cluster } = await started();
    cluster.cut(3, [1, 2]);
    const { incarnation } = cluster.metadata.image.brokers.get(3)!;
    (cluster.metadata as BrokerMetadata).fence({ brokerId: 3, incarnation }, 100, () => {});
    await cluster.pass(50);
    expect(await cluster.until(checkOfTwo())).toEqual(both('is fenced by the controller'));
  });
});
