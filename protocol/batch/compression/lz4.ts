/**
 * Reads and writes LZ4 frames. As in Kafka, blocks are independent and at most 64 KiB to 4 MiB large, the
 * checksum of the header covers the descriptor only, checksums of blocks are verified and that of the content
 * is skipped, and there is no dictionary. Bytes after the end mark are ignored.
 *
 * The native package decodes blocks four times as fast as this file. This file decodes small blocks, for
 * which the call costs too much, and blocks that the native package refuses.
 */
import { blockCodec, decodeNatively, joinBlocks, NATIVE_SIZE_BYTES_MIN } from './block-codecs';
import { type BlockDecoder, LAST_LITERALS_MIN } from './block-decoder';
import { LIKELY_RATIO_MAX } from './chunk-size';
import { damaged, tooLarge } from './error';

const MAGIC = 0x184d2204;
const STORED_BLOCK = 0x8000_0000;
/** Magic; version 1, independent blocks, no optional parts; blocks of 64 KiB; checksum of these two bytes. */
const HEADER = Buffer.from([0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82]);
const BLOCK_SIZE_BYTES = 64 * 1024;
/**
 * Computing the size of a block takes more than half as long as decoding it. So blocks up to this total are decoded into
 * a buffer that is probably large enough; they are in memory twice until they are joined.
 */
const EAGER_SIZE_BYTES_MAX = 1 << 20;

const P1 = 2654435761;
const P2 = 2246822519;
const P3 = 3266489917;
const P4 = 668265263;
const P5 = 374761393;

const rotate = (value: number, by: number): number => (value << by) | (value >>> (32 - by));

/** The 32-bit xxHash of `bytes[from, to)` with seed 0, unsigned. */
export function xxHash32(bytes: Buffer, from: number, to: number): number {
  let at = from;
  let hash: number;
  if (to - from >= 16) {
    let a = (P1 + P2) | 0;
    let b = P2 | 0;
    let c = 0;
    let d = -P1 | 0;
    for (; at + 16 <= to; at += 16) {
      a = Math.imul(rotate((a + Math.imul(bytes.readInt32LE(at), P2)) | 0, 13), P1);
      b = Math.imul(rotate((b + Math.imul(bytes.readInt32LE(at + 4), P2)) | 0, 13), P1);
      c = Math.imul(rotate((c + Math.imul(bytes.readInt32LE(at + 8), P2)) | 0, 13), P1);
      d = Math.imul(rotate((d + Math.imul(bytes.readInt32LE(at + 12), P2)) | 0, 13), P1);
    }
    hash = (rotate(a, 1) + rotate(b, 7) + rotate(c, 12) + rotate(d, 18)) | 0;
  } else {
    hash = P5 | 0;
  }
  hash = (hash + (to - from)) | 0;
  for (; at + 4 <= to; at += 4) {
    hash = Math.imul(rotate((hash + Math.imul(bytes.readInt32LE(at), P3)) | 0, 17), P4);
  }
  for (; at < to; at++) hash = Math.imul(rotate((hash + Math.imul(bytes[at]!, P5)) | 0, 11), P1);
  hash = Math.imul(hash ^ (hash >>> 15), P2);
  hash = Math.imul(hash ^ (hash >>> 13), P3);
  return (hash ^ (hash >>> 16)) >>> 0;
}

const DAMAGED = -1;

/**
 * Computes the decompressed size of the block `bytes[start, end)` from its lengths, so that no more memory is
 * allocated than it needs.
 *
 * @returns DAMAGED if the lengths lead past the end of the block, or a produced block ends too soon after a match.
 */
function decodedSize(bytes: Buffer, start: number, end: number, isProduced: boolean): number {
  let sizeBytes = 0;
  for (let at = start; at < end;) {
    const token = bytes[at++]!;
    let length = token >>> 4;
    if (length === 15) {
      for (let byte = 255; byte === 255 && at < end; length += byte) byte = bytes[at++]!;
    }
    at += length;
    sizeBytes += length;
    // The last sequence has literals only.
    if (at === end)
      return isProduced && length < Math.min(sizeBytes, LAST_LITERALS_MIN) ? DAMAGED : sizeBytes;

    at += 2;
    length = (token & 15) + 4;
    if (length === 19) {
      for (let byte = 255; byte === 255 && at < end; length += byte) byte = bytes[at++]!;
    }
    sizeBytes += length;
  }
  return DAMAGED;
}

/** Decodes the block `from[start, end)`. Returns false if it is damaged or does not fill `into` exactly. */
function decodeBlock(from: Buffer, start: number, end: number, into: Buffer): boolean {
  const limit = into.length;
  let at = start;
  let out = 0;
  while (at < end) {
    const token = from[at++]!;
    let length = token >>> 4;
    if (length === 15) {
      for (let byte = 255; byte === 255 && at < end; length += byte) byte = from[at++]!;
    }
    if (length > end - at || length > limit - out) return false;
    if (length > 32) {
      into.set(from.subarray(at, at + length), out);
      at += length;
      out += length;
    } else {
      for (const stop = at + length; at < stop;) into[out++] = from[at++]!;
    }
    if (at === end) return out === limit;

    if (end - at < 2) return false;
    const distance = from[at]! | (from[at + 1]! << 8);
    at += 2;
    let match = (token & 15) + 4;
    if (match === 19) {
      for (let byte = 255; byte === 255 && at < end; match += byte) byte = from[at++]!;
    }
    if (distance === 0 || distance > out || match > limit - out) return false;
    if (match > 48 && distance >= match) {
      into.copyWithin(out, out - distance, out - distance + match);
      out += match;
    } else if (distance === 1 && match > 48) {
      into.fill(into[out - 1]!, out, out + match);
      out += match;
    } else {
      for (let source = out - distance, stop = out + match; out < stop;) into[out++] = into[source++]!;
    }
  }
  return false;
}

interface Frame {
  readonly blocksAt: number;
  readonly blockSizeBytesMax: number;
  readonly hasBlockChecksums: boolean;
  readonly hasContentChecksum: boolean;
}

const DESCRIPTOR_AT = 4;
const headerChecksumAt = (frame: Buffer): number => ((frame[DESCRIPTOR_AT]! & 0x08) !== 0 ? 14 : 6);
const headerChecksum = (frame: Buffer, from: number): number =>
  (xxHash32(frame, from, headerChecksumAt(frame)) >>> 8) & 0xff;

/**
 * Replaces the checksum of a frame's header, if the frame is long enough to have one.
 *
 * @param coversMagic  Kafka's record format 0 computes it that way, against the specification (KIP-57).
 */
export function stampLz4Header(frame: Buffer, coversMagic: boolean): void {
  const at = headerChecksumAt(frame);
  if (at < frame.length) frame[at] = headerChecksum(frame, coversMagic ? 0 : DESCRIPTOR_AT);
}

function readHeader(bytes: Buffer): Frame {
  if (bytes.length < 7 || bytes.readUInt32LE(0) !== MAGIC) throw damaged('lz4', 'no frame');
  const flags = bytes[4]!;
  const descriptor = bytes[5]!;
  const isSupported = flags >>> 6 === 1 && (flags & 0x03) === 0 && (flags & 0x20) !== 0;
  const blockSizeCode = (descriptor >>> 4) & 7;
  if (!isSupported || (descriptor & 0x8f) !== 0 || blockSizeCode < 4) {
    throw damaged('lz4', 'unsupported frame descriptor');
  }
  const checksumAt = headerChecksumAt(bytes);
  if (bytes.length <= checksumAt) throw damaged('lz4', 'header is cut off');
  if (headerChecksum(bytes, DESCRIPTOR_AT) !== bytes[checksumAt]) {
    throw damaged('lz4', 'wrong header checksum');
  }
  return {
    blocksAt: checksumAt + 1,
    blockSizeBytesMax: 2 ** (8 + 2 * blockSizeCode),
    hasBlockChecksums: (flags & 0x10) !== 0,
    hasContentChecksum: (flags & 0x04) !== 0,
  };
}

interface Block {
  readonly from: number;
  readonly end: number;
  /** Decompressed size. */
  readonly sizeBytes: number;
  readonly isStored: boolean;
  /** Null unless the block is decoded already. */
  readonly plain: Buffer | null;
}

/** @returns Null if the block is too small for the native package, or if that cannot decode it into `roomBytes`. */
function decodeWithin(bytes: Buffer, from: number, end: number, roomBytes: number): Buffer | null {
  if (end - from < NATIVE_SIZE_BYTES_MIN) return null;
  // The native package expects the size of its output buffer in front of the block.
  const block = Buffer.allocUnsafe(4 + end - from);
  block.writeUInt32LE(roomBytes, 0);
  bytes.copy(block, 4, from, end);
  return decodeNatively('lz4', block);
}

/** @returns For a stored block a view of `bytes`, else new memory. */
function decode(bytes: Buffer, { from, end, sizeBytes, isStored, plain }: Block): Buffer {
  if (isStored) return bytes.subarray(from, end);
  const decoded = plain ?? decodeWithin(bytes, from, end, sizeBytes);
  if (decoded !== null) return decoded;
  const out = Buffer.allocUnsafe(sizeBytes);
  if (!decodeBlock(bytes, from, end, out)) throw damaged('lz4', 'broken block');
  return out;
}

/**
 * Checks the framing of the block whose length is at `at`.
 *
 * @returns The end of its data, or 0 for the end mark.
 */
function blockEnd(bytes: Buffer, frame: Frame, at: number): number {
  if (bytes.length - at < 4) throw damaged('lz4', 'no end mark');
  const word = bytes.readUInt32LE(at);
  if (word === 0) {
    if (frame.hasContentChecksum && bytes.length - at < 8) throw damaged('lz4', 'no content checksum');
    return 0;
  }
  const size = word % STORED_BLOCK;
  const end = at + 4 + size;
  if (size > frame.blockSizeBytesMax || nextBlockAt(frame, end) > bytes.length)
    throw damaged('lz4', 'block is cut off');
  if (frame.hasBlockChecksums && xxHash32(bytes, at + 4, end) !== bytes.readUInt32LE(end))
    throw damaged('lz4', 'wrong block checksum');
  return end;
}

const nextBlockAt = (frame: Frame, end: number): number => end + (frame.hasBlockChecksums ? 4 : 0);
const isStoredAt = (bytes: Buffer, at: number): boolean => bytes.readUInt32LE(at) >= STORED_BLOCK;

/** See `decompress`. */
export function decompressLz4(bytes: Buffer, sizeBytesMax: number, isProduced = false): Buffer {
  const frame = readHeader(bytes);
  const blocks: Block[] = [];
  let used = 0;
  for (let at = frame.blocksAt; ;) {
    const end = blockEnd(bytes, frame, at);
    if (end === 0) {
      const [first] = blocks;
      if (blocks.length === 1 && !first!.isStored) return decode(bytes, first!);
      return joinBlocks(blocks, used, (block) => decode(bytes, block));
    }
    const isStored = isStoredAt(bytes, at);
    const from = at + 4;
    const size = end - from;
    at = nextBlockAt(frame, end);
    const roomBytes = Math.min(frame.blockSizeBytesMax, size * LIKELY_RATIO_MAX);
    const isEager =
      !isStored && !isProduced && used + roomBytes <= Math.min(sizeBytesMax, EAGER_SIZE_BYTES_MAX);
    const plain = isEager ? decodeWithin(bytes, from, end, roomBytes) : null;
    const sizeBytes = isStored ? size : (plain?.length ?? decodedSize(bytes, from, end, isProduced));
    if (sizeBytes === DAMAGED || sizeBytes > frame.blockSizeBytesMax) throw damaged('lz4', 'broken block');
    // Java's client takes an empty block for the end of the records.
    if (isProduced && sizeBytes > 0 && blocks.at(-1)?.sizeBytes === 0)
      throw damaged('lz4', 'data follows an empty block');
    if (sizeBytes > sizeBytesMax - used) throw tooLarge('lz4', sizeBytesMax);
    blocks.push({ from, end, sizeBytes, isStored, plain });
    used += sizeBytes;
  }
}

/**
 * Decodes a frame to the decoder's memory, behind the copy of `bytes` with which that begins.
 *
 * @returns The end of the result, or -1 if a block is damaged, would pass `limit`, or has data and follows an empty one.
 * @throws CompressionError
 */
export function decodeLz4With({ lz4, memory }: BlockDecoder, bytes: Buffer, limit: number): number {
  const frame = readHeader(bytes);
  let out = bytes.length;
  for (let at = frame.blocksAt, wasEmpty = false; out >= 0;) {
    const end = blockEnd(bytes, frame, at);
    if (end === 0) break;
    const from = at + 4;
    const start = out;
    if (!isStoredAt(bytes, at)) out = lz4(from, end, out, Math.min(limit, out + frame.blockSizeBytesMax));
    else out = end - from > limit - out ? -1 : out + bytes.copy(memory, out, from, end);
    if (wasEmpty && out > start) return -1;
    wasEmpty = out === start;
    at = nextBlockAt(frame, end);
  }
  return out;
}

/** Writes frames like Kafka's producer, at the only level of the native package. */
export function compressLz4(bytes: Buffer): Buffer {
  const parts: Buffer[] = [HEADER];
  for (let at = 0; at < bytes.length; at += BLOCK_SIZE_BYTES) {
    const plain = bytes.subarray(at, at + BLOCK_SIZE_BYTES);
    // The native package puts the decompressed size in front of the block.
    const block = blockCodec('lz4')?.compressSync(plain).subarray(4) ?? plain;
    const isStored = block.length >= plain.length;
    const word = Buffer.allocUnsafe(4);
    word.writeUInt32LE(isStored ? plain.length + STORED_BLOCK : block.length, 0);
    parts.push(word, isStored ? plain : block);
  }
  parts.push(Buffer.alloc(4));
  return Buffer.concat(parts);
}
