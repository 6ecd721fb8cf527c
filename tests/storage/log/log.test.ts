import { EntryKind } from '../../../storage/types';
import {
  batchEntry,
  closeStore,
  LOG_CONFIG,
  memoryDisk,
  openStore,
  payloadEntry,
  TOPIC,
} from '../store-fixture';

const DAY_MS = 86_400_000;

/** Appends a record every three days, and returns how many segments there were after each. */
function segmentCounts(timestamps: readonly number[]): number[] {
  const { disk, queue } = memoryDisk();
  let elapsedMs = 0;
  const { store } = openStore(disk, queue, { elapsedMs: () => elapsedMs });
  const log = store.create({ topicId: TOPIC, partition: 0 }, { ...LOG_CONFIG, segmentAgeMsMax: 7 * DAY_MS });
  return timestamps.map((timestamp) => {
    log.append([batchEntry(log, { timestamp })]);
    elapsedMs += 3 * DAY_MS;
    return log.segments.length;
  });
}

test.each([
  ['of records that differ by more than its limit', [0, 6, 8, 15], [1, 1, 2, 2]],
  ['without timestamps, as old clients write,', [-1, -1, -1, -1], [1, 1, 1, 2]],
  ['whose first record lies in the future', [400, 3, 6, 9], [1, 1, 1, 2]],
  ['of records that all have one time', [5, 5, 5, 5], [1, 1, 1, 2]],
])('a segment %s ends by its age', (_what, days, counts) => {
  expect(segmentCounts(days.map((day) => (day < 0 ? -1 : day * DAY_MS)))).toEqual(counts);
});

test('a segment counts as written at its last batch, or at the start of the store', () => {
  const { disk, queue } = memoryDisk();
  const options = { elapsedMs: () => queue.nowMs };
  const { store } = openStore(disk, queue, options);
  const log = store.create({ topicId: TOPIC, partition: 0 }, LOG_CONFIG);
  const timesMs = [true, true, false].map((isBatch) => {
    queue.pass(10);
    log.append([isBatch ? batchEntry(log) : payloadEntry(log, EntryKind.noop, Buffer.alloc(0))]);
    return log.segments[0]!.writtenMs;
  });
  closeStore(store, queue);
  timesMs.push(openStore(disk, queue, options).store.log(log.key)!.segments[0]!.writtenMs);
  expect(timesMs).toEqual([10, 20, 20, 30]);
});
