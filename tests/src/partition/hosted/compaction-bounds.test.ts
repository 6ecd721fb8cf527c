import { type Disk, DiskError } from '../../../../storage/disk/disk';
import { textBatch, topicConfig } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { Reply } from '../../../support/partition-world';

const UNBOUNDED = Number.POSITIVE_INFINITY;

/** Node 3 is down, and lacks the last three of five batches. Each batch has 1,000 bytes and a segment of its own. */
function withAbsentNode(policy = 'compact', replicaLists = [[1, 2, 3]]) {
  const cluster = new PartitionCluster();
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
  return { cluster, boundOn };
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

test('under a leader of an earlier release, a follower compacts only while all replicas are present', () => {
  const { boundOn, cluster } = withAbsentNode();
  cluster.node(1).peers!.removeHandler('partition.compaction-bounds');
  expect(boundOn(2)).toBe(0);
  cluster.start(3);
  cluster.pass(500);
  expect(boundOn(2)).toBe(5);
});
