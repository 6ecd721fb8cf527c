import {
  batchEntry,
  closeStore,
  JOURNAL,
  LOG_CONFIG,
  memoryDisk,
  openStore,
  readAll,
  TOPIC,
} from '../store-fixture';

const KEY = { topicId: TOPIC, partition: 0 };
const MIB = 1 << 20;

test.each([
  [15, 16, 2],
  [16, 16, 4],
  [16, 1, 1],
])('with %i MiB of memory and journal files of %i MiB, a slab has %i MiB', (lazyMib, fileMib, slabMib) => {
  const { disk, queue } = memoryDisk();
  const { store } = openStore(disk, queue, {
    journal: { ...JOURNAL, fileSizeBytes: fileMib * MIB, lazySizeBytesMax: lazyMib * MIB },
  });
  const log = store.create(KEY, LOG_CONFIG);
  const allocate = jest.spyOn(disk, 'allocateAligned');
  // The first slab is smaller.
  for (let count = 0; count < 4; count++) {
    log.append([batchEntry(log, { valueSizeBytes: 90_000 })]);
    store.flush();
    queue.settle();
  }
  expect(allocate).toHaveBeenLastCalledWith(slabMib * MIB);
});

test('idle files stay open until the store is told to close them', () => {
  const { disk, queue } = memoryDisk();
  const first = openStore(disk, queue).store;
  const log = first.create(KEY, LOG_CONFIG);
  log.append([batchEntry(log)]);
  closeStore(first, queue);
  const { store } = openStore(disk, queue);
  const open = jest.spyOn(disk, 'open');
  const readOpensFile = (): boolean => {
    open.mockClear();
    readAll(store.log(KEY)!, queue);
    return open.mock.calls.length > 0;
  };
  expect([readOpensFile(), readOpensFile()]).toEqual([true, false]);
  store.closeIdleFiles();
  expect(readOpensFile()).toBe(true);
});
