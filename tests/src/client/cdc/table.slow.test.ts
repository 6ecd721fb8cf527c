import { readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { gunzipSync } from 'node:zlib';
import { FileSorter } from '../../../../src/cli/commands/file-sorter';
import { ConnectJson } from '../../../../src/client/cdc/logical-values';
import { TableFold, type TableOptions } from '../../../../src/client/cdc/table';
import { keyMatcher } from '../../../../src/client/cdc/table-lookup';
import type { Part, TableRecord } from '../../../../src/client/cdc/table-records';
import { RangeStore, type RowStore, SortingStore } from '../../../../src/client/cdc/table-stores';
import { SeededRandom } from '../../../sim/random';
import { checkTable, RECORDING, type TableCase } from '../../../support/table-values';

type Value = Buffer | null | 'unreadable';
type TestRecord = TableRecord & { readonly key: Buffer | null; readonly value: Value };

const PLACEHOLDER = '__debezium_unavailable_value';
const json = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));
const change = (op: string, after: object | null, timeMs = 1, table = 't', lsn?: number): Buffer =>
  json({ op, after, source: { table, ts_ms: timeMs, lsn } });

function fold(records: readonly TestRecord[], store: RowStore, options: Partial<TableOptions> = {}) {
  const table = new TableFold(store, {
    atMs: null,
    isCompacted: null,
    isTrimmed: false,
    keyChangesSizeBytesMax: 1e7,
    ...options,
  });
  const connect = new ConnectJson();
  const partOf = (value: Value): Part | null => {
    if (value === 'unreadable') return { bytes: Buffer.of(0), isUnreadable: true };
    const bytes = value && (connect.unwrap(value) ?? value);
    return bytes && { bytes, schema: connect.schemaOf(bytes) };
  };
  let reads = 0;
  do {
    reads++;
    for (const record of records) {
      const key = partOf(record.key);
      if (table.wants(record, key)) table.add(record, key, partOf(record.value));
    }
  } while (table.maybeRestart());
  return {
    lines: Array.from(table.rows(), (row) => row.json),
    warnings: table.warnings(),
    reads,
    isFlattened: table.isFlattened,
  };
}

/** Reads the table as the command does and as the console does, each in little memory, and checks that they agree. */
function tableOf(records: readonly TestRecord[], options: Partial<TableOptions> = {}, sizeBytesMax = 6_000) {
  const sorter = new FileSorter(tmpdir(), sizeBytesMax);
  const whole = fold(records, new SortingStore(sorter, sizeBytesMax), options);
  sorter.clear();
  const hasPartitions = records.some(({ partition }) => partition > 0);
  const pages: (typeof whole)[] = [];
  let after: string | null = null;
  do {
    const store: RangeStore = new RangeStore({ after, sizeBytesMax, hasPartitions });
    pages.push(fold(records, store, options));
    after = store.lastId;
  } while (after !== null);
  expect(pages.flatMap(({ lines }) => lines)).toEqual(whole.lines);
  if (pages.length === 1) expect(pages[0]!.warnings).toEqual(whole.warnings);
  return { ...whole, rows: whole.lines.map((line) => JSON.parse(line)), pages: pages.length };
}

interface Recorded extends TableCase {
  records: (Omit<TableRecord, 'headers'> & {
    key: string | null;
    value: string | null;
    headers: { name: string; value: string }[];
  })[];
}

const recorded: Recorded[] = JSON.parse(gunzipSync(readFileSync(RECORDING)).toString());

test.each(recorded.map((one) => [one.topic, one] as const))(
  'what Debezium wrote to %s',
  (topic, expected) => {
    const bytesOf = (text: string | null) => (text === null ? null : Buffer.from(text));
    const records = expected.records.map((record) => ({
      ...record,
      key: bytesOf(record.key),
      value: bytesOf(record.value),
      headers: record.headers.map(({ name, value }) => ({ key: name, value: bytesOf(value) })),
    }));
    const { lines, warnings } = tableOf(
      records,
      { isCompacted: false },
      topic.includes('large') ? 400_000 : 10_000,
    );
    expect(checkTable(expected, lines, warnings)).toBe(expected.isEqual);
  },
);

/** Two tables in one topic. Ten changes share a commit time, and no update has the large column. */
function randomHistory(seed: number, atMs: number) {
  const random = new SeededRandom(seed);
  const tables = { a: new Map<number, object>(), b: new Map<number, object>() };
  const records: TestRecord[] = [];
  let expected: object[] = [];
  for (let lsn = 1; lsn <= 400; lsn++) {
    const [table, id, newId] = [random.pick(['a', 'b'] as const), random.below(40), random.below(40)];
    const [model, timeMs] = [tables[table], Math.ceil(lsn / 10)];
    // A new partition moves some keys.
    const partitions = 1 + (seed % 3) + Number(lsn > 200 && seed > 3);
    const write = (op: string, at: number, after: object | null, header = 'other'): void => {
      const record = {
        partition: at % partitions,
        timestamp: lsn,
        key: op === 't' ? null : json({ id: at }),
        headers: [{ key: header, value: null }],
      };
      records.push({ ...record, offset: records.length, value: change(op, after, timeMs, table, lsn) });
      if (op === 'd' && random.chance(0.5)) records.push({ ...record, offset: records.length, value: null });
    };
    const old = model.get(id);
    if (lsn === 105 || lsn === 155) {
      model.clear();
      write('t', id, null);
    } else if (old === undefined) {
      model.set(id, { id, lsn, large: `value ${lsn}` });
      write('c', id, model.get(id)!);
    } else if (random.chance(0.5)) {
      model.set(id, { ...old, lsn });
      write('u', id, { id, lsn, large: PLACEHOLDER });
    } else if (model.has(newId) || seed > 3) {
      model.delete(id);
      write('d', id, null);
    } else {
      model.set(newId, { ...old, id: newId, lsn }).delete(id);
      write('d', id, null, '__debezium.newkey');
      write('c', newId, { id: newId, lsn, large: PLACEHOLDER }, '__debezium.oldkey');
    }
    if (timeMs === atMs)
      expected = [...tables.a, ...tables.b].sort(([left], [right]) => left - right).map(([, row]) => row);
  }
  return { expected, records: records.sort((left, right) => right.partition - left.partition) };
}

test.each([1, 2, 3, 4, 5, 6])(
  'the rows equal a model of the tables, at any time and in little memory: seed %i',
  (seed) => {
    const atMs = seed % 2 === 0 ? 25 : 40;
    const { expected, records } = randomHistory(seed, atMs);
    const { pages, reads, rows, warnings } = tableOf(records, { atMs, isCompacted: false }, 10_000);
    expect(rows).toEqual(expected);
    expect(warnings).toEqual([expect.stringMatching(/^Several tables share/)]);
    expect(reads).toBe(seed > 3 ? 1 : 2);
    expect(pages).toBeGreaterThan(2);
  },
);

test('key changes beyond the limit leave their placeholders, with a warning', () => {
  const { warnings } = tableOf(randomHistory(1, 40).records, { keyChangesSizeBytesMax: 20_000 }, 1e6);
  expect(warnings.join()).toContain('did not send them again');
});

const KEY = json({ id: 1 });

test.each<[string, [key: Buffer | null, value: Value, partition?: number][], object[], ...RegExp[]]>([
  [
    'a large value that PostgreSQL did not send again',
    [
      [KEY, change('c', { text: 'long', n: 1 })],
      [KEY, change('u', { text: PLACEHOLDER, n: 2 })],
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
      [KEY, json({ a: PLACEHOLDER, b: PLACEHOLDER })],
    ],
    [{ id: 1, a: 'long', b: PLACEHOLDER }],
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
    /no complete snapshot/,
  ],
  ['flattened rows without a key', [[null, json([1])]], [{ '(value)': [1] }], /Without a key/],
  [
    'equal rows without a key around a TRUNCATE',
    [
      [null, change('c', { n: 1 }, 1)],
      [null, change('c', { n: 1 }, 3)],
      [null, change('t', null, 2), 1],
    ],
    [{ n: 1 }],
    /have no key/,
  ],
  [
    'documents with different fields',
    [
      [KEY, change('c', { _id: 1 })],
      [json({ id: 2 }), change('c', { _id: 2, n: 1 })],
    ],
    [{ _id: 1 }, { _id: 2, n: 1 }],
  ],
  [
    'fields that are named like those of an event',
    [[KEY, json({ op: 'add', after: 1 })]],
    [{ id: 1, op: 'add', after: 1 }],
  ],
  ['text that begins like JSON', [[KEY, Buffer.from('{a')]], [{ id: 1, '(value)': '{a' }]],
  [
    'a large array that another database has set to null',
    [
      [KEY, change('c', { a: ['x'.repeat(300)], b: 1 })],
      [KEY, change('u', { a: null, b: PLACEHOLDER })],
    ],
    [{ a: null, b: 1 }],
  ],
  [
    'a row after a tombstone for two tables',
    [
      [KEY, json({ __table: 'a' })],
      [KEY, json({ __table: 'b' })],
      [KEY, null],
      [KEY, json({ __table: 'a' })],
    ],
    [{ id: 1, __table: 'a' }],
    /Several tables share/,
  ],
  ['a logical message', [[KEY, change('m', null)]], []],
  ['an unreadable value', [[KEY, 'unreadable']], [{ id: 1 }], /could not be decoded/],
  [
    'a table without a key',
    [
      [null, change('c', { n: 1 })],
      [null, change('d', null)],
    ],
    [{ n: 1 }],
    /have no key/,
    /Without a key, 1 record/,
  ],
  [
    'a TRUNCATE of the same time in another partition, without positions',
    [
      [KEY, change('c', { n: 1 }), 1],
      [null, change('t', null)],
    ],
    [],
    /order of changes .* 1 row/,
  ],
  [
    'a key with changes of the same time in two partitions',
    [
      [KEY, change('c', { n: 1 }), 1],
      [KEY, change('u', { n: 2 })],
    ],
    [{ n: 2 }],
    /order of changes/,
  ],
  [
    'a large value whose key returns to a partition',
    [
      [KEY, change('c', { a: 'old' }, 1)],
      [KEY, change('u', { a: 'new' }, 2), 1],
      [KEY, change('u', { a: PLACEHOLDER }, 3)],
    ],
    [{ a: 'old' }],
    /order of changes/,
  ],
  [
    'a TRUNCATE that waited for a lock',
    [
      [KEY, change('c', { n: 1 }, 9, 't', 1), 1],
      [null, change('t', null, 5, 't', 2)],
    ],
    [],
  ],
  [
    'a database whose positions began again',
    [
      [null, change('t', null, 1, 't', 900)],
      [KEY, change('c', { n: 1 }, 2, 't', 1), 1],
    ],
    [{ n: 1 }],
  ],
  [
    'an insert that is delivered twice',
    [
      [KEY, change('c', { n: 1 }, 1, 't', 1)],
      [KEY, change('c', { n: 1 }, 1, 't', 1)],
    ],
    [{ n: 1 }],
  ],
  [
    'a key that is not unique',
    [
      [KEY, change('c', { n: 1 }, 1, 't', 1)],
      [KEY, change('c', { n: 2 }, 1, 't', 2)],
      [KEY, change('d', null, 1, 't', 3)],
    ],
    [],
    /For 1 key, an insert replaced/,
  ],
  [
    'a second snapshot',
    [
      [KEY, change('r', { n: 1 }, 1, 't', 1)],
      [json({ id: 2 }), change('r', { n: 2 }, 2, 't', 5)],
    ],
    [{ n: 1 }, { n: 2 }],
    /later snapshot lacks 1 row/,
  ],
  [
    'a tombstone for a key of two tables',
    [
      [KEY, json({ __table: 'a' })],
      [KEY, json({ __table: 'b' })],
      [KEY, null],
    ],
    [],
    /Several tables share 1 key/,
  ],
  [
    'events that a transform has flattened since',
    [
      [KEY, change('c', { id: 1, n: 1 })],
      [KEY, json({ n: 2, __table: 't' })],
    ],
    [{ id: 1, n: 2, __table: 't' }],
  ],
  [
    'an event without its source',
    [[KEY, json({ op: 'd', after: null })]],
    [{ id: 1, op: 'd', after: null }],
    /cannot be read as rows/,
  ],
  [
    'an envelope whose schema is unknown',
    [[KEY, json({ schemaId: 1, payload: null })]],
    [{ id: 1, schemaId: 1, payload: null }],
    /--registry/,
  ],
])('the rows of %s', (_title, records, rows, ...warnings) => {
  expect(tableOf(numbered(records), { valuesMax: 100, isCompacted: false })).toMatchObject({
    rows,
    warnings: warnings.map((pattern) => expect.stringMatching(pattern)),
  });
});

test.each<[string, [op: string, timeMs: number, lsn?: number][], boolean]>([
  [
    'one snapshot',
    [
      ['r', 1, 5],
      ['r', 1, 5],
    ],
    true,
  ],
  [
    'one COPY',
    [
      ['c', 1, 5],
      ['c', 1, 5],
    ],
    true,
  ],
  [
    'two inserts without positions',
    [
      ['c', 1],
      ['c', 2],
    ],
    true,
  ],
  [
    'two snapshots',
    [
      ['r', 1, 5],
      ['r', 2, 6],
    ],
    false,
  ],
  [
    'an insert and an incremental snapshot',
    [
      ['c', 1, 5],
      ['r', 2],
    ],
    false,
  ],
  [
    'an insert during a snapshot',
    [
      ['r', 1],
      ['c', 2],
    ],
    false,
  ],
  [
    'a snapshot at the position of an insert',
    [
      ['c', 1, 5],
      ['r', 1, 5],
    ],
    false,
  ],
  [
    'a replay',
    [
      ['c', 2, 6],
      ['c', 1, 5],
    ],
    false,
  ],
  [
    'a replay without positions',
    [
      ['u', 1],
      ['c', 1],
    ],
    false,
  ],
  [
    'two updates',
    [
      ['u', 1, 5],
      ['u', 1, 5],
    ],
    false,
  ],
])('whether different rows of one key from %s are reported', (_title, events, isReported) => {
  const records = numbered(events.map(([op, timeMs, lsn], n) => [KEY, change(op, { n }, timeMs, 't', lsn)]));
  expect(tableOf(records).warnings).toEqual(
    isReported ? [expect.stringContaining('the key is not unique')] : [],
  );
});

test('a flattened row that moves to an occupied key is reported, as with a deferrable primary key', () => {
  const warningsOf = (header: string, value: Value) => {
    const [first, second] = numbered([
      [KEY, json({ n: 1 })],
      [KEY, value],
    ]);
    return tableOf([
      first!,
      { ...second!, headers: [{ key: `__debezium.${header}`, value: null }] },
    ]).warnings.join();
  };
  expect(warningsOf('oldkey', json({ n: 2 }))).toContain('an insert replaced');
  expect(warningsOf('oldkey', json({ n: 1 }))).toBe('');
  expect(warningsOf('newkey', json({ __deleted: 'true' }))).toBe('');
});

test.each([
  [{ schema: { name: 'db.t.Value' }, payload: { op: 'c', after: 'x' } }, true],
  [{ schema: { name: 'db.t.Envelope' }, payload: { op: 'c', after: 'x' } }, false],
  [{ schemaId: 1, payload: {} }, false],
])('%j is a flattened row: %s', (value, isRow) => {
  const headers = [{ key: '__debezium.context.taskId', value: null }];
  const { isFlattened, warnings } = tableOf([{ ...numbered([[KEY, json(value)]])[0]!, headers }]);
  expect([isFlattened, warnings.length]).toEqual([isRow, isRow ? 0 : 1]);
});

test('after retention, a row that begins with an update is not blamed on the snapshot', () => {
  const { warnings } = tableOf(numbered([[KEY, change('u', { n: 1 })]]), {
    isCompacted: false,
    isTrimmed: true,
  });
  expect(warnings).toEqual([expect.stringMatching(/^The oldest records were deleted/)]);
});

function numbered(records: readonly [Buffer | null, Value, number?][]): TestRecord[] {
  return records.map(([key, value, partition = 0], offset) => ({
    key,
    value,
    offset,
    partition,
    timestamp: offset,
    headers: [],
  }));
}

test('a default is no longer doubted once its column has had a NULL', () => {
  const schema = {
    name: 'db.t.Value',
    fields: [{ field: 'day', name: 'io.debezium.time.Date', optional: true, default: 0 }],
  };
  const warningsOf = (...days: (number | null)[]) =>
    tableOf(numbered(days.map((day, id) => [json({ id }), json({ schema, payload: { day } })]))).warnings
      .length;
  expect([warningsOf(5), warningsOf(5, 0), warningsOf(0, null)]).toEqual([0, 1, 0]);
});

test('tables that share a key may lose rows to compaction, and must fit into memory together', () => {
  const records = numbered(['a', 'b'].map((table) => [KEY, change('u', { table }, 1, table)]));
  expect(tableOf(records, { isCompacted: true }).warnings).toEqual([
    expect.stringMatching(/^The topic is compacted.*equal keys/),
    expect.stringMatching(/^Several tables/),
  ]);
  expect(() => tableOf(records, {}, 600)).toThrow(
    '2 tables or partitions, which exceed the limit of 600 bytes',
  );
});

test.each([
  ['7', [1, 2]],
  ['7, us', [2]],
  ['id = 70', [3]],
  ['region=7', []],
  ['{ "region": "eu", "id": 7 }', [1]],
  ['a,b=ü', [0]],
])('a look-up of %s', (query, expected) => {
  const keys = [
    Buffer.from('a,b=ü'),
    json({ id: 7, region: 'eu' }),
    json({ id: 7, region: 'us' }),
    json({ id: 70, region: 'eu' }),
    null,
  ];
  const { rows } = tableOf(numbered(keys.map((key, n) => [key, json({ n })])), {
    matches: keyMatcher(query),
  });
  expect(rows.map(({ n }) => n)).toEqual(expected);
});
