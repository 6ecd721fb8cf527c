/**
 * Keeps room in the memory budget by expiring idle state early. Producers go first: one that returns simply
 * continues, whereas the owner of an expired transactional id has to initialize it again. Only a leader can expire
 * anything, so a broker that needs more room sends requests to the leaders of the partitions that it follows.
 */

import { inOrder } from '../base/in-order';
import { type Codec, noBody, type PeerCall, peerCall } from '../cluster/peer-message';
import type { Peers } from '../cluster/types';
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
  /** null: a single broker. */
  readonly peers: Peers | null;
  /** The current replicas of this broker. */
  replicas(): Iterable<{ readonly leaderId: number }>;
  readonly producers: ProducerExpiry;
  readonly transactions: Pick<LocalTransactionCoordinator, 'expireEarly' | 'hasIdleIn' | 'idleMsMin'>;
}

type Counted = (count: number) => void;

/** A table whose entries can expire early. */
interface Expirable {
  readonly table: MemoryTable;
  readonly entriesName: string;
  readonly call: PeerCall<null, number>;
  /** Other tables cannot displace its entries while they take no more of the budget than this. */
  readonly protectedShare: number;
  readonly owner: { readonly idleMsMin: number; hasIdleIn(aheadMs: number): boolean };
  expire(
    isChosen: (partition: { readonly replicas: readonly number[] }) => boolean,
    isNeeded: () => boolean,
    done: Counted,
  ): void;
}

/** The periodic check notices replicated growth, and entries that have become idle. */
const CHECK_INTERVAL_MS = 30_000;
/** After a run that could not free enough, requests start no other for the same limit for this long. */
const BACKOFF_MS = 1_000;
const LOG_INTERVAL_MS = 60_000;
const LEADER_TIMEOUT_MS = 3_000;

const countCodec: Codec<number> = {
  encode: (count) => Buffer.from(`${count}`),
  decode: (bytes) => Number(bytes.toString()) || 0,
};

/** Expires idle producers in the partitions that the sender replicates, and returns their number. */
export const expireProducersCall = peerCall({
  name: 'memory.expire-producers',
  request: noBody,
  response: countCodec,
});

/** Expires idle transactional ids in the partitions that the sender replicates, and returns their number. */
const expireTransactionsCall = peerCall({
  name: 'memory.expire-transactions',
  request: noBody,
  response: countCodec,
});

const always = (): boolean => true;

export class EarlyExpiry {
  readonly #options: EarlyExpiryOptions;
  readonly #expirables: readonly Expirable[];
  readonly #nextLogMs = new Map<MemoryTable, number>();
  #timer: Timer | null = null;
  #nextRunMs = Number.NEGATIVE_INFINITY;
  /** The tables in which the last run could not free enough. */
  #exhausted: readonly Expirable[] = [];
  #isRunning = false;
  #isClosed = false;

  constructor(options: EarlyExpiryOptions) {
    const { memory, producers, transactions } = options;
    this.#options = options;
    this.#expirables = [
      {
        table: memory.table('max.producer.memory.bytes'),
        entriesName: 'producers',
        call: expireProducersCall,
        protectedShare: 0,
        owner: producers,
        expire: (isChosen, isNeeded, done) => producers.expireEarly(isChosen, isNeeded, done),
      },
      {
        table: memory.table('max.transaction.memory.bytes'),
        entriesName: 'transactional ids',
        call: expireTransactionsCall,
        protectedShare: 0.1,
        owner: transactions,
        expire: (isChosen, _isNeeded, done) => transactions.expireEarly(isChosen, done),
      },
    ];
  }

  start(): void {
    const { host, memory, peers, producers } = this.#options;
    producers.onExpiredEarly = (count) => {
      const expirable = this.#expirables.find(({ owner }) => owner === producers)!;
      expirable.table.expiredEarlyCount += count;
      this.#log(expirable, count);
    };
    const hasNewPressure = (one: Expirable): boolean =>
      !this.#exhausted.includes(one) && this.#exceeds(one, EXPIRY_START_SHARE);
    memory.onPressure = () => {
      if (host.monotonic.nowMs() >= this.#nextRunMs || this.#expirables.some(hasNewPressure)) this.#run();
    };
    for (const one of this.#expirables) {
      one.call.handle(peers, (_request, respond, { nodeId }) =>
        one.expire(({ replicas }) => replicas.includes(nodeId), always, respond),
      );
    }
    this.#check();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #check(): void {
    const { host, producers, transactions } = this.#options;
    const tooLarge = () => this.#expirables.filter((one) => this.#exceeds(one, EXPIRY_START_SHARE));
    const hasWorkIn = (aheadMs: number): boolean =>
      producers.hasArrivals || tooLarge().some(({ owner }) => owner.hasIdleIn(aheadMs));
    const intervalMs = Math.min(CHECK_INTERVAL_MS, producers.idleMsMin, transactions.idleMsMin);
    this.#timer = host.brokerTime.after(intervalMs, () => this.#check(), { intervalMs, hasWorkIn });
    producers.noteArrivals();
    if (tooLarge().length > 0) this.#run();
  }

  #exceeds({ protectedShare, table }: Expirable, share: number): boolean {
    const { isShared, usedBytes } = table;
    if (usedBytes === 0 || (isShared && usedBytes <= this.#options.memory.bytes * protectedShare))
      return false;
    return table.bytesAbove(share) > 0;
  }

  #run(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    const { host, memory } = this.#options;
    const shrinkFrom = (at: number): void => {
      const next = this.#expirables[at];
      if (next !== undefined) return this.#shrink(next, 0, () => shrinkFrom(at + 1));
      this.#exhausted = this.#expirables.filter((one) => this.#exceeds(one, EXPIRY_END_SHARE));
      if (this.#exhausted.length > 0) this.#nextRunMs = host.monotonic.nowMs() + BACKOFF_MS;
      memory.refusedBytes = 0;
      this.#isRunning = false;
    };
    shrinkFrom(0);
  }

  /** Expires entries in steps, each in a new turn, for as long as that is needed and has an effect. */
  #shrink(expirable: Expirable, total: number, done: () => void): void {
    const isNeeded = (): boolean => this.#exceeds(expirable, EXPIRY_END_SHARE);
    const next = (count: number): void => {
      expirable.table.expiredEarlyCount += count;
      if (count > 0) return this.#shrink(expirable, total + count, done);
      if (total > 0) this.#log(expirable, total);
      done();
    };
    this.#options.host.endOfTurn(() => {
      if (this.#isClosed) return;
      if (!isNeeded()) return next(0);
      expirable.expire(always, isNeeded, (count) => {
        if (count === 0 && isNeeded()) this.#requestFromLeaders(expirable, next);
        else next(count);
      });
    });
  }

  #requestFromLeaders(expirable: Expirable, done: Counted): void {
    const { peers, replicas } = this.#options;
    if (peers === null || this.#isClosed) return done(0);
    const leaderIds = new Set(Array.from(replicas(), ({ leaderId }) => leaderId));
    inOrder(
      [...leaderIds].filter((nodeId) => nodeId !== peers.self.nodeId && peers.peer(nodeId)?.isHeard === true),
      (nodeId, counted: Counted) =>
        expirable.call.send(peers, nodeId, null, LEADER_TIMEOUT_MS, (_error, count) => counted(count ?? 0)),
      (counts) => done(counts.reduce((sum, count) => sum + count, 0)),
    );
  }

  #log({ entriesName, owner, table }: Expirable, count: number): void {
    const { host, logger, memory } = this.#options;
    const nowMs = host.monotonic.nowMs();
    if (nowMs < (this.#nextLogMs.get(table) ?? nowMs)) return;
    this.#nextLogMs.set(table, nowMs + LOG_INTERVAL_MS);
    const limit = table.isShared
      ? `The memory budget of ${memory.bytes} bytes`
      : `${table.key} (${table.bytes})`;
    logger.warn(
      `${limit} was nearly used up, so the longest idle ${entriesName} expired early: ${count} now, ` +
        `${table.expiredEarlyCount} since the start. All had been idle for at least ${owner.idleMsMin} ms.`,
    );
  }
}
