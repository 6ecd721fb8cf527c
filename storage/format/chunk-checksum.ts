/** The checksum of a large state of which little has changed, without reading the rest again. */
import type { Chunk } from '../types';
import { checksumOfChunks, sizeOfChunk } from './chunks';

/** Polynomials over GF(2) in the bit order of CRC-32C: the highest bit is the constant term. */
const POLYNOMIAL = 0x82f6_3b78;
const ONE = 1 << 31;
const X_TO_THE_8 = 1 << 23;
const RUN_SIZE_BYTES = 64 << 10;

function multiply(one: number, other: number): number {
  let product = 0;
  for (let bits = one, term = other; bits !== 0; bits <<= 1) {
    if (bits & ONE) product ^= term;
    term = (term >>> 1) ^ (term & 1 ? POLYNOMIAL : 0);
  }
  return product;
}

/** The factor by which `sizeBytes` further bytes multiply the checksum of what precedes them, as in zlib's `crc32_combine`. */
function shiftOf(sizeBytes: number): number {
  let shift = ONE;
  for (let bits = sizeBytes, power = X_TO_THE_8; bits !== 0; bits >>>= 1) {
    if (bits & 1) shift = multiply(shift, power);
    power = multiply(power, power);
  }
  return shift;
}

interface Run {
  readonly chunks: readonly Chunk[];
  readonly checksum: number;
  readonly shift: number;
}

/** Remembers the checksums of runs of chunks from one call to the next. */
export class ChunkChecksum {
  /** By their first chunk. */
  #runs = new Map<Chunk, Run>();

  /** The CRC-32C of the joined chunks. */
  of(chunks: readonly Chunk[]): number {
    const runs = new Map<Chunk, Run>();
    const scratch = Buffer.allocUnsafe(RUN_SIZE_BYTES);
    let checksum = 0;
    for (let at = 0; at < chunks.length;) {
      const run = this.#runAt(chunks, at, scratch);
      runs.set(chunks[at]!, run);
      checksum = multiply(run.shift, checksum) ^ run.checksum;
      at += run.chunks.length;
    }
    this.#runs = runs;
    return checksum >>> 0;
  }

  #runAt(all: readonly Chunk[], start: number, scratch: Buffer): Run {
    const known = this.#runs.get(all[start]!);
    if (known?.chunks.every((chunk, at) => chunk === all[start + at])) return known;
    let end = start;
    let sizeBytes = 0;
    do sizeBytes += sizeOfChunk(all[end++]!);
    while (end < all.length && sizeBytes < RUN_SIZE_BYTES && !this.#runs.has(all[end]!));
    const chunks = all.slice(start, end);
    return { chunks, checksum: checksumOfChunks(chunks, scratch), shift: shiftOf(sizeBytes) };
  }
}
