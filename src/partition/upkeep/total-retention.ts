/**
 * Limits the size of all logs of a broker together. The oldest closed segments are deleted first, whatever their topic
 * is. Topics that have asked for unlimited retention come last, because applications keep their state in them.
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
  /** Its segments may be deleted: its topic has the cleanup policy `delete`, and it has a leader that cooperates. */
  readonly isEvictable: boolean;
}

/** A topic is small if it would free at most this many bytes, or at most this share of the limit. */
const SMALL_SIZE_BYTES_MAX = 1024 * 1024;
const SMALL_SHARE_MAX = 0.01;
/** For all spared topics together, so that many small ones cannot defeat the limit. */
const SPARED_SHARE_MAX = 0.1;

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
  for (const { log, nextOffset, sizeBytes } of deletionOrder(closedSegments(logs, now), sizeBytesMax)) {
    if (surplusBytes <= 0) break;
    starts.set(log, nextOffset);
    surplusBytes -= sizeBytes;
  }
  return starts;
}

export const isDeletedLast = (log: CappedLog): boolean => log.unlimitedRetention === 'own';

function deletionOrder<L extends CappedLog>(
  oldestFirst: readonly Candidate<L>[],
  sizeBytesMax: number,
): Candidate<L>[] {
  const spared = sparedTopics(oldestFirst, sizeBytesMax);
  const all = oldestFirst.filter(({ log }) => !spared.has(log.topic));
  return [
    ...all.filter(({ log }) => !isDeletedLast(log)),
    ...largestTopicFirst(all.filter(({ log }) => isDeletedLast(log))),
  ];
}

function sizesByTopic(segments: readonly Candidate<CappedLog>[]): Map<string, number> {
  const sizes = new Map<string, number>();
  for (const { log, sizeBytes } of segments) sizes.set(log.topic, (sizes.get(log.topic) ?? 0) + sizeBytes);
  return sizes;
}

/** The topics with unlimited retention that are too small to matter. */
function sparedTopics(segments: readonly Candidate<CappedLog>[], sizeBytesMax: number): Set<string> {
  const smallBytesMax = Math.max(SMALL_SIZE_BYTES_MAX, SMALL_SHARE_MAX * sizeBytesMax);
  const spared = new Set<string>();
  let bytesLeft = SPARED_SHARE_MAX * sizeBytesMax;
  for (const origin of ['own', 'inherited']) {
    const sizes = sizesByTopic(segments.filter(({ log }) => log.unlimitedRetention === origin));
    for (const [topic, sizeBytes] of [...sizes].sort(([, left], [, right]) => left - right)) {
      if (sizeBytes > Math.min(smallBytesMax, bytesLeft)) break;
      spared.add(topic);
      bytesLeft -= sizeBytes;
    }
  }
  return spared;
}

/** By age, a slowly growing topic such as a schema history would always be the first to lose records. */
function largestTopicFirst<L extends CappedLog>(oldestFirst: readonly Candidate<L>[]): Candidate<L>[] {
  const sizes = sizesByTopic(oldestFirst);
  const ranked = oldestFirst.map((segment) => {
    const topicBytes = sizes.get(segment.log.topic)!;
    sizes.set(segment.log.topic, topicBytes - segment.sizeBytes);
    return { segment, topicBytes };
  });
  return ranked.sort((left, right) => right.topicBytes - left.topicBytes).map(({ segment }) => segment);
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
