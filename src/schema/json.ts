/** JSON values that keep the order of keys and the digits of numbers, which `JSON.parse` does not. */
import { InputError } from '../text/encoding';
import { JsonParser } from '../text/json-syntax';
import { type Budget, checkDepth, DEPTH_MAX, lookUpSteps } from './budget';
import { LayoutMap, type LayoutTree } from './json-layout';
import {
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COLON,
  COMMA,
  decimalEnd,
  literalEnd,
  OPEN_ARRAY,
  OPEN_OBJECT,
  QUOTE,
  stringEnd,
  verbatimStringEnd,
} from './json-tokens';

export class JsonNumber {
  /** @param text  As written, in JSON's syntax. */
  constructor(readonly text: string) {}

  /** Written without a fraction and an exponent. */
  get isInteger(): boolean {
    const { text } = this;
    // A loop is faster for short texts only.
    if (text.length > 6) return !/[.eE]/.test(text);
    for (let at = 1; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code === 0x2e || (code | 0x20) === 0x65) return false;
    }
    return true;
  }

  /** The nearest double. */
  get value(): number {
    return Number(this.text);
  }
}

/** A repeated key has its first position and its last value. */
export type JsonObject = ReadonlyMap<string, JsonValue>;
export type JsonArray = readonly JsonValue[];
export type JsonValue = null | boolean | string | JsonNumber | JsonArray | JsonObject;

export const isJsonObject = (value: JsonValue | undefined): value is JsonObject =>
  value instanceof Map || value instanceof LayoutMap;
export const isJsonArray = (value: JsonValue | undefined): value is JsonArray => Array.isArray(value);

export class JsonSyntaxError extends Error {
  override readonly name = 'JsonSyntaxError';
  readonly code = 'INVALID_JSON';
}

export interface JsonOptions {
  /** Java's line and block comments before the end of the value, which Avro schemas may have. */
  readonly allowsComments?: boolean;
  /** Reads `NaN` and `Infinity`, which Python writes, as strings: Jackson prints them in quotes. */
  readonly allowsNonFinite?: boolean;
  /** Ignores whatever follows the first value, as Jackson does by default. */
  readonly allowsTrailingText?: boolean;
  /**
   * For a transient value, which is then built faster: its objects share these layouts, and each of its strings may
   * keep a copy of the whole input in memory.
   */
  readonly layouts?: LayoutTree;
  /** By default 400, as one level of a schema is up to four levels of JSON. At most 999. */
  readonly depthMax?: number;
}

/** Jackson's limit. Converting longer numbers takes quadratic time. */
const NUMBER_LENGTH_MAX = 1000;
const STEPS_PER_VALUE = 12;
const BYTES_PER_STEP = 8;
/** Larger input ignores `layouts`, so that the copy needs no share of the memory limits. */
const TRANSIENT_SIZE_BYTES_MAX = 1 << 20;
/** White space, the start of a comment, and what may not follow a comma. */
const NEEDS_CARE = new Uint8Array(256);
for (const byte of Buffer.from(' \n\r\t/]}')) NEEDS_CARE[byte] = 1;
/** An object for each occurrence of a small number would be many times the size of its text. */
const SMALL_NUMBERS: ReadonlyMap<string, JsonNumber> = new Map(
  Array.from({ length: 109 }, (_, at) => String(at - 9)).map((text) => [text, new JsonNumber(text)]),
);

/** Narrows the parser for hand-written files to standard JSON, and charges each value to a budget. */
class StandardParser extends JsonParser {
  allowsComments = false;
  readonly #depthMax: number;
  readonly #allowsNonFinite: boolean;

  /** @param latin1  A character for each byte of the source; null unless the value is transient. */
  constructor(
    private readonly source: Buffer,
    private readonly latin1: string | null,
    private readonly budget: Budget,
    options: JsonOptions,
  ) {
    super(source, true);
    this.#depthMax = options.depthMax ?? 4 * DEPTH_MAX;
    this.#allowsNonFinite = options.allowsNonFinite ?? false;
  }

  override peek(): number | undefined {
    const byte = this.source[this.at];
    return byte !== undefined && NEEDS_CARE[byte] === 0 ? byte : this.#skipBlanks();
  }

  #skipBlanks(): number | undefined {
    const { source } = this;
    const isAfterComma = this.at > 0 && source[this.at - 1] === COMMA;
    let byte = source[this.at];
    while (byte !== undefined && byte < 0x30) {
      if (byte === 0x0a) this.line++;
      if (byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09) this.at++;
      else if (byte !== 0x2f || !this.allowsComments || !this.#skipComment()) break;
      byte = source[this.at];
    }
    if (isAfterComma && (byte === CLOSE_ARRAY || byte === CLOSE_OBJECT))
      throw this.unexpected('a value after the comma');
    return byte;
  }

  #skipComment(): boolean {
    const { at, source } = this;
    const isBlock = source[at + 1] === 0x2a;
    if (!isBlock && source[at + 1] !== 0x2f) return false;
    this.budget.spend(2);
    for (let end = at + 2; end < source.length; end++) {
      const byte = source[end];
      if (isBlock ? byte === 0x2a && source[end + 1] === 0x2f : byte === 0x0a || byte === 0x0d) {
        this.at = isBlock ? end + 2 : end;
        return true;
      }
      if (byte === 0x0a) this.line++;
    }
    if (isBlock) throw new InputError(this.line, 'invalid JSON: a comment is not closed');
    this.at = source.length;
    return true;
  }

  /**
   * Builds the value directly. A tree of nodes would take several times its memory.
   *
   * @param outer  Its `inner` has the layouts of this value.
   */
  read(depth: number, outer: LayoutTree | null): JsonValue {
    this.budget.spend(STEPS_PER_VALUE);
    checkDepth(depth, 'the JSON', this.#depthMax);
    const byte = this.peek();
    if (byte === QUOTE) return this.#string();
    if (byte === OPEN_OBJECT) {
      this.at++;
      return outer === null ? this.#map(new Map(), depth) : this.#object(outer.inner, depth);
    }
    if (byte === OPEN_ARRAY) return this.#array(depth, outer);
    return (this.#allowsNonFinite ? this.#nonFinite() : null) ?? this.#word(byte);
  }

  /** Stops at the name of the next member, or after the end of the object. */
  #hasMember(): boolean {
    const byte = this.peek();
    if (byte === QUOTE) return true;
    if (byte !== CLOSE_OBJECT) throw this.unexpected('a field name in double quotes');
    this.at++;
    return false;
  }

  #skipColon(): void {
    if (this.peek() !== COLON) throw this.unexpected(':');
    this.at++;
  }

  /** Adds the rest of an object to `members`. */
  #map(members: Map<string, JsonValue>, depth: number): JsonObject {
    while (this.#hasMember()) {
      const name = this.#string();
      this.#skipColon();
      this.budget.spend(lookUpSteps(name, members.size));
      members.set(name, this.read(depth + 1, null));
      this.#skipComma(CLOSE_OBJECT);
    }
    return members;
  }

  #object(root: LayoutTree, depth: number): JsonObject {
    const values: JsonValue[] = [];
    let tree = root;
    while (this.#hasMember()) {
      const branch = tree.branchAt(this.source, this.at + 1);
      if (branch === null) return this.#map(tree.mapOf(values), depth);
      tree = branch;
      this.at += tree.name.length + 2;
      this.#skipColon();
      values.push(this.read(depth + 1, tree));
      this.#skipComma(CLOSE_OBJECT);
    }
    return tree.objectOf(values);
  }

  #array(depth: number, outer: LayoutTree | null): JsonArray {
    this.at++;
    const items: JsonValue[] = [];
    while (this.peek() !== CLOSE_ARRAY) {
      items.push(this.read(depth + 1, outer));
      this.#skipComma(CLOSE_ARRAY);
    }
    this.at++;
    // An array that has grown has room for at least 17 items, and its copy has none to spare.
    return items.length < 16 ? items.slice() : items;
  }

  #skipComma(close: number): void {
    if (this.source[this.at] === close) return;
    const { line } = this;
    const next = this.peek();
    if (next === COMMA) this.at++;
    else if (next !== close) throw this.unexpected(`, or ${String.fromCharCode(close)}`, line);
  }

  #ascii(start: number, end: number): string {
    return this.latin1 === null ? this.source.toString('latin1', start, end) : this.latin1.slice(start, end);
  }

  #string(): string {
    const start = this.at + 1;
    const end = verbatimStringEnd(this.source, start);
    if (end < 0) return this.#encodedString();
    this.at = end + 1;
    return this.#ascii(start, end);
  }

  #encodedString(): string {
    const end = stringEnd(this.source, this.at + 1) + 1;
    try {
      const text = JSON.parse(this.source.toString('utf8', this.at, end)) as string;
      this.at = end;
      return text;
    } catch (error) {
      // The general parser throws an error that says what is wrong with the string.
      this.value();
      throw error;
    }
  }

  #word(first: number | undefined): JsonValue {
    const { at: start, source } = this;
    const literal = first === 0x6e ? 'null' : first === 0x74 ? 'true' : first === 0x66 ? 'false' : null;
    const end = literal === null ? decimalEnd(source, start) : literalEnd(source, start, literal);
    this.at = end < 0 ? this.value().end : end;
    if (literal !== null) return literal === 'null' ? null : literal === 'true';
    if (this.at - start > NUMBER_LENGTH_MAX)
      throw new InputError(this.line, `a number exceeds the limit of ${NUMBER_LENGTH_MAX} characters`);
    const text = this.#ascii(start, this.at);
    return (text.length <= 2 ? SMALL_NUMBERS.get(text) : undefined) ?? new JsonNumber(text);
  }

  #nonFinite(): string | null {
    const byte = this.peek();
    if (byte !== 0x4e && byte !== 0x49 && byte !== 0x2b && byte !== 0x2d) return null;
    const word = /^(?:NaN|[+-]?Infinity)/.exec(this.source.toString('latin1', this.at, this.at + 9))?.[0];
    if (word === undefined) return null;
    this.at += word.length;
    return word.replace('+', '');
  }
}

/** @throws JsonSyntaxError, LimitError */
export function parseJson(text: string | Buffer, budget: Budget, options: JsonOptions = {}): JsonValue {
  budget.spend(Math.ceil(text.length / BYTES_PER_STEP));
  const bytes = typeof text === 'string' ? Buffer.from(text) : text;
  const layouts = bytes.length <= TRANSIENT_SIZE_BYTES_MAX ? (options.layouts ?? null) : null;
  const latin1 = layouts === null ? null : bytes.toString('latin1');
  const escapeAfter = (at: number): number => latin1?.indexOf('\\', at) ?? bytes.indexOf(0x5c, at);
  // In a malformed string, the parser validates each escape with a regular expression.
  for (let at = escapeAfter(0); at >= 0; at = escapeAfter(at + 2)) budget.spend(3);
  const parser = new StandardParser(bytes, latin1, budget, options);
  try {
    parser.allowsComments = options.allowsComments ?? false;
    const value = parser.read(0, layouts);
    parser.allowsComments = false;
    if (!options.allowsTrailingText && parser.peek() !== undefined)
      throw parser.unexpected('the end of the input');
    return value;
  } catch (error) {
    throw error instanceof InputError ? new JsonSyntaxError(error.message) : error;
  }
}

/** A string literal as Jackson writes it: unlike `JSON.stringify`, with capital hex digits in escapes. */
export function quoteJson(text: string): string {
  const quoted = JSON.stringify(text);
  if (!quoted.includes('\\u00')) return quoted;
  return quoted.replace(/\\(?:u(00[01][a-f])|.)/g, (all, hex?: string) =>
    hex === undefined ? all : `\\u${hex.toUpperCase()}`,
  );
}

/** Unlike `join`, concatenation does not copy, so nested text is not copied once for each level. */
export const withCommas = (parts: readonly string[]): string =>
  parts.length === 0 ? '' : parts.reduce((text, part) => `${text},${part}`);

export interface PrintOptions {
  /** Sorts the keys of every object by UTF-16 code units, as Java does. */
  readonly sortsKeys?: boolean;
  /** By default a number is printed as it was written. */
  readonly printNumber?: (number: JsonNumber) => string;
}

/** Prints without white space. @throws LimitError */
export function printJson(value: JsonValue, budget: Budget, options: PrintOptions = {}): string {
  if (typeof value === 'string') {
    budget.spend(3 + Math.floor(value.length / BYTES_PER_STEP));
    const quoted = quoteJson(value);
    // Escapes cost far more than other characters.
    budget.spend(quoted.length - value.length - 2);
    return quoted;
  }
  budget.spend(3);
  if (value === null || typeof value === 'boolean') return String(value);
  if (value instanceof JsonNumber) return options.printNumber?.(value) ?? value.text;
  if (isJsonArray(value)) return `[${withCommas(value.map((item) => printJson(item, budget, options)))}]`;
  const keys = [...value.keys()];
  if (options.sortsKeys) keys.sort();
  const members = keys.map(
    (key) => `${printJson(key, budget)}:${printJson(value.get(key)!, budget, options)}`,
  );
  return `{${withCommas(members)}}`;
}

/** What `JSON.parse` would have returned: numbers are rounded to doubles. */
export function toPlain(value: JsonValue): unknown {
  if (value instanceof JsonNumber) return value.value;
  if (isJsonArray(value)) return value.map(toPlain);
  if (!isJsonObject(value)) return value;
  return Object.fromEntries([...value].map(([key, member]) => [key, toPlain(member)]));
}
