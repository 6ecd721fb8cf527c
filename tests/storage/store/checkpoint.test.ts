import type { MemoryDisk } from '../../../storage/disk/disk-memory';
import type { LogStore } from '../../../storage/types';
import {
  batchEntry,
  closeStore,
  LOG_CONFIG,
  memoryDisk,
  openStore,
  type Queue,
  TOPIC,
} from '../store-fixture';

const KEY = { topicId: TOPIC, partition: 0 };
/** The limit that follows from the fixture's journal files of 1 MiB. */
const ENTRIES_MAX = 512;

const open = (disk: MemoryDisk, queue: Queue): LogStore =>
  openStore(disk, queue, { snapshotState: (log) => ({ index: log.lastIndex, bytes: Buffer.from('state') }) })
    .store;

function append(store: LogStore, queue: Queue, count: number): void {
  const log = store.log(KEY) ?? store.create(KEY, LOG_CONFIG);
  for (let number = 0; number < count; number++) log.append([batchEntry(log)]);
  store.flush();
  queue.pass(100);
}

function replayedAfterCrash(disk: MemoryDisk, queue: Queue): number {
  const log = open(disk.copy(), queue).log(KEY)!;
  return log.lastIndex - (log.savedState?.index ?? 0);
}

describe('the entries that a partition replays after a crash', () => {
  test('are covered by a checkpoint once they are many, but not more often than every 10 s', () => {
    const { disk, queue } = memoryDisk();
    const store = open(disk, queue);
    queue.pass(10_000);
    append(store, queue, 10);
    expect(replayedAfterCrash(disk, queue)).toBe(10);
    append(store, queue, ENTRIES_MAX);
    expect(replayedAfterCrash(disk, queue)).toBe(0);
    append(store, queue, ENTRIES_MAX);
    expect(replayedAfterCrash(disk, queue)).toBe(ENTRIES_MAX);
    queue.pass(10_000);
    append(store, queue, 100);
    expect(replayedAfterCrash(disk, queue)).toBe(0);
  });

  test('do not add up over repeated crashes', () => {
    let { disk, queue } = memoryDisk();
    for (let crashes = 0; crashes < 6; crashes++) {
      const store = open(disk, queue);
      queue.pass(10_000);
      append(store, queue, ENTRIES_MAX / 2);
      queue.clear();
      disk = disk.copy();
      expect(replayedAfterCrash(disk, queue)).toBeLessThan(ENTRIES_MAX);
    }
  });

  test('stay counted if the partition had no state to save at the checkpoint', () => {
    const { disk, queue } = memoryDisk();
    let isOpening = true;
    const { store } = openStore(disk, queue, {
      snapshotState: (log) => (isOpening ? null : { index: log.lastIndex, bytes: Buffer.from('state') }),
    });
    queue.pass(10_000);
    append(store, queue, ENTRIES_MAX);
    isOpening = false;
    queue.pass(10_000);
    append(store, queue, 100);
    expect(replayedAfterCrash(disk, queue)).toBe(0);
  });

  test('may be more in a store with many logs, whose checkpoint syncs many files', () => {
    const { disk, queue } = memoryDisk();
    const store = open(disk, queue);
    for (let partition = 1; partition < 4; partition++) {
      const log = store.create({ topicId: TOPIC, partition }, LOG_CONFIG);
      log.append([batchEntry(log)]);
    }
    queue.pass(10_000);
    append(store, queue, ENTRIES_MAX);
    expect(replayedAfterCrash(disk, queue)).toBe(ENTRIES_MAX);
    queue.pass(10_000);
    append(store, queue, ENTRIES_MAX);
    expect(replayedAfterCrash(disk, queue)).toBe(0);
  });
});

test('a checkpoint succeeds in a copy that lacks the empty directory of logs', () => {
  const { disk, queue } = memoryDisk();
  closeStore(open(disk, queue), queue);
  disk.remove('logs', (error) => expect(error).toBeNull());
  const store = open(disk, queue);
  store.create(KEY, LOG_CONFIG);
  expect(() => closeStore(store, queue)).not.toThrow();
});
