import { ConnectJson } from '../../../../src/client/cdc/logical-values';

test.each([
  ['Date', '-1', '1969-12-31'],
  ['Date', '2146033979', 'infinity'],
  ['Date', '-2147472691', '-infinity'],
  ['Timestamp', '-1', '1969-12-31T23:59:59.999'],
  ['MicroTimestamp', '90000000001', '1970-01-02T01:00:00.000001'],
  ['Time', '0', '00:00:00'],
  ['MicroTime', '86400000000', '24:00:00'],
  ['MicroTime', '-3020399000000', '-838:59:59'],
])('the %s %s is %s', (type, digits, expected) => {
  const json = new ConnectJson().convert(Buffer.from(digits), { name: `io.debezium.time.${type}` });
  expect(`${json}`).toBe(`"${expected}"`);
});

test('only the latest result has a schema, and a schema of null is none', () => {
  const connect = new ConnectJson();
  const unwrap = (schema: object | null) =>
    connect.unwrap(Buffer.from(JSON.stringify({ schema, payload: 1 })));
  expect(connect.schemaOf(unwrap(null))).toBeUndefined();
  expect([unwrap({ name: 'a' }), unwrap({ name: 'b' })].map((json) => connect.schemaOf(json))).toEqual([
    undefined,
    { name: 'b' },
  ]);
});
