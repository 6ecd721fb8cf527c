/**
 * Reads and writes the header of a record batch (magic 2) in place: `at` is the position of the batch in
 * `buffer`. The getters check nothing: the caller has made sure that the buffer holds HEADER_SIZE_BYTES bytes
 * from there on.
 *
 *      0 int64  base offset                    35 int64  max timestamp
 *      8 int32  length of what follows         43 int64  producer id
 *     12 int32  partition leader epoch         51 int16  producer epoch
 *     16 int8   magic                          53 int32  base sequence
 *     17 uint32 CRC-32C of all that follows    57 int32  number of records
 *     21 int16  attributes                     61        records, compressed as a whole
 *     23 int32  last offset delta
 *     27 int64  base timestamp
 *
 * 64-bit fields are read as numbers, which are inexact beyond 2^53. The broker assigns no larger ones.
 */
import { crc32c } from './crc32c';

export const HEADER_SIZE_BYTES = 61;
/** Size of base offset and length, which say where the batch ends. */
export const LOG_OVERHEAD_BYTES = 12;

export const Attribute = {
  compressionMask: 0x07,
  logAppendTime: 0x08,
  transactional: 0x10,
  control: 0x20,
  deleteHorizon: 0x40,
} as const;

const CRC_AT = 17;
/** Where the bytes that the checksum covers begin. */
export const CRC_FROM = 21;
const TWO_POW_32 = 4294967296;

// Buffer's methods validate their arguments in several calls, and a Produce request makes dozens of reads. So these
// functions call them only to throw their RangeError.

function readInt16(buffer: Buffer, at: number): number {
  if (!(at >= 0 && at + 2 <= buffer.length)) return buffer.readInt16BE(at);
  return ((buffer[at]! << 24) | (buffer[at + 1]! << 16)) >> 16;
}

export function readInt32(buffer: Buffer, at: number): number {
  if (!(at >= 0 && at + 4 <= buffer.length)) return buffer.readInt32BE(at);
  return (buffer[at]! << 24) | (buffer[at + 1]! << 16) | (buffer[at + 2]! << 8) | buffer[at + 3]!;
}

function writeInt16(buffer: Buffer, at: number, value: number): void {
  if ((value << 16) >> 16 !== value || !(at >= 0 && at + 2 <= buffer.length)) {
    buffer.writeInt16BE(value, at);
    return;
  }
  buffer[at] = value >> 8;
  buffer[at + 1] = value;
}

export function writeInt32(buffer: Buffer, at: number, value: number): void {
  if ((value | 0) !== value || !(at >= 0 && at + 4 <= buffer.length)) {
    buffer.writeInt32BE(value, at);
    return;
  }
  buffer[at] = value >> 24;
  buffer[at + 1] = value >> 16;
  buffer[at + 2] = value >> 8;
  buffer[at + 3] = value;
}

/** Two 32-bit halves take a quarter of the time that reading and converting a BigInt takes. */
export function readInt64(buffer: Buffer, at: number): number {
  if (!(at >= 0 && at + 8 <= buffer.length)) return Number(buffer.readBigInt64BE(at));
  const high = (buffer[at]! << 24) | (buffer[at + 1]! << 16) | (buffer[at + 2]! << 8) | buffer[at + 3]!;
  const low = (buffer[at + 4]! << 24) | (buffer[at + 5]! << 16) | (buffer[at + 6]! << 8) | buffer[at + 7]!;
  return high * TWO_POW_32 + (low >>> 0);
}

/** `value` must be a whole number. Beyond 63 bits the nearest int64 is written. */
export function writeInt64(buffer: Buffer, at: number, value: number): void {
  const high = Math.floor(value / TWO_POW_32);
  if (high > 0x7fff_ffff || high < -0x8000_0000) {
    buffer.writeInt32BE(high > 0 ? 0x7fff_ffff : -0x8000_0000, at);
    buffer.writeUInt32BE(high > 0 ? 0xffff_ffff : 0, at + 4);
    return;
  }
  if (!(at >= 0 && at + 8 <= buffer.length)) {
    buffer.writeBigInt64BE(BigInt(value), at);
    return;
  }
  for (let byte = 0, shift = 24; byte < 4; byte++, shift -= 8) {
    buffer[at + byte] = high >> shift;
    buffer[at + 4 + byte] = value >> shift;
  }
}

export const baseOffsetOf = (buffer: Buffer, at: number): number => readInt64(buffer, at);
/** Size of the whole batch, with its first twelve bytes. */
export const sizeBytesOf = (buffer: Buffer, at: number): number =>
  LOG_OVERHEAD_BYTES + readInt32(buffer, at + 8);
export const leaderEpochOf = (buffer: Buffer, at: number): number => readInt32(buffer, at + 12);
export const magicOf = (buffer: Buffer, at: number): number =>
  ((buffer[at + 16] ?? buffer.readInt8(at + 16)) << 24) >> 24;
export const crcOf = (buffer: Buffer, at: number): number => readInt32(buffer, at + CRC_AT) >>> 0;
export const attributesOf = (buffer: Buffer, at: number): number => readInt16(buffer, at + 21);
export const lastOffsetDeltaOf = (buffer: Buffer, at: number): number => readInt32(buffer, at + 23);
/** If `hasDeleteHorizon`, this field holds the delete horizon. */
export const baseTimestampOf = (buffer: Buffer, at: number): number => readInt64(buffer, at + 27);
export const maxTimestampOf = (buffer: Buffer, at: number): number => readInt64(buffer, at + 35);
/** -1: the producer is not idempotent. */
export const producerIdOf = (buffer: Buffer, at: number): number => readInt64(buffer, at + 43);
export const producerEpochOf = (buffer: Buffer, at: number): number => readInt16(buffer, at + 51);
/** -1: none. */
export const baseSequenceOf = (buffer: Buffer, at: number): number => readInt32(buffer, at + 53);
export const recordCountOf = (buffer: Buffer, at: number): number => readInt32(buffer, at + 57);

/** The fields that the checksum covers, and the checksum. */
export interface BatchHeader {
  readonly crc: number;
  readonly attributes: number;
  readonly lastOffsetDelta: number;
  readonly baseTimestamp: number;
  readonly maxTimestamp: number;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly recordCount: number;
}

/** Headers are copied here to be read: a `DataView` of each buffer would cost more. */
const scratch = new Uint8Array(HEADER_SIZE_BYTES);
const view = new DataView(scratch.buffer);

/** For callers that need most fields, or some of them repeatedly. */
export function headerOf(buffer: Buffer, at: number): BatchHeader {
  if (!(at >= 0 && at + HEADER_SIZE_BYTES <= buffer.length)) throw new RangeError(`no batch header at ${at}`);
  for (let byte = CRC_AT; byte < HEADER_SIZE_BYTES; byte++) scratch[byte] = buffer[at + byte]!;
  return {
    crc: view.getUint32(CRC_AT),
    attributes: view.getInt16(21),
    lastOffsetDelta: view.getInt32(23),
    baseTimestamp: view.getInt32(27) * TWO_POW_32 + view.getUint32(31),
    maxTimestamp: view.getInt32(35) * TWO_POW_32 + view.getUint32(39),
    producerId: view.getInt32(43) * TWO_POW_32 + view.getUint32(47),
    producerEpoch: view.getInt16(51),
    baseSequence: view.getInt32(53),
    recordCount: view.getInt32(57),
  };
}

/** The offset after the last one of the batch. */
export const nextOffsetOf = (buffer: Buffer, at: number): number =>
  baseOffsetOf(buffer, at) + lastOffsetDeltaOf(buffer, at) + 1;

/** 0 to 7; above 4 there is no such codec. */
export const compressionOf = (buffer: Buffer, at: number): number =>
  attributesOf(buffer, at) & Attribute.compressionMask;
export const isLogAppendTime = (buffer: Buffer, at: number): boolean =>
  (attributesOf(buffer, at) & Attribute.logAppendTime) !== 0;
export const isTransactional = (buffer: Buffer, at: number): boolean =>
  (attributesOf(buffer, at) & Attribute.transactional) !== 0;
export const isControl = (buffer: Buffer, at: number): boolean =>
  (attributesOf(buffer, at) & Attribute.control) !== 0;
export const hasDeleteHorizon = (buffer: Buffer, at: number): boolean =>
  (attributesOf(buffer, at) & Attribute.deleteHorizon) !== 0;

/** Sequence of the last record, -1 without a base sequence. Sequences wrap from 2^31 - 1 to 0. */
export function lastSequenceOf(buffer: Buffer, at: number): number {
  const base = baseSequenceOf(buffer, at);
  return base < 0 ? -1 : (base + lastOffsetDeltaOf(buffer, at)) % 0x8000_0000;
}

/** The checksum does not cover this field, so it stays valid. */
export const setBaseOffset = (buffer: Buffer, at: number, offset: number): void =>
  writeInt64(buffer, at, offset);
/** The checksum does not cover this field, so it stays valid. */
export const setLeaderEpoch = (buffer: Buffer, at: number, epoch: number): void =>
  writeInt32(buffer, at + 12, epoch);
// The checksum covers the fields below: call `stampCrc` after setting them.
export const setAttributes = (buffer: Buffer, at: number, attributes: number): void => {
  writeInt16(buffer, at + 21, attributes);
};
export const setMaxTimestamp = (buffer: Buffer, at: number, timestamp: number): void =>
  writeInt64(buffer, at + 35, timestamp);
export const setProducer = (
  buffer: Buffer,
  at: number,
  producerId: number,
  producerEpoch: number,
  baseSequence: number,
): void => {
  writeInt64(buffer, at + 43, producerId);
  writeInt16(buffer, at + 51, producerEpoch);
  writeInt32(buffer, at + 53, baseSequence);
};

/** Sets the two fields that the leader assigns. The checksum stays valid. */
export function stampBatch(buffer: Buffer, at: number, baseOffset: number, leaderEpoch: number): void {
  writeInt64(buffer, at, baseOffset);
  writeInt32(buffer, at + 12, leaderEpoch);
}

export const computeCrc = (buffer: Buffer, at: number): number =>
  crc32c(buffer, at + CRC_FROM, at + sizeBytesOf(buffer, at));

export const stampCrc = (buffer: Buffer, at: number): void => {
  writeInt32(buffer, at + CRC_AT, computeCrc(buffer, at) | 0);
};

/** The buffer must hold the whole batch. */
export const isCrcValid = (buffer: Buffer, at: number): boolean =>
  crcOf(buffer, at) === computeCrc(buffer, at);

/**
 * Returns where the batch at `at` ends, or -1 if there is no whole batch of magic 2: it is cut off at `end`,
 * or has an impossible length or another magic.
 */
export function batchEnd(buffer: Buffer, at: number, end: number = buffer.length): number {
  if (end - at < HEADER_SIZE_BYTES) return -1;
  const sizeBytes = sizeBytesOf(buffer, at);
  if (sizeBytes < HEADER_SIZE_BYTES || sizeBytes > end - at || magicOf(buffer, at) !== 2) return -1;
  return at + sizeBytes;
}

/** Positions of the whole batches of a buffer, in order. A batch that is cut off at the end is left out. */
export function* batchPositions(buffer: Buffer): Generator<number> {
  let at = 0;
  for (let next = batchEnd(buffer, at); next > 0; next = batchEnd(buffer, at)) {
    yield at;
    at = next;
  }
}
