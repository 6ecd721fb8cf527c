import type { CopyState } from '../../../../src/partition/hosted/copy-states';
import { PartitionCluster } from '../../../support/partition-cluster';
import { OTHER_TOPIC_ID, TOPIC_ID } from '../../../support/partition-world';

let cluster: PartitionCluster;
let caughtUpCount: number;
/** What nodes 2 to 4 report. A node without a state does not respond. */
let states: Record<number, CopyState>;
let requestCount: number;

const guard = () => cluster.node(1).partitions!.rollbackGuard!;
const begin = (): void => guard().begin(() => caughtUpCount++);
const copy = (term: number, index: number, more: Partial<CopyState> = {}): CopyState => ({
  term,
  position: { term, index },
  isLeader: false,
  ...more,
});
const leader = (term: number, index: number): CopyState => copy(term, index, { isLeader: true });
const notices = (): string[] => cluster.lines.filter((line) => line.includes('After the rollback'));

function outcome(index = 0): string {
  const { floor, isSuspended } = cluster.replica(1, index).membership;
  return isSuspended ? 'suspended' : floor === null ? 'free' : `floor ${floor.term}/${floor.index}`;
}

// Node 1 follows node 2, and node 4 has no replica.
beforeEach(() => {
  cluster = new PartitionCluster({ nodeCount: 4 });
  cluster.create(0, { replicas: [2, 1, 3] });
  cluster.elected();
  cluster.pass(50);
  [caughtUpCount, requestCount, states] = [0, 0, {}];
  for (const id of [2, 3, 4]) {
    cluster.node(id).peers!.onRequest('partition.positions', (_from, body, respond) => {
      requestCount++;
      if (states[id]) respond(Buffer.from(JSON.stringify(JSON.parse(String(body)).map(() => states[id]))));
    });
  }
});

test.each<[string, Record<number, CopyState>, string]>([
  ['no response', {}, 'suspended'],
  ['one of two other copies', { 2: copy(5, 9), 4: copy(5, 9) }, 'suspended'],
  ['both other copies', { 2: copy(5, 9), 3: copy(5, 8) }, 'floor 5/9'],
  ['a shorter copy of a later term', { 2: copy(5, 9), 3: copy(6, 7) }, 'floor 6/7'],
  ['a node that is no voter', { 4: copy(9, 9), 2: copy(5, 8), 3: copy(5, 8) }, 'floor 5/8'],
  ['voters that the assignment lacks', { 2: copy(5, 8, { voterIds: [4] }), 3: copy(5, 8) }, 'floor 5/8'],
  ['a leader', { 2: leader(5, 7) }, 'floor 5/7'],
  ['a leader and a longer copy', { 2: leader(5, 7), 3: copy(5, 9) }, 'floor 5/7'],
  ['a leader outside the assignment', { 4: leader(5, 7) }, 'floor 5/7'],
  ['a leader of an earlier term than another copy', { 2: leader(5, 7), 3: copy(6, 8) }, 'floor 6/8'],
  ['a leader of an earlier term than this copy', { 2: leader(0, 7) }, 'suspended'],
])('the outcome for a rolled-back replica after %s', (_title, reported, expected) => {
  begin();
  guard().limitTo([TOPIC_ID]);
  // Node 2 responds last, when its request is repeated.
  const { 2: _last, ...others } = reported;
  states = others;
  cluster.pass(50);
  states = reported;
  cluster.pass(2_500);
  expect([outcome(), caughtUpCount]).toEqual([expected, 0]);
});

test.each<[string, Record<number, CopyState>, boolean]>([
  ['no other copy is open', { 2: copy(5, 9), 3: copy(5, 9) }, true],
  ['one other copy is open', { 2: copy(5, 9, { voterIds: [1, 2] }), 3: copy(5, 9) }, false],
  ['a longer copy names a silent voter', { 2: copy(5, 9, { voterIds: [4] }), 3: copy(5, 9) }, true],
  ['a shorter copy names a silent voter', { 2: copy(0, 0, { voterIds: [4] }), 3: copy(5, 9) }, false],
])('before the topics are known, the voters come from the copies: %s', (_title, reported, isSuspended) => {
  states = reported;
  begin();
  cluster.pass(300);
  expect(outcome() === 'suspended').toBe(isSuspended);
});

test('the rollback ends once, when the topics are known and every floor is stored', () => {
  const { lastIndex, lastTerm } = cluster.replica(2).log;
  states = { 2: { ...leader(lastTerm, lastIndex), voterIds: [1, 2, 3] } };
  begin();
  begin();
  cluster.pass(6_000);
  expect([caughtUpCount, requestCount, notices()]).toEqual([0, 3, []]);
  guard().limitTo([TOPIC_ID]);
  cluster.pass(500);
  cluster.create(1);
  expect([caughtUpCount, outcome(1)]).toEqual([1, 'free']);
  begin();
  cluster.node(1).partitions!.remove(TOPIC_ID, 1);
  cluster.pass(500);
  expect(caughtUpCount).toBe(2);
});

test.each([[{}], [{ 2: leader(5, 7) }]])(
  'a removed replica is not waited for after the responses %j',
  (reported) => {
    states = reported;
    begin();
    guard().limitTo([TOPIC_ID]);
    cluster.pass(200);
    cluster.node(1).partitions!.remove(TOPIC_ID, 0);
    cluster.pass(200);
    expect(caughtUpCount).toBe(1);
  },
);

test.each([
  [null, [1], 'suspended'],
  [[TOPIC_ID], [1], 'free'],
  [[TOPIC_ID], [1, 2], 'suspended'],
  [[OTHER_TOPIC_ID], [1, 2], 'free'],
])('with the earlier topics %j, a new replica on nodes %j is %s', (topicIds, replicas, expected) => {
  begin();
  if (topicIds !== null) guard().limitTo(topicIds);
  cluster.create(1, { replicas });
  expect(outcome(1)).toBe(expected);
});

test('a rollback that is noticed late suspends all replicas except ready leaders', () => {
  guard().limitTo([]);
  cluster.create(1, { replicas: [1, 2, 3] });
  cluster.elected(1);
  begin();
  cluster.create(2);
  expect([0, 1, 2].map(outcome)).toEqual(['suspended', 'free', 'suspended']);
});

test('a node that has responded is queried again, because it may have become the leader', () => {
  states = { 2: copy(5, 7) };
  begin();
  guard().limitTo([TOPIC_ID]);
  cluster.pass(200);
  states = { 2: leader(6, 8) };
  cluster.pass(200);
  expect(outcome()).toBe('floor 6/8');
});

test.each([
  [{ 2: copy(5, 7) }, 'nodes 3,'],
  [{ 2: copy(5, 7), 3: copy(5, 7) }, 'the other nodes,'],
])('after five seconds with %j, one warning names %s', (reported, nodes) => {
  states = reported;
  begin();
  cluster.pass(4_800);
  expect(notices()).toEqual([]);
  cluster.pass(1_000);
  expect(notices()).toEqual([expect.stringContaining(`1 replicas (t-0) wait for ${nodes}`)]);
});

test('each node has one request in flight, and a closed guard does nothing', () => {
  begin();
  guard().limitTo([TOPIC_ID]);
  cluster.pass(1_000);
  guard().close();
  cluster.pass(3_000);
  expect([requestCount, caughtUpCount, outcome()]).toEqual([3, 0, 'suspended']);
});
