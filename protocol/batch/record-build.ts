/** Builds record batches: of new records, of the records of another batch, and for transaction markers. */
import { assert } from '../../src/base/assert';
import {
  Attribute,
  baseOffsetOf,
  compressionOf,
  HEADER_SIZE_BYTES,
  isControl,
  isLogAppendTime,
  isTransactional,
  LOG_OVERHEAD_BYTES,
  lastOffsetDeltaOf,
  leaderEpochOf,
  maxTimestampOf,
  recordCountOf,
  setAttributes,
  setProducer,
  stampCrc,
  writeInt32,
  writeInt64,
} from './batch';
import { compressSteps, copySteps, type Step } from './codec-steps';
import type { Codecs } from './codecs';
import { CompressionCode, compress } from './compression/compression';
import { sizeOfVarint, sizeOfVarlong, VarintReader, writeVarint, writeVarlong } from './record-varint';
import { RecordCursor } from './records';

/** Bytes that are copied and records that are read in one step. */
const STEP_SIZE_BYTES = 256 << 10;
const RECORDS_PER_STEP = 4096;
/** Where the header holds producer id, epoch and base sequence. */
const PRODUCER_AT = 43;
const PRODUCER_SIZE_BYTES = 14;

export interface NewHeader {
  readonly key: string;
  readonly value: Buffer | null;
}

export interface NewRecord {
  /** Unix milliseconds; -1 for none. */
  readonly timestamp: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers?: readonly NewHeader[];
  /** Default: the position in the list. Batches with gaps, like compacted ones, need it. */
  readonly offsetDelta?: number;
}

/** The header fields that do not follow from the records. */
export interface BatchShape {
  readonly baseOffset?: number;
  readonly leaderEpoch?: number;
  readonly compression?: CompressionCode;
  /** Null or undefined: the default of the codec. */
  readonly compressionLevel?: number | null;
  /** If given, all records get this timestamp. */
  readonly logAppendTimeMs?: number;
  readonly producerId?: number;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
  readonly isTransactional?: boolean;
  readonly isControl?: boolean;
  /** When compaction may remove markers and tombstones. If given, timestamps are relative to it. */
  readonly deleteHorizonMs?: number;
  /** Needed if the batch ends with a gap or has no records. */
  readonly lastOffsetDelta?: number;
}

export interface NewBatch extends BatchShape {
  readonly records: readonly NewRecord[];
}

const sizeOfBytes = (bytes: Buffer | null): number =>
  bytes === null ? 1 : sizeOfVarint(bytes.length) + bytes.length;

function writeBytes(into: Buffer, at: number, bytes: Buffer | null): number {
  if (bytes === null) return writeVarint(into, at, -1);
  const position = writeVarint(into, at, bytes.length);
  into.set(bytes, position);
  return position + bytes.length;
}

function bodySizeOf(record: NewRecord, timestampDelta: number, offsetDelta: number): number {
  const headers = record.headers ?? [];
  let size = 1 + sizeOfVarlong(timestampDelta) + sizeOfVarint(offsetDelta);
  size += sizeOfBytes(record.key) + sizeOfBytes(record.value) + sizeOfVarint(headers.length);
  for (const header of headers) {
    const keySize = Buffer.byteLength(header.key);
    size += sizeOfVarint(keySize) + keySize + sizeOfBytes(header.value);
  }
  return size;
}

function writeRecord(
  into: Buffer,
  at: number,
  record: NewRecord,
  bodySize: number,
  timestampDelta: number,
  offsetDelta: number,
): number {
  let position = writeVarint(into, at, bodySize);
  into[position++] = 0;
  position = writeVarlong(into, position, timestampDelta);
  position = writeVarint(into, position, offsetDelta);
  position = writeBytes(into, position, record.key);
  position = writeBytes(into, position, record.value);
  const headers = record.headers ?? [];
  position = writeVarint(into, position, headers.length);
  for (const header of headers) {
    position = writeBytes(into, position, Buffer.from(header.key));
    position = writeBytes(into, position, header.value);
  }
  return position;
}

export interface Summary {
  readonly baseTimestamp: number;
  readonly maxTimestamp: number;
  readonly lastOffsetDelta: number;
  readonly recordCount: number;
}

/** Writes all fields but the checksum. */
export function writeHeader(batch: Buffer, shape: BatchShape, summary: Summary): void {
  let attributes: number = shape.compression ?? CompressionCode.none;
  if (shape.logAppendTimeMs !== undefined) attributes |= Attribute.logAppendTime;
  if (shape.isTransactional === true) attributes |= Attribute.transactional;
  if (shape.isControl === true) attributes |= Attribute.control;
  if (shape.deleteHorizonMs !== undefined) attributes |= Attribute.deleteHorizon;
  writeInt64(batch, 0, shape.baseOffset ?? 0);
  writeInt32(batch, 8, batch.length - LOG_OVERHEAD_BYTES);
  writeInt32(batch, 12, shape.leaderEpoch ?? -1);
  batch[16] = 2;
  setAttributes(batch, 0, attributes);
  writeInt32(batch, 23, summary.lastOffsetDelta);
  writeInt64(batch, 27, summary.baseTimestamp);
  writeInt64(batch, 35, shape.logAppendTimeMs ?? summary.maxTimestamp);
  setProducer(batch, 0, shape.producerId ?? -1, shape.producerEpoch ?? -1, shape.baseSequence ?? -1);
  writeInt32(batch, 57, summary.recordCount);
}

/**
 * Makes a batch of the records that `plain` holds from HEADER_SIZE_BYTES on, and compresses them if `shape`
 * asks for it. The caller adds the checksum.
 */
function finish(plain: Buffer, shape: BatchShape, summary: Summary): Buffer {
  const code = shape.compression ?? CompressionCode.none;
  let batch = plain;
  if (code !== CompressionCode.none) {
    const payload = compress(code, shape.compressionLevel ?? null, plain.subarray(HEADER_SIZE_BYTES));
    batch = Buffer.allocUnsafe(HEADER_SIZE_BYTES + payload.length);
    payload.copy(batch, HEADER_SIZE_BYTES);
  }
  writeHeader(batch, shape, summary);
  return batch;
}

/** Builds a record batch in new memory. */
export function buildBatch(input: NewBatch): Buffer {
  const { records } = input;
  const baseTimestamp = input.deleteHorizonMs ?? records[0]?.timestamp ?? -1;
  let sizeBytes = HEADER_SIZE_BYTES;
  let maxTimestamp = -1;
  let lastOffsetDelta = -1;
  const bodySizes: number[] = [];
  for (let index = 0; index < records.length; index++) {
    const record = records[index]!;
    const offsetDelta = record.offsetDelta ?? index;
    assert(offsetDelta > lastOffsetDelta);
    lastOffsetDelta = offsetDelta;
    if (record.timestamp > maxTimestamp) maxTimestamp = record.timestamp;
    const bodySize = bodySizeOf(record, record.timestamp - baseTimestamp, offsetDelta);
    bodySizes.push(bodySize);
    sizeBytes += sizeOfVarint(bodySize) + bodySize;
  }
  const plain = Buffer.allocUnsafe(sizeBytes);
  let at = HEADER_SIZE_BYTES;
  for (let index = 0; index < records.length; index++) {
    const record = records[index]!;
    const timestampDelta = record.timestamp - baseTimestamp;
    at = writeRecord(plain, at, record, bodySizes[index]!, timestampDelta, record.offsetDelta ?? index);
  }
  assert(at === sizeBytes);
  lastOffsetDelta = input.lastOffsetDelta ?? lastOffsetDelta;
  const summary = { baseTimestamp, maxTimestamp, lastOffsetDelta, recordCount: records.length };
  const batch = finish(plain, input, summary);
  stampCrc(batch, 0);
  return batch;
}

/** Copies a field with the shortest encoding of its length. Any negative length means null and becomes -1. */
function copyField(into: Buffer, at: number, from: Buffer, fieldAt: number, length: number): number {
  if (length < 0) return writeVarint(into, at, -1);
  const position = writeVarint(into, at, length);
  return position + from.copy(into, position, fieldAt, fieldAt + length);
}

const sizeOfField = (length: number): number => (length < 0 ? 1 : sizeOfVarint(length) + length);

/** Size of the bytes that `copyTail` writes. */
function tailSizeOf(cursor: RecordCursor, reader: VarintReader): number {
  let size = sizeOfField(cursor.keyLength) + sizeOfField(cursor.valueLength);
  size += sizeOfVarint(cursor.headerCount);
  reader.bytes = cursor.bytes;
  reader.at = cursor.headersAt;
  for (let left = cursor.headerCount * 2; left > 0; left--) {
    const length = reader.int32();
    size += sizeOfField(length);
    if (length > 0) reader.at += length;
  }
  return size;
}

/**
 * Copies key, value and headers of the current record. All lengths get the shortest encoding.
 *
 * @param withValue  False: leaves the bytes of the value for the caller to copy.
 */
function copyTail(
  into: Buffer,
  at: number,
  cursor: RecordCursor,
  reader: VarintReader,
  withValue = true,
): number {
  const { bytes } = cursor;
  let position = copyField(into, at, bytes, cursor.keyAt, cursor.keyLength);
  position = withValue
    ? copyField(into, position, bytes, cursor.valueAt, cursor.valueLength)
    : writeVarint(into, position, cursor.valueLength) + cursor.valueLength;
  position = writeVarint(into, position, cursor.headerCount);
  reader.bytes = bytes;
  reader.at = cursor.headersAt;
  for (let left = cursor.headerCount * 2; left > 0; left--) {
    const length = reader.int32();
    position = copyField(into, position, bytes, reader.at, length);
    if (length > 0) reader.at += length;
  }
  return position;
}

/**
 * Builds a batch with the records of `source` in another compression, because the `compression.type` of the
 * topic asks for it. As Kafka does, it numbers the offsets without gaps, makes timestamps relative to the
 * first record and uses the shortest encodings. The bytes of the producer fields are kept.
 *
 * @param cursor  Opened on `source`, before its first record. There is at least one, and all are valid.
 */
export function rebuildBatch(cursor: RecordCursor, source: Buffer, shape: BatchShape): Buffer {
  const recordCount = recordCountOf(source, 0);
  // A record can grow by its two deltas only.
  const plain = Buffer.allocUnsafe(HEADER_SIZE_BYTES + cursor.remainingSizeBytes + recordCount * 20);
  const reader = new VarintReader();
  let at = HEADER_SIZE_BYTES;
  let baseTimestamp = -1;
  let maxTimestamp = -1;
  for (let index = 0; index < recordCount; index++) {
    assert(cursor.next());
    if (index === 0) baseTimestamp = cursor.timestamp;
    if (cursor.timestamp > maxTimestamp) maxTimestamp = cursor.timestamp;
    const timestampDelta = cursor.timestamp - baseTimestamp;
    const sizes = sizeOfVarlong(timestampDelta) + sizeOfVarint(index);
    at = writeVarint(plain, at, 1 + sizes + tailSizeOf(cursor, reader));
    plain[at++] = 0;
    at = writeVarlong(plain, at, timestampDelta);
    at = writeVarint(plain, at, index);
    at = copyTail(plain, at, cursor, reader);
  }
  const summary = { baseTimestamp, maxTimestamp, lastOffsetDelta: recordCount - 1, recordCount };
  const batch = finish(plain.subarray(0, at), shape, summary);
  return withProducerOf(source, batch);
}

/**
 * Builds a batch with some of the records of `source`, for compaction. Records keep their offsets and
 * timestamps, and the batch its range of offsets, codec and producer. The codec uses its default level, and
 * encodings are the shortest.
 *
 * @param cursor  Opened on `source`, before its first record. It is closed at the end.
 * @param isKept  One byte per record.
 * @param deleteHorizonMs  Negative: none. Timestamps are relative to it.
 */
export function* thinBatch(
  cursor: RecordCursor,
  source: Buffer,
  isKept: Uint8Array,
  deleteHorizonMs: number,
  codecs: Codecs | null,
): Generator<Step, Buffer> {
  const recordCount = recordCountOf(source, 0);
  const plain = Buffer.allocUnsafe(HEADER_SIZE_BYTES + cursor.remainingSizeBytes + recordCount * 20);
  const reader = new VarintReader();
  let at = HEADER_SIZE_BYTES;
  let baseTimestamp = deleteHorizonMs < 0 ? null : deleteHorizonMs;
  let maxTimestamp = -1;
  let keptCount = 0;
  let stepEnd = at + STEP_SIZE_BYTES;
  for (let index = 0; index < recordCount; index++) {
    assert(cursor.next());
    if (at >= stepEnd || index % RECORDS_PER_STEP === RECORDS_PER_STEP - 1) {
      stepEnd = at + STEP_SIZE_BYTES;
      yield;
    }
    if (isKept[index] === 0) continue;
    keptCount++;
    baseTimestamp ??= cursor.timestamp;
    if (cursor.timestamp > maxTimestamp) maxTimestamp = cursor.timestamp;
    const timestampDelta = cursor.timestamp - baseTimestamp;
    const sizes = sizeOfVarlong(timestampDelta) + sizeOfVarint(cursor.offsetDelta);
    at = writeVarint(plain, at, 1 + sizes + tailSizeOf(cursor, reader));
    plain[at++] = 0;
    at = writeVarlong(plain, at, timestampDelta);
    at = writeVarint(plain, at, cursor.offsetDelta);
    const { keyLength, valueAt, valueLength } = cursor;
    const isLarge = valueLength > STEP_SIZE_BYTES;
    if (isLarge) {
      const value = cursor.bytes.subarray(valueAt, valueAt + valueLength);
      yield* copySteps(plain, at + sizeOfField(keyLength) + sizeOfVarint(valueLength), value);
    }
    at = copyTail(plain, at, cursor, reader, !isLarge);
  }
  cursor.close();
  const shape = {
    ...shapeOf(source),
    compression: compressionOf(source, 0) as CompressionCode,
    ...(deleteHorizonMs < 0 ? {} : { deleteHorizonMs }),
  };
  const lastOffsetDelta = lastOffsetDeltaOf(source, 0);
  const summary = {
    baseTimestamp: baseTimestamp ?? -1,
    maxTimestamp,
    lastOffsetDelta,
    recordCount: keptCount,
  };
  const payload = yield* compressSteps(shape.compression, plain.subarray(HEADER_SIZE_BYTES, at), codecs);
  const isPlain = shape.compression === CompressionCode.none;
  const batch = isPlain ? plain.subarray(0, at) : Buffer.allocUnsafe(HEADER_SIZE_BYTES + payload.length);
  if (!isPlain) yield* copySteps(batch, HEADER_SIZE_BYTES, payload);
  writeHeader(batch, shape, summary);
  return withProducerOf(source, batch);
}

/** Builds a batch without records, with the range of offsets, producer and largest timestamp of `source`. */
export function emptyBatch(source: Buffer): Buffer {
  const batch = Buffer.allocUnsafe(HEADER_SIZE_BYTES);
  const lastOffsetDelta = lastOffsetDeltaOf(source, 0);
  const summary = {
    baseTimestamp: -1,
    maxTimestamp: maxTimestampOf(source, 0),
    lastOffsetDelta,
    recordCount: 0,
  };
  writeHeader(batch, shapeOf(source), summary);
  return withProducerOf(source, batch);
}

function shapeOf(source: Buffer): BatchShape {
  return {
    baseOffset: baseOffsetOf(source, 0),
    leaderEpoch: leaderEpochOf(source, 0),
    isTransactional: isTransactional(source, 0),
    isControl: isControl(source, 0),
    ...(isLogAppendTime(source, 0) ? { logAppendTimeMs: maxTimestampOf(source, 0) } : {}),
  };
}

/** Adds producer and checksum. The producer is copied as bytes: a number cannot hold every 64-bit id. */
function withProducerOf(source: Buffer, batch: Buffer): Buffer {
  source.copy(batch, PRODUCER_AT, PRODUCER_AT, PRODUCER_AT + PRODUCER_SIZE_BYTES);
  stampCrc(batch, 0);
  return batch;
}

export interface EndMarker {
  readonly isCommit: boolean;
  readonly coordinatorEpoch: number;
}

export interface NewEndMarker extends EndMarker {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly timestampMs: number;
  readonly baseOffset?: number;
  readonly leaderEpoch?: number;
}

/**
 * Builds the control batch that ends a transaction in one partition. The key of its record is version and
 * type, the value is version and coordinator epoch.
 */
export function buildEndMarker(marker: NewEndMarker): Buffer {
  const key = Buffer.alloc(4);
  key.writeInt16BE(marker.isCommit ? 1 : 0, 2);
  const value = Buffer.alloc(6);
  value.writeInt32BE(marker.coordinatorEpoch, 2);
  return buildBatch({
    ...marker,
    isTransactional: true,
    isControl: true,
    records: [{ timestamp: marker.timestampMs, key, value }],
  });
}

/** Reads how a transaction ended; null if the batch holds no such marker. */
export function readEndMarker(batch: Buffer, at: number): EndMarker | null {
  if (!isControl(batch, at)) return null;
  const cursor = new RecordCursor();
  cursor.open(batch, at, 1024);
  // Compaction leaves control batches without records.
  if (!cursor.next() || cursor.keyLength < 4 || cursor.valueLength < 6) return null;
  const type = cursor.bytes.readInt16BE(cursor.keyAt + 2);
  if (type !== 0 && type !== 1) return null;
  return { isCommit: type === 1, coordinatorEpoch: cursor.bytes.readInt32BE(cursor.valueAt + 2) };
}
