import { type CappedLog, evictedFrom } from '../../../../src/partition/upkeep/total-retention';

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
  return { name, segments, startOffset: 0, highWatermark, isEvictable: true, ...of };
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

test('segments that grow, are not committed or may not be deleted stay, and count', () => {
  const compacted = log('c', [1, 1, 1], { isEvictable: false });
  expect(starts([log('a', [5, 6, 7]), compacted], 0)).toBe('a@20');
  expect(starts([log('a', [5, 6, 7], { highWatermark: 15 })], 0)).toBe('a@10');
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
