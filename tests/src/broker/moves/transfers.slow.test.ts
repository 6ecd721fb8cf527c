import { Transfers } from '../../../../src/broker/moves/transfers';
import { textBatch } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';

/** Node 1 leads partition 0, which a client writes to, and the idle partition 1. */
function started() {
  const cluster = new PartitionCluster();
  cluster.create(0, { replicas: [1, 2, 3] });
  cluster.create(1, { replicas: [1, 3, 2] });
  const [busy, idle] = [cluster.elected(0), cluster.elected(1)];
  cluster.append(busy, textBatch('a=1'));
  cluster.pass(150);
  const clock = cluster.node(1).machine.host.monotonic;
  /** Node 2 stays in sync, but lacks a committed batch. */
  const leaveBehind = (): void => {
    cluster.network.silenceMs = 10_000;
    cluster.network.isolate(2);
    cluster.append(busy, textBatch('b=2'));
    expect([busy.inSyncReplicas, busy.caughtUpReplicas]).toEqual([
      [1, 2, 3],
      [1, 3],
    ]);
  };
  return { cluster, busy, idle, transfers: new Transfers(clock), leaveBehind };
}

test('a transfer takes another successor if the first falls behind before its turn', () => {
  const { cluster, busy, transfers, leaveBehind } = started();
  const results: boolean[] = [];
  transfers.moveToAny(
    busy,
    () => [2, 3],
    3_000,
    (isMoved) => results.push(isMoved),
  );
  leaveBehind();
  cluster.pass(150);
  expect([results, busy.leaderId]).toEqual([[true], 3]);
});

test('a transfer ends at once if no successor is acceptable when its turn comes', () => {
  const { cluster, busy, transfers } = started();
  const results: boolean[] = [];
  let successors = [2];
  transfers.moveToAny(
    busy,
    () => successors,
    3_000,
    (isMoved) => results.push(isMoved),
  );
  successors = [];
  cluster.pass(20);
  expect([results, busy.leaderId]).toEqual([[false], 1]);
});

test('a transfer to a replica that never catches up ends at its timeout', () => {
  const { cluster, busy, transfers, leaveBehind } = started();
  leaveBehind();
  const results: boolean[] = [];
  transfers.move(busy, 2, 300, (isMoved) => results.push(isMoved));
  cluster.pass(290);
  expect(results).toEqual([]);
  cluster.pass(20);
  expect(results).toEqual([false]);
});

test('a transfer to a replica that lags does not delay idle partitions, and is retried', () => {
  const { cluster, busy, idle, transfers, leaveBehind } = started();
  leaveBehind();
  const results: string[] = [];
  transfers.move(busy, 2, 3_000, (isMoved) => results.push(`busy ${isMoved}`));
  transfers.move(idle, 3, 3_000, (isMoved) => results.push(`idle ${isMoved}`));
  cluster.pass(200);
  expect(results).toEqual(['idle true']);
  cluster.network.heal();
  cluster.until(() => results.length === 2);
  expect([results[1], busy.leaderId]).toEqual(['busy true', 2]);
});

test('a partition in use does not wait for idle transfers that have begun', () => {
  const { cluster, busy, transfers } = started();
  const indexes = Array.from({ length: 40 }, (_, at) => at + 2);
  for (const index of indexes) cluster.create(index, { replicas: [1, 2, 3] });
  const idle = indexes.map((index) => cluster.elected(index));
  cluster.append(busy, textBatch('b=2'));
  cluster.pass(150);
  // Slow elections keep the first idle transfers running.
  for (const { machine } of cluster.nodes) machine.disk.faults.latencyMs = 30;
  for (const replica of idle) transfers.move(replica, 2, 3_000, () => {});
  cluster.until(() => idle.some(({ isHandingOver }) => isHandingOver));
  transfers.move(busy, 3, 3_000, () => {});
  cluster.pass(10);
  expect(busy.isHandingOver || !busy.isLeader).toBe(true);
});

test.each([
  [600_000, 4, 4],
  [400, 5, 32],
])('with a timeout of %i ms, 64 slow transfers all succeed, %i to %i at a time', (timeoutMs, min, max) => {
  const { cluster, transfers } = started();
  const indexes = Array.from({ length: 64 }, (_, at) => at + 2);
  for (const index of indexes) cluster.create(index);
  const replicas = indexes.map((index) => cluster.elected(index));
  for (const replica of replicas.slice(32)) cluster.request(replica, textBatch('a=1'));
  cluster.pass(100);
  for (const { machine } of cluster.nodes) machine.disk.faults.latencyMs = 15;
  const results: boolean[] = [];
  for (const replica of replicas) transfers.move(replica, 2, timeoutMs, (isMoved) => results.push(isMoved));
  let peakCount = 0;
  cluster.until(() => {
    peakCount = Math.max(peakCount, replicas.filter(({ isHandingOver }) => isHandingOver).length);
    return results.length === replicas.length;
  });
  expect(results).not.toContain(false);
  expect(peakCount).toBeGreaterThanOrEqual(min);
  expect(peakCount).toBeLessThanOrEqual(max);
});

test('a partition with a steady producer moves right after a batch, and before idle ones', () => {
  const { cluster, busy, idle, transfers } = started();
  cluster.append(busy, textBatch('b=2'));
  cluster.pass(10);
  for (const replica of [idle, busy]) transfers.move(replica, 2, 3_000, () => {});
  cluster.pass(40);
  expect([busy.leaderId, idle.leaderId]).toEqual([1, 1]);
  cluster.append(busy, textBatch('c=3'));
  cluster.pass(30);
  expect([busy.leaderId, idle.leaderId]).toEqual([2, 1]);
});
