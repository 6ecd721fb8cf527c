import {
  RangeStore,
  SharedKeyError,
  type Sorter,
  SortingStore,
} from '../../../../src/client/cdc/table-stores';
import { sizeBytesOf, type Version } from '../../../../src/client/cdc/table-versions';
import { version } from './versions';

const ROW_BYTES = sizeBytesOf('a', [version()]);
const rangeOf = (sizeBytesMax: number, hasPartitions = false) =>
  new RangeStore({ after: 'a', sizeBytesMax, hasPartitions });

test.each([
  [4, 'edcbb', 'bcde', 'bcdef'],
  [4, 'fbecd', 'bcd', 'bcd'],
  [0.5, 'cb', 'b', 'b'],
])('a range with room for %d rows that gets %s keeps %s and covers %s', (rows, ids, kept, covered) => {
  const store = rangeOf(rows * ROW_BYTES);
  for (const id of ids) store.add(id, version());
  expect(store.sorted().map(([id]) => id)).toEqual([...kept]);
  expect([...'abcdef'].filter((id) => store.covers(id))).toEqual([...covered]);
});

test.each<[Partial<Version>[], boolean, number]>([
  [[{}, { row: null }], false, 0],
  [[{}, { row: null }], true, 1],
  [[{}, { row: null, table: 'u' }], false, 1],
  [[{ copies: 1 }, { copies: -1 }], false, 0],
  [[{ row: null, isShared: true }], false, 1],
  [[{ row: null, overwritten: version() }], false, 1],
])('after %j, with several partitions: %s, a range holds %d keys', (changes, hasPartitions, count) => {
  const store = rangeOf(10_000, hasPartitions);
  for (const fields of changes) store.add('b', version(fields));
  expect(store.sorted()).toHaveLength(count);
});

test('the rows of one key may fill the store, but not exceed it', () => {
  const store = rangeOf(sizeBytesOf('', [version(), version()]));
  for (const table of 'tu') store.add('b', version({ table }));
  expect(() => store.add('b', version({ table: 'v' }))).toThrow(SharedKeyError);
});

test('rows go to the sorter only once they exceed the memory, and come back unchanged', () => {
  const entries: [string, string][] = [];
  const sorter: Sorter = {
    add: (key, text) => void entries.push([key, text]),
    clear: () => void entries.splice(0),
    sorted: () => entries.toSorted(([left], [right]) => left.localeCompare(right)),
  };
  const store = new SortingStore(sorter, 2 * ROW_BYTES);
  for (const id of 'cb') store.add(id, version());
  expect(entries).toEqual([]);
  const deletion = version({ row: null, keyChange: 'k' });
  for (const id of 'ac') store.add(id, { ...deletion });
  expect(entries).toHaveLength(4);
  expect([...store.sorted()]).toEqual([
    ['a', [deletion]],
    ['b', [version()]],
    ['c', [deletion]],
  ]);
  store.clear();
  expect([entries, [...store.sorted()]]).toEqual([[], []]);
});

test('a range that is cleared is empty', () => {
  const store = rangeOf(ROW_BYTES);
  store.add('b', version());
  store.clear();
  expect(store.sorted()).toEqual([]);
});
