import { Attribute, buildBatch, buildEndMarker, CompressionCode, emptyBatch } from '../../../protocol/batch';
import { type DownConversion, downConvert } from '../../../src/old-formats/down-convert';
import { consumedMessages, innerMessages, readMessageSet } from '../../support/message-sets';
import { batch } from '../../support/topics';
import { CASES, finished, randomRecords } from './support';

const { gzip, none, zstd } = CompressionCode;

const UNLIMITED: DownConversion = {
  magic: 1,
  offset: 0,
  sizeBytesMax: 1 << 28,
  isLimitHard: false,
  decompressedSizeBytesMax: 1 << 28,
};

function convert(stored: readonly Buffer[], conversion: Partial<DownConversion> = {}) {
  const result = finished(downConvert([Buffer.concat(stored)], { ...UNLIMITED, ...conversion }, null));
  const bytes = Buffer.concat(result.buffers);
  expect(result.sizeBytes).toBe(bytes.length);
  const consumed = consumedMessages(bytes);
  return { ...result, ...readMessageSet(bytes), consumed, offsets: consumed.map(({ offset }) => offset) };
}

test.each(CASES)(
  'random records with codec $codec keep their contents in format $magic',
  ({ codec, magic }) => {
    for (let seed = 0; seed < 30; seed++) {
      const records = randomRecords(seed, magic);
      const stored = buildBatch({ records, baseOffset: 40, compression: codec });
      const { consumed, messages, recordCount } = convert([stored], { magic });
      expect(consumed).toEqual(
        records.map((record, at) => ({ ...record, magic, offset: 40 + at, attributes: 0 })),
      );
      expect(recordCount).toBe(records.length);
      if (codec === none) continue;
      const timestamp = Math.max(...records.map((record) => record.timestamp));
      expect(messages).toMatchObject([
        { attributes: codec, key: null, offset: 39 + records.length, timestamp },
      ]);
      expect(innerMessages(messages[0]!)![0]!.offset).toBe(magic === 0 ? 40 : 0);
    }
  },
);

test.each(CASES)('only format 1 has the log append time; format $magic, codec $codec', ({ codec, magic }) => {
  const { messages } = convert([batch(['a'], { compression: codec, logAppendTimeMs: 77 })], { magic });
  expect(messages).toMatchObject([
    magic === 0 ? { attributes: codec } : { attributes: codec | Attribute.logAppendTime, timestamp: 77 },
  ]);
});

// Each message has 35 bytes.
test.each([
  { sizeBytesMax: 1, isLimitHard: false, offsets: [0, 1], restSizeBytes: 0 },
  { sizeBytesMax: 139, isLimitHard: false, offsets: [0, 1, 2], restSizeBytes: 0 },
  { sizeBytesMax: 140, isLimitHard: false, offsets: [0, 1, 2, 3], restSizeBytes: 0 },
  { sizeBytesMax: 34, isLimitHard: true, offsets: [], restSizeBytes: 34 },
  { sizeBytesMax: 69, isLimitHard: true, offsets: [0], restSizeBytes: 0 },
  { sizeBytesMax: 104, isLimitHard: true, offsets: [0, 1], restSizeBytes: 0 },
])(
  'a limit of $sizeBytesMax bytes returns $offsets; hard: $isLimitHard',
  ({ offsets, restSizeBytes, ...limit }) => {
    // The last message is smaller, and must not fill the room that an earlier one has left.
    const stored = [batch(['a', 'b']), batch(['c', 'd'], { baseOffset: 2 }), batch([''], { baseOffset: 4 })];
    expect(convert(stored, limit)).toMatchObject({ offsets, restSizeBytes });
  },
);

test.each([
  { compression: none, valueBytes: 1, offsets: [1, 2, 3], messageCount: 3 },
  { compression: gzip, valueBytes: 1, offsets: [0, 1, 2, 3], messageCount: 1 },
  { compression: gzip, valueBytes: 600_000, offsets: [1, 2, 3], messageCount: 2 },
])(
  'a read inside a batch with codec $compression and values of $valueBytes bytes returns $offsets',
  (one) => {
    const stored = batch(Array(4).fill('x'.repeat(one.valueBytes)), { compression: one.compression });
    const { messages, offsets } = convert([stored], { offset: 1 });
    expect([offsets, messages.length]).toEqual([one.offsets, one.messageCount]);
  },
);

test('markers and empty batches are skipped, and zstd ends the result', () => {
  const marker = { producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, isCommit: true, timestampMs: 1 };
  const skipped = [buildEndMarker(marker), emptyBatch(batch(['a'], { baseOffset: 1, compression: zstd }))];
  expect(convert(skipped)).toMatchObject({ offsets: [], nextOffset: 2, isAtZstd: false });
  const rest = [none, zstd, none].map((compression, at) => batch(['a'], { baseOffset: 2 + at, compression }));
  expect(convert([...skipped, ...rest])).toMatchObject({ offsets: [2], isAtZstd: true });
});

test('a batch that cannot be decompressed is an error only if it is the first', () => {
  const large = batch(['x'.repeat(200)], { baseOffset: 1, compression: gzip });
  const limit = { decompressedSizeBytesMax: 100 };
  expect(convert([batch(['a']), large], limit).offsets).toEqual([0]);
  expect(() => convert([large], limit)).toThrow(expect.objectContaining({ code: 'TOO_LARGE' }));
});

test.each([
  ['records', [batch(Array(10_000).fill(''))], 9],
  ['empty batches', Array(10_000).fill(emptyBatch(batch(['']))), 4],
])('10,000 %s are converted in several steps', (_, stored, stepsMin) => {
  const steps = [...downConvert(stored, UNLIMITED, null)].length;
  expect(steps).toBeGreaterThanOrEqual(stepsMin);
  expect(steps).toBeLessThan(4 * stepsMin);
});
