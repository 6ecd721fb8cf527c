/**
 * Decides whether an operation may block the event loop instead of using the thread pool. Handing it to a thread and
 * back costs about as much as a fast operation itself, but a slow one would delay every client.
 */

/** Weight of the latest operation in the mean. */
const LATEST_SHARE = 1 / 16;
/** An operation counts for at most this multiple of the limit, so that one outlier does not end blocking. */
const OUTLIER_FACTOR = 4;
/**
 * Blocking also ends when a run of operations exceeds its limits by this multiple of the limit in total: one stall, or
 * outliers so frequent that the true mean is too high.
 */
const EXCESS_FACTOR = 49;
/** The pool is then used for this multiple of the time lost, and at least for `PAUSE_MS_MIN`. */
const PAUSE_FACTOR = 20;
const PAUSE_MS_MIN = 2_000;
/**
 * The mean after a pause, relative to the limit. It leaves room for one outlier: the first operation on an idle device
 * is often slow, so a load that comes in bursts would start each of them with another pause.
 */
const RESUMED_SHARE = 0.75;

type AfterCall = (run: () => void) => void;

/** Returns undefined if `meanMsMax` is 0: no operation blocks. */
export const blockingLimit = (meanMsMax = 0, afterCall?: AfterCall): BlockingLimit | undefined =>
  meanMsMax > 0 ? new BlockingLimit(meanMsMax, afterCall) : undefined;

export class BlockingLimit {
  readonly #meanMsMax: number;
  #meanMs = 0;
  #excessMs = 0;
  #pausedUntilMs = 0;

  /**
   * @param meanMsMax  Limit on the mean duration of recent operations.
   * @param afterCall  Defers the callback of an operation that blocked. By default the disk uses a tick.
   */
  constructor(
    meanMsMax: number,
    readonly afterCall?: AfterCall,
  ) {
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
    this.#excessMs = Math.max(0, this.#excessMs + tookMs - limitMs);
    if (this.#meanMs <= limitMs && this.#excessMs < EXCESS_FACTOR * limitMs) return;
    this.#pausedUntilMs = endedMs + Math.max(PAUSE_MS_MIN, PAUSE_FACTOR * (this.#excessMs + limitMs));
    this.#meanMs = RESUMED_SHARE * limitMs;
    this.#excessMs = 0;
  }
}
