/** The transactional ids of one partition of `__transaction_state`. */
import type { IssuedIds } from '../../host/id-floors';
import type { Machine, MachineRecord } from '../../replicated/machine';
import type { Ending } from './ending';
import { readTransaction } from './records';
import { TransactionTable } from './table';
import type { Transaction } from './transaction';
import { checkTransition } from './transitions';

/** Stands for one open transaction. With transaction version 1, nothing in its records tells it from the next one. */
export interface Opening {
  /** Elapsed broker time, because the timestamps in the log are those of a clock that may jump. */
  readonly sinceMs: number;
}

export class TransactionShard implements Machine {
  readonly isMoreThanItsLog = true;
  readonly transactions = new TransactionTable();
  /** The commits that this node has decided. */
  commitCount = 0;
  /** Prepared transactions, while this node leads. */
  readonly endings = new Map<string, Ending>();
  /** Open transactions by transactional id, while this node leads. */
  readonly #openings = new Map<string, Opening>();
  readonly #issuedIds: IssuedIds | undefined;

  constructor(issuedIds?: IssuedIds) {
    this.#issuedIds = issuedIds;
  }

  /** An operation has at most one record for each transactional id. */
  check(records: readonly MachineRecord[]): string | null {
    for (const record of records) {
      const { transaction, transactionalId } = readTransaction(record)!;
      const isAdopted = this.#issuedIds?.survivor(transactionalId) !== undefined;
      const broken = checkTransition(this.transactions.get(transactionalId), transaction, isAdopted);
      if (broken !== null) return `for transactional id ${JSON.stringify(transactionalId)}, ${broken}`;
    }
    return null;
  }

  /**
   * This node has become the coordinator. A transaction's age is taken from the log: if its timeout restarted
   * with each coordinator, repeated failovers would keep it open.
   */
  lead(nowMs: number, elapsedMs: number): void {
    for (const { startMs, state, transactionalId } of this.transactions.inProgress()) {
      if (state !== 'Ongoing') continue;
      this.#openings.set(transactionalId, { sinceMs: elapsedMs - Math.max(0, nowMs - startMs) });
    }
  }

  /** Applies a state transition that this coordinator made. */
  take(next: Transaction, elapsedMs: number): void {
    const { state, transactionalId } = next;
    this.transactions.set(next);
    if (state === 'PrepareCommit') this.commitCount++;
    if (state !== 'Ongoing') this.#openings.delete(transactionalId);
    else if (!this.#openings.has(transactionalId))
      this.#openings.set(transactionalId, { sinceMs: elapsedMs });
  }

  get openings(): ReadonlyMap<string, Opening> {
    return this.#openings;
  }

  /** The transactions that exceed their timeout. */
  timedOut(elapsedMs: number): Transaction[] {
    const found: Transaction[] = [];
    for (const [transactionalId, { sinceMs }] of this.#openings) {
      const transaction = this.transactions.get(transactionalId)!;
      if (sinceMs + transaction.timeoutMs < elapsedMs) found.push(transaction);
    }
    return found;
  }

  /** Skips records of newer brokers. */
  replay(record: MachineRecord): void {
    const read = readTransaction(record);
    if (read === null) return;
    if (read.transaction === null) this.transactions.delete(read.transactionalId);
    else this.transactions.set(read.transaction);
  }

  /** Leadership ended: the next coordinator ends the prepared transactions. */
  reset(): void {
    const endings = [...this.endings.values()];
    this.transactions.clear();
    this.endings.clear();
    this.#openings.clear();
    for (const ending of endings) ending.cancel();
  }
}
