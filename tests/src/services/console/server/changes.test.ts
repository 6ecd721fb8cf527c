import { connectSchemaOf } from '../../../../../src/client/cdc/connect-schema';
import { ConnectJson } from '../../../../../src/client/cdc/logical-values';
import { changeOf } from '../../../../../src/services/console/server/changes';

/** As the decoder passes it on. */
function part(value: unknown): { bytes: Buffer } {
  const bytes = Buffer.from(typeof value === 'string' ? value : JSON.stringify(value));
  return { bytes: new ConnectJson().unwrap(bytes) ?? bytes };
}
const event = (
  op: string,
  before: unknown,
  after: unknown,
  source: object = { connector: 'postgresql' },
) => ({ op, source, before, after });
const LARGE = 'x'.repeat(256 << 10);
const UNAVAILABLE = '__debezium_unavailable_value';
const row = (n: unknown) => ({ id: 1, n });
const KEY = { id: 1 };

// A column is `before=after` if it is unchanged, and `before>after` if it has changed.
test.each<[string, unknown, unknown, string | null]>([
  ['a creation', event('c', null, row(2)), null, 'nothing null>1 null>2'],
  ['an update', event('u', row(1), row(2)), event('c', null, row(9)), 'before 1=1 1>2'],
  ['an update that adds a column', event('u', row(1), { ...row(1), m: 2 }), null, 'before 1=1 1=1 null>2'],
  ['an update without an earlier state', event('u', KEY, row(2)), null, 'nothing null=1 null=2'],
  [
    'an update after another event',
    event('u', KEY, row(2)),
    event('c', null, row(9)),
    'previous-record 1=1 9>2',
  ],
  [
    'an update after an oversized event',
    event('u', null, KEY),
    event('c', null, row(LARGE)),
    'nothing null=1',
  ],
  ['an update of a table that has only its key', event('u', KEY, KEY), null, 'before 1=1'],
  [
    'an update of another database',
    event('u', KEY, row(2), { connector: 'mysql' }),
    null,
    'before 1=1 null>2',
  ],
  ['a deletion', event('d', { ...row(2), m: 0 }, null), null, 'before 1>null 2>null 0>null'],
  ['a deletion with placeholders', event('d', row(0), null), null, 'nothing 1>null'],
  ['a deletion without a row', event('d', null, null), null, 'nothing'],
  [
    'values that were not sent',
    event('u', { a: UNAVAILABLE, b: 1 }, { a: 1, b: UNAVAILABLE }),
    null,
    `before "${UNAVAILABLE}"=1 1="${UNAVAILABLE}"`,
  ],
  ['a row in a string', event('c', 'text', '{"a":1}'), null, 'nothing null>1'],
  [
    'more columns than are shown',
    event('u', { a: 1, b: 2, c: 3, d: 4 }, { a: 1, b: 2, c: 3, d: 5 }),
    null,
    'before 4>5 1=1 2=2',
  ],
  ['an envelope without a schema', { schema: null, payload: event('r', null, KEY) }, null, 'nothing null>1'],
  ['an event with a field named payload', { ...event('t', null, null), payload: 1 }, null, 'nothing'],
  ['an event with a field named schema', { ...event('t', null, null), schema: 1 }, null, 'nothing'],
  ['an unknown operation', event('x', null, KEY), null, null],
  ['a source that is a list', event('c', null, KEY, ['a', 'b']), null, null],
  ['invalid JSON', '"op" "source"', null, null],
  ['an oversized event', event('c', null, row(LARGE)), null, null],
])('the columns of %s', (_title, value, previous, expected) => {
  const change = changeOf(part(KEY), part(value), previous === null ? null : part(previous), 3);
  const columns = change?.fields.map(
    ({ after, before, isChanged }) => `${before}${isChanged ? '>' : '='}${after}`,
  );
  expect(change && [change.comparedWith, ...columns!].join(' ')).toBe(expected);
});

test.each<[unknown, object, string, string]>([
  [null, { connector: 'postgresql', table: 't' }, '', 't'],
  ['plain', { db: 'd', schema: 's', table: 't' }, 'plain', 's.t'],
  [row('a'), { db: 'd', schema: 7, collection: 'c' }, 'id=1, n="a"', 'd.c'],
])('the key %j and the source %j are shown as "%s" and %s', (key, source, shown, table) => {
  expect(
    changeOf(key === null ? null : part(key), part(event('d', KEY, null, source)), null, 3),
  ).toMatchObject({ key: shown, table });
});

test('long names and values are shortened, with a mark', () => {
  const x = (length: number): string => 'x'.repeat(length);
  const value = part(event('u', { [x(1_001)]: x(998) }, { [x(1_001)]: x(999) }, { table: x(1_001) }));
  expect(changeOf(part({ k: x(1_001) }), value, null, 3)).toMatchObject({
    key: `k="${x(997)}…`,
    table: `${x(1_000)}…`,
    fields: [{ name: `${x(1_000)}…`, before: `"${x(998)}"`, after: `"${x(999)}…"` }],
  });
  expect(changeOf(part({ k: LARGE }), value, null, 3)!.key).toBe(`{"k":"${x(994)}…`);
});

// null: the value stays as it is.
test.each<[string, unknown, string | null, string?]>([
  ['time.Date', -1, '"1969-12-31"'],
  ['time.Date', 1e12, null],
  ['time.Date', 'text', null],
  ['time.Year', 2020, null],
  ['time.Timestamp', 1_000, '"1970-01-01T00:00:01"'],
  ['time.MicroTimestamp', -1, '"1969-12-31T23:59:59.999999"'],
  ['time.NanoTime', 1, '"00:00:00.000000001"'],
  ['time.Time', 86_400_000, '"24:00:00"'],
  ['time.MicroTime', 3_020_399_000_000, '"838:59:59"'],
  ['time.MicroTime', -360_001_500_000, '"-100:00:01.500000"'],
  ['data.Decimal', '/w==', '-0.01', '2'],
  ['data.Decimal', 'AA==', '0.0', '1'],
  ['data.Decimal', 'AQA=', '256', '0'],
  ['data.Decimal', 'AQ==', '100', '-2'],
  ['data.Decimal', 'AQ==', '1e1000', '-1000'],
  ['data.Decimal', '/w==', '-1e-1000', '1000'],
  ['data.Decimal', 'AQ==', `0.${'0'.repeat(20)}1`, '21'],
  ['data.Decimal', 'AQ==', null, '1001'],
  ['data.Decimal', 'AQ==', null],
  ['data.Decimal', null, null, '2'],
  ['data.Decimal', 'A'.repeat(200), '0', '0'],
  ['data.Decimal', 'A'.repeat(204), null, '0'],
  ['data.VariableScaleDecimal', { scale: 1, value: 'AQA=' }, '25.6'],
  ['data.VariableScaleDecimal', null, null],
  ['data.Other', { scale: 1, value: 'AQA=' }, null],
])('a column of type %s is converted: case %#', (type, n, expected, scale = 'none') => {
  const schema = {
    fields: [
      { field: 'before' },
      { field: 'after', fields: [{ field: 'n', name: `io.debezium.${type}`, parameters: { scale } }] },
    ],
  };
  expect(changeOf(null, part({ schema, payload: event('c', null, { n }) }), null, 3)!.fields[0]!.after).toBe(
    expected ?? JSON.stringify(n),
  );
});

test.each([
  ['Date', '2146033979', 'infinity'],
  ['Date', '-2147472691', '-infinity'],
  ['Timestamp', '9223372036825200000', 'infinity'],
  ['Timestamp', '-9223372036832400000', '-infinity'],
  ['MicroTimestamp', '9223372036854775807', 'infinity'],
  ['MicroTimestamp', '-9223372036854775808', '-infinity'],
  ['Timestamp', '2146033979', '1970-01-25T20:07:13.979'],
])('the %s %s is %s', (type, digits, expected) => {
  const json = new ConnectJson().convert(Buffer.from(digits), { name: `io.debezium.time.${type}` });
  expect(String(json)).toBe(`"${expected}"`);
});

test("an Avro schema gives its Connect names to columns, except where Avro's own type applies", () => {
  const date = { type: 'int', 'connect.name': 'io.debezium.time.Date' };
  const decimal = { type: 'record', 'connect.name': 'io.debezium.data.VariableScaleDecimal' };
  const fields = Object.entries({
    a: date,
    b: { ...date, logicalType: 'date' },
    c: decimal,
    d: ['null'],
  }).map(([name, type]) => ({ name, type }));
  const connectSchema = connectSchemaOf(
    JSON.stringify({
      fields: [
        { name: 'before', type: ['null', { name: 'Value', fields }] },
        { name: 'after', type: ['null', 'ns.Value'] },
      ],
    }),
  );
  const { bytes } = part(event('c', null, { a: 1, b: 1, c: { scale: 0, value: 'A' } }));
  const change = changeOf(null, { bytes: new ConnectJson().convert(bytes, connectSchema!)! }, null, 3);
  expect(change!.fields.map(({ after }) => after)).toEqual(['"1970-01-02"', '1', '65']);
  expect([connectSchemaOf('{}'), connectSchemaOf('/* "connect.name" */')]).toEqual([undefined, undefined]);
});
