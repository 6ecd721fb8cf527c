import { batchPositions, nextOffsetOf, producerIdOf, recordCountOf } from '../../../protocol/batch';
import type { AbortedTransaction } from '../types';

/**
 * Orders aborted transactions by their first record or marker in a response; those without any come last. Other clients sort
 * the list, but KafkaJS takes at most one entry for each record, in the given order. If it takes an entry too late, it
 * delivers aborted records, and after the marker it skips the producer's committed ones.
 *
 * @param aborted  The transactions that overlap the batches, by ascending first offset.
 */
export function inOrderOfAppearance(
  aborted: readonly AbortedTransaction[],
  buffers: readonly Buffer[],
): readonly AbortedTransaction[] {
  if (aborted.length < 2) return aborted;
  /** The transactions of each producer that have not appeared yet, with the earliest one last. */
  const awaited = new Map<number, AbortedTransaction[]>();
  for (const transaction of aborted.toReversed()) {
    const own = awaited.get(transaction.producerId);
    if (own === undefined) awaited.set(transaction.producerId, [transaction]);
    else own.push(transaction);
  }
  const ordered: AbortedTransaction[] = [];
  for (const buffer of buffers) {
    for (const at of batchPositions(buffer)) {
      const own = awaited.get(producerIdOf(buffer, at));
      const next = own?.at(-1);
      if (next === undefined || next.firstOffset >= nextOffsetOf(buffer, at)) continue;
      if (recordCountOf(buffer, at) > 0) ordered.push(own!.pop()!);
    }
  }
  return ordered.concat([...awaited.values()].flat());
}
