/** Applies `max.producer.memory.bytes` to the producers of all partitions on this broker. */
import { MemoryLimit, type MemoryLimitOptions } from '../../config/memory-limits';
import type { MonotonicClock } from '../../host/host';

/** One producer in one partition, with its last five batches. */
export const PRODUCER_BYTES = 1_000;
export const ABORTED_TRANSACTION_BYTES = 80;
/** Measuring visits every partition. In between, admitted growth is added, and replicated growth is missed. */
const MEASURE_INTERVAL_MS = 1_000;

type Partitions = () => Iterable<{ readonly producerSizeBytes: number }>;

export class ProducerMemory {
  readonly #limit: MemoryLimit;
  readonly #clock: MonotonicClock;
  readonly #partitions: Partitions;
  #usedBytes = 0;
  #nextMeasureMs = Number.NEGATIVE_INFINITY;

  constructor(options: MemoryLimitOptions, partitions: Partitions) {
    this.#limit = new MemoryLimit('max.producer.memory.bytes', options);
    this.#clock = options.host.monotonic;
    this.#partitions = partitions;
  }

  /** Counts the growth and returns null, or returns why it does not fit. */
  admit(bytes: number, mayUseReserve: boolean): string | null {
    const nowMs = this.#clock.nowMs();
    if (nowMs >= this.#nextMeasureMs) {
      this.#nextMeasureMs = nowMs + MEASURE_INTERVAL_MS;
      this.#usedBytes = 0;
      for (const { producerSizeBytes } of this.#partitions()) this.#usedBytes += producerSizeBytes;
    }
    const message = this.#limit.check(this.#usedBytes, bytes, mayUseReserve);
    if (message === null) this.#usedBytes += bytes;
    return message;
  }
}
