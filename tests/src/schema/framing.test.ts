import {
  contentOf,
  frame,
  type Headers,
  mayHaveHeaderOrEnvelope,
  readFrames,
} from '../../../src/schema/framing';

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex');
const protobufContent = (bytes: Buffer) => contentOf(bytes, readFrames(bytes, [], 'value')[0]!, 'PROTOBUF');
const globalId = { key: 'apicurio.value.globalId', value: hex('00000000 00000007') };

test.each([
  [[0], '00'],
  [[1], '0202'],
  [[0, 64], '04008001'],
])('the message indexes %j are %s', (indexes, written) => {
  const bytes = frame(258, indexes, Buffer.of(7));
  expect(bytes).toEqual(hex(`0000000102 ${written} 07`));
  expect(protobufContent(bytes)).toEqual({ message: indexes, payload: Buffer.of(7) });
});

test.each(['', '01', '0280', 'feffffff0f'])('the message indexes %j in a header are rejected', (written) => {
  const [found] = readFrames(
    hex(''),
    [{ key: '__key_schema_id', value: hex(`0000000001 ${written}`) }],
    'key',
  );
  expect(() => contentOf(hex(''), found!, 'PROTOBUF')).toThrow('message indexes');
});

test.each(['01', '0280'])('%j after the id is neither message indexes nor a message', (written) => {
  expect(() => protobufContent(hex(`0000000001 ${written}`))).toThrow('message indexes');
});

test.each<[string, string, Headers, unknown[]]>([
  ['a GUID', '01 095d71cf12556b9d5e330ad575b3df5d', [], ['095d71cf-1255-6b9d-5e33-0ad575b3df5d']],
  ['a truncated GUID', '01 095d71cf12556b9d5e330ad575b3df', [], []],
  ['an id of eight bytes', '00 00000000 00000102', [], [258]],
  ['a small long', '00000000 00000102', [], []],
  ['a negative id', '00 ffffffff', [], []],
  ["Debezium's row beside Apicurio's header", '00 02020641', [globalId], [7, 0x02020641]],
  ["the highest id beside Apicurio's header", '00 7fffffff', [globalId], [7, 2 ** 31 - 1]],
  ["a prefix beside Apicurio's header", '00 00000002', [globalId], [7, 2]],
  ['a header of the key', '02', [{ ...globalId, key: 'apicurio.key.globalId' }], []],
  ['a truncated header', '02', [{ ...globalId, value: hex('07') }], []],
  ['the headers of both', '02', [{ key: '__value_schema_id', value: hex('00 00000003') }, globalId], [3]],
])('the schemas of a value with %s', (_, value, headers, schemas) => {
  expect(readFrames(hex(value), headers, 'value').map(({ schema }) => schema)).toEqual(schemas);
});

test('the id 0 is read where a schema is expected', () => {
  expect(readFrames(hex('00 00000000 00000009'), [], 'value', true)).toMatchObject([
    { schema: 9 },
    { schema: 0 },
  ]);
});

test("Avro in Apicurio's JSON encoding fails with the remedy", () => {
  const bytes = Buffer.from('{}');
  const [found] = readFrames(
    bytes,
    [globalId, { key: 'apicurio.value.encoding', value: Buffer.from('JSON') }],
    'value',
  );
  expect(() => contentOf(bytes, found!, 'AVRO')).toThrow('encoding=BINARY');
});

test.each<[string, unknown[]]>([
  ['{"schemaId":2147483647,"payload":{}}', [[2 ** 31 - 1, '{}']]],
  ['{ "schemaId" : 1 , "payload" :2} \n', [[1, '2']]],
  ['{"schemaId":2147483648,"payload":{}}', []],
  ['{"schemaId":1,"payload":2', []],
  ['{"payload":2}', []],
])('the envelope %j has the schema and payload %j', (text, expected) => {
  const bytes = Buffer.from(text);
  expect(
    readFrames(bytes, [], 'value').map((one) => [one.schema, `${contentOf(bytes, one, 'JSON').payload}`]),
  ).toEqual(expected);
});

test('an envelope holds only JSON', () => {
  expect(() => protobufContent(Buffer.from('{"schemaId":1,"payload":2}'))).toThrow(
    'cannot have a schema of the type PROTOBUF',
  );
});

test('the quick test finds the names of headers and envelopes', () => {
  const names = ['__key_schema_id', 'apicurio.value.globalId', '{"schemaId":1'];
  expect([...names, 'schemaId'].filter((text) => mayHaveHeaderOrEnvelope(Buffer.from(text)))).toEqual(names);
});
