/**
 * Reads the parts of entries from which a replica restores its state: the headers of batches, and complete
 * payloads of other entries. So a start need not read all batches since the last saved state.
 */
import { baseOffsetOf, HEADER_SIZE_BYTES, leaderEpochOf, magicOf, sizeBytesOf } from '../../protocol/batch';
import { Permits } from '../disk/permits';
import { CorruptEntryError } from '../errors';
import {
  ROW_SIZE_BYTES,
  readOverflow,
  rowBaseOffset,
  rowKind,
  rowLength,
  rowPosition,
  slotsOf,
} from '../format/rows';
import type { Log } from '../log/log';
import type { Segment } from '../log/segment';
import { EntryKind, type LogDone, type LogEntry } from '../types';
import type { EntryReaderOwner } from './entry-read';
import { entryAt, payloadDamage } from './row-entries';

/** Size of the part of a batch that is read. It covers a complete control batch, which has 78 bytes. */
export const HEAD_SIZE_BYTES = 128;

const HEADS_MAX = 512;
/** Reading over a gap of this size takes a volume, or the page cache, about as long as another read. */
const GAP_SIZE_BYTES_MAX = 64 << 10;
/** The limit for all reads of one call. */
const READ_SIZE_BYTES_MAX = 4 << 20;
/** All partitions recover at once, so only this many calls may have memory for more than their heads. */
const LARGE_CALLS_MAX = 4;

/** An entry, and the position of its batch in the data file. */
interface Head {
  readonly segment: Segment;
  readonly position: number;
  readonly length: number;
  /** `bytes` is empty for a batch that is not read yet. */
  readonly entry: LogEntry;
}

/** A range of a data file that one read covers, and the batches whose heads it has. */
interface Run {
  readonly segment: Segment;
  readonly from: number;
  to: number;
  readonly batches: Head[];
}

const NO_BYTES = Buffer.alloc(0);

export class HeadReader {
  readonly #owner: EntryReaderOwner;
  readonly #largeCalls = new Permits(LARGE_CALLS_MAX);

  constructor(owner: EntryReaderOwner) {
    this.#owner = owner;
  }

  /**
   * See `StoredLog.readHeads`. The log must contain `fromIndex`. `again` repeats the read from another index.
   */
  read(
    log: Log,
    fromIndex: number,
    again: (index: number) => void,
    done: LogDone<readonly LogEntry[]>,
  ): void {
    const inTail = log.tailAt(fromIndex);
    if (inTail !== undefined && !inTail.isInFileOnly) return done(null, memoryHeads(log, fromIndex));
    if (inTail !== undefined) return this.#readAll(log, bypassedHeads(log, fromIndex), done);
    const segment = log.segments[log.segmentOfIndex(fromIndex)]!;
    const at = segment.backlogAtIndex(fromIndex);
    if (at >= 0) {
      const end = segment.backlogSlots * ROW_SIZE_BYTES;
      return this.#readRows(log, segment, segment.backlog.subarray(at, end), done);
    }
    this.#owner.rows.readFromIndex(segment, fromIndex, HEADS_MAX, (error, rows) => {
      if (error !== null) return done(error, []);
      if (rows.length > 0) return this.#readRows(log, segment, rows, done);
      if (segment.isCompacted && segment.nextIndex <= log.lastIndex) again(segment.nextIndex);
      else done(null, []);
    });
  }

  #readRows(log: Log, segment: Segment, rows: Buffer, done: LogDone<readonly LogEntry[]>): void {
    const heads: Head[] = [];
    let at = 0;
    while (at < rows.length && heads.length < HEADS_MAX) {
      const length = rowLength(rows, at);
      const kind = rowKind(rows, at) as EntryKind;
      const next = at + slotsOf(kind, length) * ROW_SIZE_BYTES;
      if (next > rows.length) break;
      const isBatch = kind === EntryKind.batch;
      const bytes = isBatch ? NO_BYTES : readOverflow(rows, at + ROW_SIZE_BYTES, length);
      const reason = isBatch ? null : payloadDamage(rows, at, bytes);
      if (reason !== null) {
        const damage = new CorruptEntryError(segment.rowsPath, rowPosition(rows, at), reason);
        this.#owner.damaged(log, rowBaseOffset(rows, at), damage);
        if (heads.length === 0) return done(damage, []);
        break;
      }
      heads.push({ segment, position: rowPosition(rows, at), length, entry: entryAt(rows, at, bytes) });
      at = next;
    }
    this.#readAll(log, heads, done);
  }

  #readAll(log: Log, heads: readonly Head[], done: LogDone<readonly LogEntry[]>): void {
    const { runs, headCount } = runsOf(heads);
    const read = (then: typeof done): void => this.#readRuns(log, heads.slice(0, headCount), runs, then);
    const sizeBytes = runs.reduce((sum, { from, to }) => sum + to - from, 0);
    if (sizeBytes <= HEADS_MAX * HEAD_SIZE_BYTES) return read(done);
    this.#largeCalls.take(() =>
      read((error, entries) => {
        this.#largeCalls.release();
        done(error, entries);
      }),
    );
  }

  #readRuns(
    log: Log,
    heads: readonly Head[],
    runs: readonly Run[],
    done: LogDone<readonly LogEntry[]>,
  ): void {
    const views = new Map<Head, Buffer>();
    const check = (): void => this.#check(log, heads, (head) => views.get(head)!, done);
    let missing = runs.length;
    let failure: Error | null = null;
    if (missing === 0) return check();
    for (const { batches, from, segment, to } of runs) {
      const bytes = Buffer.allocUnsafe(to - from);
      for (const batch of batches)
        views.set(batch, bytes.subarray(batch.position - from, endOf(batch) - from));
      this.#owner.readBytes(log, segment, from, bytes, (error) => {
        failure ??= error;
        if (--missing > 0) return;
        if (failure === null) check();
        else done(failure, []);
      });
    }
  }

  /** Returns the entries before the first one whose batch does not match its row. */
  #check(
    log: Log,
    heads: readonly Head[],
    viewOf: (head: Head) => Buffer,
    done: LogDone<readonly LogEntry[]>,
  ): void {
    const entries: LogEntry[] = [];
    for (const head of heads) {
      const { entry, segment, position, length } = head;
      if (entry.kind !== EntryKind.batch) {
        entries.push(entry);
        continue;
      }
      const bytes = viewOf(head);
      const damage = headDamage(bytes, length, entry);
      if (damage !== null) {
        const corrupt = new CorruptEntryError(segment.dataPath, position, `entry ${entry.index}: ${damage}`);
        this.#owner.damaged(log, entry.baseOffset, corrupt);
        return entries.length > 0 ? done(null, entries) : done(corrupt, []);
      }
      entries.push({ ...entry, bytes });
    }
    done(null, entries);
  }
}

const endOf = ({ length, position }: Head): number => position + Math.min(length, HEAD_SIZE_BYTES);

/** Plans the reads for the first `headCount` of `heads`. */
function runsOf(heads: readonly Head[]): { readonly runs: readonly Run[]; readonly headCount: number } {
  const runs: Run[] = [];
  let sizeBytes = 0;
  for (const [number, head] of heads.entries()) {
    if (head.entry.kind !== EntryKind.batch) continue;
    if (sizeBytes >= READ_SIZE_BYTES_MAX) return { runs, headCount: number };
    const { position, segment } = head;
    let run = runs.at(-1);
    if (run?.segment !== segment || position < run.to || position - run.to > GAP_SIZE_BYTES_MAX) {
      run = { segment, from: position, to: position, batches: [] };
      runs.push(run);
    }
    sizeBytes += endOf(head) - run.to;
    run.to = endOf(head);
    run.batches.push(head);
  }
  return { runs, headCount: heads.length };
}

/** Returns the entries from `fromIndex` up to the first one whose bytes are not in memory. */
function memoryHeads(log: Log, fromIndex: number): LogEntry[] {
  const entries: LogEntry[] = [];
  for (let index = fromIndex; index <= log.lastIndex && entries.length < HEADS_MAX; index++) {
    const entry = log.tailAt(index)!;
    if (entry.isInFileOnly) break;
    const { term, kind, baseOffset, nextOffset, maxTimestamp } = entry;
    const view = entry.view(ROW_SIZE_BYTES);
    const bytes = kind === EntryKind.batch ? view.subarray(0, HEAD_SIZE_BYTES) : view;
    entries.push({ index, term, kind, baseOffset, nextOffset, maxTimestamp, bytes });
  }
  return entries;
}

function bypassedHeads(log: Log, fromIndex: number): Head[] {
  const heads: Head[] = [];
  for (let index = fromIndex; index <= log.lastIndex && heads.length < HEADS_MAX; index++) {
    const tailEntry = log.tailAt(index)!;
    if (!tailEntry.isInFileOnly) break;
    const { term, kind, baseOffset, nextOffset, maxTimestamp, segment, position, length } = tailEntry;
    const entry = { index, term, kind, baseOffset, nextOffset, maxTimestamp, bytes: NO_BYTES };
    heads.push({ segment, position, length, entry });
  }
  return heads;
}

function headDamage(bytes: Buffer, length: number, entry: LogEntry): string | null {
  if (length < HEADER_SIZE_BYTES || sizeBytesOf(bytes, 0) !== length) return 'the batch has the wrong length';
  if (magicOf(bytes, 0) !== 2) return 'no batch with magic 2 at this position';
  if (baseOffsetOf(bytes, 0) !== entry.baseOffset) return 'the batch has the wrong base offset';
  return leaderEpochOf(bytes, 0) === entry.term ? null : 'the batch has the wrong leader epoch';
}
