/**
 * CRC-32C (Castagnoli), the checksum of record batches and of our own files.
 *
 * Uses native code, or the crc-32 package on platforms without a native build; both are loaded on first use. Short
 * ranges are summed in place, because the view that a library needs would cost more than the sum.
 */
import { assert } from '../../src/base/assert';

type Checksum = (bytes: Uint8Array, seed: number) => number;

/** Below this many bytes JavaScript is faster on Node 20. */
const NATIVE_SIZE_BYTES_MIN = 256;

const POLYNOMIAL = 0x82f6_3b78;

/** Slicing-by-8: element `256 * n + byte` is the remainder of that byte followed by `n` zero bytes. */
const TABLE = new Int32Array(8 * 256);
for (let byte = 0; byte < 256; byte++) {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
  TABLE[byte] = crc;
}
for (let at = 256; at < TABLE.length; at++) {
  const shorter = TABLE[at - 256]!;
  TABLE[at] = (shorter >>> 8) ^ TABLE[shorter & 0xff]!;
}

/** Shared by all brokers of the process. It never changes once it is loaded. */
const loaded: { native: Checksum | null } = { native: null };

function loadFallback(): Checksum {
  const { buf } = require('crc-32/crc32c') as typeof import('crc-32/crc32c');
  return (bytes, seed) => buf(bytes, seed) >>> 0;
}

function loadNative(): Checksum {
  try {
    const { crc32c: native } = require('@node-rs/crc32') as typeof import('@node-rs/crc32');
    // The binary may load and still compute wrong sums: test it with the check value of CRC-32C.
    loaded.native = native('123456789', 0) === 0xe3069283 ? native : loadFallback();
  } catch {
    loaded.native = loadFallback();
  }
  return loaded.native;
}

/**
 * Checksum of `bytes[from, to)`.
 *
 * @param seed  Checksum of the bytes before these, to continue it; 0 to start.
 * @returns An unsigned 32-bit number.
 */
export function crc32c(bytes: Uint8Array, from = 0, to = bytes.length, seed = 0): number {
  assert(from >= 0 && from <= to && to <= bytes.length, 'the range lies within the bytes');
  if (to - from >= NATIVE_SIZE_BYTES_MIN) {
    const range =
      from === 0 && to === bytes.length
        ? bytes
        : new Uint8Array(bytes.buffer, bytes.byteOffset + from, to - from);
    return (loaded.native ?? loadNative())(range, seed);
  }
  let crc = ~seed;
  let at = from;
  for (; at + 8 <= to; at += 8) {
    crc =
      TABLE[0x700 + ((crc ^ bytes[at]!) & 0xff)]! ^
      TABLE[0x600 + (((crc >>> 8) ^ bytes[at + 1]!) & 0xff)]! ^
      TABLE[0x500 + (((crc >>> 16) ^ bytes[at + 2]!) & 0xff)]! ^
      TABLE[0x400 + ((crc >>> 24) ^ bytes[at + 3]!)]! ^
      TABLE[0x300 + bytes[at + 4]!]! ^
      TABLE[0x200 + bytes[at + 5]!]! ^
      TABLE[0x100 + bytes[at + 6]!]! ^
      TABLE[bytes[at + 7]!]!;
  }
  for (; at < to; at++) crc = (crc >>> 8) ^ TABLE[(crc ^ bytes[at]!) & 0xff]!;
  return ~crc >>> 0;
}
