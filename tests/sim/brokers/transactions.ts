/**
 * Checks transactions: readers of committed data see all of one or none of it, in every partition, and
 * nothing of it after its marker. No two committed transactions consumed the same records.
 */
import { batchPositions, isControl, isTransactional, producerIdOf, recordsOf } from '../../../protocol/batch';
import { check } from '../violation';
import { type AbortedRange, SKIPPED_BY } from './aborted-lists';
import type { Commit } from './commits';
import { asKafkaJsReads } from './kafkajs-consumer';
import { nameOf, type PartitionLedger } from './ledger';

/** `open`: a commit was asked for, with an unknown outcome. */
export type Outcome = 'open' | 'committed' | 'aborted';

/** Offsets of a partition that its group never reads again if the transaction commits. */
interface Consumed {
  readonly register: string;
  readonly fromOffset: number;
  readonly toOffset: number;
}

export class Transaction {
  /** Stays `aborted` until a commit is asked for. */
  outcome: Outcome = 'aborted';
  /** Whether readers of committed data showed it; null before they met it. */
  isShown: boolean | null = null;
  readonly positions: Commit[] = [];
  readonly consumed: Consumed[] = [];
  /** The partitions that have acknowledged a batch of it. */
  readonly partitions = new Set<string>();

  constructor(
    readonly name: string,
    readonly byValue: Map<string, Transaction>,
  ) {}

  get isCommitted(): boolean {
    return this.outcome === 'committed' || this.isShown === true;
  }

  /** Also true before a commit is requested. */
  get isAborted(): boolean {
    return this.outcome === 'aborted' || this.isShown === false;
  }

  /** `values` are about to be sent. */
  wrote(values: readonly string[]): void {
    for (const value of values) this.byValue.set(value, this);
  }

  requestsCommit(): void {
    this.outcome = 'open';
    for (const position of this.positions) position.isRefused = false;
  }

  ended(isCommit: boolean, nowMs: number): void {
    this.outcome = isCommit ? 'committed' : 'aborted';
    for (const position of this.positions) {
      if (isCommit) position.endedMs = nowMs;
      else position.isRefused = true;
    }
  }

  /** The answer must be the same in every partition and at any time. */
  seen(isShown: boolean, where: string): void {
    const { outcome, name } = this;
    check(
      !isShown || outcome !== 'aborted',
      () => `atomic: ${where}: ${name} is shown, it was not committed`,
    );
    check(
      isShown || outcome !== 'committed',
      () => `atomic: ${where}: ${name} is kept back, it was committed`,
    );
    check(
      this.isShown === null || this.isShown === isShown,
      () => `atomic: ${where}: ${name} is ${isShown ? 'shown' : 'kept back'}, elsewhere or before it was not`,
    );
    this.isShown = isShown;
  }
}

export class TransactionLedger {
  readonly all: Transaction[] = [];
  private readonly byValue = new Map<string, Transaction>();

  get committed(): number {
    return this.all.filter(({ outcome }) => outcome === 'committed').length;
  }

  begin(name: string): Transaction {
    const transaction = new Transaction(name, this.byValue);
    this.all.push(transaction);
    return transaction;
  }

  of(value: string): Transaction | undefined {
    return this.byValue.get(value);
  }

  /** A reader of committed data got these records. */
  read(
    { name }: PartitionLedger,
    records: Buffer,
    aborted: readonly AbortedRange[],
    fetchOffset: number,
  ): void {
    for (const [record, isDelivered] of asKafkaJsReads(records, aborted, fetchOffset))
      this.of(nameOf(record))?.seen(isDelivered, `${name} at ${record.offset}, read as by KafkaJS`);
    for (const [consumer, skippedBy] of Object.entries(SKIPPED_BY)) {
      const skipped = skippedBy(records, aborted);
      for (const at of batchPositions(records)) {
        if (!isTransactional(records, at) || isControl(records, at)) continue;
        const [first] = recordsOf(records, at);
        if (first !== undefined)
          this.of(nameOf(first))?.seen(
            !skipped.has(at),
            `${name} at ${first.offset}, read as by ${consumer}`,
          );
      }
    }
  }

  /**
   * After everything was read: where the outcome of a commit was unknown, its offsets must share that of its records.
   * No two transactions consumed the same records.
   */
  close(nowMs: number): void {
    for (const one of this.all)
      if (one.outcome === 'open' && one.isShown !== null) one.ended(one.isShown, nowMs);
    const consumed = this.all
      .filter(({ isCommitted }) => isCommitted)
      .flatMap(({ consumed, name }) => consumed.map((range) => ({ ...range, name })))
      .sort((left, right) => left.fromOffset - right.fromOffset);
    const last = new Map<string, (typeof consumed)[number]>();
    for (const range of consumed) {
      const before = last.get(range.register);
      check(
        before === undefined || before.toOffset <= range.fromOffset,
        () =>
          `positions: ${range.register}: ${range.name} and ${before?.name} both consumed offset ${range.fromOffset}`,
      );
      last.set(range.register, range);
    }
  }
}

/** For a log that is read from its start: each transaction has its own marker, and nothing of it follows that. */
export class MarkerCheck {
  readonly #open = new Map<number, Transaction>();
  readonly #ended = new Set<Transaction>();

  constructor(
    readonly name: string,
    readonly transactions: TransactionLedger,
  ) {}

  read(records: Buffer): void {
    for (const at of batchPositions(records)) {
      if (!isTransactional(records, at)) continue;
      const producerId = producerIdOf(records, at);
      if (isControl(records, at)) {
        const open = this.#open.get(producerId);
        if (open !== undefined) this.#ended.add(open);
        this.#open.delete(producerId);
        continue;
      }
      for (const record of recordsOf(records, at)) {
        const transaction = this.transactions.of(nameOf(record));
        if (transaction === undefined) continue;
        check(
          !this.#ended.has(transaction),
          () => `atomic: ${this.name}: ${nameOf(record)} follows the marker of ${transaction.name}`,
        );
        const open = this.#open.get(producerId) ?? transaction;
        check(
          open === transaction,
          () => `hanging: ${this.name}: ${open.name} has no marker before ${transaction.name} begins`,
        );
        this.#open.set(producerId, transaction);
      }
    }
  }
}
