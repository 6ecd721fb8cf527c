import type { Version } from '../../../../src/client/cdc/table-versions';
import { TABLES_MAX, TableWarnings } from '../../../../src/client/cdc/table-warnings';
import { version } from './versions';

type Fields = Partial<Version>;

const WHOLE = { isTrimmed: false, isCompacted: false };
const SNAPSHOT: Fields = { operation: 'snapshot', position: [5], timestamp: 20 };
const containing = (texts: string[]) => texts.map((text) => expect.stringContaining(text));

function observing(changes: Fields[], warnings = new TableWarnings(WHOLE, false)): TableWarnings {
  for (const [offset, fields] of changes.entries()) warnings.observe(version({ offset, ...fields }), false);
  return warnings;
}

test.each<[Fields[], Fields, string[]]>([
  [[], {}, []],
  [[{}, { shape: 2 }], {}, ['columns of the table have changed']],
  [[{ shape: 2 }, {}], {}, []],
  [[{}, { shape: 2, partition: 1 }], {}, []],
  [[{}, { shape: 2, row: null }, { shape: 2, isUnreadable: true }], {}, []],
  [[{}], { shape: 0 }, []],
  [[SNAPSHOT], { position: [1] }, ['A later snapshot lacks 1 row']],
  [[SNAPSHOT, { ...SNAPSHOT, position: [6] }], { position: [5] }, ['A later snapshot']],
  [[SNAPSHOT], { position: [5] }, []],
  [[SNAPSHOT], { position: [6], timestamp: 20 }, []],
  [[{ ...SNAPSHOT, operation: 'update' }], { position: [1] }, []],
  [
    [SNAPSHOT, { ...SNAPSHOT, position: null }, { ...SNAPSHOT, timestamp: 1 }],
    { position: [1] },
    ['A later snapshot'],
  ],
  [[], { isUnreadable: true }, ['could not be decoded']],
  [[], { hasPlaceholders: true }, ['__debezium_unavailable_value']],
  [[], { lacksInsert: true }, ['no complete snapshot']],
  [[], { defaulted: [...'abcde'] }, ['default of a, b, c, d, e is']],
  [[], { nulledArrays: [...'abcdefg'] }, ['array in a, b, c, d, e, … became']],
  [[], { defaulted: ['x'.repeat(129)] }, [` ${'x'.repeat(128)} `]],
])('after %j, the row %j has the warnings %j', (changes, row, expected) => {
  const warnings = observing(changes);
  warnings.check(version(row));
  expect(warnings.messages()).toEqual(containing(expected));
});

test.each<[boolean | null, boolean, Fields, string[]]>([
  [false, true, { table: 'u' }, []],
  [true, false, {}, []],
  [true, true, {}, ['The topic is compacted, so rows that have changed']],
  [null, false, { table: 'u' }, ['If the topic is compacted, rows may be missing']],
  [true, false, { table: 'u', operation: 'put' }, []],
])('compacted: %s, in the past: %s, second change: %j', (isCompacted, isPast, second, expected) => {
  const warnings = observing([{}, second], new TableWarnings({ ...WHOLE, isCompacted }, isPast));
  expect(warnings.messages()).toEqual(containing(expected));
});

test('compaction explains a missing insert, and loses no row whose key names its table', () => {
  const warnings = new TableWarnings({ ...WHOLE, isCompacted: true }, false);
  for (const table of 'tu') warnings.observe(version({ table }), true);
  warnings.check(version({ lacksInsert: true }));
  expect(warnings.messages()).toEqual([]);
});

test.each<[Fields, boolean, boolean]>([
  [{}, true, false],
  [{ operation: 'put' }, false, true],
  [{ operation: 'put', shape: 0 }, false, false],
])('%j is an event: %s, or a flattened row: %s', (change, hasEvents, hasFlattenedRows) => {
  expect(observing([change])).toMatchObject({ hasEvents, hasFlattenedRows });
});

test('only a table beyond the limit is reported', () => {
  const warnings = observing(Array.from({ length: TABLES_MAX }, (_, at) => ({ table: `${at}` })));
  expect(observing([{ table: '0' }], warnings).messages()).toEqual([]);
  expect(observing([{}], warnings).messages()).toEqual(containing(['more than 1000 tables']));
});

test.each([
  [999, 128, 0],
  [1_000, 1, 1],
  [0, 129, 1],
])('after %d trusted columns, one with %d characters has %d warnings', (count, length, expected) => {
  const [warnings, name] = [observing([]), 'x'.repeat(length)];
  for (let at = 0; at < count; at++) warnings.trust('defaulted', `${at}`);
  warnings.trust('defaulted', name);
  warnings.check(version({ defaulted: [name] }));
  expect(warnings.messages()).toHaveLength(expected);
});
