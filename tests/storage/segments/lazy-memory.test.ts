import { Arena } from '../../../storage/disk/arena';
import { Log } from '../../../storage/log/log';
import type { TailEntry } from '../../../storage/log/tail-entry';
import { LazyMemory } from '../../../storage/segments/lazy-memory';
import { LOG_CONFIG, memoryDisk, TOPIC } from '../store-fixture';

const MIB = 1 << 20;

/** Adds entries to the logs in turn, and returns the MiB at which the memory is under pressure and full. */
function thresholds(logCount: number, sizeBytesMax: number): [pressed: number, full: number] {
  const arena = new Arena(memoryDisk().disk, { slabSizeBytes: 4096, freeSizeBytesMax: 0 });
  const memory = new LazyMemory(arena, sizeBytesMax, 0);
  memory.begin();
  const logs = Array.from(
    { length: logCount },
    (_, at) => new Log({ topicId: TOPIC, partition: at }, at, LOG_CONFIG),
  );
  const entry = { slab: arena.take(4096), length: 8192 } as TailEntry;
  let pressedCount = 0;
  let count = 0;
  for (; !memory.isFull; count++) {
    memory.hold(logs[count % logCount]!, entry);
    if (!memory.isPressed) pressedCount = count;
  }
  return [Math.round((pressedCount * entry.length) / MIB), Math.round((count * entry.length) / MIB)];
}

test.each([
  [4, 32, [8, 16]],
  [256, 32, [8, 16]],
  [384, 32, [16, 24]],
  [1_000, 32, [24, 32]],
  [1_000, 16, [8, 16]],
  [1_000, 4, [2, 4]],
])('%d logs with a maximum of %d MiB are under pressure and full at %j MiB', (logCount, mibMax, expected) => {
  expect(thresholds(logCount, mibMax * MIB)).toEqual(expected);
});
