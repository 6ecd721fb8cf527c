/**
 * Prepares batches of another cluster for a log here. Our logs have no holes outside compacted segments, so an empty
 * batch stands for the offsets that the source has compacted or deleted. Kafka's cleaner leaves such batches too.
 */
import {
  baseOffsetOf,
  batchEnd,
  buildBatch,
  buildEndMarker,
  isCrcValid,
  LOG_OVERHEAD_BYTES,
  lastOffsetDeltaOf,
  magicOf,
  nextOffsetOf,
  readEndMarker,
  recordCountOf,
  sizeBytesOf,
} from '../../../protocol/batch';
import { CopyError } from './errors';

/** The offsets within a batch are 32-bit integers. */
const FILLER_OFFSETS_MAX = 0x7fff_ffff;
/** 4,096 fillers. */
const GAP_OFFSETS_MAX = 2 ** 43;
const MAGIC_END = 17;

/**
 * Returns the whole batches of a Fetch response, which may end within one.
 *
 * @throws CopyError  if the first batch is invalid. A later invalid one ends the list.
 */
export function checkedBatches(records: Buffer): Buffer[] {
  const batches: Buffer[] = [];
  let nextOffset = 0;
  for (let at = 0; records.length - at >= MAGIC_END;) {
    const sizeBytes = sizeBytesOf(records, at);
    if (magicOf(records, at) === 2 && sizeBytes > records.length - at) break;
    const problem = problemOf(records, at, nextOffset);
    if (problem !== null && batches.length > 0) break;
    if (problem !== null) throw new CopyError(`the batch at offset ${baseOffsetOf(records, at)} ${problem}`);
    batches.push(records.subarray(at, at + sizeBytes));
    nextOffset = nextOffsetOf(records, at);
    at += sizeBytes;
  }
  return batches;
}

function problemOf(records: Buffer, at: number, offsetMin: number): string | null {
  const magic = magicOf(records, at);
  if (magic !== 2) return `has record format ${magic}; only format 2, of Kafka 0.11 and later, can be copied`;
  if (batchEnd(records, at) < 0)
    return `has an impossible length, ${sizeBytesOf(records, at) - LOG_OVERHEAD_BYTES}`;
  if (!isCrcValid(records, at)) return 'fails its checksum';
  const [count, delta] = [recordCountOf(records, at), lastOffsetDeltaOf(records, at)];
  const isInRange = baseOffsetOf(records, at) >= offsetMin && Number.isSafeInteger(nextOffsetOf(records, at));
  if (!isInRange || delta < 0 || count < 0 || count > delta + 1) return 'has impossible offsets';
  try {
    readEndMarker(records, at);
  } catch {
    return 'is a malformed transaction marker';
  }
  return null;
}

/** Collects batches that continue a log without a gap. */
export class Continuation {
  readonly batches: Buffer[] = [];
  /** Some offsets have no record. */
  hasHoles = false;

  constructor(public endOffset: number) {}

  /** @throws CopyError */
  add(batch: Buffer): void {
    const baseOffset = baseOffsetOf(batch, 0);
    if (baseOffset < this.endOffset)
      throw new CopyError(
        `the batch at offset ${baseOffset} begins before the end of the copy, ${this.endOffset}`,
      );
    this.skipTo(baseOffset);
    this.hasHoles ||= recordCountOf(batch, 0) <= lastOffsetDeltaOf(batch, 0);
    this.#push(batch);
  }

  /** @throws CopyError */
  skipTo(offset: number): void {
    if (offset - this.endOffset > GAP_OFFSETS_MAX)
      throw new CopyError(
        `offset ${offset} is more than ${GAP_OFFSETS_MAX} after the last one, ${this.endOffset}`,
      );
    while (this.endOffset < offset) {
      const lastOffsetDelta = Math.min(offset - this.endOffset, FILLER_OFFSETS_MAX) - 1;
      this.hasHoles = true;
      this.#push(buildBatch({ baseOffset: this.endOffset, lastOffsetDelta, records: [] }));
    }
  }

  /** The marker takes the next offset. */
  endTransaction(producer: TransactionOwner, isCommit: boolean, timestampMs: number): void {
    const { producerEpoch, producerId } = producer;
    const baseOffset = this.endOffset;
    this.#push(
      buildEndMarker({ producerId, producerEpoch, coordinatorEpoch: 0, isCommit, timestampMs, baseOffset }),
    );
  }

  #push(batch: Buffer): void {
    this.batches.push(batch);
    this.endOffset = nextOffsetOf(batch, 0);
  }
}

export interface TransactionOwner {
  readonly producerId: number;
  readonly producerEpoch: number;
}
