/** Per-client usage of one quota. */
import { entityKey, type QuotaImage } from './entity';
import { Limits, type QuotaClient } from './limits';

export interface Meter<Gauge> extends QuotaClient {
  readonly gauge: Gauge;
  limit: number;
  usedAtMs: number;
  readonly waits: Waits;
}

/** A client's throttle times. */
export class Waits {
  #count = 0;
  #sumMs = 0;

  add(waitMs: number): void {
    this.#count++;
    this.#sumMs += waitMs;
  }

  /** Mean throttle time since the last call; 0 if there was none. */
  takeMeanMs(): number {
    const meanMs = this.#count === 0 ? 0 : this.#sumMs / this.#count;
    this.#count = 0;
    this.#sumMs = 0;
    return meanMs;
  }
}

export interface MeterKind<Gauge> {
  /** The quota's name, such as `producer_byte_rate`. */
  readonly name: string;
  /** Limit on the memory of all its meters. */
  readonly sizeBytesMax: number;
  newGauge(): Gauge;
  /** The gauge has expired: it is equivalent to a new one. */
  isOver(gauge: Gauge, nowMs: number): boolean;
}

/** Below this count, the meters of inactive clients are kept for the metrics. */
const KEPT_COUNT = 1_000;
/** Limit on the meters of one kind of quota. Clients choose their ids, and an id may have 32,767 characters. */
export const METERS_SIZE_BYTES_MAX = 16 * 1024 * 1024;

/** Approximate memory. Each name is stored twice, and a character may take two bytes. */
const sizeOf = ({ clientId, user }: QuotaClient): number => 1_024 + 4 * (clientId.length + user.length);

export class Meters<Gauge> {
  readonly #kind: MeterKind<Gauge>;
  readonly #limits: Limits;
  readonly #meters = new Map<string, Meter<Gauge>>();
  #sweepCount = KEPT_COUNT;
  #sizeBytes = 0;

  constructor(kind: MeterKind<Gauge>) {
    this.#kind = kind;
    this.#limits = new Limits([], kind.name);
  }

  get isEmpty(): boolean {
    return this.#limits.isEmpty;
  }

  /** The meters of clients that currently have a limit. */
  *values(): Generator<Meter<Gauge>> {
    for (const meter of this.#meters.values()) if (this.#limits.find(meter) !== null) yield meter;
  }

  update(quota: QuotaImage): void {
    this.#limits.update(quota);
    if (!this.isEmpty) return;
    this.#meters.clear();
    this.#sizeBytes = 0;
  }

  /** null: the client has no limit. */
  of(client: QuotaClient, nowMs: number): Meter<Gauge> | null {
    if (this.isEmpty) return null;
    const limit = this.#limits.find(client);
    if (limit === null) return null;
    const { clientId, perSecond, user } = limit;
    const key = entityKey({ user, 'client-id': clientId });
    let meter = this.#meters.get(key);
    if (meter === undefined) {
      this.#sizeBytes += sizeOf(limit);
      if (this.#meters.size >= this.#sweepCount || this.#sizeBytes > this.#kind.sizeBytesMax)
        this.#sweep(nowMs);
      const gauge = this.#kind.newGauge();
      meter = { user, clientId, gauge, limit: perSecond, usedAtMs: nowMs, waits: new Waits() };
      this.#meters.set(key, meter);
    }
    meter.limit = perSecond;
    meter.usedAtMs = nowMs;
    return meter;
  }

  /** Drops expired meters, and then the least recently used ones, down to 3/4 of the limit. */
  #sweep(nowMs: number): void {
    for (const [key, meter] of this.#meters)
      if (this.#kind.isOver(meter.gauge, nowMs)) this.#drop(key, meter);
    const sizeBytesMax = 0.75 * this.#kind.sizeBytesMax;
    if (this.#sizeBytes > sizeBytesMax) {
      for (const [key, meter] of [...this.#meters].sort(
        ([, one], [, other]) => one.usedAtMs - other.usedAtMs,
      ))
        if (this.#sizeBytes > sizeBytesMax) this.#drop(key, meter);
    }
    this.#sweepCount = Math.max(KEPT_COUNT, 2 * this.#meters.size);
  }

  #drop(key: string, meter: Meter<Gauge>): void {
    this.#meters.delete(key);
    this.#sizeBytes -= sizeOf(meter);
  }
}
