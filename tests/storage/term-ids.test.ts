import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { encodeTermId } from '../../src/base/term-ids';
import { decodeLogs, decodeManifestFile } from '../../storage/store/manifest';
import { EntryKind } from '../../storage/types';
import {
  batchEntry,
  closeStore,
  LOG_CONFIG,
  memoryDisk,
  openStore,
  payloadEntry,
  TOPIC,
} from './store-fixture';

// Every later version must read these directories. They were written by `written(3)`.
const ROOT = path.join(__dirname, 'testdata', 'term-ids');
const KEY = { topicId: TOPIC, partition: 0 };
const OPTIONS = { journal: { fileSizeBytes: 16_384, bypassSizeBytesMin: 2_000, lazySizeBytesMax: 1 << 20 } };

const idsOf = (termCount: number) =>
  Array.from({ length: termCount }, (_, at) => ({ term: at + 1, index: 2 * at + 1, id: 1_001 + at }));

/** One more term is truncated again. Before the store is closed, retention removes the first no-ops. */
function written(termCount: number) {
  const { disk, queue } = memoryDisk();
  const { store } = openStore(disk, queue, OPTIONS);
  const log = store.create(KEY, { ...LOG_CONFIG, segmentSizeBytesMax: 100 });
  const flush = (): void => {
    store.flush();
    queue.pass(20);
  };
  for (const { id, term } of idsOf(termCount + 1)) {
    log.append([payloadEntry(log, EntryKind.noop, Buffer.from(encodeTermId(id)), term)]);
    log.append([batchEntry(log, { term })]);
  }
  log.truncateSuffix(log.lastIndex - 1);
  flush();
  const crashed = disk.copy();
  log.advanceStart(2);
  log.saveState(log.lastIndex, Buffer.from('state'));
  log.freeBelowStart();
  flush();
  expect(log.firstIndex).toBeGreaterThan(1);
  closeStore(store, queue);
  return { crashed, closed: disk, queue };
}

describe.each(['crashed', 'closed'] as const)('a directory that was %s', (name) => {
  test.each([3, 70])('keeps the ids of %i terms', (termCount) => {
    const { [name]: disk, queue } = written(termCount);
    expect(openStore(disk, queue, OPTIONS).store.log(KEY)!.termIds).toEqual(idsOf(termCount));
  });

  test('is read from its golden copy', () => {
    const { disk, queue } = memoryDisk();
    for (const file of readdirSync(path.join(ROOT, name), { recursive: true, encoding: 'utf8' })) {
      const source = path.join(ROOT, name, file);
      if (statSync(source).isFile()) disk.put(file, readFileSync(source));
    }
    expect(openStore(disk, queue, OPTIONS).store.log(KEY)!.termIds).toEqual(idsOf(3));
  });
});

test('a later version of the section is refused', () => {
  const logs = decodeManifestFile(readFileSync(path.join(ROOT, 'closed', 'manifest'))).logs as Buffer;
  logs.writeUInt32LE(2, logs.length - 3 * 16 - 12);
  expect(() => decodeLogs(logs)).toThrow(expect.objectContaining({ name: 'NewerFormatError' }));
});
