import { CompressionCode } from '../../../protocol/batch';
import { listGroups } from '../../../src/client/admin/groups';
import { Cluster } from '../../../src/client/cluster';
import { Producer } from '../../../src/client/produce/producer';
import { TransactionSession } from '../../../src/client/produce/transaction-session';
import { Broker, type RecordToSend, type RecordWaitOptions } from '../../../src/embedded';
import type { TestControls } from '../../../src/test-controls/controls';
import { say } from '../../../src/test-controls/dispatch';

const ORDER = { type: 'record', name: 'Order', fields: [{ name: 'id', type: 'long' }] };
const config = { 'num.partitions': 2, 'transaction.state.log.num.partitions': 1 };

let broker: Broker;
let client: Cluster;

beforeAll(async () => {
  broker = await Broker.start({ liveClients: true, log: 'silent', registry: true, config });
  client = new Cluster({ bootstrap: [broker], clientId: 'app', timeoutMs: 20_000 });
});
beforeEach(() => broker.test.reset());
afterAll(async () => {
  await client.close();
  await broker.stop();
});

const control = (command: string, values: object) =>
  say(broker.test as unknown as TestControls, command, { topic: 'orders', ...values });
const send = (record: RecordToSend) => broker.test.send('orders', record);
const valuesOf = async (options: RecordWaitOptions = {}, topic = 'orders') =>
  (await broker.test.waitForRecords(topic, options)).map(({ value }) => value);

test('a wait that began before its topic existed gets the record, without a group and despite faults', async () => {
  broker.test.fault({ close: true });
  const waiting = broker.test.waitForRecords('orders');
  const bytes = Buffer.from([0xff, 0]);
  const record = {
    key: bytes,
    headers: { a: 'ä', b: bytes, c: null },
    partition: 1,
    timestamp: 1_700_000_000_000,
  };
  const position = await send({ ...record, value: { id: 7 } });
  expect(position).toEqual({ topic: 'orders', partition: 1, offset: 0 });
  expect(await waiting).toEqual([{ ...position, ...record, value: '{"id":7}', json: { id: 7 } }]);
  broker.test.removeFault();
  expect(await listGroups(client)).toEqual([]);
});

test('an ArrayBuffer and its views are stored as bytes', async () => {
  const { buffer } = Uint8Array.of(97, 98, 99);
  for (const value of [buffer, new DataView(buffer, 1, 1), new Int8Array(buffer, 2)]) await send({ value });
  expect(await valuesOf()).toEqual(['abc', 'b', 'c']);
});

test('a timestamp may be a date, and an array repeats a header', async () => {
  const timestamp = new Date();
  await send({ value: 'a', timestamp, headers: { h: ['1', Buffer.from('2')] } });
  expect(await broker.test.waitForRecords('orders', { headers: { h: '1' }, count: 0 })).toMatchObject([
    { timestamp: timestamp.getTime(), headers: { h: '2' } },
  ]);
  await expect(send({ value: 'a', timestamp: new Date(Number.NaN) })).rejects.toThrow(/NaN|timestamp/);
});

test('records are selected by each condition, and ordered by time without reordering a partition', async () => {
  const timestamp = Date.now();
  await send({ partition: 0, key: 'a', value: 'two', timestamp });
  await send({ partition: 0, value: null, headers: { h: '1' }, timestamp: timestamp - 2 });
  await send({ partition: 1, value: 'one', headers: { h: '2', i: '1' }, timestamp: timestamp - 1 });
  expect(await valuesOf()).toEqual(['one', 'two', null]);
  expect(await valuesOf({ key: 'a' })).toEqual(['two']);
  expect(await valuesOf({ contains: 'n' })).toEqual(['one']);
  expect(await valuesOf({ headers: { h: '1' } })).toEqual([null]);
  expect(await valuesOf({ where: ({ partition }) => partition === 0, count: 2 })).toEqual(['two', null]);
  expect(await valuesOf({ key: 'a', contains: 'n', count: 0 })).toEqual([]);
  expect(await valuesOf({ count: 0 }, 'missing')).toEqual([]);
});

test('open and aborted transactions do not count, nor do the records before a reset', async () => {
  /** Opening the session aborts the transaction of its predecessor. */
  const write = async (value: string) => {
    const transaction = await TransactionSession.open(client, 'shop', 60_000);
    const options = {
      acks: -1,
      compression: CompressionCode.gzip,
      partition: 0,
      allowAutoTopicCreation: true,
    } as const;
    const producer = new Producer(client, { ...options, topic: 'paid', transaction });
    await producer.start();
    await producer.write([{ key: null, value: Buffer.from(value), timestamp: Date.now() }]);
    return transaction;
  };
  await write('aborted');
  await expect(valuesOf({ timeout: 0 }, 'paid')).rejects.toThrow(/0 records arrived.*open transaction shop/s);
  await (await write('committed')).commit();
  const pending = valuesOf({ count: 2 }, 'paid');
  expect(await valuesOf({}, 'paid')).toEqual(['committed']);
  await broker.test.reset();
  for (const value of ['a', 'b']) await broker.test.send('paid', { value });
  expect(await pending).toEqual(['a', 'b']);
});

test('a timeout shows the last records and the explanation', async () => {
  for (let id = 0; id < 11; id++) await send({ value: `order ${id}`.padEnd(id === 10 ? 1_000 : 0, '.') });
  broker.test.fault({ api: 'Fetch', close: true });
  await expect(valuesOf({ contains: '1', count: 3, timeout: 5 })).rejects.toMatchObject({
    code: 'WAIT_TIMEOUT',
    message: expect.stringMatching(
      /^timed out after 5 ms waiting for 3 records of orders: 11 records arrived, of which 2 matched\n {2}\(1 not shown\)\n {2}orders-0 at 1: .*\.…\ntopic orders:\n.*\ninjected faults:/s,
    ),
  });
});

test('a kit with its own condition gets the next record, unless its time is over', async () => {
  await send({ value: 'a' });
  await expect(control('wait-for-records', { rejected: 1, timeout: 5 })).rejects.toThrow(
    'of which 0 matched',
  );
  await send({ value: 'b' });
  const { records, remainingMs } = await control('wait-for-records', { rejected: 1, timeout: '1h' });
  expect([(records as object[]).length, Math.round((remainingMs as number) / 600_000)]).toEqual([2, 6]);
  await expect(control('wait-for-records', { rejected: 1, timeout: 0 })).rejects.toThrow('timed out');
});

test('a wait reads more than one fetch, up to its limit', async () => {
  const value = 'x'.repeat(1_000_000);
  for (let id = 0; id < 17; id++) await send({ key: id, value, partition: 0 });
  expect(await valuesOf({ key: '16', count: 0 })).toHaveLength(1);
  await expect(valuesOf()).rejects.toThrow('exceed the limit of 16777216 bytes');
});

test.each<[string, object]>([
  ['avro', { schema: ORDER }],
  ['json', { schema: '{"properties":{"id":{"type":"integer"}},"type":"object"}', schemaType: 'JSON' }],
  [
    'protobuf',
    {
      schema: 'syntax = "proto3"; message A {} message B { int32 id = 1; }',
      schemaType: 'PROTOBUF',
      message: 'B',
    },
  ],
])('a value is encoded as %s, and decoded again', async (topic, valueSchema) => {
  for (const value of [{ id: 7 }, '{"id":7}', null])
    await broker.test.send(topic, { key: '12', keySchema: { schema: '"string"' }, value, valueSchema });
  const records = await broker.test.waitForRecords(topic, { key: '12', count: 3 });
  expect(records.map(({ json }) => json)).toEqual([{ id: 7 }, { id: 7 }, undefined]);
  await expect(broker.test.send(topic, { value: { id: 'x' }, valueSchema })).rejects.toThrow(
    /valueSchema: .*id/,
  );
});

test('a long keeps its digits, and bytes that do not fit their schema are returned with a warning', async () => {
  await using own = await Broker.start({
    log: 'silent',
    registry: true,
    seed: [{ subject: 'orders-value', schema: ORDER }],
  });
  const run = (command: string, values = {}) =>
    say(own.test as unknown as TestControls, command, { topic: 'orders', ...values });
  const valueJson = '{"id":9007199254740993}';
  for (const valueSchema of [1, 'orders-value', {}]) await run('send', { valueJson, valueSchema });
  for (const last of [14, 0xff]) await own.test.send('orders', { value: Buffer.from([0, 0, 0, 0, 1, last]) });
  expect(await run('wait-for-records')).toMatchObject({
    records: [...Array(3).fill({ value: valueJson }), { value: '{"id":7}' }, { valueBase64: 'AAAAAAH/' }],
    warnings: [expect.stringContaining('value at offset 4 of orders-0 is not decoded')],
  });
});

test.each<[string, object, string]>([
  ['send', { value: { id: 2 ** 60 } }, 'may have lost digits'],
  ['send', { value: 'a', valueJson: '1' }, 'set only one of them'],
  ['send', { valueBase64: 'AA==', valueSchema: 1 }, 'a schema encodes JSON'],
  ['send', { partition: 2 }, 'there is no partition 2'],
  ['send', { value: 1, valueSchema: { subjet: 'a' } }, 'subjet: unknown field'],
  ['send', { value: 1, valueSchema: { subject: 'a', id: 1 } }, 'cannot be combined'],
  ['send', { value: 1, valueSchema: { schemaType: 'JSON' } }, 'needs schema'],
  ['send', { value: 1, valueSchema: { schema: '{' } }, 'valueSchema: '],
  ['wait-for-records', { count: -1 }, 'at least 0'],
  ['wait-for-records', { headers: { a: 1 } }, 'an object of texts'],
  ['wait-for-records', { headers: ['a'] }, 'an object of texts'],
])('%s rejects %j', (command, values, message) =>
  expect(control(command, values)).rejects.toMatchObject({
    code: 'TEST_CONTROL',
    message: expect.stringContaining(message),
  }),
);

test('the API rejects what its types do not allow, and passes on the error of a condition', async () => {
  await send({ value: 'a' });
  await expect(send('a' as never)).rejects.toThrow('expected a record');
  await expect(send({ vaule: 'a' } as never)).rejects.toThrow('did you mean value');
  await expect(send({ value: { id: 1n } })).rejects.toThrow(/value: .*BigInt; pass the JSON as a string/);
  await expect(valuesOf(2 as never)).rejects.toThrow('expected options');
  await expect(valuesOf({ where: (async () => false) as never })).rejects.toThrow('not async');
  await expect(valuesOf({ where: ({ value }) => JSON.parse(String(value)) })).rejects.toThrow('JSON');
});

test('both calls follow the leaders of a cluster', async () => {
  await using own = await Broker.start({
    nodes: 3,
    log: 'silent',
    seed: [{ topic: 'orders', partitions: 3, replicas: 3 }],
  });
  const waiting = own.test.waitForRecords('orders', { count: 3 });
  await own.test.send('orders', { value: 0, partition: 0 });
  await own.nodes[0]!.stop();
  for (const partition of [1, 2]) await own.test.send('orders', { value: partition, partition });
  expect((await waiting).map(({ json }) => json)).toEqual([0, 1, 2]);
});
