import { type CappedLog, evictedFrom } from '../../../../src/partition/upkeep/total-retention';
import { SeededRandom } from '../../../sim/random';

/** Segments, given by their timestamps, with ten offsets and 100 bytes each. The last one still grows. */
function log(name: string, timestamps: readonly number[], of: Partial<CappedLog> = {}, writtenMs = 0) {
  const segments = timestamps.map((maxTimestamp, at) => ({
    baseOffset: at * 10,
    nextOffset: at * 10 + 10,
    nextIndex: at + 2,
    sizeBytes: 100,
    maxTimestamp,
    firstTimestamp: maxTimestamp,
    writtenMs,
  }));
  const highWatermark = timestamps.length * 10;
  return {
    name,
    segments,
    startOffset: 0,
    highWatermark,
    topic: name,
    unlimitedRetention: null,
    isEvictable: true,
    isReachable: true,
    ...of,
  };
}

function starts(logs: readonly ReturnType<typeof log>[], sizeBytesMax: number): string {
  return [...evictedFrom(logs, sizeBytesMax, { nowMs: 100, elapsedMs: 100 })]
    .map(([{ name }, offset]) => `${name}@${offset}`)
    .join(' ');
}

test('the oldest closed segments of all logs are deleted until the rest fits', () => {
  const logs = [log('a', [1, 4, 9]), log('b', [2, 3, 9])];
  expect(starts(logs, 600)).toBe('');
  expect(starts(logs, 599)).toBe('a@10');
  expect(starts(logs, 400)).toBe('a@10 b@10');
  expect(starts(logs, 300)).toBe('a@10 b@20');
});

test('segments that grow, are not committed or may not be deleted stay', () => {
  const compacted = log('c', [1, 1, 1], { isEvictable: false });
  expect(starts([log('a', [5, 6, 7]), compacted], 0)).toBe('a@20');
  expect(starts([log('a', [5, 6, 7], { highWatermark: 15 })], 0)).toBe('a@10');
});

test('a log that may not be shortened does not count', () => {
  const compacted = log('c', [1, 1, 1], { isEvictable: false });
  expect([300, 299].map((limit) => starts([log('a', [5, 6, 7]), compacted], limit))).toEqual(['', 'a@10']);
});

test('a segment without timestamps is as old as its last growth', () => {
  const logs = (writtenMs: number) => [log('a', [-1, -1], {}, writtenMs), log('b', [50, 60])];
  expect(starts(logs(51), 300)).toBe('b@10');
  expect(starts(logs(49), 300)).toBe('a@10');
});

test('segments below the start do not count', () => {
  expect(starts([log('a', [5, 6, 7], { startOffset: 10 })], 200)).toBe('');
  expect(starts([log('a', [5, 6, 7], { startOffset: 10 })], 100)).toBe('a@20');
});

test('segments of a log are deleted in order, whatever timestamps clients wrote', () => {
  expect(starts([log('a', [100, 1, 2, 3]), log('b', [50, 60, 70])], 600)).toBe('b@10');
  expect(starts([log('a', [100, 1, 2, 3]), log('b', [50, 60, 70])], 400)).toBe('b@20 a@10');
});

test('an empty segment does not make the later ones of its log look young', () => {
  const emptied = log('a', [-1, 1, 9], {}, 100);
  Object.assign(emptied.segments[0]!, { sizeBytes: 0 });
  expect(starts([log('b', [50, 60]), emptied], 300)).toBe('a@20');
});

const OWN = { unlimitedRetention: 'own' } as const;
const INHERITED = { unlimitedRetention: 'inherited' } as const;

function sized(one: ReturnType<typeof log>, sizeBytes: number) {
  return { ...one, segments: one.segments.map((segment) => ({ ...segment, sizeBytes })) };
}

test('newer segments go in place of those whose leader is away', () => {
  expect(starts([log('a', [5, 6, 9], { isReachable: false }), log('b', [7, 9])], 400)).toBe('b@10');
});

test.each([
  [100, 1_000],
  [2 ** 20, 2e7],
  [1e7, 1e9],
])(
  'up to %d bytes with unlimited retention stay under a limit of %d that cannot be met',
  (sizeBytes, limit) => {
    const outcome = (of: Partial<CappedLog>, bytes: number) =>
      starts([sized(log('h', [1, 9], of), bytes), sized(log('active', [9]), limit)], limit);
    for (const of of [OWN, INHERITED])
      expect([outcome(of, sizeBytes), outcome(of, sizeBytes + 1)]).toEqual(['', 'h@10']);
    expect(outcome({}, sizeBytes)).toBe('h@10');
  },
);

test('with any mix of topics the limit is met, and a tiny history stays whole', () => {
  for (let seed = 0; seed < 200; seed++) {
    const random = new SeededRandom(seed);
    const kinds = random.pick([[OWN], [INHERITED], [OWN, INHERITED, {}]]);
    const logs = Array.from({ length: random.between(1, 60) }, (_, at) => {
      const times = Array.from({ length: random.between(1, 9) }, () => random.between(2, 99));
      return sized(log(`t${at}`, times, random.pick(kinds)), random.between(100, 900));
    });
    const history = sized(log('history', [1, 1], OWN), 5);
    logs.push(history);
    const limit = 1.2 * logs.reduce((sum, { segments }) => sum + segments.at(-1)!.sizeBytes, 0);
    const evicted = evictedFrom(logs, limit, { nowMs: 100, elapsedMs: 100 });
    const left = logs.flatMap((one) => one.segments.slice((evicted.get(one) ?? 0) / 10));
    expect(left.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)).toBeLessThanOrEqual(limit);
    expect([seed, evicted.has(history)]).toEqual([seed, false]);
  }
});
