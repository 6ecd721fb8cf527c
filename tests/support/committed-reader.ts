import {
  batchPositions,
  isControl,
  isTransactional,
  nextOffsetOf,
  type PlainRecord,
  producerIdOf,
  readEndMarker,
  recordsOf,
} from '../../protocol/batch';
import type { FetchOutcome } from '../../src/partition/types';

/** Tells the committed records of a partition from the aborted ones, as clients do. */
export class CommittedReader {
  readonly #take: (record: PlainRecord, isCommitted: boolean) => void;
  readonly #aborted = new Set<number>();

  constructor(take: (record: PlainRecord, isCommitted: boolean) => void) {
    this.#take = take;
  }

  /** Producers of aborted transactions whose marker has not been read: their next records are taken for aborted. */
  get abortedCount(): number {
    return this.#aborted.size;
  }

  /** Offset after the last fetched record; -1: there was none. */
  take({ abortedTransactions, buffers }: Pick<FetchOutcome, 'abortedTransactions' | 'buffers'>): number {
    const begins = (abortedTransactions ?? []).toSorted((one, other) => one.firstOffset - other.firstOffset);
    let nextOffset = -1;
    for (const buffer of buffers) {
      for (const at of batchPositions(buffer)) {
        nextOffset = nextOffsetOf(buffer, at);
        while (begins.length > 0 && begins[0]!.firstOffset < nextOffset) {
          this.#aborted.add(begins.shift()!.producerId);
        }
        this.#takeBatch(buffer, at);
      }
    }
    return nextOffset;
  }

  #takeBatch(buffer: Buffer, at: number): void {
    const producerId = producerIdOf(buffer, at);
    if (isControl(buffer, at)) {
      if (readEndMarker(buffer, at)?.isCommit === false) this.#aborted.delete(producerId);
      return;
    }
    const isAborted = isTransactional(buffer, at) && this.#aborted.has(producerId);
    for (const record of recordsOf(buffer, at)) this.#take(record, !isAborted);
  }
}
