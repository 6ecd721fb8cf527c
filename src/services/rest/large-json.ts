/** Parses the JSON around keys and values in turns. Large keys and values stay unparsed, for the thread. */
import { isUtf8 } from 'node:buffer';
import { reserveValues } from '../../http/json';
import { type MemoryAccount, VALUE_BYTES } from '../../http/memory';
import { Budget } from '../../schema/budget';
import { type JsonValue, parseJson } from '../../schema/json';
import { JSON_STEPS_MAX } from '../../schema/record-tasks';
import { measureJson } from '../../text/json-size';
import { badRequest } from './errors';
import { parseBody, RawJson } from './fields';
import { splitContainer, trimmed } from './json-split';
import type { Pacer } from './pacer';

/** Parsing this much takes at most 5 ms. */
export const SMALL_BYTES = 16 * 1024;
/** Its values fit into the memory that every request has. */
export const UNCHARGED_BYTES = 512;
/** The deepest field of a request is the value of a header. */
const DEPTH_MAX = 3;
/** As many headers as a read accepts. */
const MEMBERS_MAX = 10_000;
const [QUOTE, OPEN_OBJECT, OPEN_ARRAY] = Buffer.from('"{[');

/**
 * @param dataPaths  Where a `RawJson` may take the place of a value, for instance `.value.data`.
 * @throws RestError, JsonSyntaxError, LimitError
 */
export function parseInTurns(
  json: Buffer,
  dataPaths: readonly string[],
  pacer: Pacer,
  memory: MemoryAccount,
): JsonValue | Promise<JsonValue> {
  if (json.length <= UNCHARGED_BYTES) return parseBody(json);
  if (json.length <= SMALL_BYTES) return reserveValues(memory, json).then(() => parseBody(json));
  if (!isUtf8(json)) throw badRequest('The request body is not valid UTF-8');
  const budget = new Budget(JSON_STEPS_MAX, 'parsing one JSON value');
  let valueCount = 0;
  const parse = async (padded: Buffer, path: string, depth: number): Promise<JsonValue> => {
    if (pacer.isDue) await pacer.pause();
    const bytes = await trimmed(padded, pacer);
    if (bytes.length <= SMALL_BYTES) {
      valueCount += measureJson(bytes).values;
      await memory.reserve('values', VALUE_BYTES * valueCount);
      return parseJson(bytes, budget);
    }
    if (dataPaths.includes(path)) return new RawJson(bytes) as never;
    if (bytes[0] === QUOTE) return parseString(bytes);
    if (bytes[0] !== OPEN_OBJECT && bytes[0] !== OPEN_ARRAY)
      throw badRequest(`${path.slice(1) || 'The request body'} is too long for its type`);
    if (depth === DEPTH_MAX)
      throw badRequest(`The JSON is nested more deeply than the fields of this request, at ${path.slice(1)}`);
    const values: (readonly [string, JsonValue])[] = [];
    for (const { name, value } of await splitContainer(bytes, MEMBERS_MAX, pacer, memory)) {
      const key = name === null ? String(values.length) : parseString(await trimmed(name, pacer));
      values.push([key, await parse(value, `${path}.${key}`, depth + 1)]);
    }
    return bytes[0] === OPEN_OBJECT ? new Map(values) : values.map(([, value]) => value);
  };
  return parse(json, '', 0);
}

/** Node's parser is several times faster than ours on a long string. */
function parseString(bytes: Buffer): string {
  try {
    if (bytes[0] === QUOTE) return JSON.parse(bytes.toString());
  } catch {
    // Reported below, without the text that Node's message quotes.
  }
  throw badRequest('The request body is not valid JSON: expected a string');
}
