/**
 * Decides how far the replicas of a partition may compact. A replica that lacks a compacted entry needs a copy of the whole
 * log, so compaction waits for it while that costs little space (docs/internals/decisions/0030-one-compaction-bound.md).
 */
import type { SegmentInfo } from '../../../storage';

export interface BoundedLog {
  readonly firstIndex: number;
  readonly cleanedOffset: number;
  readonly segments: readonly Pick<SegmentInfo, 'nextIndex' | 'nextOffset' | 'sizeBytes'>[];
}

/** Another replica needs the entries after `index`. */
export interface Need {
  readonly index: number;
  /** If false, that replica may have more, and the newest entries alone may be enough for it. */
  readonly isExact: boolean;
}

/** The size of the entries after `index` that compaction has not seen. It is interpolated within a segment. */
export function heldBytesOf({ cleanedOffset, firstIndex, segments }: BoundedLog, index: number): number {
  let heldBytes = 0;
  for (let at = segments.length - 1; at >= 0; at--) {
    const { nextIndex, nextOffset, sizeBytes } = segments[at]!;
    const heldCount = nextIndex - 1 - index;
    if (heldCount <= 0 || nextOffset <= cleanedOffset) break;
    heldBytes +=
      sizeBytes * Math.min(1, heldCount / (nextIndex - (segments[at - 1]?.nextIndex ?? firstIndex)));
  }
  return heldBytes;
}

/** The last index that may be compacted if the log may hold `allowanceBytes` for other replicas. */
export function boundOf(log: BoundedLog, needs: readonly Need[], allowanceBytes: number): number {
  let bound = Number.POSITIVE_INFINITY;
  for (const { index, isExact } of needs) {
    if (heldBytesOf(log, index) <= allowanceBytes) bound = Math.min(bound, index);
    else if (!isExact) bound = Math.min(bound, indexBeforeLast(log, allowanceBytes));
  }
  return bound;
}

/** The index after which the log has about `sizeBytes`. */
function indexBeforeLast({ firstIndex, segments }: BoundedLog, sizeBytes: number): number {
  let leftBytes = sizeBytes;
  for (let at = segments.length - 1; at >= 0; at--) {
    const segment = segments[at]!;
    const count = segment.nextIndex - (segments[at - 1]?.nextIndex ?? firstIndex);
    if (segment.sizeBytes > leftBytes)
      return segment.nextIndex - 1 - Math.floor((count * leftBytes) / segment.sizeBytes);
    leftBytes -= segment.sizeBytes;
  }
  return firstIndex - 1;
}

/** The limit for each log that keeps their sum within the budget. Small logs leave their unused shares to large ones. */
export function allowanceOf(heldBytes: readonly number[], budgetBytes: number): number {
  let leftBytes = budgetBytes;
  let count = heldBytes.length;
  for (const sizeBytes of heldBytes.toSorted((one, other) => one - other)) {
    if (count === 1 || sizeBytes * count > leftBytes) return leftBytes / count;
    leftBytes -= sizeBytes;
    count--;
  }
  return budgetBytes;
}
