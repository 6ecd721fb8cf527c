import type { Slab } from '../disk/arena';
import { EntryKind, type LogEntry } from '../types';
import type { Segment } from './segment';

/**
 * An entry whose bytes or row its segment has not taken over yet. Its bytes are in the memory of the caller
 * of `append` until a journal write copies them. Those of an entry that bypasses the journal stay there until
 * it is stored.
 */
class WritableTailEntry {
  readonly index: number;
  readonly term: number;
  readonly kind: EntryKind;
  readonly baseOffset: number;
  readonly nextOffset: number;
  readonly maxTimestamp: number;
  readonly length: number;
  readonly segment: Segment;
  readonly position: number;
  readonly slot: number;
  bytes: Buffer | null;
  slab: Slab | null = null;
  /** Position of the row in `slab`; the bytes follow it. */
  rowAt = 0;
  /** The journal write that has it; 0 before there is one. */
  sequence = 0;
  isBypassed = false;
  /** It bypassed the journal, and its bytes are synced in the data file. */
  isSynced = false;
  /** The data file has its bytes. */
  isWritten = false;
  /** Truncated, or its log was deleted: writes of it that are still in flight do not count. */
  isDropped = false;
  /** When write caching counted it, on the monotonic clock. */
  takenMs = 0;

  constructor(entry: LogEntry, segment: Segment, length: number) {
    this.index = entry.index;
    this.term = entry.term;
    this.kind = entry.kind;
    this.baseOffset = entry.baseOffset;
    this.nextOffset = entry.nextOffset;
    this.maxTimestamp = entry.maxTimestamp;
    this.length = length;
    this.bytes = entry.bytes;
    this.segment = segment;
    this.position = segment.sizeBytes;
    this.slot = segment.slots;
  }

  /** Its row and bytes are at `rowAt` of `slab`, in journal write `sequence`. */
  copied(slab: Slab, rowAt: number, sequence: number): void {
    this.slab = slab;
    this.rowAt = rowAt;
    this.bytes = null;
    this.sequence = sequence;
  }

  /** Journal write `sequence` has its row. */
  journaled(sequence: number): void {
    this.sequence = sequence;
  }

  /** Marks the batch as bypassing the journal. */
  bypass(): void {
    this.isBypassed = this.kind === EntryKind.batch;
  }

  written(): void {
    this.isWritten = true;
  }

  synced(): void {
    this.isWritten = this.isSynced = true;
  }

  /** Recovery read the bytes from the data file; they may be only in the page cache. */
  found(bytes: Buffer): void {
    this.bytes = bytes;
  }

  /** The memory of the caller of `append` is not needed any more. */
  retired(): void {
    this.bytes = null;
  }

  taken(nowMs: number): void {
    this.takenMs = nowMs;
  }

  dropped(): void {
    this.isDropped = true;
  }

  get generation(): number {
    return this.segment.generation;
  }

  /** Replayed after it bypassed the journal: only the data file has its bytes. */
  get isInFileOnly(): boolean {
    return this.slab === null && this.bytes === null;
  }

  /** Bytes of the batch or payload, wherever they are now. */
  view(rowSizeBytes: number): Buffer {
    if (this.slab === null) return this.bytes!;
    return this.slab.range(this.rowAt + rowSizeBytes, this.length);
  }
}

/** The read-only view for other files: only the methods above change the fields. */
export type TailEntry = Readonly<WritableTailEntry>;
export const TailEntry: new (...parameters: ConstructorParameters<typeof WritableTailEntry>) => TailEntry =
  WritableTailEntry;
