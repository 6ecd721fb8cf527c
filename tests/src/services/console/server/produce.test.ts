import type { PayloadInput } from '../../../../../src/services/console/server/api';
import { readRecord, readRecords } from '../../../../../src/services/console/server/browse';
import { topicFraming } from '../../../../../src/services/console/server/encoder';
import { Input } from '../../../../../src/services/console/server/input';
import { produce } from '../../../../../src/services/console/server/produce';
import { SimulatedConsole } from './simulated-console';

const simulated = new SimulatedConsole(1, { 'registry.port': '0' });
const run = <T>(work: Promise<T>): Promise<T> => simulated.cluster.until(work);
const command = (name: string, target: string, rest: string) => run(simulated.commands[name]!(target, rest));
const send = (topic: string, value: PayloadInput, user?: string) =>
  run(produce(new Input({ topic, value }), simulated.contextOf(user)));
const newestIn = async (topic: string) =>
  (await run(readRecords(new Input({ topic }), simulated.contextOf()))).records[0]!.value;

const SCHEMA = {
  type: 'struct',
  fields: [
    { field: 'id', type: 'int32' },
    { field: 'photo', type: 'bytes', optional: true },
  ],
};
const WRAPPED = { schema: SCHEMA, payload: { id: 1 } };
const headersOf = (id: number) => [
  { name: 'apicurio.value.globalId', valueBase64: Buffer.of(0, 0, 0, 0, 0, 0, 0, id).toString('base64') },
];

beforeAll(async () => {
  await simulated.start();
  for (const topic of ['avro', 'json', 'empty', 'plain', 'typed', 'wrapped'])
    await command('create', topic, '[[1]]');
  await command('register', 'avro-value', '{"schema":"\\"int\\""}');
  await command('register', 'json-value', '{"schema":"{}","schemaType":"JSON"}');
  await command('register', 'empty-value', '{"schema":"\\"int\\""}');
  await send('avro', { text: '1', schema: { id: 1, framing: 'apicurio-header' } });
  await send('json', { text: '1', schema: { id: 2, framing: 'apicurio-header' } });
  await send('wrapped', { text: JSON.stringify(WRAPPED) });
});

test("a user without the Read permission writes the topic's framing", async () => {
  await command('allow', 'writer', 'WRITE TOPIC avro');
  await send('avro', { text: '2', schema: { subject: 'avro-value' } }, 'writer');
  expect(await newestIn('avro')).toMatchObject({ text: '2', framing: 'apicurio-header' });
});

test('a user learns no framing of a topic that it may not write to', async () => {
  const framingFor = (topic: string) => run(topicFraming(simulated.contextOf('writer'), topic, 'value'));
  await command('allow', 'writer', 'WRITE TOPIC avro');
  expect([await framingFor('avro'), await framingFor('json')]).toEqual([expect.anything(), null]);
});

test.each<[string, object, boolean]>([
  ['avro', { value: 1 }, false],
  ['avro', { value: 1, headers: headersOf(1) }, false],
  ['avro', { valueBase64: 'Ag==', headers: headersOf(1) }, true],
  ['empty', { value: 1, valueFraming: 'apicurio' }, false],
  ['avro', { value: 1, offset: undefined }, true],
  ['avro', { value: null, valueFraming: 'apicurio' }, true],
  ['empty', { value: 1 }, true],
  ['plain', { value: 1, valueFraming: 'apicurio' }, true],
  ['avro', { value: 1, offset: undefined, valueFraming: 'apicurio' }, false],
  ['avro', { value: 'text' }, true],
  ['json', { value: 1 }, false],
  ['json', { value: 1, headers: headersOf(2) }, true],
  ['json', { value: { schemaId: 2, payload: 1 } }, true],
  ['wrapped', { value: WRAPPED.payload }, false],
  ['wrapped', { value: WRAPPED }, true],
])('an upload to the topic %s of %j is accepted: %s', async (topic, line, isAccepted) => {
  const input = new Input({ topic, lines: JSON.stringify({ offset: 0, ...line }) });
  expect(await run(produce(input, simulated.contextOf())).then(({ count }) => count, String)).toEqual(
    isAccepted ? 1 : expect.stringContaining('line 1: the value is decoded JSON'),
  );
});

test("a bare payload gets the schema of the topic's records, if the user can see one", async () => {
  const value = { text: '{"id": 2}', isConnectJson: true };
  await send('wrapped', { text: '{"schema":null,"payload":null}' });
  const { command: line } = await send('wrapped', value);
  expect(line).toContain(JSON.stringify(JSON.stringify({ schema: SCHEMA, payload: { id: 2 } })));
  await expect(send('plain', value)).rejects.toThrow('no schema was found');
  await command('allow', 'writer', 'WRITE TOPIC wrapped');
  await expect(send('wrapped', value, 'writer')).rejects.toThrow('no schema was found');
});

test.each([
  ['a row', WRAPPED],
  ['no schema', { schema: null, payload: [1] }],
  ['a large value', { schema: SCHEMA, payload: { id: 1, photo: 'A'.repeat(900_000) } }],
])("Connect's JSON with %s is written without white space", async (_, json) => {
  await send('wrapped', { text: JSON.stringify(json, null, 2), isConnectJson: true });
  expect(await newestIn('wrapped')).toMatchObject({
    format: 'connect-json',
    sizeBytes: JSON.stringify(json).length,
  });
});

test.each<[object | string, RegExp]>([
  [{ schema: SCHEMA, payload: { id: null } }, /\bid\b/],
  [{ schema: SCHEMA, payload: { id: 1, name: 'Ada' } }, /name/],
  [{ schema: { type: 'int' }, payload: 1 }, /one of the types/],
  [{ schema: {}, payload: 1 }, /one of the types/],
  [{ ...WRAPPED, extra: 1 }, /payload.id/],
  [{ id: 'one' }, /payload.id/],
  ['{"schema":', /Choose Text/],
])("%j is refused as Connect's JSON, and accepted as text", async (json, reason) => {
  const text = typeof json === 'string' ? json : JSON.stringify(json);
  await send('wrapped', { text: JSON.stringify(WRAPPED) });
  await expect(send('wrapped', { text, isConnectJson: true })).rejects.toThrow(reason);
  expect(await send('wrapped', { text })).toMatchObject({ count: 1 });
});

test.each<[object, object]>([
  [
    { text: '1', schema: { id: 1, message: 'Ignored' } },
    { text: '1', schemaId: 1 },
  ],
  [
    { base64: 'YQ==', schema: { id: 1 } },
    { text: 'a', sizeBytes: 1 },
  ],
])('the value %j is stored as %j', async (value, expected) => {
  await send('typed', value as PayloadInput);
  expect(await newestIn('typed')).toMatchObject(expected);
});

test('an unknown framing is refused', async () => {
  await expect(send('typed', { text: '1', schema: { id: 1, framing: 'other' as never } })).rejects.toThrow(
    'The framing of the value: expected one of',
  );
});

test("a header with a schema gets Confluent's prefix", async () => {
  const headers = [{ name: 'h', value: { text: '1', schema: { id: 1, framing: 'apicurio' } } }];
  await run(produce(new Input({ topic: 'typed', headers }), simulated.contextOf()));
  const { records } = await run(readRecords(new Input({ topic: 'typed' }), simulated.contextOf()));
  expect(records[0]).toMatchObject({ headers: [{ name: 'h', value: { sizeBytes: 6 } }] });
});

test('a broker without a registry accepts a decoded upload', async () => {
  const plain = await new SimulatedConsole(1).start();
  await plain.cluster.until(plain.commands.create!('t', '[[1]]'));
  const input = new Input({ topic: 't', lines: '{"value":1,"valueFraming":"apicurio"}' });
  expect(await plain.cluster.until(produce(input, plain.contextOf()))).toMatchObject({ count: 1 });
});

test('a value has a separate text for editing only if its schema changes how it is shown', async () => {
  const born = { name: 'born', type: { type: 'int', 'connect.name': 'io.debezium.time.Date' } };
  await command('create', 'dates', '[[1]]');
  await command(
    'register',
    'dates-value',
    JSON.stringify({ schema: JSON.stringify({ type: 'record', name: 'Row', fields: [born] }) }),
  );
  await send('dates', { text: '{"born":1}', schema: { subject: 'dates-value' } });
  const texts: unknown[] = [];
  for (const topic of ['dates', 'avro', 'wrapped'])
    texts.push(
      (await run(readRecord(new Input({ topic, partition: 0, offset: 0 }), simulated.contextOf()))).value!
        .editable,
    );
  expect(texts).toEqual(['{"born":1}', undefined, undefined]);
});
