import { textBatch } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { shown } from '../../../support/partition-world';

/** Three replicas of one partition with one record, led by node 1. */
function started(): PartitionCluster {
  const cluster = new PartitionCluster();
  cluster.create();
  expect(shown(cluster.append(cluster.elected(), textBatch('a=1')))).toBe('NONE 0');
  cluster.pass(20);
  return cluster;
}

const everywhere = (cluster: PartitionCluster): string[] => [1, 2, 3].map((id) => cluster.committed(id));

test('the first replica of the assignment leads, and a record is committed on all replicas', () => {
  const cluster = new PartitionCluster();
  cluster.create(0, { replicas: [2, 1, 3] });
  expect(shown(cluster.append(cluster.elected(), textBatch('a=1 b=2')))).toBe('NONE 0');
  cluster.pass(20);
  expect(cluster.state()).toBe(
    [
      '1: leader 2 epoch 1 end 2 committed 2',
      '2: leader 2 epoch 1 end 2 committed 2 leads [1 2 3]',
      '3: leader 2 epoch 1 end 2 committed 2',
    ].join('\n'),
  );
  expect(everywhere(cluster)).toEqual(Array(3).fill('0:a=1 1:b=2'));
});

// Brokers watch each other, so an idle partition needs no heartbeats.
test('an idle partition has no timer and sends no message', () => {
  const cluster = started();
  cluster.pass(1000);
  const before = cluster.network.messageCount;
  cluster.pass(600_000);
  expect(cluster.network.messageCount).toBe(before);
  expect(cluster.state()).toContain('1: leader 1 epoch 1');
});

test('the next replica of the assignment leads as soon as the process of the leader is known to have ended', () => {
  const cluster = started();
  const startMs = cluster.scheduler.nowMs;
  cluster.crash(1, 'process');
  const leader = cluster.elected(0, (id) => id !== 1);
  expect(leader.leaderId).toBe(2);
  // It takes some messages and two syncs, and no election timeout.
  expect(cluster.scheduler.nowMs - startMs).toBeLessThan(40);
  expect(shown(cluster.append(leader, textBatch('b=2')))).toBe('NONE 1');

  cluster.start(1);
  cluster.until(() => cluster.node(1).isRunning && cluster.replica(1).highWatermark === 2);
  expect(everywhere(cluster)).toEqual(Array(3).fill('0:a=1 1:b=2'));
  cluster.until(() => leader.inSyncReplicas.length === 3);
});

test('an isolated leader acknowledges nothing, steps down, and its uncommitted records are replaced', () => {
  const cluster = started();
  const old = cluster.replica(1);
  cluster.network.isolate(1);
  const lost = cluster.request(old, textBatch('x=1 y=2 z=3'));
  const leader = cluster.elected(0, (id) => id !== 1);
  expect(shown(cluster.append(leader, textBatch('b=2')))).toBe('NONE 1');
  cluster.until(() => lost.isThere);
  expect(shown(lost.value!)).toBe('NOT_LEADER_OR_FOLLOWER');
  expect([old.isLeader, old.endOffset, old.highWatermark]).toEqual([false, 4, 1]);
  expect(shown(cluster.append(old, textBatch('c=3')))).toBe('NOT_LEADER_OR_FOLLOWER');

  cluster.network.heal();
  cluster.until(() => old.highWatermark === 2);
  expect(everywhere(cluster)).toEqual(Array(3).fill('0:a=1 1:b=2'));
});

// A state machine that starts while its log is opening has replayed nothing, and waits for this event.
test('the listener hears that the log is recovered, even if all entries after the saved state are truncated', () => {
  const cluster = started();
  cluster.network.isolate(1);
  cluster.request(cluster.replica(1), textBatch('x=1'));
  cluster.elected(0, (id) => id !== 1);
  cluster.stop(1);
  cluster.start(1);
  cluster.until(() => cluster.node(1).isRunning && cluster.replica(1).endOffset === 2);
  const events: string[] = [];
  cluster.replica(1).listen({
    onLeading: () => events.push('leading'),
    onFollowing: () => {},
    onReplaced: () => events.push('replaced'),
    onRecovered: () => events.push('recovered'),
    onCommitted: () => events.push('committed'),
  });
  cluster.network.heal();
  cluster.pass(5_000);
  expect([cluster.replica(1).endOffset, events]).toEqual([1, ['recovered']]);
});

test('after a power cut of all machines the acknowledged records are there, and a replica leads', () => {
  const cluster = started();
  expect(shown(cluster.append(cluster.replica(1), textBatch('b=2')))).toBe('NONE 1');
  for (const id of [1, 2, 3]) cluster.crash(id, 'power');
  for (const id of [1, 2, 3]) cluster.start(id);
  const leader = cluster.elected();
  expect(shown(cluster.append(leader, textBatch('c=3')))).toBe('NONE 2');
  cluster.pass(50);
  expect(everywhere(cluster)).toEqual(Array(3).fill('0:a=1 1:b=2 2:c=3'));
});

test('without a majority nothing is acknowledged, and after its return the waiting batch is committed', () => {
  const cluster = started();
  cluster.crash(2, 'process');
  cluster.crash(3, 'process');
  cluster.pass(100);
  expect(cluster.replica(1).isLeader).toBe(false);
  expect(shown(cluster.append(cluster.replica(1), textBatch('b=2')))).toBe('NOT_LEADER_OR_FOLLOWER');
  // No replica can be elected, so none campaigns.
  const before = cluster.network.messageCount;
  cluster.pass(60_000);
  expect(cluster.network.messageCount).toBe(before);
  cluster.start(3);
  expect(shown(cluster.append(cluster.elected(), textBatch('b=2')))).toBe('NONE 1');
});

// Messages for a replica that does not exist yet are kept. The process that sent them may have ended when the
// replica is created.
test.each([
  ['comes back', false],
  ['comes back with another disk', true],
])('a replica that is opened late does not take a leader that %s for the one it was', (_how, isReplaced) => {
  let metadataDelayMs = 0;
  const cluster = new PartitionCluster({ metadataDelayMs: () => metadataDelayMs });
  cluster.create();
  cluster.append(cluster.elected(), textBatch('a=1'));
  cluster.pass(20);
  cluster.crash(3);
  metadataDelayMs = 1_000;
  cluster.start(3);
  cluster.pass(100);
  cluster.crash(1);
  if (isReplaced) cluster.replaceDisk(1);
  else cluster.crash(2);
  metadataDelayMs = 0;
  cluster.start(1);
  cluster.pass(1_500);
  expect(cluster.leader()?.inSyncReplicas).toHaveLength(2);
});
