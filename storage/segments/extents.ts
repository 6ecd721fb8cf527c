/**
 * Memory for direct writes to data files. A direct write takes whole blocks: it repeats the last bytes before
 * it in the first block and ends with zeros. The memory is kept for a while to serve reads, because a direct
 * write leaves nothing in the page cache.
 */
import { Arena } from '../disk/arena';
import type { Disk } from '../disk/disk';
import { ROW_SIZE_BYTES } from '../format/rows';
import type { Extent, Segment } from '../log/segment';
import type { TailEntry } from '../log/tail-entry';
import { EntryKind, type LogStoreOptions } from '../types';
import { FEW_LOGS_SIZE_BYTES } from './lazy-memory';

/** All of it is freed after this time, or at most twice as long, without a new direct write. */
const KEPT_MS = 120_000;
/** Pause between two slabs, because freeing one blocks the event loop for some milliseconds. */
const GIVE_BACK_MS = 20;
/**
 * Number of slabs that the kept memory is divided into. A slab is reused when everything in it is released.
 */
const SLABS = 32;
const SLAB_SIZE_BYTES_MAX = 64 << 20;

export class Extents {
  readonly #arena: Arena;
  readonly #alignmentBytes: number;
  readonly #keptSizeBytesMax: number;
  readonly #timers: LogStoreOptions['timers'];
  /** In the order of time. Those before `#keptHead` are released. */
  #kept: Extent[] = [];
  #keptHead = 0;
  #keptSizeBytes = 0;
  #timer: { cancel(): void } | null = null;
  readonly #idle: () => void;
  #hasNew = false;

  /**
   * @param slabSizeBytesMin  Size of the largest batch that fits into a journal write.
   * @param idle              Called when there was no direct write for a while.
   */
  constructor(
    disk: Disk,
    slabSizeBytesMin: number,
    { journal, timers }: LogStoreOptions,
    idle: () => void = () => {},
  ) {
    this.#idle = idle;
    const wanted = journal.recentSizeBytesMax ?? -1;
    this.#keptSizeBytesMax = wanted >= 0 ? wanted : Math.min(journal.lazySizeBytesMax, FEW_LOGS_SIZE_BYTES);
    const slabSizeBytes = roundUp(this.#keptSizeBytesMax / SLABS, disk.alignmentBytes);
    this.#arena = new Arena(disk, {
      slabSizeBytes: Math.max(slabSizeBytesMin, Math.min(slabSizeBytes, SLAB_SIZE_BYTES_MAX)),
      freeSizeBytesMax: this.#keptSizeBytesMax,
      isBorrowed: true,
    });
    this.#alignmentBytes = disk.alignmentBytes;
    this.#timers = timers;
  }

  /** Larger writes are not copied to an extent. */
  get sizeBytesMax(): number {
    return this.#arena.slabSizeBytes - 2 * this.#alignmentBytes;
  }

  /** Copies the batches of `entries` for a write at `from`. The caller must call `keep` or `discard`. */
  build(segment: Segment, entries: readonly TailEntry[], from: number, sizeBytes: number): Extent {
    const align = this.#alignmentBytes;
    const headSizeBytes = from % align;
    const head = headSizeBytes === 0 ? null : lastBlockOf(segment, from, headSizeBytes);
    const usedSizeBytes = headSizeBytes + sizeBytes;
    const blocksSizeBytes = roundUp(usedSizeBytes, align);
    const slab = this.#arena.take(blocksSizeBytes);
    const blocks = slab.memory.subarray(slab.at, slab.at + blocksSizeBytes);
    slab.fill(blocksSizeBytes);
    head?.copy(blocks);
    let at = headSizeBytes;
    for (const entry of entries) {
      if (entry.kind === EntryKind.batch) at += entry.view(ROW_SIZE_BYTES).copy(blocks, at);
    }
    blocks.fill(0, usedSizeBytes);
    const isWhole = headSizeBytes === 0 || head !== null;
    return {
      segment,
      slab,
      blocks,
      blocksFrom: from - headSizeBytes,
      from,
      to: from + sizeBytes,
      isWhole,
    };
  }

  /** Keeps an extent for reads, after its bytes were written to the file. */
  keep(extent: Extent): void {
    if (extent.segment.isDropped || this.#keptSizeBytesMax < extent.blocks.length)
      return this.discard(extent);
    extent.segment.addExtent(extent);
    this.#kept.push(extent);
    this.#keptSizeBytes += extent.blocks.length;
    while (this.#isFull()) this.#forgetOldest();
    this.#hasNew = true;
    if (this.#timer === null) this.#watch();
  }

  /** Partly used slabs count completely. An eighth of the memory is reserved for writes in flight. */
  #isFull(): boolean {
    if (this.#keptHead === this.#kept.length) return false;
    const { slabSizeBytes, usedSizeBytes } = this.#arena;
    const max = this.#keptSizeBytesMax;
    return this.#keptSizeBytes > max || usedSizeBytes > Math.max(max * (7 / 8), 2 * slabSizeBytes);
  }

  /** Frees all memory. */
  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
    while (this.#keptHead < this.#kept.length) this.#forgetOldest();
    while (this.#arena.trim()) {}
  }

  discard(extent: Extent): void {
    this.#arena.release(extent.slab);
  }

  #watch(): void {
    this.#hasNew = false;
    this.#timer = this.#timers.after(KEPT_MS, () => {
      if (this.#hasNew) return this.#watch();
      while (this.#keptHead < this.#kept.length) this.#forgetOldest();
      this.#giveBack();
      this.#idle();
    });
  }

  #giveBack(): void {
    if (this.#hasNew) return this.#watch();
    const isMore = this.#arena.trim();
    this.#timer = isMore ? this.#timers.after(GIVE_BACK_MS, () => this.#giveBack()) : null;
  }

  #forgetOldest(): void {
    const oldest = this.#kept[this.#keptHead++]!;
    if (this.#keptHead * 2 > this.#kept.length) {
      this.#kept = this.#kept.slice(this.#keptHead);
      this.#keptHead = 0;
    }
    this.#keptSizeBytes -= oldest.blocks.length;
    oldest.segment.removeExtent(oldest);
    this.#arena.release(oldest.slab);
  }
}

const roundUp = (value: number, multiple: number): number => Math.ceil(value / multiple) * multiple;

/** The `sizeBytes` before `end`, which begin its block; null if they are not in memory. */
function lastBlockOf(segment: Segment, end: number, sizeBytes: number): Buffer | null {
  const last = segment.extents[segment.extents.length - 1];
  if (last === undefined || last.to !== end) return null;
  const from = end - sizeBytes;
  if (from < (last.isWhole ? last.blocksFrom : last.from)) return null;
  return last.blocks.subarray(from - last.blocksFrom, end - last.blocksFrom);
}

/** Fills `into` from `position` on. Returns false if some of the bytes are not in memory. */
export function copyFromExtents(segment: Segment, position: number, into: Buffer): boolean {
  const { extents } = segment;
  const end = position + into.length;
  if (extents.length === 0 || extents[extents.length - 1]!.to < end) return false;
  let low = 0;
  let high = extents.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (extents[middle]!.to <= position) low = middle + 1;
    else high = middle;
  }
  let at = position;
  for (let number = low; at < end; number++) {
    const extent = extents[number];
    if (extent === undefined || at < extent.from || at >= extent.to) return false;
    const to = Math.min(end, extent.to);
    extent.blocks.copy(into, at - position, at - extent.blocksFrom, to - extent.blocksFrom);
    at = to;
  }
  return true;
}
