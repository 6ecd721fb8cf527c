import { ErrorCode, ProduceRequest, ProduceResponse } from '../../../protocol';
import { textBatch } from '../../support/fixtures';
import { MovingCluster } from '../../support/moving-cluster';

const PARTITION_COUNT = 80;

/** Node 1 leads all partitions of `t`, and a client has written to each. */
async function written(): Promise<MovingCluster> {
  const cluster = await MovingCluster.with(Array(PARTITION_COUNT).fill([1, 2, 3]), { nodeIds: [1, 2, 3] });
  const partitionData = cluster.topic.partitions.map(({ index }) => ({ index, records: textBatch('a=1') }));
  const { responses } = await cluster.request(1, ProduceRequest, ProduceResponse, 9, {
    transactionalId: null,
    acks: -1,
    timeoutMs: 5_000,
    topicData: [{ name: 't', partitionData }],
  });
  const errorCodes = responses[0]!.partitionResponses.map(({ errorCode }) => errorCode);
  expect(errorCodes).toEqual(Array(PARTITION_COUNT).fill(ErrorCode.NONE));
  await cluster.pass(50);
  return cluster;
}

const ledCount = (cluster: MovingCluster, nodeId: number): number =>
  cluster
    .broker(nodeId)
    .upkeep.replicas()
    .filter(({ isLeader }) => isLeader).length;

/** Stops broker 1. Returns how long that took, and how many leaderships it had left when it was fenced. */
async function stop(cluster: MovingCluster) {
  const { scheduler } = cluster.world;
  const startMs = scheduler.nowMs;
  const replicas = cluster.broker(1).upkeep.replicas();
  const stopped = cluster.broker(1).stop();
  await cluster.untilTrue(() => cluster.broker(2).services.metadata.image.brokers.get(1)!.isFenced);
  const keptCount = replicas.filter(({ leaderId }) => leaderId !== 2 && leaderId !== 3).length;
  await cluster.until(stopped);
  return { tookMs: scheduler.nowMs - startMs, keptCount };
}

describe('the hand-over of a broker that stops', () => {
  test.each([0, 8, 30])('moves every leadership once, with a network latency of %i ms', async (latencyMs) => {
    const cluster = await written();
    cluster.world.network.faults.latencyMs = latencyMs;
    const { keptCount, tookMs } = await stop(cluster);
    expect(keptCount).toBe(0);
    expect(tookMs).toBeLessThan(2_500);
    const epochs = cluster.topic.partitions.map(
      ({ index }) => cluster.broker(2).services.metadata.leadership(cluster.topic.id, index).leaderEpoch,
    );
    expect(new Set(epochs)).toEqual(new Set([2]));
  });

  test('is known to the others, but is no fault: the broker stays listed and logs no warning', async () => {
    const cluster = await written();
    const stopped = cluster.broker(1).stop();
    const { fitness, metadata } = cluster.broker(2).services;
    await cluster.eventually(() => fitness.reasonOf(1) === 'stopping');
    expect([metadata.isOffline(1), cluster.broker(1).services.fitness.isOutdated]).toEqual([false, false]);
    await cluster.eventually(() => metadata.image.brokers.get(1)!.isFenced);
    expect(metadata.isOffline(1)).toBe(true);
    await cluster.until(stopped);
    expect(cluster.node(1).lines.filter((line) => line.includes('unfit'))).toEqual([]);
    await cluster.stop(1);
    await cluster.until(cluster.launch(1));
    expect(fitness.reasonOf(1)).toBeNull();
  });

  test('passes over a successor that stops too', async () => {
    const cluster = await written();
    for (const nodeId of [1, 2]) void cluster.broker(nodeId).stop();
    await cluster.eventually(() => ledCount(cluster, 3) > 8);
    expect(ledCount(cluster, 2)).toBe(0);
  });

  test('is left out if all brokers stop', async () => {
    const cluster = await written();
    const { node } = cluster.replicaOn(1)!.membership;
    await cluster.until(Promise.all(cluster.running.map(({ broker }) => broker!.stop())), 500);
    expect(node!.term).toBe(1);
  });

  test('ends the return of leaderships to that broker, and includes those that were on their way', async () => {
    const cluster = await written();
    await cluster.stop(1);
    await cluster.until(cluster.launch(1));
    await cluster.pass(1_000);
    cluster.world.network.faults.latencyMs = 8;
    const results: ErrorCode[] = [];
    for (const { index } of cluster.topic.partitions) {
      const request = { topicId: cluster.topic.id, index, nodeId: 1, timeoutMs: 60_000 };
      cluster.broker(2).services.metadata.electLeader(request, (errorCode) => results.push(errorCode));
    }
    await cluster.eventually(() => ledCount(cluster, 1) > 4);
    expect((await stop(cluster)).keptCount).toBe(0);
    const refused = results.filter((errorCode) => errorCode === ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE);
    expect(refused.length).toBeGreaterThan(PARTITION_COUNT / 2);
  });

  test('does not delay the stop beyond a second if no leadership moves', async () => {
    const cluster = await written();
    for (const nodeId of [2, 3])
      cluster.node(nodeId).machine.disk.faults.stuckUntilMs = Number.MAX_SAFE_INTEGER;
    const { scheduler } = cluster.world;
    const startMs = scheduler.nowMs;
    await cluster.stop(1);
    expect(scheduler.nowMs - startMs).toBeLessThan(1_000);
  });

  test('ends after 3 s on a machine so overloaded that it would wait longer for progress', async () => {
    const cluster = await written();
    const { scheduler } = cluster.world;
    // Each stall is below the silence limit that the earlier ones have raised.
    for (const stallMs of [200, 200, 200, 500, 500, 500, 1_500, 1_500, 1_500]) {
      cluster.node(3).machine.disk.lifetime.freezeUntil(scheduler.nowMs + stallMs);
      await cluster.pass(stallMs + 1_000);
    }
    for (const nodeId of [2, 3])
      cluster.node(nodeId).machine.disk.faults.stuckUntilMs = Number.MAX_SAFE_INTEGER;
    const startMs = scheduler.nowMs;
    await cluster.stop(1);
    expect(scheduler.nowMs - startMs).toBeGreaterThanOrEqual(3_000);
    expect(scheduler.nowMs - startMs).toBeLessThan(3_750);
  });
});
