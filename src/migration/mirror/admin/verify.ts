/** Compares one partition of two clusters, batch by batch, with ordinary reads of both. */
import { baseOffsetOf, nextOffsetOf } from '../../../../protocol/batch';
import { earliestTimestamp, latestTimestamp } from '../../../client/admin/offsets';
import { compareBatches, isFiller } from '../../common/compare';
import type { PartitionReader } from '../../common/partition-reader';

export interface Verification {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly equalBatches: number;
  /** Batches that either side has compacted further. The records that both have are equal. */
  readonly compactedBatches: number;
  readonly difference: string | null;
}

export interface Sides {
  readonly source: PartitionReader;
  readonly here: PartitionReader;
  readonly isCompacted: boolean;
  /** Clients have written here from this offset on; null before a promotion. */
  readonly sealedOffset: number | null;
  /** Pauses, and returns false once the copy has had enough time to catch up. */
  wait(): Promise<boolean>;
}

async function* batchesOf(
  reader: PartitionReader,
  from: number,
  end: number,
): AsyncGenerator<Buffer, undefined> {
  for await (const { batches } of reader.read(from, end))
    yield* batches.filter((batch) => baseOffsetOf(batch, 0) < end && !isFiller(batch));
}

export async function verifyPartition({
  here,
  isCompacted,
  sealedOffset,
  source,
  wait,
}: Sides): Promise<Verification> {
  const endHere = async (): Promise<number> => sealedOffset ?? here.offsetAt(latestTimestamp);
  // In this order, a copy that is ahead means that the source has lost records.
  let copied = await endHere();
  const sourceEnd = await source.offsetAt(latestTimestamp);
  let difference =
    copied > sourceEnd ? `the source ends at offset ${sourceEnd}, before the copy (${copied})` : null;
  while (sealedOffset === null && copied < sourceEnd && (await wait())) copied = await endHere();
  if (copied < sourceEnd) difference = `the source ends at offset ${sourceEnd}, after the copy (${copied})`;
  const endOffset = Math.min(copied, sourceEnd);
  const starts = [await source.offsetAt(earliestTimestamp), await here.offsetAt(earliestTimestamp)];
  const startOffset = Math.min(Math.max(...starts), endOffset);
  const result = { startOffset, endOffset, equalBatches: 0, compactedBatches: 0, difference };
  const [theirs, ours] = [batchesOf(source, startOffset, endOffset), batchesOf(here, startOffset, endOffset)];
  let [left, right] = [(await theirs.next()).value, (await ours.next()).value];
  while (left !== undefined || right !== undefined) {
    const hasLeft =
      left !== undefined && (right === undefined || baseOffsetOf(left, 0) < nextOffsetOf(right, 0));
    const hasRight =
      right !== undefined && (left === undefined || baseOffsetOf(right, 0) < nextOffsetOf(left, 0));
    const comparison = hasLeft && hasRight ? compareBatches(left!, right!) : 'compacted';
    if (comparison === 'equal') result.equalBatches++;
    else if (comparison === 'compacted' && isCompacted) result.compactedBatches++;
    else {
      const how = hasLeft && hasRight ? 'differs' : hasLeft ? 'is missing here' : 'is missing in the source';
      return {
        ...result,
        difference: `the batch at offset ${baseOffsetOf(hasLeft ? left! : right!, 0)} ${how}`,
      };
    }
    if (hasLeft) left = (await theirs.next()).value;
    if (hasRight) right = (await ours.next()).value;
  }
  return result;
}
