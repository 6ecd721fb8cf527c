/**
 * Limits how much the heap may grow before V8 collects it: a lot if it grows within seconds, a little if that
 * takes minutes. Otherwise an idle broker would grow to four times the memory it uses. Garbage also holds
 * malloc memory, most of which malloc would never release: 3 MB per 10 million records.
 */

import { constants, PerformanceObserver } from 'node:perf_hooks';

/** V8's own limit: the heap grows to four times what is in use. */
const PERCENT_MAX = 300;
/** A lower limit saves nothing more, since the young generation is added to it. */
const PERCENT_MIN = 30;
/**
 * Target time between full collections. Each takes 15 to 50 ms of processor time, mostly on other threads.
 */
const INTERVAL_MS = 10_000;
/** Events closer together belong to the same collection. */
const SEPARATE_MS = 100;

/** Near the planned size. Less would leave the process collecting all the time. */
const TIGHT_PERCENT_MIN = 10;

/** The most garbage between two collections, as a share of the planned size. A process keeps much of what a burst took. */
const GARBAGE_SHARE = 1 / 8;

export class HeapGrowth {
  /** Allowed growth until the next full collection, relative to what was in use after the last one. */
  percent = PERCENT_MAX;
  readonly #heapBytes: number;
  #collectedAtMs = 0;

  /** @param heapBytes  The planned size. V8's own limit cannot be lowered in a running process. */
  constructor(heapBytes: number) {
    this.#heapBytes = heapBytes;
  }

  /** A full collection began at `atMs`, in milliseconds since the start of the process, and left `usedBytes`. */
  collected(atMs: number, usedBytes: number): void {
    const intervalMs = atMs - this.#collectedAtMs;
    if (intervalMs < SEPARATE_MS) return;
    this.#collectedAtMs = atMs;
    const wanted = Math.min(Math.max((this.percent * INTERVAL_MS) / intervalMs, PERCENT_MIN), PERCENT_MAX);
    // V8 has already set its next limit with the old value, so two steps of growth must fit.
    const room = this.#heapBytes / usedBytes;
    const factor = Math.min(1 + GARBAGE_SHARE * room, Math.sqrt(room), room / (1 + this.percent / 100));
    this.percent = Math.round(Math.min(wanted, Math.max(100 * (factor - 1), TIGHT_PERCENT_MIN)));
  }
}

/** Of the process's memory, for both halves of the young generation. */
const YOUNG_SHARE = 1 / 32;
/** V8 never lets them grow beyond this. */
const YOUNG_BYTES_MAX = 128 * 1024 * 1024;

/** V8 sizes the young generation for the machine if the limit is on a parent cgroup or in a setting. */
export class YoungGrowth {
  readonly bytesMax: number;
  readonly isLimited: boolean;
  /** By which V8 multiplies the size when many objects survive. With enough memory, it is large almost from the start. */
  factor: number;

  constructor(totalBytes: number) {
    this.bytesMax = totalBytes * YOUNG_SHARE;
    this.isLimited = this.bytesMax < YOUNG_BYTES_MAX;
    this.factor = this.isLimited ? 1 : 8;
  }

  /** Returns whether `factor` has changed for a young generation of `sizeBytes`. */
  maybeAdjust(sizeBytes: number): boolean {
    const before = this.factor;
    this.factor = 2 * sizeBytes <= this.bytesMax ? 2 : 1;
    return this.factor !== before;
  }
}

/** `onFull` gets the start time of a full collection, in milliseconds since the start of the process. */
export function afterEachCollection(onFull: (atMs: number) => void, onYoung = (): void => {}): void {
  const observer = new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      const { kind } = (entry as typeof entry & { readonly detail: { readonly kind: number } }).detail;
      if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) onFull(entry.startTime);
      else if (kind === constants.NODE_PERFORMANCE_GC_MINOR) onYoung();
    }
  });
  observer.observe({ entryTypes: ['gc'] });
}
