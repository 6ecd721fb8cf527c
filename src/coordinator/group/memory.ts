/** Charges the groups and offsets of all shards on this broker to the memory budget. */
import type { MemoryBudget, MemoryClient, MemoryTable } from '../../config/memory-limits';
import type { MonotonicClock } from '../../host/host';
import type { CoordinatorShards } from '../shards';
import type { GroupShard } from './shard';

/** Near the limit, each shard remeasures this many bytes of its groups at a time, at a rate that costs little CPU. */
const REFRESH_BYTES = 32 * 1024;
const REFRESH_BYTES_PER_MS = 10_000;

/** With the default of 50 shards, their unpacked offsets take up to a twentieth of the budget. */
const UNPACKED_SHARE = 0.001;

export const memoryClientOf = (member: {
  readonly clientHost: string;
  readonly clientId: string;
}): MemoryClient => ({
  header: member,
  connection: { remoteAddress: member.clientHost },
});

export class GroupMemory {
  readonly #budget: MemoryBudget;
  readonly #table: MemoryTable;
  readonly #clock: MonotonicClock;
  readonly #shards: CoordinatorShards<GroupShard>;
  #nextRefreshMs = Number.NEGATIVE_INFINITY;

  constructor(budget: MemoryBudget, clock: MonotonicClock, shards: CoordinatorShards<GroupShard>) {
    this.#table = budget.table('max.group.memory.bytes', () => shards.sum(({ sizeBytes }) => sizeBytes));
    this.#budget = budget;
    this.#clock = clock;
    this.#shards = shards;
  }

  get unpackedBytesPerShard(): number {
    return this.#budget.bytes * UNPACKED_SHARE;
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
