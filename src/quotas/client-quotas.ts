/**
 * The quotas of a cluster, and what the clients of this broker use of them. Each method decides by the time that it is
 * given, and says how long the client has to wait; the caller makes it wait.
 */
import { AddressQuota, type Lookup } from './address-quota';
import type { QuotaImage } from './entity';
import type { QuotaClient } from './limits';
import { Meters } from './meters';
import { Rate, type Windows } from './rate';
import { TokenBucket } from './token-bucket';

export interface ClientQuotasOptions {
  readonly windows: Windows;
  /** Of changes to topics. */
  readonly controllerWindows: Windows;
  readonly lookup: Lookup;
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

/** Limits what passes in a second, such as bytes. */
export class RateQuota {
  readonly meters: Meters<Rate>;
  readonly #windows: Windows;
  readonly #waitMsMax: number;

  constructor(name: string, windows: Windows, waitMsMax = WAIT_MS_MAX) {
    this.meters = new Meters({
      name,
      newGauge: () => new Rate(windows),
      isOver: (rate, nowMs) => rate.isOver(nowMs),
    });
    this.#windows = windows;
    this.#waitMsMax = waitMsMax;
  }

  /** Returns how long the client has to wait, in milliseconds. */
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

  /** More at once would exceed the limit even after a pause of all windows. */
  mostAtOnce(client: QuotaClient, nowMs: number): number {
    const meter = this.meters.of(client, nowMs);
    const { count, lengthMs } = this.#windows;
    return meter === null ? Number.POSITIVE_INFINITY : (meter.limit * (count - 1) * lengthMs) / 1000;
  }

  /** What the client may still take without waiting; negative while it is above its quota. */
  remaining(client: QuotaClient, nowMs: number): number {
    const meter = this.meters.of(client, nowMs);
    return meter === null ? Number.POSITIVE_INFINITY : meter.gauge.remaining(meter.limit, nowMs);
  }
}

/** Who asks for new or fewer partitions. */
export interface MutationOrigin extends QuotaClient {
  /** It knows THROTTLING_QUOTA_EXCEEDED. Others are served, and have to wait afterwards. */
  readonly isStrict: boolean;
}

export interface MutationResult {
  /** The change must not be made. */
  readonly isRefused: boolean;
  /** 0: the client need not wait. */
  readonly waitMs: number;
}

export const granted: MutationResult = { isRefused: false, waitMs: 0 };

/** Limits new and deleted partitions (KIP-599). The controller asks. */
export class MutationQuota {
  readonly meters: Meters<TokenBucket>;

  constructor(windows: Windows) {
    this.meters = new Meters({
      name: 'controller_mutation_rate',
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
  /** False without any quota: then nothing need be asked, which costs time for each request. */
  isActive = false;
  readonly produce: RateQuota;
  readonly fetch: RateQuota;
  /** Of the time in handlers, in percent of one processor. */
  readonly request: RateQuota;
  readonly mutations: MutationQuota;
  readonly addresses: AddressQuota;
  #followed: ReadonlyMap<string, QuotaImage> = new Map();

  constructor({ controllerWindows, lookup, windows }: ClientQuotasOptions) {
    this.produce = new RateQuota('producer_byte_rate', windows);
    this.fetch = new RateQuota('consumer_byte_rate', windows);
    this.request = new RateQuota('request_percentage', windows, windows.lengthMs);
    this.mutations = new MutationQuota(controllerWindows);
    this.addresses = new AddressQuota(windows, lookup);
  }

  /** Called with each new image of the metadata. Only the entities that have changed are looked at. */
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
