/** Durations since the start in fixed buckets, as Prometheus aggregates them. Reading changes nothing. */
export class Histogram {
  /** The inclusive upper bounds. The last one is infinite. */
  readonly boundsMs: readonly number[];
  /** For each bucket alone, not cumulative. */
  readonly counts: Float64Array;
  count = 0;
  sumMs = 0;

  constructor(boundsMs: readonly number[]) {
    this.boundsMs = [...boundsMs, Number.POSITIVE_INFINITY];
    this.counts = new Float64Array(this.boundsMs.length);
  }

  add(durationMs: number): void {
    let bucket = 0;
    while (durationMs > this.boundsMs[bucket]!) bucket++;
    this.counts[bucket]! += 1;
    this.count++;
    this.sumMs += durationMs;
  }
}
