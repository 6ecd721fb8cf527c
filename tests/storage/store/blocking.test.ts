// Which reads and writes of a store may block the event loop.
import type { Disk } from '../../../storage/disk/disk';
import { CHECK_AGE_MS_MAX } from '../../../storage/log/checked-ranges';
import { batchEntry, closeStore, JOURNAL, LOG_CONFIG, memoryDisk, openStore, TOPIC } from '../store-fixture';

type Way = 'blocking' | 'pool';

const KEY = { topicId: TOPIC, partition: 0 };

/** Lists from now on how data files are read and how the journal is written, apart from its zero-filling. */
function noteWays(disk: Disk): { reads: Way[]; writes: Way[] } {
  const ways = { reads: [] as Way[], writes: [] as Way[] };
  const open = disk.open.bind(disk);
  disk.open = (path, options, done) =>
    open(path, options, (error, file) => {
      if (error !== null) return done(error, file);
      const [read, write] = [file.read.bind(file), file.write.bind(file)];
      file.read = (position, into, then, blocking) => {
        if (path.endsWith('.data')) ways.reads.push(blocking === undefined ? 'pool' : 'blocking');
        read(position, into, then);
      };
      file.write = (position, buffers, then, blocking) => {
        if (/^journal-\d/.test(path) && buffers[0]![0] !== 0)
          ways.writes.push(blocking === undefined ? 'pool' : 'blocking');
        write(position, buffers, then);
      };
      done(null, file);
    });
  return ways;
}

describe('reads', () => {
  /** Returns a function that reads one batch, which only the data file has, and tells how the file was read. */
  function oldBatch(valueSizeBytes: number, blockingMsMax: number) {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue);
    const written = store.create(KEY, LOG_CONFIG);
    written.append([batchEntry(written, { valueSizeBytes })]);
    closeStore(store, queue);
    const { reads } = noteWays(disk);
    const log = openStore(disk, queue, { journal: { ...JOURNAL, blockingMsMax } }).store.log(KEY)!;
    return (afterMs = 0): Way | undefined => {
      queue.pass(afterMs);
      reads.length = 0;
      log.read({ offset: 0, endOffset: 1, sizeBytesMax: 1 << 20, atLeastOne: true }, (error, result) => {
        if (error !== null) throw error;
        result.release();
      });
      queue.settle();
      return reads.at(-1);
    };
  }

  test('block only for bytes that were read recently', () => {
    const read = oldBatch(200_000, 1);
    expect([read(), read(), read(CHECK_AGE_MS_MAX + 1_000)]).toEqual(['pool', 'blocking', 'pool']);
  });

  test.each([
    ['of more than 512 KiB', 600_000, 1],
    ['with a limit of 0', 200_000, 0],
  ])('%s use the pool', (_, valueSizeBytes, blockingMsMax) => {
    const read = oldBatch(valueSizeBytes, blockingMsMax);
    expect([read(), read()]).toEqual(['pool', 'pool']);
  });
});

describe('journal writes', () => {
  /** Appends one batch of each size, each to its own log, and tells how the first journal write was made. */
  function firstWrite(sizes: readonly number[], blockingMsMax = 1): Way | undefined {
    const { disk, queue } = memoryDisk();
    const { writes } = noteWays(disk);
    const { store } = openStore(disk, queue, { journal: { ...JOURNAL, blockingMsMax } });
    const logs = sizes.map((_, partition) => store.create({ topicId: TOPIC, partition }, LOG_CONFIG));
    store.flush();
    queue.pass(100);
    writes.length = 0;
    for (const [at, log] of logs.entries()) log.append([batchEntry(log, { valueSizeBytes: sizes[at]! })]);
    store.flush();
    queue.settle();
    return writes[0];
  }

  test.each([
    ['a small batch', [100], 1, 'blocking'],
    ['a small batch with a limit of 0', [100], 0, 'pool'],
    ['more than 128 KiB of medium batches', [70_000, 70_000], 1, 'pool'],
    ['the row of a large batch', [256 << 10], 1, 'pool'],
    ['a small batch beside a large one', [256 << 10, 100], 1, 'pool'],
  ])('%s', (_, sizes, blockingMsMax, way) => {
    expect(firstWrite(sizes, blockingMsMax)).toBe(way);
  });
});
