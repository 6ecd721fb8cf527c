import { ErrorCode, ProduceRequest, ProduceResponse } from '../../../../protocol';
import { Leaderships } from '../../../../src/broker/moves/leaderships';
import { Transfers } from '../../../../src/broker/moves/transfers';
import { textBatch } from '../../../support/fixtures';
import { MovingCluster } from '../../../support/moving-cluster';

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

/** Hands over the leaderships of node 1. Returns how long that took, and how many it has kept. */
async function handOver(cluster: MovingCluster, stalledMsMax: number, timeoutMs: number) {
  const clock = cluster.node(1).machine.host.monotonic;
  const replicas = cluster.broker(1).upkeep.replicas();
  const registry = {
    *all() {
      yield* replicas;
    },
  };
  const transfers = new Transfers(clock);
  const leaderships = new Leaderships({
    nodeId: 1,
    registry,
    transfers,
    succession: { mayLead: () => true, successorsOf: ({ replicas }) => replicas.filter((id) => id !== 1) },
    clock,
    balanceIntervalMs: null,
  });
  const startMs = clock.nowMs();
  return cluster.until(
    new Promise<{ tookMs: number; keptCount: number }>((resolve) =>
      leaderships.handOver(stalledMsMax, timeoutMs, () =>
        resolve({
          tookMs: Math.round(clock.nowMs() - startMs),
          keptCount: replicas.filter(({ isLeader }) => isLeader).length,
        }),
      ),
    ),
  );
}

describe('the hand-over of a broker that stops', () => {
  // Four at a time would take about 900 ms.
  test('continues while leaderships move, many at a time', async () => {
    const cluster = await written();
    cluster.world.network.faults.latencyMs = 8;
    const { keptCount, tookMs } = await handOver(cluster, 150, 3_000);
    expect(keptCount).toBe(0);
    expect(tookMs).toBeGreaterThan(150);
    expect(tookMs).toBeLessThan(600);
  });

  test('ends at its timeout although leaderships still move', async () => {
    const cluster = await written();
    cluster.world.network.faults.latencyMs = 8;
    const { keptCount, tookMs } = await handOver(cluster, 100, 150);
    expect(keptCount).toBeGreaterThan(0);
    expect(tookMs).toBe(150);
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
