import {
  baseOffsetOf,
  buildBatch,
  CompressionCode,
  nextOffsetOf,
  stampCrc,
} from '../../../../protocol/batch';
import { byTopic } from '../../../../src/client/admin/offsets';
import { Continuation, checkedBatches } from '../../../../src/migration/common/batches';
import { compareBatches } from '../../../../src/migration/common/compare';
import { CopyError } from '../../../../src/migration/common/errors';
import { matcherOf } from '../../../../src/migration/common/patterns';
import { sourceSettingsOf } from '../../../../src/migration/common/settings';
import type { MirrorDescription } from '../../../../src/migration/mirror/admin/control';
import { Standstill } from '../../../../src/migration/mirror/admin/standstill';
import { rotate } from '../../../../src/migration/mirror/live/fetcher';
import { FollowedTime } from '../../../../src/migration/mirror/live/followed-time';
import { offsetToCommit } from '../../../../src/migration/mirror/live/group-sync';
import { SeededRandom } from '../../../sim/random';

/** Offsets 10 to 12; `_` is a record that compaction has removed. */
const batchOf = (values: string, baseOffset = 10): Buffer =>
  buildBatch({
    baseOffset,
    lastOffsetDelta: values.length - 1,
    records: [...values]
      .map((value, offsetDelta) => ({ timestamp: 1, key: null, value: Buffer.from(value), offsetDelta }))
      .filter(({ value }) => String(value) !== '_'),
  });

test.each([
  ['abc', 'abc', 'equal'],
  ['abc', 'abx', 'different'],
  ['abc', '_b_', 'compacted'],
  ['a_c', '_bc', 'compacted'],
  ['abc', '_x_', 'different'],
  ['abc', '___', 'compacted'],
  ['abc', 'ab', 'different'],
])('batches %s and %s are %s', (one, other, expected) => {
  expect(compareBatches(batchOf(one), batchOf(other))).toBe(expected);
});

test('compacted batches that do not fit into the memory together are compared by their headers', () => {
  const [one, other] = [1, 2].map((fill) => {
    const records = [{ timestamp: 1, key: null, value: Buffer.alloc(10_000, fill) }];
    return buildBatch({ compression: CompressionCode.gzip, lastOffsetDelta: 1, records });
  });
  const comparisons = [21_000, 19_000].map((memoryBytes) => compareBatches(one!, other!, memoryBytes));
  expect(comparisons).toEqual(['different', 'compacted']);
});

test('a gap is filled with empty batches that each span at most 2^31 - 1 offsets', () => {
  const next = new Continuation(5);
  next.add(batchOf('a', 2 ** 32));
  const ranges = checkedBatches(Buffer.concat(next.batches)).map((batch) => [
    baseOffsetOf(batch, 0),
    nextOffsetOf(batch, 0),
  ]);
  expect(ranges).toEqual([
    [5, 2 ** 31 + 4],
    [2 ** 31 + 4, 2 ** 32],
    [2 ** 32, 2 ** 32 + 1],
  ]);
  expect(() => next.add(batchOf('a'))).toThrow('begins before the end of the copy');
  expect(() => next.skipTo(2 ** 50)).toThrow('after the last one');
});

test.each([
  [16, 1, 'has record format 1'],
  [11, 0, 'has an impossible length'],
  [62, 9, 'fails its checksum'],
  [0, 0x7f, 'has impossible offsets'],
])('a batch whose byte %i is %i %s', (position, value, message) => {
  const batch = batchOf('abc');
  batch[position] = value;
  expect(() => checkedBatches(batch)).toThrow(message);
  expect(checkedBatches(Buffer.concat([batchOf('a', 0), batch]))).toHaveLength(1);
});

test('mutated responses give batches that continue a log, or a CopyError', () => {
  const random = new SeededRandom(1);
  const valid = new Continuation(0);
  valid.endTransaction({ producerId: 1, producerEpoch: 0 }, true, 1);
  valid.add(batchOf('a_c'));
  for (let round = 0; round < 1_000; round++) {
    const parts = valid.batches.map((batch) => Buffer.from(batch));
    const part = random.pick(parts);
    const position = random.below(part.length);
    part[position] = random.below(256);
    if (position > 20) stampCrc(part, 0);
    const next = new Continuation(0);
    try {
      for (const batch of checkedBatches(Buffer.concat(parts))) next.add(batch);
    } catch (error) {
      expect(error).toBeInstanceOf(CopyError);
    }
    const ends = [0, ...next.batches.map((batch) => nextOffsetOf(batch, 0))];
    expect(next.batches.every((batch, at) => baseOffsetOf(batch, 0) === ends[at])).toBe(true);
  }
});

test.each([
  ['orders', 'orders', true],
  ['orders', 'orders-1', false],
  ['a.*', 'ab', false],
  ['*', '', true],
  ['a*b*c', 'axxbxc', true],
  ['ab*b', 'ab', false],
])('pattern %s and name %s match: %s', (pattern, name, expected) => {
  expect(matcherOf([pattern])(name)).toBe(expected);
});

test("retention is copied even from the broker's defaults, and settings of the cluster or of tiers are not", () => {
  const setting = (name: string, value: string, configSource = 1) => ({ name, value, configSource });
  const described = [
    setting('retention.ms', '-1', 4),
    setting('segment.ms', '5', 4),
    setting('segment.bytes', '1048576'),
    setting('mirror.name', 'other'),
    ...['min.insync.replicas', 'local.retention.ms', 'confluent.x'].map((name) => setting(name, '2')),
  ];
  expect(sourceSettingsOf(described)).toEqual({
    copied: new Map([
      ['retention.ms', '-1'],
      ['segment.bytes', '1048576'],
    ]),
    skipped: ['confluent.x', 'local.retention.ms', 'min.insync.replicas'],
  });
});

test.each([
  ['is clamped to the copy', { source: 120, lastSource: undefined, here: undefined }, 100],
  ['moves forward', { source: 50, lastSource: undefined, here: 40 }, 50],
  ['stays where the group has consumed here', { source: 50, lastSource: 50, here: 60 }, null],
  ['moves back with the source', { source: 10, lastSource: 50, here: 50 }, 10],
  ['does not move back after the group has consumed here', { source: 10, lastSource: 50, here: 60 }, null],
])("a group's offset %s", (_title, view, expected) => {
  expect(offsetToCommit({ ...view, endOffset: 100 })).toBe(expected);
});

test.each([
  [
    'stays at the start of a long first copy',
    [
      [10, 1, 100],
      [20, 2, 100],
      [30, 99, 100],
    ],
    0,
  ],
  [
    'is the present once the copy has caught up',
    [
      [10, 1, 100],
      [20, 100, 100],
    ],
    20,
  ],
  [
    'follows a copy that is always a little behind',
    [
      [10, 1, 2],
      [20, 2, 3],
      [30, 3, 4],
    ],
    20,
  ],
] as const)('the time up to which no tombstone is missed %s', (_title, responses, expected) => {
  const followed = new FollowedTime(0);
  for (const [nowMs, endOffset, sourceEndOffset] of responses)
    followed.note(nowMs, endOffset, sourceEndOffset);
  expect(followed.ms).toBe(expected);
});

test('a partition whose batch fits only at the start of a fetch gets there, also behind a busy topic', () => {
  const order = new Set(['a-idle', 'a-1', 'a-2', 'b-idle', 'b-1', 'b-large']);
  const topicOf = (partition: string): string => partition[0]!;
  const firsts = new Set<string>();
  for (let round = 0; round < 6; round++) {
    const requested = [
      ...byTopic([...order].map((name) => ({ topic: topicOf(name), partition: 0, name }))).values(),
    ].flat();
    const [first, ...others] = requested.map(({ name }) => name).filter((name) => !name.endsWith('idle'));
    firsts.add(first!);
    rotate(order, [first!, ...others.filter((name) => name !== 'b-large')], topicOf);
  }
  expect(firsts).toContain('b-large');
});

test('a standstill counts only reports that were made after the quiet time', () => {
  const mirrorAt = (endOffset: number, ageMs: number) =>
    ({
      sync: {
        ageMs: 0,
        error: null,
        problems: [],
        groupsInSource: [],
        groupsRewound: [],
        partitionCount: 1,
        offsetsChecksum: 1,
      },
      partitions: [
        { topic: 't', partition: 0, status: { reason: null, endOffset, sourceEndOffset: endOffset, ageMs } },
      ],
    }) as unknown as MirrorDescription;
  const standstill = new Standstill(1_000);
  const steps = [
    [0, 5, 0],
    [1_500, 6, 0],
    [3_000, 6, 600],
    [3_000, 6, 400],
  ] as const;
  const results = steps.map(
    ([nowMs, end, ageMs]) => standstill.observe(mirrorAt(end, ageMs), nowMs, nowMs) === null,
  );
  expect(results).toEqual([false, false, false, true]);
  const quiet = mirrorAt(6, 0);
  const consumed = { ...quiet, sync: { ...quiet.sync!, groupsInSource: ['shop'] } };
  expect(standstill.observe(consumed, 9_000, 9_000)).toContain('group shop has members in the source');
});
