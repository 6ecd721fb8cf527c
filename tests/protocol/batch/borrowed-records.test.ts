import { CompressionCode, HeldRecords } from '../../../protocol/batch';
import { borrowDecompressed, copyDecompressed } from '../../../protocol/batch/borrowed-records';
import { compress, decompress } from '../../../protocol/batch/compression/compression';

test('a zstd frame with a flipped bit that Kafka 4.4 accepts is accepted', () => {
  const frame = Buffer.from(
    'KLUv/WDOATUIAAZQMBxgNXNsJrWIX0t8ffS2qWEYlCZZEREpO850GAYgKwAnACcAj3JWbGPmLBQI0sKo3U2RhRY9rERn2cax' +
      'FO5ZgXVELiIsACdKmsaBZSgrILjNtSFNQzndzb4HEOIYl+6pbZmkdxDcvJnK5MkTzPnZ7qMDx+90D62OKVLAMLE5kZTh1xl2' +
      'rmAhxUFfzyWYIWm+MXx39OJVyf4bSU+RMIfFq8pZLZOVa9s/HKa93/72zsj0rW4251MZk9GJ/f4uHcrw78cmILAzCw+AytkI' +
      'VIiCCiWKyNRviQpRUEEUVEYUSaSJgkqiIL1pVJgoE1QIfZa3oEKUqJQokkm8BRWiQIUoOzUP1p4=',
    'base64',
  );
  expect(borrowDecompressed(CompressionCode.zstd, frame, 1000, true)).toHaveLength(718);
});

describe('unusual frames', () => {
  const hex = (...parts: string[]): Buffer => Buffer.from(parts.join('').replaceAll(' ', ''), 'hex');
  const zstd = (window: string, sizeBytes: number): Buffer => {
    const blockHeader = Buffer.alloc(3);
    blockHeader.writeUIntLE((sizeBytes << 3) | 1, 0, 3);
    return Buffer.concat([hex('28b52ffd 00', window), blockHeader, Buffer.alloc(sizeBytes, 'a')]);
  };
  const lz4 = (...blocks: string[]): Buffer => hex('04224d18 604082', ...blocks, '00000000');
  const [LZ4_A, LZ4_EMPTY, LZ4_STORED_EMPTY] = ['02000000 1061', '01000000 00', '00000080'];
  const [SNAPPY_HEADER, SNAPPY_A] = ['82534e4150505900 00000001 00000001', '00000003 010061'];
  const snappy = (...parts: string[]): Buffer => hex(SNAPPY_HEADER, ...parts);

  // Java's client fails at those that are refused; for snappy it takes thousands of headers in a row.
  test.each<[keyof typeof CompressionCode, string, boolean, Buffer, number]>([
    ['zstd', 'a window of 128 MiB', true, zstd('88', 1), 1],
    ['zstd', 'a larger window', false, zstd('89', 1), 1],
    ['zstd', 'a larger window in its second frame', false, Buffer.concat([zstd('88', 1), zstd('90', 1)]), 2],
    ['zstd', 'a block that fills its window', true, zstd('01', 1152), 1152],
    ['zstd', 'a block beyond its window', false, zstd('01', 1153), 1153],
    ['lz4', 'empty blocks at its end', true, lz4(LZ4_A, LZ4_EMPTY, LZ4_STORED_EMPTY), 1],
    ['lz4', 'an empty stored block first', false, lz4(LZ4_STORED_EMPTY, LZ4_A), 1],
    ['lz4', 'an empty block between two others', false, lz4(LZ4_A, LZ4_EMPTY, LZ4_A), 2],
    ['lz4', 'five literals after its last match', true, lz4('0a000000 14610100 506161616161'), 14],
    ['lz4', 'four literals after its last match', false, lz4('09000000 14610100 4061616161'), 13],
    ['snappy', 'two streams', true, snappy(SNAPPY_A, SNAPPY_HEADER, SNAPPY_A), 2],
    ['snappy', '16 headers in a row', true, snappy(SNAPPY_HEADER.repeat(15), SNAPPY_A), 1],
    ['snappy', '17 headers in a row', false, snappy(SNAPPY_HEADER.repeat(16), SNAPPY_A), 1],
    [
      'snappy',
      'a second stream of version 0',
      false,
      snappy(SNAPPY_A, SNAPPY_HEADER.replace('1 0', '0 0'), SNAPPY_A),
      2,
    ],
  ])(
    '%s with %s is read once it is stored; it may be produced: %s',
    (name, _title, isValid, frame, sizeBytes) => {
      const expected = 'a'.repeat(sizeBytes);
      for (const decode of [borrowDecompressed, decompress]) {
        expect(decode(CompressionCode[name], frame, 3000).toString()).toBe(expected);
        const produce = () => decode(CompressionCode[name], frame, 3000, true).toString();
        if (isValid) expect(produce()).toBe(expected);
        else expect(produce).toThrow(expect.objectContaining({ code: 'DAMAGED' }));
      }
    },
  );
});

describe.each(['gzip', 'snappy', 'lz4', 'zstd'] as const)('%s', (name) => {
  const code = CompressionCode[name];
  const packed = (text: string, sizeBytes = 1000): Buffer =>
    compress(code, null, Buffer.alloc(sizeBytes, text));

  test.each([1000, 300_000, 3 << 20])(
    'held and copied records of %i bytes outlast the next batch',
    (sizeBytes) => {
      const [first, other] = [packed('first', sizeBytes), packed('other')];
      const results = [
        new HeldRecords().decompress(code, first, sizeBytes),
        copyDecompressed(code, first, sizeBytes),
      ];
      expect(borrowDecompressed(code, other, 1000).toString('utf8', 0, 5)).toBe('other');
      expect(results.map((result) => result.equals(Buffer.alloc(sizeBytes, 'first')))).toEqual([true, true]);
    },
  );

  test('a reader holds each batch in the same memory, which is overwritten on release', () => {
    const held = new HeldRecords();
    const [first, other] = ['first', 'other'].map((text) => held.decompress(code, packed(text), 1000));
    expect(first!.buffer === other!.buffer).toBe(true);
    held.release();
    expect(other!.includes('other')).toBe(false);
  });
});
