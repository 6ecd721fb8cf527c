/**
 * Limits the size of a broker's logs together. The oldest closed segments are deleted first, whatever their topic is. A log
 * that the limit may not shorten does not count, because it would otherwise displace the records of all other topics.
 */
import type { SegmentInfo } from '../../../storage';
import type { TopicConfig } from '../../config/topic-config';
import { ageMsOf, type Moment } from './segment-age';

export interface CappedLog {
  readonly topic: string;
  readonly unlimitedRetention: TopicConfig['unlimitedRetention'];
  /** Oldest first. */
  readonly segments: readonly SegmentInfo[];
  readonly startOffset: number;
  readonly highWatermark: number;
  /** The limit applies to it. */
  readonly isEvictable: boolean;
  /** Its leader can and will move its start now. Otherwise newer segments go in its place. */
  readonly isReachable: boolean;
}

/** A topic is small if it would free at most this many bytes, or at most this share of the limit. */
const SMALL_SIZE_BYTES_MAX = 1024 * 1024;
const SMALL_SHARE_MAX = 0.01;
/** For all small topics together, so that many of them cannot defeat the limit. */
const SMALL_TOTAL_SHARE_MAX = 0.1;

/**
 * New starts of logs, so that the evictable ones together have at most `sizeBytesMax` bytes, as far as closed segments
 * allow it.
 */
export function evictedFrom<L extends CappedLog>(
  logs: readonly L[],
  sizeBytesMax: number,
  now: Moment,
): ReadonlyMap<L, number> {
  const evictable = logs.filter(({ isEvictable }) => isEvictable);
  let surplusBytes = evictable.reduce((sum, log) => sum + sizeOf(log), 0) - sizeBytesMax;
  const starts = new Map<L, number>();
  if (surplusBytes <= 0) return starts;
  const closed = closedSegments(evictable, now);
  const small = smallTopics(closed, sizeBytesMax);
  for (const { log, nextOffset, sizeBytes } of closed) {
    if (!log.isReachable || small.has(log.topic)) continue;
    if (surplusBytes <= 0) break;
    starts.set(log, nextOffset);
    surplusBytes -= sizeBytes;
  }
  return starts;
}

function sizeOf({ segments, startOffset }: CappedLog): number {
  return segments.reduce(
    (sum, { nextOffset, sizeBytes }) => sum + (nextOffset > startOffset ? sizeBytes : 0),
    0,
  );
}

function sizesByTopic(segments: readonly Candidate<CappedLog>[]): Map<string, number> {
  const sizes = new Map<string, number>();
  for (const { log, sizeBytes } of segments) sizes.set(log.topic, (sizes.get(log.topic) ?? 0) + sizeBytes);
  return sizes;
}

/** The topics with unlimited retention that are too small to matter. */
function smallTopics(segments: readonly Candidate<CappedLog>[], sizeBytesMax: number): Set<string> {
  const smallBytesMax = Math.max(SMALL_SIZE_BYTES_MAX, SMALL_SHARE_MAX * sizeBytesMax);
  const small = new Set<string>();
  let bytesLeft = SMALL_TOTAL_SHARE_MAX * sizeBytesMax;
  for (const origin of ['own', 'inherited']) {
    const sizes = sizesByTopic(segments.filter(({ log }) => log.unlimitedRetention === origin));
    for (const [topic, sizeBytes] of [...sizes].sort(([, left], [, right]) => left - right)) {
      if (sizeBytes > Math.min(smallBytesMax, bytesLeft)) break;
      small.add(topic);
      bytesLeft -= sizeBytes;
    }
  }
  return small;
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
