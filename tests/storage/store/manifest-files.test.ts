import { type Chunk, inspectDirectory, isChunkFile, joinChunks, type MemoryDisk } from '../../../storage';
import { CLOSE_STALL_MS } from '../../../storage/store/closing';
import type { Store } from '../../../storage/store/store';
import { batchEntry, closeStore, LOG_CONFIG, memoryDisk, openStore, readAll, TOPIC } from '../store-fixture';

const KEY = { topicId: TOPIC, partition: 0 };
const chunkOf = (number: number): Chunk => ({ latin1: `é${number} `.repeat(3_000).slice(0, 8_000) });
const versionOf = (disk: MemoryDisk): number => disk.contents('manifest')!.readUInt32LE(4);
const chunkBytes = (disk: MemoryDisk): number =>
  disk.paths().reduce((sum, path) => sum + (isChunkFile(path) ? disk.contents(path)!.length : 0), 0);

/** A log with a state of 160 kB and a segment for each batch, after its first checkpoint. */
function splitStore() {
  const { disk, queue } = memoryDisk();
  const chunks = Array.from({ length: 20 }, (_, number) => chunkOf(number));
  const store = openStore(disk, queue, {
    journal: { fileSizeBytes: 1 << 16, bypassSizeBytesMin: 10_000, lazySizeBytesMax: 1 << 20 },
    snapshotState: () => ({ index: 1, bytes: joinChunks(chunks), chunks: [...chunks] }),
  }).store as Store;
  const log = store.create(KEY, { ...LOG_CONFIG, segmentSizeBytesMax: 1 });
  const checkpoint = (): void => {
    log.append([batchEntry(log)]);
    store.flush();
    queue.settle();
    store.rewrites.checkpointThen(() => {});
    queue.pass(20);
  };
  checkpoint();
  const reopen = () => openStore(disk.copy(), queue).store.log(KEY)!;
  return { checkpoint, chunks, disk, log, queue, reopen, store };
}

test('a checkpoint writes only the chunks that changed, and obsolete ones do not pile up', () => {
  const { checkpoint, chunks, disk, reopen } = splitStore();
  const first = chunkBytes(disk);
  checkpoint();
  expect(chunkBytes(disk)).toBe(first);
  chunks[7] = chunkOf(100);
  checkpoint();
  expect(chunkBytes(disk) - first).toBeLessThan(8_008 + disk.alignmentBytes);
  expect(disk.contents('manifest')!.length).toBeLessThan(1_000);
  for (let round = 0; round < 30; round++) {
    chunks.splice((round * 7) % 19, 2, chunkOf(200 + round), chunkOf(300 + round));
    checkpoint();
    expect(chunkBytes(disk)).toBeLessThan(2.2 * first);
    if (round % 5 === 0) expect(reopen().savedState!.bytes).toEqual(joinChunks(chunks));
  }
});

test('long lists of segments and epochs are recovered after a truncation', () => {
  const { checkpoint, log, queue, reopen, store } = splitStore();
  store.configure(log, { ...LOG_CONFIG, segmentSizeBytesMax: 200 });
  // Index 64 is in the middle of the last segment of a run.
  for (const cutIndex of [64, 40, 90]) {
    while (log.lastIndex < 100) log.append([batchEntry(log, { term: log.lastTerm + cutIndex })]);
    checkpoint();
    const recovered = reopen();
    expect(recovered.epochs).toEqual(log.epochs);
    expect(recovered.segments.map((each) => each.nextOffset)).toEqual(
      log.segments.map((each) => each.nextOffset),
    );
    expect(readAll(recovered, queue)).toEqual(readAll(log, queue));
    log.truncateSuffix(cutIndex);
    queue.settle();
  }
});

test('a split manifest is read after a graceful shutdown', () => {
  const { chunks, disk, queue, reopen, store } = splitStore();
  closeStore(store, queue);
  expect(versionOf(disk)).toBe(2);
  expect(reopen().savedState!.bytes).toEqual(joinChunks(chunks));
});

test('it is read after a shutdown that has no time for a checkpoint and follows a crash', () => {
  const { chunks, disk, queue } = splitStore();
  queue.clear();
  let hurry = (): void => {};
  const after = (delayMs: number, run: () => void) => {
    if (delayMs === CLOSE_STALL_MS && timerCount++ === 0) hurry = run;
    return queue.after(delayMs, run);
  };
  let timerCount = 0;
  const { store } = openStore(disk, queue, { timers: { nowMs: () => queue.nowMs, after } });
  const log = store.log(KEY)!;
  log.append([batchEntry(log)]);
  store.flush();
  queue.pass(20);
  store.close(() => {});
  hurry();
  queue.settle();
  const next = openStore(disk, queue).store;
  expect([next.wasClean, next.log(KEY)!.lastIndex]).toEqual([false, 2]);
  expect(next.log(KEY)!.savedState!.bytes).toEqual(joinChunks(chunks));
});

test.each([
  ['a changed byte', (bytes: Buffer) => bytes.fill(0, 9_000, 9_001)],
  ['zeros', (bytes: Buffer) => bytes.fill(0)],
  ['a missing end', (bytes: Buffer) => bytes.subarray(0, -1)],
  [
    'records in other positions',
    (bytes: Buffer) => Buffer.concat([bytes.subarray(8_008), bytes.subarray(0, 8_008)]),
  ],
])('a chunk file with %s is refused and reported', (_name, damage) => {
  const { disk, queue, reopen } = splitStore();
  const path = disk.paths().find(isChunkFile)!;
  disk.put(path, damage(disk.contents(path)!));
  expect(reopen).toThrow(path);
  let files: string[] = [];
  inspectDirectory(disk, (_error, { damages }) => {
    files = damages.map(({ file }) => file);
  });
  queue.settle();
  expect(files).toEqual([path]);
});
