/**
 * Tracks a partition's open transactions, which read_committed consumers must wait for, and the ranges of
 * aborted ones, which they must skip.
 */

import type { AbortedTransaction } from '../../../storage';
import { assert } from '../../base/assert';
import { added, type GrowingList, NOTHING } from '../../base/lists';

/** Most partitions never have a transaction, so they share this empty map, which is never modified. */
const NONE_OPEN: ReadonlyMap<number, number> = new Map();

export interface OpenTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
}

export interface Transactions {
  readonly open: readonly OpenTransaction[];
  readonly aborted: readonly AbortedTransaction[];
}

export class TransactionIndex {
  /** First offset to producer id, in ascending order of offsets because transactions begin in that order. */
  private open = NONE_OPEN as Map<number, number>;
  /** In ascending order of `lastOffset`. */
  private aborted: GrowingList<AbortedTransaction> = NOTHING;

  begin(producerId: number, firstOffset: number): void {
    assert(!this.open.has(firstOffset));
    if (this.open === NONE_OPEN) this.open = new Map();
    this.open.set(firstOffset, producerId);
  }

  /** Ends the transaction that began at `firstOffset` with the marker at `markerOffset`. */
  end(firstOffset: number, markerOffset: number, isCommit: boolean): void {
    const producerId = this.open.get(firstOffset);
    assert(producerId !== undefined);
    this.open.delete(firstOffset);
    if (isCommit) return;
    const lastStableOffset = this.firstUnstableOffset() ?? markerOffset + 1;
    const transaction = { producerId, firstOffset, lastOffset: markerOffset, lastStableOffset };
    this.aborted = added(this.aborted, transaction);
  }

  /** Where the oldest open transaction began, or null when none is open. */
  firstUnstableOffset(): number | null {
    for (const firstOffset of this.open.keys()) return firstOffset;
    return null;
  }

  /** The aborted transactions that overlap [fromOffset, endOffset), in ascending order of first offset. */
  abortedBetween(fromOffset: number, endOffset: number): AbortedTransaction[] {
    const found: AbortedTransaction[] = [];
    for (let at = this.firstEndingAt(fromOffset); at < this.aborted.length; at++) {
      const transaction = this.aborted[at]!;
      if (transaction.firstOffset < endOffset) found.push(transaction);
      // All transactions that end later began at or after this last stable offset.
      if (transaction.lastStableOffset >= endOffset) break;
    }
    return found.sort((a, b) => a.firstOffset - b.firstOffset);
  }

  /** Position of the first aborted transaction whose marker is at or after `offset`. */
  private firstEndingAt(offset: number): number {
    let low = 0;
    let high = this.aborted.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.aborted[middle]!.lastOffset < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Forgets aborted transactions that end below the start of the log. */
  advanceStart(startOffset: number): void {
    const at = this.firstEndingAt(startOffset);
    if (at > 0) this.aborted = this.aborted.slice(at);
  }

  /** Drops transactions that have no records left in the log for readers to skip. */
  forget(transactions: readonly AbortedTransaction[]): void {
    const ends = new Set(transactions.map(({ lastOffset }) => lastOffset));
    this.aborted = this.aborted.filter(({ lastOffset }) => !ends.has(lastOffset));
  }

  /** All aborted transactions, ordered by last offset, for snapshots. */
  allAborted(): readonly AbortedTransaction[] {
    return this.aborted;
  }

  /** Restores the state from a snapshot. */
  restore({ aborted, open }: Transactions): void {
    assert(this.open.size === 0 && this.aborted.length === 0);
    for (const { producerId, firstOffset } of [...open].sort((a, b) => a.firstOffset - b.firstOffset)) {
      this.begin(producerId, firstOffset);
    }
    this.aborted = [...aborted];
  }
}
