import type { LogStoreOptions, ReadRequest, ReadResult } from '../../../storage/types';
import { batchEntry, closeStore, JOURNAL, LOG_CONFIG, memoryDisk, openStore, TOPIC } from '../store-fixture';

/** A log of three batches of 10,000 bytes. */
function logIn(place: string, unsentSizeBytesMax = 1 << 20, options: Partial<LogStoreOptions> = {}) {
  const { disk, queue } = memoryDisk();
  const key = { topicId: TOPIC, partition: 0 };
  let { store } = openStore(disk, queue);
  const log = store.create(key, LOG_CONFIG);
  for (let count = 0; count < 3; count++) log.append([batchEntry(log, { valueSizeBytes: 9_928 })]);
  store.flush();
  queue.settle();
  if (place === 'a file') {
    closeStore(store, queue);
    store = openStore(disk, queue, { journal: { ...JOURNAL, unsentSizeBytesMax }, ...options }).store;
  }
  return (request: Partial<ReadRequest>): ReadResult => {
    const results: ReadResult[] = [];
    store
      .log(key)!
      .read({ offset: 0, endOffset: 3, sizeBytesMax: 0, atLeastOne: true, ...request }, (error, result) => {
        if (error !== null) throw error;
        results.push(result);
      });
    queue.settle();
    return results[0]!;
  };
}

describe.each(['memory', 'a file'])('a read from %s', (place) => {
  test.each([
    ['returns a batch above its limit if that is admitted', 9_999, true, 10_000, [10_000]],
    ['is empty if that batch is denied', 9_999, false, 0, [10_000]],
    ['needs no admission within its limit', 10_000, false, 10_000, []],
    ['requests no admission for a later batch', 29_999, true, 20_000, []],
  ])('%s', (_, sizeBytesMax, isAdmitted, expectedBytes, expectedRequests) => {
    const requests: number[] = [];
    const admitsBatch = (sizeBytes: number): boolean => {
      requests.push(sizeBytes);
      return isAdmitted;
    };
    expect([logIn(place)({ sizeBytesMax, admitsBatch }).sizeBytes, requests]).toEqual([
      expectedBytes,
      expectedRequests,
    ]);
  });
});

test.each([
  ['plentiful', 9_999, 16_384],
  ['plentiful', 20_000, 32_768],
  ['scarce', 20_000, 20_000],
  ['scarce', 30_000, 32_768],
])('while buffers are %s, a read of %i bytes holds %i', (supply, sizeBytesMax, heldBytes) => {
  const bytes = logIn('a file', supply === 'scarce' ? 65_536 : 1 << 20)({ sizeBytesMax }).buffers[0]!;
  expect(bytes.buffer.byteLength).toBe(heldBytes);
  expect(bytes.equals(Buffer.concat(logIn('memory')({ sizeBytesMax }).buffers))).toBe(true);
});

test('a read that is copied out of its buffer returns that buffer at once', () => {
  const read = logIn('a file', 65_536);
  const heldBytes = [20_000, 9_999].map(
    (sizeBytesMax) => read({ sizeBytesMax }).buffers[0]!.buffer.byteLength,
  );
  expect(heldBytes).toEqual([20_000, 16_384]);
});

test('the copy is freed when the read is released', () => {
  const { buffers, release } = logIn('a file', 65_536)({ sizeBytesMax: 20_000 });
  release();
  expect(buffers[0]!.length).toBe(0);
});

test('once stalled readers hold too much of the memory of the journal, further ones get copies', () => {
  const { disk, queue } = memoryDisk();
  const { store } = openStore(disk, queue, { journal: { ...JOURNAL, lazySizeBytesMax: 1 << 20 } });
  const log = store.create({ topicId: TOPIC, partition: 0 }, LOG_CONFIG);
  const areCopies: boolean[] = [];
  for (let offset = 0; offset < 60; offset++) {
    const entry = batchEntry(log, { valueSizeBytes: 90_000 });
    log.append([entry]);
    store.flush();
    log.read({ offset, endOffset: offset + 1, sizeBytesMax: 0, atLeastOne: true }, (_error, { buffers }) => {
      expect(buffers).toEqual([entry.bytes]);
      areCopies.push(buffers[0]!.buffer.byteLength === entry.bytes.length);
    });
    queue.settle();
  }
  expect([areCopies[0], areCopies[59]]).toEqual([false, true]);
});

test('a batch within the limit needs no admission, even if it exceeds one read of the file', () => {
  const read = logIn('a file', 1 << 20, { readPieceSizeBytes: 4_096 });
  const sizes = [10_000, 20_000].map(
    (sizeBytesMax) => read({ sizeBytesMax, admitsBatch: () => false }).sizeBytes,
  );
  expect(sizes).toEqual([10_000, 20_000]);
});
