/**
 * Follows the open transactions of a log that is being copied, and reports those that were open across a gap. The gap may
 * have held an abort marker, and then the producer's next commit would commit the aborted records too. Each copier has
 * its own remedy: a backup saves the transaction as aborted, a clone begins again, and a mirror searches its source.
 */
import {
  baseOffsetOf,
  isControl,
  isTransactional,
  nextOffsetOf,
  producerEpochOf,
  producerIdOf,
  readEndMarker,
  recordCountOf,
} from '../../../protocol/batch';
import type { TransactionOwner } from './batches';

export interface OpenTransaction extends TransactionOwner {
  readonly transactionStartOffset: number;
}

export interface TrackedTransaction extends OpenTransaction {
  /** Its marker may have been lost. */
  readonly spansGap: boolean;
}

/** A filler, or a marker that compaction has emptied. */
export const isGap = (batch: Buffer): boolean =>
  recordCountOf(batch, 0) === 0 && (producerIdOf(batch, 0) < 0 || isControl(batch, 0));

export class TransactionTracker {
  /** By producer id, each with the value of `#gapCount` when it began. */
  readonly #open = new Map<number, OpenTransaction & { readonly gapCount: number }>();
  #gapCount = 0;
  #endOffset: number | null = null;

  /** @param open  Their markers are known to be still to come. */
  constructor(open: Iterable<OpenTransaction> = []) {
    for (const one of open) this.#open.set(one.producerId, { ...one, gapCount: 0 });
  }

  get open(): OpenTransaction[] {
    return [...this.#open.values()];
  }

  /** Some batches before the next one are lost. */
  noteGap(): void {
    this.#gapCount++;
  }

  /** Must be called for every batch, in order. Returns the transaction that the batch continues or ends, if there is one. */
  add(batch: Buffer): TrackedTransaction | null {
    if (!isTransactional(batch, 0)) return null;
    const producerId = producerIdOf(batch, 0);
    const before = this.#open.get(producerId);
    if (!isControl(batch, 0)) {
      const start = before ?? { transactionStartOffset: baseOffsetOf(batch, 0), gapCount: this.#gapCount };
      this.#open.set(producerId, { ...start, producerId, producerEpoch: producerEpochOf(batch, 0) });
    } else if (readEndMarker(batch, 0) !== null) this.#open.delete(producerId);
    // An emptied marker ends nothing in the copy.
    else if (before !== undefined) this.#open.set(producerId, { ...before, gapCount: -1 });
    return before === undefined ? null : { ...before, spansGap: before.gapCount < this.#gapCount };
  }

  /** Like `add`, for a log that may be compacted while it is read: every offset without a batch may have been a marker. */
  addCompacted(batch: Buffer): TrackedTransaction | null {
    if (isGap(batch) || baseOffsetOf(batch, 0) > (this.#endOffset ?? Number.POSITIVE_INFINITY))
      this.noteGap();
    this.#endOffset = nextOffsetOf(batch, 0);
    return this.add(batch);
  }
}
