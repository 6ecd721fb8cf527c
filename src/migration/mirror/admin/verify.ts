/** Compares one partition of two clusters, batch by batch, with ordinary reads of both. */
import { baseOffsetOf } from '../../../../protocol/batch';
import { earliestTimestamp, latestTimestamp } from '../../../client/admin/offsets';
import { compareBatches } from '../../common/compare';
import type { PartitionReader } from '../../common/partition-reader';
import { compareLastValues } from './last-values';
import { pairsOf, type Readers } from './pairs';

export interface Verification {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly equalBatches: number;
  /** Batches that either side has compacted further. The records that both have are equal. */
  readonly compactedBatches: number;
  readonly difference: string | null;
  /** Further copying will not remove the difference. */
  readonly isLasting: boolean;
  readonly notCompared: string | null;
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

export async function verifyPartition({
  here,
  isCompacted,
  sealedOffset,
  source,
  wait,
}: Sides): Promise<Verification> {
  const endHere = async (): Promise<number> => sealedOffset ?? here.offsetAt(latestTimestamp);
  const committed: Readers = [source.committed(), here.committed()];
  const sourceStable = await committed[0].offsetAt(latestTimestamp);
  // In this order, a copy that is ahead means that the source has lost records.
  let copied = await endHere();
  const sourceEnd = await source.offsetAt(latestTimestamp);
  let difference =
    copied > sourceEnd ? `the source ends at offset ${sourceEnd}, before the copy (${copied})` : null;
  while (sealedOffset === null && copied < sourceEnd && (await wait())) copied = await endHere();
  if (copied < sourceEnd) difference = `the source ends at offset ${sourceEnd}, after the copy (${copied})`;
  const endOffset = Math.min(copied, sourceEnd);
  const hereStable = await committed[1].offsetAt(latestTimestamp);
  let hereStart = await here.offsetAt(earliestTimestamp);
  const sourceStart = await source.offsetAt(earliestTimestamp);
  const lacksHead = sealedOffset === null && hereStart > sourceStart;
  while (sealedOffset === null && hereStart < sourceStart && (await wait()))
    hereStart = await here.offsetAt(earliestTimestamp);
  const starts = `the source starts at offset ${sourceStart}, and the copy at ${hereStart}`;
  if (sealedOffset === null && hereStart < sourceStart) difference ??= starts;
  const startOffset = Math.min(Math.max(sourceStart, hereStart), endOffset);
  const stableOffset = Math.max(startOffset, Math.min(sourceStable, hereStable, endOffset));
  const counts = { equalBatches: 0, compactedBatches: 0 };
  const compare = async (readers: Readers, from: number, end: number): Promise<string | null> => {
    for await (const [left, right] of pairsOf(readers, from, end)) {
      const about = (how: string): string =>
        `the batch at offset ${baseOffsetOf((left ?? right)!.bytes, 0)} ${how}`;
      const comparison = left && right ? compareBatches(left.bytes, right.bytes) : 'compacted';
      if (comparison === 'different' || (comparison === 'compacted' && !isCompacted))
        return about(left && right ? 'differs' : left ? 'is missing here' : 'is missing in the source');
      if (left && right && left.kind !== right.kind)
        return about('is committed on one side, and aborted on the other');
      counts[comparison === 'equal' ? 'equalBatches' : 'compactedBatches']++;
    }
    return null;
  };
  let lasting =
    (await compare(committed, startOffset, stableOffset)) ??
    (await compare([source, here], stableOffset, endOffset));
  if (lacksHead) lasting ??= starts;
  if (difference === null && hereStable < sourceStable)
    lasting ??= `the transaction at offset ${hereStable} is open here, and has ended in the source`;
  if (counts.compactedBatches > 0)
    lasting ??= await compareLastValues({ readers: committed, startOffset, endOffset: stableOffset });
  // After a promotion, each side has its own retention.
  const notCompared =
    sealedOffset !== null && hereStart !== sourceStart
      ? `records before offset ${startOffset}, because ${starts}`
      : null;
  return {
    startOffset,
    endOffset,
    ...counts,
    difference: lasting ?? difference,
    isLasting: lasting !== null,
    notCompared,
  };
}
