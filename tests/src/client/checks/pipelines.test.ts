// Schema histories, include lists and crashed consumers.
import { checkCluster } from '../../../../src/client/checks/check-cluster';
import { Producer } from '../../../../src/client/produce/producer';
import { Input } from '../../../../src/services/console/server/input';
import { calls } from '../../../../src/services/console/server/routes';
import { useFastClock } from '../../../support/fast-clock';
import { SimulatedConsole } from '../../services/console/server/simulated-console';

useFastClock();

const HEARTBEAT = '__debezium-heartbeat.shop';
const MYSQL = { 'connector.class': 'MySqlConnector', 'schema.history.internal.kafka.topic': 'history' };
const POSTGRES = { 'connector.class': 'PostgresConnector' };
const OUTBOX = { transforms: 'o', 'transforms.o.type': 'EventRouter' };
const FOREVER = { 'retention.ms': '9223372036854775807' };
const SNAPSHOT = {
  position: { snapshot: true },
  tableChanges: [{ id: '"db"."Stock"' }, { id: '"db"."outbox"' }],
};

let simulated: SimulatedConsole;
const run = (command: string, name: string, rest = '') =>
  simulated.cluster.until(simulated.commands[command]!(name, rest));
const create = (topic: string, configs = {}) =>
  simulated.cluster.until(calls['topic/create'](new Input({ topic, configs }), simulated.contextOf()));
const put = (topic: string, key: string, value: object) =>
  run('put', topic, `${key} ${JSON.stringify(value)}`);

async function check(laterMs = 0, more = {}) {
  const { cluster, nowMs } = simulated.contextOf();
  const checked = await simulated.cluster.until(
    checkCluster(cluster, { known: new Map(), nowMs: nowMs + laterMs, ...more }),
  );
  const all = [...checked.problems, ...checked.notes];
  return { ...checked, all, found: all.map(({ code, severity }) => `${severity} ${code}`) };
}

/** A running source that has written to these topics. */
async function startSource(settings: object, topics: readonly string[]): Promise<void> {
  for (const topic of ['configs', 'status']) await create(topic, { 'cleanup.policy': 'compact' });
  const properties = { 'topic.prefix': 'shop', 'heartbeat.interval.ms': '1000', ...settings };
  await put('configs', 'connector-c', { properties });
  for (const key of ['connector-c', 'task-c-0'])
    await put('status', `status-${key}`, { state: 'RUNNING', worker_id: 'w' });
  for (const topic of topics) {
    await create(topic);
    await put('status', `status-topic-${topic}:connector-c`, { topic: { name: topic, connector: 'c' } });
  }
}

beforeEach(async () => {
  simulated = await new SimulatedConsole(1).start();
});

test.each([
  [FOREVER, null],
  [{ 'retention.ms': '-1' }, null],
  [{ 'retention.ms': '604800000' }, 'retention.ms=-1'],
  [{ ...FOREVER, 'retention.bytes': '1000000' }, 'retention.bytes=-1'],
  [{ 'cleanup.policy': 'compact', 'retention.ms': '1000000' }, 'cleanup.policy=delete --set retention.ms=-1'],
])('a schema history with %j needs %s', async (configs, repair) => {
  await startSource(MYSQL, ['shop.db.Stock']);
  await create('history', configs);
  await put('history', 'k', SNAPSHOT);
  const { all, unchecked } = await check();
  expect([all.map(({ remedy }) => remedy), unchecked]).toEqual([
    repair === null ? [] : [`Run: pyralog topic alter history --set ${repair}`],
    [],
  ]);
});

test.each([
  ['does not exist', null],
  ['is empty', []],
  ['does not begin with a snapshot', [{ position: { pos: 4 } }]],
])('a schema history that %s is lost', async (cause, records) => {
  await startSource(MYSQL, ['shop.db.Stock']);
  if (records !== null) await create('history', FOREVER);
  for (const record of records ?? []) await put('history', 'k', record);
  expect((await check()).problems).toMatchObject([
    {
      code: 'schema-history-lost',
      cause: expect.stringContaining(cause),
      remedy: expect.stringContaining('=recovery'),
    },
  ]);
});

test.each([
  ['other:9092', 'missing'],
  ['other:9092', 'old copy'],
  [`\${env:HISTORY}`, 'missing'],
])('a schema history at %s is not judged by a %s topic on this cluster', async (servers, kind) => {
  const settings = {
    ...MYSQL,
    'schema.history.internal.kafka.bootstrap.servers': servers,
    'table.include.list': 'db.stock,db.new',
  };
  await startSource(settings, [HEARTBEAT, 'shop.db.Stock']);
  if (kind === 'old copy') {
    await create('history', FOREVER);
    await put('history', 'k', SNAPSHOT);
  }
  expect(await check()).toMatchObject({
    problems: [],
    unchecked: [expect.stringContaining('may be on another cluster')],
  });
});

test("a schema history is checked if one of its bootstrap servers is a broker's address", async () => {
  const { host, port } = (await simulated.cluster.until(simulated.contextOf().cluster.describe([])))
    .brokers[0]!;
  const servers = `other:9092, PLAINTEXT://${host.toUpperCase()}:${port}`;
  await startSource({ ...MYSQL, 'schema.history.internal.kafka.bootstrap.servers': servers }, [
    'shop.db.Stock',
  ]);
  expect(await check()).toMatchObject({ found: ['warning schema-history-lost'], unchecked: [] });
});

test.each([
  [{}, 'RUNNING', true],
  [
    { 'connector.class': 'MariaDb', 'database.hostname': '127.0.0.1', 'database.port': '3306' },
    'RUNNING',
    true,
  ],
  [{ 'database.server.id': '2' }, 'RUNNING', false],
  [{ 'database.port': '3307' }, 'RUNNING', false],
  [{ 'database.hostname': 'other' }, 'RUNNING', false],
  [{ 'snapshot.mode': 'initial_only' }, 'RUNNING', false],
  [POSTGRES, 'RUNNING', false],
  [{}, 'STOPPED', false],
])('a second connector with %j that is %s shares a server id: %s', async (own, state, isShared) => {
  const settings = { ...MYSQL, 'database.hostname': 'localhost', 'database.server.id': '1' };
  await startSource(settings, []);
  await put('configs', 'connector-d', { properties: { ...settings, ...own } });
  await put('status', 'status-connector-d', { state, worker_id: 'w' });
  const found = (await check()).problems.filter(({ code }) => code === 'duplicate-server-id');
  expect(found).toMatchObject(
    isShared ? [{ subject: { name: 'd' }, cause: expect.stringContaining('as connector c') }] : [],
  );
});

test.each([
  [{}, 'RUNNING', true],
  [{ 'slot.name': 'debezium', 'database.port': '5432', 'database.dbname': 'other' }, 'RUNNING', true],
  [{}, 'STOPPED', true],
  [{ 'slot.name': 'events' }, 'RUNNING', false],
  [{ 'database.port': '5433' }, 'RUNNING', false],
  [{ 'snapshot.mode': 'initial_only' }, 'RUNNING', false],
])('a second connector with %j that is %s shares a slot: %s', async (own, state, isShared) => {
  const settings = { ...POSTGRES, 'database.hostname': 'db' };
  await startSource(settings, []);
  await put('configs', 'connector-d', { properties: { ...settings, ...own } });
  await put('status', 'status-connector-d', { state, worker_id: 'w' });
  expect((await check()).found.includes('error duplicate-slot')).toBe(isShared);
});

test.each([
  ['shop.db.Stock', 'RUNNING', true],
  ['shop.db.Stock', 'PAUSED', true],
  ['shop.db.Stock', 'STOPPED', false],
  [HEARTBEAT, 'RUNNING', false],
  ['other', 'RUNNING', false],
])('the deletion of topic %s beside a source that is %s is refused: %s', async (topic, state, isRefused) => {
  await startSource(POSTGRES, ['shop.db.Stock', HEARTBEAT]);
  await create('other');
  await run('worker', 'connect', 'http://w:8083/');
  await put('status', 'status-connector-c', { state, worker_id: 'w:8083' });
  const deletion = calls['topic/delete'](new Input({ topic }), simulated.contextOf()).then(
    () => 'deleted',
    String,
  );
  expect(await simulated.cluster.until(deletion)).toMatch(isRefused ? /Connector c writes to/ : /^deleted$/);
  expect(simulated.services.metadata.image.topicsByName.has(topic)).toBe(isRefused);
});

test('a connector that has written nothing needs no history yet, and a hidden history is not approved', async () => {
  await startSource(MYSQL, []);
  expect(await check()).toMatchObject({ found: [], unchecked: [] });
  expect((await check(0, { mayRead: (topic: string) => topic !== 'history' })).unchecked).toEqual([
    expect.stringContaining('schema history of connector c'),
  ]);
});

test.each([
  [POSTGRES, 'db.stock', ['shop.db.Stock'], null],
  [POSTGRES, 'db\\.s.*', ['shop.server.db.Stock'], null],
  [POSTGRES, '', ['shop.db.Stock'], null],
  [POSTGRES, 'db.größe', ['shop.db.gr__e'], null],
  [POSTGRES, '', ['shop.transaction'], 'note'],
  [POSTGRES, 'db.empty', [], 'note'],
  [{ 'connector.class': 'MongoDbConnector' }, '', [], 'note'],
  [POSTGRES, 'db.stok', ['shop.db.Stock'], 'note'],
  [POSTGRES, 'db.stock, db.empty', ['shop.db.Stock'], 'note'],
  [{ ...POSTGRES, 'snapshot.mode': 'no_data' }, 'db.stock', [], 'note'],
  [{ ...POSTGRES, ...OUTBOX }, 'db.outbox', [], 'note'],
  [{ ...POSTGRES, ...OUTBOX }, 'db.outbox', ['orders'], null],
  [MYSQL, 'db.stock', ['shop'], null],
  [MYSQL, 'db.stok', ['shop'], 'warning'],
  [MYSQL, 'db.stock,db.outbx', ['shop.db.Stock'], 'warning'],
  [{ ...MYSQL, ...OUTBOX }, 'db.outbox', [], null],
  [{ ...MYSQL, ...OUTBOX }, 'db.outbx', ['orders'], 'warning'],
])('%j lists "%s", and has written to %j: %s', async (settings, list, topics, severity) => {
  await startSource({ ...settings, 'table.include.list': list }, [HEARTBEAT, ...topics]);
  await create('history', FOREVER);
  await put('history', 'k', SNAPSHOT);
  expect((await check()).found).toEqual(severity === null ? [] : [`${severity} connector-misses-tables`]);
});

test.each([
  [['database.hostname: Access denied'], /is 1000\. Connect now rejects its settings: .*Access denied\.$/],
  [[], /is 1000\.$/],
  [null, /name one with --connect\.$/],
])('a worker finds the errors %j in a source that has gone silent', async (errors, cause) => {
  await startSource(POSTGRES, ['shop.db.Stock']);
  expect((await check(120_000, { settingErrorsOf: async () => errors })).problems[0]!.cause).toMatch(cause);
});

test.each([
  [POSTGRES, /Take a new snapshot/],
  [{ ...POSTGRES, ...OUTBOX }, /Take no snapshot.*trust_slot/],
  [{ 'connector.class': 'MongoDb', ...OUTBOX }, /Neither a restart nor a snapshot/],
])('%j has lost its position', async (settings, remedy) => {
  await startSource(settings, []);
  const trace = 'io.Failure: this is no longer available on the server';
  await put('status', 'status-task-c-0', { state: 'FAILED', trace, worker_id: 'w' });
  expect((await check()).problems[0]!.remedy).toMatch(remedy);
});

test('a table whose name contains the topic.delimiter is found in its topic', async () => {
  const settings = { ...POSTGRES, 'topic.delimiter': '_', 'table.include.list': 'db.order_items' };
  await startSource(settings, ['__debezium-heartbeat_shop', 'shop_db_order_items']);
  expect(await check()).toMatchObject({ found: [], unchecked: [] });
});

describe("MongoDB's own connector", () => {
  const MONGO = { 'connector.class': 'MongoSourceConnector' };

  test('is not approved without heartbeats', async () => {
    await startSource({ ...MONGO, 'heartbeat.interval.ms': '0' }, ['db.stock']);
    expect((await check()).unchecked).toEqual([expect.stringContaining('sets no heartbeat.interval.ms')]);
  });

  test('is not told to restart when the oplog has lost its position', async () => {
    await startSource(MONGO, []);
    const trace =
      'org.ConnectException: ResumeToken not found\nCaused by: com.mongodb.MongoCommandException: Command failed with error 286 (ChangeStreamHistoryLost)';
    await put('status', 'status-task-c-0', { state: 'FAILED', trace, worker_id: 'w' });
    expect((await check()).problems[0]!.remedy).toContain('a restart does not help');
  });
});

describe('the last member of a group times out', () => {
  async function crash(offsets: object | null): Promise<void> {
    await run('create', 't', '[[1],[1]]');
    await put('t', 'k', {});
    if (offsets !== null) await run('commit', 'g', JSON.stringify(offsets));
    await run('wait', '5');
    await run('heartbeat', 'g', 'consumer m 0 t');
    await run('wait', '50');
  }

  test.each([
    [{ 't-0': 0, 't-1': 0 }, ['warning group-timed-out']],
    [null, ['warning group-timed-out']],
    [{ 't-0': 1, 't-1': 1 }, []],
  ])('with the offsets %j, which stays a problem for more than a day', async (offsets, expected) => {
    await crash(offsets);
    expect([(await check()).found, (await check(90_000_000)).found]).toEqual([expected, expected]);
  });

  test('a partition without an offset counts from then on', async () => {
    await crash({ 't-1': 0 });
    const { cluster, nowMs } = simulated.contextOf();
    expect((await check()).found).toEqual([]);
    const producer = new Producer(cluster, {
      topic: 't',
      partition: 0,
      acks: -1,
      compression: 0,
      allowAutoTopicCreation: false,
    });
    const record = { key: null, value: Buffer.from('late'), timestamp: Math.floor(nowMs) };
    await simulated.cluster.until(producer.start().then(() => producer.write([record])));
    expect((await check()).found).toEqual(['warning group-timed-out']);
  });

  test.each([
    ['consumer', () => crash({ 't-0': 0, 't-1': 0 })],
    [
      'classic',
      async () => {
        await run('create', 't', '[[1]]');
        await put('t', 'k', {});
        await run('commit', 'g', '{"t-0":0}');
        await run('worker', 'g', 'w');
        for (const seconds of ['35', '35']) await run('wait', seconds);
      },
    ],
  ])('a %s group keeps that through a restart of its coordinator', async (_, timeOut) => {
    await timeOut();
    const before = (await check()).problems.map(({ cause }) => cause);
    simulated.cluster.crash(1);
    await simulated.cluster.start();
    await run('wait', '5');
    expect((await check()).problems.map(({ cause }) => cause)).toEqual(before);
    expect(before).toEqual([expect.stringContaining('without a heartbeat')]);
  });

  // The times of the unread records and of the check are in seconds after the consumer has left.
  test.each([
    ['records keep arriving', 'g', [-1, 39], 40, 'warning'],
    ['a record has arrived since', 'g', [1], 600, 'warning'],
    ['it has crashed again on an old record', 'g', [-40, -1], 0, 'warning'],
    ['it may only be restarting', 'g', [-1, 9], 10, 'note'],
    ['the topic is quiet', 'g', [-1], 600, 'note'],
    ['it was a console consumer', 'console-consumer-1', [-1, 39], 40, 'note'],
  ])('a consumer has left in order, and %s', async (_name, group, times, checkedAt, severity) => {
    await create('orders');
    const { cluster, nowMs } = simulated.contextOf();
    const producer = new Producer(cluster, {
      topic: 'orders',
      partition: 0,
      acks: -1,
      compression: 0,
      allowAutoTopicCreation: false,
    });
    await simulated.cluster.until(producer.start());
    for (const seconds of [-100, ...times])
      await simulated.cluster.until(
        producer.write([{ key: null, value: null, timestamp: Math.floor(nowMs) + 1_000 * seconds }]),
      );
    await run('commit', group, '{"orders-0":1}');
    for (const epoch of [0, -1]) await run('heartbeat', group, `consumer m ${epoch} orders`);
    expect((await check(1_000 * checkedAt)).all).toMatchObject([
      { code: 'group-stopped', severity, cause: expect.stringContaining('offset 1 of partition 0') },
    ]);
  });

  test('a later member that leaves in order makes it a note', async () => {
    await crash({ 't-0': 0, 't-1': 0 });
    for (const epoch of [0, -1]) await run('heartbeat', 'g', `consumer n ${epoch} t`);
    expect((await check()).found).toEqual(['note group-stopped']);
  });
});
