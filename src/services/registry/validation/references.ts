/**
 * Finds where a key or value names its schema: in the last header `__key_schema_id` or `__value_schema_id`, or else in
 * its first bytes. Either holds byte 0 and an id, or byte 1 and a GUID. The records have been validated.
 */
import type { RecordPart } from '../../../config/schema-validation';
import {
  GUID_FRAME_BYTES,
  ID_FRAME_BYTES,
  KEY_SCHEMA_HEADER,
  MAGIC_GUID,
  MAGIC_ID,
  VALUE_SCHEMA_HEADER,
} from '../../../schema/framing';

const HEADER_NAMES = { key: Buffer.from(KEY_SCHEMA_HEADER), value: Buffer.from(VALUE_SCHEMA_HEADER) };

/** The length of the magic byte with its id or GUID; 0 if the bytes do not begin with them. */
export function referenceLength(bytes: Buffer, at: number, length: number): number {
  if (bytes[at] === MAGIC_ID) return length >= ID_FRAME_BYTES ? ID_FRAME_BYTES : 0;
  return bytes[at] === MAGIC_GUID && length >= GUID_FRAME_BYTES ? GUID_FRAME_BYTES : 0;
}

/** Faster than `Buffer.compare` for a few bytes. */
export function isSameBytes(
  one: Buffer,
  oneAt: number,
  other: Buffer,
  otherAt: number,
  length: number,
): boolean {
  for (let at = 0; at < length; at++) if (one[oneAt + at] !== other[otherAt + at]) return false;
  return true;
}

function varintAt(bytes: Buffer, from: number): number {
  let zigzag = bytes[from]!;
  if (zigzag >= 0x80) {
    zigzag &= 0x7f;
    for (let at = from + 1, shift = 7, byte = 0x80; byte >= 0x80; shift += 7) {
      byte = bytes[at++]!;
      zigzag |= (byte & 0x7f) << shift;
    }
  }
  return (zigzag >>> 1) ^ -(zigzag & 1);
}

function afterVarint(bytes: Buffer, from: number): number {
  let at = from;
  while (bytes[at++]! >= 0x80);
  return at;
}

/** The value of the schema header among `count` headers, as a position and a length; null if there is none. */
export function findSchemaHeader(
  bytes: Buffer,
  from: number,
  count: number,
  part: RecordPart,
): { readonly at: number; readonly length: number } | null {
  const name = HEADER_NAMES[part];
  let foundAt = 0;
  let foundLength = -1;
  for (let left = count, at = from; left > 0; left--) {
    const nameLength = varintAt(bytes, at);
    at = afterVarint(bytes, at);
    const isFound = nameLength === name.length && isSameBytes(bytes, at, name, 0, nameLength);
    const length = varintAt(bytes, at + nameLength);
    at = afterVarint(bytes, at + nameLength);
    if (isFound) {
      foundAt = at;
      foundLength = length;
    }
    if (length > 0) at += length;
  }
  return foundLength < 0 ? null : { at: foundAt, length: foundLength };
}

export const ALL_NULL = -1;
export const NOT_SHARED = -2;

/**
 * The position of the reference that all of `count` records have, apart from null ones. This is for batches with headers
 * or GUIDs, and is several times faster than a `RecordCursor`.
 */
export function findSharedReference(bytes: Buffer, from: number, count: number, part: RecordPart): number {
  const isKey = part === 'key';
  let sharedAt = ALL_NULL;
  let sharedLength = 0;
  for (let left = count, at = from; left > 0; left--) {
    const size = varintAt(bytes, at);
    at = afterVarint(bytes, at);
    const end = at + size;
    // The attributes, the timestamp and the offset.
    at = afterVarint(bytes, afterVarint(bytes, at + 1));
    const keyLength = varintAt(bytes, at);
    const keyAt = afterVarint(bytes, at);
    at = keyLength > 0 ? keyAt + keyLength : keyAt;
    const valueLength = varintAt(bytes, at);
    const valueAt = afterVarint(bytes, at);
    const headersAt = valueLength > 0 ? valueAt + valueLength : valueAt;
    at = end;
    let referenceAt = isKey ? keyAt : valueAt;
    let length = isKey ? keyLength : valueLength;
    if (length < 0) continue;
    // Without headers, only their count is left.
    if (end - headersAt > 1) {
      const header = findSchemaHeader(bytes, afterVarint(bytes, headersAt), varintAt(bytes, headersAt), part);
      if (header !== null) {
        referenceAt = header.at;
        length = header.length;
      }
    }
    if (sharedAt === ALL_NULL) {
      sharedAt = referenceAt;
      sharedLength = referenceLength(bytes, referenceAt, length);
      if (sharedLength === 0) return NOT_SHARED;
    } else if (length < sharedLength || !isSameBytes(bytes, referenceAt, bytes, sharedAt, sharedLength)) {
      return NOT_SHARED;
    }
  }
  return sharedAt;
}
