/**
 * The cluster's quotas, and their usage by this broker's clients. Methods take the current time as an
 * argument and return the throttle time; the caller does the throttling.
 */
import { AddressQuota, type Lookup } from './address-quota';
import type { QuotaImage } from './entity';
import type { QuotaClient } from './limits';
import { METERS_SIZE_BYTES_MAX, Meters } from './meters';
import { Rate, type Windows } from './rate';
import { TokenBucket } from './token-bucket';

export interface ClientQuotasOptions {
  readonly windows: Windows;
  /** Windows of the controller mutation quota. */
  readonly controllerWindows: Windows;
  readonly lookup: Lookup;
  /** The most memory that one cache may take. */
  readonly cacheBytes?: number;
}

/** All quotas, by `entityKey`. */
export interface QuotaTable extends ReadonlyMap<string, QuotaImage> {
  /** The entries that differ from an older version of the table. */
  changesSince(
    older: ReadonlyMap<string, QuotaImage>,
  ): Iterable<readonly [before: QuotaImage | undefined, after: QuotaImage | undefined]>;
}

/** The largest throttle time that a response can carry. */
const WAIT_MS_MAX = 2 ** 31 - 1;

/** Limits a per-second rate, such as bytes. */
export class RateQuota {
  readonly meters: Meters<Rate>;
  readonly #windows: Windows;
  readonly #waitMsMax: number;

  constructor(name: string, windows: Windows, sizeBytesMax: number, waitMsMax = WAIT_MS_MAX) {
    this.meters = new Meters({
      name,
      sizeBytesMax,
      newGauge: () => new Rate(windows),
      isOver: (rate, nowMs) => rate.isOver(nowMs),
    });
    this.#windows = windows;
    this.#waitMsMax = waitMsMax;
  }

  /** Returns the throttle time in milliseconds. */
  take(client: QuotaClient, amount: number, nowMs: number): number {
    const meter = this.meters.of(client, nowMs);
    if (meter === null) return 0;
    meter.gauge.add(amount, nowMs);
    const waitMs = Math.min(this.#waitMsMax, meter.gauge.excessMs(meter.limit, nowMs));
    if (waitMs > 0) meter.waits.add(waitMs);
    return waitMs;
  }

  giveBack(client: QuotaClient, amount: number, nowMs: number): void {
    this.meters.of(client, nowMs)?.gauge.add(-amount, nowMs);
  }

  /** The largest single amount that stays within the limit after being idle for all windows. */
  mostAtOnce(client: QuotaClient, nowMs: number): number {
    const meter = this.meters.of(client, nowMs);
    const { count, lengthMs } = this.#windows;
    return meter === null ? Number.POSITIVE_INFINITY : (meter.limit * (count - 1) * lengthMs) / 1000;
  }

  /** The amount that the client may still use without being throttled; negative while it exceeds its quota. */
  remaining(client: QuotaClient, nowMs: number): number {
    const meter = this.meters.of(client, nowMs);
    return meter === null ? Number.POSITIVE_INFINITY : meter.gauge.remaining(meter.limit, nowMs);
  }
}

/** The client that creates or deletes partitions. */
export interface MutationOrigin extends QuotaClient {
  /** The client understands THROTTLING_QUOTA_EXCEEDED. Other clients are served, and throttled afterwards. */
  readonly isStrict: boolean;
}

export interface MutationResult {
  /** The change must not be made. */
  readonly isRefused: boolean;
  /** 0: the client need not wait. */
  readonly waitMs: number;
}

export const granted: MutationResult = { isRefused: false, waitMs: 0 };

/** Limits partition creations and deletions (KIP-599). Used by the controller. */
export class MutationQuota {
  readonly meters: Meters<TokenBucket>;

  constructor(windows: Windows, sizeBytesMax: number) {
    this.meters = new Meters({
      name: 'controller_mutation_rate',
      sizeBytesMax,
      newGauge: () => new TokenBucket(windows),
      isOver: (bucket, nowMs) => bucket.isFull(nowMs),
    });
  }

  take(origin: MutationOrigin | undefined, partitionCount: number, nowMs: number): MutationResult {
    const meter = origin === undefined ? null : this.meters.of(origin, nowMs);
    if (origin === undefined || meter === null) return granted;
    const { isStrict } = origin;
    const { gauge, limit } = meter;
    const isRefused = isStrict && gauge.left(limit, nowMs) < 0;
    if (!isRefused) gauge.take(partitionCount, limit, nowMs);
    if (isStrict && !isRefused) return granted;
    const waitMs = Math.min(WAIT_MS_MAX, gauge.excessMs(limit, nowMs));
    if (waitMs > 0) meter.waits.add(waitMs);
    return { isRefused, waitMs };
  }
}

export class ClientQuotas {
  /** False if there are no quotas, so that requests can skip the cost of checking them. */
  isActive = false;
  readonly produce: RateQuota;
  readonly fetch: RateQuota;
  /** Limits the time spent in handlers, in percent of one CPU. */
  readonly request: RateQuota;
  readonly mutations: MutationQuota;
  readonly addresses: AddressQuota;
  #followed: ReadonlyMap<string, QuotaImage> = new Map();

  constructor({
    cacheBytes = METERS_SIZE_BYTES_MAX,
    controllerWindows,
    lookup,
    windows,
  }: ClientQuotasOptions) {
    const sizeBytesMax = Math.min(cacheBytes, METERS_SIZE_BYTES_MAX);
    this.produce = new RateQuota('producer_byte_rate', windows, sizeBytesMax);
    this.fetch = new RateQuota('consumer_byte_rate', windows, sizeBytesMax);
    this.request = new RateQuota('request_percentage', windows, sizeBytesMax, windows.lengthMs);
    this.mutations = new MutationQuota(controllerWindows, sizeBytesMax);
    this.addresses = new AddressQuota(windows, lookup);
  }

  /** Called with each new metadata image. Only changed entities are processed. */
  follow(quotas: QuotaTable): void {
    if (quotas === this.#followed) return;
    for (const [before, after] of quotas.changesSince(this.#followed)) {
      const quota = after ?? { entity: before!.entity, values: new Map() };
      for (const { meters } of [this.produce, this.fetch, this.request, this.mutations]) meters.update(quota);
      this.addresses.update(quota);
    }
    this.#followed = quotas;
    this.isActive = quotas.size > 0;
  }
}
