// Crashes at every step of writing and replacing a chunk file. Random runs rarely hit some of these steps.
import { isChunkFile, joinChunks, type SavedAt } from '../../../storage';
import type { Store } from '../../../storage/store/store';
import { batchEntry, closeStore, LOG_CONFIG, openStore, TOPIC } from '../../storage/store-fixture';
import { SimulatedDisk } from '../disk/disk';
import { SeededRandom } from '../random';
import { DiskQueue } from './disk-queue';

const KEY = { topicId: TOPIC, partition: 0 };
const SEEDS = 2;
/** A power cut may keep any subset of the unsynced names, so the step after a rename gets more seeds. */
const RENAME_SEEDS = 30;
const CHECKPOINT_COUNT = 4;
const options = {
  journal: { fileSizeBytes: 16_384, bypassSizeBytesMin: 3_000, lazySizeBytesMax: 4_096 },
  splitManifestSizeBytesMin: 1,
};
const unchanged = Buffer.alloc(700, 'u');

function stateAt(index: number): SavedAt {
  const chunks = [unchanged, Buffer.alloc(700, index)];
  return { index, chunks, bytes: joinChunks(chunks) };
}

/** Reports how far the store had got before the crash. */
function crashAfter(stepCount: number, seed: number): { isClosed: boolean; hasJustRenamed: boolean } {
  const queue = new DiskQueue();
  const random = new SeededRandom(1);
  let disk = new SimulatedDisk({ scheduler: queue.scheduler, random, alignmentBytes: 512 });
  const store = openStore(disk, queue, { ...options, snapshotState: (log) => stateAt(log.lastIndex) })
    .store as Store;
  const log = store.create(KEY, LOG_CONFIG);
  log.append([batchEntry(log)]);
  store.flush();
  queue.settle();
  let savedIndex = 0;
  let isClosed = false;
  let isDue = true;
  const onWritten = (): void => {
    savedIndex = log.lastIndex;
    isDue = true;
  };
  const onClosed = (): void => {
    isClosed = true;
  };
  let hasJustRenamed = false;
  const rename = disk.rename.bind(disk);
  disk.rename = (from, to, done) =>
    rename(from, to, (error) => {
      hasJustRenamed = true;
      done(error);
    });
  for (let step = 0; step < stepCount; step++) {
    hasJustRenamed = false;
    if (isDue) {
      isDue = false;
      log.append([batchEntry(log)]);
      if (savedIndex > CHECKPOINT_COUNT) store.close(onClosed);
      else store.rewrites.checkpointThen(onWritten);
    }
    queue.step(1);
  }
  // The steps are the same for all seeds, but what the crash loses is not.
  for (let skipped = 0; skipped < 7 * seed; skipped++) random.fraction();
  disk = disk.crash(seed === 1 ? 'process' : 'power');
  closeStore(openStore(disk, queue, options).store, queue);
  let names: string[] = [];
  disk.list('', (_error, found) => {
    names = found.filter((name) => name === 'manifest' || isChunkFile(name));
  });
  queue.settle();

  const { lastIndex, savedState } = openStore(disk.crash('power'), queue, options).store.log(KEY)!;
  expect(lastIndex).toBeGreaterThanOrEqual(log.durableIndex);
  expect(savedState?.index ?? 0).toBeGreaterThanOrEqual(savedIndex);
  if (savedState !== null) expect(savedState.bytes).toEqual(stateAt(savedState.index).bytes);
  // The manifest, and the chunk file that it needs.
  expect(names.length).toBeLessThanOrEqual(2);
  return { isClosed, hasJustRenamed };
}

test('a crash at any step keeps the state of the last checkpoint, and leaves no unused chunk file for good', () => {
  for (let stepCount = 1; ; stepCount++) {
    expect(stepCount).toBeLessThan(500);
    const { hasJustRenamed, isClosed } = crashAfter(stepCount, 1);
    for (let seed = 2; seed <= (hasJustRenamed ? RENAME_SEEDS : SEEDS); seed++) crashAfter(stepCount, seed);
    if (isClosed) break;
  }
});
