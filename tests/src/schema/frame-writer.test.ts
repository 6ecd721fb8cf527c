import { Budget } from '../../../src/schema/budget';
import { loadFormat } from '../../../src/schema/formats';
import {
  type FramingSources,
  frameRecord,
  framingOf,
  type WriterSchema,
} from '../../../src/schema/frame-writer';
import { contentOf, type Headers, readFrames } from '../../../src/schema/framing';
import { type Framing, ID_FORMS, isFraming } from '../../../src/text/framing-names';

const GUID = '01234567-89ab-cdef-0123-456789abcdef';
const AVRO: WriterSchema = { id: 7, guid: GUID, type: 'AVRO', text: '', indexes: [0], recordName: 'p.A' };
const PROTO = {
  ...AVRO,
  type: 'PROTOBUF',
  text: 'syntax = "proto3"; package p; message A { int32 a = 1; } message B { int32 b = 1; }',
} as const;
const PAYLOAD = Buffer.of(8, 1);
const header = (key: string, text: string) => ({ key, value: Buffer.from(text) });
const globalId = (id: number) => header('apicurio.value.globalId', String.fromCharCode(id).padStart(8, '\0'));

const framed = (schema: WriterSchema, sources: Partial<FramingSources>, headers: Headers = []) =>
  frameRecord({ key: null, value: PAYLOAD, headers }, 'value', schema, {
    requested: null,
    topic: null,
    ...sources,
  });

const FRAMINGS = Object.keys(ID_FORMS)
  .filter((form) => form !== 'apicurio-json')
  .flatMap((form) => ['', '+indexes', '+name', '+name-indexes', '+bare'].map((message) => form + message))
  .filter(isFraming);

test.each(FRAMINGS)(
  'Protobuf that is written as %s is read, and written the same again',
  async (requested) => {
    const budget = new Budget(1e8);
    const parsed = (await loadFormat('PROTOBUF')).parse(
      { ...PROTO, references: [] },
      { isNew: true, budget },
    );
    const isFirstOnly = requested.endsWith('bare') && !requested.includes('header');
    for (const schema of isFirstOnly ? [PROTO] : [PROTO, { ...PROTO, indexes: [1], recordName: 'p.B' }]) {
      const record = framed(schema, { requested });
      const frame = readFrames(record.value, record.headers, 'value')[0]!;
      const { message, payload } = contentOf(record.value, frame, 'PROTOBUF');
      const codec = parsed.codec(message, budget);
      expect(frame.schema).toBe(requested.includes('guid') ? GUID : 7);
      expect(codec.decode(payload, 'wire', budget)).toBe(schema === PROTO ? '{"a":1}' : '{"b":1}');
      expect(framed(schema, { requested: framingOf(record.value, frame, 'PROTOBUF', codec) })).toEqual(
        record,
      );
    }
  },
);

test('the request, the headers, the topic and the schema decide, in this order', () => {
  const topic = { framing: 'apicurio' } as const;
  const connect = { ...AVRO, type: 'JSON', text: '{"connect.schema":"{}"}' } as const;
  const records = [
    framed(connect, { requested: 'confluent-guid', topic }, [globalId(1)]),
    framed(connect, { topic }, [globalId(1)]),
    framed(connect, { topic }),
    framed(connect, {}),
    framed(AVRO, {}),
  ];
  expect(records.map(({ headers, value }) => readFrames(value, headers, 'value')[0]!.form)).toEqual([
    'confluent-guid',
    'apicurio-header',
    'apicurio',
    'apicurio-json',
    'confluent',
  ]);
});

test('headers keep their order, and name the new schema and encoding', () => {
  const headersWith = (id: number, encoding: string) => [
    header('apicurio.value.encoding', encoding),
    header('__key_schema_id', 'x'),
    globalId(id),
    header('trace', 'y'),
  ];
  expect(framed(AVRO, {}, headersWith(1, 'JSON')).headers).toEqual(headersWith(7, 'BINARY'));
  expect(framed({ ...AVRO, type: 'JSON' }, {}, [globalId(1)]).headers).toEqual([globalId(7)]);
  expect(framed(AVRO, {}, [header('__value_schema_id', '\0'.repeat(5))]).value).toEqual(PAYLOAD);
});

test("a record gets the Java class of the topic's records if it has their type and names no class", () => {
  const classesOf = (recordName: string, headers: Headers = []) =>
    framed(PROTO, { topic: { framing: 'apicurio-header', javaClass: { name: 'A', recordName } } }, headers)
      .headers.filter(({ key }) => key.endsWith('msgType'))
      .map(({ value }) => `${value}`);
  expect([
    classesOf('p.A'),
    classesOf('p.B'),
    classesOf('p.A', [header('apicurio.value.msgType', 'Own')]),
  ]).toEqual([['A'], [], ['Own']]);
});

test.each<[Framing, WriterSchema, string]>([
  ['apicurio-json', AVRO, 'holds only JSON'],
  ['confluent-guid', { ...AVRO, guid: undefined }, 'needs a GUID'],
  ['confluent+bare', { ...PROTO, indexes: [1] }, 'only the first message'],
  ['apicurio', { ...PROTO, recordName: 'A'.repeat(126) }, 'allows 125 characters'],
])('%s refuses a schema that it cannot name', (requested, schema, reason) => {
  expect(() => framed(schema, { requested })).toThrow(reason);
});

test.each<[Framing, string]>([
  ['confluent', '0000000007 00'],
  ['confluent+bare', '0000000007'],
  ['confluent+name', '0000000007 030a0141'],
  ['confluent+name-indexes', '0000000007 030a0141 00'],
  ['apicurio', '000000000000000007 030a0141'],
  ['apicurio+indexes', '000000000000000007 00'],
  ['apicurio-header', ''],
  ['apicurio-header-content', ''],
  ['apicurio-header+name', '030a0141'],
  ['confluent-header', ''],
  ['confluent-header-guid', ''],
])('%s puts "%s" before Protobuf, and is recognized without a codec', (requested, prefix) => {
  const { headers, value } = framed(PROTO, { requested });
  expect(value.toString('hex')).toBe(`${prefix.replaceAll(' ', '')}0801`);
  expect(framingOf(value, readFrames(value, headers, 'value')[0]!, 'PROTOBUF', null)).toBe(requested);
});

test('the indexes of a deeply nested message are not taken for a name', async () => {
  const text = 'syntax = "proto3"; message A { message B { message C { message D { int32 a = 1; } } } }';
  const budget = new Budget(1e8);
  const parsed = (await loadFormat('PROTOBUF')).parse({ text, references: [] }, { isNew: true, budget });
  const { value } = framed({ ...PROTO, indexes: [0, 0, 0, 0] }, {});
  const frame = readFrames(value, [], 'value')[0]!;
  const codec = parsed.codec(contentOf(value, frame, 'PROTOBUF').message, budget);
  expect(framingOf(value, frame, 'PROTOBUF', codec)).toBe('confluent');
});

test.each([
  [null, 0],
  ['A'.repeat(125), 125],
])('the name of a message may be missing or have 125 characters (%#)', (recordName, length) => {
  const { value } = framed({ ...PROTO, recordName }, { requested: 'apicurio-header+name' });
  expect([...value.subarray(0, 3)]).toEqual([length + 2, 0x0a, length]);
});

test('the topic tells what precedes Protobuf whose header names the schema', () => {
  expect(framed(PROTO, { topic: { framing: 'apicurio-header+name' } }, [globalId(1)])).toEqual(
    framed(PROTO, { requested: 'apicurio-header+name' }),
  );
});

test('Avro with a prefix gets neither message indexes nor a Java class', () => {
  const topic = { framing: 'confluent', javaClass: { name: 'A', recordName: 'p.A' } } as const;
  expect(framed(AVRO, { topic })).toEqual({ key: null, value: Buffer.of(0, 0, 0, 0, 7, 8, 1), headers: [] });
});

test('a missing key is not framed', () => {
  const record = { key: null, value: PAYLOAD };
  expect(frameRecord(record, 'key', AVRO, { requested: 'apicurio-header', topic: null })).toBe(record);
});
