/** Throughput and latency of a stretch of a load test, in constant memory. */
import { createHistogram } from 'node:perf_hooks';

export interface Throughput {
  readonly records: number;
  readonly bytes: number;
  readonly elapsedMs: number;
  readonly recordsPerSecond: number;
  readonly mebibytesPerSecond: number;
}

export const MEBIBYTE = 1024 * 1024;

export function throughputOf(records: number, bytes: number, elapsedMs: number): Throughput {
  const perSecond = (amount: number): number => (elapsedMs > 0 ? (1000 * amount) / elapsedMs : 0);
  return {
    records,
    bytes,
    elapsedMs,
    recordsPerSecond: perSecond(records),
    mebibytesPerSecond: perSecond(bytes / MEBIBYTE),
  };
}

export interface Measurement extends Throughput {
  readonly latencyMs: Readonly<Record<'mean' | 'p50' | 'p95' | 'p99' | 'p999' | 'max', number>>;
}

export class Meter {
  readonly #latenciesUs = createHistogram();
  #records = 0;
  #bytes = 0;
  #latencySumMs = 0;

  constructor(readonly startMs: number) {}

  record(sizeBytes: number, latencyMs: number): void {
    this.#records++;
    this.#bytes += sizeBytes;
    this.#latencySumMs += latencyMs;
    this.#latenciesUs.record(Math.max(1, Math.round(latencyMs * 1000)));
  }

  read(nowMs: number): Measurement {
    const at = (percent: number): number => this.#latenciesUs.percentile(percent) / 1000;
    return {
      ...throughputOf(this.#records, this.#bytes, nowMs - this.startMs),
      latencyMs: {
        mean: this.#latencySumMs / Math.max(this.#records, 1),
        p50: at(50),
        p95: at(95),
        p99: at(99),
        p999: at(99.9),
        max: this.#latenciesUs.max / 1000,
      },
    };
  }
}
