/** Checks that readers find each transaction completely or not at all, once, in order, with its offsets. */
import assert from 'node:assert/strict';

/**
 * `open`: no commit was requested, so the transaction must be aborted. `asked`: a commit was requested
 * without a response, so either outcome is allowed.
 */
type Outcome = 'open' | 'asked' | 'committed' | 'aborted';

export class LedgerTransaction {
  outcome: Outcome = 'open';
  /** Offset that was committed in the transaction, or null. */
  position: number | null = null;
  /** By partition, in the order in which they were sent. */
  readonly values = new Map<string, string[]>();

  constructor(
    readonly transactionalId: string,
    readonly name: string,
  ) {}

  wrote(partition: string, value: string): void {
    const values = this.values.get(partition);
    if (values === undefined) this.values.set(partition, [value]);
    else values.push(value);
  }
}

export class Ledger {
  /** In the order of their start; those of one transactional id do not overlap. */
  readonly transactions: LedgerTransaction[] = [];
  /** What a reader of committed data has seen of each partition. */
  readonly #seen = new Map<string, readonly string[]>();
  readonly #stableOffsets = new Map<string, number>();

  begin(transactionalId: string): LedgerTransaction {
    const transaction = new LedgerTransaction(
      transactionalId,
      `${transactionalId}.${this.transactions.length}`,
    );
    this.transactions.push(transaction);
    return transaction;
  }

  /** Committed records must stay readable, and no record may appear before or between them. */
  read(partition: string, values: readonly string[], lastStableOffset: number): void {
    const before = this.#seen.get(partition) ?? [];
    assert.deepEqual(values.slice(0, before.length), before, `${partition}: what was committed has changed`);
    this.#seen.set(partition, values);
    const stableBefore = this.#stableOffsets.get(partition) ?? 0;
    assert(lastStableOffset >= stableBefore, `${partition}: the last stable offset went back`);
    this.#stableOffsets.set(partition, lastStableOffset);
  }

  /** At the end: each committed transaction is complete and in order, and no aborted one is readable. */
  check(readable: ReadonlyMap<string, readonly string[]>): void {
    for (const { outcome, name, values } of this.transactions) {
      const sent = [...values.values()].flat();
      const found = [...values].flatMap(([partition, own]) => {
        const all = new Set(own);
        return readable.get(partition)!.filter((value) => all.has(value));
      });
      if (outcome === 'committed') assert.deepEqual(found, sent, `${name} was committed`);
      else if (outcome !== 'asked') assert.deepEqual(found, [], `${name} was not committed (${outcome})`);
      else if (found.length > 0) assert.deepEqual(found, sent, `${name} may be committed, as a whole`);
    }
  }

  /** The committed offset is that of the last committed transaction. @param position  -1: none. */
  verifyPosition(transactionalId: string, position: number): void {
    let allowed = new Set([-1]);
    for (const transaction of this.transactions) {
      if (transaction.transactionalId !== transactionalId || transaction.position === null) continue;
      if (transaction.outcome === 'committed') allowed = new Set([transaction.position]);
      else if (transaction.outcome === 'asked') allowed.add(transaction.position);
    }
    assert(
      allowed.has(position),
      `${transactionalId}: position ${position}, not of ${[...allowed].join(', ')}`,
    );
  }
}

/** No record is in a log twice. */
export function assertOnce(partition: string, values: readonly string[]): void {
  const seen = new Set<string>();
  for (const value of values) {
    assert(!seen.has(value), `${partition}: ${value} was written twice`);
    seen.add(value);
  }
}
