/**
 * The row of an entry, in the journal and in the row file of its segment.
 *
 *      0 uint48 index                 24 int64  max timestamp; checksum of the payload for kinds other than batch
 *      6 uint8  kind                  32 uint32 next offset - base offset
 *      7 uint8  0                     36 uint32 position in the data file
 *      8 int32  term                  40 uint32 length of batch or payload
 *     12 uint32 segment generation    44 uint32 CRC-32C of the 44 bytes before
 *     16 int64  base offset
 *
 * Little-endian. The generation belongs to a single segment and is never used again, so misplaced rows and
 * old rows in reused blocks are recognised. A payload follows its row in overflow slots of the same size:
 *
 *      0 uint48 index of its row       8 36 bytes of payload
 *      6 uint8  255                   44 uint32 CRC-32C of the 44 bytes before, continued from the generation
 *      7 uint8  bytes used
 */

import { crc32c } from '../../protocol/batch';
import { assert } from '../../src/base/assert';
import { readInt32LittleEndian, readUint32LittleEndian, writeUint32LittleEndian } from './int32';
import { joined, readInt64LittleEndian, setInt64LittleEndian } from './int64';

export const ROW_SIZE_BYTES = 48;
const CHECKSUM_AT = 44;
const OVERFLOW_KIND = 255;
const OVERFLOW_AT = 8;
const OVERFLOW_SIZE_BYTES = CHECKSUM_AT - OVERFLOW_AT;

export interface RowFields {
  readonly index: number;
  readonly kind: number;
  readonly term: number;
  readonly generation: number;
  readonly baseOffset: number;
  readonly nextOffset: number;
  readonly maxTimestamp: number;
  readonly position: number;
  /** Size of the batch or payload. */
  readonly length: number;
}

/** Rows are laid out here and then copied: a `DataView` of each target would cost more. */
const scratch = new Uint8Array(ROW_SIZE_BYTES);
const view = new DataView(scratch.buffer);

export function writeRow(into: Buffer, at: number, row: RowFields, timestampOrChecksum: number): void {
  const { index, kind, term, generation, baseOffset, position, length } = row;
  const offsetCount = row.nextOffset - baseOffset;
  assert(
    index >= 0 &&
      index < 2 ** 48 &&
      kind === (kind & 0xff) &&
      term === (term | 0) &&
      generation === generation >>> 0 &&
      offsetCount === offsetCount >>> 0 &&
      position === position >>> 0 &&
      length === length >>> 0,
    'a field does not fit its row',
  );
  view.setUint32(0, index, true);
  view.setUint16(4, index / 2 ** 32, true);
  view.setUint16(6, kind, true);
  view.setInt32(8, term, true);
  view.setUint32(12, generation, true);
  setInt64LittleEndian(view, 16, baseOffset);
  setInt64LittleEndian(view, 24, timestampOrChecksum);
  view.setUint32(32, offsetCount, true);
  view.setUint32(36, position, true);
  view.setUint32(40, length, true);
  view.setUint32(CHECKSUM_AT, crc32c(scratch, 0, CHECKSUM_AT), true);
  into.set(scratch, at);
}

export const rowIndex = (from: Buffer, at: number): number =>
  joined(from.readUInt16LE(at + 4), readUint32LittleEndian(from, at));
export const rowKind = (from: Buffer, at: number): number => from.readUInt8(at + 6);
export const rowTerm = (from: Buffer, at: number): number => readInt32LittleEndian(from, at + 8);
export const rowGeneration = (from: Buffer, at: number): number => readUint32LittleEndian(from, at + 12);
export const rowBaseOffset = (from: Buffer, at: number): number => readInt64LittleEndian(from, at + 16);
/** -1 if the entry is not a batch. */
export const rowMaxTimestamp = (from: Buffer, at: number): number =>
  rowKind(from, at) === 0 ? readInt64LittleEndian(from, at + 24) : -1;
export const rowPayloadChecksum = (from: Buffer, at: number): number => readUint32LittleEndian(from, at + 24);
export const rowNextOffset = (from: Buffer, at: number): number =>
  rowBaseOffset(from, at) + readUint32LittleEndian(from, at + 32);
export const rowPosition = (from: Buffer, at: number): number => readUint32LittleEndian(from, at + 36);
export const rowLength = (from: Buffer, at: number): number => readUint32LittleEndian(from, at + 40);
export const isOverflowSlot = (from: Buffer, at: number): boolean => rowKind(from, at) === OVERFLOW_KIND;

/** Whether the slot holds an undamaged row of this generation. */
export const isRowValid = (from: Buffer, at: number, generation: number): boolean =>
  rowGeneration(from, at) === generation &&
  readUint32LittleEndian(from, at + CHECKSUM_AT) === crc32c(from, at, at + CHECKSUM_AT);

export const isOverflowValid = (from: Buffer, at: number, generation: number): boolean =>
  readUint32LittleEndian(from, at + CHECKSUM_AT) === crc32c(from, at, at + CHECKSUM_AT, generation);

/** Number of slots of an entry in the row file: one for the row, plus the payload's if it is not a batch. */
export const slotsOf = (kind: number, length: number): number =>
  kind === 0 ? 1 : 1 + Math.ceil(length / OVERFLOW_SIZE_BYTES);

/** Writes `payload` to the slots from `at` on, which follow its row. */
export function writeOverflow(
  into: Buffer,
  at: number,
  index: number,
  generation: number,
  payload: Buffer,
): void {
  let slot = at;
  for (let from = 0; from < payload.length; from += OVERFLOW_SIZE_BYTES) {
    const used = Math.min(OVERFLOW_SIZE_BYTES, payload.length - from);
    into.fill(0, slot, slot + ROW_SIZE_BYTES);
    writeUint32LittleEndian(into, slot, index >>> 0);
    into.writeUInt16LE(Math.floor(index / 0x1_0000_0000), slot + 4);
    into.writeUInt8(OVERFLOW_KIND, slot + 6);
    into.writeUInt8(used, slot + 7);
    payload.copy(into, slot + OVERFLOW_AT, from, from + used);
    writeUint32LittleEndian(into, slot + CHECKSUM_AT, crc32c(into, slot, slot + CHECKSUM_AT, generation));
    slot += ROW_SIZE_BYTES;
  }
}

/** Reads a payload of `length` bytes from the slots at `at`, which the caller has checked. */
export function readOverflow(from: Buffer, at: number, length: number): Buffer {
  const payload = Buffer.alloc(length);
  let slot = at;
  for (let done = 0; done < length; done += OVERFLOW_SIZE_BYTES) {
    from.copy(
      payload,
      done,
      slot + OVERFLOW_AT,
      slot + OVERFLOW_AT + Math.min(OVERFLOW_SIZE_BYTES, length - done),
    );
    slot += ROW_SIZE_BYTES;
  }
  return payload;
}
