import {
  compareStamps,
  inheritValues,
  latestVersions,
  sizeBytesOf,
  stampOf,
  type Version,
  withChange,
} from '../../../../src/client/cdc/table-versions';
import { PARTIAL, PLACEHOLDER, version } from './versions';

type Fields = Partial<Version>;

const after = (...changes: Fields[]) => changes.map(version).reduce<readonly Version[]>(withChange, []);

test.each<[string, Fields, number]>([
  ['the offset within a partition', { partition: 0, offset: 4, position: [6, 6] }, -1],
  ['the first part of the position', { position: [4, 9] }, -1],
  ['the second part of the position', { position: [5, 6] }, 1],
  ['the position against the commit time', { position: [4, 0], committedAtMs: 11 }, -1],
  ['the position against the timestamp', { position: [4, 0], timestamp: 11 }, -1],
  ['both clocks against the position', { position: [4, 0], committedAtMs: 11, timestamp: 11 }, 1],
  ['the position against the commit time alone', { position: [4, 0], committedAtMs: 11, timestamp: 9 }, -1],
  ['the position against the timestamp alone', { position: [4, 0], committedAtMs: 9, timestamp: 11 }, -1],
  ['the commit time at equal positions', { committedAtMs: 9, timestamp: 11 }, -1],
  ['the commit time without a position', { position: null, committedAtMs: 11 }, 1],
  ['the timestamp without a commit time', { committedAtMs: null, timestamp: 11 }, 1],
  ['nothing if the positions are of different kinds', { position: [9] }, 0],
])('changes are ordered by %s', (_, fields, sign) => {
  const one = version({ offset: 5, position: [5, 5], committedAtMs: 10 });
  const other = { ...one, partition: 1, ...fields };
  expect([compareStamps(other, one), compareStamps(one, other)].map(Math.sign)).toEqual([sign, 0 - sign]);
});

describe('inherited values', () => {
  const arrayOf = (length: number) => ({ row: `{"a":["${'x'.repeat(length - 4)}"]}` });
  const NULLED = { row: '{"a":null}', mayBePartial: true };

  test.each<[string, Fields, Fields, Fields]>([
    [
      'a placeholder is filled',
      { timestamp: 3 },
      PARTIAL,
      { row: '{"a":1}', hasPlaceholders: false, filledSinceMs: 3 },
    ],
    [
      'the oldest source is remembered',
      { filledSinceMs: 2 },
      PARTIAL,
      { row: '{"a":1}', hasPlaceholders: false, filledSinceMs: 2 },
    ],
    [
      'a new column keeps its placeholder',
      {},
      { ...PARTIAL, row: `{"a":2,"b":"${PLACEHOLDER}"}` },
      { filledSinceMs: 10 },
    ],
    ['an update without a null is left alone', arrayOf(200), { mayBePartial: true }, {}],
    ['a row without arrays loses none', {}, NULLED, {}],
    ['a deleted row gives nothing', { row: null }, PARTIAL, {}],
    ['a deletion takes nothing', {}, { ...NULLED, row: null }, {}],
    ['a large array may be lost', arrayOf(200), NULLED, { nulledArrays: ['a'], hasPlaceholders: false }],
    [
      'it stays in doubt',
      { ...NULLED, nulledArrays: ['a'] },
      NULLED,
      { nulledArrays: ['a'], hasPlaceholders: false },
    ],
  ])('%s', (_, earlier, later, changed) => {
    const result = version(later);
    inheritValues(result, version(earlier));
    expect(result).toEqual(version({ ...later, ...changed }));
  });

  test.each<[string, Fields, Fields]>([
    ['a small array', arrayOf(199), NULLED],
    ['a long text', { row: `{"a":"${'x'.repeat(300)}","b":[]}` }, NULLED],
    ['an array that was replaced', arrayOf(200), { ...NULLED, row: '{"a":[],"b":null}' }],
    ['an array in a complete update', arrayOf(200), { ...PARTIAL, row: `{"a":null,"b":"${PLACEHOLDER}"}` }],
  ])('%s is not reported as lost', (_, earlier, later) => {
    expect(after(earlier, later)[0]!.nulledArrays).toBeUndefined();
  });
});

test.each<[Fields, Fields, boolean]>([
  [{ position: [1] }, { position: [2] }, true],
  [{ position: [2] }, { position: [1] }, false],
  [{ position: [1], row: null }, { position: [2] }, false],
  [{ position: [1] }, { position: [2], operation: 'update' }, false],
  [{ position: [1] }, { position: [2], operation: 'snapshot' }, false],
  [{ position: [1] }, { position: [1] }, false],
  [{ position: [1] }, { position: [1], row: '{}' }, true],
  [{ position: [1], operation: 'snapshot' }, { position: [1], row: '{}' }, false],
  [{ position: [1], operation: 'snapshot' }, { position: [1], row: '{}', operation: 'snapshot' }, true],
  [{ position: [1], operation: 'update' }, { position: [1], row: '{}', operation: 'update' }, false],
  [{ committedAtMs: 1, position: [1] }, { committedAtMs: 2 }, true],
  [{ committedAtMs: 1 }, { committedAtMs: 2, position: [1] }, true],
  [{ committedAtMs: 2 }, { committedAtMs: 2 }, false],
  [{}, { committedAtMs: 2 }, false],
  [{ committedAtMs: 1, operation: 'snapshot' }, { committedAtMs: 2 }, false],
  [{ committedAtMs: 1 }, { committedAtMs: 2, operation: 'snapshot' }, false],
  [{}, { operation: 'put', keyChange: 'k', row: '{}' }, true],
  [{}, { operation: 'put', keyChange: 'k', row: null }, false],
  [{}, { operation: 'put', keyChange: 'k' }, false],
  [{}, { operation: 'put', row: '{}' }, false],
])('the row %j is overwritten by %j: %s', (earlier, later, expected) => {
  expect(after(earlier, later)[0]!.overwritten).toEqual(expected ? stampOf(version(earlier)) : undefined);
});

test.each<[keyof Version, Fields[], unknown[]]>([
  ['copies', [{ copies: 3 }, { copies: -1 }], [2]],
  ['overwritten', [{ overwritten: stampOf(version()) }, {}], [stampOf(version())]],
  ['isShared', [{ isShared: true }, {}], [true]],
  ['isShared', [{}, {}], [undefined]],
  ['isShared', [{}, { table: 'u' }, { table: '' }], [true]],
  ['lacksInsert', [{}, { lacksInsert: true }], [false]],
  ['lacksInsert', [{ lacksInsert: true }, { lacksInsert: true }], [true]],
  ['keyChange', [{ keyChange: 'k' }, {}], ['k']],
  ['keyChange', [{ keyChange: 'k' }, { keyChange: 'l' }], ['l']],
  ['keyChange', [{ keyChange: 'k' }, { row: null }], [undefined]],
  ['keyChange', [{ keyChange: 'k', row: null }, {}], [undefined]],
  ['table', [{}, { table: 'u' }], ['t', 'u']],
  ['table', [{ table: '' }, {}], ['t']],
  ['table', [{}, { table: 'u', operation: 'put' }], ['u']],
  ['table', [{}, { table: 'u', operation: 'tombstone' }], ['u']],
  ['partition', [{}, { partition: 1 }], [0, 1]],
  [
    'offset',
    [
      { operation: 'delete', row: null },
      { operation: 'tombstone', offset: 1 },
    ],
    [0],
  ],
  [
    'offset',
    [
      { operation: 'tombstone', row: null },
      { operation: 'tombstone', offset: 1 },
    ],
    [1],
  ],
])('%s after the changes %j is %j', (field, changes, expected) => {
  expect(after(...changes).map((one) => one[field])).toEqual(expected);
});

test.each<[keyof Version, Fields[], unknown[]]>([
  ['partition', [{ position: [2] }, { position: [1] }], [0]],
  ['partition', [{ committedAtMs: 1, timestamp: 11 }, { committedAtMs: 1 }], [0]],
  ['table', [{ table: 'b' }, { table: 'a' }, { table: 'c' }], ['a', 'b', 'c']],
  ['overwritten', [{ position: [1] }, { position: [2] }], [undefined]],
  ['isUnordered', [{ timestamp: 1 }, { table: 'u' }, { table: '' }], [true]],
  ['isUnordered', [{}, {}], [true]],
  ['isUnordered', [{}, { table: 'u' }], [false, false]],
  ['isUnordered', [{ copies: 1 }, { copies: 1 }], [false]],
  ['isUnordered', [{}, { timestamp: 20, filledSinceMs: 10 }], [true]],
  ['isUnordered', [{}, { timestamp: 20, filledSinceMs: 11 }], [false]],
])('%s after merging the partitions %j is %j', (field, changes, expected) => {
  const versions = changes.map((fields, partition) => version({ partition, ...fields }));
  expect(latestVersions(versions).map((one) => one[field])).toEqual(expected);
});

test.each<[Fields, number]>([
  [{}, 406],
  [{ row: '{}' }, 410],
  [{ keyChange: 'abc' }, 412],
  [{ defaulted: ['a', 'b'], nulledArrays: ['c'] }, 550],
])('a version with %j counts as %d bytes', (fields, sizeBytes) => {
  const one = version({ row: null, ...fields });
  expect(sizeBytesOf('id', [one, one])).toBe(2 * sizeBytes);
});
