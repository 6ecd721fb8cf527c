// A partition with three replicas, as its clients see it.
import { errorName } from '../../../../protocol';
import type { PartitionReplica } from '../../../../src/partition/replica/partition';
import { textBatch, topicConfig } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { Reply, recordsIn, shown, TOPIC_ID } from '../../../support/partition-world';

function started(config: Readonly<Record<string, string>> = {}): PartitionCluster {
  const cluster = new PartitionCluster();
  cluster.create(0, { replicas: [1, 2, 3], config: topicConfig(config) });
  expect(shown(cluster.append(cluster.elected(), textBatch('a=1')))).toBe('NONE 0');
  cluster.pass(20);
  return cluster;
}

/** Every operation of this node's disk takes a minute from now on. */
function holdDisk(cluster: PartitionCluster, id: number): void {
  cluster.pass(1000);
  cluster.node(id).machine.disk.faults.latencyMs = 60_000;
}

// The copy of the leader counts like any other, so the majority can do without it.
test('acks=-1 and acks=1 wait for a majority of disks, which need not include the leader', () => {
  const cluster = started();
  holdDisk(cluster, 1);
  const leader = cluster.replica(1);
  const all = cluster.request(leader, textBatch('b=2'));
  const one = cluster.request(leader, textBatch('c=3'), { acks: 1 });
  cluster.pass(50);
  expect(shown(all.value!)).toBe('NONE 1');
  expect([shown(one.value!), leader.highWatermark]).toEqual(['NONE 2', 3]);
});

test('acks=1 is not acknowledged while only the leader has the record', () => {
  const cluster = started();
  holdDisk(cluster, 2);
  holdDisk(cluster, 3);
  const one = cluster.request(cluster.replica(1), textBatch('b=2'), { acks: 1 });
  cluster.pass(500);
  expect(one.isThere).toBe(false);
});

test('acks=1 does not wait for min.insync.replicas copies, and neither does its retry', () => {
  const cluster = started({ 'min.insync.replicas': '3' });
  holdDisk(cluster, 3);
  const send = () =>
    cluster.request(cluster.replica(1), textBatch('b=2', { producer: '7/0/0' }), { acks: 1 });
  const sent = [send(), send()];
  cluster.pass(50);
  sent.push(send());
  cluster.pass(1);
  expect(sent.map(({ value }) => shown(value!))).toEqual(['NONE 1', 'NONE 1', 'NONE 1']);
});

test('acks=-1 is refused while fewer than min.insync.replicas are in sync, acks=1 is not', () => {
  const cluster = started({ 'min.insync.replicas': '3' });
  cluster.crash(3, 'process');
  cluster.pass(50);
  const leader = cluster.replica(1);
  expect(leader.inSyncReplicas).toEqual([1, 2]);
  expect(shown(cluster.append(leader, textBatch('b=2')))).toBe('NOT_ENOUGH_REPLICAS');
  expect(shown(cluster.append(leader, textBatch('c=3'), { acks: 1 }))).toBe('NONE 1');
  cluster.start(3);
  cluster.until(() => leader.inSyncReplicas.length === 3);
  expect(shown(cluster.append(leader, textBatch('d=4')))).toBe('NONE 2');
});

// The batch may still be committed. A producer that sends it again gets its offset.
test('if a replica fails while a batch waits for it, the append gets an error and the batch stays in the log', () => {
  const cluster = started({ 'min.insync.replicas': '3' });
  holdDisk(cluster, 3);
  const leader = cluster.replica(1);
  const waiting = cluster.request(leader, textBatch('b=2', { producer: '7/0/0' }));
  cluster.pass(100);
  expect([waiting.isThere, leader.highWatermark]).toEqual([false, 2]);
  cluster.crash(3, 'process');
  cluster.until(() => waiting.isThere);
  expect(shown(waiting.value!)).toBe('NOT_ENOUGH_REPLICAS_AFTER_APPEND');
  cluster.start(3);
  cluster.until(() => leader.inSyncReplicas.length === 3);
  expect(shown(cluster.append(leader, textBatch('b=2', { producer: '7/0/0' })))).toBe('NONE 1');
});

test('a slow follower is out of sync after replica.lag.time.max.ms, until it has everything', () => {
  const cluster = new PartitionCluster({ registry: { replicaLagMsMax: 500 } });
  cluster.create();
  const leader = cluster.elected();
  cluster.pass(1000);
  const { faults } = cluster.node(3).machine.disk;
  faults.latencyMs = 60_000;
  cluster.append(leader, textBatch('a=1'));
  expect(leader.inSyncReplicas).toEqual([1, 2, 3]);
  cluster.pass(1_000);
  expect(leader.inSyncReplicas).toEqual([1, 2]);
  faults.latencyMs = 0.1;
  cluster.until(() => leader.inSyncReplicas.length === 3);
  expect(cluster.node(1).leaderships.slice(-3)).toEqual([
    '0: 1 epoch 1 [1 2 3]',
    '0: 1 epoch 1 [1 2]',
    '0: 1 epoch 1 [1 2 3]',
  ]);
});

// KIP-392: a consumer can read from a follower, up to the high watermark that the follower knows.
test('a follower serves consumers that may read from it, and wakes them after a commit', () => {
  const cluster = started();
  const follower = cluster.replica(3);
  expect(recordsIn(cluster.fetch(follower, 0))).toBe('NOT_LEADER_OR_FOLLOWER');
  expect(recordsIn(cluster.fetch(follower, 0, { readsFollowers: true }))).toBe('0:a=1');
  let isWoken = false;
  const positions = [{ partition: follower, offset: 1 }];
  const isolation = 'read_uncommitted';
  cluster
    .node(3)
    .partitions!.parkFetch(
      { positions, isolation, sizeBytesMin: 1, waitMs: 60_000, readsFollowers: true },
      () => {
        isWoken = true;
      },
    );
  cluster.pass(100);
  expect(isWoken).toBe(false);
  const startMs = cluster.scheduler.nowMs;
  cluster.request(cluster.replica(1), textBatch('b=2'));
  cluster.until(() => isWoken);
  expect(cluster.scheduler.nowMs - startMs).toBeLessThan(20);
  expect(recordsIn(cluster.fetch(follower, 1, { readsFollowers: true }))).toBe('1:b=2');
  // A follower without a leader does not know how old its data is, so the consumer must ask another broker.
  cluster.network.isolate(3);
  cluster.pass(300);
  expect(recordsIn(cluster.fetch(follower, 0, { readsFollowers: true }))).toBe('NOT_LEADER_OR_FOLLOWER');
});

function latest(cluster: PartitionCluster, replica: PartitionReplica, readsFollowers = false): string {
  const response = new Reply<{ errorCode: number; offset: number }>();
  replica.listOffset(
    { timestamp: -1, isolation: 'read_uncommitted', currentLeaderEpoch: -1, readsFollowers },
    response.take,
  );
  cluster.until(() => response.isThere);
  return `${errorName(response.value!.errorCode)} ${response.value!.offset}`;
}

test('a follower lists its offsets only for a client that wants those of any replica', () => {
  const cluster = started();
  expect(latest(cluster, cluster.replica(3))).toBe('NOT_LEADER_OR_FOLLOWER -1');
  expect(latest(cluster, cluster.replica(3), true)).toBe('NONE 1');
});

// A new leader has the entries, but does not know which of them are committed.
test('a new leader does not know the end of the log until it has committed an entry of its own term', () => {
  const cluster = started();
  cluster.crash(1, 'process');
  cluster.until(() => cluster.replica(2).isLeader);
  expect(latest(cluster, cluster.replica(2))).toBe('OFFSET_NOT_AVAILABLE -1');
  expect(
    latest(
      cluster,
      cluster.elected(0, (id) => id === 2),
    ),
  ).toBe('NONE 1');
});

// A leader must prove to a majority that it still leads (ReadIndex).
test('an isolated leader does not answer the end of the log', () => {
  const cluster = started();
  cluster.network.isolate(1);
  cluster.pass(5);
  expect(cluster.replica(1).isLeader).toBe(true);
  expect(latest(cluster, cluster.replica(1))).toBe('NOT_LEADER_OR_FOLLOWER -1');
});

// A consumer may have read records that a new leader has replaced.
test('the end of an epoch tells a consumer where its records differ from the log', () => {
  const cluster = started();
  cluster.network.isolate(1);
  cluster.request(cluster.replica(1), textBatch('x=1 y=2'));
  const leader = cluster.elected(0, (id) => id !== 1);
  cluster.append(leader, textBatch('b=2'));
  expect(leader.endOffsetForEpoch(1)).toEqual({ epoch: 1, endOffset: 1 });
  const outcome = cluster.fetch(leader, 3, { lastFetchedEpoch: 1 });
  expect(outcome.divergingEpoch).toEqual({ epoch: 1, endOffset: 1 });
});

test('during a transfer, earlier batches are acknowledged and parked fetches hear of the next leader', () => {
  const cluster = started();
  const leader = cluster.replica(1);
  const taken = cluster.request(leader, textBatch('b=2'));
  expect(leader.transferLeadership(2)).toBe(true);
  let leaderId = -1;
  cluster.node(1).partitions!.parkFetch(
    {
      positions: [{ partition: leader, offset: 2 }],
      isolation: 'read_uncommitted',
      sizeBytesMin: 1 << 20,
      waitMs: 60_000,
    },
    () => {
      leaderId = leader.leaderId;
    },
  );
  cluster.until(() => leaderId !== -1);
  expect([shown(taken.value!), leaderId]).toEqual(['NONE 1', 2]);
});

// Without a leader hint, franz-go's producer waits up to five seconds for its next refresh of the metadata.
test('a batch that arrives during a transfer on slow disks is rejected when the next leader is known', () => {
  const cluster = started();
  const leader = cluster.replica(1);
  const untilMs = cluster.world.scheduler.nowMs + 500;
  for (const nodeId of [1, 2, 3]) cluster.node(nodeId).machine.disk.faults.stuckUntilMs = untilMs;
  expect(leader.transferLeadership(2)).toBe(true);
  const rejected = cluster.request(leader, textBatch('b=2'));
  cluster.until(() => rejected.value != null);
  expect([errorName(rejected.value!.errorCode), leader.leaderId]).toEqual(['NOT_LEADER_OR_FOLLOWER', 2]);
});

test('such a batch is rejected as soon as the transfer is given up', () => {
  const cluster = started();
  const leader = cluster.replica(1);
  cluster.node(2).machine.disk.faults.isStalled = true;
  cluster.request(leader, textBatch('b=2'));
  expect(leader.transferLeadership(2)).toBe(true);
  const rejected = cluster.request(leader, textBatch('c=3'));
  cluster.until(() => !leader.isHandingOver);
  cluster.pass(20);
  expect([errorName(rejected.value!.errorCode), leader.leaderId]).toEqual(['NOT_LEADER_OR_FOLLOWER', 1]);
});

test('a new leader whose disk delays its first commit hands over to a follower that has its whole log', () => {
  const cluster = started();
  cluster.crash(3, 'process');
  cluster.pass(50);
  expect(cluster.replica(1).transferLeadership(2)).toBe(true);
  const slow = cluster.replica(2);
  cluster.until(() => slow.isLeader);
  cluster.node(2).machine.disk.faults.isStalled = true;
  expect(slow.transferLeadership(1)).toBe(false);
  cluster.pass(50);
  expect([slow.isReady, slow.transferLeadership(1)]).toEqual([false, true]);
  cluster.node(2).machine.disk.faults.isStalled = false;
  cluster.until(() => cluster.replica(1).isReady);
});

test('leadership is transferred within milliseconds, and only to a replica that is in sync', () => {
  const cluster = started();
  cluster.crash(3, 'process');
  cluster.pass(50);
  const leader = cluster.replica(1);
  expect(leader.transferLeadership(3)).toBe(false);
  const startMs = cluster.scheduler.nowMs;
  expect(leader.transferLeadership(2)).toBe(true);
  // The refusal waits for the next leader, so the client can go there at once.
  expect(shown(cluster.append(leader, textBatch('b=2')))).toBe('NOT_LEADER_OR_FOLLOWER');
  expect(leader.leaderId).toBe(2);
  expect(
    shown(
      cluster.append(
        cluster.elected(0, (id) => id === 2),
        textBatch('b=2'),
      ),
    ),
  ).toBe('NONE 1');
  expect(cluster.scheduler.nowMs - startMs).toBeLessThan(30);
  expect(cluster.node(1).partitions!.get(TOPIC_ID, 0)!.leaderId).toBe(2);
});

describe('an append that is pending when the leader loses its only follower', () => {
  function stranded(config: Readonly<Record<string, string>> = {}) {
    const cluster = new PartitionCluster();
    cluster.create(0, { replicas: [1, 2], config: topicConfig(config) });
    expect(shown(cluster.append(cluster.elected(), textBatch('a=1')))).toBe('NONE 0');
    const send = () => cluster.request(cluster.replica(1), textBatch('b=2', { producer: '7/0/0' }));
    const pending = send();
    // The follower gets the batch, but cannot acknowledge it.
    cluster.until(() => cluster.replica(2).endOffset === 2);
    cluster.network.isolate(2);
    cluster.until(() => !cluster.replica(1).isLeader);
    cluster.pass(100);
    const permit = (id: number) =>
      cluster.replica(id).membership.member!.usePermit(cluster.replica(id).leaderEpoch);
    const errorAfter = (durationMs: number) => {
      cluster.pass(durationMs);
      return pending.isThere ? errorName(pending.value!.errorCode) : 'pending';
    };
    return { cluster, permit, send, errorAfter };
  }

  test.each([
    ['1', 'NONE'],
    ['2', 'NOT_ENOUGH_REPLICAS_AFTER_APPEND'],
  ])('completes when the leader continues alone: min.insync.replicas=%s', (minimum, expected) => {
    const { errorAfter, permit } = stranded({ 'min.insync.replicas': minimum });
    permit(1);
    expect(errorAfter(100)).toBe(expected);
  });

  test("cannot be retried before the leader's first commit", () => {
    const { cluster, errorAfter, permit, send } = stranded();
    cluster.node(1).machine.disk.faults.latencyMs = 50;
    permit(1);
    cluster.until(() => cluster.replica(1).isLeader);
    cluster.pass(1);
    const retry = send();
    expect(errorAfter(500)).toBe('NONE');
    expect(errorName(retry.value!.errorCode)).toBe('NOT_LEADER_OR_FOLLOWER');
  });

  test('fails when the other replica turns out to lead', () => {
    const { cluster, errorAfter, permit } = stranded();
    permit(2);
    cluster.network.heal();
    expect(errorAfter(500)).toBe('NOT_LEADER_OR_FOLLOWER');
  });

  test('fails long before its timeout if no permit comes', () => {
    const { errorAfter } = stranded();
    expect([errorAfter(1_000), errorAfter(1_000)]).toEqual(['pending', 'NOT_LEADER_OR_FOLLOWER']);
  });
});

test('a leader of three replicas that is cut off fails its pending appends as soon as it steps down', () => {
  const cluster = started();
  cluster.network.isolate(1);
  const pending = cluster.request(cluster.replica(1), textBatch('b=2'));
  cluster.until(() => !cluster.replica(1).isLeader);
  cluster.pass(10);
  expect(errorName(pending.value!.errorCode)).toBe('NOT_LEADER_OR_FOLLOWER');
});
