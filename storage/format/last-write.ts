/**
 * The sequence of a journal write that was durable. A journal that has lost its end looks like one that was never
 * longer, so only a second file can tell. The file is optional, and counts as missing if it cannot be read.
 *
 *   uint32 magic "PYLW", uint32 format version, uint32 salt of the journal, int64 sequence, uint32 CRC-32C
 */
import { crc32c } from '../../protocol/batch';
import { FieldReader, FieldWriter } from './fields';

export const LAST_WRITE_PATH = 'last-write';
const MAGIC = 0x574c_5950;
const VERSION = 1;
const SEQUENCE_AT = 12;
const SIZE_BYTES = 24;

export function encodeLastWrite(salt: number, sequence: number): Buffer {
  const fields = new FieldWriter(SIZE_BYTES);
  fields.uint32(MAGIC);
  fields.uint32(VERSION);
  fields.uint32(salt);
  fields.int64(sequence);
  fields.uint32(crc32c(fields.view()));
  return fields.view();
}

/** Returns 0 if the file is invalid or belongs to another directory. */
export function decodeLastWrite(bytes: Buffer, salt: number): number {
  const isValid =
    bytes.length >= SIZE_BYTES &&
    bytes.compare(encodeLastWrite(salt, 0), 0, SEQUENCE_AT, 0, SEQUENCE_AT) === 0 &&
    crc32c(bytes, 0, SIZE_BYTES - 4) === bytes.readUInt32LE(SIZE_BYTES - 4);
  return isValid ? new FieldReader(bytes.subarray(SEQUENCE_AT)).int64() : 0;
}
