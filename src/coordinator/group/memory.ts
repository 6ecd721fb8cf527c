/** Applies `max.group.memory.bytes` to the groups and offsets of all shards on this broker. */
import { MemoryLimit, type MemoryLimitOptions } from '../../config/memory-limits';
import type { MonotonicClock } from '../../host/host';
import type { GroupShard } from './shard';

/** Near the limit, each shard remeasures this many bytes of its groups at a time, at a rate that costs little CPU. */
const REFRESH_BYTES = 256 * 1024;
const REFRESH_BYTES_PER_MS = 10_000;

type Shards = Iterable<{ readonly runtime: { readonly machine: GroupShard } }>;

export class GroupMemory {
  readonly #limit: MemoryLimit;
  readonly #clock: MonotonicClock;
  readonly #shards: Shards;
  #nextRefreshMs = Number.NEGATIVE_INFINITY;

  constructor(options: MemoryLimitOptions, shards: Shards) {
    this.#limit = new MemoryLimit('max.group.memory.bytes', options);
    this.#clock = options.host.monotonic;
    this.#shards = shards;
  }

  /** See `MemoryLimit.check`. */
  check(addedBytes: number, mayUseReserve: boolean): string | null {
    if (addedBytes <= 0 || this.#usedBytes() + addedBytes <= this.#limit.bytes / 2) return null;
    if (this.#clock.nowMs() >= this.#nextRefreshMs) {
      let measuredBytes = 0;
      for (const { runtime } of this.#shards) measuredBytes += runtime.machine.sizes.refresh(REFRESH_BYTES);
      this.#nextRefreshMs = this.#clock.nowMs() + measuredBytes / REFRESH_BYTES_PER_MS;
    }
    return this.#limit.check(this.#usedBytes(), addedBytes, mayUseReserve);
  }

  #usedBytes(): number {
    let bytes = 0;
    for (const { runtime } of this.#shards) bytes += runtime.machine.sizeBytes;
    return bytes;
  }
}
