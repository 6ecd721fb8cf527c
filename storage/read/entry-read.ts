/** Reads and checks complete entries, for other replicas, for compaction and for the background scan. */

import { CorruptEntryError, OffsetOutOfRangeError } from '../errors';
import { ROW_SIZE_BYTES, rowPosition, slotsOf } from '../format/rows';
import type { Log } from '../log/log';
import type { Segment } from '../log/segment';
import type { TailEntry } from '../log/tail-entry';
import { EntryKind, type LogDone, type LogEntry } from '../types';
import { batchDamage } from './batch-walk';
import { entriesOf, payloadDamage, rangeOf } from './row-entries';
import type { RowFiles } from './row-file';

const ENTRIES_SLOTS = 512;
const NO_BYTES = Buffer.alloc(0);

export interface EntryReaderOwner {
  readonly rows: RowFiles;
  /** Fills `into` from the data file. */
  readBytes(
    log: Log,
    segment: Segment,
    position: number,
    into: Buffer,
    done: (error: Error | null) => void,
  ): void;
  damaged(log: Log, offset: number, error: CorruptEntryError): void;
}

export class EntryReader {
  readonly #owner: EntryReaderOwner;

  constructor(owner: EntryReaderOwner) {
    this.#owner = owner;
  }

  /** See `StoredLog.readEntries`. */
  read(log: Log, fromIndex: number, sizeBytesMax: number, done: LogDone<readonly LogEntry[]>): void {
    if (fromIndex < log.firstIndex || log.isDeleted) {
      return done(new OffsetOutOfRangeError(fromIndex, log.firstIndex, log.lastIndex + 1), []);
    }
    if (fromIndex > log.lastIndex) return done(null, []);
    const inTail = log.tailAt(fromIndex);
    if (inTail !== undefined && !inTail.isInFileOnly)
      return done(...tailEntries(log, fromIndex, sizeBytesMax));
    const segment = log.segments[log.segmentOfIndex(fromIndex)]!;
    const again = (index: number): void => this.read(log, index, sizeBytesMax, done);
    const finish = unlessGone(log, segment, fromIndex, again, done);
    if (inTail !== undefined) return this.#readBypassed(log, bypassedRun(log, inTail, sizeBytesMax), finish);
    const at = segment.backlogAtIndex(fromIndex);
    if (at >= 0) {
      const end = segment.backlogSlots * ROW_SIZE_BYTES;
      return this.#readRows(log, segment, segment.backlog.subarray(at, end), sizeBytesMax, finish);
    }
    this.#readRowsFromFile(log, segment, fromIndex, sizeBytesMax, again, finish);
  }

  /** Returns the entries before the first damaged one. */
  #readBypassed(log: Log, run: readonly TailEntry[], done: LogDone<readonly LogEntry[]>): void {
    const { position: from, segment } = run[0]!;
    const all = Buffer.allocUnsafeSlow(run.reduce((sum, { length }) => sum + length, 0));
    this.#owner.readBytes(log, segment, from, all, (error) => {
      if (error !== null) return done(error, []);
      const entries: LogEntry[] = [];
      for (const { index, term, kind, baseOffset, nextOffset, maxTimestamp, position, length } of run) {
        const bytes = all.subarray(position - from, position - from + length);
        const entry: LogEntry = { index, term, kind, baseOffset, nextOffset, maxTimestamp, bytes };
        const damage = entryDamage(entry);
        if (damage !== null) {
          const corrupt = new CorruptEntryError(segment.dataPath, position, damage);
          this.#owner.damaged(log, baseOffset, corrupt);
          return entries.length > 0 ? done(null, entries) : done(corrupt, []);
        }
        entries.push(entry);
      }
      done(null, entries);
    });
  }

  #readRowsFromFile(
    log: Log,
    segment: Segment,
    fromIndex: number,
    sizeBytesMax: number,
    again: (index: number) => void,
    done: LogDone<readonly LogEntry[]>,
  ): void {
    this.#owner.rows.readFromIndex(segment, fromIndex, ENTRIES_SLOTS, (error, rows) => {
      if (error !== null) return done(error, []);
      if (rows.length > 0) return this.#readRows(log, segment, rows, sizeBytesMax, done);
      // Without the row, compaction has removed the rest of the segment, or a truncation has cut the log.
      if (segment.isCompacted && segment.nextIndex <= log.lastIndex) again(segment.nextIndex);
      else done(null, []);
    });
  }

  /** Reads the entries of `rows`, whose first slot is a row. */
  #readRows(
    log: Log,
    segment: Segment,
    rows: Buffer,
    sizeBytesMax: number,
    done: LogDone<readonly LogEntry[]>,
  ): void {
    const { end, from, to } = rangeOf(rows, sizeBytesMax);
    if (to === from) return this.#checkEntries(log, segment, rows, entriesOf(rows, end, NO_BYTES, 0), done);
    const bytes = Buffer.allocUnsafeSlow(to - from);
    this.#owner.readBytes(log, segment, from, bytes, (error) => {
      if (error !== null) return done(error, []);
      this.#checkEntries(log, segment, rows, entriesOf(rows, end, bytes, from), done);
    });
  }

  /** Returns the entries before the first damaged one. */
  #checkEntries(
    log: Log,
    segment: Segment,
    rows: Buffer,
    entries: readonly LogEntry[],
    done: LogDone<readonly LogEntry[]>,
  ): void {
    let at = 0;
    for (const entry of entries) {
      const isBatch = entry.kind === EntryKind.batch;
      const damage = isBatch ? entryDamage(entry) : payloadDamage(rows, at, entry.bytes);
      if (damage !== null) {
        const path = isBatch ? segment.dataPath : segment.rowsPath;
        const corrupt = new CorruptEntryError(path, rowPosition(rows, at), `entry ${entry.index}: ${damage}`);
        this.#owner.damaged(log, entry.baseOffset, corrupt);
        const good = entries.slice(0, entries.indexOf(entry));
        return good.length > 0 ? done(null, good) : done(corrupt, []);
      }
      at += slotsOf(entry.kind, entry.bytes.length) * ROW_SIZE_BYTES;
    }
    done(null, entries);
  }
}

/**
 * Retention, truncation or compaction may delete the file of `segment` during a read. That is not corruption:
 * the read returns an OffsetOutOfRangeError, or is retried after a compaction.
 */
export function unlessGone(
  log: Log,
  segment: Segment,
  fromIndex: number,
  again: (index: number) => void,
  done: LogDone<readonly LogEntry[]>,
): LogDone<readonly LogEntry[]> {
  return (error, entries) => {
    if (error !== null && segment.isReplaced && !log.isDeleted) return again(fromIndex);
    const isGone = segment.isDropped || log.isDeleted;
    if (error === null || !isGone) return done(error, entries);
    done(new OffsetOutOfRangeError(fromIndex, log.firstIndex, log.lastIndex + 1), []);
  };
}

/** The error of a read from `offset` on if the log is quarantined there, else null. */
export function quarantineError(log: Log, offset: number, endOffset: number): Error | null {
  const { quarantine } = log;
  if (quarantine === null || offset < quarantine.offset || offset >= Math.min(endOffset, log.endOffset))
    return null;
  return new CorruptEntryError(log.directory, offset, quarantine.reason);
}

/**
 * The entries from `first` on that one file read returns. A replica that is catching up writes thousands of
 * small batches that bypass the journal, and after a replay none of them is in memory.
 */
function bypassedRun(log: Log, first: TailEntry, sizeBytesMax: number): readonly TailEntry[] {
  const run = [first];
  for (let end = first.position + first.length; run.length < ENTRIES_SLOTS;) {
    const next = log.tailAt(first.index + run.length);
    if (next?.isInFileOnly !== true || next.segment !== first.segment || next.position !== end) break;
    end += next.length;
    if (end - first.position > sizeBytesMax) break;
    run.push(next);
  }
  return run;
}

function tailEntries(log: Log, fromIndex: number, sizeBytesMax: number): [Error | null, LogEntry[]] {
  const entries: LogEntry[] = [];
  let sizeBytes = 0;
  for (let index = fromIndex; index <= log.lastIndex; index++) {
    const entry: TailEntry = log.tailAt(index)!;
    if (entry.isInFileOnly) break;
    if (entries.length > 0 && sizeBytes + entry.length > sizeBytesMax) break;
    sizeBytes += entry.length;
    const { term, kind, baseOffset, nextOffset, maxTimestamp } = entry;
    const bytes = Buffer.from(entry.view(ROW_SIZE_BYTES));
    const read = { index, term, kind, baseOffset, nextOffset, maxTimestamp, bytes };
    const damage = log.quarantine === null ? null : tailDamage(entry, read);
    if (damage !== null) {
      const corrupt = new CorruptEntryError(log.directory, baseOffset, `entry ${index}: ${damage}`);
      return entries.length > 0 ? [null, entries] : [corrupt, []];
    }
    entries.push(read);
  }
  return [null, entries];
}

/**
 * Replay took the entry from the journal without checking its payload. In a corrupt log each entry is
 * checked, and intact entries after the corruption are still replicated: otherwise such a leader could never
 * transfer leadership.
 */
function tailDamage({ slab, rowAt }: TailEntry, entry: LogEntry): string | null {
  if (entry.kind === EntryKind.batch) return entryDamage(entry);
  return slab === null ? null : payloadDamage(slab.memory, rowAt, entry.bytes);
}

function entryDamage(entry: LogEntry): string | null {
  if (entry.kind !== EntryKind.batch) return null;
  return batchDamage(entry.bytes, 0, entry.bytes.length, entry.baseOffset, entry.term);
}
