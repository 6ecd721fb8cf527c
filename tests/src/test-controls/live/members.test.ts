import { type Link, RECONNECT_MS } from '../../../../src/test-controls/live/links';
import { Members, needsTopic } from '../../../../src/test-controls/live/members';
import { Connections } from './connections';

let connections: Connections;
let members: Members;
let app: Link;
beforeEach(() => {
  connections = new Connections();
  members = new Members(connections.links);
  app = connections.open('app');
});

/** A heartbeat of each id, one millisecond apart. */
function see(link: Link, ...memberIds: string[]): void {
  for (const memberId of memberIds) {
    connections.nowMs++;
    members.seen('g', memberId, 12, link);
  }
}
const ids = (): string[] => members.live().flatMap((group) => [...group.members.keys()]);
const find = (memberId: string | null, groupId = 'g') => members.find({ groupId, memberId });

test.each([
  ['', 'app', 'open', ['new']],
  ['', 'other', 'open', ['', 'new']],
  ['old', 'app', 'open', ['old', 'new']],
  ['old', 'app', 'interrupted', ['new']],
  ['old', 'other', 'interrupted', ['old', 'new']],
])('after the id "%s" of %s on an %s link, a new id of app leaves %j', (id, clientId, state, expected) => {
  const link = connections.open(clientId);
  see(link, id);
  if (state === 'interrupted') link.interrupt(Number.POSITIVE_INFINITY);
  see(app, 'new');
  expect(ids()).toEqual(expected);
});

test('the heartbeat of a known member replaces nobody', () => {
  see(app, 'a', '', 'a');
  expect(ids()).toEqual(['a', '']);
  expect(find('a')).toMatchObject({ firstSeenMs: 1_001, lastSeenMs: 1_003 });
});

test('a member leaves with its earlier ids, but not with others that share its connection', () => {
  see(connections.open('other'), 'elsewhere');
  see(app, 'concurrent', 'earlier');
  members.seen('g', 'leaving', 12, app);
  see(app, 'concurrent', 'leaving');
  members.left('unknown', 'leaving');
  members.left('g', 'unknown');
  expect(ids()).toHaveLength(4);
  members.left('g', 'leaving');
  expect(ids()).toEqual(['elsewhere', 'concurrent']);
});

test('find falls back to a joining member, and takes the last one seen if it gets no id', () => {
  const closed = connections.open('closed');
  see(app, 'a', 'b');
  expect([find('unknown'), find('a', 'unknown')]).toEqual([undefined, undefined]);
  see(app, '', 'b');
  see(closed, 'c');
  connections.closeByClient(closed);
  expect(['a', 'unknown', null, 'c'].map((id) => find(id)?.lastSeenMs)).toEqual([
    1_001,
    1_003,
    1_004,
    undefined,
  ]);
});

test.each([
  [30 * 60_000, 1],
  [30 * 60_000 + 1, 0],
])('after a silence of %d ms, %d groups are live', (silenceMs, count) => {
  see(app, 'a');
  connections.nowMs += silenceMs;
  expect(members.live()).toHaveLength(count);
});

test.each([
  [RECONNECT_MS - 1, 'app', ['a']],
  [RECONNECT_MS, 'app', []],
  [0, 'other', []],
])(
  '%d ms after a fault, a connection of %s keeps the disconnected members %j',
  (afterMs, clientId, expected) => {
    see(app, 'a');
    connections.open(clientId);
    members.disturbed();
    connections.closeByClient(app);
    connections.nowMs += afterMs;
    expect(ids()).toEqual(expected);
  },
);

test('a connection keeps its last 256 ids, not counting those that have moved to another', () => {
  const many = Array.from({ length: 256 }, (_, at) => `${at}`);
  see(app, 'moved');
  see(connections.open('app'), 'moved');
  see(app, ...many, '255');
  expect(ids()).toEqual(['moved', ...many]);
  see(app, 'last');
  expect(ids()).toEqual(['moved', ...many.slice(1), 'last']);
});

test('new members sweep out ended groups, even if no control is used', () => {
  see(app, 'a');
  members.fetchedOffsets('g', app, false);
  connections.closeByClient(app);
  see(connections.open('other'), 'b');
  expect(members.live()).toMatchObject([{ startingClient: null, isShare: false }]);
});

test.each([
  ['app', false, 'app', [true], true, true],
  ['app', false, 'app', [false, true], true, false],
  ['app', false, 'other', [true], true, false],
  ['app', true, 'app', [true], false, false],
  ['other', false, 'other', [true], false, false],
])(
  '%s finds all offsets: %s, and %s lists the earliest: %j, so the group starts: %s, at the earliest: %s',
  (fetcher, hasFoundAll, lister, lookups, ...expected) => {
    see(app, 'a');
    for (const groupId of ['unknown', 'g'])
      members.fetchedOffsets(groupId, connections.open(fetcher), hasFoundAll);
    for (const isEarliest of lookups) members.listedOffsets(connections.open(lister), isEarliest);
    const { startedMs, startsAtEarliest } = members.live()[0]!;
    expect([startedMs === connections.nowMs, startsAtEarliest]).toEqual(expected);
  },
);

test('Kafka Streams starts at the earliest offset although it asks for the latest first', () => {
  const streams = connections.open('g-1-StreamThread-1-consumer');
  see(streams, 'a');
  members.fetchedOffsets('g', streams, false);
  for (const isEarliest of [false, true, false]) members.listedOffsets(streams, isEarliest);
  expect(members.live()).toMatchObject([{ startsAtEarliest: true }]);
});

test('a group needs its subscriptions and the internal topics of Kafka Streams', () => {
  see(app, 'a');
  const group = { ...members.live()[0]!, topics: ['orders'] };
  const needed = ['orders', 'g-a-changelog', 'g-a-repartition'];
  expect([...needed, 'g-output', 'h-a-changelog'].filter((name) => needsTopic(group, name))).toEqual(needed);
});
