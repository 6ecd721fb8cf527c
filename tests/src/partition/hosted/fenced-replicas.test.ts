import { proposeLogStart } from '../../../../src/partition/replica/commands';
import { textBatch, topicConfig } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';

let cluster: PartitionCluster;
let events: string[];
let mayReplace: boolean;
let copyError: Error | null;

const write = (text: string): unknown => cluster.append(cluster.elected(), textBatch(text));
const isFenced = (): boolean => cluster.node(1).isRunning && cluster.replica(1).membership.isFenced;

// Node 1 is down and has "old". Nodes 2 and 3 have "new" at the same index, in the same term.
beforeEach(() => {
  [events, mayReplace, copyError] = [[], true, null];
  cluster = new PartitionCluster({
    registry: {
      historyKeeper: {
        mayReplace: () => mayReplace,
        setAside({ endOffset }, done) {
          events.push(`set aside ${endOffset}`);
          done(copyError);
        },
        onReplaced: () => events.push('replaced'),
      },
    },
  });
  cluster.create(0, { replicas: [2, 3, 1], config: topicConfig({ 'segment.bytes': '500' }) });
  write('first');
  cluster.pass(50);
  for (const id of [2, 3]) cluster.crash(id, 'process');
  const { machine } = cluster.node(2);
  const snapshot = machine.disk.snapshot();
  cluster.start(2);
  write('old');
  const { leaderEpoch } = cluster.elected();
  for (const id of [1, 2]) cluster.crash(id, 'process');
  machine.disk = snapshot;
  machine.crash('process');
  for (const id of [2, 3]) cluster.start(id);
  write('new');
  expect(cluster.elected().leaderEpoch).toBe(leaderEpoch);
});

function expectRepaired(): void {
  cluster.pass(2_000);
  const leader = cluster.elected();
  expect(events).toEqual(['set aside 2', 'replaced']);
  expect(cluster.committed(1)).toContain('new');
  expect(cluster.committed(1)).toBe(cluster.committed(leader.leaderId));
  expect(cluster.replica(1).log.termIds).toEqual(leader.log.termIds);
  expect(leader.inSyncReplicas).toContain(1);
}

test('the losing history is set aside and replaced, and then nothing is polled', () => {
  cluster.start(1);
  expectRepaired();
  let requestCount = 0;
  cluster.node(2).peers!.onRequest('partition.positions', () => requestCount++);
  cluster.pass(1_000);
  expect(requestCount).toBe(0);
});

test('the histories are told apart after retention has removed their common term', () => {
  for (const id of [2, 3]) cluster.stop(id);
  for (const id of [2, 3]) cluster.start(id);
  for (let count = 0; count < 20; count++) write('new');
  const leader = cluster.elected();
  proposeLogStart(leader, 20);
  cluster.pass(200);
  leader.freeBelowStart();
  cluster.node(leader.leaderId).driver!.schedule();
  cluster.pass(200);
  cluster.start(1);
  expectRepaired();
  expect(cluster.lines.join()).toContain('sends a copy of another history');
});

test('a leader repairs the replica that it needs for a majority', () => {
  write('newer');
  for (const id of [2, 3]) cluster.crash(id, 'process');
  for (const id of [1, 2]) cluster.start(id);
  expectRepaired();
});

test('a fenced replica takes part in the election when the leader is gone', () => {
  write('newer');
  cluster.start(1);
  cluster.until(isFenced);
  cluster.crash(cluster.elected().leaderId);
  expectRepaired();
  expect(cluster.lines.join()).toContain('with its own history');
});

test.each(['fails', 'is not permitted'])('the log stays as long as the copy %s', (obstacle) => {
  if (obstacle === 'fails') copyError = new Error('ENOSPC');
  else mayReplace = false;
  cluster.start(1);
  cluster.pass(29_000);
  expect([isFenced(), events]).toEqual([true, mayReplace ? ['set aside 2'] : []]);
  expect(cluster.lines.filter((line) => /cannot be set aside|only voter/.test(line))).toHaveLength(1);
  [events, mayReplace, copyError] = [[], true, null];
  expectRepaired();
});

test('a commit is collected until a checkpoint has it, also while its replica is not open', () => {
  const { index, leaderEpoch, leaderId, log, topicId } = cluster.elected();
  const registry = () => cluster.node(leaderId).partitions!;
  const commits = registry().knownCommits.collect(registry().all());
  expect(commits).toEqual([[topicId, index, log.lastIndex, leaderEpoch]]);
  const afterRestart = (loaded: typeof commits) => {
    cluster.start(leaderId);
    cluster.until(() => cluster.node(leaderId).isRunning);
    registry().knownCommits.load(loaded);
    return registry().knownCommits.collect([]);
  };
  cluster.stop(leaderId);
  expect(afterRestart(commits)).toEqual([]);
  write('later');
  cluster.pass(50);
  const later = registry().knownCommits.collect(registry().all());
  cluster.crash(leaderId);
  expect(afterRestart([...later, [topicId, 9, 1, 1]])).toEqual([later[0]]);
  cluster.crash(leaderId);
  expect(afterRestart([[topicId, index, later[0]![2], 99]])).toEqual([]);
});
