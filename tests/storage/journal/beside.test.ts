import type { Disk } from '../../../storage/disk/disk';
import { readJournalHeader } from '../../../storage/format/journal-format';
import { batchEntry, JOURNAL, LOG_CONFIG, memoryDisk, openStore, TOPIC } from '../store-fixture';

const KEY = { topicId: TOPIC, partition: 0 };
const GROUP_SIZE_BYTES = 4096;

/** A process died right after the second of two journal writes that were in flight together. */
function diskWithPair() {
  const { disk, queue } = memoryDisk();
  const { store, events } = openStore(disk, queue);
  const log = store.create(KEY, LOG_CONFIG);
  for (let number = 0; number < 2; number++) {
    log.append([batchEntry(log)]);
    store.flush();
  }
  queue.settle();
  expect(events.lines).toEqual(['stored p0 1 term 1', 'stored p0 2 term 1']);
  queue.clear();
  return { disk, queue };
}

/** Damages the journal at `position`, as an interrupted write leaves it. */
function tear(disk: { damage(path: string, position: number, bytes: Buffer): void }, position: number): void {
  disk.damage('journal-0', position + 200, Buffer.from('torn'));
}

/** Positions in the journal that `run` writes, with the sequence of each journal write. */
function journalWrites(disk: Disk, run: () => void): string[] {
  const writes: string[] = [];
  const open = disk.open.bind(disk);
  disk.open = (path, options, done) => {
    open(path, options, (error, file) => {
      if (error !== null || !path.startsWith('journal-')) return done(error, file);
      const write = file.write.bind(file);
      file.write = (position, buffers, written) => {
        const bytes = Buffer.from(buffers[0]!);
        const header = readJournalHeader(bytes, 0, bytes.readUInt32LE(44));
        if (header !== null) writes.push(`${header.sequence} at ${position}`);
        write(position, buffers, written);
      };
      done(null, file);
    });
  };
  run();
  return writes;
}

// Perhaps only the page cache had them.
test('a start writes both journal writes again', () => {
  const { disk, queue } = diskWithPair();
  const writes = journalWrites(disk, () => openStore(disk, queue));
  expect(writes.slice(0, 3)).toEqual(['2 at 4096', '3 at 8192', '4 at 12288']);
});

test.each([
  ['the first is torn: both are cut', GROUP_SIZE_BYTES, 0],
  ['the second is torn: the first counts', 2 * GROUP_SIZE_BYTES, 1],
])('%s', (_title, position, lastIndex) => {
  const { disk, queue } = diskWithPair();
  tear(disk, position);
  const { store, events } = openStore(disk, queue);
  expect([store.log(KEY)?.lastIndex ?? 0, events.lines.filter((line) => line.startsWith('error'))]).toEqual([
    lastIndex,
    [],
  ]);
});

test('a third journal write proves that both were complete: damage in the first is not a torn write', () => {
  const { disk, queue } = diskWithPair();
  const { store } = openStore(disk, queue);
  store.log(KEY)!.append([batchEntry(store.log(KEY)!)]);
  store.flush();
  queue.settle();
  queue.clear();
  tear(disk, GROUP_SIZE_BYTES);
  expect(() => openStore(disk, queue)).toThrow('a completed journal write is damaged');
});

test('the row of a synced large batch can be written beside a small journal write', () => {
  const { disk, queue } = memoryDisk();
  const held: (() => void)[] = [];
  let isHolding = false;
  const open = disk.open.bind(disk);
  disk.open = (path, options, done) => {
    open(path, options, (error, file) => {
      if (error !== null || !path.startsWith('journal-')) return done(error, file);
      const write = file.write.bind(file);
      file.write = (position, buffers, written) =>
        write(position, buffers, (failure) => {
          if (isHolding) held.push(() => written(failure));
          else written(failure);
        });
      done(null, file);
    });
  };
  const journal = { ...JOURNAL, bypassSizeBytesMin: 10_000 };
  const { store, events } = openStore(disk, queue, { journal });
  const logs = [0, 1].map((partition) => store.create({ topicId: TOPIC, partition }, LOG_CONFIG));
  const append = (partition: number, valueSizeBytes: number): void => {
    logs[partition]!.append([batchEntry(logs[partition]!, { valueSizeBytes })]);
    store.flush();
    queue.settle();
  };
  append(0, 10);
  append(1, 20_000);
  events.lines.length = 0;
  isHolding = true;
  append(0, 10);
  expect(held).toHaveLength(1);
  append(1, 20_000);
  expect(held).toHaveLength(2);
  held[1]!();
  expect(events.lines).toEqual([]);
  held[0]!();
  expect(events.lines).toEqual(['stored p0 2 term 1', 'stored p1 2 term 1']);
});
