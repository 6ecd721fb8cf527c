/** Limits the memory of entries that are in the journal and not yet in their segments. */
import type { Arena } from '../disk/arena';
import { recordSizeBytes } from '../format/journal-format';
import { ROW_SIZE_BYTES } from '../format/rows';
import type { Log } from '../log/log';
import type { TailEntry } from '../log/tail-entry';

/** A log with little to write takes a block of the disk in each of its files, and perhaps one for their directory. */
const LOG_SIZE_BYTES = 3 * 4096;

/**
 * The limit grows with the number of logs in memory, up to the configured maximum. Each write to a segment has a fixed
 * cost, so thousands of logs need room to collect several batches each, and a few logs gain nothing from it.
 */
export const FEW_LOGS_SIZE_BYTES = 16 << 20;
const SIZE_BYTES_PER_LOG = 64 << 10;
/** Room for the entries that arrive while others are written to their segments. */
const HEADROOM_BYTES = 8 << 20;

export class LazyMemory {
  readonly #arena: Arena;
  readonly #sizeBytesMax: number;
  /**
   * The last journal write on stable storage: its entries and those before it may leave memory for their
   * segments.
   */
  #durableSequence: number;
  #sizeBytes = 0;
  #logCount = 0;
  /** Since little memory was last in use. A limit that fell with each written log would keep the memory full. */
  #peakLogCount = 0;
  #limitBytes = 0;
  /** After a start it is above `sizeBytesMax` until the replayed entries are written. */
  #sizeBytesCap = 0;

  constructor(arena: Arena, sizeBytesMax: number, durableSequence: number) {
    this.#arena = arena;
    this.#durableSequence = durableSequence;
    this.#sizeBytesMax = sizeBytesMax;
    this.#setPeak(0);
  }

  get durableSequence(): number {
    return this.#durableSequence;
  }

  /** Journal write `sequence` is on stable storage. */
  stored(sequence: number): void {
    this.#durableSequence = sequence;
  }

  /** Space that the entries will take when they are written to their segments, or a little less. */
  get unwrittenSizeBytes(): number {
    return this.#sizeBytes + this.#logCount * LOG_SIZE_BYTES;
  }

  /** If true, the next journal write waits until some entries are in their segments. */
  get isFull(): boolean {
    const isStarting = this.#sizeBytesCap !== this.#sizeBytesMax;
    return this.#sizeBytes >= (isStarting ? this.#sizeBytesCap : this.#limitBytes);
  }

  #setPeak(logCount: number): void {
    this.#peakLogCount = logCount;
    const wantedBytes = logCount * SIZE_BYTES_PER_LOG;
    this.#limitBytes = Math.min(this.#sizeBytesMax, Math.max(FEW_LOGS_SIZE_BYTES, wantedBytes));
  }

  /** If true, entries are written to their segments even in small pieces. */
  get isPressed(): boolean {
    const easyBytes = this.#easyBytes;
    return this.#sizeBytes > easyBytes || this.#arena.usedSizeBytes > easyBytes + this.#arena.slabSizeBytes;
  }

  /** Segment writes do not keep up: half of the headroom is used. */
  get isBehind(): boolean {
    return 2 * this.#sizeBytes > this.#easyBytes + this.#limitBytes;
  }

  get #easyBytes(): number {
    return Math.max(this.#limitBytes / 2, this.#limitBytes - HEADROOM_BYTES);
  }

  /** Called after a start, when `hold` was called for all replayed entries. */
  begin(): void {
    this.#sizeBytesCap = Number.POSITIVE_INFINITY;
    this.#lowerCap();
  }

  /** Counts an entry whose bytes are in the memory of a journal write. */
  hold(log: Log, entry: TailEntry): void {
    if (entry.slab === null) return;
    const sizeBytes = recordSizeBytes(ROW_SIZE_BYTES + entry.length);
    this.#sizeBytes += sizeBytes;
    if (log.files.lazySizeBytes === 0 && ++this.#logCount > this.#peakLogCount) this.#setPeak(this.#logCount);
    log.files.lazySizeBytes += sizeBytes;
  }

  /** Releases the memory of an entry. */
  letGo(log: Log, entry: TailEntry): void {
    if (entry.slab === null) return;
    const sizeBytes = recordSizeBytes(ROW_SIZE_BYTES + entry.length);
    this.#sizeBytes -= sizeBytes;
    log.files.lazySizeBytes -= sizeBytes;
    if (log.files.lazySizeBytes === 0) this.#logCount--;
    if (this.#sizeBytes < FEW_LOGS_SIZE_BYTES / 2 && this.#logCount < this.#peakLogCount)
      this.#setPeak(this.#logCount);
    this.#lowerCap();
    this.#arena.release(entry.slab);
  }

  /** After a start, appends need not wait for all replayed entries, but must not add much to them. */
  #lowerCap(): void {
    if (this.#sizeBytesCap <= this.#sizeBytesMax) return;
    const cap = Math.min(this.#sizeBytesCap, this.#sizeBytes + this.#sizeBytesMax / 2);
    this.#sizeBytesCap = Math.max(cap, this.#sizeBytesMax);
  }
}
