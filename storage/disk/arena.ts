/**
 * Memory for journal writes. The same bytes are later written to the segment, and until then readers use
 * them. So each user counts as one use of the slab, and its memory is free after the last one.
 */

import { assert } from '../../src/base/assert';
import { BufferView } from '../../src/base/buffer-internals';
import { markReleased } from '../../src/base/released';
import type { Disk } from './disk';

class WritableSlab {
  readonly memory: Buffer;
  /** False for memory of a replayed journal, which is not reused. */
  readonly isPooled: boolean;
  /** Start of the free part. */
  at = 0;
  uses = 0;
  readonly view: DataView;
  readonly #arrayBuffer: ArrayBufferLike;

  constructor(memory: Buffer, isPooled: boolean) {
    this.memory = memory;
    this.isPooled = isPooled;
    this.#arrayBuffer = memory.buffer;
    this.view = new DataView(memory.buffer, memory.byteOffset, memory.length);
  }

  /** A part of `memory`, several times faster than `subarray`. */
  range(at: number, sizeBytes: number): Buffer {
    return new BufferView(this.#arrayBuffer, this.memory.byteOffset + at, sizeBytes);
  }

  /** The next `sizeBytes` of the free part are in use until the slab is empty again. */
  fill(sizeBytes: number): void {
    this.at += sizeBytes;
  }

  empty(): void {
    markReleased(this.memory, this.at);
    this.at = 0;
  }

  addUse(): void {
    this.uses++;
  }

  removeUse(): void {
    assert(this.uses > 0);
    this.uses--;
  }
}

/** The read-only view for other files: only the methods above change the fields. */
export type Slab = Readonly<WritableSlab>;
export const Slab: new (memory: Buffer, isPooled: boolean) => Slab = WritableSlab;

/** The first slab is smaller: many brokers never need more, and start faster with it. */
const FIRST_SLAB_SIZE_BYTES_MAX = 256 << 10;

/** Free slabs that were not needed for this long are dropped, unless together they are smaller than the minimum. */
const KEPT_MS = 20_000;
const DROPPED_SIZE_BYTES_MIN = 1 << 20;

interface ArenaOptions {
  readonly slabSizeBytes: number;
  readonly freeSizeBytesMax: number;
  readonly isBorrowed?: boolean;
  /** Without timers, free slabs stay until `trim`. */
  readonly timers?: { after(delayMs: number, run: () => void): { cancel(): void } };
}

/** Hands out slabs of one size, and larger ones on request. */
export class Arena {
  readonly #disk: Disk;
  readonly slabSizeBytes: number;
  readonly #freeCountMax: number;
  readonly #isBorrowed: boolean;
  readonly #free: Slab[] = [];
  /** The fewest free slabs since the timer started. */
  #unneededCount = 0;
  #timers: ArenaOptions['timers'];
  #timer: { cancel(): void } | null = null;
  #current: Slab | null = null;
  #hasSlabs = false;
  /** Size of all slabs in use. */
  usedSizeBytes = 0;

  constructor(disk: Disk, options: ArenaOptions) {
    this.#timers = options.timers;
    this.#disk = disk;
    this.slabSizeBytes = options.slabSizeBytes;
    this.#isBorrowed = options.isBorrowed === true;
    this.#freeCountMax = Math.max(1, Math.floor(options.freeSizeBytesMax / options.slabSizeBytes));
  }

  /** More slabs are in use than writes alone would need. */
  get isOverused(): boolean {
    return this.usedSizeBytes > (this.#freeCountMax + 1) * this.slabSizeBytes;
  }

  /** Adds a use to a slab that has at least `sizeBytes` free and returns it. The caller then calls `fill`. */
  take(sizeBytes: number): Slab {
    let slab = this.#current;
    if (slab === null || slab.memory.length - slab.at < sizeBytes) {
      this.#current = slab = this.#fresh(sizeBytes);
    }
    if (slab.uses === 0) this.usedSizeBytes += slab.memory.length;
    slab.addUse();
    return slab;
  }

  release(slab: Slab): void {
    slab.removeUse();
    if (slab.uses > 0) return;
    if (!slab.isPooled) return;
    this.usedSizeBytes -= slab.memory.length;
    slab.empty();
    if (slab === this.#current) return;
    if (slab.memory.length === this.slabSizeBytes && this.#free.length < this.#freeCountMax) {
      this.#free.push(slab);
      if (this.#timer === null) this.#watch();
    } else this.#giveBack(slab);
  }

  /** Returns an unused slab to the system; false if there is none. */
  trim(): boolean {
    let slab = this.#free.pop();
    if (slab === undefined && this.#current?.uses === 0) {
      slab = this.#current;
      this.#current = null;
    }
    if (slab === undefined) return false;
    this.#giveBack(slab);
    return true;
  }

  /** Slabs may still be released, but no timer runs any more. */
  stop(): void {
    this.#timer?.cancel();
    this.#timers = undefined;
  }

  #watch(): void {
    if (this.#timers === undefined || this.#free.length * this.slabSizeBytes < DROPPED_SIZE_BYTES_MIN) return;
    this.#unneededCount = this.#free.length;
    this.#timer = this.#timers.after(KEPT_MS, () => {
      this.#timer = null;
      for (const slab of this.#free.splice(0, this.#unneededCount)) this.#giveBack(slab);
      this.#watch();
    });
  }

  #giveBack(slab: Slab): void {
    if (this.#isBorrowed) this.#disk.giveBack?.(slab.memory);
  }

  #fresh(sizeBytes: number): Slab {
    if (sizeBytes <= this.slabSizeBytes) {
      const slab = this.#free.pop();
      this.#unneededCount = Math.min(this.#unneededCount, this.#free.length);
      if (slab !== undefined) return slab;
    }
    const usual = this.#hasSlabs
      ? this.slabSizeBytes
      : Math.min(this.slabSizeBytes, FIRST_SLAB_SIZE_BYTES_MAX);
    this.#hasSlabs = true;
    const wanted = Math.max(sizeBytes, usual);
    const borrowed = this.#isBorrowed ? this.#disk.borrowAligned?.(wanted) : undefined;
    const memory = borrowed ?? this.#disk.allocateAligned(wanted);
    return new Slab(memory, true);
  }
}
