/** Limits how many connections an address opens in a second (KIP-612). */
import type { QuotaImage } from './entity';
import { Rate, type Windows } from './rate';

/** Calls `done` with the addresses of a host, [] if there are none. */
export type Lookup = (host: string, done: (addresses: readonly string[]) => void) => void;

const NAME = 'connection_creation_rate';
const SWEEP_COUNT = 1_000;
/** About 16 MiB. An IPv6 client has any number of addresses. */
const RATE_COUNT_MAX = 16_384;

interface HostQuota {
  readonly limit: number;
  readonly addresses: Set<string>;
}

export class AddressQuota {
  readonly #windows: Windows;
  readonly #lookup: Lookup;
  /** By the name of the entity: an address or a host name. */
  readonly #quotas = new Map<string, HostQuota>();
  /** The quotas that cover each address. The latest one applies. */
  readonly #byAddress = new Map<string, HostQuota[]>();
  /** null: none. */
  #limitOfOthers: number | null = null;
  readonly #rates = new Map<string, Rate>();
  #sweepCount = SWEEP_COUNT;

  constructor(windows: Windows, lookup: Lookup) {
    this.#windows = windows;
    this.#lookup = lookup;
  }

  /** Replaces the quota of one entity. */
  update({ entity: { ip }, values }: QuotaImage): void {
    if (ip === undefined) return;
    const limit = values.get(NAME);
    if (ip === null) this.#limitOfOthers = limit ?? null;
    else {
      this.#remove(ip);
      if (limit !== undefined) this.#add(ip, limit);
    }
    if (this.#quotas.size === 0 && this.#limitOfOthers === null) this.#rates.clear();
  }

  /** Counts a new connection. A result above 0 means that it must not be served, and be closed after that many ms. */
  connect(address: string, nowMs: number): number {
    const limit = this.#byAddress.get(address)?.at(-1)?.limit ?? this.#limitOfOthers;
    if (limit === null) return 0;
    let rate = this.#rates.get(address);
    if (rate === undefined) {
      if (this.#rates.size >= this.#sweepCount) this.#sweep(nowMs);
      rate = new Rate(this.#windows);
      this.#rates.set(address, rate);
    }
    rate.add(1, nowMs);
    const waitMs = Math.min(this.#windows.lengthMs, rate.excessMs(limit, nowMs));
    // A rejected connection does not count, or a client that keeps retrying would never be admitted.
    if (waitMs > 0) rate.add(-1, nowMs);
    return waitMs;
  }

  #add(host: string, limit: number): void {
    const quota: HostQuota = { limit, addresses: new Set() };
    this.#quotas.set(host, quota);
    const cover = (address: string): void => {
      if (this.#quotas.get(host) !== quota || quota.addresses.has(address)) return;
      quota.addresses.add(address);
      this.#byAddress.set(address, [...(this.#byAddress.get(address) ?? []), quota]);
    };
    cover(host);
    this.#lookup(host, (addresses) => {
      for (const address of addresses) cover(address);
    });
  }

  #remove(host: string): void {
    const quota = this.#quotas.get(host);
    this.#quotas.delete(host);
    for (const address of quota?.addresses ?? []) {
      const others = this.#byAddress.get(address)!.filter((other) => other !== quota);
      if (others.length === 0) this.#byAddress.delete(address);
      else this.#byAddress.set(address, others);
    }
  }

  /** Drops expired rates and, near the limit, also the oldest ones. */
  #sweep(nowMs: number): void {
    for (const [address, rate] of this.#rates)
      if (rate.isOver(nowMs) || this.#rates.size > 0.75 * RATE_COUNT_MAX) this.#rates.delete(address);
    this.#sweepCount = Math.min(RATE_COUNT_MAX, Math.max(SWEEP_COUNT, 2 * this.#rates.size));
  }
}
