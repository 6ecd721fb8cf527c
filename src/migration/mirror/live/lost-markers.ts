/**
 * The offsets that a response lacks may have held the marker of a transaction that is open in the copy. It would stay
 * open, or end with its producer's next transaction, which could commit aborted records.
 *
 * A replica removes a marker only after all batches of its transaction. So the marker is still to come if the source has
 * one of these batches after it has sent the response. If it has none, they were all aborted, superseded or deleted, and
 * the copy aborts them at an offset that the source no longer uses.
 */
import {
  baseOffsetOf,
  isTransactional,
  nextOffsetOf,
  producerIdOf,
  readEndMarker,
} from '../../../../protocol/batch';
import { Continuation } from '../../common/batches';
import { isGap, type OpenTransaction, TransactionTracker } from '../../common/transaction-tracker';

interface Suspect extends OpenTransaction {
  /** Its marker must precede this offset, where its producer writes again or the response ends. */
  readonly limitOffset: number;
}

/** Searches the source until it is known which transactions to abort within one response. */
export class LostMarkers {
  /** By producer id, in the order of their limits. */
  readonly #suspects = new Map<number, Suspect>();
  /** The source has deleted all records of the copy, so any later marker may end their transactions. */
  readonly #isDeleted: boolean;
  #searchedOffset: number;

  /** @param response  Begins at `baseOffset`, the end of the copy. */
  constructor(
    open: readonly OpenTransaction[],
    readonly baseOffset: number,
    private readonly response: Continuation,
    sourceStartOffset: number,
  ) {
    this.#isDeleted = sourceStartOffset >= baseOffset;
    this.#searchedOffset = this.#isDeleted ? response.endOffset : sourceStartOffset;
    if (open.length === 0 || !response.batches.some(isGap)) return;
    const silent = new Map(open.map((one) => [one.producerId, one]));
    const tracker = new TransactionTracker(open);
    for (const batch of response.batches) {
      const transaction = tracker.addCompacted(batch);
      if (transaction === null || !silent.delete(transaction.producerId)) continue;
      if (isGap(batch)) this.#suspect(transaction, nextOffsetOf(batch, 0));
      else if (transaction.spansGap && !this.#isDeleted && readEndMarker(batch, 0)?.isCommit !== false)
        this.#suspect(transaction, baseOffsetOf(batch, 0));
    }
    for (const transaction of silent.values()) this.#suspect(transaction, response.endOffset);
  }

  #suspect(transaction: OpenTransaction, limitOffset: number): void {
    this.#suspects.set(transaction.producerId, { ...transaction, limitOffset });
  }

  /**
   * Where to read the source next; null if the search is over. After a deletion it reads ahead while the suspects outnumber
   * the free offsets: each lost marker has left one, and the other markers are still to come.
   */
  get searchOffset(): number | null {
    if (this.#isDeleted) return this.repaired(0) === null ? this.#searchedOffset : null;
    let offset = this.baseOffset;
    for (const suspect of this.#suspects.values()) offset = Math.min(offset, suspect.transactionStartOffset);
    offset = Math.max(offset, this.#searchedOffset);
    return offset < this.baseOffset ? offset : null;
  }

  /** Takes all batches that the source has from `searchOffset` to `endOffset`. */
  note(batches: readonly Buffer[], endOffset: number): void {
    this.#searchedOffset = endOffset;
    for (const batch of batches) {
      const suspect = this.#suspects.get(producerIdOf(batch, 0));
      if (suspect === undefined || !isTransactional(batch, 0) || isGap(batch)) continue;
      const offset = baseOffsetOf(batch, 0);
      if (this.#isDeleted || (offset >= suspect.transactionStartOffset && offset < this.baseOffset))
        this.#suspects.delete(suspect.producerId);
    }
  }

  /** The response with an abort marker for each suspect; null if it has too few free offsets. */
  repaired(nowMs: number): Continuation | null {
    if (this.#suspects.size === 0) return this.response;
    const left = [...this.#suspects.values()].reverse();
    const next = new Continuation(this.baseOffset);
    for (const batch of this.response.batches) {
      if (left.length === 0 || !isGap(batch)) next.add(batch);
      while (left.length > 0 && next.endOffset < nextOffsetOf(batch, 0)) {
        const suspect = left.pop()!;
        if (next.endOffset >= suspect.limitOffset) return null;
        next.endTransaction(suspect, false, nowMs);
      }
    }
    next.skipTo(this.response.endOffset);
    return left.length === 0 ? next : null;
  }
}
