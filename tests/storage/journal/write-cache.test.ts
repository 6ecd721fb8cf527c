import { batchEntry, closeStore, LOG_CONFIG, memoryDisk, openStore, Queue, TOPIC } from '../store-fixture';

const BATCHES_PER_CAP = 8;

/** A log whose first batch has waited `lagMs` for the disk. Time passes on `clock` while the disk does nothing. */
function laggingLog(lagMs: number) {
  const { disk, queue } = memoryDisk();
  const clock = new Queue();
  const timers = { nowMs: () => clock.nowMs, after: clock.after };
  const { store, events } = openStore(disk, queue, { timers });
  const sizeBytesMax = BATCHES_PER_CAP * batchEntry({ lastIndex: 0, endOffset: 0, lastTerm: 1 }).bytes.length;
  const writeCaching = { msMax: 1000, sizeBytesMax };
  const log = store.create({ topicId: TOPIC, partition: 0 }, { ...LOG_CONFIG, writeCaching });
  const append = (count: number): void => {
    for (let number = 0; number < count; number++) log.append([batchEntry(log)]);
    store.flush();
  };
  const sync = (): void => {
    store.flushAll();
    queue.settle();
  };
  /** The time until the store reports entry `index`, or null if it does not. */
  const delayMsOf = (index: number): number | null => {
    for (let delayMs = 0; delayMs < 2000; delayMs++) {
      if (events.lines.includes(`stored p0 ${index} term 1`)) return delayMs;
      clock.pass(1);
    }
    return null;
  };
  // Nothing is cached before the journal has recorded the log.
  append(1);
  sync();
  append(1);
  clock.pass(lagMs);
  return { append, clock, close: () => closeStore(store, queue), delayMsOf, log, sync };
}

test.each([
  { unsynced: 2, lagMs: 160, delayMs: 0 },
  { unsynced: 2, lagMs: 1000, delayMs: 0 },
  { unsynced: 2, lagMs: 1001, delayMs: null },
  { unsynced: 4, lagMs: 160, delayMs: 0 },
  { unsynced: 5, lagMs: 160, delayMs: 5 },
  { unsynced: 6, lagMs: 160, delayMs: 10 },
  { unsynced: 6, lagMs: 32, delayMs: 2 },
  { unsynced: 8, lagMs: 32, delayMs: 4 },
  { unsynced: 8, lagMs: 8, delayMs: 1 },
  { unsynced: 8, lagMs: 7, delayMs: 0 },
  { unsynced: 9, lagMs: 7, delayMs: null },
  { unsynced: 8, lagMs: 990, delayMs: null },
])('$unsynced of 8 batches unsynced for $lagMs ms delay the last by $delayMs ms', (row) => {
  const { append, delayMsOf, log } = laggingLog(row.lagMs);
  append(row.unsynced - 1);
  expect(delayMsOf(log.lastIndex)).toBe(row.delayMs);
});

test('a delayed batch does not wait for a later one', () => {
  const { append, clock, delayMsOf, log } = laggingLog(160);
  append(4);
  clock.pass(4);
  append(1);
  expect([delayMsOf(log.lastIndex - 1), delayMsOf(log.lastIndex)]).toEqual([7, 4]);
});

test('a sync ends the delay', () => {
  const { append, delayMsOf, log, sync } = laggingLog(160);
  append(7);
  sync();
  expect(delayMsOf(log.lastIndex)).toBe(0);
});

test('closing the store during a delay leaves no timer', () => {
  const { append, clock, close } = laggingLog(160);
  append(7);
  expect(clock.timerCount).toBeGreaterThan(0);
  close();
  expect(clock.timerCount).toBe(0);
});

test('the lag counts from the oldest unsynced batch, however long the store has run', () => {
  const { append, clock, delayMsOf, log, sync } = laggingLog(5_000);
  sync();
  append(1);
  clock.pass(160);
  append(5);
  expect(delayMsOf(log.lastIndex)).toBe(10);
});
