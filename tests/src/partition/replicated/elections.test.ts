import { textBatch } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';

const PARTITION_COUNT = 150;

test('partitions in use elect their leaders together, and share the journal writes', () => {
  // Without the fixture's low limit on replicas per turn.
  const cluster = new PartitionCluster({ registry: { replicasPerTurn: undefined } });
  const indexes = Array.from({ length: PARTITION_COUNT }, (_, index) => index);
  for (const index of indexes) cluster.create(index);
  cluster.pass(1_000);
  for (const index of indexes) cluster.request(cluster.replica(1, index), textBatch('a=1'));
  cluster.pass(100);
  for (const { machine } of cluster.nodes) machine.disk.faults.latencyMs = 2;
  const { statistics } = cluster.node(2).machine.disk;
  const writesBefore = statistics.directWrites;
  cluster.crash(1, 'process');
  cluster.until(() => cluster.replica(2, PARTITION_COUNT - 1).isReady);
  expect(statistics.directWrites - writesBefore).toBeLessThan(20);
  cluster.pass(100);
  expect(indexes.map((index) => cluster.leader(index)!.leaderEpoch)).toEqual(Array(PARTITION_COUNT).fill(2));
});

test.each([
  ['a partition in use', true],
  ['an idle partition', false],
])('the host is told of a failover only if clients wait for it: %s', (_, isInUse) => {
  const cluster = new PartitionCluster();
  cluster.create();
  const leader = cluster.elected();
  if (isInUse) cluster.append(leader, textBatch('a=1'));
  cluster.pass(100);
  let isTold = false;
  Object.assign(cluster.node(2).machine.host, { onFailover: () => (isTold = true) });
  cluster.crash(1, 'process');
  cluster.elected(0, (id) => id !== 1);
  expect(isTold).toBe(isInUse);
});

test.each([true, false])(
  'the hosts of a leader and its successor are told of a transfer if the partition is in use: %s',
  (isInUse) => {
    const cluster = new PartitionCluster();
    cluster.create();
    const leader = cluster.elected();
    if (isInUse) cluster.append(leader, textBatch('a=1'));
    cluster.pass(100);
    const toldIds: number[] = [];
    for (const id of [1, 2, 3])
      Object.assign(cluster.node(id).machine.host, { onFailover: () => toldIds.push(id) });
    leader.transferLeadership(2);
    cluster.elected(0, (id) => id === 2);
    expect(toldIds).toEqual(isInUse ? [1, 2] : []);
  },
);

test.each([
  [300, 1],
  [800, 2],
])('if the first replica of a new partition is %i ms late, node %i leads', (delayMs, leaderId) => {
  const cluster = new PartitionCluster();
  cluster.network.silenceMs = 10_000;
  cluster.pass(100);
  cluster.node(1).machine.disk.lifetime.freezeUntil(cluster.world.scheduler.nowMs + delayMs);
  cluster.create();
  expect(cluster.elected().leaderId).toBe(leaderId);
});

test('a new partition stops waiting for its first replica when that one dies', () => {
  const cluster = new PartitionCluster();
  cluster.pass(100);
  cluster.node(1).machine.disk.lifetime.freezeUntil(cluster.scheduler.nowMs + 100_000);
  cluster.create();
  cluster.pass(30);
  const diedMs = cluster.scheduler.nowMs;
  cluster.crash(1, 'process');
  expect(cluster.elected().leaderId).toBe(2);
  expect(cluster.scheduler.nowMs - diedMs).toBeLessThan(100);
});

test('a former leader does not campaign against a successor whose disk is slow', () => {
  const cluster = new PartitionCluster();
  cluster.create();
  const leader = cluster.elected();
  cluster.pass(100);
  const { disk } = cluster.node(2).machine;
  disk.faults.stuckUntilMs = cluster.world.scheduler.nowMs + 450;
  leader.transferLeadership(2);
  cluster.pass(1_500);
  expect([leader.leaderId, leader.leaderEpoch]).toEqual([2, 2]);
});
