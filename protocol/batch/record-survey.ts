/**
 * One pass over the records of a typical batch, several times faster than a `RecordCursor` because it keeps
 * no record fields. It gives up on anything unusual or invalid, and leaves the decision to the cursor.
 */

export interface RecordSurvey {
  readonly timestampDeltaMin: number;
  readonly timestampDeltaMax: number;
  /** The first record with the largest timestamp. */
  readonly indexOfMaxTimestamp: number;
  readonly hasNullKey: boolean;
}

/** The schema id that all keys, and all values, begin with, apart from null ones: byte 0 and an int32. */
export interface SharedIds {
  key: number;
  value: number;
}

/** Every key, or every value, is null. */
export const NO_ID = -1;
/** They differ, or a record has headers, which may name its schema instead. */
export const MIXED_IDS = -2;

/** No four-byte varint reaches this value. */
const DELTA_LIMIT = 1 << 28;
const TOO_LONG = -1;

/**
 * The varint at `at`, packed into one small integer: its zigzag bits, and below them two bits for its size
 * minus one. TOO_LONG beyond four bytes.
 */
function varintAt(bytes: Uint8Array, at: number): number {
  const first = bytes[at] as number;
  if (first < 0x80) return first << 2;
  const second = bytes[at + 1] as number;
  return second < 0x80 ? ((first & 0x7f) << 2) | (second << 9) | 1 : longVarintAt(bytes, at);
}

function longVarintAt(bytes: Uint8Array, at: number): number {
  const low = (((bytes[at] as number) & 0x7f) << 2) | (((bytes[at + 1] as number) & 0x7f) << 9);
  const third = bytes[at + 2] as number;
  if (third < 0x80) return low | (third << 16) | 2;
  const fourth = bytes[at + 3] as number;
  return fourth < 0x80 ? low | ((third & 0x7f) << 16) | (fourth << 23) | 3 : TOO_LONG;
}

/** The zigzag sign bit. It is also set in TOO_LONG. */
const NEGATIVE = 4;

/** Position after `count` headers at `from`, or -1 if they do not end by `end`. */
function behindHeaders(bytes: Uint8Array, from: number, end: number, count: number): number {
  let at = from;
  for (let left = count; left > 0; left--) {
    const key = varintAt(bytes, at);
    if (key & NEGATIVE) return -1;
    at += (key & 3) + 1 + (key >> 3);
    const value = varintAt(bytes, at);
    at += (value & 3) + 1 + (value & NEGATIVE ? 0 : value >> 3);
    if (value === TOO_LONG || at > end) return -1;
  }
  return at;
}

/** `shared` after one more key or value, which ends at `end` and whose length is the packed varint `length`. */
function withId(shared: number, bytes: Uint8Array, end: number, length: number): number {
  if (length & NEGATIVE || shared === MIXED_IDS) return shared;
  const at = end - (length >> 3);
  if (at + 5 > end || bytes[at] !== 0) return MIXED_IDS;
  const id = (bytes[at + 1]! << 24) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 8) | bytes[at + 4]!;
  return id >= 0 && (id === shared || shared === NO_ID) ? id : MIXED_IDS;
}

/**
 * @param ids  Set unless the result is null. A pass of its own would cost schema validation as much as this one.
 * @returns null unless `bytes` holds exactly `count` whole records from `from` on, at least one, none larger than
 * `recordSizeBytesMax`, with offset deltas that count from 0.
 */
export function surveyRecords(
  bytes: Uint8Array,
  from: number,
  count: number,
  recordSizeBytesMax: number,
  ids: SharedIds | null = null,
): RecordSurvey | null {
  const { length } = bytes;
  const sizeBytesMax = Math.min(recordSizeBytesMax, DELTA_LIMIT) | 0;
  let timestampDeltaMin = DELTA_LIMIT;
  let timestampDeltaMax = -DELTA_LIMIT;
  let indexOfMaxTimestamp = -1;
  let keys = 0;
  let keyId = NO_ID;
  let valueId = NO_ID;
  let at = from;
  for (let index = 0; index < count; index++) {
    const size = varintAt(bytes, at);
    at += (size & 3) + 1;
    const end = at + (size >> 3);
    if (size & NEGATIVE || end > length || size >> 3 > sizeBytesMax) return null;
    // The first byte holds the attributes, which are unused.
    const timestamp = varintAt(bytes, at + 1);
    at += (timestamp & 3) + 2;
    const offset = varintAt(bytes, at);
    at += (offset & 3) + 1;
    const key = varintAt(bytes, at);
    at += (key & 3) + 1 + (key & NEGATIVE ? 0 : key >> 3);
    const keyEnd = at;
    const value = varintAt(bytes, at);
    at += (value & 3) + 1 + (value & NEGATIVE ? 0 : value >> 3);
    const headers = varintAt(bytes, at);
    if (ids !== null) {
      keyId = headers === 0 ? withId(keyId, bytes, keyEnd, key) : MIXED_IDS;
      valueId = headers === 0 ? withId(valueId, bytes, at, value) : MIXED_IDS;
    }
    at += (headers & 3) + 1;
    if ((timestamp | key | value) < 0 || (offset | headers) & NEGATIVE || offset >> 3 !== index) return null;
    if (headers >> 3 !== 0) at = behindHeaders(bytes, at, end, headers >> 3);
    if (at !== end) return null;
    keys |= key;
    const delta = timestamp & NEGATIVE ? ~(timestamp >> 3) : timestamp >> 3;
    if (delta < timestampDeltaMin) timestampDeltaMin = delta;
    if (delta > timestampDeltaMax) {
      timestampDeltaMax = delta;
      indexOfMaxTimestamp = index;
    }
  }
  if (at !== length || count <= 0) return null;
  if (ids !== null) {
    ids.key = keyId;
    ids.value = valueId;
  }
  return { timestampDeltaMin, timestampDeltaMax, indexOfMaxTimestamp, hasNullKey: (keys & NEGATIVE) !== 0 };
}
