/**
 * Decides when a journal write should linger for entries that are likely to arrive. Clients with several
 * requests in flight respond to a burst of acknowledgements with as many new requests, microseconds apart. If
 * the first one started a write, the others would wait for two fsyncs instead of one.
 *
 * An entry lingers for less than a millisecond, and a lone entry does not wait at all.
 */

/**
 * The first entry waits for this fraction of the write time, within these bounds: the slower the disk and
 * CPU, the further apart requests arrive and the more a second write costs.
 */
const GATHER_SHARE = 0.75;
const GATHER_MS_MIN = 0.1;
const GATHER_MS_MAX = 0.4;
/** Weight of the latest write in the average write time. */
const LAST_WRITE_SHARE = 1 / 8;
/**
 * Two sets of clients may alternate, each in its own write. Once in this many writes, one set waits for the
 * other, so that they share a write from then on.
 */
const MERGE_EVERY = 16;
/** Length of that wait relative to the usual one. */
const MERGE_FACTOR = 1.5;
/** The event loop spins while waiting. This bounds the spinning, also if the clock does not advance between turns. */
const TURNS_MAX = 32;

/** Most calls do not need the time, and reading it is not free. */
interface Clock {
  nowMs(): number;
}

export class Gathering {
  #waitingCount = 0;
  #firstMs = 0;
  #expectedCount = 0;
  #mergeUntilMs = 0;
  #writeCount = 0;
  #turns = 0;
  #gatherMs = GATHER_MS_MIN;

  /** Records entries that are waiting for a journal write. */
  added(count: number, clock: Clock): void {
    if (this.#waitingCount === 0) this.#firstMs = clock.nowMs();
    this.#waitingCount += count;
  }

  /** Called when a journal write has taken all waiting entries. */
  formed(): void {
    this.#waitingCount = this.#turns = 0;
    this.#mergeUntilMs = 0;
  }

  /** The journal took `tookMs` for a write. */
  written(tookMs: number): void {
    const gatherMs = Math.min(Math.max(tookMs * GATHER_SHARE, GATHER_MS_MIN), GATHER_MS_MAX);
    this.#gatherMs += (gatherMs - this.#gatherMs) * LAST_WRITE_SHARE;
  }

  /** `count` entries were acknowledged. */
  stored(count: number): void {
    this.#expectedCount = count;
  }

  /** No write is in flight any more. */
  idle(clock: Clock): void {
    this.#writeCount++;
    if (this.#waitingCount === 0 || this.#writeCount % MERGE_EVERY !== 0) return;
    this.#expectedCount += this.#waitingCount;
    this.#mergeUntilMs = clock.nowMs() + this.#gatherMs * MERGE_FACTOR;
  }

  /** Some entries are waiting, but fewer than expected. */
  get expectsMore(): boolean {
    return this.#waitingCount > 0 && this.#waitingCount < this.#expectedCount;
  }

  /** Whether to delay the next write. Called once per event loop turn while a write could start. */
  isWorthWaiting(nowMs: number): boolean {
    if (!this.expectsMore || this.#turns >= TURNS_MAX) return false;
    this.#turns++;
    return nowMs - this.#firstMs < this.#gatherMs || nowMs < this.#mergeUntilMs;
  }
}
