/** Charges the producers of all partitions on this broker to the memory budget. */
import type { MemoryBudget, MemoryClient, MemoryTable } from '../../config/memory-limits';
import type { MonotonicClock } from '../../host/host';

/** A producer with one batch in one partition, once it is packed. */
export const PRODUCER_BYTES = 135;
export const VERIFICATION_BYTES = 135;
export const ABORTED_TRANSACTION_BYTES = 80;
/** Measuring visits every partition. In between, admitted growth is added, and other growth is missed. */
const MEASURE_INTERVAL_MS = 1_000;

type Partitions = () => Iterable<{ readonly producerSizeBytes: number }>;

export class ProducerMemory {
  readonly table: MemoryTable;
  readonly #clock: MonotonicClock;
  readonly #partitions: Partitions;
  #usedBytes = 0;
  #nextMeasureMs = Number.NEGATIVE_INFINITY;

  constructor(budget: MemoryBudget, clock: MonotonicClock, partitions: Partitions) {
    this.#clock = clock;
    this.#partitions = partitions;
    this.table = budget.table('max.producer.memory.bytes', () => {
      if (clock.nowMs() >= this.#nextMeasureMs) this.measure();
      return this.#usedBytes;
    });
  }

  measure(): void {
    this.#nextMeasureMs = this.#clock.nowMs() + MEASURE_INTERVAL_MS;
    this.#usedBytes = 0;
    for (const { producerSizeBytes } of this.#partitions()) this.#usedBytes += producerSizeBytes;
  }

  /** Counts the growth and returns null, or returns why it does not fit. See `MemoryTable.check`. */
  admit(bytes: number, mayUseReserve: boolean, client?: MemoryClient): string | null {
    const message = this.table.check(bytes, mayUseReserve, client);
    if (message === null) this.#usedBytes += bytes;
    return message;
  }
}
