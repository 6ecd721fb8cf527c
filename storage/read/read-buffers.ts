/**
 * A pool of buffers for reads from files. A new buffer for each read takes 1.3 to 1.5 times as long as the
 * read itself (docs/internals/decisions/0001-index-and-offset.md), and its garbage collection stops the process for
 * milliseconds. Sizes are powers of two. The pool keeps as much memory as was recently in use at the same
 * time.
 */

import { discard } from '../../src/base/discard';
import { markReleased } from '../../src/base/released';
import type { LogStoreOptions } from '../types';

const SIZE_BYTES_MIN = 16_384;
/** Largest buffer in the pool. Larger ones are allocated for each read. */
export const READ_BUFFER_SIZE_BYTES_MAX = 2 << 20;
/** Memory that the pool always keeps. With 8 MiB, it kept growing for half an hour of mixed load. */
const KEPT_SIZE_BYTES_MIN = 1 << 20;
const KEPT_MS = 120_000;

/** The size of the buffer that `take` returns. */
export function bufferSizeBytesFor(sizeBytes: number): number {
  const size = Math.max(sizeBytes, SIZE_BYTES_MIN);
  return size <= READ_BUFFER_SIZE_BYTES_MAX ? 2 ** Math.ceil(Math.log2(size)) : size;
}

export class ReadBuffers {
  readonly #free = new Map<number, Buffer[]>();
  /** The number of holders beyond the first. */
  readonly #shares = new Map<Buffer, number>();
  readonly #usedSizeBytesMax: number;
  readonly #timers: LogStoreOptions['timers'];
  #timer: { cancel(): void } | null = null;
  #isStopped = false;
  #keptSizeBytes = 0;
  #usedSizeBytes = 0;
  /** Largest recent value of `#usedSizeBytes`. */
  #usedMostSizeBytes = 0;

  /** @param usedSizeBytesMax  From this size on `isFull` is true. `take` still succeeds. */
  constructor(usedSizeBytesMax: number, timers: LogStoreOptions['timers']) {
    this.#usedSizeBytesMax = usedSizeBytesMax;
    this.#timers = timers;
  }

  /** If true, nothing should be read ahead, and no result should keep a buffer that it does not fill. */
  get isFull(): boolean {
    return this.#usedSizeBytes >= this.#usedSizeBytesMax;
  }

  /** A buffer of at least `sizeBytes`. It is not cleared. */
  take(sizeBytes: number): Buffer {
    const size = bufferSizeBytesFor(sizeBytes);
    this.#usedSizeBytes += size;
    this.#usedMostSizeBytes = Math.max(this.#usedMostSizeBytes, this.#usedSizeBytes);
    const kept = this.#free.get(size)?.pop();
    if (kept === undefined) {
      // Free buffers of other sizes make room for the new one.
      this.#shrink();
      return Buffer.allocUnsafeSlow(size);
    }
    this.#keptSizeBytes -= size;
    return kept;
  }

  /** Adds a holder of a buffer in use. It is free when each has given it back. */
  share(buffer: Buffer): void {
    this.#shares.set(buffer, (this.#shares.get(buffer) ?? 0) + 1);
  }

  give(buffer: Buffer): void {
    const shareCount = this.#shares.get(buffer);
    if (shareCount === 1) this.#shares.delete(buffer);
    else if (shareCount !== undefined) this.#shares.set(buffer, shareCount - 1);
    if (shareCount !== undefined) return;
    const size = buffer.length;
    this.#usedSizeBytes -= size;
    // The last buffers may come back after `stop`, which must not start a timer again.
    if (this.#isStopped) return;
    if (size > READ_BUFFER_SIZE_BYTES_MAX) return discard(buffer);
    markReleased(buffer);
    const free = this.#free.get(size);
    if (free === undefined) this.#free.set(size, [buffer]);
    else free.push(buffer);
    this.#keptSizeBytes += size;
    if (this.#timer === null && this.#keptSizeBytes > KEPT_SIZE_BYTES_MIN) this.#watch();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#timer = null;
    this.#free.clear();
    this.#keptSizeBytes = 0;
  }

  /** Largest size of the unused buffers. */
  get #roomSizeBytes(): number {
    return KEPT_SIZE_BYTES_MIN + this.#usedMostSizeBytes - this.#usedSizeBytes;
  }

  #shrink(): void {
    for (let size = READ_BUFFER_SIZE_BYTES_MAX; this.#keptSizeBytes > this.#roomSizeBytes;) {
      const buffer = this.#free.get(size)?.pop();
      if (buffer === undefined) size /= 2;
      else {
        this.#keptSizeBytes -= size;
        discard(buffer);
      }
    }
  }

  #watch(): void {
    this.#timer = this.#timers.after(KEPT_MS, () => {
      this.#timer = null;
      this.#shrink();
      this.#usedMostSizeBytes = this.#usedSizeBytes;
      if (this.#keptSizeBytes > KEPT_SIZE_BYTES_MIN) this.#watch();
    });
  }
}
