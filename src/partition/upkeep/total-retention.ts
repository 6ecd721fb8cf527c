/**
 * Limits the size of all logs of a broker together: the oldest closed segments are deleted first, whatever
 * their topic is.
 */
import type { SegmentInfo } from '../../../storage';

export interface CappedLog {
  /** Oldest first. */
  readonly segments: readonly SegmentInfo[];
  readonly startOffset: number;
  readonly highWatermark: number;
  /** Its segments may be deleted: this broker leads it, and its topic has the cleanup policy `delete`. */
  readonly isEvictable: boolean;
  /** For a segment whose records have no timestamps: the time when it was last seen to grow. */
  grownAtMs(segment: SegmentInfo): number;
}

/**
 * New starts of logs, so that all logs together have at most `sizeBytesMax` bytes, as far as closed segments
 * allow it.
 */
export function evictedFrom<L extends CappedLog>(
  logs: readonly L[],
  sizeBytesMax: number,
): ReadonlyMap<L, number> {
  let surplusBytes = -sizeBytesMax;
  for (const { segments, startOffset } of logs) {
    for (const { nextOffset, sizeBytes } of segments) if (nextOffset > startOffset) surplusBytes += sizeBytes;
  }
  const starts = new Map<L, number>();
  if (surplusBytes <= 0) return starts;
  for (const { log, nextOffset, sizeBytes } of closedSegments(logs)) {
    if (surplusBytes <= 0) break;
    starts.set(log, nextOffset);
    surplusBytes -= sizeBytes;
  }
  return starts;
}

interface Candidate<L> {
  readonly log: L;
  readonly nextOffset: number;
  readonly sizeBytes: number;
  /** Segments of a log are deleted in order, so none counts as older than the ones before it. */
  readonly timestamp: number;
}

function closedSegments<L extends CappedLog>(logs: readonly L[]): Candidate<L>[] {
  const candidates: Candidate<L>[] = [];
  for (const log of logs) {
    if (!log.isEvictable) continue;
    let timestamp = -1;
    for (const segment of log.segments.slice(0, -1)) {
      const { nextOffset, sizeBytes, maxTimestamp } = segment;
      timestamp = Math.max(timestamp, maxTimestamp >= 0 ? maxTimestamp : log.grownAtMs(segment));
      if (nextOffset > log.highWatermark) break;
      if (nextOffset > log.startOffset) candidates.push({ log, nextOffset, sizeBytes, timestamp });
    }
  }
  return candidates.sort((left, right) => left.timestamp - right.timestamp);
}
