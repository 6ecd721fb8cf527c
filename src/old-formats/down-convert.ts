/**
 * Converts stored batches into a message set for a Fetch response, by the rules of Kafka 3.9: control batches and
 * headers are left out, a compressed batch becomes a wrapper with the same codec, and zstd cannot be converted.
 */
import {
  Attribute,
  batchPositions,
  type Codecs,
  CompressionCode,
  compressionOf,
  compressSteps,
  decompressPayloadSteps,
  HEADER_SIZE_BYTES,
  isControl,
  isLogAppendTime,
  nextOffsetOf,
  RecordCursor,
  recordCountOf,
  type Step,
  sizeBytesOf,
  stampLz4Header,
} from '../../protocol/batch';
import {
  MESSAGE_COST_BYTES,
  MessageCursor,
  messageSizeBytes,
  type OldMagic,
  STEP_SIZE_BYTES,
  writeMessage,
} from './message-set';

/**
 * A larger batch is converted in runs of records of about this size, each like a batch of its own. Messages can be
 * five times as large as their records.
 */
const RUN_SIZE_BYTES = 1 << 20;

export interface DownConversion {
  readonly magic: OldMagic;
  /** Earlier records are left out, except from a compressed batch of ordinary size. */
  readonly offset: number;
  /** Only whole messages within this size are returned. */
  readonly sizeBytesMax: number;
  /**
   * False: the first batch is returned whatever its size. True: if its first message exceeds the size, that is cut
   * off, which tells the client to raise its limit.
   */
  readonly isLimitHard: boolean;
  readonly decompressedSizeBytesMax: number;
}

export interface DownConverted {
  /** In new memory. */
  readonly buffers: Buffer[];
  sizeBytes: number;
  /** The records that were converted. A few of them may not have fitted. */
  recordCount: number;
  /** If there are no buffers: the offset at which the next record for this client may be. */
  nextOffset: number;
  /** The conversion ended before a batch with zstd. */
  isAtZstd: boolean;
}

/**
 * @param stored  Whole batches; borrowed.
 * @throws CompressionError, RecordFormatError  Only for the first batch with messages: a later one ends the result.
 */
export function* downConvert(
  stored: readonly Buffer[],
  conversion: DownConversion,
  codecs: Codecs | null,
): Generator<Step, DownConverted> {
  const nextOffset = conversion.offset;
  const result: DownConverted = { buffers: [], sizeBytes: 0, recordCount: 0, nextOffset, isAtZstd: false };
  const writer = new RunWriter(conversion, codecs);
  try {
    for (const buffer of stored) {
      for (const at of batchPositions(buffer)) {
        const batch = buffer.subarray(at, at + sizeBytesOf(buffer, at));
        if (!isControl(batch, 0) && recordCountOf(batch, 0) > 0) {
          result.isAtZstd = compressionOf(batch, 0) === CompressionCode.zstd;
          if (result.isAtZstd) return result;
          yield* writer.open(batch);
          for (let run = yield* writer.next(); run !== null; run = yield* writer.next())
            if (!maybeAdd(result, run, conversion)) return result;
        }
        result.nextOffset = nextOffsetOf(batch, 0);
        if (writer.isStepOver(0)) yield;
      }
    }
  } catch (error) {
    if (result.sizeBytes === 0) throw error;
  }
  return result;
}

interface Run {
  readonly messages: Buffer;
  readonly recordCount: number;
}

/** Adds the messages that fit, and returns whether those were all. */
function maybeAdd(result: DownConverted, run: Run, { isLimitHard, sizeBytesMax }: DownConversion): boolean {
  const isFirst = result.sizeBytes === 0;
  const roomBytes = Math.max(0, sizeBytesMax - result.sizeBytes);
  let { messages } = run;
  if (messages.length > roomBytes && (isLimitHard || !isFirst)) {
    const fitting = new MessageCursor(messages.subarray(0, roomBytes));
    while (fitting.next());
    messages = Buffer.from(messages.subarray(0, isFirst && fitting.endAt === 0 ? roomBytes : fitting.endAt));
  }
  if (messages.length === 0) return false;
  result.buffers.push(messages);
  result.sizeBytes += messages.length;
  result.recordCount += run.recordCount;
  return messages === run.messages;
}

/** Turns the records of one batch after the other into messages. */
class RunWriter {
  /** Runs ahead of `#cursor`, to find the size of a run. */
  readonly #scout = new RecordCursor();
  readonly #cursor = new RecordCursor();
  #codec: CompressionCode = CompressionCode.none;
  #attributes = 0;
  #firstOffset = 0;
  #spentBytes = 0;

  constructor(
    private readonly conversion: DownConversion,
    private readonly codecs: Codecs | null,
  ) {}

  isStepOver(sizeBytes: number): boolean {
    this.#spentBytes += sizeBytes + MESSAGE_COST_BYTES;
    if (this.#spentBytes < STEP_SIZE_BYTES) return false;
    this.#spentBytes = 0;
    return true;
  }

  *open(batch: Buffer): Generator<Step, void> {
    const { decompressedSizeBytesMax, magic, offset } = this.conversion;
    this.#codec = compressionOf(batch, 0) as CompressionCode;
    this.#attributes = magic === 1 && isLogAppendTime(batch, 0) ? Attribute.logAppendTime : 0;
    const payload = batch.subarray(HEADER_SIZE_BYTES);
    const plain =
      this.#codec === CompressionCode.none
        ? null
        : yield* decompressPayloadSteps(this.#codec, payload, decompressedSizeBytesMax, this.codecs);
    // Only a batch that is one run can keep its earlier records: the client must get beyond them.
    this.#firstOffset = plain !== null && plain.length <= RUN_SIZE_BYTES ? 0 : offset;
    this.#scout.openPlain(batch, 0, plain, Number.POSITIVE_INFINITY);
    this.#cursor.openPlain(batch, 0, plain, Number.POSITIVE_INFINITY);
  }

  /** null after the last run of the batch. */
  *next(): Generator<Step, Run | null> {
    const { magic } = this.conversion;
    const { lastOffset, recordCount, sizeBytes } = yield* this.#measure();
    // Compaction may have removed the end of a batch. A client would get the rest again and again.
    if (lastOffset < this.conversion.offset) return null;
    const cursor = this.#cursor;
    const messages = Buffer.allocUnsafe(sizeBytes);
    const attributes = this.#attributes;
    const isRelative = magic === 1 && this.#codec !== CompressionCode.none;
    let baseOffset = 0;
    let maxTimestamp = -1;
    for (let at = 0; at < sizeBytes && cursor.next();) {
      if (this.isStepOver(cursor.endAt - cursor.startAt)) yield;
      const { offset, timestamp } = cursor;
      if (offset < this.#firstOffset) continue;
      if (at === 0 && isRelative) baseOffset = offset;
      maxTimestamp = Math.max(maxTimestamp, timestamp);
      at = yield* writeMessage(
        messages,
        at,
        { magic, offset: offset - baseOffset, attributes, timestamp },
        cursor,
      );
    }
    if (this.#codec === CompressionCode.none) return { messages, recordCount };
    return { messages: yield* this.#wrap(messages, cursor.offset, maxTimestamp), recordCount };
  }

  *#measure(): Generator<Step, { lastOffset: number; recordCount: number; sizeBytes: number }> {
    const scout = this.#scout;
    const run = { lastOffset: -1, recordCount: 0, sizeBytes: 0 };
    for (let readBytes = 0; readBytes < RUN_SIZE_BYTES && scout.next();) {
      if (this.isStepOver(0)) yield;
      if (scout.offset < this.#firstOffset) continue;
      readBytes += scout.endAt - scout.startAt;
      run.lastOffset = scout.offset;
      run.recordCount++;
      run.sizeBytes += messageSizeBytes(this.conversion.magic, scout.keyLength, scout.valueLength);
    }
    return run;
  }

  *#wrap(messages: Buffer, offset: number, timestamp: number): Generator<Step, Buffer> {
    const { magic } = this.conversion;
    const bytes = yield* compressSteps(this.#codec, messages, this.codecs);
    if (this.#codec === CompressionCode.lz4 && magic === 0) stampLz4Header(bytes, true);
    const wrapper = Buffer.allocUnsafe(messageSizeBytes(magic, -1, bytes.length));
    const header = { magic, offset, attributes: this.#attributes | this.#codec, timestamp };
    yield* writeMessage(wrapper, 0, header, {
      bytes,
      keyAt: 0,
      keyLength: -1,
      valueAt: 0,
      valueLength: bytes.length,
    });
    return wrapper;
  }
}
