/**
 * Decides whether an operation may block the event loop instead of using the thread pool. Handing it to a thread and
 * back costs about as much as a fast operation itself, but a slow one would delay every client.
 */

/** Weight of the latest operation in the mean. */
const LATEST_SHARE = 1 / 16;
/** An operation counts for at most this multiple of the limit, so that one outlier does not end blocking. */
const OUTLIER_FACTOR = 4;
/** An operation that takes this multiple of the limit ends blocking at once. */
const STALL_FACTOR = 50;
/** The pool is then used for this multiple of the last duration, and at least for `PAUSE_MS_MIN`. */
const PAUSE_FACTOR = 20;
const PAUSE_MS_MIN = 2_000;

/** Returns undefined if `meanMsMax` is 0: no operation blocks. */
export const blockingLimit = (meanMsMax = 0): BlockingLimit | undefined =>
  meanMsMax > 0 ? new BlockingLimit(meanMsMax) : undefined;

export class BlockingLimit {
  readonly #meanMsMax: number;
  #meanMs = 0;
  #pausedUntilMs = 0;

  /** @param meanMsMax  Limit on the mean duration of recent operations. */
  constructor(meanMsMax: number) {
    this.#meanMsMax = meanMsMax;
  }

  allows(nowMs: number): boolean {
    return nowMs >= this.#pausedUntilMs;
  }

  /** Records an operation that blocked. */
  blocked(beganMs: number, endedMs: number): void {
    const limitMs = this.#meanMsMax;
    const tookMs = endedMs - beganMs;
    this.#meanMs += (Math.min(tookMs, OUTLIER_FACTOR * limitMs) - this.#meanMs) * LATEST_SHARE;
    if (this.#meanMs <= limitMs && tookMs < STALL_FACTOR * limitMs) return;
    // After the pause, one more slow operation starts the next one.
    this.#meanMs = limitMs;
    this.#pausedUntilMs = endedMs + Math.max(PAUSE_MS_MIN, PAUSE_FACTOR * tookMs);
  }
}
