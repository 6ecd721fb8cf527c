import { Succession } from '../../../../src/broker/moves/succession';
import { Transfers } from '../../../../src/broker/moves/transfers';
import { Fitness } from '../../../../src/cluster/fitness';
import type { UnfitReason } from '../../../../src/telemetry/unfit-reasons';
import { lineLogger } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { manualClock } from '../manual-clock';

interface Situation {
  readonly nodeCount?: number;
  readonly unfit?: Readonly<Record<number, UnfitReason>>;
  /** Pairs of node ids, such as `12 13`. */
  readonly cuts?: string;
}

/** Node 1 leads a partition that has a replica on every node. */
function started(
  { cuts = '', nodeCount = 3, unfit = {} }: Situation = {},
  nodeId = 1,
  balanceIntervalMs: number | null = null,
) {
  const cluster = new PartitionCluster({ nodeCount });
  cluster.create();
  const replica = cluster.elected();
  cluster.pass(50);
  const brokers = new Map(cluster.nodes.map(({ id }) => [id, { isFenced: false }]));
  const disks = cluster.nodes.map(({ id }) => ({ fault: unfit[id] ?? null, advance() {} }));
  const views = cluster.nodes.map(({ id, machine: { host }, peers }, at) => {
    const fitness = new Fitness({
      nodeId: id,
      host,
      logger: lineLogger(),
      peers,
      disk: disks[at]!,
      graceMs: 0,
    });
    fitness.start({
      hasController: () => true,
      hasUnstoredMetadata: () => false,
      brokers: () => brokers,
      voterIds: () => [1, 2, 3],
      onChecked() {},
      onReported() {},
    });
    return fitness;
  });
  cluster.network.silenceMs = 10;
  for (const [one, other] of cuts.match(/\d\d/g) ?? []) cluster.network.cut(Number(one), Number(other));
  cluster.pass(600);
  const { clock, elapsedMs, scheduler } = manualClock();
  const transfers = new Transfers(clock);
  const requests: { successors: readonly number[]; timeoutMs: number; atMs: number }[] = [];
  const succession = new Succession({
    nodeId,
    fitness: views[nodeId - 1]!,
    registry: cluster.node(nodeId).partitions!,
    transfers: {
      moveToAny(moved, successors, timeoutMs, done) {
        requests.push({ successors: successors(), timeoutMs, atMs: elapsedMs() });
        transfers.moveToAny(moved, successors, timeoutMs, done);
      },
    },
    clock,
    balanceIntervalMs,
    presentMs: elapsedMs,
  });
  return { cluster, disks, elapsedMs, replica, requests, scheduler, succession, transfers };
}

test.each<[Situation, number[] | null]>([
  [{}, null],
  [{ unfit: { 1: 'disk-failed' } }, [2, 3]],
  [{ unfit: { 1: 'disk-failed', 2: 'fenced' } }, [3, 2]],
  [{ unfit: { 1: 'fenced', 2: 'fenced' } }, [3]],
  [{ unfit: { 1: 'stopping', 2: 'stopping', 3: 'stopping' } }, null],
  [{ cuts: '13' }, [2]],
  [{ cuts: '13', unfit: { 2: 'fenced' } }, null],
  [{ nodeCount: 5, cuts: '15 25' }, [3, 4]],
  [{ nodeCount: 5, cuts: '14 15 25' }, [2, 3]],
])('with %j, the leader hands over to %j', (situation, successors) => {
  const { requests, succession } = started(situation);
  succession.handOver();
  succession.handOver();
  expect(requests).toEqual(successors === null ? [] : [{ successors, timeoutMs: 1_000, atMs: 0 }]);
});

test.each<[Situation, number[]]>([
  [{}, [2]],
  [{ cuts: '23' }, []],
  [{ cuts: '13 23' }, [2]],
  [{ unfit: { 1: 'disk-failed', 2: 'fenced' } }, []],
])('with %j, a request to move to node 2 has the successors %j', (situation, successors) => {
  const { replica, requests, succession } = started(situation);
  succession.move(replica, 2, 500, () => {});
  expect(requests).toEqual([{ successors, timeoutMs: 500, atMs: 0 }]);
});

test('a node without a vote is no successor', () => {
  const { cluster, requests, succession } = started();
  cluster.create(1, { replicas: [1, 3] });
  succession.move(cluster.elected(1), 2, 500, () => {});
  expect(requests).toMatchObject([{ successors: [] }]);
});

test.each<[UnfitReason, number, boolean]>([
  ['disk-stalled', 1_000, false],
  ['disk-full', 1_000, true],
  ['fenced', 1_000, true],
  ['stopping', 3_000, true],
])(
  'a leader that is %s allows a transfer %d ms, and still leads if that fails: %s',
  (reason, ...expected) => {
    const { cluster, replica, requests, succession, transfers } = started({ unfit: { 1: reason } });
    transfers.close();
    succession.handOver();
    cluster.pass(0);
    expect([requests[0]!.timeoutMs, replica.isLeader]).toEqual(expected);
  },
);

test('a stuck leader stays if its successors have failed too', () => {
  const { cluster, disks, replica, scheduler, succession } = started({ unfit: { 1: 'disk-failed' } });
  succession.handOver();
  for (const disk of disks) disk.fault = 'disk-failed';
  cluster.pass(300);
  scheduler.advance(1_000);
  cluster.pass(0);
  expect(replica.isLeader).toBe(true);
});

test.each([
  ['has no leaderships', 2, 400, 0, 0],
  ['makes no progress', 1, 400, 0, 400],
  ['would wait longer than a stop may take', 1, 9_000, 0, 3_000],
  ['has handed over after 200 ms', 1, 400, 100, 300],
])(
  'the wait ends in time for a stopping broker that %s',
  (_name, nodeId, stalledMsMax, clusterMs, expected) => {
    const { cluster, elapsedMs, scheduler, succession } = started(
      { unfit: { [nodeId]: 'stopping' } },
      nodeId,
    );
    const ends: number[] = [];
    succession.whenHandedOver(stalledMsMax, () => ends.push(elapsedMs()));
    scheduler.advance(195);
    cluster.pass(clusterMs);
    scheduler.advance(4_000);
    expect(ends).toEqual([expected]);
  },
);

describe('the return to the preferred leader', () => {
  test.each([1, 2])('is not requested by node %d while that replica leads', (nodeId) => {
    const { requests, scheduler } = started({}, nodeId, 100);
    scheduler.advance(100);
    expect(requests).toEqual([]);
  });

  test.each<[string, (succession: Succession) => void, number[]]>([
    ['the same interval', (one) => one.setBalanceInterval(100), [100, 200, 300]],
    ['another interval', (one) => one.setBalanceInterval(70), [100, 220, 290]],
    ['no interval', (one) => one.setBalanceInterval(null), [100]],
    [
      'a close, despite a later interval',
      (one) => {
        one.close();
        one.setBalanceInterval(70);
      },
      [100],
    ],
    ['a close', (one) => one.close(), [100]],
  ])('follows %s', (_name, change, times) => {
    const { cluster, replica, requests, scheduler, succession, transfers } = started({}, 2, 100);
    replica.transferLeadership(2);
    cluster.elected(0, (id) => id === 2);
    transfers.close();
    scheduler.advance(150);
    change(succession);
    scheduler.advance(150);
    expect(requests).toMatchObject(times.map((atMs) => ({ atMs, successors: [1] })));
  });
});
