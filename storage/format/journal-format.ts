/**
 * The format of a journal file: journal writes, one after the other. Each has a header and records and is
 * padded to the alignment of the disk. docs/internals/storage-format.md shows an example.
 *
 * Write header, little-endian:
 *      0 uint32 magic "PYJG"            36 uint32 mark: generation of the file of the previous write
 *      4 uint16 format version          40 uint32 mark: end of the previous write in that file
 *      6 uint16 flags                   44 uint32 salt of this directory
 *      8 uint32 generation of the file  48 12 zero bytes
 *     12 uint32 boot                    60 uint32 CRC-32C of the 60 bytes before
 *     16 int64  sequence
 *     24 uint32 size with padding
 *     28 uint32 size without padding
 *     32 uint32 records
 *
 * Record: uint8 type, 3 zero bytes, uint32 size of the body, uint32 log number, uint32 stamp; the body;
 * padding to 8. The stamp is computed from sequence and boot, so an old record of another write does not have
 * it. The body of an entry is its row and then the batch or payload, or the checksum of the batch if that is
 * in a segment. All other bodies end with a CRC-32C of record header and body.
 */

import { crc32c } from '../../protocol/batch';
import { assert } from '../../src/base/assert';
import { readInt64LittleEndian, setInt64LittleEndian } from './int64';

export const JOURNAL_VERSION = 2;
export const JOURNAL_HEADER_SIZE_BYTES = 64;
/** Size of the body of a bypassed entry: row and checksum. */
export const BYPASSED_SIZE_BYTES = 52;
export const RECORD_HEADER_SIZE_BYTES = 16;
const JOURNAL_MAGIC = 0x474a_5950;
const CHECKSUM_AT = 60;

export const JournalFlag = {
  none: 0,
  /** The first write of a process. It separates its writes from incomplete ones of an earlier process. */
  boot: 1,
  /** Holds nothing but the mark. */
  mark: 2,
  /**
   * Written while the previous write was in flight. So it does not prove that the previous write is complete.
   */
  beside: 4,
} as const;

/** A directory with an unknown type is refused. */
export const RecordType = {
  /** Row and batch or payload. */
  entry: 1,
  /** Row and checksum of the batch, which is in the segment. */
  bypassedEntry: 2,
  createLog: 3,
  createSegment: 4,
  truncate: 5,
  hardState: 6,
  start: 7,
  deleteLog: 8,
  configure: 9,
  /** Drops the bypassed entries of this log in the previous write, because writing their batches failed. */
  abandon: 10,
  /** Compaction replaced consecutive segments of a log with a new one. */
  replace: 11,
} as const;

export interface JournalHeader {
  readonly flags: number;
  readonly fileGeneration: number;
  readonly boot: number;
  readonly sequence: number;
  readonly sizeBytes: number;
  readonly usedSizeBytes: number;
  readonly recordCount: number;
  readonly previousGeneration: number;
  readonly previousEnd: number;
}

/** Headers are laid out here and then copied. Its unused bytes stay zero. */
const scratch = new Uint8Array(JOURNAL_HEADER_SIZE_BYTES);
const view = new DataView(scratch.buffer);

export function writeJournalHeader(into: Buffer, at: number, header: JournalHeader, salt: number): void {
  const { fileGeneration, boot, sizeBytes, previousEnd } = header;
  // The other fields are constants, or not larger than one of these.
  assert(Math.max(fileGeneration, boot, sizeBytes, previousEnd) < 2 ** 32, 'a field does not fit its header');
  view.setUint32(0, JOURNAL_MAGIC, true);
  view.setUint16(4, JOURNAL_VERSION, true);
  view.setUint16(6, header.flags, true);
  view.setUint32(8, fileGeneration, true);
  view.setUint32(12, boot, true);
  setInt64LittleEndian(view, 16, header.sequence);
  view.setUint32(24, sizeBytes, true);
  view.setUint32(28, header.usedSizeBytes, true);
  view.setUint32(32, header.recordCount, true);
  view.setUint32(36, header.previousGeneration, true);
  view.setUint32(40, previousEnd, true);
  view.setUint32(44, salt, true);
  view.setUint32(CHECKSUM_AT, crc32c(scratch, 0, CHECKSUM_AT), true);
  into.set(scratch, at);
}

/** Reads the header at `at`; null if there is no valid header of this directory. */
export function readJournalHeader(from: Buffer, at: number, salt: number): JournalHeader | null {
  if (from.length - at < JOURNAL_HEADER_SIZE_BYTES || from.readUInt32LE(at) !== JOURNAL_MAGIC) return null;
  if (from.readUInt32LE(at + CHECKSUM_AT) !== crc32c(from, at, at + CHECKSUM_AT)) return null;
  if (from.readUInt32LE(at + 44) !== salt) return null;
  return {
    flags: from.readUInt16LE(at + 6),
    fileGeneration: from.readUInt32LE(at + 8),
    boot: from.readUInt32LE(at + 12),
    sequence: readInt64LittleEndian(from, at + 16),
    sizeBytes: from.readUInt32LE(at + 24),
    usedSizeBytes: from.readUInt32LE(at + 28),
    recordCount: from.readUInt32LE(at + 32),
    previousGeneration: from.readUInt32LE(at + 36),
    previousEnd: from.readUInt32LE(at + 40),
  };
}

export const stampOf = (sequence: number, boot: number): number =>
  (Math.imul(sequence % 0x1_0000_0000, 0x9e37_79b1) ^ Math.imul(boot, 0x85eb_ca6b)) >>> 0;

export function writeRecordHeader(
  into: DataView,
  at: number,
  type: number,
  bodySizeBytes: number,
  logNumber: number,
  stamp: number,
): void {
  // The other fields are a constant, a hash, and a size within the write.
  assert(logNumber === logNumber >>> 0, 'a field does not fit its header');
  into.setUint32(at, type, true);
  into.setUint32(at + 4, bodySizeBytes, true);
  into.setUint32(at + 8, logNumber, true);
  into.setUint32(at + 12, stamp, true);
}

export const recordType = (from: Buffer, at: number): number => from.readUInt32LE(at);
export const recordBodySizeBytes = (from: Buffer, at: number): number => from.readUInt32LE(at + 4);
export const recordLogNumber = (from: Buffer, at: number): number => from.readUInt32LE(at + 8);
export const recordStamp = (from: Buffer, at: number): number => from.readUInt32LE(at + 12);

/** Size of the record with padding. No bit operations: a damaged size near 2^32 would become negative. */
export function recordSizeBytes(bodySizeBytes: number): number {
  const most = RECORD_HEADER_SIZE_BYTES + bodySizeBytes + 7;
  return most - (most % 8);
}
