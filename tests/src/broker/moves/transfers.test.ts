import { Leaderships } from '../../../../src/broker/moves/leaderships';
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
  cluster.pass(50);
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
  return { cluster, busy, idle, clock, transfers: new Transfers(clock), leaveBehind };
}

test('a hand-over takes another successor if the first falls behind before its turn', () => {
  const { cluster, busy, idle, clock, transfers, leaveBehind } = started();
  const registry = cluster.node(1).partitions!;
  const leaderships = new Leaderships({
    nodeId: 1,
    registry,
    transfers,
    succession: { mayLead: () => true, successorsOf: ({ replicas }) => replicas.filter((id) => id !== 1) },
    clock,
    balanceIntervalMs: null,
  });
  let isDone = false;
  leaderships.handOver(250, 3_000, () => {
    isDone = true;
  });
  leaveBehind();
  cluster.until(() => isDone);
  expect([busy.leaderId, idle.leaderId]).toEqual([3, 3]);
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
  cluster.pass(50);
  // Slow elections keep the first idle transfers running.
  for (const { machine } of cluster.nodes) machine.disk.faults.latencyMs = 30;
  for (const replica of idle) transfers.move(replica, 2, 3_000, () => {});
  cluster.until(() => idle.some(({ isHandingOver }) => isHandingOver));
  transfers.move(busy, 3, 3_000, () => {});
  cluster.pass(10);
  expect(busy.isHandingOver || !busy.isLeader).toBe(true);
});

test.each([
  [40, 4],
  [96, 10],
])('a broker in a hurry with %i partitions in use transfers %i at a time', (count, expected) => {
  const { cluster, transfers } = started();
  const indexes = Array.from({ length: count }, (_, at) => at + 2);
  for (const index of indexes) cluster.create(index);
  const busy = indexes.map((index) => cluster.elected(index));
  for (const replica of busy) cluster.request(replica, textBatch('a=1'));
  cluster.pass(100);
  for (const replica of busy) transfers.move(replica, 2, 3_000, () => {});
  transfers.hurry();
  cluster.until(() => busy.some(({ isHandingOver }) => isHandingOver));
  expect(busy.filter(({ isHandingOver }) => isHandingOver)).toHaveLength(expected);
});
