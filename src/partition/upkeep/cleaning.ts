/** Plans compaction: which part of a log is new since the last run, and how dirty the log is. */
import type { CompactionLimits, SegmentInfo } from '../../../storage';
import type { BrokerConfig } from '../../config/broker-config';
import { ageMsOf, type Moment } from './segment-age';

export interface CleaningInfo {
  /** Oldest first. The last one still grows and is never cleaned. */
  readonly segments: readonly SegmentInfo[];
  readonly startOffset: number;
  readonly cleanedOffset: number;
  readonly lastStableOffset: number;
  /** See `isStale`. */
  readonly isStale?: boolean;
}

export interface CleaningPolicy {
  readonly minCleanableRatio: number;
  readonly minCompactionLagMs: number;
  readonly maxCompactionLagMs: number;
}

export interface CleaningPlan {
  readonly firstDirtyOffset: number;
  /** Exclusive; the end of a segment. */
  readonly endOffset: number;
  /** Dirty bytes as a fraction of all bytes that would be read. */
  readonly ratio: number;
}

/**
 * The range that compaction of this log would clean; null if the log is clean enough. It ends at the last
 * stable offset, before the newest segment, and before the first dirty segment with a record younger than
 * `minCompactionLagMs`.
 */
export function planCleaning(info: CleaningInfo, policy: CleaningPolicy, now: Moment): CleaningPlan | null {
  const { segments, startOffset, lastStableOffset } = info;
  const firstDirtyOffset = Math.max(info.cleanedOffset, startOffset);
  let endOffset = firstDirtyOffset;
  let dirtyBytes = 0;
  let cleanBytes = 0;
  let dirtyAgeMs = 0;
  let isInReach = true;
  // A full key map has ended the last pass within a segment. Kafka waits for the ratio again, but its map is far larger.
  let isUnfinished = false;
  for (let at = 0; at < segments.length - 1; at++) {
    const { baseOffset, nextOffset, sizeBytes, firstTimestamp } = segments[at]!;
    if (nextOffset <= startOffset) continue;
    if (baseOffset < firstDirtyOffset) cleanBytes += sizeBytes;
    if (nextOffset <= firstDirtyOffset) continue;
    const ageMs = ageMsOf(segments[at]!, now);
    if (sizeBytes > 0)
      dirtyAgeMs = Math.max(dirtyAgeMs, firstTimestamp > 0 ? now.nowMs - firstTimestamp : ageMs);
    const isYoung = sizeBytes > 0 && policy.minCompactionLagMs > 0 && ageMs < policy.minCompactionLagMs;
    if (isYoung || nextOffset > lastStableOffset) isInReach = false;
    if (!isInReach) continue;
    isUnfinished ||= Math.max(baseOffset, startOffset) < info.cleanedOffset;
    dirtyBytes += sizeBytes;
    endOffset = nextOffset;
  }
  if (dirtyBytes === 0) return null;
  const ratio = dirtyBytes / (dirtyBytes + cleanBytes);
  const isOverdue = isUnfinished || info.isStale === true || dirtyAgeMs > policy.maxCompactionLagMs;
  return isOverdue || ratio > policy.minCleanableRatio ? { firstDirtyOffset, endOffset, ratio } : null;
}

const DAY_MS = 86_400_000;
/** Limits the work on stale logs to about 1.5 KB a second for each partition. */
const STALE_BYTES_PER_DAY = 128 << 20;
const DEFAULT_CLEANABLE_RATIO = 0.5;

/**
 * Whether a log is compacted although its dirty ratio is low. The ratio misses that a small tombstone frees a large
 * record, and that tombstones, markers and empty batches in the clean part expire. By the ratio alone, a log keeps the
 * size of a burst until as many bytes have been written again. A raised ratio is a request for less work, and holds.
 *
 * @param uncleanedMs  The time since the last compaction of the log, or since this broker opened it.
 */
export function isStale(
  sizeBytes: number,
  uncleanedMs: number,
  { minCleanableRatio }: Pick<CleaningPolicy, 'minCleanableRatio'>,
): boolean {
  return (
    minCleanableRatio <= DEFAULT_CLEANABLE_RATIO &&
    uncleanedMs > DAY_MS * Math.max(1, sizeBytes / STALE_BYTES_PER_DAY)
  );
}

/** About 2,500 committed offsets, whose replay takes some 10 ms. */
const REPLAYED_SIZE_BYTES_MIN = 256 << 10;

/**
 * Whether the last segment of a coordinator's log should end before it reaches `segment.bytes`. A coordinator
 * replays its whole log, and compaction skips the last segment. Ending that segment when it outgrows all others
 * keeps the log within about twice its live records, at a constant cost of compaction for each byte written.
 * The last segment of a stale log ends too, since it may hold the tombstones of all the rest.
 */
export function isEarlyRollDue(
  log: {
    readonly segments: readonly SegmentInfo[];
    readonly sizeBytes: number;
  },
  isLogStale = false,
): boolean {
  const lastSizeBytes = log.segments.at(-1)?.sizeBytes ?? 0;
  if (isLogStale) return lastSizeBytes > 0 && log.sizeBytes > REPLAYED_SIZE_BYTES_MIN;
  return lastSizeBytes > Math.max(REPLAYED_SIZE_BYTES_MIN, log.sizeBytes - lastSizeBytes);
}

export interface CleanerSettings {
  readonly isEnabled: boolean;
  /** The pause when no log is dirty enough. */
  readonly backoffMs: number;
  readonly limits: CompactionLimits;
}

const READ_SIZE_BYTES_MIN = 4096;

export function cleanerSettingsOf(config: BrokerConfig): CleanerSettings {
  const perSecond = Number(config.value('log.cleaner.io.max.bytes.per.second'));
  return {
    isEnabled: config.bool('log.cleaner.enable'),
    backoffMs: config.int('log.cleaner.backoff.ms'),
    limits: {
      mapSizeBytesMax: config.int('log.cleaner.dedupe.buffer.size'),
      mapLoadMax: Number(config.value('log.cleaner.io.buffer.load.factor')),
      // Half of the buffer is for reads, half for writes.
      readSizeBytes: Math.max(READ_SIZE_BYTES_MIN, Math.floor(config.int('log.cleaner.io.buffer.size') / 2)),
      bytesPerSecondMax: perSecond > 0 ? perSecond : Number.POSITIVE_INFINITY,
    },
  };
}
