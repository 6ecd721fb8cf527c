import {
  fieldsOf,
  framingIn,
  isDecodedIn,
  isJsonIn,
  messageIn,
  recordOf,
} from '../../../../src/client/produce/record-json';
import { parseJson } from '../../../../src/text/json-syntax';

function read(json: string, warnings: string[] = []) {
  return recordOf(fieldsOf(parseJson(Buffer.from(json, 'latin1'))), 5, (_, message) =>
    warnings.push(message),
  );
}

test('keys and values that are written as JSON keep their bytes', () => {
  const value = '{"id":1234567890123456789, "price":12.0,"2":1,"1":"\\u00fc"}';
  expect(read(`{"topic":"t","key":7.0,"value":${value}}`)).toEqual({
    timestamp: 5,
    partition: null,
    offset: null,
    key: Buffer.from('7.0'),
    value: Buffer.from(value),
    headers: [],
  });
});

test('the lines of kcat, rpk and consume, and headers as a map or as pairs, give the same record', () => {
  const lines = [
    '"tstype":"create","ts":1700000000000,"broker":1,"headers":["a","1","a",null],"payload":"v"',
    '"timestamp":1700000000000,"headers":[{"key":"a","value":"1"},{"key":"a"}],"value":"v"',
    '"timestamp":1700000000000,"headers":[{"name":"a","valueBase64":"MQ=="},{"name":"a","value":null}],"value":"v"',
    '"timestamp":"2023-11-14T23:13:20+01:00","headers":{"a":1,"a":null},"valueBase64":"dg=="',
    '"timestamp":"1700000000000","headers":[["a","1"],["a",null]],"value":"v"',
  ];
  for (const line of lines) {
    expect(read(`{"topic":"t","partition":2,"offset":9,"key":null,${line}}`)).toEqual({
      timestamp: 1_700_000_000_000,
      partition: 2,
      offset: 9,
      key: null,
      value: Buffer.from('v'),
      headers: [
        { key: 'a', value: Buffer.from('1') },
        { key: 'a', value: null },
      ],
    });
  }
});

test('Latin-1, and the unlikely timestamp of a copied record, are kept with a warning', () => {
  const warnings: string[] = [];
  expect(read('{"offset":0,"timestamp":1700000000,"value":"Müller"}', warnings)).toMatchObject({
    timestamp: 1_700_000_000,
    value: Buffer.from('Müller', 'latin1'),
  });
  expect(warnings).toEqual([
    expect.stringContaining('looks like seconds'),
    expect.stringContaining('Latin-1'),
  ]);
});

test.each([
  ['"timestamp":1700000000', 'timestamp: 1700000000 looks like seconds'],
  ['"timestamp":1700000000000000', 'looks like microseconds'],
  ['"timestamp":"2026-05-01T12:00:00"', 'timestamp: expected Unix milliseconds, or a time with its zone'],
  ['"timestamp":"2026-02-30T12:00:00Z"', 'timestamp: expected Unix milliseconds'],
  ['"headers":["a=1","b=2"]', 'headers: expected an object such as'],
  ['"headers":[{"name":"a","vaule":"1"}]', 'headers: expected an object such as'],
  ['"headers":{"ü":"1"}', 'the name of a header is neither UTF-8 nor UTF-16'],
  ['"valueBase64":"AA=="', 'value and valueBase64: set only one of them'],
  ['"value":"w"', 'value: the field occurs twice'],
])('the ambiguous %s is rejected', (field, message) => {
  expect(() => read(`{"value":"v",${field}}`)).toThrow(message);
});

const fieldsIn = (line: object) => fieldsOf(parseJson(Buffer.from(JSON.stringify(line))));

test.each<[object, string | null, string | null]>([
  [{}, null, null],
  [{ keyFraming: null, keyMessage: null }, null, null],
  [{ keyFraming: 'apicurio', keyMessage: 'A' }, 'apicurio', 'A'],
])('the key of %j has the framing %s and the message %s', (line, framing, message) => {
  expect([framingIn(fieldsIn(line), 'key'), messageIn(fieldsIn(line), 'key')]).toEqual([framing, message]);
});

test('unknown fields and framings are rejected, and so is a message that is no name', () => {
  expect(() => read('{"framing":1}')).toThrow('framing: unknown field');
  for (const keyFraming of ['other', 1, ['confluent']])
    expect(() => framingIn(fieldsIn({ keyFraming }), 'key')).toThrow('keyFraming: expected one of');
  expect(() => messageIn(fieldsIn({ keyMessage: 1 }), 'key')).toThrow('keyMessage: expected the name');
});

const SCHEMA_HEADER = { headers: [{ name: '__key_schema_id', valueBase64: 'AAAAAAE=' }] };

test.each<[object, boolean, boolean]>([
  [{ keyFraming: 'apicurio' }, false, false],
  [{ key: 'a', keyFraming: 'apicurio' }, false, true],
  [{ key: 1 }, true, false],
  [{ key: 1, ...SCHEMA_HEADER }, true, true],
  [{ key: 'a', ...SCHEMA_HEADER }, false, false],
])('the key of %j is JSON: %s, and decoded: %s', (line, isJson, isDecoded) => {
  const fields = fieldsIn(line);
  expect([isJsonIn(fields, 'key'), isDecodedIn(fields, read(JSON.stringify(line)), 'key')]).toEqual([
    isJson,
    isDecoded,
  ]);
});
