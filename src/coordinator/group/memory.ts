/** Charges the groups and offsets of all shards on this broker to the memory budget. */
import type { MemoryBudget, MemoryClient, MemoryTable } from '../../config/memory-limits';
import type { MonotonicClock } from '../../host/host';
import type { CoordinatorShards } from '../shards';
import type { GroupShard } from './shard';

/** Near the limit, each shard remeasures this many bytes of its groups at a time, at a rate that costs little CPU. */
const REFRESH_BYTES = 32 * 1024;
const REFRESH_BYTES_PER_MS = 10_000;

export class GroupMemory {
  readonly #table: MemoryTable;
  readonly #clock: MonotonicClock;
  readonly #shards: CoordinatorShards<GroupShard>;
  #nextRefreshMs = Number.NEGATIVE_INFINITY;

  constructor(budget: MemoryBudget, clock: MonotonicClock, shards: CoordinatorShards<GroupShard>) {
    this.#table = budget.table('max.group.memory.bytes', () => shards.sum(({ sizeBytes }) => sizeBytes));
    this.#clock = clock;
    this.#shards = shards;
  }

  /** See `MemoryTable.check`. */
  check(addedBytes: number, mayUseReserve: boolean, client?: MemoryClient): string | null {
    if (addedBytes <= 0 || this.#table.bytesAbove(0.5) + addedBytes <= 0) return null;
    if (this.#clock.nowMs() >= this.#nextRefreshMs) {
      const measuredBytes = this.#shards.sum(({ sizes }) => sizes.refresh(REFRESH_BYTES));
      this.#nextRefreshMs = this.#clock.nowMs() + measuredBytes / REFRESH_BYTES_PER_MS;
    }
    return this.#table.check(addedBytes, mayUseReserve, client);
  }
}
