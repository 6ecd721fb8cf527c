/** The budget for the state that clients can make a broker keep in memory (docs/reference/limits.md). */
import type { Host } from '../host/host';
import type { BrokerConfig } from './broker-config';

/** The name of each table in metrics and reports, by its setting. */
const TABLE_NAMES = {
  'max.topic.memory.bytes': 'topics',
  'max.metadata.memory.bytes': 'metadata',
  'max.group.memory.bytes': 'groups',
  'max.producer.memory.bytes': 'producers',
  'max.transaction.memory.bytes': 'transactions',
  'max.share.state.memory.bytes': 'share_states',
  'max.share.session.memory.bytes': 'share_sessions',
  'max.registry.memory.bytes': 'registry',
  'max.request.memory.bytes': 'requests',
} as const;

export type MemoryLimitKey = keyof typeof TABLE_NAMES;

export const isMemoryLimitKey = (key: string): boolean => Object.hasOwn(TABLE_NAMES, key);

/** Requests have a part of the heap to themselves: a full broker must still serve those that delete state. */
const REQUESTS_KEY = 'max.request.memory.bytes';
/** Shares of the heap limit. The rest is for reserves, caches, code and the garbage collector. */
const REQUESTS_SHARE = 0.15;
const BUDGET_SHARE = 0.5;
/** The share of the budget that a table may use even if the others have filled the budget. */
const GUARANTEED_SHARE = 0.03;

/** Shares of a limit by which it may be exceeded, so that a flood of new entries does not stop other clients. */
const EXISTING_CLIENTS_RESERVE = 0.25;
const NEW_CLIENTS_RESERVE = 0.1;
const RESERVE_PER_NEW_CLIENT = 0.005;
const NEW_CLIENTS_MAX = 1_000;
/** A limit may also be exceeded by this share of itself or of the budget until entries are packed. */
const PACKABLE_SHARE_MAX = 0.2;

const WARNING_SHARE = 0.8;
/** Early expiry begins above the first share of a limit, and ends at the second. */
export const EXPIRY_START_SHARE = 0.9;
export const EXPIRY_END_SHARE = 0.85;

/** For hosts without a heap of their own, such as the simulator. */
const DEFAULT_HEAP_LIMIT_BYTES = 2 ** 32;
const WARNING_INTERVAL_MS = 60_000;

export type HeapHost = Pick<Host, 'heapLimitBytes' | 'monotonic'>;

export const heapLimitOf = (host: Pick<Host, 'heapLimitBytes'>): number =>
  host.heapLimitBytes?.() ?? DEFAULT_HEAP_LIMIT_BYTES;

export interface MemoryBudgetOptions {
  readonly config: Pick<BrokerConfig, 'int'>;
  readonly host: Pick<Host, 'heapLimitBytes'> & { readonly monotonic: Pick<Host['monotonic'], 'nowMs'> };
  readonly logger: { warn(message: string): void };
}

/** The context of a request for growth. Its address and the pattern of its client id identify an application. */
export interface MemoryClient {
  readonly header: { readonly clientId: string | null };
  readonly connection: { readonly remoteAddress: string };
}

export interface MemoryReport {
  readonly usedBytes: number;
  readonly limitBytes: number;
  readonly tables: readonly {
    readonly name: string;
    readonly usedBytes: number;
    readonly limitBytes: number;
    readonly refusals: number;
    readonly expiredEarly: number;
  }[];
  /** One sentence for each limit that is nearly reached. */
  readonly warnings: readonly string[];
}

/** The tables of one broker. */
export class MemoryBudget {
  readonly tables: readonly MemoryTable[];
  /** Called when a table is about to grow beyond `EXPIRY_START_SHARE`. It must not change any table before it returns. */
  onPressure: (() => void) | null = null;
  /** The size of the last growth that was refused only because the budget is full. Early expiry makes room for it. */
  refusedBytes = 0;
  /** The share of `wholeBytes` that connections have borrowed. */
  lentShare = 0;
  readonly #options: MemoryBudgetOptions;
  #heapBytes: number | null = null;

  constructor(options: MemoryBudgetOptions) {
    this.#options = options;
    this.tables = Object.keys(TABLE_NAMES).map(
      (key) => new MemoryTable(key as MemoryLimitKey, this, options),
    );
  }

  /** @param usedBytes  Adds an owner of the table's state. Every check of any table calls it, so it must be cheap. */
  table(key: MemoryLimitKey, usedBytes?: () => number): MemoryTable {
    const table = this.tables.find((one) => one.key === key)!;
    if (usedBytes !== undefined) table.addOwner(usedBytes);
    return table;
  }

  get heapBytes(): number {
    this.#heapBytes ??= heapLimitOf(this.#options.host);
    return this.#heapBytes;
  }

  get wholeBytes(): number {
    return this.heapBytes * BUDGET_SHARE;
  }

  get bytes(): number {
    return Math.floor(this.wholeBytes * (1 - this.lentShare));
  }

  /** Includes the tables that have a limit of their own, since they are in the same heap. */
  get usedBytes(): number {
    let bytes = 0;
    for (const table of this.tables) if (table.key !== REQUESTS_KEY) bytes += table.usedBytes;
    return bytes;
  }

  get largest(): MemoryTable {
    return this.tables
      .filter(({ key }) => key !== REQUESTS_KEY)
      .reduce((one, other) => (other.usedBytes > one.usedBytes ? other : one));
  }

  report(): MemoryReport {
    const warningsOf = (
      limit: string,
      { bytes, usedBytes }: MemoryBudget | MemoryTable,
      detail = '',
    ): string[] =>
      usedBytes > 0 && usedBytes >= WARNING_SHARE * bytes
        ? [
            `${limit} is ${Math.floor((100 * usedBytes) / Math.max(bytes, 1))}% used (${usedBytes} of ${bytes} bytes)${detail}.`,
          ]
        : [];
    return {
      usedBytes: this.usedBytes,
      limitBytes: this.bytes,
      tables: this.tables.map((table) => ({
        name: table.name,
        usedBytes: table.usedBytes,
        limitBytes: table.bytes,
        refusals: table.refusedCount,
        expiredEarly: table.expiredEarlyCount,
      })),
      warnings: [
        ...warningsOf('The memory budget', this, `; the largest table is "${this.largest.name}"`),
        ...this.tables.flatMap((table) => (table.isShared ? [] : warningsOf(table.key, table))),
      ],
    };
  }
}

/** One kind of state. Its owners count the bytes, and check only growth that clients request, never a replay. */
export class MemoryTable {
  readonly key: MemoryLimitKey;
  readonly name: string;
  refusedCount = 0;
  expiredEarlyCount = 0;
  readonly #budget: MemoryBudget;
  readonly #options: MemoryBudgetOptions;
  readonly #owners: (() => number)[] = [];
  /** The bytes that each application has taken from the reserve since the table was last under no pressure. */
  #reserveByClient: Map<string, number> | null = null;
  #nextWarningMs = Number.NEGATIVE_INFINITY;

  constructor(key: MemoryLimitKey, budget: MemoryBudget, options: MemoryBudgetOptions) {
    this.key = key;
    this.name = TABLE_NAMES[key];
    this.#budget = budget;
    this.#options = options;
  }

  addOwner(usedBytes: () => number): void {
    this.#owners.push(usedBytes);
  }

  get usedBytes(): number {
    let bytes = 0;
    for (const owner of this.#owners) bytes += owner();
    return Math.ceil(bytes);
  }

  /** False if the table has a limit of its own. */
  get isShared(): boolean {
    return this.key !== REQUESTS_KEY && this.#options.config.int(this.key) < 0;
  }

  /** The size that the table can reach now: its own limit, or what the other tables leave of the budget. */
  get bytes(): number {
    const budget = this.#budget;
    if (this.isShared)
      return Math.max(budget.bytes - budget.usedBytes + this.usedBytes, this.#guaranteedBytes);
    const configured = this.#options.config.int(this.key);
    return configured >= 0 ? configured : Math.floor(budget.heapBytes * REQUESTS_SHARE);
  }

  get #guaranteedBytes(): number {
    return Math.floor(this.#budget.bytes * GUARANTEED_SHARE);
  }

  /** By how much the use exceeds `share` of the limit that applies: the budget, or the table's own. */
  bytesAbove(share: number): number {
    const budget = this.#budget;
    if (!this.isShared) return this.usedBytes - share * this.bytes;
    return budget.usedBytes + budget.refusedBytes - share * budget.bytes;
  }

  /**
   * Returns null if the growth fits, else the error message. It is logged too, since many responses have none.
   *
   * @param mayUseReserve  The growth belongs to an entry that exists.
   * @param client  If it is known, it may add a few new entries above the limit.
   * @param packableBytes  The part of the use that `onPressure` will free without expiring anything.
   */
  check(addedBytes: number, mayUseReserve = false, client?: MemoryClient, packableBytes = 0): string | null {
    if (addedBytes <= 0) return null;
    const { isShared } = this;
    const budget = this.#budget;
    const { bytes, usedBytes } = isShared ? budget : this;
    if (usedBytes + addedBytes <= bytes * EXPIRY_START_SHARE) {
      this.#reserveByClient = null;
      return null;
    }
    if (this.key !== REQUESTS_KEY) budget.onPressure?.();
    const neededBytes =
      usedBytes + addedBytes - Math.min(packableBytes, Math.max(bytes, budget.bytes) * PACKABLE_SHARE_MAX);
    if (neededBytes <= bytes * (mayUseReserve ? 1 + EXISTING_CLIENTS_RESERVE : 1)) return null;
    if (isShared && this.usedBytes + addedBytes <= this.#guaranteedBytes) return null;
    const hasReserve = client !== undefined && neededBytes <= bytes * (1 + NEW_CLIENTS_RESERVE);
    if (hasReserve && this.#maybeTakeReserve(client, addedBytes, bytes * RESERVE_PER_NEW_CLIENT)) return null;
    if (isShared && addedBytes <= bytes / 2) budget.refusedBytes = addedBytes;
    return this.#refuse(addedBytes);
  }

  #maybeTakeReserve(client: MemoryClient, addedBytes: number, bytesMax: number): boolean {
    this.#reserveByClient ??= new Map();
    const name = `${client.connection.remoteAddress} ${namePatternOf(client.header.clientId ?? '')}`;
    const takenBytes = (this.#reserveByClient.get(name) ?? 0) + addedBytes;
    if (takenBytes > bytesMax || this.#reserveByClient.size >= NEW_CLIENTS_MAX) return false;
    this.#reserveByClient.set(name, takenBytes);
    return true;
  }

  #refuse(addedBytes: number): string {
    this.refusedCount++;
    let message = `Memory limit reached: ${this.key} is ${this.bytes}, about ${this.usedBytes} bytes are in use, and the request needs ${addedBytes} more.`;
    if (this.isShared) {
      const { bytes, largest, lentShare } = this.#budget;
      message += ` All tables share ${bytes} bytes; the largest is "${largest.name}" with ${largest.usedBytes}.`;
      if (lentShare > 0)
        message += ` Connections have lowered this budget by ${Math.ceil(100 * lentShare)}%.`;
    }
    const nowMs = this.#options.host.monotonic.nowMs();
    if (nowMs >= this.#nextWarningMs) {
      this.#nextWarningMs = nowMs + WARNING_INTERVAL_MS;
      this.#options.logger.warn(message);
    }
    return message;
  }
}

/** A client id or transactional id without the counters and UUIDs that differ between the ids of one application. */
export const namePatternOf = (id: string): string => id.slice(0, 100).replace(/\b[\da-f]{4,}\b|\d+/gi, '#');
