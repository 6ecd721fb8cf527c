/**
 * The clean shutdown mark. It names the manifest that holds everything, so that the next start need not look for
 * leftover files. It counts only if the journal has no write of a later process.
 *
 *   uint32 magic "PYCL", uint32 format version, int64 sequence of the manifest, uint32 CRC-32C
 */
import { crc32c } from '../../protocol/batch';
import { FieldReader, FieldWriter } from './fields';

export const CLEAN_PATH = 'clean';
const MAGIC = 0x4c43_5950;
const VERSION = 1;
const SIZE_BYTES = 20;

export function encodeCleanMark(manifestSequence: number): Buffer {
  const fields = new FieldWriter();
  fields.uint32(MAGIC);
  fields.uint32(VERSION);
  fields.int64(manifestSequence);
  fields.uint32(crc32c(fields.view()));
  return fields.view();
}

/** Returns the sequence of the manifest, or -1 if the mark is invalid. Then the journal must be read. */
export function decodeCleanMark(bytes: Buffer): number {
  if (bytes.length !== SIZE_BYTES || crc32c(bytes, 0, SIZE_BYTES - 4) !== bytes.readUInt32LE(SIZE_BYTES - 4))
    return -1;
  const fields = new FieldReader(bytes);
  return fields.uint32() === MAGIC && fields.uint32() === VERSION ? fields.int64() : -1;
}
