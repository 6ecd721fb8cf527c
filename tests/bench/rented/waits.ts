/** How long each record of a producer with a fixed rate has waited for its acknowledgement. */
export class Waits {
  /** @param startMs  The Unix time at which the first record was due. */
  constructor(
    private readonly startMs: number,
    private readonly recordsPerS: number,
    private readonly waitsMs: readonly number[],
  ) {}

  /** Covers the records that were due in this range of Unix time. The quantile 1 is the longest wait. */
  quantileMs(quantile: number, fromMs: number, toMs: number): number {
    const indexAt = (ms: number): number =>
      Math.max(0, Math.ceil(((ms - this.startMs) * this.recordsPerS) / 1_000));
    const sorted = this.waitsMs.slice(indexAt(fromMs), indexAt(toMs)).sort((one, other) => one - other);
    if (sorted.length === 0) throw new Error(`No record was due in a phase of ${toMs - fromMs} ms.`);
    return sorted[Math.ceil(quantile * sorted.length) - 1]!;
  }
}
