import { SINGLE_BROKER_GUARD } from '../../../../src/base/deletion-guard';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { fullPace } from '../../../../src/partition/context';
import { RebuildSource } from '../../../../src/partition/copies/rebuild-source';
import { rebuildCall } from '../../../../src/partition/copies/rebuild-target';
import type { PartitionReplica } from '../../../../src/partition/replica/partition';
import { Cleaner } from '../../../../src/partition/upkeep/cleaner';
import { cleanerSettingsOf } from '../../../../src/partition/upkeep/cleaning';
import { lineLogger, textBatch, topicConfig } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { fitnessWith } from '../fitness-fixture';

/** Node 1 leads a log whose entries 3 to 8 are batches of 100 bytes, two in each segment. The test plays node 3. */
function leading(brokenIds: readonly number[] = []) {
  const cluster = new PartitionCluster();
  cluster.create(0, { config: topicConfig({ 'cleanup.policy': 'compact', 'segment.bytes': '250' }) });
  const leader = cluster.elected();
  for (const key of 'aabbcc') cluster.append(leader, textBatch(`${key}=${'x'.repeat(31)}`));
  cluster.pass(100);
  const {
    machine: { host },
    peers,
  } = cluster.node(1);
  const logger = lineLogger([]);
  const source = new RebuildSource(host, peers!, logger, fullPace, fitnessWith(brokenIds));
  const steps: string[] = [];
  const responses: ((isDone: boolean) => void)[] = [];
  rebuildCall.handle(cluster.node(3).peers, (piece, respond) => {
    const { entries, step } = piece!;
    const details = step.step === 'begin' ? [step.outline!.sizeBytes] : entries.map(({ index }) => index);
    steps.push([step.step, ...details].join(' '));
    responses.push(respond);
  });
  const want = (isWhole = true, replica = leader): void => {
    source.want(replica, cluster.node(3).replicaId, isWhole);
    cluster.pass(200);
  };
  /** Responds to every step, and returns them all. */
  const finish = (isDone = true): string[] => {
    for (; responses.length > 0; cluster.pass(20)) responses.shift()!(isDone);
    expect(leader.isBeingCopied).toBe(false);
    return steps;
  };
  const startCompaction = (): void => {
    const settings = () => cleanerSettingsOf(defaultBrokerConfig());
    new Cleaner({ guard: SINGLE_BROKER_GUARD, host, logger, replicas: () => [leader], settings }).clean(
      leader,
      () => {},
    );
  };
  return { cluster, finish, leader, responses, source, startCompaction, steps, want };
}

test.each([
  ['the compacted part', false, ['begin 200', 'add 1 2 4', 'add 6', 'await', 'finish']],
  ['the whole log', true, ['begin 400', 'add 1 2 4', 'add 6', 'add 7 8', 'finish']],
])('a copy of %s waits for a running compaction', (_, isWhole, expected) => {
  const { finish, startCompaction, want } = leading();
  startCompaction();
  want(isWhole);
  expect(finish()).toEqual(expected);
});

test('a copy ends with a step that the follower rejects', () => {
  const { finish, want } = leading();
  want();
  expect(finish(false)).toEqual(['begin 600']);
});

test.each<[string, (leader: PartitionReplica, cluster: PartitionCluster) => void]>([
  ['meets a later term', (leader) => leader.meetTerm(2)],
  ['leaves its group', ({ membership }) => membership.leave()],
  [
    'is elected again',
    (_, cluster) => {
      for (const next of [2, 1]) {
        cluster.until(() => cluster.leader()?.transferLeadership(next) === true);
        cluster.elected(0, (id) => id === next);
      }
    },
  ],
])('a copy ends if the leader %s', (_, change) => {
  const { cluster, finish, leader, want } = leading();
  want(false);
  change(leader, cluster);
  expect(finish()).toEqual(['begin 0']);
});

test('nothing is copied from a follower', () => {
  const { cluster, finish, want } = leading();
  want(true, cluster.replica(2));
  expect(finish()).toEqual([]);
});

test('nothing is copied to a broken disk', () => {
  const { finish, want } = leading([3]);
  want();
  expect(finish()).toEqual([]);
});

test('a running copy is found by its log and its follower', () => {
  const { cluster, leader, source, want } = leading();
  expect(source.isCopying(leader, 3)).toBe(false);
  want();
  expect([
    source.isCopying(leader, 3),
    source.isCopying(leader, 2),
    source.isCopying(cluster.replica(2), 3),
  ]).toEqual([true, false, false]);
});

test('thousands of waiting copies can end at once', () => {
  const { cluster, leader, source } = leading();
  for (let nodeId = 10; nodeId < 5_000; nodeId++) source.want(leader, { nodeId, incarnation: 'absent' });
  leader.meetTerm(2);
  cluster.pass(100);
  expect(leader.isBeingCopied).toBe(false);
});

test.each([
  ['begin', null],
  ['finish', 6],
])('if the step %s gets no response, the follower is probed after the index %s', (step, expected) => {
  const { cluster, leader, responses, startCompaction, steps, want } = leading();
  const onCopied = jest.spyOn(leader, 'onCopied');
  startCompaction();
  want(false);
  for (; !steps.at(-1)!.startsWith(step); cluster.pass(20)) responses.shift()!(true);
  cluster.pass(31_000);
  expect(onCopied.mock.calls.map(([, index]) => index)).toEqual([expected]);
});

test.each([true, false])(
  'a node with a new disk learns the result (%s) of the copy for its old disk',
  (isDone) => {
    const { cluster, finish, leader, source, want } = leading();
    const current = cluster.node(3).replicaId;
    const former = { ...current, incarnation: 'former' };
    const onCopied = jest.spyOn(leader, 'onCopied');
    source.want(leader, former, true);
    want();
    want();
    finish(isDone);
    cluster.pass(1_000);
    expect(onCopied.mock.calls).toEqual([former, current].map((id) => [id, isDone ? 8 : null]));
  },
);
