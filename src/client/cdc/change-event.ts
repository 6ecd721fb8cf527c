/** Reads Debezium's change events from readable JSON (logical-values.ts). */
import { type JsonNode, jsonBytesOf } from '../../text/json-syntax';
import { fieldsOf, parseOrNull, textOf } from './json-fields';

export type ChangeOperation = 'create' | 'update' | 'delete' | 'snapshot' | 'truncate' | 'message';

/** The JSON of each column, by name. */
export type Columns = ReadonlyMap<string, string>;

export interface ChangeEvent {
  readonly operation: ChangeOperation;
  /** Such as `postgresql`. */
  readonly connector: string;
  /** Such as `public.orders`. */
  readonly table: string;
  /** When the database committed the change, by its own clock. */
  readonly committedAtMs: number | null;
  readonly before: Columns | null;
  readonly after: Columns | null;
}

const operations: ReadonlyMap<string, ChangeOperation> = new Map([
  ['c', 'create'],
  ['u', 'update'],
  ['d', 'delete'],
  ['r', 'snapshot'],
  ['t', 'truncate'],
  ['m', 'message'],
]);

const PLACEHOLDER = '__debezium_unavailable_value';
const PLACEHOLDERS: readonly string[] = [`"${PLACEHOLDER}"`, `["${PLACEHOLDER}"]`, `"${btoa(PLACEHOLDER)}"`];

/** PostgreSQL does not send a large value that has not changed. */
export const isUnavailable = (json: string | undefined): boolean => PLACEHOLDERS.includes(json!);

/** null if the node is not a row. MongoDB's rows are JSON in a string. */
export function columnsOf(node: JsonNode | null | undefined, valuesMax?: number): Columns | null {
  const row = textOf(node).startsWith('{') ? parseOrNull(Buffer.from(textOf(node)), valuesMax) : node;
  if (row?.kind !== 'object') return null;
  return new Map([...fieldsOf(row)].map(([name, value]) => [name, jsonBytesOf(value).toString()]));
}

/** null if the value is no change event. */
export function changeEventOf(root: JsonNode | null, valuesMax?: number): ChangeEvent | null {
  const fields = fieldsOf(root);
  const [operation, source] = [operations.get(textOf(fields.get('op'))), fieldsOf(fields.get('source'))];
  if (operation === undefined || source.size === 0) return null;
  const first = (...names: string[]): string =>
    names.map((name) => textOf(source.get(name))).find(Boolean) ?? '';
  const time = source.get('ts_ms');
  return {
    operation,
    connector: first('connector'),
    table: [first('schema', 'db'), first('table', 'collection')].filter(Boolean).join('.'),
    committedAtMs: time?.kind === 'number' ? Number(jsonBytesOf(time).toString()) : null,
    before: columnsOf(fields.get('before'), valuesMax),
    after: columnsOf(fields.get('after'), valuesMax),
  };
}
