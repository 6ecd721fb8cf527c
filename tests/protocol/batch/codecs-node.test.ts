import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { getPriority } from 'node:os';
import { resolve } from 'node:path';
import type { Worker } from 'node:worker_threads';
import { buildSync } from 'esbuild';
import { compressSteps, decompressPayloadSteps, type Step } from '../../../protocol/batch/codec-steps';
import type { Codecs, ProducedBatch } from '../../../protocol/batch/codecs';
import { nodeCodecs } from '../../../protocol/batch/codecs-node';
import { CompressionCode, compress } from '../../../protocol/batch/compression/compression';
import { buildBatch } from '../../../protocol/batch/record-build';
import { validateBatch } from '../../../protocol/batch/validate';
import type { BatchResult, ValidateConfig } from '../../../protocol/batch/verdict';
import { realProcess } from '../../../src/host/node/globals';
import { isLinux, testIf } from '../../support/platform';
import { waitUntil } from '../../support/wait';

const file = resolve('node_modules/.cache/pyralog', `codecs-${process.pid}.js`);
const text = Buffer.from('it was the best of times, it was the worst of times; '.repeat(20_000));

beforeAll(() => {
  buildSync({
    entryPoints: ['protocol/batch/codecs-thread.ts'],
    outfile: file,
    bundle: true,
    logLevel: 'warning',
    platform: 'node',
    target: 'node26',
    format: 'cjs',
    packages: 'external',
  });
});

const NOW_MS = 1_700_000_000_000;
const defaults: ValidateConfig = {
  partitionName: 't-0',
  messageSizeBytesMax: 10e6,
  segmentSizeBytesMax: 1e9,
  decompressedSizeBytesMax: 1e9,
  isCompacted: false,
  timestampType: 'CreateTime',
  timestampBeforeMsMax: 2 ** 63,
  timestampAfterMsMax: 1000,
  compression: 'producer',
  compressionLevel: null,
};
const { none, gzip, lz4 } = CompressionCode;
const validations: Readonly<
  Record<string, { config: ValidateConfig; compression: CompressionCode; timestamp: number }>
> = {
  'a batch that keeps its codec': { config: defaults, compression: gzip, timestamp: NOW_MS },
  'a plain batch': { config: defaults, compression: none, timestamp: NOW_MS },
  'a batch that gets its time here': {
    config: { ...defaults, timestampType: 'LogAppendTime' },
    compression: lz4,
    timestamp: 5,
  },
  'a batch for another codec': {
    config: { ...defaults, compression: 'gzip' },
    compression: none,
    timestamp: NOW_MS,
  },
  'a batch from tomorrow': { config: defaults, compression: lz4, timestamp: NOW_MS + 86_400_000 },
};

const checkResultOf = (codecs: Codecs, batch: ProducedBatch): Promise<BatchResult> =>
  new Promise((resolve) => codecs.validate(batch, resolve));

type Work = (codecs: Codecs, done: (error: Error | null, bytes: Buffer) => void) => void;

/** Also checks that `done` is not called before the call has returned, which the steps rely on. */
function responseOf(codecs: Codecs, work: Work): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    let hasReturned = false;
    work(codecs, (error, bytes) => {
      if (!hasReturned) reject(new Error('answered from within the call'));
      else if (error !== null) reject(error);
      else resolve(bytes);
    });
    hasReturned = true;
  });
}

// Memory moves between the threads: the input is no longer usable, the result must be complete.
describe.each([
  ['another thread', () => nodeCodecs(file)],
  ['a bundle without the thread', () => nodeCodecs('nowhere/codecs.js')],
])('%s', (_, create) => {
  test.each(['gzip', 'snappy', 'lz4', 'zstd'] as const)('compresses and decompresses %s', async (name) => {
    const codecs = create();
    const code = CompressionCode[name];
    const there = await responseOf(codecs, ({ compress: pack }, done) =>
      pack.call(codecs, code, null, Buffer.from(text), done),
    );
    expect(there.equals(compress(code, null, text))).toBe(true);
    const back = await responseOf(codecs, (each, done) => each.decompress(code, there, text.length, done));
    expect(back.equals(text)).toBe(true);
  });

  test('refuses a result that is too large and continues with the next task', async () => {
    const codecs = create();
    // A buffer that shares its memory with others cannot move to another thread.
    const packed = (): Buffer => {
      const bytes = compress(CompressionCode.gzip, null, text);
      const own = Buffer.allocUnsafeSlow(bytes.length);
      bytes.copy(own);
      return own;
    };
    const tooMuch = responseOf(codecs, (each, done) =>
      each.decompress(CompressionCode.gzip, packed(), 1000, done),
    );
    const enough = responseOf(codecs, (each, done) =>
      each.decompress(CompressionCode.gzip, packed(), text.length, done),
    );
    await expect(tooMuch).rejects.toMatchObject({ name: 'CompressionError', code: 'TOO_LARGE' });
    expect((await enough).equals(text)).toBe(true);
  });

  // The batch stays in its memory and gets the same changes as by validation on this thread.
  test.each(Object.entries(validations))('validates %s', async (_, { config, compression, timestamp }) => {
    const records = [{ timestamp, key: null, value: text }];
    const batch = buildBatch({ records, compression });
    const expected = validateBatch(Buffer.from(batch), config, NOW_MS, 13);
    const result = await checkResultOf(create(), { records: batch, config, nowMs: NOW_MS, apiVersion: 13 });
    expect(result).toEqual(expected);
    const isInPlace = result.errorCode === 0 && result.batch.buffer === batch.buffer;
    expect(isInPlace).toBe(expected.errorCode === 0 && config.compression === 'producer');
  });
});

test('a small buffer that shares its memory is copied to the thread', async () => {
  const shared = Buffer.alloc(100, 'x');
  await responseOf(nodeCodecs(file), (each, done) => each.compress(lz4, null, shared.subarray(10), done));
  expect(shared).toHaveLength(100);
});

test('if the thread cannot start, its tasks run on this thread, with one warning', async () => {
  const codecs = nodeCodecs(resolve('package.json'));
  const warn = jest.fn();
  codecs.onThreadFailure!(warn);
  const { lz4 } = CompressionCode;
  const packed = await responseOf(codecs, (each, done) => each.compress(lz4, null, Buffer.from(text), done));
  const plain = await responseOf(codecs, (each, done) => each.decompress(lz4, packed, text.length, done));
  expect(plain.equals(text)).toBe(true);
  expect(warn).toHaveBeenCalledTimes(1);
});

test('if the thread cannot start, batches are validated on this thread', async () => {
  const codecs = nodeCodecs(resolve('package.json'));
  const { config } = validations['a batch that keeps its codec']!;
  const batches = ['a', 'b'].map((value) =>
    buildBatch({ records: [{ timestamp: NOW_MS, key: null, value: Buffer.from(value) }] }),
  );
  const results = batches.map((records) =>
    checkResultOf(codecs, { records, config, nowMs: NOW_MS, apiVersion: 13 }),
  );
  expect(await Promise.all(results)).toMatchObject(batches.map((batch) => ({ errorCode: 0, batch })));
});

test.each(['during', 'after'])('closing %s a task ends the thread without the idle timer', async (when) => {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate'] });
  try {
    const exited = new Promise((resolve) =>
      realProcess.once('worker', (thread) => thread.once('exit', resolve)),
    );
    const codecs = nodeCodecs(file);
    const work = responseOf(codecs, (each, done) =>
      each.compress(CompressionCode.lz4, null, Buffer.from(text), done),
    );
    if (when === 'after') await work;
    codecs.close!();
    expect((await work).length).toBeLessThan(text.length);
    await exited;
  } finally {
    jest.useRealTimers();
  }
});

test('the decompressed records that validation reports outlast recompression', () => {
  const records = [{ timestamp: NOW_MS, key: null, value: Buffer.from('first') }];
  for (const from of ['gzip', 'snappy', 'lz4', 'zstd'] as const)
    for (const compression of ['gzip', 'snappy', 'lz4', 'zstd'] as const) {
      const batch = buildBatch({ records, compression: CompressionCode[from] });
      const result = validateBatch(batch, { ...defaults, compression, reportsContents: true }, NOW_MS, 13);
      expect(result.errorCode === 0 && result.contents!.plain!.includes('first')).toBe(true);
    }
});

describe('the pool', () => {
  const HEAVY_SIZE_BYTES = 4 << 20;
  const threads: Worker[] = [];
  const onThread = (thread: Worker): void => void threads.push(thread);
  let codecs: Codecs;
  let nowMs = 0;

  beforeEach(() => {
    threads.length = 0;
    realProcess.on('worker', onThread);
    codecs = nodeCodecs(file, { threadCountMax: 2, nowMs: () => nowMs });
  });
  afterEach(() => {
    realProcess.off('worker', onThread);
    codecs.close!();
  });

  const start = () => waitUntil('a thread is ready', () => codecs.offloads(HEAVY_SIZE_BYTES, true));
  const nextTurn = () => new Promise((resolve) => setImmediate(resolve));
  const produced = (
    value: Buffer,
    { config, compression, timestamp } = validations['a batch that keeps its codec']!,
  ) => ({
    records: buildBatch({ records: [{ timestamp, key: null, value }], compression }),
    config,
    nowMs: NOW_MS,
    apiVersion: 13,
  });
  /** It is too large to share a task. */
  const wholeTask = () => produced(randomBytes(140_000));
  const ahead = (batches: readonly ProducedBatch[]) =>
    new Promise<(BatchResult | null)[]>((resolve) => codecs.validateAhead(batches, resolve));

  test('without a pool, batches are validated on the thread of large ones, even behind its backlog', async () => {
    codecs = nodeCodecs(file);
    for (let count = 0; count < 10; count++)
      codecs.compress(CompressionCode.gzip, 9, Buffer.alloc(100), () => {});
    expect(await ahead([produced(Buffer.alloc(5000))])).toMatchObject([{ errorCode: 0 }]);
    expect(threads).toHaveLength(1);
  });

  test('with fewer than two threads, the host is short of cores', () => {
    const withThreads = (threadCountMax: number) => nodeCodecs(file, { threadCountMax, nowMs: () => nowMs });
    expect([0, 1, 2].map((count) => withThreads(count).isShortOfCores)).toEqual([true, true, false]);
  });

  test('a light load starts no thread, however long it lasts', async () => {
    for (let count = 0; count < 1000; count++, nowMs += 100)
      expect(codecs.offloads(100_000, true)).toBe(false);
    await nextTurn();
    expect(threads).toHaveLength(0);
  });

  test('work stays inline while the thread starts, if it is tiny, and after the load has ended', async () => {
    expect(codecs.offloads(HEAVY_SIZE_BYTES, true)).toBe(false);
    await start();
    expect([codecs.offloads(10_000, true), codecs.offloads(200, true)]).toEqual([true, false]);
    nowMs += 1000;
    expect(codecs.offloads(10_000, true)).toBe(false);
    await nextTurn();
    expect(threads).toHaveLength(1);
  });

  test('a thread that has just started is idle, so the next batch starts no other', async () => {
    codecs.offloads(HEAVY_SIZE_BYTES, true);
    const isOffloaded = await new Promise((resolve) =>
      realProcess.once('worker', (thread) =>
        thread.once('message', () => resolve(codecs.offloads(HEAVY_SIZE_BYTES, true))),
      ),
    );
    await nextTurn();
    expect([isOffloaded, threads.length]).toEqual([true, 1]);
  });

  test('busy threads make the pool grow to its limit, and every batch gets its own result', async () => {
    await start();
    for (let round = 0; round < 4; round++) {
      const batches = Array.from({ length: 12 }, (_, at) => text.subarray(0, 1 + 9000 * at + round)).flatMap(
        (value) => Object.values(validations).map((validation) => produced(value, validation)),
      );
      const expected = batches.map(({ records, config }) =>
        validateBatch(Buffer.from(records), config, NOW_MS, 13),
      );
      const results = ahead(batches);
      codecs.offloads(HEAVY_SIZE_BYTES, true);
      expect(await results).toEqual(expected);
    }
    expect(threads).toHaveLength(2);
  });

  test('the requests of a turn share a task unless they may be recompressed, and each gets its own results', async () => {
    await start();
    const posted = jest.spyOn(threads[0]!, 'postMessage');
    const compacted = (partitionName: string) => ({
      ...produced(text.subarray(0, 100)),
      config: { ...defaults, isCompacted: true, partitionName },
    });
    const stamped = produced(text.subarray(0, 300), validations['a batch that gets its time here']);
    const requests = [
      [produced(text.subarray(0, 200)), compacted('keys-0'), compacted('keys-1')],
      [produced(text.subarray(0, 400), validations['a batch for another codec'])],
      [produced(text.subarray(0, 500), validations['a batch from tomorrow'])],
      [stamped, { ...produced(text.subarray(0, 600)), config: { ...defaults, allowsGaps: true } }],
    ];
    const expected = requests.map((batches) =>
      batches.map(({ records, config }) => validateBatch(Buffer.from(records), config, NOW_MS, 13)),
    );
    expect(await Promise.all(requests.map(ahead))).toEqual(expected);
    expect(posted.mock.calls.map(([task]) => task.batches.length)).toEqual([1, 6]);
    // The two compacted partitions have one copy of their settings.
    const [, first, second] = posted.mock.calls[1]![0].batches;
    expect(first[2]).toBe(second[2]);
  });

  test('the result of an unchanged batch has its producer and the position of its latest record', async () => {
    await start();
    const records = buildBatch({
      records: [1, 0, 2].map((ageMs) => ({
        timestamp: NOW_MS - ageMs,
        key: null,
        value: text.subarray(0, 9),
      })),
      compression: gzip,
      producerId: 7,
      producerEpoch: 3,
      baseSequence: 11,
      isTransactional: true,
    });
    const [result] = await ahead([{ ...produced(text), records: Buffer.concat([records, Buffer.alloc(3)]) }]);
    expect(result).toEqual(validateBatch(records, defaults, NOW_MS, 13));
    expect(result).toMatchObject({ offsetOfMaxTimestampDelta: 1, producerId: 7, isTransactional: true });
  });

  testIf(isLinux)('a thread lowers its own priority, and not that of the event loop', async () => {
    const before = getPriority();
    const known = readdirSync('/proc/self/task');
    await start();
    const added = readdirSync('/proc/self/task').filter((id) => !known.includes(id));
    expect(added.map((id) => getPriority(Number(id)))).toContain(Math.min(before + 5, 19));
    expect(getPriority()).toBe(before);
  });

  test('work that may not queue stays inline while the threads have a backlog', async () => {
    await start();
    const backlog = Promise.all([ahead([wholeTask()]), ahead([wholeTask()])]);
    expect([codecs.offloads(10_000, false), codecs.offloads(10_000, true)]).toEqual([false, true]);
    await backlog;
    expect(codecs.offloads(10_000, false)).toBe(true);
  });

  test('small requests make a backlog in the turn in which they arrive', async () => {
    await start();
    const posted = jest.spyOn(threads[0]!, 'postMessage');
    const backlog = Array.from({ length: 7 }, () => ahead([produced(randomBytes(50_000))]));
    expect(codecs.offloads(10_000, false)).toBe(false);
    expect(await Promise.all(backlog)).toMatchObject(Array(7).fill([{ errorCode: 0 }]));
    expect(posted.mock.calls.slice(0, 2).map(([task]) => task.batches.length)).toEqual([3, 3]);
  });

  test('a batch that expands too much is left to the caller, unchanged', async () => {
    await start();
    const expanding = {
      config: { ...defaults, compression: 'snappy' },
      compression: gzip,
      timestamp: NOW_MS,
    } as const;
    const batches = [produced(Buffer.alloc(3 << 20)), produced(text, expanding), produced(text)];
    const before = batches.map(({ records }) => Buffer.from(records));
    expect(await ahead(batches)).toMatchObject([null, null, { errorCode: 0 }]);
    expect(batches.map(({ records }) => records)).toEqual(before);
  });

  test('when a thread dies, its batches are left to the caller, and the queued ones get a new thread', async () => {
    await start();
    const batch = wholeTask();
    void threads[0]!.terminate();
    const results = await Promise.all(Array.from({ length: 20 }, () => ahead([batch])));
    expect(results).toContainEqual([null]);
    expect(results.at(-1)).toMatchObject([{ errorCode: 0 }]);
  });

  test('a thread that cannot start is tried again only after 5 s', async () => {
    codecs = nodeCodecs(resolve('package.json'), { threadCountMax: 2, nowMs: () => nowMs });
    codecs.offloads(HEAVY_SIZE_BYTES, true);
    await nextTurn();
    await new Promise((resolve) => threads[0]!.once('exit', resolve));
    for (const threadCount of [1, 2]) {
      expect(codecs.offloads(HEAVY_SIZE_BYTES, true)).toBe(false);
      await nextTurn();
      expect(threads).toHaveLength(threadCount);
      nowMs += 5_000;
    }
  });

  test.each([3000, 200_000, 3 << 20])(
    'under load, steps wait for a thread to convert %d bytes',
    async (sizeBytes) => {
      await start();
      const resultOf = async (steps: Generator<Step, Buffer>): Promise<Buffer> => {
        let waitCount = 0;
        let step = steps.next();
        for (; step.done !== true; step = steps.next()) {
          if (step.value === undefined) continue;
          waitCount++;
          await new Promise<void>(step.value);
        }
        expect(waitCount).toBeGreaterThan(0);
        return step.value;
      };
      const plain = Buffer.alloc(sizeBytes, randomBytes(3000));
      const packed = await resultOf(compressSteps(gzip, Buffer.from(plain), codecs));
      expect((await resultOf(decompressPayloadSteps(gzip, packed, 1e9, codecs))).equals(plain)).toBe(true);
    },
  );
});

test('failures of threads cause at most one warning a minute', async () => {
  let nowMs = 0;
  // A Worker rejects this path at once, because it does not begin with a dot or a slash.
  const codecs = nodeCodecs('package.json', { threadCountMax: 0, nowMs: () => nowMs });
  const warnedMs: number[] = [];
  codecs.onThreadFailure!(() => void warnedMs.push(nowMs));
  for (nowMs of [1_000, 60_999, 61_000, 61_001])
    await responseOf(codecs, (each, done) => each.compress(lz4, null, Buffer.alloc(100), done));
  expect(warnedMs).toEqual([1_000, 61_000]);
});

test('a task fails if its thread ends after it has taken the bytes', async () => {
  const codecs = nodeCodecs(file);
  realProcess.once('worker', (thread) =>
    thread.once('message', () => thread.emit('error', new Error('out of memory'))),
  );
  const work = responseOf(codecs, (each, done) => each.compress(lz4, null, Buffer.from(text), done));
  await expect(work).rejects.toThrow('out of memory');
});
