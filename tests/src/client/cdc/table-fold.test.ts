// What a fold reads, when it reads again, and how it orders a TRUNCATE.
import { TableFold, type TableOptions } from '../../../../src/client/cdc/table';
import { RangeStore } from '../../../../src/client/cdc/table-stores';
import { PLACEHOLDER } from './versions';

interface Event {
  readonly op?: string;
  readonly key?: string | null;
  readonly header?: 'oldkey' | 'newkey';
  readonly partition?: number;
  readonly timestamp?: number;
  readonly table?: string;
  readonly lsn?: number;
  readonly before?: object;
  readonly after?: object;
}

const KEYLESS: Event = { key: null };
const TRUNCATE: Event = { op: 't', key: null };
const MOVED: Event = { header: 'oldkey', after: { a: PLACEHOLDER } };

const newFold = (options: Partial<TableOptions> = {}) =>
  new TableFold(new RangeStore({ after: null, sizeBytesMax: 1e6, hasPartitions: true }), {
    atMs: null,
    isCompacted: false,
    isTrimmed: false,
    keyChangesSizeBytesMax: 1e6,
    ...options,
  });

/** Returns the offsets that the fold has wanted. */
const read = (fold: TableFold, events: Event[]): number[] =>
  events.flatMap(({ header, key = 'k', lsn, partition = 0, table = 't', timestamp = 5, ...rest }, offset) => {
    const headers = ['context', header ?? 'other'].map((name) => ({
      key: `__debezium.${name}`,
      value: null,
    }));
    const record = { partition, offset, timestamp, headers };
    const part = key === null ? null : { bytes: Buffer.from(key) };
    if (!fold.wants(record, part)) return [];
    const value = { op: 'c', after: { a: 1 }, source: { table, lsn, ts_ms: 1 }, ...rest };
    fold.add(record, part, { bytes: Buffer.from(JSON.stringify(value)) });
    return offset;
  });

const resultOf = (fold: TableFold) => [Array.from(fold.rows(), ({ offset }) => offset), fold.warnings()];
const containing = (texts: string[]) => texts.map((text) => expect.stringContaining(text));

test.each<[Event[], boolean, boolean]>([
  [[], false, false],
  [[{}], false, true],
  [[{}, TRUNCATE], false, false],
  [[KEYLESS], false, true],
  [[KEYLESS, TRUNCATE], true, false],
  [[MOVED], true, true],
  [[{ header: 'oldkey' }], false, true],
  [[{ after: { a: PLACEHOLDER } }], false, true],
])('%j is read again: %s, and may lack a TRUNCATE: %s', (events, restarts, mayLackTruncate) => {
  const fold = newFold();
  read(fold, events);
  expect([fold.mayLackTruncate, fold.maybeRestart(), fold.maybeRestart()]).toEqual([
    mayLackTruncate,
    restarts,
    false,
  ]);
});

test('a look-up first wants the deletions of old keys, and then all their records', () => {
  const fold = newFold({ matches: (key) => `${key}` === 'k' });
  const events: Event[] = [
    { key: 'other' },
    { key: 'old' },
    { key: 'old', op: 'd', header: 'newkey', lsn: 1 },
    { ...MOVED, lsn: 1 },
  ];
  expect([read(fold, events), fold.maybeRestart(), read(fold, events)]).toEqual([[2, 3], true, [1, 2, 3]]);
  expect(Array.from(fold.rows(), ({ json }) => json)).toEqual(['{"a":1}']);
});

test('keys that never change take none of the memory for key changes', () => {
  const fold = newFold({ keyChangesSizeBytesMax: 2_000 });
  const others = Array.from({ length: 20 }, (_, at) => ({ key: `${at}` }));
  do
    read(fold, [
      ...others,
      { key: 'old' },
      { key: 'old', op: 'd', header: 'newkey', lsn: 1 },
      { ...MOVED, lsn: 1 },
    ]);
  while (fold.maybeRestart());
  expect(Array.from(fold.rows(), ({ json }) => json)).toEqual(Array(21).fill('{"a":1}'));
});

const truncateAt = (timestamp: number, partition = 1): Event => ({ ...TRUNCATE, partition, timestamp });
const UNORDERED = 'unknown for 1 row,';

test.each<[string, Event[], number[], string[]]>([
  ['a TRUNCATE with the same timestamp', [{}, truncateAt(5)], [0], [UNORDERED]],
  ['a TRUNCATE with a later timestamp', [{}, truncateAt(6)], [], [UNORDERED]],
  ['an earlier and a later TRUNCATE', [{}, truncateAt(4), truncateAt(6, 2)], [], [UNORDERED]],
  ['a later and an earlier TRUNCATE', [{}, truncateAt(6), truncateAt(4, 2)], [], [UNORDERED]],
  ['a TRUNCATE before and after a row', [TRUNCATE, {}, TRUNCATE], [], []],
  ['an insert of a truncated key', [{ lsn: 1 }, TRUNCATE, { lsn: 3 }], [2], []],
  ['an unordered row that is read twice', [MOVED, truncateAt(4)], [0], [UNORDERED, PLACEHOLDER]],
  ['a key that another table has deleted', [{}, { op: 'd', table: 'u' }], [0], []],
  ['equal rows without a key', [KEYLESS, KEYLESS], [1, 1], ['have no key']],
  [
    'the deletion of an unknown row',
    [{ ...KEYLESS, op: 'd', before: { a: 1 } }],
    [],
    ['have no key', 'Without a key, 1 record'],
  ],
  [
    'the deletion of a row with a placeholder',
    [
      { ...KEYLESS, after: { a: PLACEHOLDER } },
      { ...KEYLESS, op: 'd', before: { a: PLACEHOLDER } },
    ],
    [],
    ['have no key'],
  ],
  [
    'a deletion that precedes its insert',
    [
      { ...KEYLESS, op: 'd', before: { a: PLACEHOLDER } },
      { ...KEYLESS, after: { a: PLACEHOLDER } },
    ],
    [],
    ['have no key'],
  ],
  [
    'a fault that is read twice',
    [{ ...KEYLESS, op: 'd' }, KEYLESS, TRUNCATE],
    [],
    ['have no key', 'Without a key, 1 record'],
  ],
])('the rows and warnings after %s', (_, events, offsets, warnings) => {
  const fold = newFold();
  do read(fold, events);
  while (fold.maybeRestart());
  expect(resultOf(fold)).toEqual([offsets, containing(warnings)]);
});

test.each<[Event, string[]]>([
  [KEYLESS, ['have no key', 'truncated while its topic was being read']],
  [MOVED, []],
])('a TRUNCATE that follows %j only in the second read has the warnings %j', (event, warnings) => {
  const fold = newFold();
  read(fold, [TRUNCATE, event]);
  fold.maybeRestart();
  read(fold, [TRUNCATE, event, TRUNCATE]);
  expect(resultOf(fold)).toEqual([[], containing(warnings)]);
});

test('a TRUNCATE is remembered for 1,000 tables', () => {
  const fold = newFold();
  read(
    fold,
    Array.from({ length: 1_001 }, (_, at) => ({ ...TRUNCATE, table: `${at % 1_000}` })),
  );
  expect(fold.warnings()).toEqual([]);
  read(fold, [TRUNCATE]);
  expect(fold.warnings()).toEqual(containing(['more than 1000 tables']));
});

test.each<[number | null, string, string[]]>([
  [null, '__dbz__physicalTableIdentifier', []],
  [1, '__dbz__physicalTableIdentifier', ['changed since that time']],
  [null, 'id', ['equal keys']],
])(
  'two compacted tables at the time %s with the key column %s have the warnings %j',
  (atMs, column, warnings) => {
    const fold = newFold({ atMs, isCompacted: true });
    read(
      fold,
      ['t', 'u'].map((table) => ({ table, key: JSON.stringify({ [column]: table }) })),
    );
    expect(resultOf(fold)).toEqual([[0, 1], containing(warnings)]);
  },
);
