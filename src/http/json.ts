/** JSON in requests and responses, within the memory of the request. */
import { measureJson } from '../text/json-size';
import { RejectedRequestError } from './errors';
import { type MemoryAccount, VALUE_BYTES } from './memory';

const PIECE_BYTES = 128 * 1024;
/** A value of a response, without its text. */
const SLOT_BYTES = 32;

/** Call it before the JSON is parsed. @throws RejectedRequestError */
export async function reserveValues(
  memory: MemoryAccount,
  json: Buffer,
  valuesMax = memory.valuesMax,
): Promise<void> {
  const { values } = measureJson(json, valuesMax);
  if (values > valuesMax)
    throw new RejectedRequestError(413, `The request body exceeds the limit of ${valuesMax} JSON values`);
  await memory.reserve('values', values * VALUE_BYTES);
}

/** Estimates the memory of plain data. Counting stops above `bytesMax`. */
export function heapBytesOf(value: unknown, bytesMax = Number.POSITIVE_INFINITY): number {
  if (typeof value === 'string') return SLOT_BYTES + 2 * value.length;
  let bytes = SLOT_BYTES;
  if (typeof value !== 'object' || value === null) return bytes;
  for (const member of Array.isArray(value) ? value : Object.values(value)) {
    bytes += heapBytesOf(member, bytesMax - bytes);
    if (bytes > bytesMax) break;
  }
  return bytes;
}

const isSmall = (value: unknown): boolean => heapBytesOf(value, PIECE_BYTES) <= PIECE_BYTES;

/** Prints plain data in pieces, since JSON can take six characters for one. A small value is an array of one piece. */
export function jsonPieces(value: unknown, suffix = ''): Iterable<string> {
  if (isSmall(value)) return [JSON.stringify(value) + suffix];
  return (function* () {
    let piece = '';
    for (const token of tokensOf(value)) {
      piece += token;
      if (2 * piece.length < PIECE_BYTES) continue;
      yield piece;
      piece = '';
    }
    yield piece + suffix;
  })();
}

function* tokensOf(value: unknown): Generator<string> {
  if (isSmall(value)) yield JSON.stringify(value) ?? 'null';
  else if (typeof value === 'string') {
    yield '"';
    // A surrogate pair that is split becomes two escapes, which is the same string.
    for (let at = 0; at < value.length; at += PIECE_BYTES / 8)
      yield JSON.stringify(value.slice(at, at + PIECE_BYTES / 8)).slice(1, -1);
    yield '"';
  } else {
    const isList = Array.isArray(value);
    let separator = '';
    yield isList ? '[' : '{';
    for (const [name, member] of isList ? value.entries() : Object.entries(value as object)) {
      if (member === undefined && !isList) continue;
      yield isList ? separator : `${separator}${JSON.stringify(name)}:`;
      yield* tokensOf(member);
      separator = ',';
    }
    yield isList ? ']' : '}';
  }
}
