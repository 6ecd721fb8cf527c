// The topics and warnings of connectors, and the views that show them. Times are minutes before the start.
import { Producer } from '../../../../src/client/produce/producer';
import { Input } from '../../../../src/services/console/server/input';
import { calls, streams } from '../../../../src/services/console/server/routes';
import { SimulatedConsole } from '../../services/console/server/simulated-console';

const DEAD_LETTERS = 'errors.deadletterqueue.topic.name';
let simulated: SimulatedConsole;

const call = <Name extends keyof typeof calls>(name: Name, request: object, user?: string) =>
  simulated.cluster.until(calls[name](new Input(request), simulated.contextOf(user)));
const command = (name: string, subject: string, rest: string) =>
  simulated.cluster.until(simulated.commands[name]!(subject, rest));
const warningOf = async (connector: string, user?: string) =>
  (await call('connector', { connector }, user)).warning;

async function put(
  topic: string,
  ages: readonly number[],
  key = '',
  value = {},
  errors: Record<string, string> = {},
) {
  const options = { topic, acks: -1, compression: 0, partition: 0, allowAutoTopicCreation: true } as const;
  const producer = new Producer(simulated.clientNamed('worker'), options);
  const record = {
    key: Buffer.from(key),
    value: Buffer.from(JSON.stringify(value)),
    headers: Object.entries(errors).map(([name, text]) => ({
      key: `__connect.errors.${name}`,
      value: Buffer.from(text),
    })),
  };
  await simulated.cluster.until(producer.start());
  for (const age of ages)
    await simulated.cluster.until(
      producer.write([{ ...record, timestamp: simulated.startedMs - age * 60_000 }]),
    );
}

async function connector(name: string, properties: object, state = 'RUNNING', age = 100): Promise<void> {
  await put('configs', [age], `connector-${name}`, { properties });
  await put('status', [age], `status-connector-${name}`, { state, worker_id: 'w' });
}

const compacted = (topic: string) =>
  call('topic/create', { topic, configs: { 'cleanup.policy': 'compact' } });

beforeEach(async () => {
  simulated = await new SimulatedConsole(1).start();
  for (const topic of ['configs', 'status']) await compacted(topic);
});

test('a connector has the topics that its settings name', async () => {
  for (const topic of ['shop.a', 'shop.b', 'shop_c']) await put(topic, [0]);
  for (const [settings, expected] of [
    [{ topics: 'shop.a, later' }, ['shop.a', 'later']],
    [{ 'topics.regex': '\\Qshop.\\E(?!a).' }, ['shop.b']],
    [{ 'topics.regex': '(' }, []],
    [{ 'topic.prefix': 'shop' }, ['shop.a', 'shop.b']],
    [{ 'topic.prefix': 'shop', 'topic.delimiter': '_' }, ['shop_c']],
    [{ topic: 'lines' }, ['lines']],
  ] as const) {
    await connector('c', settings);
    expect(await call('connector', { connector: 'c' })).toMatchObject({ topics: expected });
  }
});

test('the overview, the page of the source and explain name the same faults', async () => {
  for (const topic of ['shop.a', 'rejected', '__debezium-heartbeat.shop']) await put(topic, [5]);
  await connector('shop', { 'topic.prefix': 'shop', 'heartbeat.interval.ms': '10000' });
  await connector('warehouse', { 'topics.regex': 'shop.*' }, 'FAILED');
  await connector('archive', { topics: 'shop.a', [DEAD_LETTERS]: 'rejected' });
  const page = await call('connector', { connector: 'shop' });
  expect(page.tables[0]!.sinks.map((sink) => sink.connector)).toEqual(['archive', 'warehouse']);
  for (const view of [
    page,
    await call('overview', {}),
    await call('explain', { topic: 'shop.a' }),
    await call('explain', { connector: 'shop' }),
  ])
    for (const fault of [
      'it has failed',
      'its dead-letter topic rejected has 1 record',
      'no heartbeat for 5 minutes',
    ])
      expect(JSON.stringify(view)).toContain(fault);
});

test("the overview warns of the rebalances of consumers, but not of those of Connect's workers", async () => {
  await command('worker', 'connect', 'http://w:8083/');
  await command('heartbeat', 'billing', 'consumer a 0 status');
  for (const group of ['connect', 'billing'])
    for (let at = 0; at < 6; at++)
      await command(
        'event',
        'info',
        JSON.stringify({ kind: 'rebalance', group, message: `rebalance ${at}` }),
      );
  expect((await call('overview', {})).problems.map(({ group }) => group)).toEqual(['billing']);
});

test.each([
  ['none', [5], [], 1, false],
  ['a recent one', [], [14], 0, true],
  ['an old one whose original is gone', [], [16], 0, false],
  ['old records that are read now', [200, 100, 1], [100], 2, true],
  ['nothing much newer to read', [100, 99], [100], 2, true],
  ['much newer records have passed', [100, 1], [100], 2, false],
  ['the original is gone, and newer records are unread', [99, 1], [100], 0, true],
  ['the original is gone, and only much newer records remain', [1], [100], 0, false],
  ['all records, the last of them much newer', [100, 1], [100, 100], 2, true],
  ['all records, with times in any order', [30, 100], [30, 100], 2, true],
  ['all records, the last of them much older', [100, 30, 101, 102], [100, 30, 101, 102], 4, true],
])('dead letters: %s', async (_, input, letters, committed, warns) => {
  await put('in', input);
  await put('rejected', letters);
  await command('commit', 'connect-sink', `{"in-0":${committed}}`);
  await connector('sink', { topics: 'in', [DEAD_LETTERS]: 'rejected' });
  expect(/dead-letter/.test(`${await warningOf('sink')}`)).toBe(warns);
});

test('an old dead letter is not kept current by a quiet table, or by the dead letters of another sink', async () => {
  await put('in', [100, 1]);
  await put('quiet', [99]);
  await put('rejected', [100], '', {}, { 'connector.name': 'a' });
  await put('rejected', [1, 1, 1], '', {}, { 'connector.name': 'b' });
  await command('commit', 'connect-a', '{"in-0":2,"quiet-0":1}');
  for (const name of ['a', 'b']) await connector(name, { topics: 'in,quiet', [DEAD_LETTERS]: 'rejected' });
  expect([await warningOf('a'), await warningOf('b')]).toEqual([null, expect.stringContaining('4 records')]);
});

test('a sink has a warning if none of its topics has had a record', async () => {
  await put('in', [1]);
  await put('empty', []);
  for (const [settings, state, age, expected] of [
    [{ topics: 'absent, empty' }, 'RUNNING', 2, 'none of its topics has ever had a record'],
    [{ topics: 'absent, empty, in' }, 'RUNNING', 2, null],
    [{ 'topics.regex': 'inn.*' }, 'RUNNING', 2, 'no topic was found for its topics.regex'],
    [{ 'topics.regex': 'in.*' }, 'RUNNING', 2, null],
    [{ topics: 'empty' }, 'PAUSED', 2, null],
    [{ topics: 'empty' }, 'RUNNING', 0, null],
  ] as const) {
    await connector('sink', settings, state, age);
    expect([settings, await warningOf('sink')]).toEqual([settings, expected]);
  }
});

test('the dead letters of a deleted sink do not hide those before them', async () => {
  for (const name of ['a', 'deleted']) await put('rejected', [1, 1], '', {}, { 'connector.name': name });
  await connector('a', { topics: 'in', [DEAD_LETTERS]: 'rejected' });
  expect(await warningOf('a')).toContain('4 records');
});

test.each([
  ['Jdbc', ['RUNNING', 'UNASSIGNED'], 2, 'task 1 is UNASSIGNED'],
  ['Jdbc', ['RUNNING', 'UNASSIGNED'], 0, null],
  ['Jdbc', ['RUNNING'], 2, null],
  ['Jdbc', ['FAILED'], 2, null],
  ['Jdbc', [], 2, 'it has no tasks'],
  ['MirrorCheckpointConnector', [], 2, null],
])('%s with the tasks %j for %d minutes has the warning: %s', async (plugin, states, age, expected) => {
  await connector('c', { 'connector.class': plugin });
  for (const [id, state] of states.entries())
    await put('status', [age], `status-task-c-${id}`, { state, worker_id: 'w' });
  expect(await warningOf('c')).toBe(expected);
});

test('headers tell whose dead letters a shared topic has, for a user who may read it', async () => {
  await put('in', [1]);
  for (const name of ['a', 'b'])
    await connector(name, { topics: 'in', [DEAD_LETTERS]: 'rejected', password: 's3cret' });
  for (const trace of ['x.Earlier', 'x.Refused: s3cret'])
    await put('rejected', [1], '', {}, { 'connector.name': 'a', 'exception.stacktrace': trace });
  await put('rejected', [0, 0, 0], '', {}, { 'connector.name': 'c' });
  for (const rule of ['READ TOPIC configs', 'READ TOPIC status', 'DESCRIBE TOPIC rejected'])
    await command('allow', 'reader', rule);
  const warning = 'its shared dead-letter topic rejected has 5 records';
  expect([await warningOf('a'), await warningOf('b'), await warningOf('a', 'reader')]).toEqual([
    `${warning}; the last error was Refused: [hidden]`,
    null,
    warning,
  ]);
});

describe('heartbeats', () => {
  const SOURCE = { 'topic.prefix': 'shop', 'heartbeat.interval.ms': '1000' };
  const TOPIC = '__debezium-heartbeat.shop';
  const silenceOf = async (name: string, user?: string) =>
    (await warningOf(name, user))?.match(/for (.*),/)?.[1];

  test.each([
    [{}, TOPIC, [9, 0.5], undefined],
    [{}, TOPIC, [0.5, 9], undefined],
    [{}, TOPIC, [200, 180], '3 hours'],
    [{}, TOPIC, [120], '2 hours'],
    [{ 'snapshot.mode': 'INITIAL_ONLY' }, TOPIC, [9], undefined],
    [{ 'heartbeat.interval.ms': '0' }, TOPIC, [9], undefined],
    [{ 'heartbeat.interval.ms': '60000' }, TOPIC, [2.5], undefined],
    [{ 'connect.keep.alive.interval.ms': '300000' }, TOPIC, [4], undefined],
    [{ 'connect.keep.alive.interval.ms': '300000' }, TOPIC, [6], '6 minutes'],
    [{ 'topic.heartbeat.prefix': 'beat', 'topic.delimiter': '_' }, 'beat_shop', [2], '2 minutes'],
    [{ 'snapshot.mode': 'initial_only' }, TOPIC, [9], undefined],
    [{}, 'shop.snapshot', [0], undefined],
    [{}, 'shop.snapshot', [9], 'more than 1 minute'],
  ])('with %j and records in %s at %j, they are overdue for: %s', async (settings, topic, ages, expected) => {
    await put(topic, ages);
    await connector('shop', { ...SOURCE, ...settings });
    expect(await silenceOf('shop')).toBe(expected);
  });

  test('none are expected from a new or paused source, or in a topic that the user cannot see', async () => {
    await connector('new', SOURCE, 'RUNNING', 0);
    await connector('paused', SOURCE, 'PAUSED');
    await connector('shop', SOURCE);
    for (const topic of ['configs', 'status']) await command('allow', 'reader', `READ TOPIC ${topic}`);
    expect([await warningOf('new'), await warningOf('paused'), await warningOf('shop', 'reader')]).toEqual([
      null,
      null,
      null,
    ]);
  });

  test('a later snapshot or rerouted heartbeats count, unless another source writes the same topic', async () => {
    await put(TOPIC, [9]);
    await put('routed', [0]);
    for (const [name, expected] of [
      ['shop', undefined],
      ['shard', '9 minutes'],
    ] as const) {
      await connector(name, { ...SOURCE, 'topic.prefix': name });
      await put('status', [9], `status-topic-routed:connector-${name}`, { topic: {} });
      expect(await silenceOf('shop')).toBe(expected);
    }
  });

  test('sources may share a topic', async () => {
    for (const [serverName, ages] of [
      ['shop', [5]],
      ['shop2', [0, 0, 0]],
    ] as const) {
      await connector(serverName, { ...SOURCE, 'topic.prefix': serverName, 'topic.heartbeat.name': 'beats' });
      await put('beats', ages, JSON.stringify({ serverName }));
    }
    await put('beats', [0], JSON.stringify({ serverName: 'standalone' }));
    expect([await silenceOf('shop'), await silenceOf('shop2')]).toEqual(['5 minutes', undefined]);
  });
});

test('config and status topics with unusual names and no worker are searched only if they are named', async () => {
  for (const topic of ['pipelines', 'jobs']) await compacted(topic);
  await put('pipelines', [0], 'connector-shop', { properties: { table: 'orders' } });
  await call('topic/create', { topic: 'states', partitions: 5, configs: { 'cleanup.policy': 'compact' } });
  await put('states', [0], 'status-task-shop-0', { trace: 'db/orders?password=s3cret', worker_id: 'w' });
  await put('jobs', [0], 'task-orders-1', { state: 'done' });
  const search = async (topics: string[]) => {
    const found: string[] = [];
    for await (const line of streams.search(new Input({ query: 'orders', topics }), simulated.contextOf()))
      found.push(...(line as { records: { topic: string }[] }).records.map(({ topic }) => topic));
    return found;
  };
  expect(await simulated.cluster.until(search([]))).toEqual(['jobs']);
  for (const topic of ['pipelines', 'states'])
    expect(await simulated.cluster.until(search([topic]))).toEqual([topic]);
});

test('each warning begins or ends exactly at its time', async () => {
  for (const topic of ['in', 'rejected', '__debezium-heartbeat.shop'])
    await put(topic, [topic === 'in' ? 1 : 0]);
  for (const [name, settings, atMs, expected] of [
    ['no-tasks', { 'connector.class': 'Jdbc' }, 60_000, [false, true]],
    ['no-input', { topics: 'absent' }, 60_000, [false, true]],
    ['silent', { 'topic.prefix': 'shop', 'heartbeat.interval.ms': '1000' }, 60_001, [false, true]],
    ['rejecting', { topics: 'in', [DEAD_LETTERS]: 'rejected' }, 900_000, [true, false]],
  ] as const) {
    await connector(name, settings, 'RUNNING', 0);
    const warnsAt = async (ms: number) => {
      const context = { ...simulated.contextOf(), nowMs: simulated.startedMs + ms };
      return (
        (await simulated.cluster.until(calls.connector(new Input({ connector: name }), context))).warning !==
        null
      );
    };
    expect([name, await warnsAt(atMs - 1), await warnsAt(atMs)]).toEqual([name, ...expected]);
  }
});

test('dead letters are counted from the start of the log, and the newest one of the sink names the error', async () => {
  await put('in', [1]);
  for (const age of [4, 1, 2])
    await put('rejected', [age], '', {}, { 'exception.stacktrace': `x.Age${age}` });
  await command('trim', 'rejected', '1');
  await connector('sink', { topics: 'in', [DEAD_LETTERS]: 'rejected' });
  expect(await warningOf('sink')).toBe(
    'its dead-letter topic rejected has 2 records; the last error was Age1',
  );
});

test('a user gets only the warnings that the visible topics and groups support', async () => {
  await put('in', [100, 1]);
  await put('rejected', [100]);
  await command('commit', 'connect-recovered', '{"in-0":2}');
  await connector('recovered', { topics: 'in', [DEAD_LETTERS]: 'rejected' });
  await connector('hidden', { topics: 'secret' });
  for (const topic of ['configs', 'status', 'in', 'rejected'])
    await command('allow', 'reader', `READ TOPIC ${topic}`);
  for (const [name, age] of [
    ['quiet', 9],
    ['busy', 0],
  ] as const) {
    await put(`__debezium-heartbeat.${name}`, [age]);
    await command('allow', 'reader', `DESCRIBE TOPIC __debezium-heartbeat.${name}`);
    await connector(name, { 'topic.prefix': name, 'heartbeat.interval.ms': '1000' });
  }
  const { connectors } = await simulated.cluster.until(
    calls.connectors(new Input({}), simulated.contextOf('reader')),
  );
  expect(Object.fromEntries(connectors.map(({ name, warning }) => [name, warning]))).toEqual({
    recovered: expect.stringContaining('has 1 record'),
    hidden: null,
    quiet: expect.stringContaining('for more than 1 minute'),
    busy: null,
  });
});

test('explain names a paused sink, but no healthy one', async () => {
  await put('shop.a', [0]);
  await connector('shop', { 'topic.prefix': 'shop' });
  for (const state of ['RUNNING', 'PAUSED']) await connector(`is-${state}`, { topics: 'shop.a' }, state);
  for (const subject of [{ topic: 'shop.a' }, { connector: 'shop' }])
    expect(JSON.stringify(await call('explain', subject)).match(/connector is-\w+/g)).toEqual([
      'connector is-PAUSED',
    ]);
});

test('editing needs Read and Write on the config topic, and the URL of Connect', async () => {
  await connector('c', {});
  await call('connectors', {});
  for (const [rule, expected] of [
    ['READ TOPIC status', /every config topic/],
    ['DESCRIBE TOPIC configs', /Read .*configs/],
    ['READ TOPIC configs', /Write .*configs/],
    ['WRITE TOPIC configs', /^Set console.connect.url/],
  ] as const) {
    await command('allow', 'editor', rule);
    expect(await call('connector', { connector: 'c' }, 'editor')).toMatchObject({
      editDenial: expect.stringMatching(expected),
    });
  }
});
