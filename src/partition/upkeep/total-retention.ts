/**
 * Limits the size of all logs of a broker together: the oldest closed segments are deleted first, whatever
 * their topic is.
 */
import type { SegmentInfo } from '../../../storage';
import { ageMsOf, type Moment } from './segment-age';

export interface CappedLog {
  /** Oldest first. */
  readonly segments: readonly SegmentInfo[];
  readonly startOffset: number;
  readonly highWatermark: number;
  /** Its segments may be deleted: this broker leads it, and its topic has the cleanup policy `delete`. */
  readonly isEvictable: boolean;
}

/**
 * New starts of logs, so that all logs together have at most `sizeBytesMax` bytes, as far as closed segments
 * allow it.
 */
export function evictedFrom<L extends CappedLog>(
  logs: readonly L[],
  sizeBytesMax: number,
  now: Moment,
): ReadonlyMap<L, number> {
  let surplusBytes = -sizeBytesMax;
  for (const { segments, startOffset } of logs) {
    for (const { nextOffset, sizeBytes } of segments) if (nextOffset > startOffset) surplusBytes += sizeBytes;
  }
  const starts = new Map<L, number>();
  if (surplusBytes <= 0) return starts;
  for (const { log, nextOffset, sizeBytes } of closedSegments(logs, now)) {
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
  readonly ageMs: number;
}

function closedSegments<L extends CappedLog>(logs: readonly L[], now: Moment): Candidate<L>[] {
  const candidates: Candidate<L>[] = [];
  for (const log of logs) {
    if (!log.isEvictable) continue;
    let ageMs = Number.MAX_VALUE;
    for (const segment of log.segments.slice(0, -1)) {
      const { nextOffset, sizeBytes } = segment;
      if (sizeBytes > 0) ageMs = Math.min(ageMs, ageMsOf(segment, now));
      if (nextOffset > log.highWatermark) break;
      if (nextOffset > log.startOffset) candidates.push({ log, nextOffset, sizeBytes, ageMs });
    }
  }
  return candidates.sort((left, right) => right.ageMs - left.ageMs);
}
