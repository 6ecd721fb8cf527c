/** Inspects the record batches that a share group has read from the log. */
import {
  BatchKinds,
  baseOffsetOf,
  batchPositions,
  CompressionCode,
  compressionOf,
  nextOffsetOf,
  RecordCursor,
  recordCountOf,
  sizeBytesOf,
} from '../../protocol/batch';
import type { AbortedTransaction } from '../partition/types';
import { type Acquired, LONG_GAP_OFFSETS, type ReadBatch } from './partition/types';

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

/**
 * Replaces each batch that has many unused offsets by its runs of consecutive records from `fromOffset` on. A batch of
 * seed data may span billions of offsets, and both broker and client keep a state for each offset that is acquired.
 */
export function withoutLongGaps(batches: readonly ShareBatch[], fromOffset: number): readonly ReadBatch[] {
  if (!batches.some(isSparse)) return batches;
  return batches.flatMap((batch): readonly ReadBatch[] =>
    isSparse(batch) ? runsOf(batch).filter(({ lastOffset }) => lastOffset >= fromOffset) : [batch],
  );
}

/** Seed data with gaps is never compressed. */
const isSparse = ({ at, bytes, firstOffset, lastOffset }: ShareBatch): boolean =>
  lastOffset - firstOffset + 1 - recordCountOf(bytes, at) >= LONG_GAP_OFFSETS &&
  compressionOf(bytes, at) === CompressionCode.none;

function runsOf(batch: ShareBatch): readonly ReadBatch[] {
  const { at, bytes } = batch;
  const runs: { firstOffset: number; lastOffset: number }[] = [];
  const add = (offset: number): void => {
    const run = runs.at(-1);
    // A producer may have written any offset deltas.
    if (offset < (run === undefined ? batch.firstOffset : run.lastOffset + 1) || offset > batch.lastOffset)
      return;
    if (run?.lastOffset === offset - 1) run.lastOffset = offset;
    else runs.push({ firstOffset: offset, lastOffset: offset });
  };
  const cursor = new RecordCursor();
  cursor.openPlain(bytes, at, null, Number.POSITIVE_INFINITY);
  while (cursor.next()) add(cursor.offset);
  // The group gets past the batch even if compaction has removed its last record.
  add(batch.lastOffset);
  return runs;
}

/** Batches of aborted transactions, which a group with read_committed does not see. */
export function abortedBatches(
  batches: readonly ShareBatch[],
  aborted: readonly AbortedTransaction[],
): readonly ShareBatch[] {
  if (aborted.length === 0) return [];
  const kinds = new BatchKinds(aborted);
  return batches.filter(({ at, bytes }) => kinds.of(bytes, at) === 'aborted');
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
