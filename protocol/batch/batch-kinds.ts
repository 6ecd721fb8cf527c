import { isControl, isTransactional, nextOffsetOf, producerIdOf } from './batch';
import { readEndMarker } from './record-build';

export interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
}

/** Classifies the batches of one partition in one response, as a read_committed consumer does (KIP-98). */
export class BatchKinds {
  readonly #aborted: readonly AbortedTransaction[];
  /** The producers whose current transaction is aborted. */
  readonly #aborting = new Set<number>();
  #next = 0;

  constructor(aborted: readonly AbortedTransaction[]) {
    this.#aborted = aborted.toSorted((left, right) => left.firstOffset - right.firstOffset);
  }

  /** Must be called for every batch, in offset order. */
  of(records: Buffer, at: number): 'record' | 'aborted' | 'commit' | 'abort' {
    const endOffset = nextOffsetOf(records, at);
    for (; (this.#aborted[this.#next]?.firstOffset ?? endOffset) < endOffset; this.#next++)
      this.#aborting.add(this.#aborted[this.#next]!.producerId);
    const producerId = producerIdOf(records, at);
    if (!isControl(records, at))
      return isTransactional(records, at) && this.#aborting.has(producerId) ? 'aborted' : 'record';
    if (readEndMarker(records, at)?.isCommit !== false) return 'commit';
    this.#aborting.delete(producerId);
    return 'abort';
  }
}
