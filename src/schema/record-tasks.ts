/** The work on keys and values, as tasks that survive `structuredClone`, so that costly ones can run on a thread. */
import { isUtf8 } from 'node:buffer';
import { measureJson } from '../text/json-size';
import { Budget, COLD_STEPS, payloadBudget } from './budget';
import { LimitError, PayloadError } from './errors';
import type { MessageSelector, PayloadCodec } from './format';
import { type JsonValue, parseJson, printJson } from './json';
import { isOverBudget, type LoadedSchema } from './loaded-schema';

/** How bytes are written in JSON: in base64, as a string, as they are, or by the task's schema. */
export type Encoding = 'binary' | 'string' | 'json' | 'schema';

interface Conversion {
  readonly encoding: Encoding;
  readonly bytes: Uint8Array;
}

export type RecordTask = { readonly message: MessageSelector } & (
  | { readonly kind: 'name' }
  /** `bytes` holds one payload after the other, and `ends` says where each ends. */
  | { readonly kind: 'validate'; readonly bytes: Uint8Array; readonly ends: readonly number[] }
  | ({ readonly kind: 'encode' } & Conversion)
  | ({ readonly kind: 'decode'; readonly lengthMax?: number } & Conversion)
);

export interface TaskResults {
  readonly name: string | null;
  /** What is wrong with each of the first payloads: those that fit into one turn on the thread, and at least one. */
  readonly validate: readonly (string | null)[];
  readonly encode: Uint8Array;
  /** JSON on one line. */
  readonly decode: string;
}

/** About 150,000 values, which is what a megabyte of ordinary JSON has. */
export const JSON_STEPS_MAX = 3_000_000;
/** About 50 ms. After that, a task begins no further payload, so that other topics get their turn. */
const THREAD_TURN_STEPS = 1_000_000;
/** `JSON.parse` cannot be interrupted, and a value takes as much memory as this many characters of a response. */
const CHARACTERS_PER_VALUE = 10;
/** Of the conversions that Node does natively. */
const BYTES_PER_STEP = { binary: 16, string: 4, json: 2 } as const;

export const bufferOf = ({ buffer, byteOffset, length }: Uint8Array): Buffer =>
  Buffer.from(buffer, byteOffset, length);

/** Strict, because `Buffer.from` skips what it cannot decode. Padding is optional. */
export function decodeBase64(value: JsonValue): Buffer | null {
  if (typeof value !== 'string' || /[^A-Za-z0-9+/=]/.test(value)) return null;
  const padding = value.indexOf('=');
  const isPadded = padding < 0 || (value.length - padding <= 2 && value.endsWith('='));
  return isPadded && (padding < 0 ? value.length : padding) % 4 !== 1 ? Buffer.from(value, 'base64') : null;
}

/** @param codec  Only for the encoding `schema`. @throws PayloadError, LimitError */
export function encodeValue(
  encoding: Encoding,
  codec: PayloadCodec | null,
  value: JsonValue,
  budget: Budget,
): Buffer {
  if (encoding === 'schema') return codec!.encode(value, 'wire', budget);
  if (encoding === 'json') return Buffer.from(printJson(value, budget));
  if (encoding === 'binary') return decodeBase64(value) ?? fail('it must be a string in base64');
  if (typeof value !== 'string') return fail('it must be a string');
  return /\p{Surrogate}/u.test(value) ? fail('it contains half of a surrogate pair') : Buffer.from(value);
}

/** @throws PayloadError, LimitError */
export function decodeValue(
  encoding: Encoding,
  codec: PayloadCodec | null,
  bytes: Buffer,
  budget: Budget,
): string {
  if (encoding === 'schema') return oneLine(codec!.decode(bytes, 'wire', budget));
  budget.spend(bytes.length / BYTES_PER_STEP[encoding]);
  if (encoding === 'binary') return `"${bytes.toString('base64')}"`;
  const text = isUtf8(bytes) ? bytes.toString() : fail('it is not valid UTF-8');
  if (encoding === 'string') return budget.quote(text);
  const valuesMax = Math.floor(budget.textLengthMax / CHARACTERS_PER_VALUE);
  if (bytes.length > valuesMax && measureJson(bytes, valuesMax).values > valuesMax)
    throw new LimitError('size', `the payload exceeds the limit of ${valuesMax} JSON values`);
  try {
    JSON.parse(text);
  } catch {
    fail('it is not valid JSON');
  }
  // The text is passed on as it is, so that its numbers stay exact.
  return oneLine(text);
}

/** In valid JSON a line break is always white space. */
const oneLine = (json: string): string => json.replace(/[\r\n]/g, ' ');

function fail(reason: string): never {
  throw new PayloadError(reason);
}

/** Runs a conversion on the event loop. Returns null if it needs the thread. */
export function convertInline<T>(
  schema: LoadedSchema | null,
  message: MessageSelector,
  convert: (codec: PayloadCodec | null, budget: Budget) => T,
): T | null {
  // The Protobuf library builds all types of a schema for the first conversion, and cannot be interrupted.
  if (schema?.type === 'PROTOBUF' && schema.steps > COLD_STEPS) return null;
  const codec = schema?.codec(message) ?? null;
  if (schema !== null && codec === null) return null;
  try {
    return convert(codec, new Budget(COLD_STEPS));
  } catch (error) {
    if (isOverBudget(error)) return null;
    throw error;
  }
}

/** @throws PayloadError, JsonSyntaxError, LimitError */
export function parsePayloadJson(bytes: Buffer, budget: Budget): JsonValue {
  return isUtf8(bytes) ? parseJson(bytes, budget) : fail('it is not valid UTF-8');
}

/**
 * The thread's side.
 *
 * @param schemaSteps  What parsing the schema took.
 * @throws PayloadError, JsonSyntaxError, LimitError
 */
export function runTask(
  codec: PayloadCodec | null,
  task: RecordTask,
  schemaSteps: number,
): TaskResults[keyof TaskResults] {
  if (task.kind === 'name') return codec!.recordName;
  const bytes = bufferOf(task.bytes);
  if (task.kind === 'validate') return validateSome(codec!, bytes, task.ends, schemaSteps);
  const budget = payloadBudget(bytes.length, schemaSteps);
  if (task.kind === 'decode') return decodeWithin(task.lengthMax, task.encoding, codec, bytes, budget);
  const value = parsePayloadJson(bytes, new Budget(JSON_STEPS_MAX, 'parsing one JSON value'));
  // A view would be sent with all the memory behind it.
  return new Uint8Array(encodeValue(task.encoding, codec, value, budget));
}

function decodeWithin(
  lengthMax: number | undefined,
  encoding: Encoding,
  codec: PayloadCodec | null,
  bytes: Buffer,
  allowed: Budget,
): string {
  // The steps of decoding are roughly proportional to the memory of its intermediate values.
  const budget =
    lengthMax === undefined
      ? allowed
      : new Budget(Math.min(allowed.steps, 2 * lengthMax), 'the payload', lengthMax);
  const text = decodeValue(encoding, codec, bytes, budget);
  budget.checkTextLength(text.length);
  return text;
}

function validateSome(
  codec: PayloadCodec,
  bytes: Buffer,
  ends: readonly number[],
  schemaSteps: number,
): (string | null)[] {
  const problems: (string | null)[] = [];
  for (let at = 0, steps = 0; at < ends.length && steps < THREAD_TURN_STEPS; at++) {
    const [start, end] = [ends[at - 1] ?? 0, ends[at]!];
    const budget = payloadBudget(end - start, schemaSteps);
    try {
      problems.push(codec.validate(bytes, start, end, budget));
    } catch (error) {
      if (!(error instanceof LimitError)) throw error;
      problems.push(error.message);
    }
    steps += budget.steps - budget.remaining;
  }
  return problems;
}
