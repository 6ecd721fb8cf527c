/** Charges the producers of all partitions on this broker to the memory budget. */
import type { MemoryBudget, MemoryClient, MemoryTable } from '../../config/memory-limits';
import type { MonotonicClock } from '../../host/host';

/** A producer with one batch in one partition, once it is packed. */
export const PRODUCER_BYTES = 135;
export const VERIFICATION_BYTES = 135;
export const ABORTED_TRANSACTION_BYTES = 80;
/** Measuring visits every partition. In between, admitted growth is added, and other growth is missed. */
const MEASURE_INTERVAL_MS = 1_000;
/**
 * A new producer takes several times its admitted size until it is packed. Measuring after this share of the limit
 * starts the packing before a burst of them reaches the limit.
 */
const UNMEASURED_SHARE_MAX = 0.002;

type Partitions = () => Iterable<{
  readonly producerSizeBytes: number;
  readonly producers: { readonly packableBytes: number };
}>;

export class ProducerMemory {
  readonly table: MemoryTable;
  readonly #clock: MonotonicClock;
  readonly #partitions: Partitions;
  readonly #budget: MemoryBudget;
  #measuredBytes = 0;
  #packableBytes = 0;
  #admittedBytes = 0;
  #nextMeasureMs = Number.NEGATIVE_INFINITY;

  constructor(budget: MemoryBudget, clock: MonotonicClock, partitions: Partitions) {
    this.#budget = budget;
    this.#clock = clock;
    this.#partitions = partitions;
    this.table = budget.table('max.producer.memory.bytes', () => {
      if (clock.nowMs() >= this.#nextMeasureMs) this.measure();
      return this.#measuredBytes + this.#admittedBytes;
    });
  }

  measure(): void {
    this.#nextMeasureMs = this.#clock.nowMs() + MEASURE_INTERVAL_MS;
    this.#measuredBytes = this.#packableBytes = this.#admittedBytes = 0;
    for (const { producerSizeBytes, producers } of this.#partitions()) {
      this.#measuredBytes += producerSizeBytes;
      this.#packableBytes += producers.packableBytes;
    }
  }

  /** Counts the growth and returns null, or returns why it does not fit. See `MemoryTable.check`. */
  admit(bytes: number, mayUseReserve: boolean, client?: MemoryClient): string | null {
    const limitBytes = this.table.isShared ? this.#budget.bytes : this.table.bytes;
    if (this.#admittedBytes > limitBytes * UNMEASURED_SHARE_MAX) this.measure();
    const message = this.table.check(bytes, mayUseReserve, client, this.#packableBytes);
    if (message === null) this.#admittedBytes += bytes;
    return message;
  }
}
