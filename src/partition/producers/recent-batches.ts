/**
 * Producers expire by the timestamps of their batches, which clients choose: a batch that arrived a second ago may
 * be dated last week. This class knows the lowest timestamp among the batches that really arrived recently, so that
 * early expiry can stay below it.
 */

interface Period {
  readonly startMs: number;
  /** Its batches arrived no later than this, in elapsed broker time. */
  endMs: number;
  lowestTimestamp: number;
}

const PERIODS_PER_WINDOW = 4;

export class RecentBatches {
  #periods: Period[] = [];

  /** The lowest timestamp of the batches since `note`. */
  #arrivedTimestamp = Number.POSITIVE_INFINITY;

  get hasArrivals(): boolean {
    return this.#arrivedTimestamp !== Number.POSITIVE_INFINITY;
  }

  add(timestamp: number): void {
    if (timestamp < this.#arrivedTimestamp) this.#arrivedTimestamp = timestamp;
  }

  /** Records that the batches since the last call arrived by `elapsedMs`, and forgets those that are older than `windowMs`. */
  note(elapsedMs: number, windowMs: number): void {
    if (!this.hasArrivals) return;
    const lowestTimestamp = this.#arrivedTimestamp;
    this.#arrivedTimestamp = Number.POSITIVE_INFINITY;
    const last = this.#periods.at(-1);
    if (last !== undefined && elapsedMs - last.startMs <= windowMs / PERIODS_PER_WINDOW) {
      last.endMs = elapsedMs;
      last.lowestTimestamp = Math.min(last.lowestTimestamp, lowestTimestamp);
      return;
    }
    this.#periods = this.#periods
      .filter(({ endMs }) => endMs > elapsedMs - windowMs)
      .concat({ startMs: elapsedMs, endMs: elapsedMs, lowestTimestamp });
  }

  /** The lowest timestamp of the batches that may have arrived after `elapsedMs`; infinite if there are none. */
  lowestTimestampSince(elapsedMs: number): number {
    let lowest = this.#arrivedTimestamp;
    for (const { endMs, lowestTimestamp } of this.#periods)
      if (endMs > elapsedMs) lowest = Math.min(lowest, lowestTimestamp);
    return lowest;
  }
}
