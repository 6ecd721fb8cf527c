import {
  batchEntry,
  closeStore,
  JOURNAL,
  LOG_CONFIG,
  memoryDisk,
  noteFileCalls,
  openStore,
  TOPIC,
} from '../store-fixture';

const KEY = { topicId: TOPIC, partition: 0 };

test.each([
  ['one read covers batches of medium size', new Array(10).fill(50_000), 1, 10],
  ['only a large batch ends a read', [200_000, 10, 10, 10, 200_000, 10, 10], 3, 7],
  ['one call reads about 4 MiB', new Array(80).fill(60_000), 1, 71],
])('%s', (_, sizes: number[], readCount, headCount) => {
  const { disk, queue } = memoryDisk();
  const calls = noteFileCalls(disk, '.data');
  const first = openStore(disk, queue, { journal: JOURNAL }).store;
  const written = first.create(KEY, LOG_CONFIG);
  const expected = sizes.map((valueSizeBytes) => {
    const entry = batchEntry(written, { valueSizeBytes });
    written.append([entry]);
    return entry.bytes.toString('hex', 0, 128);
  });
  closeStore(first, queue);
  const log = openStore(disk, queue).store.log(KEY)!;
  // The first read of a file also checks that it belongs to its segment.
  log.readHeads(log.lastIndex, () => {});
  queue.settle();
  calls.length = 0;
  const heads: string[] = [];
  log.readHeads(1, (_error, entries) => heads.push(...entries.map(({ bytes }) => bytes.toString('hex'))));
  queue.settle();
  expect(heads).toEqual(expected.slice(0, headCount));
  expect(calls).toHaveLength(readCount);
});

test('only four logs at a time have memory for a large read, and closing waits for the others', () => {
  const { disk, queue } = memoryDisk();
  const first = openStore(disk, queue).store;
  for (let partition = 0; partition < 20; partition++) {
    const log = first.create({ ...KEY, partition }, LOG_CONFIG);
    for (let count = 0; count < 3; count++) log.append([batchEntry(log, { valueSizeBytes: 50_000 })]);
  }
  closeStore(first, queue);
  const { store } = openStore(disk, queue);
  const allocate = jest.spyOn(Buffer, 'allocUnsafe');
  const headCounts: number[] = [];
  let peakCount = 0;
  for (const log of store.logs())
    log.readHeads(1, (_error, entries) => {
      headCounts.push(entries.length);
      const allocatedCount = allocate.mock.calls.filter(([sizeBytes]) => sizeBytes > 100_000).length;
      peakCount = Math.max(peakCount, allocatedCount - headCounts.length);
    });
  closeStore(store, queue);
  allocate.mockRestore();
  expect([headCounts, peakCount]).toEqual([new Array(20).fill(3), 4]);
});
