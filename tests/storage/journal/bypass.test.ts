import { DiskError } from '../../../storage/disk/disk';
import type { StoredLog } from '../../../storage/types';
import {
  batchEntry,
  entriesOf,
  JOURNAL,
  LOG_CONFIG,
  memoryDisk,
  noteFileCalls,
  openStore,
  readAll,
  TOPIC,
} from '../store-fixture';

const journal = { ...JOURNAL, bypassSizeBytesMin: 10_000 };
const key = (partition: number) => ({ topicId: TOPIC, partition });

/** A store with a journal write in flight that holds one small batch of partition 0. */
function busyStore() {
  const { disk, queue } = memoryDisk();
  const { store, events } = openStore(disk, queue, { journal });
  const small = store.create(key(0), LOG_CONFIG);
  small.append([batchEntry(small)]);
  store.flush();
  const large = store.create(key(1), LOG_CONFIG);
  return { disk, queue, store, events, small, large };
}

const path = `logs/${TOPIC}-1/0000000002.data`;

test('a large batch is stored when its segment has it and a journal write has its row', () => {
  const { disk, queue, store, events, large } = busyStore();
  const first = batchEntry(large, { valueSizeBytes: 20_000 });
  const { bytes } = first;
  large.append([first]);
  store.flush();
  for (let count = 0; !events.lines.includes('stored p1 1 term 1'); count++) {
    expect(count).toBeLessThan(100);
    queue.step(1);
  }
  expect(disk.contents(path)!.subarray(0, bytes.length).equals(bytes)).toBe(true);
  queue.clear();
  const again = openStore(disk, queue, { journal }).store.log(key(1))!;
  expect(readAll(again, queue).equals(bytes)).toBe(true);
});

test('small batches between two large ones are in the data file before the second', () => {
  const { disk, queue, store, large } = busyStore();
  const all: Buffer[] = [];
  for (const valueSizeBytes of [20_000, 10, 20_000, 10, 10, 30_000]) {
    const entry = batchEntry(large, { valueSizeBytes });
    all.push(entry.bytes);
    large.append([entry]);
    store.flush();
    queue.step(2);
  }
  queue.settle();
  expect(large.durableIndex).toBe(6);
  const expected = Buffer.concat(all);
  expect(readAll(large, queue).equals(expected)).toBe(true);
  expect(disk.contents(path)!.subarray(0, expected.length).equals(expected)).toBe(true);
});

test('small batches between two large ones go into the write of the second, which needs no sync', () => {
  const { disk, queue } = memoryDisk();
  const calls = noteFileCalls(disk, '.data');
  const { store } = openStore(disk, queue, { journal });
  const log = store.create(key(1), LOG_CONFIG);
  for (const valueSizeBytes of [20_000, 9_000, 10, 20_000]) {
    log.append([batchEntry(log, { valueSizeBytes })]);
    store.flush();
    queue.settle();
  }
  expect([log.durableIndex, calls]).toEqual([4, ['direct write at 0', 'direct write at 16384']]);
});

test('a truncation of a large batch on its way begins a new file, also after a crash', () => {
  const { disk, queue, store, large } = busyStore();
  large.append([batchEntry(large, { valueSizeBytes: 20_000 })]);
  store.flush();
  queue.step(3);
  large.truncateSuffix(1);
  const kept = batchEntry(large, { term: 2, valueSizeBytes: 20_000 });
  large.append([kept]);
  store.flush();
  queue.settle();
  expect(disk.paths().filter((each) => each.endsWith('.data'))).toEqual([`logs/${TOPIC}-1/0000000003.data`]);
  queue.clear();
  const again = openStore(disk, queue, { journal }).store.log(key(1))!;
  expect(entriesOf(again, queue).map((entry) => [entry.term, entry.bytes.equals(kept.bytes)])).toEqual([
    [2, true],
  ]);
});

test('a small batch does not wait for a large one that is on its way', () => {
  const { queue, store, events, small, large } = busyStore();
  large.append([batchEntry(large, { valueSizeBytes: 20_000 })]);
  small.append([batchEntry(small)]);
  store.flush();
  queue.settle();
  expect(events.lines.slice(0, 2)).toEqual(['stored p0 1 term 1', 'stored p0 2 term 1']);
  expect(events.lines).toContain('stored p1 1 term 1');
});

test('a failed write of a deleted log does not stop other logs', () => {
  const { disk, queue } = memoryDisk();
  const rows = `logs/${TOPIC}-0/0000000001.rows`;
  const writes: (() => void)[] = [];
  const open = disk.open.bind(disk);
  disk.open = (opened, options, done) => {
    open(opened, options, (error, file) => {
      if (error === null && opened === rows) {
        file.write = (_position, _buffers, written) =>
          writes.push(() => written(new DiskError('EIO', 'write', opened)));
      }
      done(error, file);
    });
  };
  const lazy = { ...JOURNAL, lazySizeBytesMax: 40_000 };
  const { store, events } = openStore(disk, queue, { journal: lazy });
  const append = (log: StoredLog, count: number, valueSizeBytes: number): void => {
    for (let number = 0; number < count; number++) log.append([batchEntry(log, { valueSizeBytes })]);
    store.flush();
    queue.settle();
  };

  // More than half of what may wait in memory: it goes to the segment, and the write of its rows is held
  // back.
  const deleted = store.create(key(0), LOG_CONFIG);
  append(deleted, 300, 10);
  expect(writes).toHaveLength(1);
  // The journal write in flight waits for this one, which waits for the files.
  append(deleted, 1, 200_000);
  expect(deleted.durableIndex).toBe(300);
  store.delete(key(0));
  writes[0]!();
  queue.settle();

  const other = store.create(key(1), LOG_CONFIG);
  for (let count = 200; count <= 600; count += 200) {
    append(other, 200, 100);
    expect(other.durableIndex).toBe(count);
  }
  expect(events.lines.filter((line) => line.startsWith('failed'))).toEqual([]);
});

test('at most eight large batches are written at once, and a failed one makes room too', () => {
  const { disk, queue } = memoryDisk();
  const writes: ((fails: boolean) => void)[] = [];
  const open = disk.open.bind(disk);
  disk.open = (opened, options, done) => {
    open(opened, options, (error, file) => {
      if (error === null && opened.endsWith('.data')) {
        const write = file.write.bind(file);
        file.write = (position, buffers, written) =>
          writes.push((fails) => {
            if (fails) written(new DiskError('EIO', 'write', opened));
            else write(position, buffers, written);
          });
      }
      done(error, file);
    });
  };
  const { store, events } = openStore(disk, queue, { journal });
  const logs = Array.from({ length: 20 }, (_, partition) => store.create(key(partition), LOG_CONFIG));
  for (const log of logs) log.append([batchEntry(log, { valueSizeBytes: 20_000 })]);
  store.flush();
  const counts: number[] = [];
  for (let turn = 0; turn < 20; turn++) {
    queue.settle();
    counts.push(writes.length);
    writes.shift()!(turn === 0);
  }
  queue.settle();
  expect(counts.slice(0, 13)).toEqual(new Array(13).fill(8));
  expect(events.lines.filter((line) => line.startsWith('failed'))).toEqual(['failed p0 EIO']);
  expect(logs.map((log) => log.durableIndex)).toEqual([0, ...new Array(19).fill(1)]);
});

test('a log stays usable if a power loss keeps the data file of a new segment but not its row file', () => {
  const { disk, queue } = memoryDisk();
  const { store } = openStore(disk, queue, { journal });
  const log = store.create(key(1), LOG_CONFIG);
  const syncDirectory = disk.syncDirectory.bind(disk);
  // The power fails during the first sync of the log's directory.
  disk.syncDirectory = (at, done) => (at.startsWith('logs/') ? undefined : syncDirectory(at, done));
  log.append([batchEntry(log, { valueSizeBytes: 20_000 })]);
  store.flush();
  queue.settle();
  expect(log.durableIndex).toBe(0);
  queue.clear();
  disk.syncDirectory = syncDirectory;
  disk.remove(`logs/${TOPIC}-1/0000000001.rows`, (error) => expect(error).toBeNull());

  // The next process is killed before its first checkpoint.
  openStore(disk, queue, { journal });
  queue.clear();

  const third = openStore(disk, queue, { journal });
  const closed = jest.fn();
  third.store.close(closed);
  queue.settle();
  expect(third.events.lines.filter((line) => line.startsWith('failed'))).toEqual([]);
  expect(closed).toHaveBeenCalledWith(null);
});

test('the backlog of a log with write caching becomes durable in small steps', () => {
  const { disk, queue } = memoryDisk();
  const { store } = openStore(disk, queue, { journal });
  const log = store.create(key(1), { ...LOG_CONFIG, writeCaching: { msMax: 1000, sizeBytesMax: 400_000 } });
  store.flush();
  queue.settle();
  for (let count = 0; count < 40; count++) log.append([batchEntry(log, { valueSizeBytes: 50_000 })]);
  store.flush();
  const steps: number[] = [];
  while (log.durableIndex < 40 && steps.length < 1000) {
    const before = log.durableIndex;
    queue.step(1);
    steps.push(log.durableIndex - before);
  }
  expect([log.durableIndex, Math.max(...steps)]).toEqual([40, 2]);
  queue.clear();
  expect(openStore(disk, queue, { journal }).store.log(key(1))!.lastIndex).toBe(40);
});

test.each([
  [undefined, 40],
  [200_000, 2],
  [800_000, 5],
])('with a write cache of %s bytes, one write takes %i batches of a backlog', (sizeBytesMax, count) => {
  const { disk, queue } = memoryDisk();
  const { store } = openStore(disk, queue, { journal });
  const caching = sizeBytesMax === undefined ? {} : { writeCaching: { msMax: 1000, sizeBytesMax } };
  const log = store.create(key(1), { ...LOG_CONFIG, ...caching });
  store.flush();
  queue.settle();
  // Batches of 40,000 bytes.
  while (log.lastIndex < 40) log.append([batchEntry(log, { valueSizeBytes: 39_928 })]);
  store.flush();
  for (let step = 0; step < 1_000 && log.durableIndex === 0; step++) queue.step(1);
  expect(log.durableIndex).toBe(count);
});
