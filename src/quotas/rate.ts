/** A per-second rate, measured as Kafka does for quotas: over the current window and the preceding ones. */

export interface Windows {
  /** `quota.window.num`, including the current window. */
  readonly count: number;
  /** `quota.window.size.seconds` */
  readonly lengthMs: number;
}

interface Sample {
  startMs: number;
  lastMs: number;
  sum: number;
}

export class Rate {
  readonly #windows: Windows;
  /** A ring buffer with one more sample than there are windows, since the oldest may have started before them. */
  readonly #samples: Sample[] = [];
  #present = 0;

  constructor(windows: Windows) {
    this.#windows = windows;
  }

  /** @param amount  A negative amount undoes an addition made at about the same time. */
  add(amount: number, nowMs: number): void {
    const { count, lengthMs } = this.#windows;
    let sample = this.#samples[this.#present];
    if (sample === undefined) {
      sample = { startMs: nowMs, lastMs: nowMs, sum: 0 };
      this.#samples.push(sample);
    } else if (nowMs - sample.startMs >= lengthMs) {
      this.#present = (this.#present + 1) % (count + 1);
      sample = { startMs: nowMs, lastMs: nowMs, sum: 0 };
      this.#samples[this.#present] = sample;
    }
    sample.sum += amount;
    sample.lastMs = nowMs;
  }

  perSecond(nowMs: number): number {
    const measuredMs = this.#measuredMs(nowMs);
    let sum = 0;
    for (const sample of this.#samples) sum += sample.sum;
    return (sum * 1000) / measuredMs;
  }

  /** How long nothing may be added for the rate to fall to `limit`; 0 if it is within the limit. */
  excessMs(limit: number, nowMs: number): number {
    const rate = this.perSecond(nowMs);
    return rate <= limit ? 0 : Math.round(((rate - limit) / limit) * this.#measuredMs(nowMs));
  }

  /** What may still be added before the rate exceeds `limit`; negative if it does. */
  remaining(limit: number, nowMs: number): number {
    return ((limit - this.perSecond(nowMs)) * this.#measuredMs(nowMs)) / 1000;
  }

  /** All samples have expired. */
  isOver(nowMs: number): boolean {
    const lastMs = this.#samples[this.#present]?.lastMs;
    return lastMs === undefined || nowMs - lastMs >= this.#windows.count * this.#windows.lengthMs;
  }

  /** All windows but the current one count as complete, or a client's first second would be greatly overestimated. */
  #measuredMs(nowMs: number): number {
    const { count, lengthMs } = this.#windows;
    let oldestMs = nowMs;
    for (const sample of this.#samples) {
      if (nowMs - sample.lastMs >= count * lengthMs) {
        sample.startMs = nowMs;
        sample.lastMs = nowMs;
        sample.sum = 0;
      }
      oldestMs = Math.min(oldestMs, sample.startMs);
    }
    const elapsedMs = nowMs - oldestMs;
    const missing = Math.max(0, count - 1 - Math.floor(elapsedMs / lengthMs));
    return Math.max(1, elapsedMs + missing * lengthMs);
  }
}
