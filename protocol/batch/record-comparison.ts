/** Compares a produced batch with a stored one. Timestamps do not count, because some clients renew them in each retry. */
import { compressionOf, HEADER_SIZE_BYTES, lastOffsetDeltaOf, recordCountOf } from './batch';
import { HeldRecords } from './borrowed-records';
import { decompressSteps, type Step } from './codec-steps';
import type { Codecs } from './codecs';
import { RecordCursor } from './records';

/**
 * `undecided`: all records that both batches have are equal, but one batch has more, because it is longer or because
 * compaction has thinned the other.
 */
export type RecordComparison = 'same' | 'different' | 'undecided';

const RECORDS_PER_STEP = 16_384;

/** A quick test that needs no decompression. If it fails, the records may still be the same. */
export function haveSameRecordBytes(produced: Buffer, stored: Buffer): boolean {
  return (
    compressionOf(produced, 0) === compressionOf(stored, 0) &&
    lastOffsetDeltaOf(produced, 0) === lastOffsetDeltaOf(stored, 0) &&
    produced.subarray(HEADER_SIZE_BYTES).equals(stored.subarray(HEADER_SIZE_BYTES))
  );
}

function* cursorOf(batch: Buffer, codecs: Codecs | null): Generator<Step, RecordCursor> {
  const cursor = new RecordCursor();
  const plain =
    recordCountOf(batch, 0) === 0 ? null : yield* decompressSteps(batch, codecs, new HeldRecords());
  cursor.openPlain(batch, 0, plain, Number.POSITIVE_INFINITY);
  return cursor;
}

/** The key, the value and the headers lie in one piece at the end of a record. */
const isSameRecord = (one: RecordCursor, other: RecordCursor): boolean =>
  one.offsetDelta === other.offsetDelta &&
  one.keyLength === other.keyLength &&
  one.bytes.compare(other.bytes, other.keyAt, other.endAt, one.keyAt, one.endAt) === 0;

/**
 * Compares the keys, values and headers at equal positions in two valid batches.
 *
 * @throws CompressionError
 */
export function* compareRecords(
  produced: Buffer,
  stored: Buffer,
  codecs: Codecs | null,
): Generator<Step, RecordComparison> {
  const [ours, theirs] = [yield* cursorOf(produced, codecs), yield* cursorOf(stored, codecs)];
  const storedCount = recordCountOf(stored, 0);
  let equalCount = 0;
  let hasStored = storedCount > 0 && theirs.next();
  for (let count = 1; hasStored && ours.next(); count++) {
    if (count % RECORDS_PER_STEP === 0) yield;
    if (ours.offsetDelta < theirs.offsetDelta) continue;
    if (!isSameRecord(ours, theirs)) return 'different';
    equalCount++;
    hasStored = theirs.next();
  }
  const isWhole = equalCount === storedCount && equalCount === recordCountOf(produced, 0);
  return isWhole && lastOffsetDeltaOf(produced, 0) === lastOffsetDeltaOf(stored, 0) ? 'same' : 'undecided';
}
