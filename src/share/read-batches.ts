/** Inspects the record batches that a share group has read from the log. */
import {
  baseOffsetOf,
  batchPositions,
  isControl,
  isTransactional,
  nextOffsetOf,
  producerIdOf,
  readEndMarker,
  sizeBytesOf,
} from '../../protocol/batch';
import type { AbortedTransaction } from '../partition/types';
import type { Acquired, ReadBatch } from './partition/types';

export interface ShareBatch extends ReadBatch {
  readonly bytes: Buffer;
  readonly at: number;
}

export function readBatches(buffers: readonly Buffer[]): ShareBatch[] {
  const batches: ShareBatch[] = [];
  for (const bytes of buffers) {
    for (const at of batchPositions(bytes))
      batches.push({
        bytes,
        at,
        firstOffset: baseOffsetOf(bytes, at),
        lastOffset: nextOffsetOf(bytes, at) - 1,
      });
  }
  return batches;
}

/** Batches of aborted transactions, which a group with read_committed does not see. */
export function abortedBatches(
  batches: readonly ShareBatch[],
  aborted: readonly AbortedTransaction[],
): readonly ShareBatch[] {
  if (aborted.length === 0) return [];
  const open = new Set<number>();
  let next = 0;
  return batches.filter(({ at, bytes, lastOffset }) => {
    while (next < aborted.length && aborted[next]!.firstOffset <= lastOffset)
      open.add(aborted[next++]!.producerId);
    const producerId = producerIdOf(bytes, at);
    if (!isControl(bytes, at)) return isTransactional(bytes, at) && open.has(producerId);
    if (readEndMarker(bytes, at)?.isCommit === false) open.delete(producerId);
    return false;
  });
}

/** Removes the offsets of the given batches from the acquired records. */
export function withoutBatches(
  acquired: readonly Acquired[],
  removed: readonly ReadBatch[],
): readonly Acquired[] {
  if (removed.length === 0) return acquired;
  return acquired.flatMap((range) => {
    const parts: Acquired[] = [];
    let { firstOffset } = range;
    for (const batch of removed) {
      if (batch.lastOffset < firstOffset || batch.firstOffset > range.lastOffset) continue;
      if (batch.firstOffset > firstOffset)
        parts.push({ ...range, firstOffset, lastOffset: batch.firstOffset - 1 });
      firstOffset = batch.lastOffset + 1;
    }
    if (firstOffset <= range.lastOffset) parts.push({ ...range, firstOffset });
    return parts;
  });
}

/** The bytes of the batches that have acquired records, and of those between them. */
export function bytesOf(batches: readonly ShareBatch[], acquired: readonly Acquired[]): readonly Buffer[] {
  const first = acquired[0]!.firstOffset;
  const last = acquired[acquired.length - 1]!.lastOffset;
  const pieces: { bytes: Buffer; from: number; to: number }[] = [];
  for (const { at, bytes, firstOffset, lastOffset } of batches) {
    if (lastOffset < first || firstOffset > last) continue;
    const to = at + sizeBytesOf(bytes, at);
    const piece = pieces[pieces.length - 1];
    if (piece?.bytes === bytes && piece.to === at) piece.to = to;
    else pieces.push({ bytes, from: at, to });
  }
  return pieces.map(({ bytes, from, to }) => bytes.subarray(from, to));
}
