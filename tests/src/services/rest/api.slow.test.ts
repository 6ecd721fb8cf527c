// The HTTP API over real HTTP, on two brokers of a cluster with an authorizer.
import { once } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { CompressionCode } from '../../../../protocol/batch';
import { type RunningBroker, startBroker } from '../../../../src/broker/broker';
import { alterQuotas } from '../../../../src/client/admin/quotas';
import { Producer } from '../../../../src/client/produce/producer';
import { TransactionSession } from '../../../../src/client/produce/transaction-session';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { nodeHost } from '../../../../src/host/node/host';
import { brokerCaller } from '../../../../src/security/principal';
import { clientFor } from '../../../../src/services/admin/client';
import type { Format } from '../../../../src/services/rest/formats';
import { MemoryDisk } from '../../../../storage';
import { wideSchema } from '../../../support/costly-schema';
import { lineLogger } from '../../../support/fixtures';
import { freePorts } from '../../../support/ports';
import { waitUntil } from '../../../support/wait';
import { TestRegistry } from '../registry/support/memory-store';
import { type RestServer, startRestServer } from './rest-server';

const { registry, tasks } = new TestRegistry();
let brokers: RunningBroker[];
let rest: RestServer;
let other: RestServer;
let v3: string;

beforeAll(async () => {
  const ports = await freePorts(2);
  const start = (port: number, index: number) =>
    startBroker({
      host: nodeHost(new MemoryDisk((run) => void setImmediate(run))),
      logger: lineLogger(),
      config: defaultBrokerConfig({
        'node.id': String(index + 1),
        listeners: `PLAINTEXT://127.0.0.1:${port}`,
        'controller.quorum.voters': ports.map((each, at) => `${at + 1}@127.0.0.1:${each}`).join(),
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'super.users': 'User:admin;User:limited;User:ANONYMOUS',
        'offsets.topic.num.partitions': '1',
        'offsets.topic.replication.factor': '2',
        'transaction.state.log.num.partitions': '1',
        'transaction.state.log.replication.factor': '2',
        'transaction.state.log.min.isr': '1',
        'group.initial.rebalance.delay.ms': '0',
        'journal.file.bytes': '1048576',
        // A busy test machine must not look like a lost broker.
        'cluster.silence.limit.ms': '20000',
      }),
    });
  brokers = await Promise.all(ports.map(start));
  rest = await startRestServer(brokers[0]!, registry);
  other = await startRestServer(brokers[1]!, registry);
  await waitUntil('both brokers', async () => (await rest.call('GET /brokers')).brokers.length === 2);
  v3 = `/v3/clusters/${brokers[0]!.clusterId}`;
});
afterEach(() => expect([...rest.errors.splice(0), ...other.errors.splice(0)]).toEqual([]));
afterAll(async () => {
  await Promise.all([rest.close(), other.close()]);
  await Promise.all(brokers.map((broker) => broker.stop()));
});

const typeOf = (format: Format): string => `application/vnd.kafka.${format}.v2+json`;
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const valuesOf = (records: readonly { readonly value: unknown }[]) => records.map(({ value }) => value);

async function createTopic(name: string, partitions = 1, configs: object[] = []): Promise<void> {
  const body = { topic_name: name, partitions_count: partitions, replication_factor: 1, configs };
  expect((await rest.send(`POST ${v3}/topics`, body)).status).toBe(201);
  for (const server of [rest, other])
    await waitUntil(
      'the topic',
      async () => (await server.send(`GET /topics/${name}/partitions`)).status === 200,
    );
}

const produce = (path: string, body: unknown, format: Format = 'json', user = 'admin') =>
  rest.call(`POST /topics/${path}`, body, { 'content-type': typeOf(format), user });
const produceValues = (path: string, ...values: unknown[]) =>
  produce(path, { records: values.map((value) => ({ value })) });

/** Returns the instance's path. */
async function createInstance(
  group: string,
  topic: string | null,
  config: object = {},
  server = rest,
): Promise<string> {
  const body = { format: 'json', 'auto.offset.reset': 'earliest', ...config };
  const path = new URL((await server.call(`POST /consumers/${group}`, body)).base_uri).pathname;
  if (topic !== null) expect(await server.call(`POST ${path}/subscription`, { topics: [topic] })).toBe(204);
  return path;
}
const read = (path: string, query = 'timeout=30000', server = rest) =>
  server.call(`GET ${path}/records?${query}`);

/** Collects a response's text as it arrives. */
async function listen(request: ClientRequest) {
  const [response] = (await once(
    request.on('error', () => {}),
    'response',
  )) as [IncomingMessage];
  let text = '';
  response
    .on('error', () => {})
    .on('data', (chunk) => {
      text += chunk;
    });
  return (expected: string) =>
    waitUntil(expected, () => text.includes(expected) && text, { state: () => text });
}

describe('v2 metadata and produce', () => {
  beforeAll(() => createTopic('two', 2));

  test('describes topics and partitions', async () => {
    const leader = expect.any(Number);
    const partition = { partition: 1, leader, replicas: [{ broker: leader, leader: true, in_sync: true }] };
    expect(await rest.call('GET /topics')).toContain('two');
    expect(await rest.call('GET /topics/two/')).toMatchObject({
      name: 'two',
      configs: { 'cleanup.policy': 'delete' },
    });
    expect(await rest.call('GET /topics/two/partitions/1')).toEqual(partition);
    expect(await rest.call('GET /topics/two/partitions/1/offsets')).toEqual({
      beginning_offset: 0,
      end_offset: 0,
    });
  });

  test.each([
    ['GET /nothing', undefined, {}, '404 404'],
    ['PUT /topics', undefined, {}, '405 405'],
    ['GET /topics', undefined, { accept: 'text/html' }, '406 406'],
    ['GET /topics/missing', undefined, {}, '404 40403'],
    ['GET /topics/two/partitions/2', undefined, {}, '404 40402'],
    ['GET /topics/two/records?limit=0', undefined, {}, '422 422'],
    ['GET /topics/two/records?cursor=x', undefined, {}, '400 400'],
    ['GET /topics/two/records?offset=99', undefined, {}, '400 40002'],
    ['POST /topics/two', '{"records":[{}]}', { 'content-type': 'application/json' }, '415 415'],
    ['POST /topics/two/partitions/2', '{"records":[{}]}', { 'content-type': typeOf('json') }, '404 40402'],
    ['POST /consumers/g', { format: 'xml' }, {}, '422 422'],
    ['POST /consumers/g', { 'auto.offset.reset': 'first' }, {}, '422 42204'],
    ['GET /consumers/g/instances/missing/records', undefined, {}, '404 40403'],
    ['GET /v3/clusters/other/topics', undefined, {}, '404 404'],
  ])('%s with %j and %j fails with %s', async (line, body, headers, expected) => {
    expect(await rest.call(line, body, headers)).toBe(expected);
  });

  test.each([
    ['json', '', '422 422'],
    ['json', '{"records":[]}', '422 422'],
    ['json', '\ufeff{"records":[]}', '422 422'],
    ['json', '{"records":[{"value":1}],"other":1}', '422 422'],
    ['json', '{"records":[{"value":1},{"valeu":1}]}', '422 422'],
    ['json', '{"records":[{"value":1},]}', '400 400'],
    ['json', '{"records":[{"value":1}]', '400 400'],
    ['binary', '{"records":[{"value":"YQ=="},{"value":"a b"}]}', '400 400'],
    ['avro', '{"records":[{"key":1}]}', '422 42201'],
    ['avro', '{"records":[{"value":1}]}', '422 42202'],
    ['avro', '{"records":[{"value":1}],"value_schema":"{"}', '422 42205'],
    ['avro', '{"records":[{"value":1}],"value_schema_id":99}', '422 42207'],
    ['avro', '{"records":[{"value":1},{"value":"x"}],"value_schema":"\\"int\\""}', '400 400'],
  ] as const)('the %s body %s fails with %s and writes nothing', async (format, body, expected) => {
    expect(await produce('two', body, format)).toBe(expected);
    expect((await rest.call('GET /topics/two/records?timeout=0')).records).toEqual([]);
  });

  test('a record that is too large or has no partition fails alone', async () => {
    await createTopic('small', 1, [{ name: 'max.message.bytes', value: '200' }]);
    const records = [{ value: 1 }, { value: 'x'.repeat(200) }, { value: 2, partition: 1 }, { value: 3 }];
    const failed = { partition: null, offset: null, error_code: 50002, error: expect.any(String) };
    const written = (offset: number) => ({ partition: 0, offset, error_code: null, error: null });
    expect(await produce('small', { records })).toEqual({
      offsets: [written(0), failed, failed, written(1)],
      key_schema_id: null,
      value_schema_id: null,
    });
  });

  test('concurrent requests get distinct offsets, also after the topic was created again', async () => {
    for (let round = 0; round < 2; round++) {
      await createTopic('again');
      const replies = await Promise.all([0, 1, 2].map((value) => produceValues('again', value)));
      expect(replies.map(({ offsets }) => offsets[0].offset).sort()).toEqual([0, 1, 2]);
      expect(await rest.call(`DELETE ${v3}/topics/again`)).toBe(204);
    }
  });

  const long = '9007199254740993';
  test.each([
    ['binary', null, '"AP8="'],
    ['json', null, `{"b":${long},"1":0.10}`],
    [
      'avro',
      '{"type":"record","name":"A","fields":[{"name":"n","type":["null","long"]}]}',
      `{"n":{"long":${long}}}`,
    ],
    ['jsonschema', '{"type":"object","properties":{"n":{"type":"integer"}}}', `{"n":${long}}`],
    ['protobuf', 'syntax = "proto3"; message A { int64 n = 1; }', `{"n":"${long}"}`],
  ] as const)('a %s record returns as it was produced', async (format, schema, value) => {
    const extras = `"timestamp":1700000000000,"headers":[{"name":"h","value":"eA=="},{"name":"h","value":null}]`;
    const body = `{"value_schema":${JSON.stringify(schema)},"records":[{"value":${value},${extras}}]}`;
    expect(await produce(format, body, format)).toMatchObject({
      offsets: [{ offset: 0, error: null }],
      value_schema_id: schema && expect.any(Number),
    });
    const path = await createInstance(format, format, { format });
    const { headers, text } = await rest.send(`GET ${path}/records?timeout=30000&include=headers,timestamp`);
    expect(text).toBe(
      `[{"topic":"${format}","key":null,"value":${value},"partition":0,"offset":0,${extras}}]`,
    );
    expect(headers['content-type']).toBe(typeOf(format));
    await rest.call(`DELETE ${path}`);
  });
});

describe('costly records', () => {
  const numbers = Array.from({ length: 40_000 }, (_, at) => 100_000 + at);

  test.each([
    ['json', undefined, numbers],
    ['avro', '{"type":"array","items":"int"}', [...numbers, ...numbers]],
    ['jsonschema', wideSchema(), { p1: 'a' }],
  ] as const)('a %s record is converted on the thread in both directions', async (format, schema, value) => {
    const topic = `costly-${format}`;
    tasks.length = 0;
    expect(
      (await produce(topic, { value_schema: schema, records: [{ value }] }, format)).offsets[0].offset,
    ).toBe(0);
    const { records } = await rest.call(`GET /topics/${topic}/records?format=${format}&timeout=30000`);
    expect(JSON.stringify(records[0].value)).toBe(JSON.stringify(value));
    expect(tasks).toEqual(expect.arrayContaining(['encode', 'decode']));
  });

  test('an error from the thread names the field', async () => {
    const value = {
      type: 'JSONSCHEMA',
      schema: wideSchema(),
      subject_name_strategy: 'RECORD_NAME',
      data: { p1: 1 },
    };
    expect(await rest.call(`POST ${v3}/topics/costly/records`, { value })).toEqual({
      error_code: 400,
      message: 'value.data: field p1: expected string, found number',
    });
  });

  test('a read ends early when its memory is used up', async () => {
    await produceValues('held', ...[1, 2, 3].map((digit) => String(digit).repeat(100_000)));
    const small = await startRestServer(brokers[0]!, registry, {
      hasPeers: false,
      requestBytesMax: 1_600_000,
    });
    const values = async () =>
      (await small.call('GET /topics/held/records?format=json&timeout=30000')).records.map(
        ({ offset }: { offset: number }) => offset + 1,
      );
    expect([await values(), await values()]).toEqual([
      [1, 2],
      [1, 2],
    ]);
    await small.close();
  });
});

describe('consumer instances', () => {
  test('reads, commits and seeks, through a broker that does not own the instance', async () => {
    await createTopic('flow');
    await produce('flow', { records: [0, 1, 2].map((value) => ({ value, timestamp: 1000 * (value + 1) })) });
    const path = await createInstance('flow', 'flow', { name: 'a/b', 'auto.commit.enable': false });
    const partitions = [{ topic: 'flow', partition: 0 }];
    const at = (fields: object) => [{ ...partitions[0], ...fields }];
    const call = (line: string, body?: unknown) => other.call(line.replace(' ', ` ${path}`), body);
    const values = async (query?: string) => valuesOf(await read(path, query, other));
    expect(await other.call('POST /consumers/flow', { name: 'a/b' })).toBe('409 40902');
    expect(await call('GET /subscription')).toEqual({ topics: ['flow'] });
    expect(await call('POST /assignments', { partitions })).toBe('409 40903');
    expect(await other.call(`GET ${path}/records`, '', { accept: typeOf('avro') })).toBe('406 40601');
    expect(await read(path, 'max_bytes=1', other)).toEqual(at({ key: null, value: 0, offset: 0 }));
    expect(await call('GET /assignments')).toEqual({ partitions });
    expect(await call('POST /offsets')).toEqual([]);
    expect(await call('GET /offsets', { partitions })).toEqual({ offsets: at({ offset: 1, metadata: '' }) });
    expect(await values()).toEqual([1, 2]);
    await call('POST /offsets', { offsets: at({ offset: 1, metadata: 'm' }) });
    expect(await call('GET /offsets', { partitions })).toEqual({ offsets: at({ offset: 2, metadata: 'm' }) });
    expect(await call('GET /offsets', { partitions: [...partitions, ...partitions] })).toEqual({
      offsets: at({ offset: 2, metadata: 'm' }),
    });
    await call('POST /positions', { offsets: at({ offset: 2 }) });
    expect(await values()).toEqual([2]);
    await call('POST /positions/beginning', { partitions });
    expect(await values('limit=2')).toEqual([0, 1]);
    await call('POST /positions', { timestamps: at({ timestamp: '1970-01-01T00:00:02Z' }) });
    expect(await values()).toEqual([1, 2]);
    await call('POST /positions', { offsets: at({ offset: 99 }) });
    expect(await values()).toEqual([0, 1, 2]);
    await call('POST /positions/beginning', { partitions });
    await call('POST /positions/end', { partitions });
    expect(await values('timeout=1')).toEqual([]);
    expect(await call('POST /positions/end', { partitions: at({ partition: 1 }) })).toBe('409 40903');
    expect(await rest.call(`GET ${v3}/consumer-groups/flow/lag-summary`)).toMatchObject({ total_lag: 1 });
    expect(await call('DELETE ')).toBe(204);
    expect(await call('GET /records')).toBe('404 40403');
  });

  test('a second member takes over a partition, and no record is lost or repeated', async () => {
    await createTopic('shared', 2);
    const produceBoth = (value: number) =>
      produce('shared', { records: [0, 1].map((partition) => ({ partition, value })) });
    await produceBoth(1);
    const first = await createInstance('shared', 'shared');
    expect(valuesOf(await read(first))).toEqual([1, 1]);
    await produceBoth(2);
    const second = await createInstance('shared', 'shared', {}, other);
    const records = [...(await read(second)), ...(await read(first))];
    expect(records.map(({ partition, value }) => [partition, value]).sort()).toEqual([
      [0, 2],
      [1, 2],
    ]);
    await Promise.all([first, second].map((path) => rest.call(`DELETE ${path}`)));
    expect(await rest.call(`GET ${v3}/consumer-groups/shared`)).toMatchObject({ state: 'EMPTY' });
    expect(await rest.call(`GET ${v3}/consumer-groups/shared/lag-summary`)).toMatchObject({ total_lag: 0 });
  });

  test('a pattern subscribes to the topics that match', async () => {
    await produceValues('match-1', 1);
    const path = await createInstance('pattern', null);
    expect(await read(path)).toBe('409 40903');
    expect(await rest.call(`POST ${path}/subscription`, { topic_pattern: '(' })).toBe('400 400');
    await rest.call(`POST ${path}/subscription`, { topic_pattern: 'match-\\d' });
    expect(valuesOf(await read(path))).toEqual([1]);
    expect(await rest.call(`GET ${path}/subscription`)).toEqual({ topics: ['match-1'] });
    await rest.call(`DELETE ${path}`);
  });

  test('topic.metadata.refresh.interval.ms sets when a pattern finds new topics', async () => {
    const withInterval = (ms: number) => ({ 'topic.metadata.refresh.interval.ms': ms });
    expect(await rest.call('POST /consumers/eager', withInterval(99))).toBe('422 422');
    await createTopic('later-0');
    const lazy = await createInstance('lazy', null, withInterval(3_600_000));
    const eager = await createInstance('eager', null, withInterval(100));
    for (const path of [lazy, eager]) {
      await rest.call(`POST ${path}/subscription`, { topic_pattern: 'later-\\d' });
      await read(path, 'timeout=0');
    }
    await produceValues('later-1', 1);
    // The default interval is longer than this timeout.
    expect(valuesOf(await read(eager, 'timeout=4000'))).toEqual([1]);
    expect(await rest.call(`GET ${lazy}/subscription`)).toEqual({ topics: ['later-0'] });
    for (const path of [lazy, eager]) await rest.call(`DELETE ${path}`);
  });

  test('a record that cannot be decoded stops the reads after those before it', async () => {
    await produce('mixed', { records: ['1', 'x', '2'].map((text) => ({ value: base64(text) })) }, 'binary');
    const path = await createInstance('mixed', null);
    await rest.call(`POST ${path}/assignments`, { partitions: [{ topic: 'mixed', partition: 0 }] });
    expect(valuesOf(await read(path))).toEqual([1]);
    expect(await read(path)).toBe('408 40801');
    await rest.call(`POST ${path}/positions`, { offsets: [{ topic: 'mixed', partition: 0, offset: 2 }] });
    expect(valuesOf(await read(path))).toEqual([2]);
    await rest.call(`DELETE ${path}`);
  });

  test('an event stream through another broker delivers new records, and ends with its instance', async () => {
    await createTopic('live');
    const path = await createInstance('live', 'live');
    const received = await listen(other.open(`GET ${path}/records`, { accept: 'text/event-stream' }).end());
    await produceValues('live', 7);
    await received('data: {"topic":"live","key":null,"value":7,"partition":0,"offset":0}\n\n');
    const id = /^id: (.*)$/m.exec(await received('id: '))![1]!;
    await produceValues('live', 8);
    await received('"value":8');
    const headers = { accept: 'text/event-stream', 'last-event-id': id };
    const resumed = await listen(other.open(`GET ${path}/records`, headers).end());
    expect(await resumed('"value":8')).not.toContain('"value":7');
    await received('event: error\ndata: {"error_code":40903');
    await rest.call(`DELETE ${path}`);
    await resumed('event: error\ndata: {"error_code":40403');
  });

  test('instances and readers are limited, and an idle instance or a disconnect frees a place', async () => {
    const small = await startRestServer(brokers[0]!, registry, {
      hasPeers: false,
      consumersMax: 1,
      instanceTimeoutMs: 100,
    });
    await waitUntil('a second instance is rejected', async () => {
      const replies = await Promise.all([1, 2].map(() => small.send('POST /consumers/idle')));
      return (
        replies
          .map(({ status }) => status)
          .sort()
          .join() === '200,429'
      );
    });
    await waitUntil(
      'the instance expires',
      async () => (await small.send('POST /consumers/idle')).status === 200,
    );
    await produceValues('limited', 1);
    const stream = small.open('GET /topics/limited/records', { accept: 'text/event-stream' }).end();
    await listen(stream);
    expect(await small.call('GET /topics/limited/records')).toBe('429 429');
    stream.destroy();
    await waitUntil(
      'the reader is gone',
      async () => (await small.send('GET /topics/limited/records')).status === 200,
    );
    await small.close();
    expect(small.errors).toEqual([]);
  });
});

describe('reading without a group', () => {
  const page = (query: string) => rest.call(`GET /topics/paged/records?format=json&${query}`);
  beforeAll(async () => {
    // The timestamps are from 1970.
    await createTopic('paged', 2, [{ name: 'retention.ms', value: '-1' }]);
    await produce('paged', {
      records: [0, 1, 2, 3].map((value) => ({ value, partition: value % 2, timestamp: value })),
    });
  });

  test('cursors lead through all records once', async () => {
    const values: unknown[] = [];
    let query = 'count=1';
    for (let turn = 0; turn < 5; turn++) {
      const { cursor, records } = await page(`${query}&timeout=0`);
      values.push(...valuesOf(records));
      expect(records).toHaveLength(turn < 4 ? 1 : 0);
      query = `limit=1&cursor=${cursor}`;
    }
    expect(values.sort()).toEqual([0, 1, 2, 3]);
  });

  test.each([
    ['offset=-1', [2, 3]],
    ['offset=latest&timeout=0', []],
    ['timestamp=3', [3]],
    ['timestamp=1970-01-01T02:00:00.003%2B02:00', [3]],
    ['timestamp=1970-01-01T02:00:00.003+02:00', [3]],
  ])('%s starts at the values %j', async (query, expected) => {
    expect(valuesOf((await page(query)).records).sort()).toEqual(expected);
  });

  test.each([
    ['bomb', { value: Buffer.alloc(17 * 1024 * 1024) }, 'decompresses to more than 16777216 bytes'],
    ['headers', { headers: Array(10_001).fill({ key: '', value: null }) }, 'more than 10000 headers'],
  ])('a %s record beyond the limits fails the read after those before it', async (topic, fields, reason) => {
    await produceValues(topic, 1);
    const cluster = clientFor(brokers[0]!, brokerCaller, { clientId: 'test', timeoutMs: 20_000 });
    const options = {
      topic,
      acks: -1,
      compression: CompressionCode.gzip,
      partition: 0,
      allowAutoTopicCreation: false,
    } as const;
    const producer = new Producer(cluster, options);
    await producer.start();
    await producer.write([{ key: null, value: null, timestamp: 0, ...fields }]);
    await cluster.close();
    const { cursor, records } = await rest.call(`GET /topics/${topic}/records?format=json`);
    expect(valuesOf(records)).toEqual([1]);
    const { text } = await rest.send(`GET /topics/${topic}/records?cursor=${cursor}`);
    expect(JSON.parse(text)).toEqual({
      error_code: 40801,
      message: expect.stringContaining(`${reason}; the next offset is 2`),
    });
  });

  test("a partition is read as a bare list by a client that accepts a format's media type, as in Redpanda", async () => {
    const line = 'GET /topics/paged/partitions/1/records?offset=1&max_bytes=1024&timeout=30000';
    expect(await rest.call(line, '', { accept: typeOf('json') })).toMatchObject([{ value: 3, offset: 1 }]);
  });

  test('an event stream continues after Last-Event-ID', async () => {
    const headers = { accept: 'text/event-stream', 'last-event-id': '0:1' };
    const request = rest.open('GET /topics/paged/partitions/0/records?format=string', headers).end();
    const received = await listen(request);
    await produceValues('paged/partitions/0', 4);
    const lines = (await received('"offset":2')).match(/^id: .*|"value":"\d"/gm);
    expect(lines).toEqual(['id: 0:1', 'id: 0:2', '"value":"2"', 'id: 0:3', '"value":"4"']);
    request.destroy();
  });
});

describe('v3', () => {
  test('every link leads to a resource of the same URL', async () => {
    await produceValues('linked', 1);
    const path = await createInstance('linked', 'linked');
    await read(path);
    await rest.call(`POST ${path}/offsets`);
    const kinds = new Set<string>();
    const urls = new Set([`${rest.url}/v3/clusters`]);
    for (const url of urls) {
      const { status, text } = await rest.send(`GET ${url.slice(rest.url.length)}`);
      if (/\d\/reassignment$/.test(url)) continue;
      const { data, kind, metadata } = JSON.parse(text);
      expect([status, metadata?.self]).toEqual([200, url]);
      kinds.add(kind);
      const items = data?.filter(
        (item: object) => !/Topic|Group/.test(kind) || JSON.stringify(item).includes('linked'),
      );
      const links = JSON.stringify(items?.slice(0, 1) ?? JSON.parse(text)).match(/http:[^"]*/g) ?? [];
      for (const link of links) if (!/topics\/(?!linked|-)/.test(link)) urls.add(link);
    }
    expect([...kinds]).toEqual(
      expect.arrayContaining(['KafkaConsumerLag', 'KafkaReplica', 'KafkaTopicConfig']),
    );
    await rest.call(`DELETE ${path}`);
  });

  test('creates, grows and configures a topic', async () => {
    const topic = `${v3}/topics/admin`;
    const body = { topic_name: 'admin', replicas_assignments: { 0: [2, 1] } };
    expect((await rest.send(`POST ${v3}/topics`, { ...body, validate_only: true })).status).toBe(200);
    expect(await rest.call(`POST ${v3}/topics`, body)).toMatchObject({
      partitions_count: 1,
      replication_factor: 2,
    });
    expect(await rest.call(`POST ${v3}/topics`, body)).toBe('400 40002');
    expect(await rest.call(`POST ${v3}/topics`, { topic_name: 'a b' })).toBe('422 42206');
    expect(await rest.call(`PATCH ${topic}`, { partitions_count: 2 })).toMatchObject({ partitions_count: 2 });
    const setting = `${topic}/configs/retention.ms`;
    const becomes = (fields: object) =>
      waitUntil(
        'the setting',
        async () => expect(await rest.call(`GET ${setting}`)).toMatchObject(fields) ?? true,
      );
    expect(await rest.call(`PUT ${setting}`, { value: '5000' })).toBe(204);
    await becomes({ value: '5000', source: 'DYNAMIC_TOPIC_CONFIG' });
    expect(await rest.call(`PUT ${setting}`, { value: 'x' })).toBe('400 40002');
    await rest.call(`POST ${topic}/configs:alter`, { data: [{ name: 'retention.ms', operation: 'DELETE' }] });
    await becomes({ is_default: true });
    expect(await rest.call(`DELETE ${topic}/configs/nothing`)).toBe('404 404');
  });

  test('lists the settings of all topics and brokers, and the offsets of a partition', async () => {
    await createTopic('listed', 1, [{ name: 'retention.ms', value: '86400001' }]);
    await produceValues('listed', 1);
    const { data, kind } = await rest.call(`GET ${v3}/topics/-/configs`);
    expect(kind).toBe('KafkaTopicConfigList');
    expect(data).toContainEqual(await rest.call(`GET ${v3}/topics/listed/configs/retention.ms`));
    const ofBrokers: { broker_id: number }[] = (await rest.call(`GET ${v3}/brokers/-/configs`)).data;
    expect([...new Set(ofBrokers.map((config) => config.broker_id))]).toEqual([1, 2]);
    expect(await rest.call(`GET ${v3}/brokers/-/configs`, '', { user: 'eve' })).toBe('403 40301');
    const offset = `GET ${v3}/topics/listed/partitions/0/offset`;
    expect(await rest.call(offset)).toMatchObject({ earliest_offset: 0, latest_offset: 1 });
    expect(await rest.call(`${offset}?offset_type=latest`)).toBe('400 400');
  });

  test('a stream gets a result for each record while it is open', async () => {
    const request = rest.open(`POST ${v3}/topics/stream/records`);
    request.write(
      '{"timestamp":"2024-01-02T03:04:05Z","value":{"type":"AVRO","schema":"\\"int\\"","data":1}}{"val',
    );
    const received = await listen(request);
    await received('\r\n');
    request.end(
      'ue":{"data":2}}\n{"value":{"data":"x"}}{"partition_id":5}{"a":}{"key":{"type":"STRING","data":"é"}} x',
    );
    const results = (await received('sequence'))
      .trim()
      .split('\r\n')
      .map((line) => JSON.parse(line));
    expect(results.map((result) => result.offset ?? result.error_code)).toEqual([
      0, 1, 400, 40402, 400, 2, 400,
    ]);
    expect(results[0]).toEqual({
      error_code: 200,
      cluster_id: brokers[0]!.clusterId,
      topic_name: 'stream',
      partition_id: 0,
      offset: 0,
      timestamp: '2024-01-02T03:04:05Z',
      value: {
        type: 'AVRO',
        subject: 'stream-value',
        schema_id: expect.any(Number),
        schema_version: 1,
        size: 6,
      },
    });
    expect(results[5].key).toEqual({ type: 'STRING', size: 2 });
  });

  test('a batch reports successes and failures by id', async () => {
    const line = `POST ${v3}/topics/batch/records:batch`;
    const entries = ['YQ==', '!'].map((data, index) => ({
      id: `e${index}`,
      value: { type: 'BINARY', data },
    }));
    const { status, text } = await rest.send(line, { entries });
    expect([status, JSON.parse(text)]).toMatchObject([
      207,
      { successes: [{ id: 'e0', offset: 0 }], failures: [{ id: 'e1', error_code: 400 }] },
    ]);
    expect(await rest.call(line, { entries: [entries[0], entries[0]] })).toBe('422 42208');
  });
});

test('a request has the permissions of its principal, who cannot reach the instances of others', async () => {
  const bob = { user: 'bob' };
  const namesBob = expect.stringContaining('(principal User:bob)');
  await produce('guarded', { records: [{ value: 1 }], value_schema: '"int"' }, 'avro');
  const path = await createInstance('guarded', 'guarded');
  const attempt = () => produce('guarded', { records: [{ value: 2 }] }, 'json', 'bob');
  expect(await rest.call('GET /topics', '', bob)).toEqual([]);
  expect((await attempt()).offsets).toMatchObject([{ error_code: 40301, error: namesBob }]);
  expect((await rest.send('GET /topics/guarded', '', bob)).text).toEqual(namesBob);
  expect(await rest.call('GET /topics/guarded/records', '', bob)).toBe('403 40301');
  for (const server of [rest, other]) expect(await server.call(`DELETE ${path}`, '', bob)).toBe('404 40403');
  const acl = {
    resource_type: 'TOPIC',
    resource_name: 'guarded',
    pattern_type: 'LITERAL',
    principal: 'User:bob',
    host: '*',
    operation: 'WRITE',
    permission: 'ALLOW',
  };
  expect(await rest.call(`POST ${v3}/acls`, acl, bob)).toBe('403 40301');
  expect(await rest.call(`POST ${v3}/acls`, acl)).toBe(201);
  await waitUntil('the ACL applies', async () => (await attempt()).offsets[0].offset === 1);
  expect(await rest.call('GET /topics/guarded/records', '', { ...bob, accept: 'text/event-stream' })).toBe(
    '403 40301',
  );
  const described = await rest.call(`GET ${v3}/topics/guarded?include_authorized_operations=true`, '', bob);
  expect(described.authorized_operations).toEqual(['WRITE', 'DESCRIBE']);
  const value = { type: 'AVRO', subject: 'secret', schema: '"int"', data: 1 };
  expect(await rest.call(`POST ${v3}/topics/guarded/records`, { value }, bob)).toMatchObject({
    error_code: 40301,
    message: namesBob,
  });
  expect((await rest.call(`GET ${v3}/acls?principal=User:bob`)).data).toMatchObject([acl]);
  expect(await rest.call(`DELETE ${v3}/acls`)).toBe('400 400');
  expect((await rest.call(`DELETE ${v3}/acls?${new URLSearchParams(acl)}`)).data).toMatchObject([acl]);
  expect(await rest.call(`DELETE ${path}`)).toBe(204);
});

test('reads skip aborted records and stop at an open transaction by default', async () => {
  await createTopic('isolated');
  const cluster = clientFor(brokers[0]!, brokerCaller, { clientId: 'test', timeoutMs: 20_000 });
  // Each session aborts the open transaction of the one before.
  const write = async (value: string): Promise<TransactionSession> => {
    const transaction = await TransactionSession.open(cluster, 'isolated', 60_000);
    const options = { topic: 'isolated', acks: -1, partition: 0, allowAutoTopicCreation: false } as const;
    const producer = new Producer(cluster, { ...options, compression: CompressionCode.none, transaction });
    await producer.start();
    await producer.write([{ key: null, value: Buffer.from(`"${value}"`), timestamp: Date.now() }]);
    return transaction;
  };
  await write('aborted');
  await (await write('committed')).commit();
  await write('open');
  await cluster.close();
  const values = async (level: string) =>
    valuesOf(
      (await rest.call(`GET /topics/isolated/records?format=json&timeout=30000&isolation_level=${level}`))
        .records,
    );
  expect(await values('read_uncommitted')).toEqual(['aborted', 'committed', 'open']);
  expect(await values('read_committed')).toEqual(['committed']);
  expect(valuesOf((await rest.call('GET /topics/isolated/records?format=json')).records)).toEqual([
    'committed',
  ]);
  const path = await createInstance('isolated', 'isolated');
  expect(valuesOf(await read(path))).toEqual(['committed']);
  await rest.call(`DELETE ${path}`);
});

test("a principal's produce quota holds back its requests, and not those of others", async () => {
  await createTopic('metered');
  const cluster = clientFor(brokers[0]!, brokerCaller, { clientId: 'test', timeoutMs: 20_000 });
  await alterQuotas(cluster, [{ type: 'user', name: 'limited' }], [['producer_byte_rate', 1]]);
  await cluster.close();
  const own = await startRestServer(brokers[0]!, registry, { hasPeers: false, brokerTimeoutMs: 60_000 });
  const send = (user: string) =>
    own.call(
      'POST /topics/metered',
      { records: [{ value: 'x'.repeat(1000) }] },
      { 'content-type': typeOf('json'), user },
    );
  // The quota may not have reached the leader yet, and the request that exceeds it is still answered.
  await waitUntil('a request is overtaken by ten later ones', async () => {
    let isPending = true;
    const settle = (): void => {
      isPending = false;
    };
    send('limited').then(settle, settle);
    for (let count = 0; count < 10; count++) expect((await send('admin')).offsets[0].error).toBeNull();
    return isPending;
  });
  await own.close();
});
