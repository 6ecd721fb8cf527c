import { IN_PROCESS_LISTENER } from '../../../../src/config/in-process-listener';
import { RECONNECT_MS } from '../../../../src/test-controls/live/links';
import { Connections } from './connections';

let connections: Connections;
beforeEach(() => {
  connections = new Connections();
});

const liveAfter = (durationMs: number): string[] => {
  connections.nowMs += durationMs;
  return connections.links.live().map(({ client }) => client.split('"')[1]!);
};

test('a client is named by its address and the first 256 characters of its id', () => {
  const names = [null, 'a\n', 'x'.repeat(300)].map((id) => connections.open(id).client);
  expect(names).toEqual(['"" at host', '"a\\n" at host', `"${'x'.repeat(256)}" at host`]);
});

test.each([
  ['apache-kafka-java', true, true],
  ['librdkafka', false, true],
  ['', false, false],
])('the software "%s" has unique ids: %s, and one connection for its group: %s', (software, ...expected) => {
  const { isClientUnique, hasOneGroupConnection } = connections.open('a', { software });
  expect([isClientUnique, hasOneGroupConnection]).toEqual(expected);
});

test.each(['closeByClient', 'closeByBroker'] as const)('after %s, a client is not expected back', (close) => {
  const [link] = [connections.open('a'), connections.open('b')];
  connections[close](link);
  link.interrupt(Number.POSITIVE_INFINITY);
  expect(liveAfter(0)).toEqual(['b']);
  expect(['"a" at host', '"b" at host'].map((client) => connections.links.hasClient(client))).toEqual([
    false,
    true,
  ]);
});

test.each([
  [1, 1, ['two', 'http']],
  [1, 2, ['one', 'two', 'http']],
  [undefined, 2, ['one', 'http']],
  [undefined, undefined, ['http']],
])(
  '15 s after node %s has stopped and node %s has started, the clients %j remain',
  (stopped, started, expected) => {
    connections.open('one');
    connections.open('two', { nodeId: 2 });
    connections.open('http', { listenerName: IN_PROCESS_LISTENER });
    connections.links.nodeStops(stopped);
    expect(liveAfter(3_600_000)).toHaveLength(3);
    connections.links.nodeStarted(started);
    expect(liveAfter(RECONNECT_MS - 1)).toHaveLength(3);
    expect(liveAfter(1)).toEqual(expected);
  },
);

test.each([
  [14_999, 'client', []],
  [15_000, 'client', ['orders']],
  [0, 'control', ['orders']],
])(
  'a producer that was idle for %d ms when the %s closed it keeps %j for 30 minutes',
  (idleMs, closer, topics) => {
    connections.open('consumer');
    const link = connections.open('producer');
    link.connection.activity!.track('writes', 'orders');
    connections.nowMs += idleMs;
    if (closer === 'client') connections.closeByClient(link);
    else link.interrupt(connections.nowMs);
    const written = [0, 30 * 60_000, 1].map((durationMs) => {
      connections.nowMs += durationMs;
      return [...connections.links.writtenTopics()];
    });
    expect(written).toEqual([topics, topics, []]);
  },
);

test('a consumer that returns takes over the partition from one interrupted link of its client', () => {
  const reading = { topic: 'orders', partition: 0, offset: 0, atMs: 0, activeUntilMs: null };
  const old = ['a', 'b', 'a', 'a', 'a'].map((id) => connections.open(id));
  for (const [at, link] of old.entries())
    connections.links.noteReading(link, at === 2 ? 'other' : 'key', reading);
  for (const link of old.slice(1)) link.interrupt(Number.POSITIVE_INFINITY);
  const returned = connections.open('a');
  for (const offset of [1, 2]) connections.links.noteReading(returned, 'key', { ...reading, offset });
  expect(old.map(({ readings }) => readings.size)).toEqual([1, 1, 1, 0, 1]);
  expect(returned.readings.get('key')?.offset).toBe(2);
});

test('new connections sweep out closed ones, even if no control is used', () => {
  const link = connections.open('producer');
  link.connection.activity!.track('writes', 'orders');
  link.interrupt(connections.nowMs);
  connections.open('other');
  connections.nowMs += 31 * 60_000;
  expect(connections.links.writtenTopics().size).toBe(0);
});
