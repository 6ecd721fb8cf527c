/**
 * Reads an ordinary record without building its key and value, whose bytes only lose their white space. For anything
 * else, valid or not, it returns null, and the parser decides.
 */
import { isUtf8 } from 'node:buffer';
import { assert } from '../../base/assert';
import { JsonNumber, type JsonObject, type JsonValue } from '../../schema/json';
import {
  BACKSLASH,
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COLON,
  COMMA,
  decimalEnd,
  hasTextAt,
  literalEnd,
  OPEN_ARRAY,
  OPEN_OBJECT,
  QUOTE,
} from '../../schema/json-tokens';
import { CompactJson, parseBody } from './fields';
import { isBlank } from './json-split';
import { SMALL_BYTES, UNCHARGED_BYTES } from './large-json';

/** A record with another field names a schema, or is invalid. */
const NAMES: readonly string[] = [
  'value',
  'key',
  'data',
  'type',
  'partition',
  'partition_id',
  'timestamp',
  'headers',
  'id',
];
const TYPES: readonly string[] = ['JSON', 'STRING', 'BINARY', 'json', 'string', 'binary'];
/** `printJson` keeps these escapes as they are. */
const KEPT_ESCAPES = Buffer.from('"\\bfnrt');
const [DEPTH_MAX, NUMBER_LENGTH_MAX] = [32, 100];
/** Of the names in the objects that are open. A repeated name needs the parser. */
const nameHashes = new Int32Array(256);

/** A method returns false or undefined to give up. */
class Reader {
  at = 0;
  isAscii = true;
  /** The size of the fields that were parsed. */
  #parsedBytes = 0;
  #blankCount = 0;
  /** Of the last string. */
  #hash = 0;

  constructor(private readonly bytes: Buffer) {}

  peek(): number | undefined {
    const { bytes } = this;
    for (; this.at < bytes.length; this.at++, this.#blankCount++) {
      const byte = bytes[this.at]!;
      if (byte > 0x20 || !isBlank(byte)) return byte;
    }
    return undefined;
  }

  #take(byte: number): boolean {
    if (this.peek() !== byte) return false;
    this.at++;
    return true;
  }

  /** @param sides  What the fields `key` and `value` are; null within one of them. */
  fields(sides: 'data' | 'typed' | null): JsonObject | undefined {
    const members = new Map<string, JsonValue>();
    if (!this.#take(OPEN_OBJECT)) return undefined;
    do {
      const name = this.#word(NAMES);
      if (name === undefined || !this.#take(COLON)) return undefined;
      const isSide = name === 'key' || name === 'value';
      let value: JsonValue | undefined;
      if (this.peek() === 0x6e) value = this.#parsed();
      else if (name === 'type') value = this.#word(TYPES);
      else if (isSide && sides === 'typed') value = this.fields(null);
      else if (sides === null ? name === 'data' : isSide) value = this.#data() as never;
      else value = this.#parsed();
      if (value === undefined) return undefined;
      members.set(name, value);
    } while (this.#take(COMMA));
    // Without a type, the data has a schema.
    return this.#take(CLOSE_OBJECT) && (sides !== null || members.get('type')) ? members : undefined;
  }

  #word(words: readonly string[]): string | undefined {
    if (!this.#take(QUOTE)) return undefined;
    const { at, bytes } = this;
    for (const word of words) {
      if (bytes[at + word.length] !== QUOTE || !hasTextAt(bytes, at, word)) continue;
      this.at += word.length + 1;
      return word;
    }
    return undefined;
  }

  #parsed(): JsonValue | undefined {
    const { at: start, bytes } = this;
    if (!this.#value(0, 0)) return undefined;
    this.#parsedBytes += this.at - start;
    if (!this.isAscii && !isUtf8(bytes.subarray(start, this.at))) return undefined;
    if (this.#parsedBytes > UNCHARGED_BYTES) return undefined;
    if (bytes[start] === 0x6e) return null;
    if (decimalEnd(bytes, start) > 0) return new JsonNumber(bytes.toString('latin1', start, this.at));
    return parseBody(bytes.subarray(start, this.at));
  }

  #data(): CompactJson | undefined {
    const [start, blankCount] = [this.at, this.#blankCount];
    if (!this.#value(0, 0)) return undefined;
    const json = this.bytes.subarray(start, this.at);
    const removedCount = this.#blankCount - blankCount;
    return new CompactJson(removedCount === 0 ? json : withoutBlanks(json, json.length - removedCount));
  }

  /** @param nameCount  How many of `nameHashes` belong to enclosing objects. */
  #value(depth: number, nameCount: number): boolean {
    const first = this.peek();
    if (first === QUOTE) return this.#string();
    if (first === OPEN_OBJECT || first === OPEN_ARRAY)
      return depth < DEPTH_MAX && this.#container(first === OPEN_OBJECT, depth + 1, nameCount);
    const { at, bytes } = this;
    const literal = first === 0x6e ? 'null' : first === 0x74 ? 'true' : first === 0x66 ? 'false' : null;
    this.at = literal === null ? decimalEnd(bytes, at) : literalEnd(bytes, at, literal);
    return this.at > at && this.at - at <= NUMBER_LENGTH_MAX;
  }

  #container(isObject: boolean, depth: number, outerCount: number): boolean {
    const close = isObject ? CLOSE_OBJECT : CLOSE_ARRAY;
    this.at++;
    if (this.#take(close)) return true;
    let nameCount = outerCount;
    do {
      if (isObject) {
        if (nameCount === nameHashes.length || this.peek() !== QUOTE || !this.#string()) return false;
        for (let at = outerCount; at < nameCount; at++) if (nameHashes[at] === this.#hash) return false;
        nameHashes[nameCount++] = this.#hash;
        if (!this.#take(COLON)) return false;
      }
      if (!this.#value(depth, nameCount)) return false;
    } while (this.#take(COMMA));
    return this.#take(close);
  }

  #string(): boolean {
    const { bytes } = this;
    let hash = 0;
    for (let at = this.at + 1; at < bytes.length; at++) {
      const byte = bytes[at]!;
      if (byte === QUOTE) {
        this.at = at + 1;
        this.#hash = hash;
        return true;
      }
      if (byte < 0x20 || (byte === BACKSLASH && !KEPT_ESCAPES.includes(bytes[++at] ?? 0))) return false;
      if (byte >= 0x80) this.isAscii = false;
      hash = (Math.imul(hash, 131) + byte) | 0;
    }
    return false;
  }
}

function withoutBlanks(json: Buffer, sizeBytes: number): Buffer {
  const compact = Buffer.allocUnsafe(sizeBytes);
  let [length, isInString] = [0, false];
  for (let at = 0; at < json.length; at++) {
    const byte = json[at]!;
    if (isInString || !isBlank(byte)) compact[length++] = byte;
    if (byte === QUOTE) isInString = !isInString;
    else if (byte === BACKSLASH) compact[length++] = json[++at]!;
  }
  assert(length === sizeBytes);
  return compact;
}

/**
 * Returns the record's fields, with a `CompactJson` for each key and value.
 *
 * @param sides  `data`: the fields `key` and `value` are the data, as in v2. `typed`: they have a `type` and `data`.
 */
export function readPlainRecord(json: Buffer, sides: 'data' | 'typed'): JsonObject | null {
  if (json.length > SMALL_BYTES) return null;
  const reader = new Reader(json);
  const fields = reader.fields(sides);
  return fields !== undefined && reader.peek() === undefined && (reader.isAscii || isUtf8(json))
    ? fields
    : null;
}
