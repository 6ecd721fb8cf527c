/** Keys, values and headers as the page gets them. */
import { isUtf8 } from 'node:buffer';
import type { Payload } from './api';
import type { Decoding } from './common-api';
import { membersIn } from './json-path';

export interface Decoded extends Pick<Payload, 'framing' | 'message' | 'problem' | 'schemaId'> {
  /** What is shown: the stored bytes, or JSON. */
  readonly bytes: Buffer;
  /** By default it is guessed from `bytes`. */
  readonly format?: Payload['format'];
  /** The JSON before Connect's schema was applied to it. */
  readonly source?: Buffer;
}

export const DECODINGS: readonly Decoding[] = ['auto', 'text', 'hex', 'integer', 'float'];
export const BASE64_SIZE_BYTES_MAX = 1024 * 1024;
/** Larger JSON is recognized by its brackets alone. */
const VALIDATED_SIZE_BYTES_MAX = 64 * 1024;
/** More than the page has columns, so that it can tell that there are others. */
const MEMBERS_MAX = 17;
const MEMBER_LENGTH_MAX = 80;
/** The members are found in one turn of the event loop. */
const SKIPPED_SIZE_BYTES_MAX = 2 * 1024 * 1024;

/** Numbers are big-endian, as Kafka's serializers write them. */
export function chosenForm(bytes: Buffer, decoding: Exclude<Decoding, 'auto'>): Decoded {
  if (decoding === 'hex') return { bytes, format: 'binary' };
  if (decoding === 'text') {
    if (isUtf8(bytes)) return { bytes, format: formatOf(bytes) === 'json' ? 'json' : 'text' };
    return { bytes, format: 'text', problem: 'it is not valid UTF-8' };
  }
  const sizes = decoding === 'integer' ? [2, 4, 8] : [4, 8];
  if (!sizes.includes(bytes.length))
    return {
      bytes,
      format: 'binary',
      problem: `it has ${bytes.length} bytes, and such a number has ${sizes.join(' or ')}`,
    };
  return { bytes: Buffer.from(numberText(bytes, decoding)), format: 'number' };
}

function numberText(bytes: Buffer, decoding: 'integer' | 'float'): string {
  if (decoding === 'integer')
    return `${BigInt.asIntN(8 * bytes.length, BigInt(`0x${bytes.toString('hex')}`))}`;
  if (bytes.length === 8) return `${bytes.readDoubleBE()}`;
  const float = bytes.readFloatBE();
  // The shortest digits that stand for the same float.
  return `${[7, 8, 9].map((digits) => Number(float.toPrecision(digits))).find((one) => Math.fround(one) === float) ?? float}`;
}

export function formatOf(bytes: Buffer): Payload['format'] {
  if (bytes.includes(0) || !isUtf8(bytes)) return 'binary';
  if (!/^\s*[{[]/.test(bytes.toString('latin1', 0, 64))) return 'text';
  if (bytes.length > VALIDATED_SIZE_BYTES_MAX)
    return /[}\]]\s*$/.test(bytes.toString('latin1', bytes.length - 64)) ? 'json' : 'text';
  try {
    // Only as a check: the page gets the text, so that numbers stay exact.
    JSON.parse(bytes.toString());
    return 'json';
  } catch {
    return 'text';
  }
}

interface PayloadOptions {
  readonly length: number;
  readonly isDetail: boolean;
  readonly hasMembers: boolean;
}

export function payloadOf(
  { bytes, format = formatOf(bytes), source, ...rest }: Decoded,
  stored: Buffer,
  { hasMembers, isDetail, length }: PayloadOptions,
): Payload {
  // A character has at most three bytes for each of its UTF-16 units.
  const text =
    format === 'binary'
      ? bytes.toString('hex', 0, length / 2 + 1)
      : bytes.toString('utf8', 0, 3 * length + 3);
  const isTruncated = text.length > length;
  const payload: Payload = {
    format,
    text: isTruncated ? cut(text, length) : text,
    isTruncated,
    sizeBytes: stored.length,
    ...rest,
  };
  if (isDetail && stored.length <= BASE64_SIZE_BYTES_MAX) payload.base64 = stored.toString('base64');
  const isJson = format !== 'binary' && format !== 'text';
  if (hasMembers && !isDetail && isTruncated && isJson && bytes.length <= SKIPPED_SIZE_BYTES_MAX)
    payload.members = membersIn(bytes, MEMBERS_MAX).map(([name, value]) => [
      short(name.subarray(1, -1)),
      short(value),
    ]);
  return payload;
}

const cut = (text: string, length: number): string => text.slice(0, length).replace(/[\ud800-\udbff]$/, '');

function short(bytes: Buffer): string {
  const text = bytes.toString('utf8', 0, 3 * MEMBER_LENGTH_MAX + 3);
  return text.length > MEMBER_LENGTH_MAX ? `${cut(text, MEMBER_LENGTH_MAX)}…` : text;
}
