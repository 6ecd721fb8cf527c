/**
 * How a key or value names its schema. Either it begins with byte 0 and the id (int32), or a record header holds
 * byte 1 and the GUID. For Protobuf the message indexes follow the id or GUID.
 */
import { DEPTH_MAX } from './budget';
import { PayloadError } from './errors';

export const KEY_SCHEMA_HEADER = '__key_schema_id';
export const VALUE_SCHEMA_HEADER = '__value_schema_id';
export const MAGIC_ID = 0;
export const MAGIC_GUID = 1;
/** The magic byte and the id. */
export const ID_FRAME_BYTES = 5;
/** The magic byte and the GUID. */
export const GUID_FRAME_BYTES = 17;

/** The id, or null if the bytes do not begin with one. */
export function readSchemaId(bytes: Buffer, start = 0, end = bytes.length): number | null {
  return end - start >= ID_FRAME_BYTES && bytes[start] === MAGIC_ID ? bytes.readInt32BE(start + 1) : null;
}

/** The GUID in the form of a UUID, or null if the bytes do not begin with one. */
export function readSchemaGuid(bytes: Buffer, start = 0, end = bytes.length): string | null {
  if (end - start < GUID_FRAME_BYTES || bytes[start] !== MAGIC_GUID) return null;
  const hex = bytes.toString('hex', start + 1, start + GUID_FRAME_BYTES);
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
}

/** The message indexes of a file's first message. */
export const FIRST_MESSAGE: readonly number[] = [0];

/** Reads a count and that many indexes, all zigzag varints. A count of 0 is the first message. @throws PayloadError */
export function readMessageIndexes(
  bytes: Buffer,
  start: number,
  end: number,
): { readonly indexes: readonly number[]; readonly end: number } {
  if (start < end && bytes[start] === 0) return { indexes: FIRST_MESSAGE, end: start + 1 };
  let at = start;
  const readIndex = (): number => {
    let zigzag = 0;
    for (let shift = 0; shift < 35 && at < end; shift += 7) {
      const byte = bytes[at++]!;
      zigzag += (byte & 0x7f) * 2 ** shift;
      if (byte >= 0x80) continue;
      if (zigzag % 2 === 0) return zigzag / 2;
      break;
    }
    throw new PayloadError('the message indexes are truncated or negative');
  };
  const count = readIndex();
  if (count > DEPTH_MAX) throw new PayloadError(`${count} message indexes exceed the limit of ${DEPTH_MAX}`);
  return { indexes: count === 0 ? FIRST_MESSAGE : Array.from({ length: count }, readIndex), end: at };
}

/** Puts the id before a payload. `messageIndexes` is null except for Protobuf. */
export function frame(id: number, messageIndexes: readonly number[] | null, payload: Buffer): Buffer {
  const prefix = [MAGIC_ID, id >>> 24, (id >>> 16) & 0xff, (id >>> 8) & 0xff, id & 0xff];
  if (messageIndexes?.length === 1 && messageIndexes[0] === 0) prefix.push(0);
  else if (messageIndexes !== null) {
    for (const index of [messageIndexes.length, ...messageIndexes]) {
      let zigzag = index * 2;
      for (; zigzag >= 0x80; zigzag >>>= 7) prefix.push((zigzag & 0x7f) | 0x80);
      prefix.push(zigzag);
    }
  }
  return Buffer.concat([Buffer.from(prefix), payload]);
}
