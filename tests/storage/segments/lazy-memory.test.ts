import { Arena } from '../../../storage/disk/arena';
import { Log } from '../../../storage/log/log';
import type { TailEntry } from '../../../storage/log/tail-entry';
import { LazyMemory } from '../../../storage/segments/lazy-memory';
import { LOG_CONFIG, memoryDisk, TOPIC } from '../store-fixture';

const MIB = 1 << 20;

/** Adds entries to the logs in turn until the memory is full. */
function filled(logCount: number, mibMax: number) {
  const arena = new Arena(memoryDisk().disk, { slabSizeBytes: 4096, freeSizeBytesMax: 0 });
  const memory = new LazyMemory(arena, mibMax * MIB, 0);
  memory.begin();
  const logs = Array.from(
    { length: logCount },
    (_, at) => new Log({ topicId: TOPIC, partition: at }, at, LOG_CONFIG),
  );
  const entry = { slab: arena.take(4096), length: 8192 } as TailEntry;
  let pressedCount = 0;
  let count = 0;
  for (; !memory.isFull; count++) {
    entry.slab!.addUse();
    memory.hold(logs[count % logCount]!, entry);
    if (!memory.isPressed) pressedCount = count;
  }
  const write = (log: Log): void => {
    while (log.files.lazySizeBytes > 0) memory.letGo(log, entry);
  };
  const thresholds = [pressedCount, count].map((each) => Math.round((each * entry.length) / MIB));
  return { entry, logs, memory, thresholds, write };
}

test.each([
  [4, 32, [8, 16]],
  [256, 32, [8, 16]],
  [384, 32, [16, 24]],
  [1_000, 32, [24, 32]],
  [1_000, 16, [8, 16]],
  [1_000, 4, [2, 4]],
])('%d logs with a maximum of %d MiB are under pressure and full at %j MiB', (logCount, mibMax, expected) => {
  expect(filled(logCount, mibMax).thresholds).toEqual(expected);
});

test('writing two logs makes room, although fewer logs are then in memory', () => {
  const { logs, memory, write } = filled(384, 32);
  for (const log of logs.slice(-2)) write(log);
  expect(memory.isFull).toBe(false);
});

test('the limit falls again when the many logs are written', () => {
  const { entry, logs, memory, write } = filled(1_000, 32);
  for (const log of logs) write(log);
  for (let count = 0; count < (16 * MIB) / entry.length; count++) memory.hold(logs[0]!, entry);
  expect(memory.isFull).toBe(true);
});
