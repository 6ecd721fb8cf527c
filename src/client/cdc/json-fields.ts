/** Reads JSON that a record may or may not hold. */
import { InputError } from '../../text/encoding';
import { type JsonNode, JsonParser, membersOf, plainValueOf } from '../../text/json-syntax';

/** null unless the bytes are one JSON value with at most `valuesMax` values. */
export function parseOrNull(bytes: Buffer, valuesMax = Number.POSITIVE_INFINITY): JsonNode | null {
  const parser = new JsonParser(bytes, true, 1, valuesMax);
  try {
    const node = parser.value();
    return parser.peek() === undefined ? node : null;
  } catch (error) {
    if (error instanceof InputError) return null;
    throw error;
  }
}

/** The content of a string; empty for other values. */
export function textOf(node: JsonNode | null | undefined): string {
  if (node?.kind !== 'string') return '';
  const { end, isVerbatim, source, start } = node;
  return isVerbatim ? source.toString('latin1', start + 1, end - 1) : (plainValueOf(node) as string);
}

/** The members of an object; empty for other values. */
export const fieldsOf = (node: JsonNode | null | undefined): ReadonlyMap<string, JsonNode> =>
  new Map(node?.kind === 'object' ? membersOf(node).map(([name, value]) => [textOf(name), value]) : []);
