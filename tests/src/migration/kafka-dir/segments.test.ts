import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { baseOffsetOf, batchPositions } from '../../../../protocol/batch';
import { progressReporter } from '../../../../src/migration/kafka-dir/reporter';
import { SegmentWriter } from '../../../../src/migration/kafka-dir/segment-writer';
import { listSegments, readBatches, segmentName } from '../../../../src/migration/kafka-dir/segments';
import { batch, type Files, writeFiles } from './support/kafka-files';

const work = mkdtempSync(join(tmpdir(), 'pyralog-segments-'));
afterAll(() => rmSync(work, { recursive: true, force: true }));

/** The base offsets of the batches, then the notice or the error. */
async function read(folder: string, chunkSizeBytes?: number): Promise<string> {
  const seen: (number | string)[] = [];
  try {
    const options = { chunkSizeBytes, onTornTail: (message: string) => seen.push(message) };
    for await (const { batches } of readBatches(await listSegments(folder), options))
      for (const at of batchPositions(batches)) seen.push(baseOffsetOf(batches, at));
  } catch (error) {
    seen.push(`error: ${(error as Error).message}`);
  }
  return seen.join(' ').replaceAll(/0{10,}(?=\d)/g, '');
}

const segment = (offset: number, parts: readonly Buffer[], suffix = ''): Files => ({
  [segmentName(offset) + suffix]: Buffer.concat(parts),
});
const withByte = (bytes: Buffer, at: number, value: number): Buffer =>
  Buffer.from(bytes).fill(value, at, at + 1);
const [zero, one, two, five] = [0, 1, 2, 5].map((offset) => batch([offset])) as [
  Buffer,
  Buffer,
  Buffer,
  Buffer,
];
const TORN = 'bytes of 0.log are an unfinished write, so the log ends at offset 1';
const AT_ONE = '0 error: the batch at position 70 of 0.log (offset 1)';

test.each<[string, Files, string]>([
  ['gaps', { ...segment(0, [one]), ...segment(3, [five]), ...segment(9, []) }, '1 5'],
  ['a deleted segment', { ...segment(0, [zero], '.deleted'), ...segment(1, [one]) }, '1'],
  ['a preallocated file', segment(0, [zero, Buffer.alloc(500)]), '0'],
  ['a torn header', segment(0, [zero, one.subarray(0, 10)]), `0 the last 10 ${TORN}`],
  ['a torn body', segment(0, [zero, one.subarray(0, 65)]), `0 the last 65 ${TORN}`],
  ['a damaged last batch', segment(0, [zero, withByte(one, 66, 9)]), `0 the last 70 ${TORN}`],
  [
    'a damaged batch',
    segment(0, [zero, withByte(one, 66, 9), two]),
    `${AT_ONE} fails its checksum, and more batches follow it`,
  ],
  [
    'a damaged length',
    segment(0, [zero, withByte(one, 9, 9), two]),
    `${AT_ONE} is incomplete, and more batches follow it`,
  ],
  [
    'a truncated older segment',
    { ...segment(0, [zero, one.subarray(0, 65)]), ...segment(2, []) },
    `${AT_ONE} is incomplete`,
  ],
  [
    'an unknown format',
    segment(0, [zero, withByte(one, 16, 3)]),
    `${AT_ONE} has record format version 3, which is unknown`,
  ],
  [
    'an old format',
    segment(0, [zero, withByte(one, 16, 1)]),
    `${AT_ONE} has record format version 1, from before Kafka 0.11`,
  ],
  ['descending offsets', segment(0, [one, zero]), 'has the impossible offsets 0 to 0'],
  [
    'overlapping segments',
    { ...segment(0, [five]), ...segment(2, [two]) },
    'has the impossible offsets 5 to 5',
  ],
  [
    'a swap that has begun',
    {
      ...segment(0, [zero]),
      ...segment(1, [one, two]),
      ...segment(5, [five]),
      ...segment(0, [two], '.swap'),
    },
    '2 5',
  ],
  [
    'a swap that has not begun',
    { ...segment(0, [zero, one]), ...segment(0, [one], '.swap'), [`${'0'.repeat(20)}.index.cleaned`]: '' },
    '0 1',
  ],
])('reads a partition with %s', async (name, files, expected) => {
  const folder = writeFiles(join(work, name), files);
  for (const chunkSizeBytes of [undefined, 64, 100]) {
    const result = await read(folder, chunkSizeBytes);
    expect(/^[\d ]+$/.test(expected) ? result : result.includes(expected) ? expected : result).toBe(expected);
  }
});

test('the writer keeps start and end offsets, and rolls before offsets overflow an index', async () => {
  const folder = join(work, 'written');
  const writer = new SegmentWriter(folder, 1);
  await writer.add(Buffer.concat([two, five, batch([2 ** 32])]));
  await writer.finish(2 ** 32 + 9);
  expect((await listSegments(folder)).map(({ baseOffset }) => baseOffset)).toEqual([1, 2 ** 32, 2 ** 32 + 9]);
  expect(await read(folder)).toBe(`2 5 ${2 ** 32}`);
});

test.each([
  [false, ['Importing: 50% of 2.0 MB, 5 s left']],
  [
    true,
    [
      'Importing [######..................] 25% of 2.0 MB, 3 s left',
      'Importing [############............] 50% of 2.0 MB, 5 s left',
    ],
  ],
])('progress is shown at intervals (terminal: %s)', (isTerminal, expected) => {
  const lines: string[] = [];
  const add = (text: string): void => void lines.push(text.replace('\r\x1b[K', ''));
  const times = [0, 1_000, 1_001, 5_000];
  const reporter = progressReporter(
    'Importing',
    { info: add, warn: add, draw: isTerminal ? add : null },
    () => times.shift()!,
  );
  for (const done of [0, 5e5, 6e5, 1e6]) reporter.progress(done, 2e6);
  expect(lines).toEqual(expected);
});
