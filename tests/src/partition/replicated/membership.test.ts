import { renderReplica } from '../../../../raft';
import { textBatch } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { shown } from '../../../support/partition-world';

function started(nodeCount: number, replicas: readonly number[]): PartitionCluster {
  const cluster = new PartitionCluster({ nodeCount });
  cluster.create(0, { replicas });
  const leader = cluster.elected();
  for (let i = 0; i < 10; i++) expect(shown(cluster.append(leader, textBatch(`k=${i}`)))).toBe(`NONE ${i}`);
  return cluster;
}

const TEN = Array.from({ length: 10 }, (_, at) => `${at}:k=${at}`).join(' ');

const members = (cluster: PartitionCluster): string =>
  (cluster.leader()?.membership.members ?? []).map(renderReplica).join(' ');

// The votes of the old disk are lost, so the node must not vote until it has the whole log.
test('a node with an empty disk is a new replica, and replaces the old one when it has caught up', () => {
  const cluster = started(3, [1, 2, 3]);
  cluster.crash(3);
  cluster.replaceDisk(3);
  cluster.start(3);
  cluster.until(() => cluster.node(3).isRunning);
  cluster.pass(1000);
  // The metadata has not named the new replica yet: it has no data and no vote.
  expect([cluster.replica(3).endOffset, members(cluster)]).toEqual([0, '1~disk-1 2~disk-1 3~disk-1']);
  cluster.setTarget([1, 2, 3]);
  cluster.until(() => members(cluster) === '1~disk-1 2~disk-1 3~disk-2');
  cluster.until(() => cluster.replica(3).highWatermark === 10);
  expect(cluster.committed(3)).toBe(TEN);
  // The new replica votes now: there is a majority without node 2.
  cluster.crash(2, 'process');
  expect(shown(cluster.append(cluster.elected(), textBatch('b=2')))).toBe('NONE 10');
});

test('a partition moves to other nodes, its leader too, and loses no record', () => {
  const cluster = started(5, [1, 2]);
  cluster.setTarget([4, 5, 3]);
  const { partitions } = cluster.node(1);
  cluster.until(() => members(cluster) === '3~disk-1 4~disk-1 5~disk-1');
  const leader = cluster.elected(0, (id) => id > 2);
  expect(shown(cluster.append(leader, textBatch('b=2')))).toBe('NONE 10');
  cluster.pass(100);
  expect([3, 4, 5].map((id) => cluster.committed(id))).toEqual(Array(3).fill(`${TEN} 10:b=2`));
  partitions!.remove(cluster.replica(1).topicId, 0);
  expect([...partitions!.all()]).toEqual([]);
});

test('one replica becomes three', () => {
  const cluster = started(3, [2]);
  cluster.setTarget([2, 3, 1]);
  cluster.until(() => members(cluster) === '1~disk-1 2~disk-1 3~disk-1');
  // The old membership still counts during the joint configuration, which ends a moment later.
  cluster.pass(20);
  cluster.crash(2, 'process');
  const leader = cluster.elected(0, (id) => id !== 2);
  expect(leader.leaderId).toBe(3);
  expect(cluster.committed(3)).toBe(TEN);
});

test('an only voter reports that a replica which never caught up has joined and left', () => {
  const cluster = started(2, [1]);
  const { leaderships } = cluster.node(1);
  cluster.crash(2);
  const reports = [[1, 2], [1]].map((target) => {
    leaderships.length = 0;
    cluster.setTarget(target);
    cluster.pass(1000);
    return [members(cluster), leaderships.length];
  });
  expect(reports).toEqual([
    ['1~disk-1 2~disk-1', 1],
    ['1~disk-1', 1],
  ]);
});

test('an only voter repeats the probe that a new replica has lost', () => {
  let openingMs = 0;
  const cluster = new PartitionCluster({ nodeCount: 2, metadataDelayMs: () => openingMs });
  cluster.create(0, { replicas: [1] });
  const leader = cluster.elected();
  cluster.crash(2);
  cluster.setTarget([1, 2]);
  cluster.pass(5_000);
  // Longer than a message waits for its replica to open.
  openingMs = 25_000;
  cluster.start(2);
  cluster.pass(openingMs + 5_000);
  expect(leader.inSyncReplicas).toEqual([1, 2]);
});
