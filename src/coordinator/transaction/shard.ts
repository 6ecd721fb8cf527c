/** The transactional ids of one partition of `__transaction_state`. */
import type { Machine, MachineRecord } from '../../replicated/machine';
import type { Ending } from './ending';
import { readTransaction } from './records';
import { type Transaction, transactionBytes } from './transaction';

export class TransactionShard implements Machine {
  readonly isMoreThanItsLog = true;
  readonly transactions = new Map<string, Transaction>();
  /** Prepared transactions, while this node leads. */
  readonly endings = new Map<string, Ending>();
  /**
   * By transactional id, while this node leads: when its open transaction began. Elapsed broker time, because the
   * timestamps in the log are those of a clock that may jump.
   */
  readonly #openSinceMs = new Map<string, number>();
  #sizeBytes = 0;

  /** Estimated memory use. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /**
   * This node has become the coordinator. A transaction's age is taken from the log: if its timeout restarted
   * with each coordinator, repeated failovers would keep it open.
   */
  lead(nowMs: number, elapsedMs: number): void {
    for (const { startMs, state, transactionalId } of this.transactions.values()) {
      if (state !== 'Ongoing') continue;
      this.#openSinceMs.set(transactionalId, elapsedMs - Math.max(0, nowMs - startMs));
    }
  }

  /** Applies a state transition that this coordinator made. */
  take(next: Transaction, elapsedMs: number): void {
    const { state, transactionalId } = next;
    this.#store(transactionalId, next);
    if (state !== 'Ongoing') this.#openSinceMs.delete(transactionalId);
    else if (!this.#openSinceMs.has(transactionalId)) this.#openSinceMs.set(transactionalId, elapsedMs);
  }

  /** The transactions that exceed their timeout. */
  timedOut(elapsedMs: number): Transaction[] {
    const found: Transaction[] = [];
    for (const [transactionalId, sinceMs] of this.#openSinceMs) {
      const transaction = this.transactions.get(transactionalId)!;
      if (sinceMs + transaction.timeoutMs < elapsedMs) found.push(transaction);
    }
    return found;
  }

  /** Skips records of newer brokers. */
  replay(record: MachineRecord): void {
    const read = readTransaction(record);
    if (read !== null) this.#store(read.transactionalId, read.transaction ?? undefined);
  }

  #store(transactionalId: string, next: Transaction | undefined): void {
    this.#sizeBytes += transactionBytes(next) - transactionBytes(this.transactions.get(transactionalId));
    if (next === undefined) this.transactions.delete(transactionalId);
    else this.transactions.set(transactionalId, next);
  }

  /** Leadership ended: the next coordinator ends the prepared transactions. */
  reset(): void {
    const endings = [...this.endings.values()];
    this.transactions.clear();
    this.#sizeBytes = 0;
    this.endings.clear();
    this.#openSinceMs.clear();
    for (const ending of endings) ending.cancel();
  }
}
