import { buildBatch } from '../../../protocol/batch/record-build';
import { batchDamage, walkBatches } from '../../../storage/read/batch-walk';

const batch = (baseOffset: number, count: number): Buffer =>
  buildBatch({
    baseOffset,
    leaderEpoch: 5,
    records: Array.from({ length: count }, () => ({ timestamp: 1, key: null, value: Buffer.from('value') })),
  });

const THREE = [batch(10, 2), batch(12, 1), batch(13, 4)];
const BYTES = Buffer.concat(THREE);
const [FIRST, SECOND, THIRD] = THREE.map((each) => each.length) as [number, number, number];
const ALL = {
  offset: 10,
  endOffset: 17,
  sizeBytesMax: 10_000,
  atLeastOne: true,
  isChecked: false,
  hasHoles: false,
  rows: null,
  leaderEpochAt: () => 5,
};

test.each([
  ['everything', {}, BYTES.length, { from: 0, to: BYTES.length, nextOffset: 17 }],
  ['from the batch that holds the offset', { offset: 11 }, BYTES.length, { from: 0, to: BYTES.length }],
  ['from the second', { offset: 12 }, BYTES.length, { from: FIRST, to: BYTES.length }],
  ['below the end', { endOffset: 13 }, BYTES.length, { from: 0, to: FIRST + SECOND, nextOffset: 13 }],
  ['an end inside a batch leaves it out', { endOffset: 15 }, BYTES.length, { to: FIRST + SECOND }],
  ['as many as fit', { sizeBytesMax: FIRST + SECOND + THIRD - 1 }, BYTES.length, { to: FIRST + SECOND }],
  ['one at least', { sizeBytesMax: 1 }, BYTES.length, { to: FIRST }],
  ['or none', { sizeBytesMax: 1, atLeastOne: false }, BYTES.length, { from: 0, to: 0 }],
  ['whole ones, when the bytes end', {}, BYTES.length - 1, { to: FIRST + SECOND, neededSizeBytes: 0 }],
  [
    'how much the first one needs',
    { offset: 13 },
    BYTES.length - 1,
    { to: FIRST + SECOND, neededSizeBytes: THIRD },
  ],
])('gives %s', (_what, change, sizeBytes, expected) => {
  expect(walkBatches(BYTES, sizeBytes, 10, { ...ALL, ...change })).toMatchObject({
    damage: null,
    ...expected,
  });
});

test.each([
  ['a body', FIRST + 40, 'the batch fails its checksum'],
  ['the magic', FIRST + 16, 'no batch with magic 2 at this position'],
  ['the base offset', FIRST + 7, 'the batch begins below the one before it'],
  ['the leader epoch', FIRST + 15, 'the batch has the wrong leader epoch'],
])('stops before damage of %s', (_what, at, damage) => {
  const bytes = Buffer.from(BYTES);
  bytes[at] = 0x01;
  const { from, to, ...rest } = walkBatches(bytes, bytes.length, 10, ALL);
  expect([from, to, rest.damagedAt, rest.damage]).toEqual([0, FIRST, FIRST, damage]);
});

// If the read just ended there, consumers would wait forever, as at the end of the committed records.
test.each([
  ['another end', 23 + 3, 'the batch fails its checksum'],
  ['another beginning', 7, 'the batch does not follow the one before it'],
])(
  'a batch that claims %s is damaged, also where it reaches beyond what is asked for',
  (_what, at, damage) => {
    const bytes = Buffer.from(BYTES);
    bytes[FIRST + at] = 0x7f;
    const walk = walkBatches(bytes.subarray(FIRST), bytes.length - FIRST, 12, { ...ALL, offset: 12 });
    expect([walk.to, walk.damage]).toEqual([0, damage]);
    const cut = walkBatches(bytes.subarray(FIRST), SECOND - 1, 12, { ...ALL, offset: 12 });
    expect(cut.damage ?? cut.neededSizeBytes).toBe(at === 7 ? damage : SECOND);
  },
);

test('does not verify checksums again', () => {
  const bytes = Buffer.from(BYTES);
  bytes[FIRST + 40] = 0x01;
  const walk = walkBatches(bytes, bytes.length, 10, { ...ALL, isChecked: true });
  expect([walk.to, walk.damage]).toEqual([BYTES.length, null]);
});

test('a batch must match its row', () => {
  const bytes = THREE[0]!;
  expect(batchDamage(bytes, 0, bytes.length, 10, 5)).toBeNull();
  expect(batchDamage(bytes, 0, bytes.length, 11, 5)).toBe('the batch has the wrong base offset');
  expect(batchDamage(bytes, 0, bytes.length, 10, 6)).toBe('the batch has the wrong leader epoch');
  expect(batchDamage(bytes, 0, bytes.length - 1, 10, 5)).toBe('the batch has the wrong length');
});
