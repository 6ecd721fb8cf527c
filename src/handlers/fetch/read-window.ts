/**
 * The reads of one fetch that have begun, and whose outcomes it has not taken yet. A read of a file takes at least a turn
 * of the event loop, so the reads of many partitions must overlap. Their outcomes are taken in the order of the reads.
 */
import type { FetchOutcome } from '../../partition/types';

const OVERLAPPING_READS_MAX = 64;

export interface WindowRead<Part> {
  readonly part: Part;
  /** The most that it can return, and then what it has returned. */
  sizeBytes: number;
  outcome: FetchOutcome | null;
}

export class ReadWindow<Part> {
  /** The sum over all reads. */
  sizeBytes = 0;
  runningCount = 0;
  readonly #reads: WindowRead<Part>[] = [];
  /**
   * It grows by one with each read that has had to wait. So on a slow disk, the running reads take no longer than
   * those before them.
   */
  #runningCountMax = 1;
  #isAbandoned = false;

  get isEmpty(): boolean {
    return this.#reads.length === 0;
  }

  get isFull(): boolean {
    return this.runningCount >= this.#runningCountMax;
  }

  /** `read` calls back once, at once or later. `onEnded` is called only in the second case. */
  begin(
    part: Part,
    sizeBytesMax: number,
    read: (done: (outcome: FetchOutcome) => void) => void,
    onEnded: () => void,
  ): void {
    const begun: WindowRead<Part> = { part, sizeBytes: sizeBytesMax, outcome: null };
    let hasWaited = false;
    this.#reads.push(begun);
    this.sizeBytes += sizeBytesMax;
    this.runningCount++;
    read((outcome) => {
      if (this.#isAbandoned) return outcome.release();
      this.runningCount--;
      this.sizeBytes += outcome.sizeBytes - begun.sizeBytes;
      begun.sizeBytes = outcome.sizeBytes;
      begun.outcome = outcome;
      if (!hasWaited) return;
      this.#runningCountMax = Math.min(this.#runningCountMax + 1, OVERLAPPING_READS_MAX);
      onEnded();
    });
    hasWaited = true;
  }

  /** Returns the oldest read if it has ended. The caller must release its outcome. */
  take(): WindowRead<Part> | null {
    const oldest = this.#reads[0];
    if (oldest === undefined || oldest.outcome === null) return null;
    this.#reads.shift();
    this.sizeBytes -= oldest.sizeBytes;
    return oldest;
  }

  /** Releases all outcomes that were not taken, also those that are still to come. */
  abandon(): void {
    this.#isAbandoned = true;
    for (const { outcome } of this.#reads.splice(0)) outcome?.release();
  }
}
