/**
 * Reads and writes record formats 0 and 1, those before Kafka 0.11. A message set is a sequence of messages:
 *
 *      0 int64  offset                        17 int8   attributes: codec, and in format 1 the timestamp type
 *      8 int32  length of what follows        18 int64  timestamp, only in format 1
 *     12 uint32 CRC-32 of all that follows       int32  length of the key, -1 for null; the key
 *     16 int8   magic                            int32  length of the value, -1 for null; the value
 *
 * A compressed message is a wrapper: its value is a compressed message set, and its offset that of the last inner
 * message. Inner offsets are absolute in format 0, and relative to the first message in format 1.
 */
import { buf as crc32 } from 'crc-32';
import {
  Attribute,
  copySteps,
  LOG_OVERHEAD_BYTES,
  readInt64,
  type Step,
  writeInt64,
} from '../../protocol/batch';

export type OldMagic = 0 | 1;

const CRC_AT = 12;
export const MAGIC_AT = 16;
const ATTRIBUTES_AT = 17;
const TIMESTAMP_AT = 18;

/** Bytes that are converted in one step. A message counts as larger than it is, for its fixed costs. */
export const STEP_SIZE_BYTES = 512 << 10;
export const MESSAGE_COST_BYTES = 256;

const keyLengthAt = (magic: number): number => (magic === 0 ? TIMESTAMP_AT : TIMESTAMP_AT + 8);

/** A negative length means null. */
export const messageSizeBytes = (magic: number, keyLength: number, valueLength: number): number =>
  keyLengthAt(magic) + 8 + Math.max(keyLength, 0) + Math.max(valueLength, 0);

export class CorruptMessageError extends Error {
  override readonly name = 'CorruptMessageError';
  readonly code = 'CORRUPT_MESSAGE';
}

/** Where the key and value of a message or record are. A negative length means null. */
export interface Contents {
  readonly bytes: Buffer;
  readonly keyAt: number;
  readonly keyLength: number;
  readonly valueAt: number;
  readonly valueLength: number;
}

/** Walks over a message set. The fields describe the current message. */
export class MessageCursor implements Contents {
  startAt = 0;
  endAt = 0;
  magic = 0;
  /** This field and those below are set by `read`. */
  codec = 0;
  isLogAppendTime = false;
  /** -1 in format 0. */
  timestamp = -1;
  keyAt = 0;
  keyLength = 0;
  valueAt = 0;
  valueLength = 0;

  constructor(readonly bytes: Buffer) {}

  get offset(): number {
    return readInt64(this.bytes, this.startAt);
  }

  get sizeBytes(): number {
    return this.endAt - this.startAt;
  }

  /**
   * Moves to the next message, which may also be a record batch. Returns false at the end, and before a message that
   * is cut off.
   *
   * @throws CorruptMessageError
   */
  next(): boolean {
    const { bytes, endAt: at } = this;
    if (bytes.length - at < LOG_OVERHEAD_BYTES) return false;
    const sizeBytes = LOG_OVERHEAD_BYTES + bytes.readInt32BE(at + 8);
    if (sizeBytes < messageSizeBytes(0, 0, 0))
      throw new CorruptMessageError(`a message cannot have a length of ${sizeBytes - LOG_OVERHEAD_BYTES}`);
    if (sizeBytes > bytes.length - at) return false;
    this.magic = bytes[at + MAGIC_AT]!;
    if (this.magic > 2) throw new CorruptMessageError(`unknown magic ${this.magic}`);
    this.startAt = at;
    this.endAt = at + sizeBytes;
    return true;
  }

  /**
   * Verifies the checksum of a message in format 0 or 1, and reads its fields.
   *
   * @throws CorruptMessageError
   */
  *read(): Generator<Step, void> {
    const { bytes, endAt, magic, startAt } = this;
    const crc = yield* crcSteps(bytes, startAt, endAt);
    if (crc !== bytes.readInt32BE(startAt + CRC_AT))
      throw new CorruptMessageError('the checksum of a message does not match');
    this.keyAt = startAt + keyLengthAt(magic) + 4;
    this.keyLength = this.#lengthBefore(this.keyAt);
    this.valueAt = this.keyAt + Math.max(this.keyLength, 0) + 4;
    this.valueLength = this.#lengthBefore(this.valueAt);
    const attributes = bytes[startAt + ATTRIBUTES_AT]!;
    this.codec = attributes & Attribute.compressionMask;
    this.isLogAppendTime = magic === 1 && (attributes & Attribute.logAppendTime) !== 0;
    this.timestamp = magic === 0 ? -1 : readInt64(bytes, startAt + TIMESTAMP_AT);
  }

  #lengthBefore(at: number): number {
    if (at <= this.endAt) {
      const length = this.bytes.readInt32BE(at - 4);
      if (length <= this.endAt - at) return Math.max(length, -1);
    }
    throw new CorruptMessageError('the length of a message does not match its contents');
  }
}

function* crcSteps(bytes: Buffer, startAt: number, endAt: number): Generator<Step, number> {
  let crc = 0;
  for (let at = startAt + MAGIC_AT; ; at += STEP_SIZE_BYTES) {
    crc = crc32(bytes.subarray(at, Math.min(endAt, at + STEP_SIZE_BYTES)), crc);
    if (at + STEP_SIZE_BYTES >= endAt) return crc;
    yield;
  }
}

/** Copies a key or value, and returns the position after it. The two ranges may overlap if `at` comes first. */
export function* copyField(
  into: Buffer,
  at: number,
  from: Buffer,
  fieldAt: number,
  length: number,
): Generator<Step, number> {
  if (length <= 0) return at;
  if (length <= STEP_SIZE_BYTES) from.copy(into, at, fieldAt, fieldAt + length);
  else yield* copySteps(into, at, from.subarray(fieldAt, fieldAt + length));
  return at + length;
}

export interface MessageHeader {
  readonly magic: OldMagic;
  readonly offset: number;
  readonly attributes: number;
  readonly timestamp: number;
}

/** Returns the position after the message. */
export function* writeMessage(
  into: Buffer,
  at: number,
  { attributes, magic, offset, timestamp }: MessageHeader,
  { bytes, keyAt, keyLength, valueAt, valueLength }: Contents,
): Generator<Step, number> {
  writeInt64(into, at, offset);
  into[at + MAGIC_AT] = magic;
  into[at + ATTRIBUTES_AT] = attributes;
  if (magic === 1) writeInt64(into, at + TIMESTAMP_AT, timestamp);
  let end = into.writeInt32BE(Math.max(keyLength, -1), at + keyLengthAt(magic));
  end = yield* copyField(into, end, bytes, keyAt, keyLength);
  end = into.writeInt32BE(Math.max(valueLength, -1), end);
  end = yield* copyField(into, end, bytes, valueAt, valueLength);
  into.writeInt32BE(end - at - LOG_OVERHEAD_BYTES, at + 8);
  into.writeInt32BE(yield* crcSteps(into, at, end), at + CRC_AT);
  return end;
}
