import { baseOffsetOf } from '../../../protocol/batch';
import type { LogDone } from '../../../storage/types';
import {
  batchEntry,
  closeStore,
  LOG_CONFIG,
  memoryDisk,
  noteFileCalls,
  openStore,
  TOPIC,
} from '../store-fixture';

const KEY = { topicId: TOPIC, partition: 0 };

/** A log with one batch for each timestamp, after a restart. */
function reopenedLog(timestamps: readonly number[], config = LOG_CONFIG) {
  const { disk, queue } = memoryDisk();
  const { store } = openStore(disk, queue);
  const written = store.create(KEY, config);
  for (const timestamp of timestamps) written.append([batchEntry(written, { timestamp })]);
  closeStore(store, queue);
  const rowCalls = noteFileCalls(disk, '.rows');
  const log = openStore(disk, queue).store.log(KEY)!;
  const offsetOf = (find: (done: LogDone<Buffer | null>) => void): number | undefined => {
    let offset: number | undefined;
    find((error, batch) => {
      if (error !== null) throw error;
      offset = batch === null ? -1 : baseOffsetOf(batch, 0);
    });
    queue.settle();
    return offset;
  };
  return {
    log,
    queue,
    rowCalls,
    byTimestamp: (timestamp: number, end = log.endOffset) =>
      offsetOf((done) => log.batchByTimestamp(timestamp, 0, end, done)),
    ofMax: (end = log.endOffset) => offsetOf((done) => log.batchOfMaxTimestamp(end, done)),
  };
}

const ascending = (count: number): number[] => Array.from({ length: count }, (_, at) => at);

test('a lookup among many segments visits few of them', () => {
  const { byTimestamp, log, ofMax } = reopenedLog(ascending(200), { ...LOG_CONFIG, segmentSizeBytesMax: 1 });
  ofMax();
  const visited = new Set<number>();
  for (const segment of log.segments) {
    const { maxTimestamp } = segment;
    const get = (): number => {
      visited.add(maxTimestamp);
      return maxTimestamp;
    };
    Object.defineProperty(segment, 'maxTimestamp', { get });
  }
  expect([ofMax(), byTimestamp(150)]).toEqual([199, 150]);
  expect(visited.size).toBeLessThan(20);
});

test('only the first lookup after a restart reads the rows from the beginning', () => {
  const { byTimestamp, log, ofMax, rowCalls } = reopenedLog(ascending(6_000));
  expect(byTimestamp(5_900)).toBe(5_900);
  const secondBlock = `read at ${1_024 * 48}`;
  expect(rowCalls.splice(0)).toContain(secondBlock);
  expect([byTimestamp(5_000), ofMax(5_500)]).toEqual([5_000, 5_499]);
  log.advanceStart(4_500);
  expect([byTimestamp(0), ofMax()]).toEqual([4_500, 5_999]);
  expect(rowCalls).not.toContain(secondBlock);
});

test.each([300_000, 3_000])(
  'lookups in segments of %i bytes agree with a linear search while the log shrinks',
  (segmentSizeBytesMax) => {
    // Unordered, with duplicates, and with the peak in the middle.
    const timestamps = ascending(6_000).map((at) => ((at * 7_919) % 500) + Math.min(at, 6_000 - at));
    const { byTimestamp, log, ofMax, queue } = reopenedLog(timestamps, {
      ...LOG_CONFIG,
      segmentSizeBytesMax,
    });
    for (let round = 0; round < 24; round++) {
      const start = log.startOffset;
      for (const end of [log.endOffset, start + 1 + ((round * 977) % (log.endOffset - start))]) {
        const firstFrom = (wanted: number): number =>
          timestamps.findIndex((timestamp, at) => at >= start && at < end && timestamp >= wanted);
        const wanted = (round * 1_237) % 3_600;
        expect(byTimestamp(wanted, end)).toBe(firstFrom(wanted));
        expect(ofMax(end)).toBe(firstFrom(Math.max(...timestamps.slice(start, end))));
      }
      log.advanceStart(start + 70);
      log.truncateSuffix(log.lastIndex - 150);
      queue.settle();
    }
  },
);
