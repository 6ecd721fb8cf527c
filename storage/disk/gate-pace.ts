/** Derives from the durations of one kind of operation how many of them may be in flight, and how long to rest after each. */

/** Cloud volumes count up to this size as one operation. */
export const PIECE_SIZE_BYTES = 256 << 10;

/** `DiskClock` may show this much for an operation that was complete by the next turn of the event loop. */
const PROMPT_MS = 2.5;
/** The disk is slow if pieces take this much longer than that on average. */
const SLOW_MS = 0.75;
/** With these, it takes at least two outliers to make a disk count as slow. */
const SAMPLE_MS_MAX = 5;
const PIECE_WEIGHT = 1 / 16;
const WEIGHT_MAX = 1 / 8;
/** Paced operations are fast, so a disk counts as slow for this long after the last sign of it. */
const SLOW_FOR_MS = 15_000;

/** An operation has queued in the volume if it took this much longer than its round trips. */
const LATE_FACTOR = 1.25;
const LATE_MS = 1;
/** The rest is a multiple of the operation's time. It rises quickly and falls slowly, so that the volume seldom has a queue. */
const REST_FACTOR_MAX = 5;
const REST_FACTOR_STEP = 1.5;
const REST_FACTOR_DECAY = 1 - 1 / 256;

/** If callbacks wait this long for the event loop, the threads are idle for most of a turn. */
const LAG_MS = 4;
const EXTRA_COUNT_MAX = 64;
const EXTRA_COUNT_DECAY = 0.75;
const EXTRA_FOR_MS = 2_000;
/** On a slow disk the extra operations must fit into one turn, and into this time. Many syncs are fast only because they have nothing to write. */
const EXTRA_MS_MAX = 50;

export interface Completion {
  readonly sizeBytes: number;
  /** The time that the operation needs on an idle volume, whatever its size. */
  readonly floorMs: number;
  /** The time in the disk, and the time that the callback then waited for the event loop. */
  readonly diskMs: number;
  readonly lagMs: number;
  /** The operations that were in flight once it had begun. */
  readonly inFlightCount: number;
}

export class Pace {
  #meanMs = 0;
  #slowUntilMs = 0;
  #restFactor = 0;
  #extraCount = 0;
  #extraUntilMs = 0;
  #lagMs = 0;
  /** The disk's time for each of the operations that were not prompt. */
  #costMs = 0;

  isSlow(nowMs: number): boolean {
    return nowMs < this.#slowUntilMs;
  }

  /** Further operations that may be in flight. They double while the disk completes all of them within one long turn. */
  extraCount(nowMs: number): number {
    if (nowMs >= this.#extraUntilMs) return 0;
    const countMax = this.isSlow(nowMs)
      ? Math.min(this.#lagMs, EXTRA_MS_MAX) / this.#costMs
      : EXTRA_COUNT_MAX;
    return Math.floor(Math.min(this.#extraCount, countMax));
  }

  /** Returns how long to rest if clients need the disk. */
  completed({ diskMs, floorMs, inFlightCount, lagMs, sizeBytes }: Completion, nowMs: number): number {
    const pieceCount = Math.max(1, sizeBytes / PIECE_SIZE_BYTES);
    const sampleMs = Math.min(Math.max(0, diskMs - PROMPT_MS) / pieceCount, SAMPLE_MS_MAX);
    this.#meanMs += (sampleMs - this.#meanMs) * Math.min(pieceCount * PIECE_WEIGHT, WEIGHT_MAX);
    if (this.#meanMs > SLOW_MS) this.#slowUntilMs = nowMs + SLOW_FOR_MS;

    if (diskMs > PROMPT_MS)
      this.#costMs += ((diskMs / inFlightCount - this.#costMs) * WEIGHT_MAX) / inFlightCount;
    // The sync of a directory takes three turns, which neither raises nor lowers the count.
    if (lagMs < LAG_MS || diskMs > 3 * PROMPT_MS) this.#extraCount *= EXTRA_COUNT_DECAY;
    else if (diskMs <= PROMPT_MS) {
      this.#extraCount = Math.min(Math.max(this.extraCount(nowMs), 2 * inFlightCount), EXTRA_COUNT_MAX);
      this.#lagMs = lagMs;
      this.#extraUntilMs = nowMs + EXTRA_FOR_MS;
    }

    const lateMs = Math.max(PROMPT_MS, floorMs * LATE_FACTOR + LATE_MS);
    if (diskMs <= lateMs) this.#restFactor *= REST_FACTOR_DECAY;
    else this.#restFactor = Math.min(this.#restFactor + REST_FACTOR_STEP, REST_FACTOR_MAX);
    return this.#restFactor * Math.min(diskMs, lateMs);
  }
}
