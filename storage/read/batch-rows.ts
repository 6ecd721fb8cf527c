/**
 * Compares batches of a compacted segment with their rows. No checksum covers the base offset of a batch.
 * Elsewhere it must follow the previous batch, but compaction leaves gaps, and then only the row tells the
 * right offset.
 */
import { baseOffsetOf, leaderEpochOf, nextOffsetOf, sizeBytesOf } from '../../protocol/batch';
import {
  isOverflowSlot,
  ROW_SIZE_BYTES,
  rowBaseOffset,
  rowKind,
  rowLength,
  rowNextOffset,
  rowPosition,
  rowTerm,
} from '../format/rows';
import { EntryKind } from '../types';

export class BatchRows {
  readonly #rows: Buffer;
  readonly #firstSlot: number;
  /** Where the bytes to compare begin in the data file. */
  readonly #position: number;
  #at = 0;

  constructor(rows: Buffer, firstSlot: number, position: number) {
    this.#rows = rows;
    this.#firstSlot = firstSlot;
    this.#position = position;
  }

  /** Slot of the last compared batch. Later batches have later slots. */
  get slot(): number {
    return this.#firstSlot + this.#at / ROW_SIZE_BYTES;
  }

  /** Returns what is wrong with the header at `at`, or null. Must be called for batches in their order. */
  damageOf(bytes: Buffer, at: number): string | null {
    const position = this.#position + at;
    const rows = this.#rows;
    let row = this.#at;
    while (row < rows.length && !isBatchAt(rows, row, position)) row += ROW_SIZE_BYTES;
    // All batches before this one matched their rows, so the segment was truncated after its bytes were read.
    if (row >= rows.length) return null;
    this.#at = row;
    if (sizeBytesOf(bytes, at) !== rowLength(rows, row)) return 'the batch has the wrong length';
    if (baseOffsetOf(bytes, at) !== rowBaseOffset(rows, row)) return 'the batch has the wrong base offset';
    if (nextOffsetOf(bytes, at) !== rowNextOffset(rows, row)) return 'the batch has the wrong end offset';
    return leaderEpochOf(bytes, at) === rowTerm(rows, row) ? null : 'the batch has the wrong leader epoch';
  }
}

const isBatchAt = (rows: Buffer, row: number, position: number): boolean =>
  !isOverflowSlot(rows, row) && rowKind(rows, row) === EntryKind.batch && rowPosition(rows, row) >= position;
