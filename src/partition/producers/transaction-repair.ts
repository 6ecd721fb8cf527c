/**
 * Releases up to 0.4.0 sent a copied replica a filtered later state. Such a replica may list an aborted transaction twice,
 * out of order, with a wrong first offset, before its marker or not at all, and may take a later transaction for open,
 * or an open one for committed. The batches and markers of its log decide what is true.
 */
import { baseOffsetOf, nextOffsetOf, recordCountOf } from '../../../protocol/batch';
import type { AbortedTransaction } from '../../../storage';
import { infoOf } from './producer-entry';
import type { OpenTransaction, Transactions } from './transaction-index';

const NONE = Number.POSITIVE_INFINITY;

/** Lowers each last stable offset to what the later transactions allow, since searches stop at it. */
function withStableOffsets({ aborted, open }: Transactions): AbortedTransaction[] {
  let unstableOffset = open.reduce((lowest, { firstOffset }) => Math.min(lowest, firstOffset), NONE);
  const bounded = aborted.toReversed().map((each) => {
    const lastStableOffset = Math.min(each.lastStableOffset, each.lastOffset + 1, unstableOffset);
    unstableOffset = Math.min(unstableOffset, each.firstOffset);
    return lastStableOffset === each.lastStableOffset ? each : { ...each, lastStableOffset };
  });
  return bounded.reverse();
}

/** Whether some log that ends at `endOffset` could have these transactions. */
export function isConsistent(transactions: Transactions, endOffset: number): boolean {
  const { aborted, open } = transactions;
  const isInOrder = ({ firstOffset, lastOffset }: AbortedTransaction, at: number): boolean =>
    firstOffset < lastOffset && lastOffset < (aborted[at + 1]?.lastOffset ?? endOffset);
  return (
    open.every(({ firstOffset }) => firstOffset < endOffset) &&
    aborted.every(isInOrder) &&
    withStableOffsets(transactions).every((each, at) => each === aborted[at])
  );
}

/**
 * Derives the transactions from the batches of a log. The stored ones add what retention and compaction have removed,
 * so a correct state comes out unchanged.
 */
export class TransactionRepair {
  readonly #endOffset: number;
  /** By the offset of the marker; of duplicates, the one that begins first. */
  readonly #listed = new Map<number, AbortedTransaction>();
  /** The stored first offset for each producer whose marker is still to come after the end. */
  readonly #unfinished = new Map<number, number>();
  /** The offset of each producer's first record since its last marker. */
  readonly #begun = new Map<number, number>();
  /** The producers with a record after the last gap in the log. Compaction cannot have removed a marker after it. */
  readonly #afterLastGap = new Set<number>();
  #nextOffset = 0;
  readonly #aborted: AbortedTransaction[] = [];

  /** @param endOffset  The next offset after the entry that `stored` belongs to. */
  constructor(stored: Transactions, endOffset: number) {
    this.#endOffset = endOffset;
    const early = stored.aborted.filter(({ lastOffset }) => lastOffset >= endOffset);
    for (const { firstOffset, producerId } of [...stored.open, ...early])
      this.#unfinished.set(producerId, Math.min(firstOffset, this.#unfinished.get(producerId) ?? NONE));
    for (const each of stored.aborted) {
      const { firstOffset, lastOffset } = each;
      if (firstOffset < (this.#listed.get(lastOffset)?.firstOffset ?? lastOffset))
        this.#listed.set(lastOffset, each);
    }
  }

  /** Takes the head of every batch from the start of the log up to the end offset, in order. */
  visit(batch: Buffer): void {
    const info = infoOf(batch, 0);
    const isEmpty = recordCountOf(batch, 0) === 0;
    if (baseOffsetOf(batch, 0) > this.#nextOffset || (isEmpty && info === null)) this.#afterLastGap.clear();
    this.#nextOffset = nextOffsetOf(batch, 0);
    if (info === null || !info.isTransactional || isEmpty) return;
    const { firstOffset: offset, marker, producerId } = info;
    if (marker === null) this.#afterLastGap.add(producerId);
    else this.#afterLastGap.delete(producerId);
    const begunOffset = this.#begun.get(producerId) ?? NONE;
    if (marker === null) return void this.#begun.set(producerId, Math.min(begunOffset, offset));
    this.#begun.delete(producerId);
    const listed = this.#listed.get(offset);
    const firstOffset = Math.min(begunOffset, listed?.firstOffset ?? NONE);
    if (marker.isCommit || firstOffset === NONE) return;
    const lastStableOffset = listed?.lastStableOffset ?? NONE;
    this.#aborted.push({ producerId, firstOffset, lastOffset: offset, lastStableOffset });
  }

  /**
   * Records without a marker open an unlisted transaction only if no gap follows them. Otherwise compaction with a wrong
   * list may have removed the marker, and consumers would then wait for ever.
   */
  result({ opensUnlisted = true } = {}): Transactions {
    const unlisted = opensUnlisted && this.#nextOffset === this.#endOffset ? this.#afterLastGap : [];
    const open: OpenTransaction[] = [];
    for (const producerId of new Set([...this.#unfinished.keys(), ...unlisted])) {
      const storedOffset = this.#unfinished.get(producerId) ?? NONE;
      const firstOffset = Math.min(storedOffset, this.#begun.get(producerId) ?? NONE);
      if (firstOffset < this.#endOffset) open.push({ producerId, firstOffset });
    }
    return { open, aborted: withStableOffsets({ open, aborted: this.#aborted }) };
  }
}
