import { changeOf } from '../../../src/console/changes';
import { Matcher } from '../../../src/console/matcher';
import { parseQuery } from '../../../src/console/query';

const record = {
  partition: 2,
  offset: 40,
  timestamp: 1_000_000,
  key: Buffer.from('7'),
  value: Buffer.from(
    '{"id": 9007199254740993, "name":"Jos\\u00e9 X", "a b":[1,{"c":"}"}], "total":10.50, "gone":null}',
  ),
  headers: [{ key: 'trace.id', value: Buffer.from('abc') }],
};

test.each([
  ['key:7 header.trace.id:abc value.total>10', true],
  ['key:70', false],
  ['value.id:9007199254740993', true],
  ['value.id:9007199254740992', false],
  ['value.total:10.5 value.total<=10.5 -value.total<10.5', true],
  ['JOSÉ', true],
  ['value.name:"José X" value.name~sé', true],
  ['value."a b".1.c:"}"', true],
  ['value.gone:null -value:null', true],
  ['value.missing:null', false],
  ['value.name>5', false],
  ['/"TOTAL":1\\d/i trace', true],
  ['key:/^8$/', false],
  ['offset>=40 partition:2 time>-1m', true],
])('the query %s matches: %s', (query, isMatch) => {
  expect(new Matcher(parseQuery(query), 1_000_000, false).matches(record)).toBe(isMatch);
});

test.each([
  ['key:', 'a value is missing'],
  ['header:x', 'name the header'],
  ['"open', 'not a complete JSON string'],
  ['/(/', 'is not valid'],
  ['offset>x', 'needs a whole number'],
  ['a '.repeat(17), 'more than 16 terms'],
])('the query %s is rejected', (query, message) => {
  expect(() => new Matcher(parseQuery(query), 0, false)).toThrow(message);
});

test.each([
  ['/needle/', { headers: Array(40).fill({ key: 'h', value: Buffer.alloc(10_000, 'x') }) }],
  ['n'.repeat(256), { value: Buffer.alloc(3_000_000, 'x') }],
])('the texts of one record share a limit of steps (%#)', (query, large) => {
  const matcher = new Matcher(parseQuery(query), 0, false);
  expect(matcher.matches({ ...record, ...large })).toBe(false);
  expect(matcher.shortenedTexts).toBeGreaterThan(0);
  expect(matcher.matches({ ...record, value: Buffer.from(query) })).toBe(true);
});

test('a change event shows decimals, dates and large numbers by its schema', () => {
  const fields = [
    { field: 'price', name: 'org.apache.kafka.connect.data.Decimal', parameters: { scale: '2' } },
    { field: 'day', name: 'io.debezium.time.Date' },
    { field: 'at', name: 'io.debezium.time.MicroTimestamp' },
  ];
  const schema = JSON.stringify({ fields: ['before', 'after'].map((field) => ({ field, fields })) });
  const row = (price: string): string => `{"id":9007199254740993,"price":"${price}","day":1,"at":1000001}`;
  const payload = `{"op":"u","source":{"schema":"public","table":"orders"},"before":${row('+w==')},"after":${row('BNI=')}}`;
  const same = (name: string, text: string) => ({ name, before: text, after: text, isChanged: false });
  expect(
    changeOf(Buffer.from('{"id":7}'), Buffer.from(`{"schema":${schema},"payload":${payload}}`), null, 8),
  ).toEqual({
    operation: 'update',
    table: 'public.orders',
    key: 'id=7',
    comparedWith: 'before',
    fields: [
      same('id', '9007199254740993'),
      { name: 'price', before: '-0.05', after: '12.34', isChanged: true },
      same('day', '"1970-01-02"'),
      same('at', '"1970-01-01T00:00:01.000001"'),
    ],
  });
  expect(changeOf(null, Buffer.from('{"op":"u","source":"shop"}'), null, 8)).toBeNull();
});
