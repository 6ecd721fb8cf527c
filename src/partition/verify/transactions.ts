/**
 * Checks the aborted and open transactions of a replica against the markers in its own log. The lists of two replicas
 * cannot be compared, because each forgets a transaction when it has removed the records. This check also tells which
 * replica is wrong, and needs no second one.
 */
import type { Step } from '../../../protocol/batch';
import type { AbortedTransaction } from '../../../storage';
import type { VerifyFinding } from '../../telemetry/reports';
import type { BatchInfo } from '../producers/producer-entry';
import { type Contradiction, differenceFinding, type Replicas, type TransactionItem } from './pages';

/** Checks the order on which a search in the list relies. */
export function checkAbortedOrder(
  aborted: readonly AbortedTransaction[],
  startOffset: number,
): Contradiction | null {
  let markerOffset = -1;
  let stableOffset = -1;
  for (const { firstOffset, lastOffset, lastStableOffset, producerId } of aborted) {
    if (
      lastOffset <= markerOffset ||
      firstOffset > lastOffset ||
      Math.max(firstOffset, startOffset) < stableOffset
    )
      return {
        offset: lastOffset,
        reason: `an aborted transaction of producer ${producerId} is listed twice or out of order`,
      };
    markerOffset = lastOffset;
    stableOffset = Math.max(stableOffset, lastStableOffset);
  }
  return null;
}

/** Returns a function that finds the aborted transaction to which a batch or marker belongs. */
export function abortedFinder(
  aborted: readonly AbortedTransaction[],
): (batch: BatchInfo) => AbortedTransaction | undefined {
  const byProducer = new Map(aborted.map(({ producerId }) => [producerId, [] as AbortedTransaction[]]));
  for (const transaction of aborted) byProducer.get(transaction.producerId)!.push(transaction);
  return ({ lastOffset, producerId }) =>
    byProducer
      .get(producerId)
      ?.findLast((each) => each.firstOffset <= lastOffset && lastOffset <= each.lastOffset);
}

/**
 * Checks that no aborted or open transaction reaches past a marker, and that each aborted one ends with an abort marker.
 *
 * @param batches  The transactional batches with records in a range that ends at `endOffset`.
 * @param aborted  The transactions that overlap this range.
 * @param openOffsetOf  Where a producer's open transaction begins; -1 for none.
 */
export function checkMarkers(
  batches: readonly BatchInfo[],
  endOffset: number,
  aborted: readonly AbortedTransaction[],
  openOffsetOf: (producerId: number) => number,
): { items: TransactionItem[]; contradiction: Contradiction | null } {
  const abortedOf = abortedFinder(aborted);
  const unmarked = new Set(aborted.filter(({ lastOffset }) => lastOffset < endOffset));
  const items: TransactionItem[] = [];
  const wrong = (offset: number, reason: string) => ({ items, contradiction: { offset, reason } });
  for (const batch of batches) {
    const { firstOffset: offset, lastOffset, marker, producerId } = batch;
    const listed = abortedOf(batch);
    const openOffset = openOffsetOf(producerId);
    const isOpen = openOffset >= 0 && openOffset <= lastOffset;
    if (marker === null) {
      if (listed === undefined && !isOpen) items.push([offset, producerId, 'records']);
      continue;
    }
    if (isOpen)
      return wrong(offset, `a transaction of producer ${producerId} is still open after its marker`);
    if (listed !== undefined && (marker.isCommit || listed.lastOffset > offset))
      return wrong(
        offset,
        `an aborted transaction of producer ${producerId} includes the marker of another one`,
      );
    if (listed !== undefined) unmarked.delete(listed);
    items.push([offset, producerId, marker.isCommit ? 'commit' : 'abort']);
  }
  for (const { lastOffset, producerId } of unmarked)
    return wrong(lastOffset, `an aborted transaction of producer ${producerId} has no marker`);
  return { items, contradiction: null };
}

/** Also checks what no single page shows: that a commit marker follows the records which count as committed. */
function* findContradiction(
  replicas: Replicas,
  nodeId: number,
  isPlain: boolean,
): Generator<Step, Contradiction | null> {
  const read = (fromOffset: number) => replicas.read(nodeId, { kind: 'transactions', fromOffset, isPlain });
  /** By producer id, the first offset whose marker is still to come. */
  const unmarked = new Map<number, number>();
  /** Compaction or retention may have removed the batch since it was read, and its marker after it. */
  function* confirm(producerId: number): Generator<Step, Contradiction | null> {
    const offset = unmarked.get(producerId);
    if (offset === undefined || (yield* read(offset)).items[0]?.[0] !== offset) return null;
    return { offset, reason: `records of producer ${producerId} count as committed without a commit marker` };
  }
  let page = yield* read(0);
  const endOffset = page.position.highWatermark;
  for (let markersEndOffset = endOffset; ; page = yield* read(page.endOffset)) {
    if (page.contradiction !== null) return page.contradiction;
    for (const [offset, producerId, kind] of page.items) {
      const contradiction = kind === 'abort' ? yield* confirm(producerId) : null;
      if (contradiction !== null) return contradiction;
      if (kind !== 'records') unmarked.delete(producerId);
      else if (offset < endOffset && !unmarked.has(producerId)) {
        unmarked.set(producerId, offset);
        markersEndOffset = page.position.highWatermark;
      }
    }
    if (page.endOffset >= (unmarked.size === 0 ? endOffset : markersEndOffset)) break;
  }
  for (const producerId of unmarked.keys()) {
    const contradiction = yield* confirm(producerId);
    if (contradiction !== null) return contradiction;
  }
  return null;
}

export function* checkTransactions(
  replicas: Replicas,
  nodeId: number,
  isPlain: boolean,
): Generator<Step, VerifyFinding | null> {
  const contradiction = yield* findContradiction(replicas, nodeId, isPlain);
  if (contradiction === null) return null;
  const { offset, reason } = contradiction;
  const message = `the transactions of node ${nodeId} differ from its log at offset ${offset}: ${reason}`;
  return differenceFinding([[nodeId]], { subject: 'transactions', message, offset });
}
