/** Decides whether two clusters have the same batch. Each may have compacted it in its own way. */
import {
  baseOffsetOf,
  baseSequenceOf,
  crcOf,
  hasDeleteHorizon,
  nextOffsetOf,
  producerEpochOf,
  producerIdOf,
  RecordCursor,
  recordCountOf,
} from '../../../protocol/batch';

/** A larger batch is compared by its header alone. */
export const DECOMPRESSED_SIZE_BYTES_MAX = 64 << 20;

/** `compacted`: the records that both still have are equal. */
export type Comparison = 'equal' | 'compacted' | 'different';

/** Whether a batch only stands for offsets without records. */
export const isEmpty = (batch: Buffer): boolean => recordCountOf(batch, 0) === 0;

/**
 * The batches must share at least one offset.
 *
 * @param memoryBytes  What both may take together after their decompression.
 */
export function compareBatches(
  one: Buffer,
  other: Buffer,
  memoryBytes = Number.POSITIVE_INFINITY,
): Comparison {
  const agrees = (field: (batch: Buffer, at: number) => unknown): boolean =>
    field(one, 0) === field(other, 0);
  if (agrees(baseOffsetOf) && agrees(crcOf)) return 'equal';
  if (isEmpty(one) || isEmpty(other)) return 'compacted';
  if (![baseOffsetOf, nextOffsetOf, producerIdOf, producerEpochOf, baseSequenceOf].every(agrees))
    return 'different';
  const isRewritten = (batch: Buffer): boolean =>
    hasDeleteHorizon(batch, 0) || recordCountOf(batch, 0) < nextOffsetOf(batch, 0) - baseOffsetOf(batch, 0);
  if (!isRewritten(one) && !isRewritten(other)) return 'different';
  const sizeBytesMax = Math.min(DECOMPRESSED_SIZE_BYTES_MAX, Math.floor(memoryBytes / 2));
  return haveSameRecords(one, other, sizeBytesMax) ? 'compacted' : 'different';
}

function haveSameRecords(one: Buffer, other: Buffer, sizeBytesMax: number): boolean {
  const [left, right] = [new RecordCursor(), new RecordCursor()];
  const contentOf = ({ bytes, endAt, keyAt }: RecordCursor): Buffer => bytes.subarray(keyAt, endAt);
  try {
    left.open(one, 0, Number.POSITIVE_INFINITY, sizeBytesMax);
    right.open(other, 0, Number.POSITIVE_INFINITY, sizeBytesMax);
    for (let hasBoth = left.next() && right.next(); hasBoth;) {
      if (left.offset !== right.offset) hasBoth = (left.offset < right.offset ? left : right).next();
      else if (left.timestamp !== right.timestamp || !contentOf(left).equals(contentOf(right))) return false;
      else hasBoth = left.next() && right.next();
    }
    return true;
  } catch (error) {
    return (error as { readonly code?: string }).code === 'TOO_LARGE';
  }
}
