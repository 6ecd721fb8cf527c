/** How consumers apply the aborted transactions of a Fetch response. They agree only if the list is exact. */
import {
  baseOffsetOf,
  batchPositions,
  isControl,
  isTransactional,
  nextOffsetOf,
  producerIdOf,
  readEndMarker,
  recordCountOf,
} from '../../../protocol/batch';

export interface AbortedRange {
  readonly producerId: number;
  readonly firstOffset: number;
}

/** Returns the positions of the batches that the consumer skips. */
type Filter = (records: Buffer, aborted: readonly AbortedRange[]) => ReadonlySet<number>;

const inOrder = (aborted: readonly AbortedRange[]): AbortedRange[] =>
  aborted.toSorted((left, right) => left.firstOffset - right.firstOffset);

const isAbortMarker = (records: Buffer, at: number): boolean =>
  isControl(records, at) && recordCountOf(records, at) > 0 && readEndMarker(records, at)?.isCommit === false;

/** A marker ends all entries of its producer that have begun. */
const java: Filter = (records, aborted) => {
  const waiting = inOrder(aborted);
  const aborting = new Set<number>();
  const skipped = new Set<number>();
  for (const at of batchPositions(records)) {
    while (waiting.length > 0 && waiting[0]!.firstOffset < nextOffsetOf(records, at))
      aborting.add(waiting.shift()!.producerId);
    if (isAbortMarker(records, at)) aborting.delete(producerIdOf(records, at));
    else if (isTransactional(records, at) && aborting.has(producerIdOf(records, at))) skipped.add(at);
  }
  return skipped;
};

/** A marker ends only the first entry of its producer. */
const librdkafka: Filter = (records, aborted) => {
  const waiting = inOrder(aborted);
  const skipped = new Set<number>();
  for (const at of batchPositions(records)) {
    const first = waiting.findIndex(({ producerId }) => producerId === producerIdOf(records, at));
    if (first < 0 || waiting[first]!.firstOffset > baseOffsetOf(records, at)) continue;
    if (isAbortMarker(records, at)) waiting.splice(first, 1);
    else if (isTransactional(records, at)) skipped.add(at);
  }
  return skipped;
};

export const SKIPPED_BY = { java, librdkafka } as const;
