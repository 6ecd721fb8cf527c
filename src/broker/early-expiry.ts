/**
 * Keeps room in the memory budget by expiring idle state early. Producers go first: one that returns simply
 * continues, whereas the owner of an expired transactional id has to initialize it again.
 */
import {
  EXPIRY_END_SHARE,
  EXPIRY_START_SHARE,
  type MemoryBudget,
  type MemoryTable,
} from '../config/memory-limits';
import type { LocalTransactionCoordinator } from '../coordinator/transaction/coordinator';
import type { Host, Timer } from '../host/host';
import type { ProducerExpiry } from '../partition/upkeep/producer-expiry';
import type { Logger } from '../telemetry/logger';

export interface EarlyExpiryOptions {
  readonly host: Pick<Host, 'brokerTime' | 'endOfTurn' | 'monotonic'>;
  readonly logger: Logger;
  readonly memory: MemoryBudget;
  readonly producers: ProducerExpiry;
  readonly transactions: Pick<LocalTransactionCoordinator, 'expireEarly' | 'hasIdleIn' | 'idleMsMin'>;
}

/** The periodic check notices replicated growth, and entries that have become idle. */
const CHECK_INTERVAL_MS = 30_000;
/** After a run that could not free enough, requests start no other for this long. */
const BACKOFF_MS = 1_000;
const LOG_INTERVAL_MS = 60_000;
/** Other tables cannot displace transactional ids that take less of the budget than this. */
const TRANSACTIONS_PROTECTED_SHARE = 0.1;

export class EarlyExpiry {
  readonly #options: EarlyExpiryOptions;
  readonly #producers: MemoryTable;
  readonly #transactions: MemoryTable;
  readonly #nextLogMs = new Map<MemoryTable, number>();
  #timer: Timer | null = null;
  #nextRunMs = Number.NEGATIVE_INFINITY;
  #isRunning = false;
  #isClosed = false;

  constructor(options: EarlyExpiryOptions) {
    this.#options = options;
    this.#producers = options.memory.table('max.producer.memory.bytes');
    this.#transactions = options.memory.table('max.transaction.memory.bytes');
  }

  start(): void {
    const { host, memory } = this.#options;
    memory.onPressure = () => {
      if (host.monotonic.nowMs() >= this.#nextRunMs) this.#run();
    };
    this.#check();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #check(): void {
    const { host, producers, transactions } = this.#options;
    const hasWorkIn = (aheadMs: number): boolean =>
      producers.hasArrivals ||
      (this.#hasExcessProducers(EXPIRY_START_SHARE) && producers.hasIdleIn(aheadMs)) ||
      (this.#hasExcessIds(EXPIRY_START_SHARE) && transactions.hasIdleIn(aheadMs));
    const intervalMs = Math.min(CHECK_INTERVAL_MS, producers.idleMsMin, transactions.idleMsMin);
    this.#timer = host.brokerTime.after(intervalMs, () => this.#check(), { intervalMs, hasWorkIn });
    producers.noteArrivals();
    if (this.#hasExcessProducers(EXPIRY_START_SHARE) || this.#hasExcessIds(EXPIRY_START_SHARE)) this.#run();
  }

  #hasExcessProducers(share: number): boolean {
    return this.#producers.usedBytes > 0 && this.#producers.bytesAbove(share) > 0;
  }

  #hasExcessIds(share: number): boolean {
    const table = this.#transactions;
    if (table.usedBytes === 0) return false;
    if (table.isShared && table.usedBytes <= this.#options.memory.bytes * TRANSACTIONS_PROTECTED_SHARE)
      return false;
    return table.bytesAbove(share) > 0;
  }

  #run(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    const { host, memory, producers, transactions } = this.#options;
    const hasProducers = (): boolean => this.#hasExcessProducers(EXPIRY_END_SHARE);
    const hasIds = (): boolean => this.#hasExcessIds(EXPIRY_END_SHARE);
    const expireProducers = (done: (count: number) => void) => producers.expireEarly(hasProducers, done);
    const expireIds = (done: (count: number) => void) => transactions.expireEarly(done);
    this.#repeat(hasProducers, expireProducers, (producerCount) => {
      this.#report(this.#producers, producerCount, 'producers', producers.idleMsMin);
      this.#repeat(hasIds, expireIds, (idCount) => {
        this.#report(this.#transactions, idCount, 'transactional ids', transactions.idleMsMin);
        if (hasProducers() || hasIds()) this.#nextRunMs = host.monotonic.nowMs() + BACKOFF_MS;
        memory.refusedBytes = 0;
        this.#isRunning = false;
      });
    });
  }

  /** Calls `expire`, each time in a new turn, for as long as it is needed and has an effect. */
  #repeat(
    isNeeded: () => boolean,
    expire: (done: (count: number) => void) => void,
    done: (total: number) => void,
    total = 0,
  ): void {
    this.#options.host.endOfTurn(() => {
      if (this.#isClosed) return;
      if (!isNeeded()) return done(total);
      expire((count) => (count === 0 ? done(total) : this.#repeat(isNeeded, expire, done, total + count)));
    });
  }

  #report(table: MemoryTable, count: number, entries: string, idleMsMin: number): void {
    const { host, logger, memory } = this.#options;
    table.expiredEarlyCount += count;
    const nowMs = host.monotonic.nowMs();
    if (count === 0 || nowMs < (this.#nextLogMs.get(table) ?? nowMs)) return;
    this.#nextLogMs.set(table, nowMs + LOG_INTERVAL_MS);
    const limit = table.isShared
      ? `The memory budget of ${memory.bytes} bytes`
      : `${table.key} (${table.bytes})`;
    logger.warn(
      `${limit} was nearly used up, so the longest idle ${entries} expired early: ${count} now, ` +
        `${table.expiredEarlyCount} since the start. All had been idle for at least ${idleMsMin} ms.`,
    );
  }
}
