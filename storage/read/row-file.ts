/** Searches the row file of a segment. */

import type { FilePool } from '../disk/file-pool';
import type { DiskGate } from '../disk/gate';
import { CorruptEntryError, readFailure } from '../errors';
import {
  isOverflowSlot,
  isOverflowValid,
  isRowValid,
  ROW_SIZE_BYTES,
  rowBaseOffset,
  rowIndex,
  rowPosition,
} from '../format/rows';
import type { Border, Segment } from '../log/segment';
import { BatchRows } from './batch-rows';

/** Slots per read. Payloads take fewer, so each such window contains a row or the end of the file. */
export const WINDOW_SLOTS = 256;
const SLOTS_MAX = 16_384;

export interface FoundRow {
  readonly slot: number;
  readonly index: number;
  readonly offset: number;
  readonly position: number;
}

type Found = (error: Error | null, row: FoundRow) => void;

export class RowFiles {
  readonly #files: FilePool;
  readonly #gate: DiskGate;

  constructor(files: FilePool, gate: DiskGate) {
    this.#gate = gate;
    this.#files = files;
  }

  /** Reads and checks slots [from, from + count), which must be in the file. */
  read(
    segment: Segment,
    from: number,
    count: number,
    done: (error: Error | null, rows: Buffer) => void,
  ): void {
    const rows = Buffer.allocUnsafe(count * ROW_SIZE_BYTES);
    this.#files.use(segment.rowsPath, false, (openError, file) => {
      if (openError !== null) return done(readFailure(openError), rows);
      const read = {
        position: from * ROW_SIZE_BYTES,
        into: rows,
        isAwaited: segment.isExpedited,
        isCached: !segment.isSealed,
      };
      this.#gate.read(file, read, (error, sizeBytes) => {
        done(error ?? checkSlots(segment, rows, from, sizeBytes), rows);
        // Only after `done`, which may read the data file: closing must wait until all reads have finished.
        this.#files.done(segment.rowsPath);
      });
    });
  }

  /** Reads the rows of the batches between `from` and position `end` of the data file. */
  readOfBatches(
    segment: Segment,
    from: Border,
    end: number,
    done: (error: Error | null, rows: BatchRows | null) => void,
  ): void {
    const { slot, position } = from;
    if (slot === undefined) {
      return this.findOffset(segment, from.offset, (error, row) => {
        if (error !== null) return done(error, null);
        this.readOfBatches(segment, { ...from, slot: row.slot }, end, done);
      });
    }
    const sizeBytesMean = segment.sizeBytes / segment.slots;
    const countMax = Math.min(SLOTS_MAX, WINDOW_SLOTS + Math.ceil((end - position) / sizeBytesMean));
    const parts: Buffer[] = [];
    const next = (from: number): void => {
      const count = Math.min(countMax, segment.writtenSlots - from);
      if (count <= 0) return done(null, new BatchRows(Buffer.concat(parts), slot, position));
      this.read(segment, from, count, (error, rows) => {
        if (error !== null) return done(error, null);
        parts.push(rows);
        // More rows after the last one in the window may have the same position.
        const isCovered = lastRowAtMost(rows, end, rowPosition) < lastRowAtMost(rows, Infinity, rowPosition);
        next(isCovered ? segment.writtenSlots : from + count);
      });
    };
    next(slot);
  }

  /**
   * Finds the row of `index`, which must be in the file. In a compacted segment, finds the last row up to
   * `index`, or the first row if there is none.
   */
  findIndex(segment: Segment, index: number, done: Found): void {
    const number = segment.sparse.lastAtIndex(index);
    const point = segment.sparse.at(number);
    if (segment.isCompacted) {
      const low = point?.slot ?? 0;
      // An index before the first row finds the first row.
      const high = Math.max(low + 1, segment.sparse.at(number + 1)?.slot ?? segment.writtenSlots);
      return this.#search(segment, low, high, index, rowIndex, done);
    }
    const low = Math.max(index - segment.firstIndex, point === null ? 0 : point.slot + (index - point.index));
    const high = segment.slots - (segment.nextIndex - 1 - index);
    this.#search(
      segment,
      Math.min(low, segment.writtenSlots - 1),
      Math.min(high, segment.writtenSlots),
      index,
      rowIndex,
      done,
    );
  }

  /**
   * Reads up to `countMax` rows from `index` on. There are none if neither it nor a later one is in the file.
   */
  readFromIndex(
    segment: Segment,
    index: number,
    countMax: number,
    done: (error: Error | null, rows: Buffer) => void,
  ): void {
    if (segment.writtenSlots === 0) return done(null, NO_ROWS);
    this.findIndex(segment, index, (error, row) => {
      if (error !== null) return done(error, NO_ROWS);
      const count = Math.min(countMax, segment.writtenSlots - row.slot);
      if (count <= 0 || (row.index !== index && !segment.isCompacted)) return done(null, NO_ROWS);
      this.read(segment, row.slot, count, (readError, rows) => {
        if (readError !== null || row.index >= index) return done(readError, rows);
        const next = rowAfter(rows, 0);
        done(null, next < 0 ? NO_ROWS : rows.subarray(next));
      });
    });
  }

  /**
   * Finds the last row with a base offset up to `offset`, or the first row if a compacted segment has none.
   */
  findOffset(segment: Segment, offset: number, done: Found): void {
    const number = segment.sparse.lastAtOffset(offset);
    const low = segment.sparse.at(number)?.slot ?? 0;
    const high = Math.max(low + 1, segment.sparse.at(number + 1)?.slot ?? segment.writtenSlots);
    this.#search(segment, low, Math.min(high, segment.writtenSlots), offset, rowBaseOffset, done);
  }

  /**
   * Finds the last row in slots [low, high) whose `key` is at most `value`, by binary search. The first row
   * must be one.
   */
  #search(
    segment: Segment,
    low: number,
    high: number,
    value: number,
    key: (rows: Buffer, at: number) => number,
    done: Found,
  ): void {
    const isLast = high - low <= WINDOW_SLOTS;
    const from = isLast ? low : (low + high) >> 1;
    const count = Math.min(WINDOW_SLOTS, high - from);
    this.read(segment, from, count, (error, rows) => {
      if (error !== null) return done(error, NO_ROW);
      const last = lastRowAtMost(rows, value, key);
      if (isLast) {
        if (last < 0 && rows.length > 0 && segment.isCompacted) return done(null, foundRow(rows, 0, from));
        if (last < 0) return done(corrupt(segment, from, 'no such row'), NO_ROW);
        return done(null, foundRow(rows, last, from));
      }
      const isInWindow = last >= 0 && rowAfter(rows, last) >= 0;
      if (isInWindow) return done(null, foundRow(rows, last, from));
      if (last >= 0) this.#search(segment, from + last / ROW_SIZE_BYTES, high, value, key, done);
      else this.#search(segment, low, from, value, key, done);
    });
  }
}

const NO_ROWS = Buffer.alloc(0);
const NO_ROW: FoundRow = { slot: 0, index: 0, offset: 0, position: 0 };

function foundRow(rows: Buffer, at: number, from: number): FoundRow {
  return {
    slot: from + at / ROW_SIZE_BYTES,
    index: rowIndex(rows, at),
    offset: rowBaseOffset(rows, at),
    position: rowPosition(rows, at),
  };
}

function lastRowAtMost(rows: Buffer, value: number, key: (rows: Buffer, at: number) => number): number {
  let last = -1;
  for (let at = 0; at < rows.length; at += ROW_SIZE_BYTES) {
    if (isOverflowSlot(rows, at)) continue;
    if (key(rows, at) > value) break;
    last = at;
  }
  return last;
}

function rowAfter(rows: Buffer, at: number): number {
  for (let next = at + ROW_SIZE_BYTES; next < rows.length; next += ROW_SIZE_BYTES) {
    if (!isOverflowSlot(rows, next)) return next;
  }
  return -1;
}

function checkSlots(
  segment: Segment,
  rows: Buffer,
  from: number,
  sizeBytes: number,
): CorruptEntryError | null {
  if (sizeBytes < rows.length)
    return corrupt(segment, from + Math.floor(sizeBytes / ROW_SIZE_BYTES), 'the file ends');
  for (let at = 0; at < rows.length; at += ROW_SIZE_BYTES) {
    const isValid = isOverflowSlot(rows, at)
      ? isOverflowValid(rows, at, segment.generation)
      : isRowValid(rows, at, segment.generation);
    if (!isValid) return corrupt(segment, from + at / ROW_SIZE_BYTES, 'the row fails its checksum');
  }
  return null;
}

const corrupt = (segment: Segment, slot: number, reason: string): CorruptEntryError =>
  new CorruptEntryError(segment.rowsPath, slot * ROW_SIZE_BYTES, reason);
