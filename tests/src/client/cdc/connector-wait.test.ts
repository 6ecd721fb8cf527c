// The waits against a stand-in for Connect's REST API, whose responses depend on the time.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type Connect, requestConnect } from '../../../../src/client/cdc/connect-api';
import type { ConnectorStatus } from '../../../../src/client/cdc/connect-state';
import { type Goal, waitForState } from '../../../../src/client/cdc/connector-wait';

let connect: Connect;
let respond: (second: number) => readonly [status: number, body: object];
let requestCount: number;
let settings: object;
/** The seconds in which the source saves a position. */
let savedAt: number[];

const server = createServer(({ url }, response) => {
  const [code, body] = url!.endsWith('/config')
    ? [200, { password: 's3cret', ...settings }]
    : respond(requestCount++);
  response.writeHead(code).end(JSON.stringify(body));
});

const run = (state: string) => ({
  state,
  worker: 'w',
  trace: state === 'FAILED' ? 'a.Outer\nCaused by: a.Denied: s3cret' : null,
});
const status = (...tasks: string[]) =>
  [200, { connector: run('RUNNING'), tasks: tasks.map((state, id) => ({ id, ...run(state) })) }] as const;
const recorded = (state: string): ConnectorStatus => ({
  changedMs: 0,
  own: run('RUNNING'),
  tasks: new Map([[0, run(state)]]),
  topics: new Set(),
});

const HEARTBEATS = { 'connector.class': 'Postgres', 'heartbeat.interval.ms': '10000' };

const wait = (goal: Partial<Goal> = {}) =>
  waitForState(connect, 'c', {
    ...goal,
    async watchPositions() {
      const start = requestCount;
      return async () => savedAt.some((second) => start < second && second <= requestCount);
    },
  });

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  connect = { urls: [`http://127.0.0.1:${(server.address() as AddressInfo).port}`], session: {} };
  // Each request takes a second, and the pauses between them take no time.
  jest.spyOn(performance, 'now').mockImplementation(() => requestCount * 1_000);
  const { setTimeout: original } = globalThis;
  jest
    .spyOn(globalThis, 'setTimeout')
    .mockImplementation(((done: () => void, ms: number) => original(done, ms === 250 ? 0 : ms)) as never);
});
beforeEach(() => {
  [requestCount, settings, savedAt] = [0, {}, []];
});
afterAll(async () => {
  jest.restoreAllMocks();
  server.closeAllConnections();
  await once(server.close(), 'close');
});

test.each([
  [409, 'Cannot complete request momentarily due to stale configuration', 3, 4],
  [409, 'Cannot complete request because of a conflicting operation (e.g. worker rebalance)', 3, 4],
  [500, 'Request cannot be completed because a rebalance is expected', 3, 4],
  [500, 'Request cannot be completed because a rebalance is expected', 1_000, 60],
  [409, 'Connector rebalance already exists', 3, 1],
  [500, 'Request timed out. The worker is currently completing a rebalance', 3, 1],
])('%i "%s" for %i s leads to %i requests', async (code, message, seconds, count) => {
  respond = (second) => (second < seconds ? [code, { message }] : [200, {}]);
  const result = await requestConnect(connect, 'POST', '/').catch((error: Error) => error.message);
  expect([requestCount, result]).toEqual([count, count > seconds ? {} : expect.stringContaining(message)]);
});

test('a new connector has no status, then no tasks, and then runs', async () => {
  respond = (second) => (second < 2 ? [404, {}] : second < 10 ? status() : status('RUNNING'));
  expect([await wait(), requestCount]).toEqual(['state', 51]);
});

test('a failure that a new task replaces at once does not count', async () => {
  respond = (second) => status(second < 3 ? 'FAILED' : 'RUNNING');
  expect([await wait(), requestCount]).toEqual(['state', 44]);
});

test.each([
  ['delivers', HEARTBEATS, [10], 200, 'delivery', 11],
  ['saves its position only after a minute', HEARTBEATS, [60], 200, 'delivery', 61],
  ['delivers without heartbeats', {}, [20], 200, 'delivery', 21],
  ['is idle without heartbeats', {}, [], 200, 'state', 41],
  ['has rare heartbeats', { ...HEARTBEATS, 'heartbeat.interval.ms': '300000' }, [], 200, 'state', 41],
  ['ends after its snapshot', { ...HEARTBEATS, 'snapshot.mode': 'initial_only' }, [2], 200, 'state', 41],
  ['is a sink', { topics: 't' }, [10], 200, 'state', 41],
  ['keeps retrying its start', HEARTBEATS, [], 200, 'no record or heartbeat of it was seen after 120 s', 120],
  ['is reported as failed 30 s after its last record', HEARTBEATS, [2], 32, 'Task 0 of c has failed', 38],
  ['is reported as failed late, without heartbeats', {}, [], 32, 'Task 0 of c has failed', 38],
])('a connector that %s', async (_, own, seconds, failedAt, result, count) => {
  [settings, savedAt] = [own, seconds];
  respond = (second) => status(second < failedAt ? 'RUNNING' : 'FAILED');
  expect([await wait().catch((error: Error) => error.message), requestCount]).toEqual([
    expect.stringContaining(result),
    count,
  ]);
});

test.each([
  [
    'fails soon after its start',
    (second: number) => (second < 4 ? 'RUNNING' : 'FAILED'),
    /1 of c has failed: Denied: \[hidden]$/,
  ],
  ['never starts', () => 'UNASSIGNED', /Task 1 of c is UNASSIGNED after 120 s/],
])('the wait fails if a task %s', async (_, stateAt, message) => {
  respond = (second) => status('RUNNING', stateAt(second));
  await expect(wait()).rejects.toThrow(message);
});

test.each([
  ['FAILED', 'RUNNING', 'state'],
  ['RUNNING', 'FAILED', 'Task 0 of c has failed: Denied: [hidden]'],
  ['FAILED', 'FAILED', 'Task 0 of c has failed: Denied: [hidden]'],
])('a task that was %s before a slow restart, and is %s after it', async (before, after, expected) => {
  respond = (second) => status(second < 22 ? before : after);
  const newStates = async () =>
    requestCount < 10 ? undefined : recorded(requestCount < 22 ? 'RESTARTING' : after);
  expect(await wait({ newStates }).catch((error: Error) => error.message)).toBe(expected);
  expect(requestCount).toBeGreaterThan(22);
});

test.each([
  ['FAILED', 'Task 0 of c has failed: Denied: [hidden]'],
  ['RUNNING', 'Task 0 of c is not yet restarted after 120 s'],
])('a task that stays %s without a new state', async (state, message) => {
  respond = () => status(state);
  const newStates = async () => ({ ...recorded(state), tasks: new Map() });
  await expect(wait({ newStates })).rejects.toThrow(message);
  expect(requestCount).toBe(120);
});
