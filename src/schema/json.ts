/** JSON values that keep the order of keys and the digits of numbers, which `JSON.parse` does not. */
import { InputError } from '../text/encoding';
import { type JsonNode, JsonParser } from '../text/json-syntax';
import { type Budget, checkDepth, DEPTH_MAX, lookUpSteps } from './budget';

export class JsonNumber {
  /** @param text  As written, in JSON's syntax. */
  constructor(readonly text: string) {}

  /** Written without a fraction and an exponent. */
  get isInteger(): boolean {
    return !/[.eE]/.test(this.text);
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

export const isJsonObject = (value: JsonValue | undefined): value is JsonObject => value instanceof Map;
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
  /** By default 400, as one level of a schema is up to four levels of JSON. At most 999. */
  readonly depthMax?: number;
}

/** Jackson's limit. Converting longer numbers takes quadratic time. */
const NUMBER_LENGTH_MAX = 1000;
const STEPS_PER_VALUE = 12;
const BYTES_PER_STEP = 8;
const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
/** An object for each occurrence of a small number would be many times the size of its text. */
const SMALL_NUMBERS: ReadonlyMap<string, JsonNumber> = new Map(
  Array.from({ length: 109 }, (_, at) => String(at - 9)).map((text) => [text, new JsonNumber(text)]),
);

/** Narrows the parser for hand-written files to standard JSON, and charges each value to a budget. */
class StandardParser extends JsonParser {
  allowsComments = false;

  constructor(
    private readonly source: Buffer,
    private readonly budget: Budget,
    private readonly options: JsonOptions,
  ) {
    super(source, true);
  }

  override peek(): number | undefined {
    const { source } = this;
    const isAfterComma = source[this.at - 1] === COMMA;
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

  /** Builds the value directly. A tree of nodes would take several times its memory. */
  read(depth = 0): JsonValue {
    this.budget.spend(STEPS_PER_VALUE);
    checkDepth(depth, 'the JSON', this.options.depthMax ?? 4 * DEPTH_MAX);
    const byte = this.peek();
    if (byte === OPEN_OBJECT) return this.#object(depth);
    if (byte === OPEN_ARRAY) return this.#array(depth);
    return (this.options.allowsNonFinite ? this.#nonFinite() : null) ?? this.#scalar();
  }

  #object(depth: number): JsonObject {
    this.at++;
    const members = new Map<string, JsonValue>();
    while (this.peek() !== CLOSE_OBJECT) {
      if (this.peek() !== QUOTE) throw this.unexpected('a field name in double quotes');
      const key = stringOfNode(this.value());
      if (this.peek() !== COLON) throw this.unexpected(':');
      this.at++;
      this.budget.spend(lookUpSteps(key, members.size));
      members.set(key, this.read(depth + 1));
      this.#skipComma(CLOSE_OBJECT);
    }
    this.at++;
    return members;
  }

  #array(depth: number): JsonArray {
    this.at++;
    const items: JsonValue[] = [];
    while (this.peek() !== CLOSE_ARRAY) {
      items.push(this.read(depth + 1));
      this.#skipComma(CLOSE_ARRAY);
    }
    this.at++;
    // An array that has grown has room for at least 17 items, and its copy has none to spare.
    return items.length < 16 ? items.slice() : items;
  }

  #skipComma(close: number): void {
    const { line } = this;
    const next = this.peek();
    if (next === COMMA) this.at++;
    else if (next !== close) throw this.unexpected(`, or ${String.fromCharCode(close)}`, line);
  }

  #scalar(): JsonValue {
    const node = this.value();
    const { end, kind, source, start } = node;
    if (kind === 'string') return stringOfNode(node);
    if (kind !== 'number') return kind === 'null' ? null : source[start] === 0x74;
    if (end - start > NUMBER_LENGTH_MAX)
      throw new InputError(this.line, `a number exceeds the limit of ${NUMBER_LENGTH_MAX} characters`);
    const text = source.toString('latin1', start, end);
    return SMALL_NUMBERS.get(text) ?? new JsonNumber(text);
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
  // The parser validates each escape with a regular expression.
  for (let at = bytes.indexOf(0x5c); at >= 0; at = bytes.indexOf(0x5c, at + 2)) budget.spend(3);
  const parser = new StandardParser(bytes, budget, options);
  try {
    parser.allowsComments = options.allowsComments ?? false;
    const value = parser.read();
    parser.allowsComments = false;
    if (!options.allowsTrailingText && parser.peek() !== undefined)
      throw parser.unexpected('the end of the input');
    return value;
  } catch (error) {
    throw error instanceof InputError ? new JsonSyntaxError(error.message) : error;
  }
}

function stringOfNode({ end, isVerbatim, source, start }: JsonNode): string {
  if (isVerbatim) return source.toString('latin1', start + 1, end - 1);
  return JSON.parse(source.toString('utf8', start, end)) as string;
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
