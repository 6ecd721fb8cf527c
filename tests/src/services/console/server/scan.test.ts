// Tests overwrite released buffers, so a result that still pointed into reused memory would differ.
import { buildBatch, CompressionCode } from '../../../../../protocol/batch';
import { alterQuotas } from '../../../../../src/client/admin/quotas';
import { HttpMemory } from '../../../../../src/http/memory';
import { Input } from '../../../../../src/services/console/server/input';
import { streams } from '../../../../../src/services/console/server/routes';
import { Meter, scan } from '../../../../../src/services/console/server/scan';
import { SimulatedConsole } from './simulated-console';

const simulated = new SimulatedConsole(1);
const run = <T>(work: Promise<T>): Promise<T> => simulated.cluster.until(work);
const HELD_BYTES = 256 << 10;
/** What a request has without a charge. */
const FREE_BYTES = 32 << 10;

const changeAt = (offset: number) => ({
  timestamp: 0,
  key: Buffer.from(`{"id":${offset % 3}}`),
  value: Buffer.from(JSON.stringify({ op: 'u', source: { db: 'd' }, after: { id: offset % 3, offset } })),
  headers: [{ key: 'at', value: Buffer.from(`${offset}`) }],
});
const changes = (codes: readonly CompressionCode[]): Buffer[] =>
  codes.map((compression, at) =>
    buildBatch({ baseOffset: 2 * at, compression, records: [changeAt(2 * at), changeAt(2 * at + 1)] }),
  );

beforeAll(async () => {
  await simulated.start();
  const { gzip, lz4, none, snappy, zstd } = CompressionCode;
  const logs = {
    plain: changes([none, none, none, none]),
    mixed: changes([gzip, snappy, lz4, zstd]),
    sizes: [10, 900_000, 10, 8000].map((sizeBytes, baseOffset) =>
      buildBatch({
        baseOffset,
        compression: sizeBytes === 8000 ? none : gzip,
        records: [{ timestamp: 0, key: null, value: Buffer.alloc(sizeBytes) }],
      }),
    ),
  };
  for (const [topic, batches] of Object.entries(logs)) {
    await run(simulated.commands.create!(topic, '[[1]]'));
    await run(simulated.append(`${topic}-0`, batches));
  }
});

function all<T, Result>(items: AsyncIterable<T>, map: (item: T) => Result): Promise<Result[]> {
  const read = async (): Promise<Result[]> => {
    const list = [];
    for await (const item of items) list.push(map(item));
    return list;
  };
  return run(read());
}

const OPTIONS = { isBackward: false, showHidden: false, expected: 1, isLent: true, isExhausted: () => false };
const rangeOf = (topic: string, startOffset: number, endOffset: number) => ({
  topic,
  partition: 0,
  startOffset,
  endOffset,
});

test('the lent scans of a request decompress all batches into the same memory', async () => {
  const context = simulated.contextOf();
  const read = (from: number, end: number) =>
    all(scan(context, rangeOf('mixed', from, end), OPTIONS, new Meter()), ({ value }) => value!);
  const values = [...(await read(0, 4)), ...(await read(4, 8))];
  expect(values).toHaveLength(8);
  expect(new Set(values.map(({ buffer }) => buffer)).size).toBe(1);
  expect(values[0]).not.toEqual(changeAt(0).value);
});

test('the records of any other scan outlast it', async () => {
  const options = { ...OPTIONS, isLent: false };
  const records = scan(simulated.contextOf(), rangeOf('mixed', 0, 8), options, new Meter());
  const values = await all(records, ({ value }) => value);
  expect(values).toEqual(Array.from({ length: 8 }, (_, offset) => changeAt(offset).value));
});

test('the reused memory is charged from one Fetch to the next, and a large batch replaces it', async () => {
  const memory = new HttpMemory(() => 2 ** 29);
  const context = { ...simulated.contextOf(), memory: memory.open('admin') };
  const records = scan(context, rangeOf('sizes', 0, 4), OPTIONS, new Meter());
  const seen = await all(records, ({ value }) => ({
    buffer: value!.buffer,
    chargedBytes: memory.usedBytes + FREE_BYTES - context.memory.fetchBytes,
  }));
  const largeBytes = (1 << 20) + 1024;
  expect(seen.map(({ chargedBytes }) => chargedBytes)).toEqual([
    HELD_BYTES,
    largeBytes,
    HELD_BYTES,
    HELD_BYTES,
  ]);
  expect(seen[0]!.buffer === seen[2]!.buffer).toBe(false);
});

test('a scan that waits for its quota gives the reused memory up', async () => {
  const memory = new HttpMemory(() => 2 ** 29);
  const context = { ...simulated.contextOf('slow'), memory: memory.open('slow') };
  await run(simulated.commands.allow!('slow', 'READ TOPIC sizes'));
  await run(
    alterQuotas(
      simulated.clientNamed('admin'),
      [{ type: 'user', name: 'slow' }],
      [['consumer_byte_rate', 300]],
    ),
  );
  await run(simulated.commands.wait!('1', ''));
  const pause = async (delayMs = 0): Promise<void> => {
    if (delayMs > 0) throw new Error('paused');
  };
  const options = { ...OPTIONS, waitsForQuota: true };
  const records = scan({ ...context, pause }, rangeOf('sizes', 2, 4), options, new Meter());
  await run(records.next());
  const before = memory.usedBytes;
  await expect(run(records.next())).rejects.toThrow('paused');
  expect(before - memory.usedBytes).toBe(HELD_BYTES);
});

test.each([
  ['search', { query: 'after' }, '\\"offset\\":0'],
  ['history', { partition: 0, offset: 7 }, '"before":"4"'],
  ['download', { format: 'stored' }, 'offset\\\\\\":0'],
  ['download', { format: 'decoded' }, '\\"offset\\":0}'],
  ['download', { format: 'csv' }, 'after.offset'],
  ['rows', {}, '["2","5"]'],
] as const)('%s with %j shows compressed records like plain ones', async (route, body, part) => {
  const textOf = async (topic: string): Promise<string> => {
    const context = simulated.contextOf();
    const lines = streams[route](new Input({ topic, topics: [topic], ...body }), context);
    const results = await all<unknown, unknown>(lines, (line) => line);
    context.buffers.records.release();
    const text = JSON.stringify(results, (name, value) =>
      name === 'scannedBytes' || name === 'tailCursor' ? undefined : value,
    );
    return text.replaceAll(topic, 'topic');
  };
  const expected = await textOf('plain');
  expect(expected).toContain(part);
  expect(await textOf('mixed')).toBe(expected);
});
