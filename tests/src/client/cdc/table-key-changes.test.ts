import { KeyChanges } from '../../../../src/client/cdc/table-key-changes';
import { sizeBytesOf, type Version } from '../../../../src/client/cdc/table-versions';
import { PARTIAL, PLACEHOLDER, version } from './versions';

const LEAVES = { row: null, keyChange: 'k' };

/** Whether the row that the key change `k` has created gets its value from these changes of its old key. */
function isCompleted(changes: Partial<Version>[], keys = new KeyChanges(10_000)): boolean {
  keys.addOldKey('old');
  for (const fields of changes) keys.follow('old', version(fields));
  const moved = version({ ...PARTIAL, keyChange: 'k' });
  keys.complete(moved);
  return !moved.hasPlaceholders;
}

test.each<[string, Partial<Version>[], boolean]>([
  ['one change of the key', [{}, LEAVES], true],
  ['a change that was sent twice', [{}, LEAVES, {}, LEAVES], true],
  ['a deletion that was sent twice', [{}, LEAVES, LEAVES], true],
  ['a chain of changes', [{}, { ...LEAVES, keyChange: 'j' }, { ...PARTIAL, keyChange: 'j' }, LEAVES], true],
  ['a cycle', [{ ...PARTIAL, keyChange: 'k' }, LEAVES], false],
  ['two changes that cannot be told apart', [{}, LEAVES, { row: '{"a":2}' }, LEAVES], false],
  ['a row in another partition', [{ partition: 1 }, LEAVES], false],
  ['a row of another table', [{ table: 'u' }, LEAVES], false],
  ['an insert', [{}, { keyChange: 'k' }], false],
])('whether a large value is found after %s', (_, changes, expected) => {
  expect(isCompleted(changes)).toBe(expected);
});

test('old keys take half of the memory, and each counts once', () => {
  const keys = new KeyChanges(2 * 104);
  for (const id of ['aa', 'aa', 'bb', 'cc']) keys.addOldKey(id);
  expect(['aa', 'bb', 'cc'].map((id) => keys.isOldKey(id))).toEqual([true, true, false]);
});

test.each([
  [0, true],
  [1, false],
])('with %d bytes too many, keys and rows are kept: %s', (excess, expected) => {
  const sizeBytes = 106 + sizeBytesOf('k', [version()]) + sizeBytesOf('old', [version(LEAVES)]);
  const keys = new KeyChanges(sizeBytes - excess);
  expect([isCompleted([{}, LEAVES], keys), keys.isOldKey('old')]).toEqual([expected, expected]);
});

test('an ordinary deletion keeps no row in memory', () => {
  const keys = new KeyChanges(106 + sizeBytesOf('old', [version()]));
  expect([isCompleted([{}, { row: null }], keys), keys.isOldKey('old')]).toEqual([false, true]);
});

test('a row that is complete takes nothing from still older keys', () => {
  const keys = new KeyChanges(10_000);
  keys.addOldKey('old');
  const changes = [
    { row: `{"b":["${'x'.repeat(200)}"]}` },
    { ...LEAVES, keyChange: 'j' },
    { keyChange: 'j' },
    LEAVES,
  ];
  for (const fields of changes) keys.follow('old', version(fields));
  const moved = version({
    ...PARTIAL,
    row: `{"a":"${PLACEHOLDER}","b":null}`,
    keyChange: 'k',
    mayBePartial: true,
  });
  keys.complete(moved);
  expect([moved.row, moved.nulledArrays]).toEqual(['{"a":1,"b":null}', undefined]);
});
