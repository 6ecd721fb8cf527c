import { MemoryDisk } from '../../../storage/disk/disk-memory';
import { CorruptEntryError, DamagedStoreError, NewerFormatError } from '../../../storage/errors';
import { inspectDirectory } from '../../../storage/inspect/inspect';
import { EntryKind, type LogStore } from '../../../storage/types';
import {
  batchEntry,
  closeStore,
  entriesOf,
  JOURNAL,
  LOG_CONFIG,
  memoryDisk,
  openStore,
  payloadEntry,
  Queue,
  readAll,
  TOPIC,
} from '../store-fixture';

const KEY = { topicId: TOPIC, partition: 0 };

/** Appends `count` batches, with one journal write each, and waits until they are durable. */
function appendStored(
  store: LogStore,
  queue: Queue,
  count: number,
  options: Parameters<typeof batchEntry>[1] = {},
): void {
  const log = store.log(KEY) ?? store.create(KEY, LOG_CONFIG);
  for (let number = 0; number < count; number++) {
    log.append([batchEntry(log, options)]);
    store.flush();
    queue.settle();
  }
}

// A read must continue from the file into memory, as if there were one file as in Kafka.
test('a read continues from the file into memory', () => {
  const { disk, queue } = memoryDisk();
  const first = openStore(disk, queue);
  appendStored(first.store, queue, 2);
  closeStore(first.store, queue);
  const { store } = openStore(disk, queue);
  appendStored(store, queue, 2);
  const log = store.log(KEY)!;
  const sizesOf = (request: { endOffset: number; sizeBytesMax: number }): number[] => {
    const sizes: number[] = [];
    log.read({ offset: 0, atLeastOne: true, ...request }, (_error, result) => {
      for (const { length } of result.buffers) sizes.push(length);
      result.release();
    });
    queue.settle();
    return sizes;
  };
  const [files, memory] = sizesOf({ endOffset: 4, sizeBytesMax: 1 << 20 });
  const size = files! / 2;
  expect(memory).toBe(size);
  expect(sizesOf({ endOffset: 4, sizeBytesMax: 1 << 20 })).toEqual([2 * size, size, size]);
  expect(sizesOf({ endOffset: 3, sizeBytesMax: 1 << 20 })).toEqual([2 * size, size]);
  expect(sizesOf({ endOffset: 4, sizeBytesMax: 3 * size })).toEqual([2 * size, size]);
  expect(sizesOf({ endOffset: 4, sizeBytesMax: 2 * size })).toEqual([2 * size]);
});

// The checksum of a long read would block the event loop.
test('a read of many megabytes takes several reads of the file and also continues into memory', () => {
  const { disk, queue } = memoryDisk();
  const first = openStore(disk, queue);
  appendStored(first.store, queue, 12, { valueSizeBytes: 700_000 });
  closeStore(first.store, queue);
  const { store } = openStore(disk, queue);
  appendStored(store, queue, 2);
  const log = store.log(KEY)!;
  const read = (sizeBytesMax: number): Buffer[] => {
    const buffers: Buffer[] = [];
    log.read({ offset: 0, endOffset: 14, atLeastOne: true, sizeBytesMax }, (_error, result) => {
      for (const buffer of result.buffers) buffers.push(Buffer.from(buffer));
      result.release();
    });
    queue.settle();
    return buffers;
  };
  const all = readAll(log, queue);
  const parts = read(50_000_000);
  expect(Buffer.concat(parts).equals(all)).toBe(true);
  const [large = 0] = parts.map(({ length }) => length);
  expect(parts.map(({ length }) => length / large)).toEqual([
    1,
    1,
    1,
    1,
    1,
    1,
    expect.any(Number),
    expect.any(Number),
  ]);
  expect(large).toBeLessThan(2 << 20);
  // There is space for seven of the large batches.
  expect(Buffer.concat(read(large * 3.9)).equals(all.subarray(0, large * 3.5))).toBe(true);
});

describe('the memory of reads', () => {
  function reader(source: 'memory' | 'file') {
    const { disk, queue } = memoryDisk();
    const options = { journal: { ...JOURNAL, unsentSizeBytesMax: 200_000 } };
    let { store } = openStore(disk, queue, options);
    appendStored(store, queue, 2, { valueSizeBytes: 9_000 });
    if (source === 'file') {
      closeStore(store, queue);
      store = openStore(disk, queue, options).store;
    }
    return (admitsBatch?: (sizeBytes: number) => boolean): readonly Buffer[] => {
      let buffers: readonly Buffer[] = [];
      const request = { offset: 0, endOffset: 2, sizeBytesMax: 100, atLeastOne: true, admitsBatch };
      store.log(KEY)!.read(request, (_error, result) => {
        buffers = result.buffers;
      });
      queue.settle();
      return buffers;
    };
  }

  test.each(['memory', 'file'] as const)(
    'a batch above the limit is read from %s only if it is admitted',
    (source) => {
      const read = reader(source);
      const sizeBytes = read()[0]!.length;
      expect(read((neededBytes) => neededBytes === sizeBytes)).toHaveLength(1);
      expect(read(() => false)).toHaveLength(0);
    },
  );

  test('results that are not released keep a limited number of slabs in use', () => {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue);
    const held = new Set<ArrayBufferLike>();
    for (let offset = 0; offset < 300; offset++) {
      appendStored(store, queue, 1, { valueSizeBytes: 90_000 });
      const request = { offset, endOffset: offset + 1, sizeBytesMax: 0, atLeastOne: true };
      if (offset % 10 === 0)
        store.log(KEY)!.read(request, (_error, { buffers }) => held.add(buffers[0]!.buffer));
    }
    const heldBytes = [...held].reduce((sum, { byteLength }) => sum + byteLength, 0);
    expect(heldBytes).toBeLessThan(3 * JOURNAL.lazySizeBytesMax);
  });

  test('once many results are not released, further ones keep no more than their batches', () => {
    const read = reader('file');
    const batches = Array.from({ length: 10 }, () => read()[0]!);
    const [first, last] = [batches[0]!, batches[9]!];
    expect([first.buffer.byteLength, last.buffer.byteLength]).toEqual([16_384, first.length]);
    expect(last.equals(first)).toBe(true);
  });
});

describe('append', () => {
  test('can be read at once, and is reported as stored only after the write', () => {
    const { disk, queue } = memoryDisk();
    const { store, events } = openStore(disk, queue);
    const log = store.create(KEY, LOG_CONFIG);
    const entry = batchEntry(log);
    log.append([entry]);
    store.flush();
    let bytes: Buffer | null = null;
    log.read({ offset: 0, endOffset: 1, sizeBytesMax: 1, atLeastOne: true }, (_error, result) => {
      bytes = Buffer.concat(result.buffers);
      result.release();
    });
    expect(bytes).toEqual(entry.bytes);
    expect([events.lines, log.durableIndex, store.pendingSizeBytes]).toEqual([[], 0, entry.bytes.length]);
    queue.settle();
    expect([events.lines, log.durableIndex, store.pendingSizeBytes]).toEqual([['stored p0 1 term 1'], 1, 0]);
  });

  test('entries that arrive while two journal writes are in flight are written after them', () => {
    const { disk, queue } = memoryDisk();
    const { store, events } = openStore(disk, queue);
    const log = store.create(KEY, LOG_CONFIG);
    for (let number = 0; number < 4; number++) {
      log.append([batchEntry(log)]);
      store.flush();
    }
    queue.settle();
    expect(events.lines).toEqual(['stored p0 1 term 1', 'stored p0 2 term 1', 'stored p0 4 term 1']);
  });

  test('a gap in index or offset is a broken invariant', () => {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue);
    const log = store.create(KEY, LOG_CONFIG);
    const entry = batchEntry(log);
    expect(() => log.append([{ ...entry, index: 2 }])).toThrow();
    expect(() => log.append([{ ...entry, baseOffset: 1, nextOffset: 2 }])).toThrow();
  });

  test('a log costs no file before its bytes leave memory', () => {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue);
    appendStored(store, queue, 3);
    expect(disk.paths()).toEqual(['identity', 'journal-0', 'journals', 'manifest']);
  });

  test('large batches bypass the journal, and are in the segment before they are reported as stored', () => {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue, { journal: { ...JOURNAL, bypassSizeBytesMin: 10_000 } });
    const log = store.create(KEY, LOG_CONFIG);
    const small = batchEntry(log);
    log.append([small]);
    store.flush();
    queue.settle();
    const large = batchEntry(log, { valueSizeBytes: 20_000 });
    log.append([large]);
    store.flush();
    while (log.durableIndex < 2) queue.step(1);
    const data = disk.paths().find((path) => path.endsWith('.data'))!;
    const blocks = Math.ceil((small.bytes.length + large.bytes.length) / disk.alignmentBytes);
    expect(disk.contents(data)).toEqual(
      Buffer.concat([small.bytes, large.bytes], blocks * disk.alignmentBytes),
    );
    expect(disk.contents('journal-0')!.includes(large.bytes.subarray(100, 300))).toBe(false);
  });
});

describe('a full disk', () => {
  test('keeps the files of truncated segments until the journal has recorded the truncation', () => {
    const queue = new Queue();
    const disk = new MemoryDisk(queue.schedule, 2_500_000);
    const { store, events } = openStore(disk, queue, { journal: { ...JOURNAL, bypassSizeBytesMin: 10_000 } });
    const log = store.create(KEY, { ...LOG_CONFIG, segmentSizeBytesMax: 20_000 });
    appendStored(store, queue, 3, { valueSizeBytes: 15_000 });
    const written = readAll(log, queue);
    // The segment of small batches has no space, but the journal has these batches, so no journal write
    // waits.
    const other = store.create({ ...KEY, partition: 1 }, LOG_CONFIG);
    while (!events.lines.includes('failed all ENOSPC')) {
      other.append([batchEntry(other, { valueSizeBytes: 5_000 })]);
      store.flush();
      queue.settle();
    }

    // The batches of the next leader wait for space, and so does the truncation before them.
    log.truncateSuffix(2);
    log.append([batchEntry(log, { valueSizeBytes: 3_000_000 })], true);
    store.flush();
    queue.pass(1_000);
    const crashed = openStore(disk.copy(), queue).store.log(KEY)!;
    expect(readAll(crashed, queue).equals(written)).toBe(true);
  });
});

describe('a restart finds', () => {
  test('all entries, after a crash and after a close', () => {
    const { disk, queue } = memoryDisk();
    const first = openStore(disk, queue);
    expect(first.store.isNew).toBe(true);
    const log = first.store.create(KEY, LOG_CONFIG);
    log.append([payloadEntry(log, EntryKind.membership, Buffer.from('voters: 1'))]);
    const written: Buffer[] = [];
    for (let number = 0; number < 20; number++) {
      const entry = batchEntry(log, { count: 3, fill: `n${number}` });
      written.push(entry.bytes);
      log.append([entry]);
      if (number % 5 === 4) first.store.flush();
    }
    log.saveHardState({ term: 1, votedFor: 1, votedForIncarnation: 'x' });
    first.store.flush();
    queue.settle();

    const crashed = openStore(disk.copy(), queue);
    expect([crashed.store.isNew, crashed.store.wasClean]).toEqual([false, false]);
    const again = crashed.store.log(KEY)!;
    expect([again.lastIndex, again.endOffset, again.durableIndex, again.hardState.term]).toEqual([
      21, 60, 21, 1,
    ]);
    expect(readAll(again, queue)).toEqual(Buffer.concat(written));

    closeStore(first.store, queue);
    const second = openStore(disk, queue);
    expect(second.store.wasClean).toBe(true);
    const reopened = second.store.log(KEY)!;
    expect(readAll(reopened, queue)).toEqual(Buffer.concat(written));
    expect(entriesOf(reopened, queue)).toHaveLength(21);
    expect(entriesOf(reopened, queue)[0]!.bytes.toString()).toBe('voters: 1');
    expect(second.events.lines).toEqual([]);
  });

  test('the right entries after all journal files were reused many times', () => {
    const { disk, queue } = memoryDisk();
    const journal = { ...JOURNAL, fileSizeBytes: 65_536 };
    const first = openStore(disk, queue, { journal });
    appendStored(first.store, queue, 400, { valueSizeBytes: 3_000 });
    const bytes = readAll(first.store.log(KEY)!, queue);
    expect(disk.paths().filter((path) => path.startsWith('journal-')).length).toBeLessThanOrEqual(8);
    const crashed = openStore(disk.copy(), queue, { journal });
    expect(crashed.store.log(KEY)!.lastIndex).toBe(400);
    expect(readAll(crashed.store.log(KEY)!, queue).equals(bytes)).toBe(true);
  });

  test('all entries of thousands of journal writes', () => {
    const { disk, queue } = memoryDisk();
    const journal = { ...JOURNAL, fileSizeBytes: 64 << 20 };
    const { store } = openStore(disk, queue, { journal });
    appendStored(store, queue, 6_000);
    const crashed = openStore(disk.copy(), queue, { journal });
    expect(crashed.store.log(KEY)!.durableIndex).toBe(6_000);
  });

  test('no clean mark after a crash of the next process', () => {
    const { disk, queue } = memoryDisk();
    const first = openStore(disk, queue);
    appendStored(first.store, queue, 2);
    closeStore(first.store, queue);
    const second = openStore(disk, queue);
    expect(disk.paths()).not.toContain('clean');
    appendStored(second.store, queue, 2);
    const third = openStore(disk.copy(), queue);
    expect([third.store.wasClean, third.store.log(KEY)!.lastIndex]).toEqual([false, 4]);
  });

  test('the entries after a clean mark that was put back', () => {
    const { disk, queue } = memoryDisk();
    closeStore(openStore(disk, queue).store, queue);
    disk.rename('clean', 'old-clean', () => {});
    queue.settle();
    appendStored(openStore(disk, queue).store, queue, 2);
    disk.rename('old-clean', 'clean', () => {});
    queue.settle();
    const { store } = openStore(disk.copy(), queue);
    expect([store.wasClean, store.log(KEY)!.lastIndex]).toEqual([false, 2]);
  });

  test('that the journal has lost its end, until the loss is accepted', () => {
    const { disk, queue } = memoryDisk();
    appendStored(openStore(disk, queue).store, queue, 3);
    queue.pass(1_000);
    const copy = disk.copy();
    copy.open('journal-0', { create: 'never' }, (_error, file) =>
      file.truncate(3 * copy.alignmentBytes, () => {}),
    );
    queue.settle();
    const reason = 'the journal was rolled back: it ends after write 3, but write 4 was durable';
    expect(() => openStore(copy, queue)).toThrow(reason);
    const reasons: string[] = [];
    inspectDirectory(copy, (_error, { damages }) => reasons.push(...damages.map((each) => each.reason)));
    queue.settle();
    expect(reasons).toEqual([reason]);
    copy.remove('last-write', () => {});
    queue.settle();
    expect(openStore(copy, queue).store.log(KEY)!.lastIndex).toBe(2);
  });

  test('no truncated entries', () => {
    const { disk, queue } = memoryDisk();
    const { store, events } = openStore(disk, queue);
    appendStored(store, queue, 5, { fill: 'old' });
    const log = store.log(KEY)!;
    log.truncateSuffix(3);
    expect([log.lastIndex, log.endOffset, log.durableIndex]).toEqual([2, 2, 2]);
    const entry = batchEntry(log, { term: 2, fill: 'new' });
    log.append([entry]);
    store.flush();
    queue.settle();
    expect(events.lines.at(-1)).toBe('stored p0 3 term 2');
    const crashed = openStore(disk.copy(), queue).store.log(KEY)!;
    expect([crashed.lastIndex, crashed.termAt(2), crashed.termAt(3)]).toEqual([3, 1, 2]);
    expect(readAll(crashed, queue, 2)).toEqual(entry.bytes);
  });

  test('no entries that were truncated while their journal write was in flight', () => {
    const { disk, queue } = memoryDisk();
    const { store, events } = openStore(disk, queue);
    const log = store.create(KEY, LOG_CONFIG);
    log.append([batchEntry(log), batchEntry({ lastIndex: 1, endOffset: 1, lastTerm: 1 })]);
    store.flush();
    log.truncateSuffix(2);
    log.append([batchEntry(log, { term: 2 })]);
    queue.settle();
    expect(events.lines).toEqual(['stored p0 1 term 1', 'stored p0 2 term 2']);
  });

  test('the new start of a log, without the segments and files below it', () => {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue);
    const log = store.create(KEY, { ...LOG_CONFIG, segmentSizeBytesMax: 1_000 });
    appendStored(store, queue, 20, { valueSizeBytes: 400 });
    closeStore(store, queue);
    const second = openStore(disk, queue);
    const files = disk.paths().length;
    const again = second.store.log(KEY)!;
    again.advanceStart(11);
    second.store.flush();
    queue.settle();
    expect([again.startOffset, again.firstIndex]).toEqual([11, 1]);
    // There is no saved state yet, which must hold the producers and voters of the dropped entries.
    again.freeBelowStart();
    second.store.flush();
    queue.settle();
    expect([again.firstIndex, disk.paths().length]).toEqual([1, files]);
    again.saveState(10, Buffer.from('state'));
    again.freeBelowStart();
    second.store.flush();
    queue.settle();
    expect([again.startOffset, again.firstIndex, again.epochs]).toEqual([
      11,
      11,
      [{ epoch: 1, startOffset: 10, startIndex: 11 }],
    ]);
    expect(disk.paths().length).toBeLessThan(files);
    const crashed = openStore(disk.copy(), queue).store.log(KEY)!;
    expect([crashed.startOffset, crashed.firstIndex, crashed.termAt(10)]).toEqual([11, 11, 1]);
    expect(log.key).toEqual(KEY);
  });

  test('no deleted log, but a later one of the same name', () => {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue, { journal: { ...JOURNAL, bypassSizeBytesMin: 10 } });
    appendStored(store, queue, 3, { fill: 'old' });
    store.delete(KEY);
    const log = store.create(KEY, LOG_CONFIG);
    const entry = batchEntry(log, { fill: 'new' });
    log.append([entry]);
    store.flush();
    queue.settle();
    expect(disk.paths().filter((path) => path.endsWith('.data'))).toHaveLength(1);
    const crashed = openStore(disk.copy(), queue).store;
    expect([...crashed.logs()]).toHaveLength(1);
    expect(readAll(crashed.log(KEY)!, queue)).toEqual(entry.bytes);
  });

  test('the newest saved state that was not truncated', () => {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue);
    appendStored(store, queue, 6);
    const log = store.log(KEY)!;
    log.saveState(2, Buffer.from('at 2'));
    log.saveState(5, Buffer.from('at 5'));
    log.truncateSuffix(4);
    closeStore(store, queue);
    const again = openStore(disk, queue).store.log(KEY)!;
    expect([again.savedState?.index, again.savedState?.bytes.toString()]).toEqual([2, 'at 2']);
  });

  test('all but an incomplete last journal write', () => {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue);
    appendStored(store, queue, 2);
    const torn = disk.copy();
    torn.damage('journal-0', 2 * 4096 + 200, Buffer.from([255]));
    const log = openStore(torn, queue).store.log(KEY)!;
    expect([log.lastIndex, log.quarantine]).toEqual([1, null]);
  });
});

describe('damage below the mark', () => {
  test('of a batch quarantines its log from that offset on, and nothing is cut', () => {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue);
    appendStored(store, queue, 3);
    // After 10 ms without traffic, the mark covers the last journal write.
    queue.pass(20);
    disk.damage('journal-0', 2 * 4096 + 64 + 64 + 70, Buffer.from([255, 255]));
    const log = openStore(disk, queue).store.log(KEY)!;
    expect([log.lastIndex, log.quarantine?.offset]).toEqual([3, 1]);
    expect(log.quarantine?.reason).toMatch(/^journal-0 at byte \d+/);
    const responses: string[] = [];
    for (const offset of [0, 1, 2]) {
      log.read({ offset, endOffset: 3, sizeBytesMax: 1_000, atLeastOne: true }, (error, result) => {
        responses.push(error instanceof CorruptEntryError ? error.code : `${result.sizeBytes} bytes`);
      });
    }
    expect(responses).toEqual(['78 bytes', 'CORRUPT_ENTRY', 'CORRUPT_ENTRY']);
    expect(() => log.append([batchEntry(log)])).toThrow(/journal-0 at byte/);
  });

  test('of a batch leaves the entries around it to other replicas', () => {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue);
    appendStored(store, queue, 3);
    queue.pass(20);
    disk.damage('journal-0', 2 * 4096 + 64 + 64 + 70, Buffer.from([255, 255]));
    const log = openStore(disk, queue).store.log(KEY)!;
    const responses: string[] = [];
    for (const from of [1, 2, 3]) {
      log.readEntries(from, 1_000, (error, entries) => {
        const indexes = entries.map(({ index }) => index).join(' ');
        responses.push(error instanceof CorruptEntryError ? error.code : indexes);
      });
      queue.settle();
    }
    expect(responses).toEqual(['1', 'CORRUPT_ENTRY', '3']);
  });

  test.each([
    ['the header of a journal write', 2 * 4096 + 20],
    ['a record header', 2 * 4096 + 64 + 12],
    ['a row', 2 * 4096 + 64 + 16 + 20],
    ['the last journal write, which the mark covers', 3 * 4096 + 64 + 16 + 20],
  ])('of %s: the directory is refused with file and position', (_what, position) => {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue);
    appendStored(store, queue, 3);
    queue.pass(20);
    const before = disk.copy();
    before.damage('journal-0', position, Buffer.from([255, 255]));
    expect(() => openStore(before, queue)).toThrow(DamagedStoreError);
    expect(() => openStore(before, queue)).toThrow(
      /^journal-0 at byte \d+: a completed journal write is damaged/,
    );
  });

  // The previous files end with a complete journal write, so only the recorded number tells that a file is
  // missing.
  test('a missing journal file: the directory is refused, and the file is named', () => {
    const { disk, queue } = memoryDisk();
    const journal = { fileSizeBytes: 16_384, bypassSizeBytesMin: 1 << 20, lazySizeBytesMax: 1 << 20 };
    const { store } = openStore(disk, queue, { journal });
    for (let number = 0; number < 12; number++) appendStored(store, queue, 1);
    queue.pass(20);
    const journals = disk.paths().filter((path) => path.startsWith('journal-'));
    expect(journals.length).toBeGreaterThan(2);
    for (const path of journals) {
      const lost = disk.copy();
      lost.remove(path, () => {});
      queue.settle();
      expect(() => openStore(lost, queue)).toThrow(DamagedStoreError);
      expect(() => openStore(lost, queue)).toThrow(`${path} at byte 0: the file is missing`);
    }
  });

  test('of a segment is found by the first read', () => {
    const { disk, queue } = memoryDisk();
    const first = openStore(disk, queue);
    appendStored(first.store, queue, 3);
    closeStore(first.store, queue);
    const data = disk.paths().find((path) => path.endsWith('.data'))!;
    disk.damage(data, 78 + 70, Buffer.from([255]));
    const { store, events } = openStore(disk, queue);
    const log = store.log(KEY)!;
    const results: string[] = [];
    for (const offset of [0, 1, 2]) {
      log.read({ offset, endOffset: 3, sizeBytesMax: 1_000, atLeastOne: true }, (error, result) => {
        results.push(error?.message ?? `${result.sizeBytes} bytes`);
        if (error === null) result.release();
      });
      queue.settle();
    }
    expect(results).toEqual([
      '78 bytes',
      `logs/${TOPIC}-0 at byte 1: ${data} at byte 78: the batch fails its checksum`,
      `logs/${TOPIC}-0 at byte 2: ${data} at byte 78: the batch fails its checksum`,
    ]);
    expect(events.lines.at(-1)).toMatch(/nothing from offset 1 on is served/);
  });
});

describe('a directory that is refused', () => {
  test('a newer identity, named with both versions', () => {
    const { disk, queue } = memoryDisk();
    openStore(disk, queue);
    disk.damage('identity', 4, Buffer.from([9]));
    expect(() => openStore(disk, queue)).toThrow(NewerFormatError);
    expect(() => openStore(disk, queue)).toThrow(
      'identity has format version 9, this program supports versions up to 1',
    );
  });

  test.each(['identity', 'manifest'])('a damaged %s', (file) => {
    const { disk, queue } = memoryDisk();
    openStore(disk, queue);
    disk.damage(file, 30, Buffer.from([255, 254]));
    expect(() => openStore(disk, queue)).toThrow(`${file} at byte 0: it fails its checksum`);
  });

  test('a manifest with logs, without identity and journal', () => {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue);
    appendStored(store, queue, 1);
    closeStore(store, queue);
    disk.remove('identity', () => {});
    disk.remove('journal-0', () => {});
    queue.settle();
    expect(() => openStore(disk, queue)).toThrow('identity at byte 0: the file is missing');
  });

  test('a journal without an identity', () => {
    const { disk, queue } = memoryDisk();
    openStore(disk, queue);
    disk.remove('identity', () => {});
    queue.settle();
    expect(() => openStore(disk, queue)).toThrow('identity at byte 0: the file is missing');
  });
});

describe('searches by time', () => {
  test('find the batch wherever its row is: file, backlog, memory', () => {
    const { disk, queue } = memoryDisk();
    const first = openStore(disk, queue);
    for (const timestamp of [50, 10, 70, 20]) appendStored(first.store, queue, 1, { timestamp });
    closeStore(first.store, queue);
    const { store } = openStore(disk, queue);
    for (const timestamp of [30, 90, 90, 40]) appendStored(store, queue, 1, { timestamp });
    const log = store.log(KEY)!;
    const offsets: (number | null)[] = [];
    const note = (error: Error | null, bytes: Buffer | null): void => {
      if (error !== null) throw error;
      offsets.push(bytes === null ? null : Number(bytes.readBigInt64BE(0)));
    };
    for (const timestamp of [0, 51, 71, 91]) log.batchByTimestamp(timestamp, 0, log.endOffset, note);
    log.batchByTimestamp(0, 3, log.endOffset, note);
    log.batchOfMaxTimestamp(log.endOffset, note);
    log.batchOfMaxTimestamp(5, note);
    log.batchOfMaxTimestamp(0, note);
    queue.settle();
    expect(offsets.sort()).toEqual([0, 2, 2, 3, 5, 5, null, null]);
  });
});

// A consumer that started at this offset would wait forever.
test('a batch whose header says that it ends too early is damaged, also if it is the last one', () => {
  const { disk, queue } = memoryDisk();
  const first = openStore(disk, queue).store;
  const log = first.create(KEY, LOG_CONFIG);
  log.append([batchEntry(log, { count: 3 })]);
  first.flush();
  queue.settle();
  closeStore(first, queue);
  const path = disk.paths().find((each) => each.endsWith('.data'))!;
  const lastOffsetDeltaAt = 26;
  disk.damage(path, lastOffsetDeltaAt, Buffer.from([0]));
  const reopened = openStore(disk, queue).store.log(KEY)!;
  expect(() => readAll(reopened, queue, 2)).toThrow(CorruptEntryError);
});
