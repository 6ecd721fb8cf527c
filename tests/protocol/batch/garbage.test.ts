import v8, { getHeapStatistics } from 'node:v8';
import vm from 'node:vm';
import threads from 'node:worker_threads';
import { garbageLimiter, processMemoryBytes, trafficGarbageLimiter } from '../../../protocol/batch/garbage';

const MIB = 1024 * 1024;

test('in a container of 256 MiB, unused buffers are collected after 8 MiB', () => {
  const startBytes = getHeapStatistics().external_memory;
  const limit = garbageLimiter('buffers', 256 * MIB);
  for (let count = 0; count < 16; count++) {
    Buffer.allocUnsafeSlow(MIB);
    limit();
    expect(getHeapStatistics().external_memory - startBytes).toBeLessThan(12 * MIB);
  }
});

test('in a container of 128 MiB, the buffers of past reads are collected after 8 MiB', () => {
  const startBytes = getHeapStatistics().external_memory;
  const onTransfer = trafficGarbageLimiter(128 * MIB);
  for (let count = 0; count < 80; count++) {
    onTransfer(Buffer.allocUnsafeSlow(MIB / 4).length);
    expect(getHeapStatistics().external_memory - startBytes).toBeLessThan(12 * MIB);
  }
});

afterEach(() => jest.restoreAllMocks());

/** Replaces V8's statistics, and its collector with one that frees nothing. */
function scriptedHeap() {
  const heap = { ...getHeapStatistics(), external_memory: 0, used_heap_size: 0 };
  const collections: string[] = [];
  const measure = jest.spyOn(v8, 'getHeapStatistics').mockReturnValue(heap);
  const gc = (options?: { type: string }) => collections.push(options?.type ?? 'full');
  jest.spyOn(vm, 'runInNewContext').mockReturnValue(gc);
  return { collections, heap, measure };
}

test.each<['all' | 'buffers', number, number, string]>([
  ['buffers', 1_024, 31, ''],
  ['buffers', 1_024, 32, 'minor minor full minor'],
  ['all', 1_024, 32, 'minor minor major full minor'],
  ['all', 1_025, 500, ''],
])(
  'a limiter of %s in %i MiB collects a growth of %i MiB with %j',
  (scope, containerMib, grownMib, expected) => {
    const { collections, heap } = scriptedHeap();
    const limit = garbageLimiter(scope, containerMib * MIB);
    heap.external_memory = grownMib * MIB;
    limit();
    expect(collections.join(' ')).toBe(expected);
  },
);

test('traffic is checked once for each MiB, and may leave twice as much garbage', () => {
  const { collections, heap, measure } = scriptedHeap();
  const onTransfer = trafficGarbageLimiter(128 * MIB);
  heap.external_memory = 8 * MIB - 1;
  measure.mockClear();
  const checkCounts = [MIB - 1, 1, MIB - 1, 1].map((sizeBytes) => {
    onTransfer(sizeBytes);
    return measure.mock.calls.length;
  });
  expect([checkCounts, collections]).toEqual([[0, 1, 1, 2], []]);
});

test('the memory of the process is unlimited until it is set', () => {
  jest.spyOn(threads, 'getEnvironmentData').mockReturnValue(undefined as never);
  expect(processMemoryBytes()).toBe(Number.POSITIVE_INFINITY);
});
