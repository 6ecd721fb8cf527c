/** Limits on the state that clients can make a broker keep in memory (docs/reference/limits.md). */
import type { Host } from '../host/host';
import type { BrokerConfig } from './broker-config';

/**
 * The default of each setting, as a share of the heap limit. The rest is for reserves, caches and the garbage
 * collector.
 */
const HEAP_SHARES = {
  'max.topic.memory.bytes': 0.25,
  'max.metadata.memory.bytes': 0.075,
  'max.group.memory.bytes': 0.1,
  'max.producer.memory.bytes': 0.1,
  'max.transaction.memory.bytes': 0.025,
  'max.share.state.memory.bytes': 0.025,
  'max.share.session.memory.bytes': 0.025,
  'max.request.memory.bytes': 0.15,
  'max.registry.memory.bytes': 0.05,
} as const;

export type MemoryLimitKey = keyof typeof HEAP_SHARES;

export const isMemoryLimitKey = (key: string): boolean => Object.hasOwn(HEAP_SHARES, key);

/** For hosts without a heap of their own, such as the simulator. */
const DEFAULT_HEAP_LIMIT_BYTES = 2 ** 32;
/** A flood of new entries must not stop the clients that are already there: those may exceed a limit by a quarter. */
const RESERVE_FACTOR = 1.25;
const WARNING_INTERVAL_MS = 60_000;

export type HeapHost = Pick<Host, 'heapLimitBytes' | 'monotonic'>;

export const heapLimitOf = (host: Pick<Host, 'heapLimitBytes'>): number =>
  host.heapLimitBytes?.() ?? DEFAULT_HEAP_LIMIT_BYTES;

export interface MemoryLimitOptions {
  readonly config: BrokerConfig;
  readonly host: HeapHost;
  readonly logger: { warn(message: string): void };
}

/** The part of the options that a limit uses, which a process without a broker can supply too. */
interface LimitInputs extends Pick<MemoryLimitOptions, 'logger'> {
  readonly config: Pick<BrokerConfig, 'int'>;
  readonly host: Pick<Host, 'heapLimitBytes'> & { readonly monotonic: Pick<Host['monotonic'], 'nowMs'> };
}

/** One limit. The owner of the state counts the bytes, and checks only growth that clients request, never a replay. */
export class MemoryLimit {
  readonly #key: MemoryLimitKey;
  readonly #options: LimitInputs;
  #defaultBytes: number | null = null;
  #nextWarningMs = Number.NEGATIVE_INFINITY;

  constructor(key: MemoryLimitKey, options: LimitInputs) {
    this.#key = key;
    this.#options = options;
  }

  get bytes(): number {
    const configured = this.#options.config.int(this.#key);
    if (configured >= 0) return configured;
    this.#defaultBytes ??= Math.floor(heapLimitOf(this.#options.host) * HEAP_SHARES[this.#key]);
    return this.#defaultBytes;
  }

  /** Returns null if the growth fits, else the error message. It is logged too, since many responses have none. */
  check(usedBytes: number, addedBytes: number, mayUseReserve = false): string | null {
    if (addedBytes <= 0) return null;
    const { bytes } = this;
    if (usedBytes + addedBytes <= bytes * (mayUseReserve ? RESERVE_FACTOR : 1)) return null;
    const message = `Memory limit reached: ${this.#key} is ${bytes}, about ${usedBytes} bytes are in use, and the request needs ${addedBytes} more.`;
    const nowMs = this.#options.host.monotonic.nowMs();
    if (nowMs >= this.#nextWarningMs) {
      this.#nextWarningMs = nowMs + WARNING_INTERVAL_MS;
      this.#options.logger.warn(message);
    }
    return message;
  }
}
