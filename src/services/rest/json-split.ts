/**
 * Finds the records in a large or endless body without parsing it, so that each can be parsed on its own. Only
 * strings and nesting are tracked here; the parser finds all other errors.
 */

import { type MemoryAccount, RECORD_BYTES, VALUE_BYTES } from '../../http/memory';
import {
  BACKSLASH,
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COLON,
  COMMA,
  OPEN_ARRAY,
  OPEN_OBJECT,
  QUOTE,
} from '../../schema/json-tokens';
import { badRequest, RestError, RestErrorCode } from './errors';
import type { Pacer } from './pacer';

/** Scanning this much takes about a millisecond while the code is cold. */
const SLICE_BYTES = 16 * 1024;
const CHARGED_TOGETHER = 64;
const EMPTY = Buffer.alloc(0);

export const isBlank = (byte: number): boolean =>
  byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09;

class Nesting {
  depth = 0;
  #isInString = false;
  #isEscaped = false;

  /**
   * Reads up to and including the next byte that is not within a string, and after which the depth is at most `depthMax`.
   * An opening quote counts as such a byte. Returns its position, or `end`.
   */
  next(bytes: Buffer, from: number, end: number, depthMax: number): number {
    let { depth } = this;
    let [isInString, isEscaped] = [this.#isInString, this.#isEscaped];
    let at = from;
    for (; at < end; at++) {
      const byte = bytes[at];
      if (isInString) {
        if (isEscaped) isEscaped = false;
        else if (byte === QUOTE) isInString = false;
        else if (byte === BACKSLASH) isEscaped = true;
        continue;
      }
      if (byte === QUOTE) isInString = true;
      else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) depth++;
      else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) depth--;
      if (depth <= depthMax) break;
    }
    this.depth = depth;
    this.#isInString = isInString;
    this.#isEscaped = isEscaped;
    return at;
  }
}

/** Where the slice that contains `at` ends. */
const sliceEnd = (bytes: Buffer, at: number): number =>
  Math.min(bytes.length, at - (at % SLICE_BYTES) + SLICE_BYTES);

/** Returns the elements of the array in the body's member `name`, and the body with that array emptied. */
export async function splitArray(
  body: Buffer,
  name: string,
  countMax: number,
  pacer: Pacer,
  memory: MemoryAccount,
): Promise<{ readonly elements: readonly Buffer[]; readonly rest: Buffer }> {
  const quotedName = Buffer.from(`"${name}"`);
  const nesting = new Nesting();
  const elements: Buffer[] = [];
  let rest = body;
  let nameStart = 0;
  let arrayStart = -1;
  let elementStart = -1;
  for (let from = 0; from < body.length;) {
    if (from % SLICE_BYTES === 0 && from > 0 && pacer.isDue) await pacer.pause();
    const end = sliceEnd(body, from);
    const at = nesting.next(body, from, end, 2);
    from = Math.min(at + 1, end);
    if (at === end) continue;
    const byte = body[at]!;
    if (elementStart < 0) {
      if (byte === QUOTE && nesting.depth === 1) nameStart = at;
      if (byte !== OPEN_ARRAY || nesting.depth !== 2) continue;
      if (!quotedName.equals(body.subarray(nameStart, nameStart + quotedName.length))) continue;
      if (arrayStart >= 0) throw badRequest(`The field ${name} occurs twice`);
      arrayStart = at + 1;
      elementStart = at + 1;
    } else if (nesting.depth === 1 || (nesting.depth === 2 && byte === COMMA)) {
      const element = body.subarray(elementStart, at);
      if (byte === COMMA || elements.length > 0 || !element.every(isBlank)) elements.push(element);
      if (elements.length > countMax)
        throw new RestError(RestErrorCode.TOO_LARGE, `A request may have at most ${countMax} ${name}`);
      if (elements.length % CHARGED_TOGETHER === 0)
        await memory.reserve('records', RECORD_BYTES * elements.length);
      elementStart = byte === COMMA ? at + 1 : -1;
      if (byte !== COMMA) rest = Buffer.concat([body.subarray(0, arrayStart), body.subarray(at)]);
    }
  }
  return { elements, rest };
}

export async function trimmed(bytes: Buffer, pacer: Pacer): Promise<Buffer> {
  let [start, end] = [0, bytes.length];
  for (let count = 1; start < end; count++) {
    if (isBlank(bytes[start]!)) start++;
    else if (isBlank(bytes[end - 1]!)) end--;
    else break;
    if (count % SLICE_BYTES === 0 && pacer.isDue) await pacer.pause();
  }
  return bytes.subarray(start, end);
}

export interface Member {
  /** null in an array. */
  readonly name: Buffer | null;
  readonly value: Buffer;
}

/** Splits an object or an array that has no white space around it. */
export async function splitContainer(
  bytes: Buffer,
  countMax: number,
  pacer: Pacer,
  memory: MemoryAccount,
): Promise<readonly Member[]> {
  const isObject = bytes[0] === OPEN_OBJECT;
  const invalid = (): RestError => badRequest('The request body is not valid JSON');
  const nesting = new Nesting();
  const members: Member[] = [];
  let name: Buffer | null = null;
  let start = 1;
  for (let from = 0; from < bytes.length;) {
    if (from % SLICE_BYTES === 0 && from > 0 && pacer.isDue) await pacer.pause();
    const end = sliceEnd(bytes, from);
    const at = nesting.next(bytes, from, end, 1);
    from = Math.min(at + 1, end);
    if (at === end) continue;
    const byte = bytes[at]!;
    const isEnd = nesting.depth === 0;
    if (isEnd && (at < bytes.length - 1 || byte !== (isObject ? CLOSE_OBJECT : CLOSE_ARRAY))) throw invalid();
    const endsName: boolean = isObject && name === null && byte === COLON;
    if (!isEnd && !endsName && byte !== COMMA) continue;
    const part = bytes.subarray(start, at);
    start = at + 1;
    if (endsName) {
      name = part;
      continue;
    }
    if (isEnd && name === null && members.length === 0 && (await trimmed(part, pacer)).length === 0)
      return [];
    if (isObject && name === null) throw invalid();
    if (members.push({ name, value: part }) > countMax)
      throw badRequest(`An object or array outside of keys and values may have at most ${countMax} members`);
    if (members.length % CHARGED_TOGETHER === 0)
      await memory.reserve('members', 2 * VALUE_BYTES * members.length);
    if (isEnd) return members;
    name = null;
  }
  throw invalid();
}

const BYTE_ORDER_MARK = Buffer.from('\ufeff');

/** Splits a stream of JSON objects, with or without white space between them. */
export class ObjectStream {
  readonly #nesting = new Nesting();
  /** Holds the start of an incomplete object. */
  #buffer = EMPTY;
  #sizeBytes = 0;
  /** How much of a byte order mark has arrived. Each of several concatenated files may have one. */
  #markLength = 0;

  /** @param denial  The error for a larger object, if the limit is due to a missing permission. */
  constructor(
    private readonly objectSizeBytesMax: number,
    private readonly denial: Error | null = null,
  ) {}

  get heldBytes(): number {
    return this.#sizeBytes;
  }

  /** Yields the objects that the chunk completes. After an exception the stream cannot continue. */
  *add(chunk: Buffer): Generator<Buffer> {
    const nesting = this.#nesting;
    let start = 0;
    for (let at = 0; at < chunk.length; at++) {
      const byte = chunk[at]!;
      if (nesting.depth === 0) {
        if (byte === BYTE_ORDER_MARK[this.#markLength]) {
          this.#markLength = (this.#markLength + 1) % BYTE_ORDER_MARK.length;
          continue;
        }
        if (this.#markLength === 0 && isBlank(byte)) continue;
        if (this.#markLength > 0 || byte !== OPEN_OBJECT)
          throw badRequest('The request body must be a sequence of JSON objects');
        start = at;
      }
      at = nesting.next(chunk, at, chunk.length, 0);
      if (at < chunk.length) yield this.#complete(chunk.subarray(start, at + 1));
    }
    if (nesting.depth > 0) this.#hold(chunk.subarray(start));
  }

  end(): void {
    if (this.#nesting.depth > 0) throw badRequest('The request body ends within a JSON object');
  }

  #complete(last: Buffer): Buffer {
    if (this.#sizeBytes === 0 && last.length <= this.objectSizeBytesMax) return last;
    this.#hold(last);
    const object = this.#buffer.subarray(0, this.#sizeBytes);
    this.#buffer = EMPTY;
    this.#sizeBytes = 0;
    return object;
  }

  #hold(part: Buffer): void {
    const { objectSizeBytesMax: limit } = this;
    const end = this.#sizeBytes + part.length;
    if (end > limit)
      throw (
        this.denial ?? new RestError(RestErrorCode.TOO_LARGE, `A record exceeds the limit of ${limit} bytes`)
      );
    if (end > this.#buffer.length) {
      const capacity = Math.min(Math.max(end, 2 * this.#buffer.length), limit);
      this.#buffer = Buffer.concat([this.#buffer.subarray(0, this.#sizeBytes)], capacity);
    }
    this.#sizeBytes += part.copy(this.#buffer, this.#sizeBytes);
  }
}
