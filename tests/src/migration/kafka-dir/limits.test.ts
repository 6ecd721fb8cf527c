// The limits of the readers and writers at their exact boundaries, and their use of files and memory.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { buildBatch, recordsOf } from '../../../../protocol/batch';

import { withoutRecordsBelow } from '../../../../src/migration/kafka-dir/export/deleted-records';
import { checkSpace, sizeText } from '../../../../src/migration/kafka-dir/files';
import { mostComplete } from '../../../../src/migration/kafka-dir/import/planned-topic';
import { SourceLog } from '../../../../src/migration/kafka-dir/import/source-log';
import { KraftMetadata } from '../../../../src/migration/kafka-dir/kraft-metadata';
import { type PartitionFolder, readLogDirectory } from '../../../../src/migration/kafka-dir/log-directory';
import { SegmentWriter } from '../../../../src/migration/kafka-dir/segment-writer';
import {
  endOffsetOf,
  listSegments,
  readBatches,
  segmentName,
} from '../../../../src/migration/kafka-dir/segments';
import { onOpen, outcomeOf, setFreeSpace, watchOpenFiles } from './support/file-system';
import { batch, kraftNode, partition, recordBatch, zooKeeperNode } from './support/kafka-files';
import { create, warn } from './support/work';

const segmentsOf = (...batches: Buffer[]) =>
  listSegments(create({ [segmentName(0)]: Buffer.concat(batches) }));

/** A small batch whose header claims this size. */
function claiming(offset: number, sizeBytes: number): Buffer {
  const bytes = batch([offset]);
  bytes.writeInt32BE(sizeBytes - 12, 8);
  return bytes;
}

test.each([
  [0, '0 B'],
  [999, '999 B'],
  [1e3, '1.0 kB'],
  [25e8, '2.5 GB'],
  [1e12, '1.0 TB'],
  [2e15, '2000.0 TB'],
])('%i bytes are shown as %s', (sizeBytes, text) => {
  expect(sizeText(sizeBytes)).toBe(text);
});

test.each([
  [500, 9, 'accepted'],
  [501, 9, 'the copy needs 501 B, and the volume of data has 500 B free'],
  [501, 0, 'accepted'],
])('%i bytes, with 500 free on a volume of %i blocks: %s', async (needed, blocks, expected) => {
  setFreeSpace(5, 100, blocks);
  expect(await outcomeOf(checkSpace('data', needed))).toBe(expected);
});

describe('the segment reader', () => {
  test('accepts a segment at the largest offset, and a folder without segments', async () => {
    expect(await endOffsetOf(await listSegments(create({ [segmentName(2 ** 52)]: '' })))).toBe(2 ** 52);
    expect(await endOffsetOf([])).toBe(0);
  });

  test.each([
    [128 << 20, 'was truncated while it was read'],
    [(128 << 20) + 1, 'has 134217729 bytes; the limit is 134217728'],
  ])('reports of a missing batch of %i bytes that it %s', async (sizeBytes, message) => {
    const [segment] = await segmentsOf(claiming(0, sizeBytes));
    await expect(endOffsetOf([{ ...segment!, sizeBytes }], { chunkSizeBytes: 64 })).rejects.toThrow(message);
  });

  test.each([
    ['is incomplete', Buffer.alloc(16)],
    ['has an invalid header', Buffer.alloc(17)],
    ['has an invalid header', claiming(1, 60)],
    ['has an invalid header', batch([0]).fill(1, 16, 17)],
    ['fails its checksum', claiming(1, 61)],
    ['has the impossible offsets 0 to 0', batch([0])],
  ])('closes the file after a second batch that %s: case %#', async (message, bytes) => {
    const segments = await segmentsOf(batch([0]), bytes);
    const openFiles = watchOpenFiles();
    for (const chunkSizeBytes of [70, 1_000])
      await expect(endOffsetOf(segments, { chunkSizeBytes })).rejects.toThrow(
        `position 70 of ${segmentName(0)} (offset 1) ${message}`,
      );
    expect(openFiles()).toEqual([]);
  });

  test.each([
    ['a header with a short length', [Buffer.alloc(20, 0xff), claiming(5, 21).fill(0, 17, 21)]],
    ['a large damaged batch after a gap', [recordBatch(5, [Buffer.alloc(11e5)]).fill(9, 99, 100)]],
  ])('takes %s for a torn tail', async (_title, rest) => {
    const onTornTail = jest.fn();
    expect(await endOffsetOf(await segmentsOf(batch([0]), ...rest), { onTornTail })).toBe(1);
    expect(onTornTail).toHaveBeenCalledTimes(1);
  });

  test.each([
    [1, [70, 70, 70, 70, 70]],
    [70, [70, 70, 70, 70, 70]],
    [140, [140, 140, 70]],
    [209, [140, 140, 70]],
    [350, [350]],
  ])(
    'with a chunk size of %i yields %j bytes from two buffers, despite short reads',
    async (chunkSizeBytes, sizes) => {
      const batches = [0, 1, 2, 3, 4].map((offset) => batch([offset]));
      const segments = await segmentsOf(...batches, batch([5]).fill(9, 66, 67));
      onOpen((file) => {
        const read = file.read.bind(file);
        file.read = ((into: Buffer, at: number, length: number, position: number) =>
          read(into, at, Math.min(length, 50), position)) as never;
      });
      const buffers = new Set<unknown>();
      const copies: Buffer[] = [];
      for await (const chunk of readBatches(segments, { chunkSizeBytes, onTornTail() {} })) {
        expect(chunk.startsSegment).toBe(copies.length === 0);
        buffers.add(chunk.batches.buffer);
        copies.push(Buffer.from(chunk.batches));
      }
      expect([copies.map(({ length }) => length), Buffer.concat(copies)]).toEqual([
        sizes,
        Buffer.concat(batches),
      ]);
      expect(buffers.size).toBeLessThanOrEqual(2);
    },
  );

  test('does not open an empty segment', async () => {
    expect(await endOffsetOf([{ path: join(create(), 'missing'), baseOffset: 3, sizeBytes: 0 }])).toBe(3);
  });
});

test.each([
  [[2 ** 29, 2 ** 29], [0]],
  [
    [2 ** 29, 2 ** 29 + 1, 70],
    [0, 1],
  ],
  [
    [2 ** 30 + 1, 70, 70],
    [0, 1],
  ],
])('batches of %j bytes are written to the segments %j, which are closed', async (sizes, offsets) => {
  const folder = create();
  const openFiles = watchOpenFiles();
  const writer = new SegmentWriter(folder, 0);
  for (const [offset, sizeBytes] of sizes.entries()) await writer.add(claiming(offset, sizeBytes));
  await writer.finish(sizes.length);
  expect([readdirSync(folder), openFiles()]).toEqual([offsets.map(segmentName), []]);
});

test('only the first chunk of a large segment starts it', async () => {
  const batches = [0, 1].map((baseOffset) =>
    buildBatch({ baseOffset, records: [{ timestamp: 5 + baseOffset, key: null, value: Buffer.alloc(6e5) }] }),
  );
  const { partitions } = await readLogDirectory(create(zooKeeperNode(1), partition('t', 0, { 0: batches })));
  const log = new SourceLog(partitions[0]!, { warn, onRead() {} });
  const starts = [];
  for await (const { startsSegment } of log.chunks()) starts.push(startsSegment);
  expect(starts).toEqual([true, false]);
});

test('a large first batch loses its deleted records, and one without any is not copied', () => {
  const large = recordBatch(0, Array(10_000).fill(Buffer.alloc(200)));
  expect([...recordsOf(withoutRecordsBelow(2, large), 0)].length).toBe(9_998);
  expect(withoutRecordsBelow(0, large) === large).toBe(true);
});

test.each([
  ['key', { key: null, value: Buffer.alloc(1) }],
  ['value', { key: Buffer.from([0, 0, 0, 6]), value: null }],
])('a control record without a %s in the metadata log is skipped', async (_part, record) => {
  const bytes = buildBatch({ baseOffset: 0, isControl: true, records: [{ timestamp: 1, ...record }] });
  const { metadata } = await readLogDirectory(
    create(kraftNode([]), partition('__cluster_metadata', 0, { 0: [bytes] })),
  );
  expect(await KraftMetadata.read(metadata!, warn)).toMatchObject({ endOffset: 1, controllerIds: [] });
});

describe('the most complete replica', () => {
  const replica = (recoveryPoint: number, epochStarts: number[], more = {}) =>
    ({
      recoveryPoint,
      epochs: epochStarts.map((startOffset, epoch) => ({ epoch, startOffset })),
      startOffset: 0,
      wasClosed: true,
      segments: [],
      ...more,
    }) as unknown as PartitionFolder;

  test.each([
    ['has the newer epoch', replica(5, [0, 4]), replica(9, [0])],
    ['has an epoch at all', replica(5, [0]), replica(9, [])],
    ['is longer, if the newer epoch has no records', replica(9, [0]), replica(5, [0, 5])],
    ['is longer, wherever it starts', replica(9, [0, 1]), replica(5, [0, 1], { startOffset: 3 })],
    ['starts later', replica(5, [0], { startOffset: 3 }), replica(5, [0], { startOffset: 2 })],
    ['is judged by its files after a crash', replica(5, []), replica(9, [], { wasClosed: false })],
  ])('%s', async (_title, better, worse) => {
    expect([await mostComplete([better, worse]), await mostComplete([worse, better])]).toEqual([
      better,
      better,
    ]);
  });

  test('is not read if it is the only one', async () => {
    const only = replica(0, [], {
      wasClosed: false,
      segments: [{ path: join(create(), 'missing'), sizeBytes: 1 }],
    });
    expect(await mostComplete([only])).toBe(only);
  });
});
