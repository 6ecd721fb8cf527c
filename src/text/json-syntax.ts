/**
 * Parses JSON into positions in its bytes, so that numbers, the order of keys and bytes that are not UTF-8 stay as
 * they were written. Comments (`#`, `//` and block comments) and trailing commas are allowed.
 */
import { InputError } from './encoding';

export interface JsonNode {
  readonly kind: 'object' | 'array' | 'string' | 'number' | 'boolean' | 'null';
  readonly source: Buffer;
  readonly start: number;
  readonly end: number;
  /** The elements of an array, or the names and values of an object in turn. */
  readonly children: readonly JsonNode[];
  /** Standard JSON on one line. */
  readonly isPlain: boolean;
  /** Its strings are ASCII without escapes, and need no decoding. */
  readonly isVerbatim: boolean;
}

/** Thrown if the bytes end too early and more may follow. It is not an Error, to save the cost of a stack. */
export const INCOMPLETE = Symbol('incomplete');

/** A value is too large, although it may be valid. */
export class JsonLimitError extends InputError {}

const DEPTH_MAX = 1_000;
const NO_CHILDREN: readonly JsonNode[] = [];
const code = (character: string): number => character.charCodeAt(0);
const LF = code('\n');
const CR = code('\r');
const QUOTE = code('"');
const BACKSLASH = code('\\');
const COMMA = code(',');
const COLON = code(':');
const LETTER_U = code('u');
const SLASH = code('/');
const HASH = code('#');
const OPEN_OBJECT = code('{');
const OPEN_ARRAY = code('[');
const CLOSE_OBJECT = code('}');
const CLOSE_ARRAY = code(']');
/** A no-break space from a web page, and the byte order mark of a file that was appended to another. */
const wideSpaces: readonly Buffer[] = [Buffer.from('\u00a0'), Buffer.from('\ufeff')];
const numberPattern = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;
const escapePattern = /^(?:["\\/bfnrt]|u[0-9a-fA-F]{4})/;
const escapedBytes: ReadonlyMap<number, number> = new Map(
  ['b\b', 'f\f', 'n\n', 'r\r', 't\t'].map((pair) => [code(pair), pair.charCodeAt(1)]),
);
/** Matches only half of a pair. */
const SURROGATE = /\p{Surrogate}/u;
const isWordByte = Array.from({ length: 128 }, (_, byte) => /[\w.+-]/.test(String.fromCharCode(byte)));

/** The most common words need no string to be recognized. */
function isNaturalNumber(bytes: Buffer, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (bytes[at]! < 0x30 || bytes[at]! > 0x39) return false;
  return end - start === 1 || (end > start && bytes[start] !== 0x30);
}

/** Which of these ASCII texts a string node has, without escapes. That is far cheaper than decoding it. */
export function knownText({ end, source, start }: JsonNode, texts: readonly string[]): string | undefined {
  for (const text of texts) {
    if (text.length !== end - start - 2) continue;
    let at = 0;
    while (at < text.length && source[start + 1 + at] === text.charCodeAt(at)) at++;
    if (at === text.length) return text;
  }
  return undefined;
}

export class JsonParser {
  at = 0;
  /** Counts line ends, comments and trailing commas. */
  #extras = 0;
  #valueCount = 0;

  /**
   * @param isLast  No bytes follow these.
   * @param opaqueNames  The values of these top-level fields are checked, but get no `children` and count as one value.
   */
  constructor(
    private readonly bytes: Buffer,
    private readonly isLast: boolean,
    public line = 1,
    private readonly valuesMax = Number.POSITIVE_INFINITY,
    private readonly opaqueNames: readonly string[] = [],
  ) {}

  /** Skips blanks and comments, and returns the next byte. @throws InputError, INCOMPLETE */
  peek(): number | undefined {
    const { bytes } = this;
    for (;;) {
      const byte = bytes[this.at];
      if (byte === undefined || (byte > 0x20 && byte < 0x80 && byte !== HASH && byte !== SLASH)) return byte;
      if (byte === 0x20 || byte === 0x09) this.at++;
      else if (this.#skipExtra(byte)) this.#extras++;
      else return byte;
    }
  }

  #skipExtra(byte: number): boolean {
    const { at, bytes } = this;
    const next = bytes[at + 1];
    if (next === undefined && byte !== LF) this.#needMore();
    if (byte === HASH || (byte === SLASH && next === SLASH)) {
      let end = at;
      while (end < bytes.length && bytes[end] !== LF && bytes[end] !== CR) end++;
      if (end === bytes.length) this.#needMore();
      this.at = end;
    } else if (byte === SLASH && next === code('*')) {
      const end = bytes.indexOf('*/', at + 2);
      if (end < 0) this.#needMore();
      if (end < 0) throw new InputError(this.line, 'invalid JSON: a comment is not closed');
      for (let inner = at; inner < end; inner++)
        if (bytes[inner] === LF || (bytes[inner] === CR && bytes[inner + 1] !== LF)) this.line++;
      this.at = end + 2;
    } else if (byte === LF || byte === CR || byte === 0x0b || byte === 0x0c) {
      if (byte === LF || (byte === CR && next !== LF)) this.line++;
      this.at++;
    } else {
      if (byte >= 0x80 && at + 3 > bytes.length) this.#needMore();
      const space = wideSpaces.find((one) => one.equals(bytes.subarray(at, at + one.length)));
      if (space === undefined) return false;
      this.at += space.length;
    }
    return true;
  }

  /** @throws InputError, INCOMPLETE */
  value(depth = 0, isOpaque = false): JsonNode {
    if (depth === 0) this.#valueCount = 0;
    if (!isOpaque) this.#count();
    const byte = this.peek();
    if (byte === QUOTE) return this.#string();
    if (byte === OPEN_OBJECT || byte === OPEN_ARRAY)
      return this.#container(byte === OPEN_OBJECT, depth, isOpaque);
    const { at: start, bytes } = this;
    let end = start;
    while (end < bytes.length && isWordByte[bytes[end]!]) end++;
    if (end === bytes.length) this.#needMore();
    if (isNaturalNumber(bytes, start, end)) return this.#leaf('number', end);
    const word = bytes.toString('latin1', start, end);
    const kind = word === 'null' ? 'null' : word === 'true' || word === 'false' ? 'boolean' : 'number';
    if (kind === 'number' && !numberPattern.test(word)) throw this.unexpected('a value');
    return this.#leaf(kind, end);
  }

  #count(): void {
    if (++this.#valueCount > this.valuesMax)
      throw new JsonLimitError(this.line, `the JSON exceeds the limit of ${this.valuesMax} values`);
  }

  #beginsOpaqueValue(name: JsonNode): boolean {
    if (this.opaqueNames.length === 0) return false;
    const byte = this.peek();
    if (byte !== OPEN_OBJECT && byte !== OPEN_ARRAY) return false;
    return knownText(name, this.opaqueNames) !== undefined;
  }

  #leaf(kind: JsonNode['kind'], end: number, isVerbatim = true): JsonNode {
    const start = this.at;
    this.at = end;
    return { kind, source: this.bytes, start, end, children: NO_CHILDREN, isPlain: true, isVerbatim };
  }

  #string(): JsonNode {
    const { bytes } = this;
    let isVerbatim = true;
    for (let at = this.at + 1; at < bytes.length; at++) {
      const byte = bytes[at]!;
      if (byte === QUOTE) return this.#leaf('string', at + 1, isVerbatim);
      if (byte >= 0x80 || byte === BACKSLASH) isVerbatim = false;
      if (byte === LF || byte === CR) throw new InputError(this.line, 'invalid JSON: a string is not closed');
      if (byte < 0x20) {
        const escaped = JSON.stringify(String.fromCharCode(byte)).slice(1, -1);
        throw new InputError(
          this.line,
          `invalid JSON: write the control character in a string as ${escaped}`,
        );
      }
      if (byte !== BACKSLASH) continue;
      at++;
      if (bytes[at] === QUOTE || escapedBytes.has(bytes[at]!)) continue;
      if (escapePattern.test(bytes.toString('latin1', at, at + 5))) continue;
      if (at + 5 > bytes.length) this.#needMore();
      throw new InputError(this.line, 'invalid JSON: unknown escape in a string; write \\\\ for a backslash');
    }
    this.#needMore();
    throw new InputError(this.line, 'invalid JSON: a string is not closed');
  }

  #container(isObject: boolean, depth: number, isOpaque: boolean): JsonNode {
    if (depth === DEPTH_MAX) throw new InputError(this.line, `JSON may be nested ${DEPTH_MAX} levels deep`);
    const start = this.at++;
    const extras = this.#extras;
    const close = isObject ? CLOSE_OBJECT : CLOSE_ARRAY;
    const children: JsonNode[] = [];
    let isVerbatim = true;
    while (this.peek() !== close) {
      let hasOpaqueValue = isOpaque;
      if (isObject) {
        if (this.peek() !== QUOTE) throw this.unexpected('a field name in double quotes');
        const name = this.#string();
        isVerbatim &&= name.isVerbatim;
        if (!isOpaque) children.push(name);
        if (this.peek() !== COLON) throw this.unexpected(':');
        this.at++;
        if (depth === 0 && this.#beginsOpaqueValue(name)) {
          hasOpaqueValue = true;
          this.#count();
        }
      }
      const child = this.value(depth + 1, hasOpaqueValue);
      isVerbatim &&= child.isVerbatim;
      if (!isOpaque) children.push(child);
      // What is missing belongs at the end of this value, even if the next token is in a later line.
      const { line } = this;
      const next = this.peek();
      if (next === close) break;
      if (next !== COMMA) throw this.unexpected(`, or ${String.fromCharCode(close)}`, line);
      this.at++;
      if (this.peek() === close) this.#extras++;
    }
    const kind = isObject ? 'object' : 'array';
    const end = ++this.at;
    return { kind, source: this.bytes, start, end, children, isPlain: extras === this.#extras, isVerbatim };
  }

  /** The error for the current position. @throws INCOMPLETE */
  unexpected(expected: string, line = this.line): InputError {
    if (this.at === this.bytes.length) this.#needMore();
    const found = /^(?:[\w.+-]+|.)/su.exec(this.bytes.toString('utf8', this.at, this.at + 20))?.[0];
    const hint = /['\u2018-\u201f]/.test(found ?? '') ? '; JSON needs straight double quotes' : '';
    const what = found === undefined ? 'the end of the input' : JSON.stringify(found);
    return new InputError(line, `invalid JSON: expected ${expected}, not ${what}${hint}`);
  }

  #needMore(): void {
    if (!this.isLast) throw INCOMPLETE;
  }
}

/** Parses a text that is one JSON value. @throws InputError */
export function parseJson(bytes: Buffer): JsonNode {
  const parser = new JsonParser(bytes, true);
  const node = parser.value();
  if (parser.peek() !== undefined) throw parser.unexpected('the end of the input');
  return node;
}

/**
 * A node as standard JSON on one line. If it was written like that, these are its bytes, as a view of the source.
 * Otherwise they are its tokens without the blanks and comments between them.
 */
export function jsonBytesOf(node: JsonNode): Buffer {
  if (node.isPlain) return node.source.subarray(node.start, node.end);
  const { end, source, start } = node;
  const target = Buffer.allocUnsafe(end - start);
  const parser = new JsonParser(source, true);
  let length = 0;
  let hasComma = false;
  for (parser.at = start; parser.at < end;) {
    const byte = parser.peek()!;
    const from = parser.at;
    if (byte === QUOTE) parser.value();
    else parser.at++;
    if (hasComma && byte !== CLOSE_OBJECT && byte !== CLOSE_ARRAY) target[length++] = COMMA;
    hasComma = byte === COMMA;
    if (!hasComma) for (let at = from; at < parser.at; at++) target[length++] = source[at]!;
  }
  return target.subarray(0, length);
}

/** The content of a string, with escapes as UTF-8 and all other bytes unchanged. @throws for half a surrogate pair. */
export function stringBytesOf({ end, isVerbatim, source, start }: JsonNode): Buffer {
  const bytes = source.subarray(start + 1, end - 1);
  if (isVerbatim || !bytes.includes(BACKSLASH)) return bytes;
  // No escape is shorter than its character.
  const target = Buffer.allocUnsafe(bytes.length);
  const unitAt = (at: number): number => Number.parseInt(bytes.toString('latin1', at + 2, at + 6), 16);
  let length = 0;
  for (let at = 0; at < bytes.length;) {
    if (bytes[at] !== BACKSLASH) {
      target[length++] = bytes[at++]!;
    } else if (bytes[at + 1] !== LETTER_U) {
      target[length++] = escapedBytes.get(bytes[at + 1]!) ?? bytes[at + 1]!;
      at += 2;
    } else {
      let text = String.fromCharCode(unitAt(at));
      if (SURROGATE.test(text) && bytes[at + 6] === BACKSLASH && bytes[at + 7] === LETTER_U)
        text += String.fromCharCode(unitAt(at + 6));
      if (SURROGATE.test(text)) throw new Error('a \\u escape is half of a surrogate pair');
      length += target.write(text, length);
      at += 6 * text.length;
    }
  }
  return target.subarray(0, length);
}

/** What `JSON.parse` returns for a node. */
export const plainValueOf = (node: JsonNode): unknown => JSON.parse(jsonBytesOf(node).toString());

/** The names and values of an object in their order, including repeated names. */
export function membersOf({ children }: JsonNode): readonly (readonly [name: JsonNode, value: JsonNode])[] {
  const members: [JsonNode, JsonNode][] = [];
  for (let at = 0; at < children.length; at += 2) members.push([children[at]!, children[at + 1]!]);
  return members;
}
