/**
 * Reads and writes Snappy as Kafka clients do: in the framing of snappy-java (a 16-byte header, then each
 * block with its length). Older versions of librdkafka and others write one block without framing, which is
 * read too.
 */
import { blockCodec, decodeNatively, joinBlocks, NATIVE_SIZE_BYTES_MIN } from './block-codecs';
import type { BlockDecoder } from './block-decoder';
import { damaged, tooLarge } from './error';

const MAGIC = Buffer.from([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0]);
/** Magic, version 1, oldest compatible version 1. */
const HEADER = Buffer.concat([MAGIC, Buffer.from([0, 0, 0, 1, 0, 0, 0, 1])]);
/** Block size of snappy-java; readers accept any. */
const BLOCK_SIZE_BYTES = 32 * 1024;
/** Largest compression ratio of the format: an element of three bytes can stand for 64. */
const RATIO_MAX = 22;
const HEADERS_IN_A_ROW_MAX = 16;

/** Reads the decompressed size at the start of a block and checks that a block of this length can have it. */
function announcedSize(bytes: Buffer, from: number, end: number): number {
  let size = 0;
  for (let at = from, scale = 1; at < end && at < from + 5; at++, scale *= 128) {
    const byte = bytes[at]!;
    size += (byte & 0x7f) * scale;
    if (byte < 0x80) {
      if (size > (end - from) * RATIO_MAX) break;
      return size;
    }
  }
  throw damaged('snappy', 'impossible length');
}

/** Copies `length` bytes from `distance` back. Overlapping ranges must be copied byte by byte. */
function copyBack(into: Buffer, out: number, distance: number, length: number): void {
  if (length > 32 && distance >= length) {
    into.copyWithin(out, out - distance, out - distance + length);
    return;
  }
  const stop = out + length;
  for (let to = out, source = out - distance; to < stop;) into[to++] = into[source++]!;
}

/** Decodes the block `bytes[from, end)` to `into`, which it must fill exactly. */
function decodeBlock(bytes: Buffer, from: number, end: number, into: Buffer): void {
  const limit = into.length;
  let at = from;
  while (bytes[at++]! >= 0x80);
  let out = 0;
  while (at < end) {
    const tag = bytes[at++]!;
    const kind = tag & 3;
    let length = tag >>> 2;
    if (kind === 0) {
      // From 60 on, the length follows in one to four bytes.
      if (length >= 60) {
        const sizeBytes = length - 59;
        if (sizeBytes > end - at) throw damaged('snappy', 'literal is cut off');
        length = bytes.readUIntLE(at, sizeBytes);
        at += sizeBytes;
      }
      length++;
      if (length > end - at || length > limit - out) throw damaged('snappy', 'literal does not fit');
      if (length > 32) bytes.copy(into, out, at, at + length);
      else for (let index = 0; index < length; index++) into[out + index] = bytes[at + index]!;
      at += length;
      out += length;
      continue;
    }
    let distance: number;
    const sizeBytes = kind === 3 ? 4 : kind;
    if (sizeBytes > end - at) throw damaged('snappy', 'copy is cut off');
    if (kind === 1) {
      distance = ((tag >>> 5) << 8) | bytes[at]!;
      length = ((tag >>> 2) & 7) + 4;
    } else {
      distance = kind === 2 ? bytes[at]! | (bytes[at + 1]! << 8) : bytes.readUInt32LE(at);
      length++;
    }
    at += sizeBytes;
    if (distance === 0 || distance > out || length > limit - out) {
      throw damaged('snappy', 'copy does not fit');
    }
    copyBack(into, out, distance, length);
    out += length;
  }
  if (out !== limit) throw damaged('snappy', 'shorter than announced');
}

interface Block {
  readonly from: number;
  readonly end: number;
  readonly sizeBytes: number;
}

const isMagic = (bytes: Buffer, at: number): boolean =>
  bytes.length - at >= HEADER.length && MAGIC.compare(bytes, at, at + MAGIC.length) === 0;

/**
 * Up to three bytes after the last block of a framed stream are ignored.
 *
 * @returns Null if `isStrict` and snappy-java may fail at a repeated header: it checks the version of those, and
 *   recurses through headers in a row.
 */
function blocksOf(bytes: Buffer, isStrict: boolean): Block[] | null {
  const end = bytes.length;
  if (!isMagic(bytes, 0)) return [{ from: 0, end, sizeBytes: announcedSize(bytes, 0, end) }];
  const blocks: Block[] = [];
  for (let at = HEADER.length; at + 4 <= bytes.length;) {
    // Concatenated streams repeat the header. Its first bytes cannot be a length.
    if (isMagic(bytes, at)) {
      const isDeep = at - (blocks.at(-1)?.end ?? 0) >= HEADERS_IN_A_ROW_MAX * HEADER.length;
      if (isStrict && (isDeep || bytes.readInt32BE(at + MAGIC.length) < 1)) return null;
      at += HEADER.length;
      continue;
    }
    const from = at + 4;
    const size = bytes.readInt32BE(at);
    if (size < 0 || size > bytes.length - from) throw damaged('snappy', 'block is cut off');
    at = from + size;
    blocks.push({ from, end: at, sizeBytes: announcedSize(bytes, from, at) });
  }
  return blocks;
}

/** The native package allocates the announced size: `announcedSize` has checked it before. */
function decode(bytes: Buffer, { from, end, sizeBytes }: Block): Buffer {
  if (end - from >= NATIVE_SIZE_BYTES_MIN) {
    const decoded = decodeNatively('snappy', bytes.subarray(from, end));
    if (decoded !== null) return decoded;
  }
  const out = Buffer.allocUnsafe(sizeBytes);
  decodeBlock(bytes, from, end, out);
  return out;
}

/** See `decompress`. */
export function decompressSnappy(bytes: Buffer, sizeBytesMax: number, isProduced = false): Buffer {
  const blocks = blocksOf(bytes, isProduced);
  if (blocks === null)
    throw damaged('snappy', 'too many headers in a row, or a repeated header without a version');
  let sizeBytes = 0;
  for (const block of blocks) sizeBytes += block.sizeBytes;
  if (sizeBytes > sizeBytesMax) throw tooLarge('snappy', sizeBytesMax);
  if (blocks.length === 1) return decode(bytes, blocks[0]!);
  return joinBlocks(blocks, sizeBytes, (block) => decode(bytes, block));
}

/** See `decodeLz4With`. */
export function decodeSnappyWith({ snappy }: BlockDecoder, bytes: Buffer, limit: number): number {
  const blocks = blocksOf(bytes, true);
  if (blocks === null) return -1;
  let out = bytes.length;
  for (const { from, end, sizeBytes } of blocks) {
    const stop = out + sizeBytes;
    if (stop > limit || snappy(from, end, out, stop) !== stop) return -1;
    out = stop;
  }
  return out;
}

/** A block without compression, for at most 64 KiB: the size as a varint of three bytes, then one literal. */
function storedBlock(plain: Buffer): Buffer {
  const last = plain.length - 1;
  const length = [(plain.length & 0x7f) | 0x80, ((plain.length >>> 7) & 0x7f) | 0x80, plain.length >>> 14];
  return Buffer.concat([Buffer.from([...length, 61 << 2, last & 0xff, last >>> 8]), plain]);
}

export function compressSnappy(bytes: Buffer): Buffer {
  const parts: Buffer[] = [HEADER];
  for (let at = 0; at < bytes.length; at += BLOCK_SIZE_BYTES) {
    const plain = bytes.subarray(at, at + BLOCK_SIZE_BYTES);
    const block = blockCodec('snappy')?.compressSync(plain) ?? storedBlock(plain);
    const length = Buffer.allocUnsafe(4);
    length.writeInt32BE(block.length, 0);
    parts.push(length, block);
  }
  return Buffer.concat(parts);
}
