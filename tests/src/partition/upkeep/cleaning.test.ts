import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import {
  type CleaningPolicy,
  cleanerSettingsOf,
  isEarlyRollDue,
  isStale,
  planCleaning,
} from '../../../../src/partition/upkeep/cleaning';

/** Segments of ten records each, as `size@first-last` with timestamps, or `size@none`. The last one still grows. */
function plan(
  text: string,
  policy: Partial<CleaningPolicy> = {},
  { cleaned = 0, start = 0, stable = Number.POSITIVE_INFINITY, nowMs = 1_000 } = {},
): string {
  const segments = text.split(' ').map((segment, at) => {
    const [size, timestamps] = segment.split('@');
    const [firstTimestamp, maxTimestamp] =
      timestamps === 'none' ? [-1, -1] : (timestamps ?? '100-100').split('-').map(Number);
    return {
      baseOffset: at * 10,
      nextOffset: at * 10 + 10,
      nextIndex: at + 1,
      sizeBytes: Number(size),
      firstTimestamp: firstTimestamp!,
      maxTimestamp: maxTimestamp!,
      writtenMs: at * 100,
    };
  });
  const info = { segments, startOffset: start, cleanedOffset: cleaned, lastStableOffset: stable };
  const defaults = {
    minCleanableRatio: 0.5,
    minCompactionLagMs: 0,
    maxCompactionLagMs: Number.MAX_SAFE_INTEGER,
  };
  const found = planCleaning(info, { ...defaults, ...policy }, { nowMs, elapsedMs: 300 });
  return found === null ? 'clean' : `${found.firstDirtyOffset}-${found.endOffset} ${found.ratio.toFixed(2)}`;
}

test('at first all segments but the last one are dirty', () => {
  expect(plan('5 5 5')).toBe('0-20 1.00');
  expect(plan('5')).toBe('clean');
  expect(plan('5 5 5', {}, { start: 10 })).toBe('10-20 1.00');
  expect(plan('5 6 5', {}, { start: 12 })).toBe('clean');
});

test('a log is compacted when its dirty part is above min.cleanable.dirty.ratio', () => {
  expect(plan('5 5 5', {}, { cleaned: 10 })).toBe('clean');
  expect(plan('5 6 5', {}, { cleaned: 10 })).toBe('10-20 0.55');
  expect(plan('5 5 5', { minCleanableRatio: 0.4 }, { cleaned: 10 })).toBe('10-20 0.50');
  expect(plan('5 5 5', { minCleanableRatio: 0 }, { cleaned: 20 })).toBe('clean');
});

test('both compaction lags count from the last write of a segment without timestamps', () => {
  expect(plan('5@none 5@none 5', { minCompactionLagMs: 301 })).toBe('clean');
  expect(plan('5@none 5@none 5', { minCompactionLagMs: 300 })).toBe('0-10 1.00');
  expect(plan('0@none 5 5', { minCompactionLagMs: 301 })).toBe('0-20 1.00');
  expect(plan('9 1@none 5', { maxCompactionLagMs: 200 }, { cleaned: 10 })).toBe('clean');
  expect(plan('9 1@none 5', { maxCompactionLagMs: 199 }, { cleaned: 10 })).toBe('10-20 0.10');
});

test.each([
  [0, 1],
  [128, 1],
  [1280, 10],
])('a log of %i MiB is stale after %i days', (mib, days) => {
  const after = (extraMs: number) =>
    isStale(mib * 2 ** 20, days * 86_400_000 + extraMs, { minCleanableRatio: 0.5 });
  expect([after(0), after(1)]).toEqual([false, true]);
});

test('a small last segment rolls early only if it has records and its log is large and stale', () => {
  const last = {
    baseOffset: 0,
    nextOffset: 1,
    nextIndex: 1,
    firstTimestamp: 0,
    maxTimestamp: 0,
    writtenMs: 0,
  };
  const isDue = (sizeBytes: number, lastBytes: number, isLogStale: boolean) =>
    isEarlyRollDue({ sizeBytes, segments: [{ ...last, sizeBytes: lastBytes }] }, isLogStale);
  expect(isDue(1e6, 100, true)).toBe(true);
  expect([isDue(1e6, 100, false), isDue(1e6, 0, true), isDue(256 << 10, 100, true)]).toEqual([
    false,
    false,
    false,
  ]);
});

test('a segment that was compacted in part counts as clean and as dirty, and is continued whatever the ratio', () => {
  expect(plan('5 5', {}, { cleaned: 3 })).toBe('3-10 0.50');
  expect(plan('5 5 5', { minCleanableRatio: 0.4 }, { cleaned: 15 })).toBe('15-20 0.33');
  expect(plan('5 5 5', {}, { cleaned: 15, start: 17 })).toBe('clean');
  expect(plan('5 5 5', {}, { cleaned: 15, stable: 17 })).toBe('clean');
  expect(plan('5 5 5', { minCleanableRatio: 0.3 }, { cleaned: 15 })).toBe('15-20 0.33');
});

test('compaction ends at the last stable offset, and before a record younger than min.compaction.lag.ms', () => {
  expect(plan('5 5 5 5', {}, { stable: 29 })).toBe('0-20 1.00');
  expect(plan('5 5 5 5', {}, { stable: 9 })).toBe('clean');
  const lag = { minCompactionLagMs: 100 };
  expect(plan('5@1-2 5@3-901 5@4-5 5', lag)).toBe('0-10 1.00');
  expect(plan('5@1-2 5@3-900 5@4-5 5', lag)).toBe('0-30 1.00');
});

test('a log is compacted when it has a dirty record older than max.compaction.lag.ms', () => {
  const overdue = { maxCompactionLagMs: 400 };
  expect(plan('9 1@599-599 5', overdue, { cleaned: 10 })).toBe('10-20 0.10');
  expect(plan('9 1@600-600 5', overdue, { cleaned: 10 })).toBe('clean');
});

test('the settings of the cleaner come from the configuration of the broker', () => {
  const config = defaultBrokerConfig({
    'log.cleaner.io.max.bytes.per.second': '1000',
    'log.cleaner.backoff.ms': '7',
  });
  expect(cleanerSettingsOf(config)).toEqual({
    isEnabled: true,
    backoffMs: 7,
    limits: {
      mapSizeBytesMax: 134_217_728,
      mapLoadMax: 0.9,
      readSizeBytes: 262_144,
      bytesPerSecondMax: 1000,
    },
  });
});

test.each<[string, string, Partial<CleaningPolicy>, string]>([
  ['an empty segment is never overdue', '9 0@1-1 1@900-900 5', { maxCompactionLagMs: 400 }, 'clean'],
  [
    'the first record of a segment makes it overdue',
    '9 1@1-900 5',
    { maxCompactionLagMs: 400 },
    '10-20 0.10',
  ],
  ['a first timestamp of 0 is ignored', '9 1@0-900 5', { maxCompactionLagMs: 400 }, 'clean'],
  ['a largest timestamp of 0 is a date', '9 1@0-0 5', { maxCompactionLagMs: 400 }, '10-20 0.10'],
  ['without a minimum lag, future records are compacted', '1 9@2000-2000 5', {}, '10-20 0.90'],
])('%s', (_, segments, policy, expected) => {
  expect(plan(segments, policy, { cleaned: 10 })).toBe(expected);
});
