import { SINGLE_BROKER_GUARD } from '../../../../src/base/deletion-guard';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { Cleaner } from '../../../../src/partition/upkeep/cleaner';
import { cleanerSettingsOf } from '../../../../src/partition/upkeep/cleaning';
import { type Disk, DiskError } from '../../../../storage/disk/disk';
import { lineLogger, textBatch, topicConfig } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { Reply } from '../../../support/partition-world';
import { fitnessWith } from '../fitness-fixture';

const UNBOUNDED = Number.POSITIVE_INFINITY;

/** Node 3 is down, and lacks the last three of five batches. Each batch has 1,000 bytes and a segment of its own. */
function withAbsentNode(policy = 'compact', replicaLists = [[1, 2, 3]]) {
  const brokenIds: number[] = [];
  const cluster = new PartitionCluster({ registry: { fitness: fitnessWith(brokenIds) } });
  const config = topicConfig({ 'cleanup.policy': policy, 'segment.bytes': '1500' });
  for (const [index, replicas] of replicaLists.entries()) cluster.create(index, { config, replicas });
  for (let count = 0; count < 5; count++) {
    if (count === 2) cluster.crash(3);
    for (const index of replicaLists.keys())
      cluster.append(cluster.elected(index), textBatch(`k=${'x'.repeat(929)}`));
    cluster.pass(50);
  }
  /** The number of batches that a node may compact. */
  const boundOn = (id: number, usableBytes = -1, error: DiskError | null = null): number => {
    const { machine, partitions } = cluster.node(id);
    const space: Disk['space'] = (done) => done(error, { totalBytes: 10_000, usableBytes });
    machine.host.disk.space = space;
    const refreshed = new Reply<boolean>();
    partitions!.compactionBounds!.refresh(() => refreshed.take(true));
    cluster.until(() => refreshed.isThere);
    return Math.max(0, partitions!.compactionBounds!.of(cluster.replica(id)) - indexBeforeBatches);
  };
  const indexBeforeBatches = cluster.replica(1).log.lastIndex - 5;
  return { cluster, boundOn, brokenIds };
}

test('a leader holds entries for an absent follower within half of the free space', () => {
  const { boundOn } = withAbsentNode();
  expect([6_000, 5_999, 0, -1].map((usableBytes) => boundOn(1, usableBytes))).toEqual([2, 5, 5, 2]);
  expect(boundOn(1, 0, new DiskError('EIO', 'statfs', '.', ''))).toBe(2);
});

test('compacted logs share that space', () => {
  const { boundOn } = withAbsentNode('compact', [
    [1, 2, 3],
    [1, 2, 3],
  ]);
  expect([12_000, 11_999].map((usableBytes) => boundOn(1, usableBytes))).toEqual([2, 5]);
});

test('a follower takes the bound of its leader, and holds only the newest entries if it has less room', () => {
  const { boundOn } = withAbsentNode();
  expect([6_000, 4_000, 2_000].map((usableBytes) => boundOn(2, usableBytes))).toEqual([2, 3, 4]);
  boundOn(1, 0);
  expect(boundOn(2)).toBe(5);
});

test('a follower keeps its last bound if the leader does not respond', () => {
  const { boundOn, cluster } = withAbsentNode();
  boundOn(2);
  cluster.network.isolate(1);
  expect(boundOn(2)).toBe(2);
});

test('a follower gets no bound from a node that no longer leads', () => {
  const { boundOn, cluster } = withAbsentNode();
  boundOn(1, 0);
  cluster.replica(1).meetTerm(2);
  expect(boundOn(2)).toBe(0);
});

test('no bound is requested for a log that is not compacted', () => {
  expect(withAbsentNode('delete').boundOn(2)).toBe(0);
});

test('a leader without followers has no bound', () => {
  expect(withAbsentNode('compact', [[1]]).boundOn(1)).toBe(UNBOUNDED);
});

test('a new leader holds the newest entries for a follower whose position it does not know', () => {
  const { boundOn, cluster } = withAbsentNode();
  cluster.replica(1).transferLeadership(2);
  cluster.elected(0, (id) => id === 2);
  expect([-1, 4_000].map((usableBytes) => boundOn(2, usableBytes))).toEqual([0, 3]);
});

test('nothing is held for a follower that cannot write', () => {
  const { boundOn, brokenIds } = withAbsentNode();
  brokenIds.push(3);
  expect(boundOn(1)).toBe(5);
  // The bound that a leader shares ends at its last commit.
  brokenIds.push(2);
  expect([boundOn(1), boundOn(2)]).toEqual([UNBOUNDED, 5]);
});

/** Compacts the first `count` batches on a node, whatever the others need. */
function compact(cluster: PartitionCluster, id: number, count: number): void {
  const replica = cluster.replica(id);
  new Cleaner({
    guard: SINGLE_BROKER_GUARD,
    bounds: { refresh: (done) => done(), of: () => replica.log.lastIndex - 5 + count },
    host: cluster.node(id).machine.host,
    logger: lineLogger([]),
    replicas: () => [replica],
    settings: () => cleanerSettingsOf(defaultBrokerConfig()),
  }).clean(replica, () => {});
  cluster.until(() => replica.log.cleanedOffset === count);
}

test.each([
  ['replicate', 0, 1],
  ['replicate', -1, 5],
  ['probe', 0, 0],
  ['probe', -1, 5],
  ['snapshot', 0, 5],
])(
  'a follower in the state %s, %i entries from the compacted part, sets the bound to %i',
  (state, distance, bound) => {
    const { boundOn, cluster } = withAbsentNode();
    // Only the first batch is removed, so the compacted part ends there.
    compact(cluster, 1, 2);
    const { log, membership } = cluster.replica(1);
    const index = log.compacted.index + distance;
    const position =
      state === 'probe'
        ? { matchIndex: 0, nextIndex: index + 1 }
        : { matchIndex: index, nextIndex: log.lastIndex + 1 };
    Object.assign(membership.node!.state.progress[2]!, { state, ...position });
    expect(boundOn(1)).toBe(bound);
  },
);

test('once all logs are clean, the free space no longer limits what is held', () => {
  const { boundOn, cluster } = withAbsentNode();
  expect(boundOn(2, 0)).toBe(5);
  compact(cluster, 2, 4);
  expect(boundOn(2, 0)).toBe(2);
});

test('a node requests each bound from the leader of that partition, if it knows one', () => {
  const { boundOn, cluster } = withAbsentNode('compact', [
    [1, 2, 3],
    [2, 1, 3],
    [3, 1, 2],
    [1, 2, 3],
  ]);
  cluster.start(3);
  cluster.pass(500);
  cluster.until(() => cluster.leader(2)!.transferLeadership(3));
  cluster.elected(2, (id) => id === 3);
  cluster.replica(2, 3).meetTerm(9);
  const request = jest.spyOn(cluster.node(2).peers!, 'request');
  boundOn(2);
  expect(request.mock.calls.map(([id, , body]) => [id, JSON.parse(String(body))])).toMatchObject([
    [1, [{ partition: 0 }]],
    [3, [{ partition: 2 }]],
  ]);
});

test('a follower does not compact while its leader is silent', () => {
  const { boundOn, cluster } = withAbsentNode('compact', [[1, 2]]);
  cluster.node(1).peers!.onRequest('partition.compaction-bounds', () => {});
  expect(boundOn(2)).toBe(0);
});
