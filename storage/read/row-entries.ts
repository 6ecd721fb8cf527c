/** Makes entries from their rows. */

import { crc32c } from '../../protocol/batch';
import { assert } from '../../src/base/assert';
import {
  isOverflowSlot,
  ROW_SIZE_BYTES,
  readOverflow,
  rowBaseOffset,
  rowIndex,
  rowKind,
  rowLength,
  rowMaxTimestamp,
  rowNextOffset,
  rowPayloadChecksum,
  rowPosition,
  rowTerm,
  slotsOf,
} from '../format/rows';
import { EntryKind, type LogEntry } from '../types';

/** The entry of the row at `at`, with `bytes`. */
export function entryAt(rows: Buffer, at: number, bytes: Buffer): LogEntry {
  return {
    index: rowIndex(rows, at),
    term: rowTerm(rows, at),
    kind: rowKind(rows, at) as EntryKind,
    baseOffset: rowBaseOffset(rows, at),
    nextOffset: rowNextOffset(rows, at),
    maxTimestamp: rowMaxTimestamp(rows, at),
    bytes,
  };
}

/**
 * Returns where the entries within `sizeBytesMax` end in `rows`, and the range of their batches in the file.
 */
export function rangeOf(rows: Buffer, sizeBytesMax: number): { end: number; from: number; to: number } {
  let from = -1;
  let to = -1;
  let at = 0;
  while (at < rows.length) {
    const length = rowLength(rows, at);
    const kind = rowKind(rows, at);
    const next = at + slotsOf(kind, length) * ROW_SIZE_BYTES;
    if (next > rows.length) break;
    if (kind === EntryKind.batch) {
      if (from < 0) from = to = rowPosition(rows, at);
      if (at > 0 && to + length - from > sizeBytesMax) break;
      to += length;
    }
    at = next;
  }
  return { end: at, from, to };
}

/** The entries of the rows before `end`. `bytes` is the data file from position `from` on. */
export function entriesOf(rows: Buffer, end: number, bytes: Buffer, from: number): LogEntry[] {
  const entries: LogEntry[] = [];
  let at = 0;
  while (at < end) {
    assert(!isOverflowSlot(rows, at));
    const kind = rowKind(rows, at) as EntryKind;
    const length = rowLength(rows, at);
    const start = rowPosition(rows, at) - from;
    const payload =
      kind === EntryKind.batch
        ? bytes.subarray(start, start + length)
        : readOverflow(rows, at + ROW_SIZE_BYTES, length);
    entries.push(entryAt(rows, at, payload));
    at += slotsOf(kind, length) * ROW_SIZE_BYTES;
  }
  return entries;
}

/** Returns what is wrong with the payload of the non-batch row at `at`, or null. */
export function payloadDamage(rows: Buffer, at: number, payload: Buffer): string | null {
  return rowPayloadChecksum(rows, at) === crc32c(payload) ? null : 'the payload fails its checksum';
}
