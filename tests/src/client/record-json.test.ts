import { isRecordJson, recordOfJson } from '../../../src/client/record-json';

test('an object is a record if it has a value and only fields of records', () => {
  const lines = [
    '{"value":null}',
    '{"valueBase64":"AA==","key":"k"}',
    '{"value":"v","id":1}',
    '{"key":"k"}',
    '1',
  ];
  expect(lines.map((line) => isRecordJson(Buffer.from(line)))).toEqual([true, true, false, false, false]);
});

test('the topic and the offset of a record are those of its source', () => {
  const json = { topic: 'other', offset: 9, partition: 2, value: 'v', headers: [{ name: 'h', value: null }] };
  expect(recordOfJson(json, 5)).toEqual({
    timestamp: 5,
    partition: 2,
    key: null,
    value: Buffer.from('v'),
    headers: [{ key: 'h', value: null }],
  });
});
