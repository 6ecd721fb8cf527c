/** Tracks the transactions of a log during compaction, to find aborted batches and unneeded markers. */
import {
  isControl,
  isTransactional,
  nextOffsetOf,
  producerIdOf,
  readEndMarker,
  recordCountOf,
} from '../../protocol/batch';
import type { AbortedTransaction } from '../types';

interface OpenAborted {
  readonly transaction: AbortedTransaction;
  hasBatches: boolean;
}

export interface BatchOutcome {
  /** The records were aborted, or it is a marker without any other batch of its transaction. */
  readonly isDiscardable: boolean;
  /** A marker that must stay, because its aborted transaction is still reported to consumers. */
  readonly isListed: boolean;
}

const KEPT: BatchOutcome = { isDiscardable: false, isListed: false };
const DISCARDABLE: BatchOutcome = { isDiscardable: true, isListed: false };
const LISTED: BatchOutcome = { isDiscardable: true, isListed: true };

export class CompactTransactions {
  /** Sorted by first offset. Those before `#next` have begun. */
  readonly #aborted: readonly AbortedTransaction[];
  #next = 0;
  readonly #openAborted = new Map<number, OpenAborted>();
  readonly #openCommitted = new Set<number>();
  /** Aborted transactions of which only the marker is left. */
  readonly emptied: AbortedTransaction[] = [];

  constructor(aborted: readonly AbortedTransaction[]) {
    this.#aborted = aborted;
  }

  /** Must be called for all batches in order. */
  visit(batch: Buffer, at: number): BatchOutcome {
    this.#beginUpTo(nextOffsetOf(batch, at) - 1);
    if (isControl(batch, at)) return this.#visitMarker(batch, at);
    if (!isTransactional(batch, at)) return KEPT;
    const producerId = producerIdOf(batch, at);
    const aborted = this.#openAborted.get(producerId);
    if (aborted === undefined) {
      this.#openCommitted.add(producerId);
      return KEPT;
    }
    aborted.hasBatches = true;
    return DISCARDABLE;
  }

  #visitMarker(batch: Buffer, at: number): BatchOutcome {
    const producerId = producerIdOf(batch, at);
    // A marker without its record belongs to a transaction that has no other batch.
    if (recordCountOf(batch, at) === 0) {
      this.#openAborted.delete(producerId);
      return DISCARDABLE;
    }
    const marker = readEndMarker(batch, at);
    if (marker === null) return KEPT;
    if (marker.isCommit) return this.#openCommitted.delete(producerId) ? KEPT : DISCARDABLE;
    const aborted = this.#openAborted.get(producerId);
    if (aborted === undefined) return DISCARDABLE;
    this.#openAborted.delete(producerId);
    if (aborted.hasBatches) return KEPT;
    this.emptied.push(aborted.transaction);
    return LISTED;
  }

  #beginUpTo(offset: number): void {
    for (; this.#next < this.#aborted.length; this.#next++) {
      const transaction = this.#aborted[this.#next]!;
      if (transaction.firstOffset > offset) return;
      if (this.#openAborted.has(transaction.producerId)) continue;
      this.#openAborted.set(transaction.producerId, { transaction, hasBatches: false });
    }
  }
}
