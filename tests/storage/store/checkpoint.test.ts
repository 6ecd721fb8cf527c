import type { MemoryDisk } from '../../../storage/disk/disk-memory';
import type { LogStore } from '../../../storage/types';
import {
  batchEntry,
  closeStore,
  JOURNAL,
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

describe('the memory that a recovery needs', () => {
  const journal = { ...JOURNAL, replaySizeBytesMax: 200_000 };
  const snapshotState = (log: { lastIndex: number }) => ({
    index: log.lastIndex,
    bytes: Buffer.from('state'),
  });

  test.each([
    ['small entries', 20, 10, 250],
    ['large entries', 1, 20_000, 6],
    ['writes that are mostly padding', 1, 10, 25],
  ])('is bounded with %s, also over repeated crashes', (_name, count, valueSizeBytes, entriesMax) => {
    let { disk, queue } = memoryDisk();
    for (let crashes = 0; crashes < 12; crashes++) {
      const { store } = openStore(disk, queue, { journal, snapshotState });
      const log = store.log(KEY) ?? store.create(KEY, LOG_CONFIG);
      expect(log.lastIndex - (log.savedState?.index ?? 0)).toBeLessThan(entriesMax);
      for (let write = 0; write < 3; write++) {
        for (let number = 0; number < count; number++) log.append([batchEntry(log, { valueSizeBytes })]);
        store.flush();
        queue.pass(5);
      }
      queue.clear();
      disk = disk.copy();
    }
  });

  test('makes writes wait for a slow checkpoint', () => {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue, { journal, snapshotState });
    append(store, queue, 1);
    const rename = disk.rename.bind(disk);
    const slow: (() => void)[] = [];
    disk.rename = (...args) => void slow.push(() => rename(...args));
    for (let write = 0; write < 50; write++) append(store, queue, 20);
    expect(store.log(KEY)!.durableIndex).toBeLessThan(500);
    disk.rename = rename;
    for (const run of slow) run();
    queue.settle();
    expect(store.log(KEY)!.durableIndex).toBe(1001);
  });
});

test.each([
  [5, 600],
  [100, 2_000],
])(
  'with turns of %d ms, a checkpoint of 400 logs stops writes for less than %d ms at a time',
  (turnMs, stopMsMax) => {
    const { disk, queue } = memoryDisk();
    const journal = { ...JOURNAL, fileSizeBytes: 8 << 20, replaySizeBytesMax: 1_200_000 };
    const { store } = openStore(disk, queue, { journal });
    const logs = Array.from({ length: 400 }, (_, partition) =>
      store.create({ ...KEY, partition }, LOG_CONFIG),
    );
    for (const log of logs) log.append([batchEntry(log)]);
    const busy = logs[0]!;
    for (let count = 0; count < 60; count++) {
      const startMs = queue.nowMs;
      busy.append([batchEntry(busy, { valueSizeBytes: 20_000 })]);
      store.flush();
      while (busy.durableIndex < busy.lastIndex && queue.nowMs - startMs < 100_000) queue.turn(turnMs);
      expect(queue.nowMs - startMs).toBeLessThan(stopMsMax);
    }
  },
);

test.each([
  [0, 6],
  [1, 5],
  [2, 4],
])(
  'a checkpoint with %i of two logs left lets writes use %i sixths of the memory for a replay',
  (leftCount, sixths) => {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue, {
      journal: { ...JOURNAL, fileSizeBytes: 4 << 20, replaySizeBytesMax: 600_000 },
    });
    const logs = [0, 1].map((partition) => store.create({ ...KEY, partition }, LOG_CONFIG));
    const openFile = disk.open.bind(disk);
    disk.open = (path, options, done) => {
      if (!logs.slice(0, leftCount).some(({ key }) => path.includes(`-${key.partition}/`)))
        openFile(path, options, done);
    };
    disk.rename = () => {};
    for (let write = 0; write < 50; write++) {
      for (const log of logs) log.append([batchEntry(log, { valueSizeBytes: 10_000 })]);
      store.flush();
      queue.pass(100);
    }
    // With its padding and the cost of its entries, each write counts as about 25,000 bytes.
    expect(Math.round((logs[0]!.durableIndex * 25_000) / 100_000)).toBe(sixths);
  },
);

test.each([
  ['takes a checkpoint after many bytes', 5, 0],
  ['takes none for a few bytes', 1, 16],
])('a store that has become idle %s', (_, megabytes, replayedCount) => {
  const { disk, queue } = memoryDisk();
  const store = open(disk, queue);
  const log = store.create(KEY, LOG_CONFIG);
  for (let count = 0; count < megabytes; count++) log.append([batchEntry(log, { valueSizeBytes: 1e6 })]);
  for (let second = 0; second < 15; second++) {
    append(store, queue, 1);
    queue.pass(900);
  }
  expect(log.checkpointedIndex).toBe(0);
  queue.pass(10_000);
  expect(log.lastIndex - log.checkpointedIndex).toBe(replayedCount);
});
