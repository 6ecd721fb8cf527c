/**
 * A recovery continues each log from a different copy, so a committed offset may refer to records that are lost. Its
 * group would skip the new records at those offsets. Leader epochs jump when data goes back in time, so the logs tell
 * which offsets are older than that, and where a partition ended at that time.
 */
import { clockEpoch, lastEpochBeforeJump, RECOVERY_TERM_GAP } from './recovered';

/**
 * The leader epoch of the consumed partition whose end limits an offset; null if epochs have not jumped since the commit.
 * It is an upper bound, because many clients commit no epoch. Epochs stay behind the clock, except after a recovery,
 * which moves those of `__consumer_offsets` ahead as well.
 *
 * @param batchEpoch  The leader epoch of `__consumer_offsets` at the commit.
 * @param coordinatorEpoch  Its current leader epoch.
 */
export function limitingEpoch(
  { commitTimestampMs, leaderEpoch }: { readonly commitTimestampMs: number; readonly leaderEpoch: number },
  batchEpoch: number,
  coordinatorEpoch: number,
): number | null {
  const epoch = Math.max(leaderEpoch, clockEpoch(commitTimestampMs), lastEpochBeforeJump(batchEpoch));
  return hasJumped(coordinatorEpoch) && epoch < coordinatorEpoch ? epoch : null;
}

export const hasJumped = (coordinatorEpoch: number): boolean => coordinatorEpoch >= RECOVERY_TERM_GAP;

/** @param endOffset  The end of the limiting epoch; -1 if the partition has not reached that epoch. */
export const isLost = (offset: number | bigint, endOffset: number): boolean =>
  endOffset >= 0 && offset > endOffset;
