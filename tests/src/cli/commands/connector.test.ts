// The commands against a broker and a stand-in for Connect's REST API.
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { connectorCommand } from '../../../../src/cli/commands/connector';
import { Broker } from '../../../../src/embedded';
import { runCommand } from '../../../support/admin-broker';

jest.setTimeout(60_000);

const SETTINGS = { 'connector.class': 'Postgres', 'database.password': 's3cret' };
const STATUS = 'GET /connectors/shop/status';
const CONFIG = 'GET /connectors/shop/config';
const [STOP, RESET, RESUME] = [
  'PUT /connectors/shop/stop',
  'DELETE /connectors/shop/offsets',
  'PUT /connectors/shop/resume',
];
const RESTART = 'POST /connectors/shop/restart?includeTasks=true';
const status = (state: string, tasks: object[] = []) => ({ type: 'source', connector: { state }, tasks });

let broker: Broker;
let clusterId: string;
let directory: string;
/** A number is an error status. A list is a sequence of responses, whose last one is repeated. */
let responses: Record<string, number | object | object[]>;
let changes: string[];
let lastBody: string;

const connect = createServer(async (request, response) => {
  const route = `${request.method} ${request.url}`;
  lastBody = await text(request);
  if (request.method !== 'GET' && !route.endsWith('/validate')) changes.push(route);
  const found = responses[route] ?? {};
  if (typeof found === 'number') response.writeHead(found).end('{"message":"Refused"}');
  else
    response.end(
      JSON.stringify(Array.isArray(found) ? (found.length > 1 ? found.shift() : found[0]) : found),
    );
});

const run = (...args: string[]): Promise<string> =>
  runCommand(connectorCommand, [
    ...args,
    '-b',
    broker.bootstrapServers,
    '--connect',
    `127.0.0.1:${(connect.address() as AddressInfo).port}`,
  ]);

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'pyralog-connector-'));
  await once(connect.listen(0, '127.0.0.1'), 'listening');
  broker = await Broker.start();
  const kafka = new Kafka({ brokers: [broker.bootstrapServers], logLevel: logLevel.NOTHING });
  const [admin, producer] = [
    kafka.admin(),
    kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner }),
  ];
  await Promise.all([admin.connect(), producer.connect()]);
  ({ clusterId } = await admin.describeCluster());
  const configEntries = [{ name: 'cleanup.policy', value: 'compact' }];
  await admin.createTopics({
    topics: ['configs', 'status', 'shop.people'].map((topic) => ({ topic, configEntries })),
  });
  for (const [topic, key, value] of [
    ['configs', 'connector-shop', { properties: SETTINGS }],
    ['status', 'status-connector-shop', { state: 'RUNNING', worker_id: 'w' }],
    ['status', 'status-task-shop-0', { state: 'FAILED', trace: 'No slot', worker_id: 'w' }],
    [
      'status',
      'status-topic-shop.people:connector-shop',
      { topic: { name: 'shop.people', connector: 'shop' } },
    ],
  ] as const)
    await producer.send({ topic, messages: [{ key, value: JSON.stringify(value) }] });
  await Promise.all([admin.disconnect(), producer.disconnect()]);
});
beforeEach(() => {
  changes = [];
  responses = { 'GET /': { kafka_cluster_id: clusterId }, [STATUS]: status('STOPPED'), [CONFIG]: SETTINGS };
});
afterAll(async () => {
  connect.closeAllConnections();
  await Promise.all([broker.stop(), once(connect.close(), 'close')]);
  rmSync(directory, { recursive: true });
});

test('a connector with a failed task is shown as failed, without its secrets', async () => {
  expect(await run('list')).toMatch(/^CONNECTOR .*\nshop +\S+ +FAILED +1 +0 +Postgres\n$/);
  const [described, json] = [await run('describe', 'shop'), await run('describe', 'shop', '--json')];
  expect(described).toMatch(/No slot.*Topics: shop.people.*database.password=\[hidden\]/s);
  expect(JSON.parse(json)).toMatchObject([{ name: 'shop', state: 'FAILED' }]);
  expect(described + json).not.toContain('s3cret');
  expect(await run('describe', 'other')).toMatch(/no connector other.*\nexit 1/);
});

test('a file creates a connector or replaces its settings', async () => {
  const file = join(directory, 'connector.json');
  writeFileSync(file, `\ufeff${JSON.stringify(SETTINGS)}`);
  expect(await run('apply', file)).toContain('name: it is missing');
  expect(await run('apply', file, '--name', 'shop')).toBe('shop updated\n');
  expect(JSON.parse(lastBody)).toEqual({ ...SETTINGS, name: 'shop' });
  responses[CONFIG] = 404;
  writeFileSync(file, JSON.stringify({ name: 'shop', config: SETTINGS }));
  expect(await run('apply', file, '--name', 'other')).toContain('the file names the connector shop');
  expect(JSON.parse(await run('apply', file, '--json'))).toEqual({ connector: 'shop', action: 'create' });
  expect(changes).toEqual(['PUT /connectors/shop/config', 'POST /connectors']);
});

test('apply refuses the slot of another connector, unless this one has it already', async () => {
  const file = join(directory, 'slot.json');
  const config = { ...SETTINGS, 'database.hostname': 'db' };
  const apply = (own: object): Promise<string> => {
    writeFileSync(file, JSON.stringify({ ...config, ...own }));
    return run('apply', file, '--name', 'shop');
  };
  responses['GET /connectors?expand=info'] = { crm: { info: { config } } };
  responses['GET /connectors/crm/status'] = status('STOPPED');
  for (const stored of [404, { ...config, 'slot.name': 'shop' }]) {
    responses[CONFIG] = stored;
    expect(await apply({})).toContain('slot.name: connector crm has the same one');
  }
  expect(changes).toEqual([]);
  expect(await apply({ 'slot.name': 'other' })).toBe('shop updated\n');
  responses[CONFIG] = config;
  expect(await apply({ 'tasks.max': '1' })).toBe('shop updated\n');
});

test.each([
  ['pause', 'PUT /connectors/shop/pause'],
  ['stop', STOP],
  ['resume', RESUME],
  ['restart', RESTART],
  ['delete', 'DELETE /connectors/shop'],
])('%s sends %s, but not to the worker of another cluster', async (action, route) => {
  expect(await run(action, 'shop')).not.toContain('exit');
  responses['GET /'] = { kafka_cluster_id: 'other' };
  expect(await run(action, 'shop')).toMatch(/no Connect worker of the Kafka cluster.*\nexit 1/);
  expect(changes).toEqual([route]);
});

test('nothing changes in a dry run, or in a snapshot without --yes', async () => {
  expect(await run('snapshot', 'shop')).toMatch(/get no event.*shop.people.*add --yes\nexit 1/s);
  expect(await run('snapshot', 'shop', '--yes', '--dry-run')).toContain('would take');
  expect(await run('delete', 'shop', '--dry-run')).toContain('would be deleted');
  expect(changes).toEqual([]);
});

test.each([
  ['STOPPED', [STOP, RESET, RESUME]],
  ['FAILED', [STOP, RESET, RESUME, RESTART]],
])('a snapshot waits until the connector is %s and has no tasks', async (state, expected) => {
  const states = [...Array(3).fill(status('RUNNING')), status(state, [{}]), status(state), status(state)];
  responses[STATUS] = states;
  expect(await run('snapshot', 'shop', '--yes')).toMatch(/shop will take a new snapshot\n$/);
  expect([changes, states.length]).toEqual([expected, 1]);
});

test.each([
  [STATUS, { type: 'sink' }, 'not a source connector', []],
  [CONFIG, { ...SETTINGS, 'snapshot.mode': 'no_data' }, 'Set snapshot.mode=initial.*\n.*--accept-loss', []],
  [CONFIG, { 'connector.class': 'Other' }, 'for good. It is not known.*\n.*--accept-loss', []],
  [RESET, 500, 'shop is still stopped', [STOP, RESET]],
  [
    RESUME,
    500,
    'is deleted, but .* run: pyralog connector resume shop --connect http.* -b ',
    [STOP, RESET, RESUME],
  ],
])('a snapshot fails if %s returns %j', async (route, response, message, expected) => {
  responses[route] = response;
  expect(await run('snapshot', 'shop', '--yes')).toMatch(new RegExp(`${message}.*\nexit 1`));
  expect(changes).toEqual(expected);
});

test.each([
  ['RUNNING', RESUME, 200, 'shop is resumed again'],
  ['PAUSED', 'PUT /connectors/shop/pause', 200, 'shop is paused again'],
  ['RUNNING', RESUME, 500, 'may be left stopped.* run: pyralog connector resume shop'],
])(
  'a failed snapshot of a connector that was %s sends %s, which gets %i',
  async (state, route, code, message) => {
    Object.assign(responses, {
      [STATUS]: [status(state), status(state), status('STOPPED')],
      [RESET]: 500,
      [route]: code,
    });
    expect(await run('snapshot', 'shop', '--yes')).toMatch(new RegExp(`${message}.*\nexit 1`));
    expect(changes).toEqual([STOP, RESET, route]);
  },
);

test('--accept-loss overrides a refusal, and promises no snapshot', async () => {
  responses[CONFIG] = { 'connector.class': 'Other' };
  expect(await run('snapshot', 'shop', '--accept-loss')).toMatch(
    /could lose the changes.*add --yes\nexit 1/s,
  );
  expect(await run('snapshot', 'shop', '--accept-loss', '--yes')).toMatch(
    /will start without its position\n$/,
  );
  expect(changes).toEqual([STOP, RESET, RESUME]);
});

test("a file may be Connect's own description, and may name the first state", async () => {
  const file = join(directory, 'described.json');
  const write = (more: object) =>
    writeFileSync(file, JSON.stringify({ name: 'shop', config: SETTINGS, ...more }));
  write({ tasks: [{ connector: 'shop', task: 0 }], type: 'source', initial_state: 'stopped' });
  expect(await run('apply', file)).toContain('initial_state does not apply');
  expect(JSON.parse(lastBody)).toEqual({ ...SETTINGS, name: 'shop' });
  responses[CONFIG] = 404;
  expect(await run('apply', file)).toBe('shop created\n');
  expect(JSON.parse(lastBody)).toEqual({
    name: 'shop',
    config: { ...SETTINGS, name: 'shop' },
    initial_state: 'STOPPED',
  });
  expect(await run('apply', file, '--wait')).toBe('shop created\n');
  write({ initial_state: 'asleep' });
  expect(await run('apply', file)).toContain('initial_state: expected one of');
  write({ task: [] });
  expect(await run('apply', file)).toContain('task: only "name"');
});

test('restart --wait changes nothing in a stopped connector', async () => {
  expect([await run('restart', 'shop', '--wait'), changes]).toEqual([
    expect.stringContaining('shop is stopped'),
    [],
  ]);
});
