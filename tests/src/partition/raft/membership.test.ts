import { ErrorCode } from '../../../../protocol';
import type { PartitionListener } from '../../../../src/partition/types';
import { textBatch } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { shown, TOPIC_ID } from '../../../support/partition-world';

const batch = () => textBatch('a=1', { producer: '0/0/0' });

/** Node 1 has lost all its followers, and with them the leadership, while a batch was pending. */
function deserted(nodeCount = 2, listener: PartitionListener | null = null) {
  const cluster = new PartitionCluster({ nodeCount });
  cluster.create();
  const replica = cluster.elected();
  cluster.pass(100);
  replica.membership.listen(listener);
  const response = cluster.request(replica, batch());
  for (const { id } of cluster.nodes.slice(1)) cluster.crash(id, 'process');
  cluster.until(() => !replica.isLeader);
  const outcomeAfter = (durationMs: number): string => {
    cluster.pass(durationMs);
    return response.value === null ? 'pending' : shown(response.value);
  };
  outcomeAfter(10);
  return { cluster, membership: replica.membership, outcomeAfter, replica };
}

test('a leader that loses both its followers fails a pending batch at once', () => {
  expect(deserted(3).outcomeAfter(0)).toBe('NOT_LEADER_OR_FOLLOWER');
});

describe('a leader that loses its only follower', () => {
  test('holds a pending batch for two seconds', () => {
    const { membership, outcomeAfter } = deserted();
    expect([outcomeAfter(1_900), outcomeAfter(200), membership.holdsAppends]).toEqual([
      'pending',
      'NOT_LEADER_OR_FOLLOWER',
      false,
    ]);
  });

  test('acknowledges it after continuing alone, and rejects a duplicate only until then', () => {
    const { cluster, membership, outcomeAfter, replica } = deserted();
    const { faults } = cluster.node(1).machine.disk;
    faults.latencyMs = 20;
    membership.member!.usePermit(replica.leaderEpoch);
    cluster.until(() => replica.isLeader);
    expect([outcomeAfter(1), shown(cluster.append(replica, batch()))]).toEqual([
      'pending',
      'NOT_LEADER_OR_FOLLOWER',
    ]);
    const other = cluster.request(replica, textBatch('b=2', { producer: '0/0/1' }));
    expect([outcomeAfter(500), shown(cluster.append(replica, batch())), shown(other.value!)]).toEqual([
      'NONE 0',
      'NONE 0',
      'NONE 1',
    ]);
    // This batch is pending when the two seconds end.
    faults.stuckUntilMs = cluster.scheduler.nowMs + 2_000;
    expect(shown(cluster.append(replica, textBatch('c=3')))).toBe('NONE 2');
  });

  test('fails it when the other replica turns out to lead', () => {
    const { cluster, membership, outcomeAfter, replica } = deserted();
    const [to, from] = [cluster.node(1).replicaId, cluster.node(2).replicaId];
    membership.member!.step({
      kind: 'heartbeat',
      from,
      to,
      term: replica.leaderEpoch + 1,
      commitIndex: 0,
      readSequence: 0,
    });
    expect(outcomeAfter(10)).toBe('NOT_LEADER_OR_FOLLOWER');
  });

  test('fails it at once if the partition has a state machine', () => {
    const listener = {
      onLeading() {},
      onFollowing() {},
      onReplaced() {},
      onRecovered() {},
      onCommitted() {},
    };
    expect(deserted(2, listener).outcomeAfter(0)).toBe('NOT_LEADER_OR_FOLLOWER');
  });

  test('fails it when it leaves the group', () => {
    const { membership, outcomeAfter } = deserted();
    membership.leave();
    expect(outcomeAfter(10)).toBe('NOT_LEADER_OR_FOLLOWER');
  });
});

function settled(): PartitionCluster {
  const cluster = new PartitionCluster();
  cluster.create();
  cluster.append(cluster.elected(), batch());
  cluster.pass(100);
  return cluster;
}

test('only a follower that knows its leader withdraws at once', () => {
  const cluster = settled();
  cluster.replica(3).meetTerm(2);
  const memberships = [1, 2, 3].map((id) => cluster.replica(id).membership);
  expect(memberships.map((each) => each.withdraw())).toEqual([false, true, false]);
  expect(memberships.map(({ member }) => member === null)).toEqual([false, true, false]);
});

test('a replica awaits repair if it is damaged, has left its group and is not deleted', () => {
  const cluster = settled();
  const { membership } = cluster.replica(2);
  const states = [
    () => membership.noteDamage('a checksum is wrong'),
    () => membership.leaveForCopy(),
    () => membership.forgetDamage(),
    () => membership.noteDamage('a checksum is wrong'),
    () => cluster.node(2).partitions!.remove(TOPIC_ID, 0),
  ].map((change) => {
    change();
    return membership.awaitsRepair;
  });
  expect(states).toEqual([false, true, false, true, false]);
});

test.each([
  [0, true],
  [1, false],
])('replicas that resume %i entries below their floor elect a leader: %s', (lackedCount, isElected) => {
  const cluster = settled();
  const { lastIndex, lastTerm } = cluster.replica(1).log;
  for (const id of [2, 3]) {
    const { membership } = cluster.replica(id);
    membership.suspend();
    membership.resume({ index: lastIndex + lackedCount, term: lastTerm }, lastTerm);
  }
  cluster.crash(1);
  cluster.pass(3_000);
  expect(cluster.leader() !== undefined).toBe(isElected);
});

test('a replica outside its group has no time of a last write', () => {
  const replica = settled().replica(2);
  replica.membership.leave();
  expect(replica.writtenAtMs).toBe(Number.NEGATIVE_INFINITY);
});

test('a follower serves no reads while its log is exchanged', () => {
  const { membership } = settled().replica(2);
  const edge = {
    index: 9,
    term: 1,
    nextOffset: 5,
    startOffset: 5,
    epochs: [],
    state: Buffer.alloc(0),
    stateIndex: 9,
    compactedIndex: 9,
  };
  expect(membership.checkReplica(-1)).toBe(ErrorCode.NONE);
  membership.member!.exchangeLog(edge, membership.node!.memberships);
  expect(membership.checkReplica(-1)).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER);
});

test('the host is not told of a transfer that is rejected', () => {
  const cluster = settled();
  const onFailover = jest.fn();
  Object.assign(cluster.node(1).machine.host, { onFailover });
  expect([cluster.replica(1).transferLeadership(4), onFailover.mock.calls]).toEqual([false, []]);
});

test.each([1, 2])('leader %i counts an absent follower as recent for an hour', (leaderId) => {
  const cluster = settled();
  cluster.pass(5_000);
  cluster.crash(3, 'process');
  cluster.pass(100);
  if (leaderId === 2) cluster.replica(1).transferLeadership(2);
  const { member } = cluster.elected(0, (id) => id === leaderId).membership;
  const clock = cluster.node(leaderId).machine.host.monotonic;
  const startMs = clock.nowMs();
  const recentAfter = (durationMs: number): number[] => {
    clock.nowMs = () => startMs + durationMs;
    return member!.recentFollowers.map(({ id }) => id.nodeId);
  };
  const presentId = leaderId === 1 ? 2 : 1;
  expect([3_599_000, 3_601_000].map(recentAfter)).toEqual([[presentId, 3], [presentId]]);
});

test.each(['remove', 'release'])(
  'the followers elect another leader if its broker has to %s the replica',
  (how) => {
    const cluster = settled();
    const leader = cluster.replica(1);
    expect(leader.isLeader).toBe(true);
    const partitions = cluster.node(1).partitions!;
    if (how === 'remove') partitions.remove(TOPIC_ID, 0);
    else partitions.release(leader);
    cluster.pass(3_000);
    expect([2, 3].filter((id) => cluster.replica(id).isLeader)).toHaveLength(1);
  },
);
