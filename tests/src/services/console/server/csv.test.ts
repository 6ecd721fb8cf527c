import { CsvTable } from '../../../../../src/services/console/server/csv';
import type { Decoded } from '../../../../../src/services/console/server/payloads';
import type { StoredRecord } from '../../../../../src/services/console/server/stored-record';

const text = (value: string): Decoded => ({ bytes: Buffer.from(value) });
const event = (after: object) => text(JSON.stringify({ op: 'c', source: { table: 't' }, after }));
const withColumns = (count: number) => event(Object.fromEntries(Array(count).fill(1).entries()));

function csvOf(values: (Decoded | null)[], fields: object = {}) {
  const record = {
    topic: 't',
    partition: 1,
    offset: 2,
    timestamp: 0,
    headers: [],
    ...fields,
  } as unknown as StoredRecord;
  const problems: string[] = [];
  const table = new CsvTable((problem) => void problems.push(problem));
  for (const value of values) table.addColumnsOf(value);
  table.header();
  return { rows: values.map((value) => JSON.parse(table.row(record, null, value))), problems };
}

test.each<[object, Decoded | null, string]>([
  [{}, null, '"1970-01-01T00:00:00.000Z",,,'],
  [{ timestamp: -1 }, text('-1.5'), '"-1",,"-1.5",'],
  [{ timestamp: 9e15 }, { ...text('a'), format: 'binary' }, '"9000000000000000",,"0x61",'],
  [{ timestamp: -1 }, { bytes: Buffer.of(255), format: 'text' }, '"-1",,"0xff",'],
  [
    {
      timestamp: -1,
      headers: [
        { key: 'a', value: null },
        { key: 'b', value: Buffer.from('c') },
      ],
    },
    null,
    '"-1",,,"[{""name"":""a"",""value"":null},{""name"":""b"",""value"":""c""}]"',
  ],
])('the row of a record with %j and the value %j', (fields, value, expected) => {
  expect(csvOf([value], fields).rows).toEqual([`"t","1","2",${expected}`]);
});

test('numbers and arrays keep their JSON', () => {
  expect(csvOf([text('{"op":"c","source":{"table":"t"},"after":{"a":1.50,"b":[1]}}')]).rows[0]).toMatch(
    /,"1\.50","\[1\]"$/,
  );
});

test.each<[string, Decoded[], number]>([
  ['the longest name', [event({ ['x'.repeat(250)]: 1 })], 0],
  ['a longer name', [event({ ['x'.repeat(251)]: 1 })], 1],
  ['the most columns', [withColumns(3_998)], 0],
  ['one more column', [withColumns(3_999)], 1],
  ['an event of many values', [event({ a: Array(30_000).fill(1) })], 0],
  ['an event of too many values', [event({}), event({ a: Array(60_000).fill(1) })], 1],
  ['too many values in another record', [event({}), text(JSON.stringify(Array(60_000).fill(1)))], 0],
  ['too many values, and no columns', [event({ a: Array(60_000).fill(1) })], 0],
  ['other values among events', [event({}), text('{"op":1}'), text('{"op"')], 0],
])('the number of incomplete rows with %s', (_, values, expected) => {
  expect(csvOf(values).problems).toHaveLength(expected);
});
