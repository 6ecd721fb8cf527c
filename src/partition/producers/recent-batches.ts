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

  /** Records batches that arrived until now, and forgets those that are older than `windowMs`. */
  add(lowestTimestamp: number, elapsedMs: number, windowMs: number): void {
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
    let lowest = Number.POSITIVE_INFINITY;
    for (const { endMs, lowestTimestamp } of this.#periods)
      if (endMs > elapsedMs) lowest = Math.min(lowest, lowestTimestamp);
    return lowest;
  }
}
