import { constants, deflateRawSync } from 'node:zlib';
import { CompressionCode, compress, decompress } from '../../../../protocol/batch/compression/compression';
import { Decoders } from '../../../../protocol/batch/compression/decoders';
import { CompressionError } from '../../../../protocol/batch/compression/error';
import { crc32 } from '../../../../protocol/batch/crc32c';
import { SeededRandom } from '../../../sim/random';

const CAPACITY_BYTES = 256 << 10;
const TRIALS = Number(process.env.DECODER_TRIALS ?? 300);
const random = new SeededRandom(1);
const decoders = new Decoders(CAPACITY_BYTES, crc32);

const noise = (sizeBytes: number): Buffer =>
  Buffer.from(Array.from({ length: sizeBytes }, () => random.below(256)));
const events = (count: number): Buffer =>
  Buffer.from(Array.from({ length: count }, () => `{"id":${random.below(1e6)},"state":"packed"}`).join(''));
/** Matches that overlap themselves, with every short period, between literals of many lengths. */
const repeats = (): Buffer =>
  Buffer.concat(
    Array.from({ length: 6 }, () => [
      noise(random.below(random.chance(0.2) ? 400 : 20)),
      Buffer.alloc(random.below(600), noise(1 + random.below(20))),
    ]).flat(),
  );

function damage(whole: Buffer): Buffer {
  const bytes = Buffer.from(whole);
  const kind = random.below(6);
  if (kind === 0) return bytes.subarray(0, random.below(bytes.length));
  if (kind === 1) return Buffer.concat([bytes, random.chance(0.5) ? bytes : noise(random.below(12))]);
  const at = random.below(kind === 2 ? Math.min(30, bytes.length) : bytes.length);
  bytes[at] = kind === 3 ? [0, 0xfc, 0xff][random.below(3)]! : bytes[at]! ^ (1 << random.below(8));
  return bytes;
}

function outcomeOf(decode: () => Buffer | null): string | null {
  try {
    return decode()?.toString('hex') ?? null;
  } catch (error) {
    if (error instanceof CompressionError) return 'refused';
    throw error;
  }
}

describe.each(['gzip', 'snappy', 'lz4', 'zstd'] as const)(`%s on Node ${process.version}`, (name) => {
  const code = CompressionCode[name];

  test('whole batches are decoded into the same memory, unless the limit is one byte too low', () => {
    const plains = [events(2), events(5000), noise(70_000), ...Array.from({ length: 40 }, repeats)];
    const compressed = plains.map((plain) => compress(code, null, plain));
    const memories = new Set<ArrayBufferLike>();
    plains.forEach((plain, at) => {
      const result = decoders.decode(code, compressed[at]!, plain.length);
      expect(result?.equals(plain)).toBe(true);
      memories.add(result!.buffer);
      expect(outcomeOf(() => decoders.decode(code, compressed[at]!, plain.length - 1)) ?? 'refused').toBe(
        'refused',
      );
    });
    expect(memories.size).toBe(1);
  });

  test('a batch that does not fit is left to the fallback', () => {
    const compressed = compress(code, null, Buffer.alloc(CAPACITY_BYTES + 1, 'abc'));
    expect(decoders.decode(code, compressed, 2 ** 31 - 1)).toBeNull();
    expect(decoders.decode(code, Buffer.alloc(CAPACITY_BYTES), 10)).toBeNull();
  });

  test('damaged batches get the result of the fallback, and do not affect the next batch', () => {
    const plains = Array.from({ length: 20 }, (_, at) => (at % 2 ? repeats() : events(1 + random.below(60))));
    const wholes = plains.map((plain) => compress(code, null, plain));
    let refusedCount = 0;
    for (let trial = 0; trial < TRIALS; trial++) {
      const [plain, whole] = [plains[trial % 20]!, wholes[trial % 20]!];
      // Some clients write snappy without its framing.
      const bytes = damage(name === 'snappy' && trial % 3 === 0 ? whole.subarray(20) : whole);
      const limit = random.chance(0.25) ? plain.length - 1 + random.below(3) : CAPACITY_BYTES;
      const expected = outcomeOf(() => decompress(code, bytes, limit, true));
      const outcome = outcomeOf(() => decoders.decode(code, bytes, limit));
      // These may be valid: gzip with bytes behind its end, and no bytes at all.
      const isLeft = outcome === null && (name === 'gzip' || bytes.length === 0);
      if (!isLeft && (outcome ?? 'refused') !== expected)
        throw new Error(`${bytes.toString('hex')} within ${limit}`);
      if (expected === 'refused') refusedCount++;
      if (decoders.decode(code, whole, CAPACITY_BYTES)?.equals(plain) !== true)
        throw new Error(`the batch after ${bytes.toString('hex')}`);
    }
    expect(refusedCount).toBeGreaterThan(TRIALS / 10);
  });
});

test.each([
  ['a distance of four bytes', '08 0c61626364 0f04000000', 'abcdabcd'],
  ['a length of four bytes', '02 fc01000000 6162', 'ab'],
  ['a length that wraps around', '01 fcffffffff 0061', null],
  ['a length that is cut off', '01 f400', null],
  ['a distance that is cut off', '05 0061 0e01', null],
  ['a distance of 0', '05 0061 0100', null],
  ['a distance into the input', '05 0061 0102', null],
])('snappy with %s', (_, hex, expected) => {
  const block = Buffer.from(hex.replaceAll(' ', ''), 'hex');
  expect(decoders.decode(CompressionCode.snappy, block, 100)?.toString() ?? null).toBe(expected);
});

test('gzip is left to the fallback if any bit of its first four bytes or of its trailer differs', () => {
  const whole = compress(CompressionCode.gzip, null, events(3));
  for (const at of [0, 1, 2, 3, -8, -7, -6, -5, -4, -3, -2, -1])
    for (let bit = 0; bit < 8; bit++) {
      const bytes = Buffer.from(whole);
      bytes[(at + bytes.length) % bytes.length]! ^= 1 << bit;
      expect(decoders.decode(CompressionCode.gzip, bytes, CAPACITY_BYTES)).toBeNull();
    }
});

test('gzip with a correct trailer is left to the fallback unless its last block ends right before it', () => {
  const plain = events(3);
  const whole = compress(CompressionCode.gzip, null, plain);
  const decode = (...contents: Buffer[]): Buffer | null => {
    const bytes = Buffer.concat([whole.subarray(0, 10), ...contents, whole.subarray(-8)]);
    return decoders.decode(CompressionCode.gzip, bytes, CAPACITY_BYTES);
  };
  const unfinished = deflateRawSync(plain, { finishFlush: constants.Z_SYNC_FLUSH });
  const emptyLastBlock = Buffer.of(3, 0);
  expect(decode(unfinished)).toBeNull();
  expect(decode(unfinished, emptyLastBlock, Buffer.of(0))).toBeNull();
  expect(decode(unfinished, emptyLastBlock)).toEqual(plain);
});

test('a match in lz4 cannot reach into the block before it', () => {
  const first = compress(CompressionCode.lz4, null, Buffer.from('abcdefgh')).subarray(0, -4);
  const frame = Buffer.concat([first, Buffer.from([5, 0, 0, 0, 0x00, 4, 0, 0x10, 0x78]), Buffer.alloc(4)]);
  expect(decoders.decode(CompressionCode.lz4, frame, 100)).toBeNull();
});

test('without WebAssembly, lz4 and snappy are left to the fallback', () => {
  const engine = (globalThis as unknown as { WebAssembly: { Instance: unknown } }).WebAssembly;
  const { Instance } = engine;
  const frame = compress(CompressionCode.lz4, null, events(1));
  engine.Instance = undefined;
  try {
    expect(new Decoders(CAPACITY_BYTES, crc32).decode(CompressionCode.lz4, frame, 100)).toBeNull();
  } finally {
    engine.Instance = Instance;
  }
});
