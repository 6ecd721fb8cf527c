/**
 * Finds batches by timestamp. A search skips groups of segments by their largest timestamp, and within a segment
 * the blocks of rows that an earlier search has summarized.
 */

import {
  isOverflowSlot,
  ROW_SIZE_BYTES,
  rowBaseOffset,
  rowKind,
  rowMaxTimestamp,
  rowNextOffset,
} from '../format/rows';
import type { Log } from '../log/log';
import type { Segment, TimeRange } from '../log/segment';
import { EntryKind } from '../types';
import { type RowFiles, WINDOW_SLOTS } from './row-file';

/** `offset` is -1 if there is no such batch. */
type Found = (error: Error | null, offset: number) => void;

/** Returns true to stop. */
type Visit = (baseOffset: number, nextOffset: number, maxTimestamp: number) => boolean;

interface Search {
  /** Whether the batches of some segments or of a block of rows must be visited. */
  enters(range: TimeRange): boolean;
  /** The search needs no row of the segment before this one. */
  firstSlot(segment: Segment): number;
  readonly visit: Visit;
  /** Compaction has replaced a segment, so the search must start again. */
  restart(): void;
  done(error: Error | null): void;
}

const BLOCK_SLOTS = 4 * WINDOW_SLOTS;
const GROUP_SIZE = 8;

/**
 * Finds the first batch whose largest timestamp is at least `timestamp`. It must end after `fromOffset` and
 * the start of the log, and not after `endOffset`.
 */
export function findByTimestamp(
  log: Log,
  rows: RowFiles,
  timestamp: number,
  fromOffset: number,
  endOffset: number,
  done: Found,
): void {
  const isAfterStart = (nextOffset: number): boolean => nextOffset > Math.max(fromOffset, log.startOffset);
  let found = -1;
  searchSegments(log, rows, {
    enters: (range) =>
      range.maxTimestamp >= timestamp && range.baseOffset < endOffset && isAfterStart(range.nextOffset),
    firstSlot: ({ sparse }) => sparse.at(sparse.lastBeforeTimestamp(timestamp))?.slot ?? 0,
    visit(baseOffset, nextOffset, maxTimestamp) {
      if (nextOffset > endOffset) return true;
      if (maxTimestamp < timestamp || !isAfterStart(nextOffset)) return false;
      found = baseOffset;
      return true;
    },
    restart: () => findByTimestamp(log, rows, timestamp, fromOffset, endOffset, done),
    done: (error) => done(error, found),
  });
}

/** Finds the first batch with the largest timestamp before `endOffset`. */
export function findBatchOfMaxTimestamp(log: Log, rows: RowFiles, endOffset: number, done: Found): void {
  let bestTimestamp = -1;
  let bestOffset = -1;
  const offer = (offset: number, timestamp: number): void => {
    if (bestOffset >= 0 && timestamp <= bestTimestamp) return;
    bestTimestamp = timestamp;
    bestOffset = offset;
  };
  searchSegments(log, rows, {
    enters({ baseOffset, nextOffset, maxTimestamp, maxTimestampOffset }) {
      if (nextOffset <= log.startOffset || baseOffset >= endOffset) return false;
      if (bestOffset >= 0 && maxTimestamp <= bestTimestamp) return false;
      if (maxTimestampOffset < log.startOffset || nextOffset > endOffset) return true;
      offer(maxTimestampOffset, maxTimestamp);
      return false;
    },
    firstSlot: () => 0,
    visit(baseOffset, nextOffset, maxTimestamp) {
      if (nextOffset > endOffset) return true;
      if (nextOffset > log.startOffset) offer(baseOffset, maxTimestamp);
      return false;
    },
    restart: () => findBatchOfMaxTimestamp(log, rows, endOffset, done),
    done: (error) => done(error, error === null ? bestOffset : -1),
  });
}

/** Visits the batches in order. It continues from a callback only after a read, so the stack stays flat. */
function searchSegments(log: Log, rows: RowFiles, search: Search): void {
  const { segments } = log;
  const levels = levelsOf(log);
  /** @param resumedSlot  Where the search of the first segment continues; null if it has not begun. */
  const searchFrom = (first: number, resumedSlot: number | null): void => {
    for (let at = first; at < segments.length; at++) {
      const resumed = at === first ? resumedSlot : null;
      if (resumed === null) at = skipGroups(levels, at, search);
      const segment = segments[at]!;
      if (resumed === null && (segment.sizeBytes === 0 || !search.enters(segment))) continue;
      const slot = skipBlocks(segment, resumed ?? search.firstSlot(segment), search);
      if (slot < segment.writtenSlots) return readBlock(at, slot);
      if (visitUnwritten(log, segment, slot, search.visit)) break;
    }
    search.done(null);
  };
  const readBlock = (at: number, slot: number): void => {
    const segment = segments[at]!;
    const count = Math.min(BLOCK_SLOTS - (slot % BLOCK_SLOTS), segment.writtenSlots - slot);
    rows.read(segment, slot, count, (error, read) => {
      if (segment.isReplaced) return search.restart();
      // Retention has removed the segment in the meantime.
      if (segment.isDropped) return searchFrom(at + 1, null);
      if (error !== null) return search.done(error);
      if (count === BLOCK_SLOTS) segment.timeRanges[slot / BLOCK_SLOTS] ??= timeRangeOf(read);
      if (visitRows(read, read.length, search.visit)) return search.done(null);
      searchFrom(at, slot + count);
    });
  };
  searchFrom(0, null);
}

/** Summaries of 8 segments, of 64, and so on. They leave out the last segment, which still grows. */
function levelsOf({ files, segments }: Log): readonly (readonly TimeRange[])[] {
  if (segments.length <= GROUP_SIZE) return [];
  files.timeLevels ??= new WeakMap();
  const known = files.timeLevels.get(segments);
  if (known !== undefined) return known;
  const levels: TimeRange[][] = [];
  for (let below: TimeRange[] = segments.slice(0, -1); below.length >= GROUP_SIZE; below = levels.at(-1)!) {
    const level: TimeRange[] = [];
    for (let end = GROUP_SIZE; end <= below.length; end += GROUP_SIZE)
      level.push(joined(below.slice(end - GROUP_SIZE, end)));
    levels.push(level);
  }
  files.timeLevels.set(segments, levels);
  return levels;
}

function joined(ranges: readonly TimeRange[]): TimeRange {
  const { maxTimestamp, maxTimestampOffset } = ranges.reduce((best, each) =>
    each.maxTimestamp > best.maxTimestamp ? each : best,
  );
  return {
    baseOffset: ranges[0]!.baseOffset,
    nextOffset: ranges.at(-1)!.nextOffset,
    maxTimestamp,
    maxTimestampOffset,
  };
}

/** The first segment from `from` on that is in no group which the search can skip. */
function skipGroups(levels: readonly (readonly TimeRange[])[], from: number, search: Search): number {
  let at = from;
  for (let level = levels.length; level > 0; level--) {
    const count = GROUP_SIZE ** level;
    const groups = levels[level - 1]!;
    while (at % count === 0 && at / count < groups.length && !search.enters(groups[at / count]!)) at += count;
  }
  return at;
}

/** The first slot from `from` on that the search must read. The summary of a truncated block is not used. */
function skipBlocks(segment: Segment, from: number, search: Search): number {
  let block = Math.floor(from / BLOCK_SLOTS);
  for (; (block + 1) * BLOCK_SLOTS <= segment.writtenSlots; block++) {
    const range = segment.timeRanges[block];
    if (range === undefined || search.enters(range)) break;
  }
  return Math.max(from, block * BLOCK_SLOTS);
}

function timeRangeOf(rows: Buffer): TimeRange {
  const range = { baseOffset: -1, nextOffset: -1, maxTimestamp: -1, maxTimestampOffset: -1 };
  visitRows(rows, rows.length, (baseOffset, nextOffset, maxTimestamp) => {
    const isFirst = range.baseOffset < 0;
    if (isFirst) range.baseOffset = baseOffset;
    range.nextOffset = nextOffset;
    if (isFirst || maxTimestamp > range.maxTimestamp) {
      range.maxTimestamp = maxTimestamp;
      range.maxTimestampOffset = baseOffset;
    }
    return false;
  });
  return range;
}

/** Visits the batches from `slot` on whose rows are only in memory. Returns whether `visit` stopped. */
function visitUnwritten(log: Log, segment: Segment, slot: number, visit: Visit): boolean {
  const from = (slot - segment.backlogFrom) * ROW_SIZE_BYTES;
  const end = (Math.min(segment.backlogTo, segment.slots) - segment.backlogFrom) * ROW_SIZE_BYTES;
  if (from < end && visitRows(segment.backlog.subarray(from), end - from, visit)) return true;
  for (let at = log.tailHead; at < log.tail.length; at++) {
    const entry = log.tail[at]!;
    if (entry.segment !== segment || entry.slot < slot || entry.kind !== EntryKind.batch) continue;
    if (visit(entry.baseOffset, entry.nextOffset, entry.maxTimestamp)) return true;
  }
  return false;
}

function visitRows(rows: Buffer, sizeBytes: number, visit: Visit): boolean {
  for (let at = 0; at < sizeBytes; at += ROW_SIZE_BYTES) {
    if (isOverflowSlot(rows, at) || rowKind(rows, at) !== EntryKind.batch) continue;
    if (visit(rowBaseOffset(rows, at), rowNextOffset(rows, at), rowMaxTimestamp(rows, at))) return true;
  }
  return false;
}
