/** Reads the JSON of requests. As in REST Proxy, an unknown or missing field is 422, and a wrong type is 400. */
import { isUtf8 } from 'node:buffer';
import { Budget } from '../../schema/budget';
import {
  isJsonArray,
  isJsonObject,
  JsonNumber,
  type JsonObject,
  type JsonValue,
  parseJson,
} from '../../schema/json';
import { decodeBase64, JSON_STEPS_MAX } from '../../schema/record-tasks';
import { parseTimestamp } from '../../text/time';
import { badRequest, RestError, RestErrorCode } from './errors';

export const INT32_MAX = 2 ** 31 - 1;
/** The protocol's strings have a 16-bit length. */
const NAME_SIZE_BYTES_MAX = 32_767;

/** @throws RestError, JsonSyntaxError, LimitError */
export function parseBody(bytes: Buffer): JsonValue {
  if (!isUtf8(bytes)) throw badRequest('The request body is not valid UTF-8');
  return parseJson(bytes, new Budget(JSON_STEPS_MAX, 'parsing one JSON value'));
}

/** Windows tools write a byte order mark, and REST Proxy skips it. */
export const withoutBom = (body: Buffer): Buffer =>
  body[0] === 0xef && body[1] === 0xbb && body[2] === 0xbf ? body.subarray(3) : body;

/** null for an empty body. */
export function optionalBody(bytes: Buffer, known: readonly string[]): Fields | null {
  const value = bytes.length === 0 ? null : parseBody(withoutBom(bytes));
  return value === null ? null : new Fields(value, '', known);
}

export function requiredBody(
  bytes: Buffer,
  known: readonly string[],
  errorCode: number = RestErrorCode.INVALID_REQUEST,
): Fields {
  const fields = optionalBody(bytes, known);
  if (fields === null) throw new RestError(errorCode, 'The request needs a body');
  return fields;
}

export function integerOf(text: string, what: string, min: number, max: number): number {
  const value = /^-?\d+$/.test(text) ? Number(text) : Number.NaN;
  if (Number.isNaN(value)) throw badRequest(`${what} must be an integer`);
  if (value >= min && value <= max) return value;
  throw new RestError(RestErrorCode.INVALID_REQUEST, `${what} must be between ${min} and ${max}`);
}

/** Milliseconds since 1970, or ISO 8601 with a time zone. */
export function timestampOf(text: string, what: string): number {
  const timestamp = parseTimestamp(text);
  if (typeof timestamp === 'number' && timestamp >= 0) return timestamp;
  const problem = typeof timestamp === 'number' ? 'it is before 1970' : timestamp.problem;
  throw badRequest(`${what} must be a time in Unix milliseconds or in ISO 8601, but ${problem}`);
}

export function choiceOf<T extends string>(
  text: string,
  what: string,
  choices: readonly T[],
  errorCode = 400,
): T {
  const lower = text.toLowerCase();
  const choice = choices.find((one) => one === lower) ?? choices.find((one) => one.toLowerCase() === lower);
  if (choice === undefined) throw new RestError(errorCode, `${what} must be one of ${choices.join(', ')}`);
  return choice;
}

export function base64Of(value: JsonValue, what: string): Buffer {
  const bytes = decodeBase64(value);
  if (bytes === null) throw badRequest(`${what} must be a string in base64`);
  return bytes;
}

function utf8Of(value: JsonValue, what: string): Buffer {
  if (typeof value !== 'string') throw badRequest(`${what} must be a string`);
  if (/\p{Surrogate}/u.test(value)) throw badRequest(`${what} contains half of a surrogate pair`);
  return Buffer.from(value);
}

/** A text that is sent to a broker. */
export function nameOf(value: JsonValue, what: string): string {
  if (utf8Of(value, what).length <= NAME_SIZE_BYTES_MAX) return value as string;
  throw badRequest(`${what} exceeds the limit of ${NAME_SIZE_BYTES_MAX} bytes`);
}

/** A key or value that is too large to parse on the event loop. It may be invalid. */
export class RawJson {
  constructor(readonly bytes: Buffer) {}
}

/** A valid key or value other than null, as `printJson` would print it. */
export class CompactJson {
  constructor(readonly bytes: Buffer) {}
}

/** The members of an object. Each getter returns null for a member that is absent or null. */
export class Fields {
  readonly #members: JsonObject;

  /** @param path  Names the object in errors; empty for the body. `known` is null if any name is allowed. */
  constructor(
    value: JsonValue,
    readonly path: string,
    known: readonly string[] | null,
  ) {
    if (!isJsonObject(value)) throw badRequest(`${path || 'The request body'} must be a JSON object`);
    for (const name of value.keys()) {
      if (known === null || known.includes(name)) continue;
      const message = `Unknown field ${this.pathOf(name)}; the fields are ${known.join(', ')}`;
      throw new RestError(RestErrorCode.INVALID_REQUEST, message);
    }
    this.#members = value;
  }

  get names(): readonly string[] {
    return [...this.#members.keys()];
  }

  pathOf(name: string): string {
    return this.path === '' ? name : `${this.path}.${name}`;
  }

  missing(name: string): never {
    throw new RestError(RestErrorCode.INVALID_REQUEST, `${this.pathOf(name)} is required`);
  }

  value(name: string): JsonValue {
    return this.#members.get(name) ?? null;
  }

  /** For a member at one of the data paths of `parseInTurns`, or the data of `readPlainRecord`. */
  data(name: string): JsonValue | RawJson | CompactJson {
    return this.value(name);
  }

  /** Takes numbers and booleans too, as Jackson does. */
  text(name: string): string | null {
    const value = this.value(name);
    if (value === null || typeof value === 'string') return value;
    if (value instanceof JsonNumber) return value.text;
    if (typeof value === 'boolean') return String(value);
    throw badRequest(`${this.pathOf(name)} must not be an object or an array`);
  }

  name(name: string): string | null {
    return this.#convert(name, nameOf);
  }

  integer(name: string, min = 0, max = INT32_MAX): number | null {
    return this.#convert(name, (text, what) => integerOf(text, what, min, max));
  }

  timestamp(name: string): number | null {
    return this.#convert(name, timestampOf);
  }

  choice<T extends string>(name: string, choices: readonly T[], errorCode?: number): T | null {
    return this.#convert(name, (text, what) => choiceOf(text, what, choices, errorCode));
  }

  boolean(name: string, errorCode?: number): boolean | null {
    const choice = this.choice(name, ['true', 'false'], errorCode);
    return choice === null ? null : choice === 'true';
  }

  object(name: string, known: readonly string[] | null): Fields | null {
    const value = this.value(name);
    return value === null ? null : new Fields(value, this.pathOf(name), known);
  }

  list<T>(name: string, read: (item: JsonValue, path: string) => T): readonly T[] | null {
    const value = this.value(name);
    if (value === null) return null;
    if (!isJsonArray(value)) throw badRequest(`${this.pathOf(name)} must be an array`);
    return value.map((item, index) => read(item, `${this.pathOf(name)}[${index}]`));
  }

  objects(name: string, known: readonly string[]): readonly Fields[] | null {
    return this.list(name, (item, path) => new Fields(item, path, known));
  }

  #convert<T>(name: string, convert: (text: string, what: string) => T): T | null {
    const text = this.text(name);
    return text === null ? null : convert(text, this.pathOf(name));
  }
}

/** The most records that a read may return. */
export function recordCountMaxOf(query: Fields): number {
  const counts = ['count', 'limit'].map((name) => query.integer(name, 1) ?? Number.POSITIVE_INFINITY);
  return Math.min(...counts);
}

/** The parameters of a query. Unknown ones are ignored. */
export const queryFields = (query: string): Fields =>
  new Fields(new Map(new URLSearchParams(query)), '', null);
