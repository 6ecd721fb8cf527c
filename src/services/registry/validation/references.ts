/**
 * Reads the frames of records within a validated batch. Consecutive records nearly always have the same frame, which
 * is recognized by its bytes, without an object for each record.
 */
import {
  FRAMING_HEADERS,
  type Frame,
  type Headers,
  readFrames,
  type SchemaName,
  type Side,
} from '../../../schema/framing';

const namesOf = (side: Side) =>
  Object.values(FRAMING_HEADERS[side]).map((key) => ({ key, bytes: Buffer.from(key) }));
const HEADER_NAMES = { key: namesOf('key'), value: namesOf('value') };

/** Faster than `Buffer.compare` for a few bytes. */
function isSameBytes(one: Buffer, oneAt: number, other: Buffer, otherAt: number, length: number): boolean {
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

/** Where the last header of each name has its value. A length of -1 stands for none. */
const newPositions = (side: Side) => HEADER_NAMES[side].map(() => ({ at: 0, length: -1 }));

/** Compares the framing of one record with that of an earlier one in the same bytes. */
export class FrameComparer {
  readonly #names: (typeof HEADER_NAMES)[Side];
  /** A bit for the length of each name, modulo 32, which rules out most other headers. */
  readonly #lengthBits: number;
  readonly #current: ReturnType<typeof newPositions>;
  #hasHeaders = false;
  /** null if the remembered record has no framing headers. */
  #remembered: ReturnType<typeof newPositions> | null = null;
  #prefixAt = 0;
  /** -1 until a record is remembered. */
  #prefixLength = -1;

  constructor(
    private readonly bytes: Buffer,
    side: Side,
  ) {
    this.#names = HEADER_NAMES[side];
    this.#lengthBits = this.#names.reduce((bits, name) => bits | (1 << name.bytes.length), 0);
    this.#current = newPositions(side);
  }

  /** Moves to the record that has these `count` headers. */
  scanHeaders(from: number, count: number): void {
    const { bytes } = this;
    if (this.#hasHeaders) for (const position of this.#current) position.length = -1;
    this.#hasHeaders = false;
    for (let left = count, at = from; left > 0; left--) {
      const nameLength = varintAt(bytes, at);
      const nameAt = afterVarint(bytes, at);
      const length = varintAt(bytes, nameAt + nameLength);
      at = afterVarint(bytes, nameAt + nameLength);
      if ((this.#lengthBits >> nameLength) & 1) this.#noteHeader(nameAt, nameLength, at, length);
      if (length > 0) at += length;
    }
  }

  #noteHeader(nameAt: number, nameLength: number, at: number, length: number): void {
    for (let index = 0; index < this.#names.length; index++) {
      const name = this.#names[index]!.bytes;
      if (nameLength !== name.length || !isSameBytes(this.bytes, nameAt, name, 0, nameLength)) continue;
      this.#current[index]!.at = at;
      this.#current[index]!.length = length;
      this.#hasHeaders = true;
      return;
    }
  }

  /** The framing headers of the current record. */
  headers(): Headers {
    if (!this.#hasHeaders) return [];
    return this.#current.flatMap(({ at, length }, index) =>
      length < 0 ? [] : { key: this.#names[index]!.key, value: this.bytes.subarray(at, at + length) },
    );
  }

  /** Remembers the current record's headers, and the first bytes of its key or value. */
  remember(at: number, prefixLength: number): void {
    this.#remembered = this.#hasHeaders ? this.#current.map((position) => ({ ...position })) : null;
    this.#prefixAt = at;
    this.#prefixLength = prefixLength;
  }

  /** Whether the current record, whose key or value is at this position, is framed like the remembered one. */
  isSame(at: number, length: number): boolean {
    const { bytes } = this;
    if (this.#prefixLength < 0) return false;
    if (length < this.#prefixLength || !isSameBytes(bytes, at, bytes, this.#prefixAt, this.#prefixLength))
      return false;
    if (this.#remembered === null) return !this.#hasHeaders;
    for (let index = 0; index < this.#current.length; index++) {
      const one = this.#current[index]!;
      const other = this.#remembered[index]!;
      if (one.length !== other.length || !isSameBytes(bytes, one.at, bytes, other.at, one.length))
        return false;
    }
    return true;
  }
}

/**
 * The schema that the keys or values of all `count` records name; true if they are all null, and false if they name
 * several or none. This is several times faster than a `RecordCursor`.
 */
export function findSharedSchema(
  bytes: Buffer,
  from: number,
  count: number,
  side: Side,
): SchemaName | boolean {
  const isKey = side === 'key';
  const comparer = new FrameComparer(bytes, side);
  let shared: Frame | undefined;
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
    const start = isKey ? keyAt : valueAt;
    const length = isKey ? keyLength : valueLength;
    if (length < 0) continue;
    comparer.scanHeaders(afterVarint(bytes, headersAt), varintAt(bytes, headersAt));
    if (shared === undefined) {
      [shared] = readFrames(bytes.subarray(start, start + length), comparer.headers(), side, true);
      if (shared === undefined) return false;
      comparer.remember(start, shared.prefixLength);
    } else if (!comparer.isSame(start, length)) return false;
  }
  return shared?.schema ?? true;
}
