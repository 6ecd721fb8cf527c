import {
  brokerKeys,
  defaultBrokerConfig,
  loadBrokerConfig,
  withDynamicSettings,
} from '../../../src/config/broker-config';
import { planMemory, RUNTIME_BYTES } from '../../../src/host/memory-plan';

const MIB = 2 ** 20;

/** With the heap limit that V8 chooses. */
const container = (mib: number) => ({
  totalBytes: mib * MIB,
  heapLimitBytes: Math.min(Math.max(mib / 2, 256), 4096) * MIB,
  isHeapLimitSet: false,
});

test('the parts of all brokers fit into the container together', () => {
  for (const brokers of [1, 3, 5]) {
    for (let mib = 48 + 64 * brokers; mib < 100_000; mib = Math.ceil(mib * 1.1)) {
      const {
        cacheBytes,
        connectionCount: _count,
        fetchedBytes,
        linkBacklogBytes: _counted,
        replayBytes,
        ...parts
      } = planMemory(container(mib), brokers);
      const sum = Object.values(parts).reduce((all, bytes) => all + bytes);
      expect(RUNTIME_BYTES + brokers * sum).toBeLessThanOrEqual(mib * MIB);
      expect(brokers * parts.heapBytes).toBeLessThanOrEqual(container(mib).heapLimitBytes);
      expect(fetchedBytes).toBeLessThan(parts.unsentResponsesBytes);
      expect(replayBytes).toBeLessThan(sum - parts.heapBytes);
      expect(cacheBytes).toBeLessThan(parts.heapBytes / 20);
    }
  }
});

test('a heap limit that the user set applies as far as the container allows', () => {
  const heapMib = (mib: number) =>
    planMemory({ totalBytes: 512 * MIB, heapLimitBytes: mib * MIB, isHeapLimitSet: true }).heapBytes / MIB;
  expect([64, 400, 4096].map(heapMib)).toEqual([64, 400, 464]);
});

test('with plenty of memory, every setting has its documented default', () => {
  const config = defaultBrokerConfig();
  for (const [name, { defaultValue }] of brokerKeys) expect(config.defaultValue(name)).toBe(defaultValue);
  expect(planMemory(container(8192)).decompressedBatchBytes).toBeGreaterThan(1024 * MIB);
});

test('defaults follow the plan, also after a dynamic change, and settings override them', () => {
  const memory = planMemory(container(256));
  const overrides = new Map([['fetch.unsent.bytes', '99000000']]);
  const loaded = loadBrokerConfig({ file: null, overrides, memory }).config!;
  expect(loaded.int('log.cleaner.dedupe.buffer.size')).toBe(memory.keyMapBytes);
  const cluster = new Map([['log.cleaner.dedupe.buffer.size', '88000000']]);
  const config = withDynamicSettings(loaded, { broker: new Map(), cluster });
  expect(config.int('log.cleaner.dedupe.buffer.size')).toBe(88_000_000);
  expect(config.queuedRequestSizeBytesMax).toBe(memory.queuedRequestsBytes);
  expect(config.maxDecompressedBatchSizeBytes).toBe(memory.decompressedBatchBytes);
  expect(config.journal).toMatchObject({
    unsentSizeBytesMax: 99_000_000,
    lazySizeBytesMax: memory.lazyBatchesBytes,
    recentSizeBytesMax: memory.recentBatchesBytes,
  });
});

test.each([
  { mib: 256, cores: 8, brokers: 1, threads: 0 },
  { mib: 512, cores: 8, brokers: 1, threads: 1 },
  { mib: 16_384, cores: 0.5, brokers: 1, threads: 0 },
  { mib: 16_384, cores: 2, brokers: 1, threads: 1 },
  { mib: 16_384, cores: 8, brokers: 3, threads: 2 },
  { mib: 16_384, cores: 64, brokers: 1, threads: 8 },
])(
  '$brokers brokers with $mib MiB and $cores cores have $threads codec threads each',
  ({ mib, cores, brokers, threads }) => {
    expect(planMemory({ ...container(mib), cores }, brokers).codecThreadCount).toBe(threads);
  },
);
