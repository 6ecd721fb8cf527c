import { textBatch } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { fitnessWith } from '../fitness-fixture';

function stallDisk(cluster: PartitionCluster, id: number, durationMs: number): void {
  cluster.node(id).machine.disk.faults.stuckUntilMs = cluster.scheduler.nowMs + durationMs;
}

test.each([
  ['was announced', [1, 2, 3], true, [1, 2, 3]],
  ['was left out of the announcement', [1, 2], false, [1, 2]],
  ['has an empty partition without an announcement', undefined, false, [1, 2, 3]],
  ['has records without an announcement', undefined, true, [1, 2]],
])('the in-sync replicas of a new leader, if a slow follower %s', (_, announced, hasRecords, expected) => {
  const cluster = new PartitionCluster({ registry: { announcedInSync: () => announced } });
  cluster.create();
  const first = cluster.elected();
  if (hasRecords) cluster.append(first, textBatch('a=1'));
  cluster.pass(100);
  stallDisk(cluster, 3, 500);
  first.transferLeadership(2);
  const second = cluster.elected(0, (id) => id === 2);
  expect([second.inSyncReplicas, second.membership.copyCount]).toEqual([expected, expected.length]);
  cluster.pass(1_000);
  expect([first.membership.reportedInSync, second.membership.reportedInSync]).toEqual([[], [1, 2, 3]]);
});

test('before its first commit, a leader expects a copy on every connected voter', () => {
  const cluster = new PartitionCluster({ registry: { announcedInSync: () => [] } });
  cluster.create();
  cluster.elected();
  cluster.pass(100);
  cluster.crash(1);
  cluster.until(() => cluster.replica(2).isLeader);
  stallDisk(cluster, 3, 100);
  cluster.pass(10);
  expect(cluster.replica(2).membership).toMatchObject({ isReady: false, inSyncReplicas: [2], copyCount: 2 });
});

test('before its first commit, a leader expects no copy on a learner', () => {
  const cluster = new PartitionCluster({ nodeCount: 4 });
  cluster.create(0, { replicas: [1, 2] });
  const first = cluster.elected();
  cluster.append(first, textBatch('a=1'));
  // Node 3 stays a learner until node 4 has caught up too.
  cluster.crash(4);
  cluster.setTarget([1, 2, 3, 4]);
  cluster.pass(1_000);
  first.transferLeadership(2);
  cluster.until(() => cluster.replica(2).isLeader);
  expect(cluster.replica(2).membership).toMatchObject({ isReady: false, copyCount: 2 });
});

test('producers may wait for a follower that is out of sync only if the others are too few', () => {
  const cluster = new PartitionCluster({ registry: { announcedInSync: () => [] } });
  cluster.create();
  cluster.elected();
  cluster.pass(100);
  cluster.crash(1);
  cluster.until(() => cluster.replica(2).isLeader);
  const { membership } = cluster.replica(2);
  const awaited = (): boolean[] => [1, 3].map((nodeId) => membership.isAwaited({ nodeId, incarnation: '' }));
  stallDisk(cluster, 3, 100);
  cluster.pass(10);
  expect(awaited()).toEqual([true, true]);
  cluster.pass(1_000);
  expect(awaited()).toEqual([false, true]);
});

test('the time for which a follower may lag starts when it falls behind, each time', () => {
  const cluster = new PartitionCluster({ registry: { replicaLagMsMax: 500 } });
  cluster.create();
  const leader = cluster.elected();
  for (let round = 0; round < 2; round++) {
    cluster.pass(1_000);
    stallDisk(cluster, 3, 800);
    const counts = [0, 400, 200].map((durationMs) => {
      cluster.pass(durationMs);
      cluster.append(leader, textBatch('a=1'));
      return leader.inSyncReplicas.length;
    });
    expect(counts).toEqual([3, 3, 2]);
  }
});

test.each([
  [
    [2, 3],
    [1, 2],
  ],
  [[], [1]],
])('while a reassignment adds %j, the leader reports %j, but a learner cannot lead', (adding, expected) => {
  const cluster = new PartitionCluster();
  cluster.create(0, { replicas: [1] });
  const leader = cluster.elected();
  cluster.append(leader, textBatch('a=1'));
  // Node 2 stays a learner until node 3 has caught up too.
  cluster.crash(3);
  cluster.setTarget([1, 2, 3]);
  leader.membership.assign({ adding, floor: null, replicas: [1, 2, 3], replicationFactor: 1 });
  cluster.pass(1_000);
  expect([leader.membership.reportedInSync, leader.inSyncReplicas]).toEqual([expected, [1]]);
});

test('a follower with a broken disk leaves the set as soon as it is behind', () => {
  const cluster = new PartitionCluster({ registry: { fitness: fitnessWith([3]) } });
  cluster.create();
  const leader = cluster.elected();
  cluster.pass(100);
  expect(leader.inSyncReplicas).toEqual([1, 2, 3]);
  stallDisk(cluster, 3, 500);
  cluster.append(leader, textBatch('a=1'));
  expect(leader.inSyncReplicas).toEqual([1, 2]);
});

test('a follower leaves the set exactly at replica.lag.time.max.ms', () => {
  const cluster = new PartitionCluster({ registry: { replicaLagMsMax: 500 } });
  cluster.create();
  const leader = cluster.elected();
  cluster.pass(100);
  stallDisk(cluster, 3, 800);
  const counts = [1_000, 1_499, 1_500].map((nowMs) => {
    cluster.node(1).machine.host.monotonic.nowMs = () => nowMs;
    cluster.append(leader, textBatch('a=1'));
    return leader.inSyncReplicas.length;
  });
  expect(counts).toEqual([3, 3, 2]);
});

test('the set follows a reassignment down to the leader alone, and back', () => {
  const cluster = new PartitionCluster();
  cluster.create();
  const leader = cluster.elected();
  for (const target of [[1], [1, 2]]) {
    cluster.setTarget(target);
    cluster.pass(1_000);
    expect(leader.inSyncReplicas).toEqual(target);
  }
});
