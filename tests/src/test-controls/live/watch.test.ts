// What the controls learn from single requests, and what they conclude, on a clock that the test sets.
import { ErrorCode } from '../../../../protocol';
import { IN_PROCESS_LISTENER } from '../../../../src/config/in-process-listener';
import type { Handler, RequestContext } from '../../../../src/handlers/common/handler';
import { withPromise } from '../../../../src/handlers/common/with-promise';
import { CONSOLE_CLIENT_ID } from '../../../../src/telemetry/reports';
import { SEED_CLIENT_ID } from '../../../../src/test-controls/common/control-client';
import { Faults } from '../../../../src/test-controls/faults';
import { RunningClients } from '../../../../src/test-controls/running-clients';
import { Connections } from './connections';

const Key = {
  produce: 0,
  listOffsets: 2,
  metadata: 3,
  offsetFetch: 9,
  joinGroup: 11,
  apiVersions: 18,
  addPartitionsToTxn: 24,
  txnOffsetCommit: 28,
  consumerGroupHeartbeat: 68,
};
const MEMBER = { groupId: 'g', memberId: 'm' };

function started(isLive = true) {
  const connections = new Connections();
  const faults = new Faults();
  const clients = new RunningClients({
    isLive,
    faults,
    warn() {},
    nowMs: () => connections.nowMs,
    world: () => ({ brokers: [], storages: [], async restart() {}, async startNode() {} }),
  });
  const app = connections.contextOf('app', { software: 'librdkafka' });
  const events: string[] = [];
  const lease = { retain: () => events.push('retained'), release: () => events.push('released') };
  /** Sends a request to a handler that returns `response`. */
  async function send(
    apiKey: number,
    body: object,
    response: unknown = {},
    from = app,
    apiVersion = 1,
  ): Promise<unknown> {
    const handle = () => {
      events.push('handled');
      return { response };
    };
    const context = {
      ...from,
      header: { ...from.header, apiKey, apiVersion },
      lease,
    } as unknown as RequestContext;
    return withPromise(clients.watch.handler({ apiKey, handle } as unknown as Handler).handle(body, context))
      .response;
  }
  return { app, clients, connections, events, faults, send, watch: clients.watch };
}

test.each([
  ['app', 'PLAINTEXT', Key.metadata, 'retained opened handled released', 1],
  ['app', 'PLAINTEXT', Key.apiVersions, 'handled opened', 0],
  ['app', IN_PROCESS_LISTENER, Key.metadata, 'handled opened', 1],
  [SEED_CLIENT_ID, 'PLAINTEXT', Key.metadata, 'handled opened', 0],
  [CONSOLE_CLIENT_ID, IN_PROCESS_LISTENER, Key.metadata, 'handled opened', 0],
])(
  'while requests are held, %s on %s with API %d causes "%s" and %d links',
  async (clientId, listenerName, apiKey, ...expected) => {
    const { connections, events, send, watch } = started();
    watch.holdRequests();
    const sending = send(apiKey, {}, {}, connections.contextOf(clientId, { listenerName }));
    await new Promise((resolve) => setImmediate(resolve));
    events.push('opened');
    watch.releaseRequests();
    await sending;
    expect([events.splice(0).join(' '), watch.links.live().length]).toEqual(expected);
    await send(Key.metadata, {});
    expect(events).toEqual(['handled']);
  },
);

test.each<[number, object, string | null, boolean]>([
  [Key.produce, { transactionalId: 'a', acks: -1 }, 'a', false],
  [Key.produce, { transactionalId: null, acks: 0 }, null, true],
  [Key.addPartitionsToTxn, { v3AndBelowTransactionalId: 'a' }, 'a', false],
  [Key.txnOffsetCommit, { transactionalId: 'a' }, 'a', false],
])(
  'what API %d with %j shows of a producer outlasts its next request',
  async (apiKey, body, transactionalId, isUnacknowledged) => {
    const { send, watch } = started();
    await send(apiKey, body);
    await send(Key.metadata, {});
    expect(watch.links.live()).toMatchObject([{ transactionalId, isUnacknowledged }]);
  },
);

test.each<[unknown, boolean]>([
  [null, false],
  ['close', false],
  [{ errorCode: ErrorCode.NOT_COORDINATOR }, true],
  [{ groups: [{ topics: [{ partitions: [{ committedOffset: 0 }] }] }] }, false],
])(
  'after the OffsetFetch response %j, a member is choosing its position: %s',
  async (response, isStarting) => {
    const { send, watch } = started();
    await send(Key.joinGroup, MEMBER);
    expect(await send(Key.offsetFetch, { groups: [MEMBER] }, response)).toStrictEqual(response);
    expect(watch.members.live()[0]!.startingClient !== null).toBe(isStarting);
    await send(Key.listOffsets, { topics: [] }, { topics: [] });
    expect(watch.members.live()).toMatchObject([{ startingClient: null, startsAtEarliest: false }]);
  },
);

test.each<[number, number, object]>([
  [0, ErrorCode.NONE, { oldStyleOffsets: [4] }],
  [1, ErrorCode.NONE, { offset: 4 }],
  [1, ErrorCode.NOT_LEADER_OR_FOLLOWER, {}],
])('for a rejected consumer, ListOffsets v%d with error %d gets %j', async (version, errorCode, change) => {
  const { app, send, watch } = started();
  const at = { topic: 'orders', partition: 0 };
  watch.stalePositions.add(
    { ...at, link: watch.links.of(app), offsetMin: 6, offsetMax: 6, state: 'polling', isRejected: true },
    { ...at, startOffset: 0, endOffset: 4 },
  );
  const message = (fields: object) => ({
    topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, ...fields }] }],
  });
  const found = { errorCode, offset: 9, oldStyleOffsets: [9] };
  expect(await send(Key.listOffsets, message({ timestamp: -1 }), message(found), app, version)).toEqual(
    message({ ...found, ...change }),
  );
});

test.each<[number, object | null, number]>([
  [0, null, 60_100],
  [99, null, 60_001],
  [100, null, 0],
  [101, null, 0],
  [0, { api: 'Heartbeat', close: true }, 0],
  [0, { api: 'JoinGroup', close: true }, 60_100],
  [0, { link: [1, 2], silence: true }, 60_100],
])(
  'a session of 100 ms that was silent for %d ms with the fault %j is spared until %d',
  async (silentMs, rule, expected) => {
    const { clients, connections, faults, send } = started();
    await send(Key.joinGroup, MEMBER);
    connections.nowMs += silentMs;
    if (rule !== null) faults.add(rule);
    const state = () => [clients.isSparing, clients.sparedUntilMs(MEMBER, 100)];
    expect(state()).toEqual([false, 0]);
    await clients.advance(60_000, async () => {});
    expect(state()).toEqual([true, expected]);
    expect(clients.sparedUntilMs({ ...MEMBER, memberId: 'ended' }, 100)).toBe(0);
  },
);

test.each<[number, object, boolean | undefined]>([
  [Key.joinGroup, MEMBER, undefined],
  [Key.consumerGroupHeartbeat, { ...MEMBER, memberEpoch: 0 }, true],
])(
  'without live clients, only a session of API %d that ends during an advance is reported',
  async (apiKey, body, isMarked) => {
    const { app, clients, send } = started(false);
    await send(apiKey, body);
    const expire = async () =>
      expect([clients.isSparing, clients.sparedUntilMs(MEMBER, 100)]).toEqual([false, 0]);
    expect(await clients.advance(1, async () => {})).toEqual([]);
    await expire();
    expect(app.connection.wasEvictedByTest).toBeUndefined();
    expect(await clients.advance(60_000, expire)).toEqual([expect.stringContaining('"app"')]);
    expect(app.connection.wasEvictedByTest).toBe(isMarked);
  },
);

test.each<[string, number, (clients: RunningClients, context: RequestContext) => void]>([
  ['no disturbance', 0, () => {}],
  ['a fault', 1, (clients, context) => clients.faultHit(context, false)],
  ['the stop of another node', 1, (clients) => clients.nodeStops(2)],
  ['the start of another node', 1, (clients) => clients.nodeStarted(2)],
])(
  'after %s, a client that disconnects only from its coordinator keeps %d groups',
  async (_name, count, disturb) => {
    const { app, clients, connections, send, watch } = started();
    await send(Key.joinGroup, MEMBER);
    await send(Key.metadata, {}, {}, connections.contextOf('app'));
    disturb(clients, app);
    connections.closeByClient(app);
    expect(watch.members.live()).toHaveLength(count);
  },
);

test.each<[boolean, string[]]>([
  [false, []],
  [
    true,
    [
      'stop-node disconnected running consumers ("app" at host), which need time to recover and may get records twice',
    ],
  ],
])('with live clients %s, the stop of a node warns %j', async (isLive, expected) => {
  const { clients, send } = started(isLive);
  await send(Key.joinGroup, MEMBER);
  expect(clients.stopWarnings()).toEqual(expected);
});
