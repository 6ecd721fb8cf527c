import { Kafka, logLevel } from 'kafkajs';
import { commitOffsets } from '../../../../../src/client/admin/groups';
import { Cluster, parseBootstrap } from '../../../../../src/client/cluster';
import { Broker, type BrokerOptions } from '../../../../../src/embedded';
import type { RecordsRequest, SearchRequest } from '../../../../../src/services/console/server/api';
import { alice, authorizerSettings, bob } from '../../../../support/acls';
import { ConsoleClient } from '../../../../support/console-client';
import { waitUntil } from '../../../../support/wait';

const brokers: Broker[] = [];
afterAll(() => Promise.all(brokers.map((one) => one.stop())));

async function start(options: BrokerOptions = {}): Promise<[Broker, ConsoleClient]> {
  const started = await Broker.start({ adminPort: 0, ...options });
  brokers.push(started);
  return [started, new ConsoleClient(started.adminPort!)];
}

const kafkaOf = ({ bootstrapServers }: Broker, more: object = {}): Kafka =>
  new Kafka({ brokers: bootstrapServers.split(','), clientId: 'shop', logLevel: logLevel.NOTHING, ...more });

async function write(
  api: ConsoleClient,
  topic: string,
  records: readonly object[],
  options = {},
): Promise<void> {
  await api.call('topic/create', { topic, ...options });
  await api.call('produce', { topic, lines: records.map((one) => JSON.stringify(one)).join('\n') });
}

describe('a broker without security', () => {
  let broker: Broker;
  let api: ConsoleClient;
  const numbers = Array.from({ length: 900 }, (_, at) => at);

  beforeAll(async () => {
    [broker, api] = await start({ testControls: true, config: { 'registry.port': '0' } });
    const timestamp = Date.now();
    const records = numbers.map((n) => ({
      partition: n % 3,
      key: `${n}`,
      value: { n, pad: 'x'.repeat(n * 5) },
      timestamp: timestamp + n,
    }));
    await write(api, 'numbers', records, { partitions: 3 });
  });

  async function allKeys(request: RecordsRequest): Promise<number[]> {
    const keys: number[] = [];
    for (
      let page = await api.call('records', request);
      ;
      page = await api.call('records', { ...request, cursor: page.next })
    ) {
      keys.push(...page.records.map(({ key }) => Number(key!.text)));
      if (page.next === null) return keys;
    }
  }

  async function found(request: SearchRequest): Promise<string[]> {
    const lines = await api.stream('search', request);
    const keys = lines.flatMap(({ records }) => records.map(({ key }) => key!.text));
    const { next } = lines.at(-1)!.progress;
    return next === undefined ? keys : [...keys, ...(await found({ ...request, cursor: next }))];
  }

  async function register(subject: string, schema: object): Promise<void> {
    const response = await fetch(`${broker.registryUrl}/subjects/${subject}/versions`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(schema),
    });
    expect(await response.json()).toEqual(expect.objectContaining({ id: expect.any(Number) }));
  }

  test('serves the page to browsers under a strict policy, and the list of paths to others', async () => {
    const page = await api.send('/', undefined, { accept: 'text/html' });
    expect(page.text).toContain('<html');
    expect(page.headers['content-security-policy']).toContain("default-src 'none'");
    expect((await api.send('/', undefined)).text).toContain('/metrics');
    const caching = async (file: string) =>
      (await api.send(`/console/${file}`, undefined)).headers['cache-control'];
    expect([await caching('console.js'), await caching('icon.svg')]).toEqual(['no-store', 'max-age=86400']);
  });

  test.each([
    [{ host: 'rebound.example' }, 'admin.allowed.hosts'],
    [{ host: 'printer.local' }, 'admin.allowed.hosts'],
    [{ origin: 'http://localhost:1' }, 'other origins'],
    [{ 'x-forwarded-host': 'rebound.example', origin: 'http://rebound.example' }, 'X-Forwarded-Host'],
    [{ origin: 'null' }, 'other origins'],
    [{ 'sec-fetch-site': 'same-site' }, 'other origins'],
    [{ 'x-pyralog-console': undefined }, 'is missing'],
  ])('rejects a request with %j', async (headers, message) => {
    expect(await api.send('/console/api/topics', {}, headers)).toMatchObject({
      status: 403,
      text: expect.stringContaining(message),
    });
  });

  test('pages merge the partitions by time, in both directions and without gaps', async () => {
    expect(await allKeys({ topic: 'numbers', limit: 170 })).toEqual(numbers.toReversed());
    expect(await allKeys({ topic: 'numbers', limit: 170, order: 'oldest' })).toEqual(numbers);
    expect(await allKeys({ topic: 'numbers', partitions: [1], position: '1' })).toEqual([4, 1]);
    for (const position of ['@Dec 26', '@2026-02-30', '1800000000000'])
      await expect(api.call('records', { topic: 'numbers', position })).rejects.toThrow('invalid');
    const [{ value } = {}] = (await api.call('records', { topic: 'numbers', limit: 1 })).records;
    expect([value!.format, value!.text.length, value!.isTruncated]).toEqual(['json', 1_000, true]);
  });

  test('a search continues from its cursor and finds each match once', async () => {
    const keys = await found({ query: 'value.n>=880', topics: [], limit: 6 });
    expect(keys.map(Number).sort()).toEqual(numbers.slice(880));
    expect(await found({ query: 'key:7', topics: ['numbers'] })).toEqual(['7']);
    const lines = await api.stream('search', { query: 'pad', topics: ['numbers'], limit: 6 });
    const first = lines.flatMap(({ records }) => records.map(({ key }) => Number(key!.text)));
    expect(first.sort()).toEqual(numbers.slice(-6));
    expect(lines.at(-1)!.progress.scannedRecords).toBe(6);
  });

  test('a search and a download that reuse their buffer return every record intact', async () => {
    const values = numbers.slice(0, 60).map((n) => `${n} `.repeat(20_000));
    await api.call('topic/create', { topic: 'wide' });
    for (const text of values)
      await api.call('produce', { topic: 'wide', key: null, value: { text }, headers: [] });
    const downloaded = (await api.stream('download', { topic: 'wide' })) as { value: string }[];
    expect(downloaded.map(({ value }, at) => value === values[at])).toEqual(values.map(() => true));
    const rows = (await api.stream('search', { query: '" "', topics: ['wide'] })).flatMap(
      ({ records }) => records,
    );
    expect(rows.map(({ value }) => value!.text)).toEqual(values.map((one) => one.slice(0, 1_000)).reverse());
  });

  test('the live view sends what follows its cursor, and a download can be uploaded again', async () => {
    await write(api, 'live', [{ value: 'old' }]);
    const { tailCursor } = await api.call('records', { topic: 'live' });
    await api.call('produce', {
      topic: 'live',
      key: { base64: '/w==' },
      value: { text: '' },
      headers: [{ name: 'h', value: null }],
    });
    const [line] = await api.stream('tail', { topic: 'live', cursor: tailCursor }, (text) =>
      text.endsWith('}\n'),
    );
    expect(line!.records).toMatchObject([
      { offset: 1, key: { format: 'binary', text: 'ff' }, value: { sizeBytes: 0 } },
    ]);
    const lines = (await api.stream('download', { topic: 'live' })) as object[];
    await write(api, 'copy', lines);
    expect(await api.stream('download', { topic: 'copy' })).toEqual(
      lines.map((one) => ({ ...one, topic: 'copy' })),
    );
  });

  test('large records are shown in part and not downloaded, and large requests are rejected', async () => {
    await api.call('topic/create', { topic: 'large' });
    const value = 'x'.repeat(100_000);
    const producer = kafkaOf(broker).producer();
    await producer.connect();
    const headers = [{ a: 'b', ['n'.repeat(5_000_000)]: 'c' }, { h: Array(30).fill(value) }];
    for (const one of headers)
      await producer.send({ topic: 'large', compression: 1, messages: [{ value, headers: one }] });
    await producer.disconnect();
    const counts = async (offset: number): Promise<number[]> => {
      const record = await api.call('record', { topic: 'large', partition: 0, offset });
      return [record.headers.length, record.headerCount];
    };
    // More than there are slots for large batches, so each request must have released its own.
    for (let round = 0; round < 5; round++) expect(await counts(0)).toEqual([1, 2]);
    expect(await counts(1)).toEqual([20, 30]);
    await expect(api.stream('download', { topic: 'large' })).rejects.toThrow('limit of 4194304 bytes');
    await expect(api.call('topic', { topic: value.repeat(3) })).rejects.toThrow('limit of 262144 bytes');
    const many = Array(10_001).fill({ name: 'h', value: null });
    await expect(
      api.call('produce', { topic: 'large', key: null, value: null, headers: many }),
    ).rejects.toThrow('more than 10000');
  });

  test('uploads, downloads, cursors and lists of open records have limits', async () => {
    const headers = Array(10_001).fill({ name: 'h', value: null });
    await write(api, 'limits', [{ value: 'x' }]);
    await expect(
      api.call('produce', { topic: 'limits', lines: JSON.stringify({ headers }) }),
    ).rejects.toThrow('line 1: there are more than 10000 headers');
    const producer = kafkaOf(broker).producer();
    await producer.connect();
    await producer.send({
      topic: 'limits',
      messages: [{ value: 'x', headers: { h: Array(10_001).fill('') } }],
    });
    await producer.disconnect();
    await expect(api.stream('download', { topic: 'limits' })).rejects.toThrow(
      'offset 1 has more than 10000 headers',
    );
    const cursor = `[0,[]${' '.repeat(300_000)}]`;
    expect((await api.call('records', { topic: 'limits', cursor })).records).toEqual([]);
    const records = Array(5_001).fill({ topic: 'limits', partition: 0, offset: 0, producerId: 0 });
    await expect(api.call('outcomes', { records })).rejects.toThrow('more than 5000');
  });

  test('a search says how it read its terms, and which texts it did not read in full', async () => {
    // A text without the word would be ruled out in full, before the expression runs.
    await write(api, 'long', [{ value: `${'x'.repeat(900_000)}needle` }]);
    const lines = await api.stream('search', { query: '/needle/ -key:7', topics: ['long'] });
    expect(lines[0]!.meanings).toHaveLength(2);
    expect(lines.at(-1)!.progress.problems).toEqual([expect.stringContaining('not searched in full')]);
    const paused = await api.stream('search', { query: 'pad', topics: ['numbers'], limit: 1 });
    expect(paused.at(-1)!.progress).toMatchObject({ end: 'limit', waitingPartitions: 2 });
  });

  test('a live view ends when its topic has been replaced, even by a longer one', async () => {
    await write(api, 'replaced', [{ value: 'old' }]);
    const { tailCursor: cursor } = await api.call('records', { topic: 'replaced' });
    await api.call('topic/delete', { topic: 'replaced' });
    await write(api, 'replaced', [{ value: 'new' }, { value: 'new' }]);
    await expect(api.stream('tail', { topic: 'replaced', cursor })).rejects.toThrow('conflict');
  });

  test('markers and aborted records appear only on request, and are no lag', async () => {
    await api.call('topic/create', { topic: 'paid' });
    const producer = kafkaOf(broker).producer({
      transactionalId: 'pay',
      idempotent: true,
      retry: { initialRetryTime: 10, retries: 20 },
    });
    await producer.connect();
    for (const end of ['commit', 'abort'] as const) {
      const transaction = await producer.transaction();
      await transaction.send({ topic: 'paid', compression: 1, messages: [{ value: end }] });
      await transaction[end]();
    }
    await producer.disconnect();
    const kinds = async (showHidden: boolean) =>
      (await api.call('records', { topic: 'paid', showHidden })).records.map(({ kind }) => kind);
    await waitUntil('both markers', async () => (await kinds(true)).length === 4);
    expect([await kinds(true), await kinds(false)]).toEqual([
      ['abort', 'aborted', 'commit', 'record'],
      ['record'],
    ]);

    const cluster = new Cluster({
      bootstrap: parseBootstrap(broker.bootstrapServers)!,
      clientId: 'test',
      timeoutMs: 30_000,
    });
    await commitOffsets(cluster, 'billing', [{ topic: 'paid', partition: 0, offset: 1 }]).finally(() =>
      cluster.close(),
    );
    expect((await api.call('groups', {})).groups).toMatchObject([{ group: 'billing', lag: 0, lagMs: 0 }]);
    const reset = { group: 'billing', to: 'start' };
    expect((await api.call('group/reset', { ...reset, execute: false })).partitions).toMatchObject([
      { from: 1, to: 0 },
    ]);
    expect((await api.call('group', { group: 'billing' })).partitions).toMatchObject([
      { lag: 0, note: expect.stringContaining('markers') },
    ]);
    await api.call('group/reset', { ...reset, execute: true });
    expect(await api.call('group', { group: 'billing' })).toMatchObject({
      lag: 4,
      partitions: [{ nextOffset: 0, lagMs: expect.any(Number) }],
      timeline: [{ kind: 'console-change', principal: 'User:ANONYMOUS' }],
    });
    expect((await api.call('topic', { topic: 'paid' })).writers).toMatchObject([{ clientId: 'shop' }]);
  });

  test('behind an open transaction, finished ones have their outcome, and open ones get theirs later', async () => {
    await api.call('topic/create', { topic: 'mixed' });
    const begin = async (transactionalId: string, sizeBytes: number) => {
      const retry = { initialRetryTime: 10, retries: 20 };
      const producer = kafkaOf(broker).producer({ transactionalId, idempotent: true, retry });
      await producer.connect();
      const transaction = await producer.transaction();
      await transaction.send({ topic: 'mixed', messages: [{ value: 'x'.repeat(sizeBytes) }] });
      return (end: 'commit' | 'abort') => transaction[end]().then(() => producer.disconnect());
    };
    // The markers are too far from the records to be in the same response.
    const [hanging, committed, aborted] = [
      await begin('a', 1),
      await begin('b', 600_000),
      await begin('c', 600_000),
    ];
    await committed('commit');
    await aborted('abort');
    const address = (offset: number) => ({ topic: 'mixed', partition: 0, offset });
    await waitUntil('both markers', () => api.call('record', address(4)).catch(() => null));
    const records = await Promise.all([0, 1, 2].map((offset) => api.call('record', address(offset))));
    expect(records.map(({ kind }) => kind)).toEqual(['open', 'record', 'aborted']);
    expect(await api.stream('download', { topic: 'mixed' })).toMatchObject([{ offset: 1 }]);
    const outcome = async () =>
      (await api.call('outcomes', { records: [{ ...address(0), producerId: records[0]!.producerId! }] }))
        .outcomes[0];
    expect(await outcome()).toBe('open');
    await hanging('abort');
    await waitUntil('the abort', async () => (await outcome()) === 'aborted');
  });

  test('a compacted topic is paged and searched across the holes in and between its batches', async () => {
    const keyed = (from: number, to: number, step: number) =>
      numbers.slice(from, to).flatMap((n) => (n % step === 0 ? { key: `${n}`, value: `v${step}` } : []));
    const configs = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0', 'segment.ms': '1000' };
    await write(api, 'table', keyed(0, 300, 1), { configs });
    await api.call('produce', {
      topic: 'table',
      lines: keyed(0, 300, 2)
        .map((one) => JSON.stringify(one))
        .join('\n'),
    });
    await api.call('test', { command: 'compact', args: { topic: 'table' } });
    const kept = [1, 0].flatMap((rest) => numbers.slice(0, 300).filter((n) => n % 2 === rest));
    expect(await allKeys({ topic: 'table', limit: 70, order: 'oldest' })).toEqual(kept);
    expect(await allKeys({ topic: 'table', limit: 70 })).toEqual(kept.toReversed());
    expect(await found({ query: 'key:8', topics: ['table'] })).toEqual(['8']);
    expect((await api.call('records', { topic: 'table', position: '8', limit: 1 })).records).toMatchObject([
      { offset: 7 },
    ]);
    await expect(api.call('record', { topic: 'table', partition: 0, offset: 8 })).rejects.toThrow(
      'not-found',
    );
    expect((await api.call('topics', {})).topics).toContainEqual(
      expect.objectContaining({ topic: 'table', isCompacted: true, offsetSpan: 450 }),
    );
  });

  test('pages lose no record if timestamps are out of order, and an upload fits a topic with fewer partitions', async () => {
    const timestamp = Date.now() - 60_000;
    const records = numbers
      .slice(0, 60)
      .map((n) => ({ partition: n % 3, key: `${n}`, timestamp: timestamp + ((n * 37) % 60) }));
    await write(api, 'shuffled', records, { partitions: 3 });
    await write(api, 'narrow', records, { partitions: 1 });
    for (const topic of ['shuffled', 'narrow'])
      expect((await allKeys({ topic, limit: 7 })).sort((left, right) => left - right)).toEqual(
        numbers.slice(0, 60),
      );
    expect(await allKeys({ topic: 'narrow', order: 'oldest', position: '-2' })).toEqual([58, 59]);
    const lines = '{"value":"x"}\n'.repeat(1_001);
    expect((await api.call('produce', { topic: 'narrow', lines })).count).toBe(1_001);
  });

  test('a live view continues where a search began, and counts the offsets that it skips', async () => {
    await write(api, 'busy', [{ value: 'old' }]);
    const [{ tailCursor } = {}] = await api.stream('search', { query: 'new', topics: ['busy'] });
    await api.call('produce', { topic: 'busy', lines: '{"value":"new"}\n'.repeat(230) });
    const [line] = await api.stream('tail', { topic: 'busy', query: 'new', cursor: tailCursor! }, (text) =>
      text.endsWith('}\n'),
    );
    expect([line!.records.length, line!.skipped]).toEqual([200, 30]);
  });

  test("the history of a key compares a change without `before` with the key's previous record", async () => {
    const change = (op: string, id: number, state: string) => ({
      key: { id },
      value: { op, source: { table: 'orders' }, before: null, after: { state } },
    });
    await write(api, 'changes', [change('c', 1, 'new'), change('c', 2, 'other'), change('u', 1, 'paid')]);
    const lines = await api.stream('history', { topic: 'changes', partition: 0, offset: 0 });
    expect(lines.flatMap(({ records }) => records)).toMatchObject([
      {
        offset: 2,
        change: { comparedWith: 'previous-record', fields: [{ before: '"new"', after: '"paid"' }] },
      },
      { offset: 0, change: { operation: 'create' } },
    ]);
    expect((await api.call('records', { topic: 'changes', limit: 1 })).records).toMatchObject([
      { change: { comparedWith: 'previous-record', fields: [{ before: '"new"', after: '"paid"' }] } },
    ]);
  });

  test('records with a schema are encoded, decoded and searched with exact numbers', async () => {
    const schema = JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'long' }] });
    await register('avro-value', { schema });
    await api.call('topic/create', { topic: 'avro' });
    const text = '{"id":9007199254740993}';
    await api.call('produce', {
      topic: 'avro',
      key: { text: 'k' },
      value: { text, schema: { subject: 'avro-value' } },
      headers: [],
    });
    expect((await api.call('record', { topic: 'avro', partition: 0, offset: 0 })).value).toMatchObject({
      format: 'avro',
      text,
    });
    expect(await found({ query: 'value.id:9007199254740993', topics: ['avro'] })).toEqual(['k']);
    expect(await api.call('outline', { topic: '_schemas' })).toMatchObject({ isInternal: true });
    expect((await api.call('topics', {})).topics).toContainEqual(
      expect.objectContaining({ topic: '_schemas', isInternal: true }),
    );
    expect(await found({ query: 'avro-value', topics: [] })).toEqual([]);
    expect((await api.call('subjects', {})).subjects).toMatchObject([
      { subject: 'avro-value', compatibility: 'BACKWARD' },
    ]);
    expect((await api.call('subject', { subject: 'avro-value' })).versions[0]!.schema).toBe(
      JSON.stringify(JSON.parse(schema), null, 2),
    );
  });

  test('an edited Protobuf record keeps its message, and its header names the new schema', async () => {
    const schema =
      'syntax = "proto3"; package shop; message Item { int32 id = 1; } message Order { int32 id = 1; }';
    await register('proto-value', { schemaType: 'PROTOBUF', schema });
    await api.call('topic/create', { topic: 'proto' });
    const send = (message: string) =>
      api.call('produce', {
        topic: 'proto',
        key: null,
        value: { text: '{"id":7}', schema: { subject: 'proto-value', message } },
        headers: [{ name: '__value_schema_id', value: { base64: 'AAAAAAE=' } }],
      });
    await send('Order');
    expect(await api.call('record', { topic: 'proto', partition: 0, offset: 0 })).toMatchObject({
      value: { message: 'shop.Order', text: '{"id":7}', framing: 'confluent-header' },
      headers: [{ name: '__value_schema_id' }],
    });
    await expect(send('Bill')).rejects.toThrow('expected one of shop.Item, shop.Order');
  });

  test('a change event in Avro shows dates and decimals by their Connect names', async () => {
    const record = (name: string, fields: Record<string, unknown>, more = {}) => ({
      type: 'record',
      name,
      fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
      ...more,
    });
    const decimal = { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 };
    const row = record('Value', {
      day: ['null', { type: 'int', 'connect.name': 'io.debezium.time.Date' }],
      price: { ...decimal, 'connect.name': 'org.apache.kafka.connect.data.Decimal' },
      rate: record(
        'Scaled',
        { scale: 'int', value: 'bytes' },
        { 'connect.name': 'io.debezium.data.VariableScaleDecimal' },
      ),
    });
    const source = record('Source', { table: 'string' });
    const envelope = record('Envelope', {
      before: ['null', row],
      after: ['null', 'Value'],
      source,
      op: 'string',
    });
    await register('cdc-value', { schema: JSON.stringify(envelope) });
    await api.call('topic/create', { topic: 'cdc' });
    const after = { day: '1970-01-02', price: '12.50', rate: 1.234 };
    const text = JSON.stringify({ before: null, after, source: { table: 'orders' }, op: 'c' });
    await api.call('produce', {
      topic: 'cdc',
      key: { text: 'k' },
      value: { text, schema: { subject: 'cdc-value' } },
      headers: [],
    });
    const { change, value } = await api.call('record', { topic: 'cdc', partition: 0, offset: 0 });
    // Day 1, the unscaled 1250, and 1234 with the scale 3.
    expect(Buffer.from(value!.base64!, 'base64').toString('hex')).toContain('02020404e2060404d2');
    expect(change!.fields.map((field) => field.after)).toEqual(['"1970-01-02"', '"12.50"', '1.234']);
    expect(await found({ query: 'value.after.price:12.5', topics: ['cdc'] })).toEqual(['k']);
  });

  test('rejected records appear with their limit, and a fault does not hit the console', async () => {
    await api.call('topic/create', { topic: 'small', configs: { 'max.message.bytes': '100' } });
    const producer = kafkaOf(broker).producer();
    await producer.connect();
    await expect(producer.send({ topic: 'small', messages: [{ value: 'x'.repeat(200) }] })).rejects.toThrow();
    await producer.disconnect();
    await api.call('test', { command: 'fault', args: { error: 'UNKNOWN_SERVER_ERROR' } });
    expect((await api.call('overview', {})).problems).toContainEqual(
      expect.objectContaining({
        clientId: 'shop',
        message: expect.stringContaining('max.message.bytes is 100'),
      }),
    );
    const { requests } = (await api.call('clients', {})).clients.find(({ clientId }) => clientId === 'shop')!;
    expect(requests).toContainEqual(
      expect.objectContaining({ api: 'Produce', lastError: 'MESSAGE_TOO_LARGE' }),
    );
    expect((await api.call('session', {})).tests).toMatchObject({ movedMs: 0, faults: [{ hits: 0 }] });
  });
});

test('a user has the permissions of a Kafka client, and admin.token has none', async () => {
  const [broker, visitor] = await start({
    testControls: true,
    config: {
      ...authorizerSettings,
      listeners: 'SASL_PLAINTEXT://127.0.0.1:0,OTHER://127.0.0.1:0',
      'listener.security.protocol.map': 'SASL_PLAINTEXT:SASL_PLAINTEXT,OTHER:SASL_PLAINTEXT',
      'listener.name.other.plain.sasl.jaas.config':
        authorizerSettings['listener.name.sasl_plaintext.plain.sasl.jaas.config'],
      'admin.token': 'monitor',
      'connection.failed.authentication.delay.ms': '0',
    },
  });
  const root = await new ConsoleClient(broker.adminPort!).logIn(bob.user, bob.password);
  const user = await new ConsoleClient(broker.adminPort!).logIn(alice.user, alice.password);
  for (const topic of ['described', 'hidden']) await write(root, topic, [{ key: 'secret', value: 'secret' }]);
  const admin = kafkaOf(broker, {
    sasl: { mechanism: 'plain', username: bob.user, password: bob.password },
  }).admin();
  const describe = {
    resourceType: 2,
    resourceName: 'described',
    resourcePatternType: 3,
    principal: 'User:alice',
    host: '*',
    operation: 8,
    permissionType: 3,
  };
  await admin.connect();
  await admin.createAcls({ acl: [describe] }).finally(() => admin.disconnect());

  expect(await user.call('session', {})).toMatchObject({ tests: null, testEffects: { activeFaults: 0 } });
  await expect(user.call('produce', { topic: 'described', lines: '{}' })).rejects.toThrow(
    'no Write permission',
  );
  expect((await user.stream('search', { query: 'x', topics: [] })).at(-1)!.progress.problems).toEqual([
    'Not searched: 1 topic that User:alice may not read.',
  ]);
  const open = [{ topic: 'described', partition: 0, offset: 0, producerId: 0 }];
  await expect(user.call('outcomes', { records: open })).rejects.toThrow('forbidden');
  const cursor = JSON.stringify([1, [['described', 0, 0, 1]]]);
  const request = { topic: 'described', topics: ['described'], partition: 0, offset: 0, query: '' };
  for (const name of [
    'records',
    'record',
    'tail',
    'search',
    'history',
    'download',
    'produce',
    'topic/delete',
    'clients',
  ])
    expect([name, (await user.send(`/console/api/${name}`, request)).status]).toEqual([name, 403]);
  await expect(user.stream('search', { query: '', topics: [], cursor })).rejects.toThrow('forbidden');
  const absent = JSON.stringify([1, [['absent', 0, 0, 1]]]);
  await expect(user.stream('search', { query: '', topics: [], cursor: absent })).rejects.toThrow('forbidden');
  expect((await root.call('overview', {})).connect.listeners).toHaveLength(2);
  expect((await user.call('overview', {})).connect.listeners).toHaveLength(1);
  expect(
    (await user.stream('search', { query: 'secret', topics: [] })).flatMap(({ records }) => records),
  ).toEqual([]);
  expect((await user.call('topics', {})).topics).toMatchObject([{ topic: 'described' }]);
  const views = [
    user.call('overview', {}),
    user.call('events', {}),
    user.call('explain', { disk: true }),
    user.call('topic', { topic: 'described' }),
  ];
  expect(JSON.stringify(await Promise.all(views))).not.toMatch(/hidden|secret|bob/);
  expect((await root.call('events', { kinds: ['access-denied'] })).events[0]).toMatchObject({
    principal: 'User:alice',
  });

  visitor.token = 'monitor';
  expect(
    (await visitor.send('/console/api/records', request, { authorization: 'Bearer monitor' })).status,
  ).toBe(401);
  const attempts = await Promise.all(
    Array.from({ length: 7 }, () => visitor.logIn('alice', 'wrong').catch(String)),
  );
  expect(attempts.filter((text) => `${text}`.includes('Too many failed logins')).length).toBeGreaterThan(0);
  await user.call('logout', {});
  await expect(user.call('topics', {})).rejects.toThrow('login-required');
  // A login lasts 8 hours of real time, whatever a test does to the broker's clock.
  await broker.test.advance('9h');
  expect((await root.call('session', {})).principal).not.toBeNull();
});

test.each([
  [{ 'console.mode': 'read-only' }, 'read-only'],
  [{ 'console.mode': 'off' }, 'The console is off'],
  [{ 'admin.token': 'monitor' }, 'admin.token protects this port'],
])('with %j the console creates no topic', async (config, message) => {
  const [, api] = await start({ config });
  await expect(api.call('topic/create', { topic: 'orders' })).rejects.toThrow(message);
});

test('one broker of three shows the records and events of all, and names one that is down', async () => {
  const [broker, api] = await start({ nodes: 3 });
  await write(
    api,
    'orders',
    [0, 1, 2].map((partition) => ({ partition, value: 'x' })),
    { partitions: 3, replicationFactor: 3 },
  );
  expect((await api.call('records', { topic: 'orders' })).records).toHaveLength(3);
  expect(await api.call('topics', {})).toMatchObject({ topics: [{ offsetSpan: 3 }], missingBrokers: [] });
  const { events } = await api.call('events', { topic: 'orders', kinds: ['leader-changed'] });
  expect(new Set(events.map(({ nodeId }) => nodeId)).size).toBeGreaterThan(1);
  const producer = kafkaOf(broker).producer({
    transactionalId: 'open',
    idempotent: true,
    retry: { initialRetryTime: 10, retries: 20 },
  });
  await producer.connect();
  await (await producer.transaction()).send({ topic: 'orders', messages: [{ value: 'x' }] });
  await producer.disconnect();
  await broker.nodes[2]!.stop();
  await waitUntil('a problem beside the open transaction', async () => {
    const { problems, transactions } = await api.call('overview', {});
    return transactions.length === 1 && problems.some(({ details }) => details.cause === 'Broker 2 is down.');
  });
});
