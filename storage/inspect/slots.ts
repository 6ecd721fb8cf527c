/** Reads the slots of a row file, also if some of them are damaged. */

import {
  isOverflowSlot,
  isOverflowValid,
  isRowValid,
  ROW_SIZE_BYTES,
  readOverflow,
  rowIndex,
  rowKind,
  rowLength,
  rowPosition,
  slotsOf,
} from '../format/rows';
import { entryAt, payloadDamage } from '../read/row-entries';
import { EntryKind, type LogEntry } from '../types';

/** An undamaged row. `entry.bytes` is the payload, or empty for a batch, which is in the data file. */
export interface FoundEntry {
  readonly slot: number;
  readonly slots: number;
  readonly entry: LogEntry;
  readonly position: number;
  readonly length: number;
  /** What is wrong with the payload, or null. */
  readonly damage: string | null;
}

/** `entry` is null if the slot holds no valid row. */
export type FoundSlot = FoundEntry | { readonly slot: number; readonly slots: 1; readonly entry: null };

const NO_BYTES = Buffer.alloc(0);

/**
 * @param from  Number of the first slot in `rows`. An entry begins there, unless it is damaged.
 * @param end   Number of slots of the segment in this file.
 * @returns The slots up to the last complete entry in `rows`; none if the first entry is incomplete.
 */
export function slotsIn(rows: Buffer, from: number, end: number, generation: number): FoundSlot[] {
  const found: FoundSlot[] = [];
  let at = 0;
  while (at < rows.length) {
    const slot = from + at / ROW_SIZE_BYTES;
    const slots = slotsAt(rows, at, generation);
    if (slots === 0 || slot + slots > end) {
      found.push({ slot, slots: 1, entry: null });
      at += ROW_SIZE_BYTES;
      continue;
    }
    if (at + slots * ROW_SIZE_BYTES > rows.length) break;
    found.push(entryIn(rows, at, slot, slots, generation));
    at += slots * ROW_SIZE_BYTES;
  }
  return found;
}

/** Number of slots of the entry at `at`; 0 if there is no valid row of this segment. */
export function slotsAt(rows: Buffer, at: number, generation: number): number {
  if (isOverflowSlot(rows, at) || !isRowValid(rows, at, generation)) return 0;
  return slotsOf(rowKind(rows, at), rowLength(rows, at));
}

function entryIn(rows: Buffer, at: number, slot: number, slots: number, generation: number): FoundEntry {
  const length = rowLength(rows, at);
  const payloadAt = at + ROW_SIZE_BYTES;
  const position = { slot, slots, position: rowPosition(rows, at), length };
  if (rowKind(rows, at) === EntryKind.batch) {
    return { ...position, entry: entryAt(rows, at, NO_BYTES), damage: null };
  }
  const payload = readOverflow(rows, payloadAt, length);
  return {
    ...position,
    entry: entryAt(rows, at, payload),
    damage:
      overflowDamage(rows, payloadAt, at + slots * ROW_SIZE_BYTES, rowIndex(rows, at), generation) ??
      payloadDamage(rows, at, payload),
  };
}

function overflowDamage(
  rows: Buffer,
  from: number,
  end: number,
  index: number,
  generation: number,
): string | null {
  for (let at = from; at < end; at += ROW_SIZE_BYTES) {
    const isValid =
      isOverflowSlot(rows, at) && isOverflowValid(rows, at, generation) && rowIndex(rows, at) === index;
    if (!isValid) return 'the payload fails its checksum';
  }
  return null;
}
