import { TablePass, type TableRecord } from '../../../../src/client/cdc/table';
import { SeededRandom } from '../../../sim/random';

const json = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));
const change = (op: string, after: object | null, timeMs = 1, table = 't'): Buffer =>
  json({ op, after, source: { table, ts_ms: timeMs } });

/** Reads all passes. */
function tableOf(records: readonly TableRecord[], atMs = Number.POSITIVE_INFINITY, sizeBytesMax = 1e6) {
  const [rows, warnings] = [[] as object[], new Set<string>()];
  const hasPartitions = records.some(({ partition }) => partition > 0);
  let [after, passes] = [null as string | null, 0];
  do {
    const pass: TablePass = new TablePass({ after, atMs, sizeBytesMax, hasPartitions, valuesMax: 100 });
    for (const record of records) if (pass.wants(record.key)) pass.add(record);
    const result = pass.finish();
    for (const { columns } of result.rows)
      rows.push(Object.fromEntries([...columns].map(([name, value]) => [name, JSON.parse(value)])));
    for (const warning of result.warnings) warnings.add(warning);
    [after, passes] = [result.next, passes + 1];
  } while (after !== null);
  return { rows, warnings: [...warnings], passes };
}

test.each([1, 2, 3, 4, 5, 6])(
  'the rows equal a model of the table, at any time and in little memory: seed %i',
  (seed) => {
    const random = new SeededRandom(seed);
    const [model, records] = [new Map<number, object>(), [] as TableRecord[]];
    const atMs = seed % 2 === 0 ? 400 : 600;
    let expected: object[] = [];
    for (let timeMs = 1; timeMs <= 600; timeMs++) {
      const id = random.below(120);
      // A new partition moves some keys.
      const partition = id % (1 + (seed % 3) + Number(timeMs > 300 && seed > 3));
      const write = (key: Buffer | null, value: Buffer | null): number =>
        records.push({ partition, offset: records.length, timestamp: timeMs, key, value });
      if (timeMs === 100) {
        model.clear();
        write(null, change('t', null, timeMs));
      } else if (model.has(id) && random.chance(0.3)) {
        model.delete(id);
        write(json({ id }), change('d', null, timeMs));
        if (random.chance(0.5)) write(json({ id }), null);
      } else {
        write(json({ id }), change(model.has(id) ? 'u' : 'c', { id, timeMs }, timeMs));
        model.set(id, { id, timeMs });
      }
      if (timeMs === atMs)
        expected = [...model].sort(([left], [right]) => left - right).map(([, row]) => row);
    }
    const { passes, rows } = tableOf(
      records.toSorted((left, right) => right.partition - left.partition),
      atMs,
      12_000,
    );
    expect(rows).toEqual(expected);
    expect(passes).toBeGreaterThan(3);
  },
);

const KEY = json({ id: 1 });

test.each<[string, [Buffer | null, TableRecord['value']][], object[], RegExp?]>([
  [
    'a large value that PostgreSQL did not send again',
    [
      [KEY, change('c', { text: 'long', n: 1 })],
      [KEY, change('u', { text: '__debezium_unavailable_value', n: 2 })],
    ],
    [{ text: 'long', n: 2 }],
  ],
  ['a flattened row', [[KEY, json({ n: 1 })]], [{ id: 1, n: 1 }]],
  [
    'a flattened deletion',
    [
      [KEY, json({ n: 1 })],
      [KEY, json({ __deleted: 'true' })],
    ],
    [],
  ],
  ['text and bytes', [[Buffer.from('k'), Buffer.of(0, 255)]], [{ '(key)': 'k', '(value)': '0x00ff' }]],
  [
    'a flattened row that lacks a large value',
    [
      [KEY, json({ a: 'long' })],
      [KEY, json({ a: '__debezium_unavailable_value', b: '__debezium_unavailable_value' })],
    ],
    [{ id: 1, a: 'long', b: '__debezium_unavailable_value' }],
    /did not send them again/,
  ],
  [
    'an update without the new row',
    [
      [KEY, change('c', { n: 1 })],
      [KEY, change('u', null)],
    ],
    [{ id: 1 }],
    /has only changes/,
  ],
  [
    'an event with too many values',
    [[KEY, change('c', { list: Array(200).fill(0) })]],
    [{ id: 1 }],
    /could not be decoded/,
  ],
  [
    'two tables, of which one is truncated',
    [
      [KEY, change('c', { n: 1 }, 1, 'a')],
      [json({ id: 2 }), change('c', { m: 2 }, 1, 'b')],
      [null, change('t', null, 2, 'a')],
    ],
    [{ m: 2 }],
  ],
  [
    'a renamed key',
    [
      [KEY, change('c', { id: 1 })],
      [json({ key: 1 }), change('u', { key: 1 })],
    ],
    [{ id: 1 }, { key: 1 }],
    /may appear twice/,
  ],
  ['flattened rows without a key', [[null, json([1])]], [{ '(value)': [1] }], /Without a key/],
  ['a logical message', [[KEY, change('m', null)]], []],
  ['an unreadable value', [[KEY, 'unreadable']], [{ id: 1 }], /could not be decoded/],
  [
    'a table without a key',
    [
      [null, change('c', { n: 1 })],
      [null, change('d', null)],
    ],
    [{ n: 1 }],
    /Without a key, 1 record/,
  ],
])('the rows of %s', (_title, pairs, rows, warning = undefined) => {
  const table = tableOf(
    pairs.map(([key, value], offset) => ({ key, value, offset, partition: 0, timestamp: 1 })),
  );
  expect(table).toMatchObject({ rows, warnings: warning ? [expect.stringMatching(warning)] : [] });
});
