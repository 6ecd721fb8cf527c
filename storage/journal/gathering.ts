/**
 * Says when a journal write should wait a moment for entries that will probably come. Clients with some
 * requests in flight answer a burst of acknowledgements with as many new requests, microseconds apart. If the
 * first of them began a write, the others would wait for two syncs instead of one.
 *
 * An entry waits for less than a millisecond, and an entry that comes alone does not wait at all.
 */

/**
 * The first entry waits for this share of the time that writes take, within these bounds: the slower disk and
 * processor are, the further apart requests arrive, and the more a second write costs.
 */
const GATHER_SHARE = 0.75;
const GATHER_MS_MIN = 0.1;
const GATHER_MS_MAX = 0.4;
/** The weight of the last write in that time. */
const LAST_WRITE_SHARE = 1 / 8;
/**
 * Two sets of clients may take turns, each in a write of its own. Once in so many writes one set waits for
 * the other, so that they share a write from then on.
 */
const MERGE_EVERY = 16;
/** That wait against the usual one. */
const MERGE_FACTOR = 1.5;
/** The event loop spins meanwhile. A bound for that, and for clocks that stand still between two turns. */
const TURNS_MAX = 32;

export class Gathering {
  #waitingCount = 0;
  #firstMs = 0;
  #expectedCount = 0;
  #mergeUntilMs = 0;
  #writeCount = 0;
  #turns = 0;
  #gatherMs = GATHER_MS_MIN;

  /** Entries wait for a journal write. */
  added(count: number, nowMs: number): void {
    if (this.#waitingCount === 0) this.#firstMs = nowMs;
    this.#waitingCount += count;
  }

  /** A journal write has all entries that waited. */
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
  idle(nowMs: number): void {
    this.#writeCount++;
    if (this.#waitingCount === 0 || this.#writeCount % MERGE_EVERY !== 0) return;
    this.#expectedCount += this.#waitingCount;
    this.#mergeUntilMs = nowMs + this.#gatherMs * MERGE_FACTOR;
  }

  /**
   * Asked once in each turn of the event loop while a write could begin: whether it should begin later.
   */
  isWorthWaiting(nowMs: number): boolean {
    if (this.#waitingCount === 0 || this.#waitingCount >= this.#expectedCount) return false;
    if (this.#turns >= TURNS_MAX) return false;
    this.#turns++;
    return nowMs - this.#firstMs < this.#gatherMs || nowMs < this.#mergeUntilMs;
  }
}
