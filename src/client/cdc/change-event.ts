/** Reads Debezium's change events from readable JSON (logical-values.ts). */
import { type JsonNode, jsonBytesOf } from '../../text/json-syntax';
import type { ConnectSchema } from './connect-schema';
import { fieldsOf, parseOrNull, textOf } from './json-fields';
import { ConnectJson } from './logical-values';

export type ChangeOperation = 'create' | 'update' | 'delete' | 'snapshot' | 'truncate' | 'message';

/** The JSON of each column, by name. */
export type Columns = ReadonlyMap<string, string>;

export interface ChangeEvent {
  readonly operation: ChangeOperation;
  /** Such as `postgresql`. */
  readonly connector: string;
  /** Such as `public.orders`. */
  readonly table: string;
  /** The topic prefix and the database, which distinguish tables of the same name. */
  readonly origin: string;
  /** In the database's log, most significant part first. Known for PostgreSQL, MySQL and MariaDB. */
  readonly position: readonly number[] | null;
  readonly isIncrementalSnapshot: boolean;
  /** When the database committed the change, by its own clock. */
  readonly committedAtMs: number | null;
  readonly before: Columns | null;
  readonly after: Columns | null;
  /** A CloudEvent has its schema inside. */
  readonly schema: ConnectSchema | undefined;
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
const PLACEHOLDER_BYTES: readonly number[] = [...Buffer.from(PLACEHOLDER)];
/** The name-based UUID of those bytes. */
const PLACEHOLDER_UUID = 'b68a35a7-17ad-35b3-af2a-ae46edb4545a';
const DAY_MS = 86_400_000;

/** Debezium fits the placeholder to the column's type: text, bytes, hstore, or an array. */
const PLACEHOLDERS: readonly string[] = [
  ...[PLACEHOLDER, btoa(PLACEHOLDER), Buffer.from(PLACEHOLDER).toString('hex')].flatMap((text) => [
    text,
    [text],
  ]),
  { [PLACEHOLDER]: PLACEHOLDER },
  JSON.stringify({ [PLACEHOLDER]: PLACEHOLDER }),
  [PLACEHOLDER_UUID],
  PLACEHOLDER_BYTES,
  // In an array of dates, the bytes have been read as days since 1970.
  PLACEHOLDER_BYTES.map((days) => new Date(days * DAY_MS).toISOString().slice(0, 10)),
].map((form) => JSON.stringify(form));

/** PostgreSQL does not send a large value that has not changed. */
export const isUnavailable = (json: string | undefined): boolean => PLACEHOLDERS.includes(json!);

/** null if the node is not a row. MongoDB's rows are JSON in a string. */
export function columnsOf(node: JsonNode | null | undefined, valuesMax?: number): Columns | null {
  const row = textOf(node).startsWith('{') ? parseOrNull(Buffer.from(textOf(node)), valuesMax) : node;
  if (row?.kind !== 'object') return null;
  return new Map([...fieldsOf(row)].map(([name, value]) => [name, jsonBytesOf(value).toString()]));
}

/** The JSON of a row, on one line. */
export function rowOf(columns: Columns): string {
  const members: string[] = [];
  for (const [name, json] of columns) members.push(`${JSON.stringify(name)}:${json}`);
  return `{${members.join()}}`;
}

/** The reverse of `rowOf`. */
export const columnsOfRow = (row: string): Columns => columnsOf(parseOrNull(Buffer.from(row))) ?? new Map();

/** CloudEvents have numbers as strings. */
function integerOf(node: JsonNode | undefined): number | null {
  const text = node?.kind === 'number' ? jsonBytesOf(node).toString() : textOf(node);
  return /^-?\d{1,20}$/.test(text) ? Number(text) : null;
}

type Source = (name: string) => JsonNode | undefined;

function positionOf(source: Source): number[] | null {
  const [lsn, offset] = [integerOf(source('lsn')), integerOf(source('pos'))];
  if (lsn !== null) return [lsn];
  const file = /\.(\d{1,15})$/.exec(textOf(source('file')));
  return file === null || offset === null ? null : [Number(file[1]), offset, integerOf(source('row')) ?? 0];
}

/** Debezium's `CloudEventsConverter` moves the rows into `data`, and the rest into attributes. */
function partsOf(fields: ReadonlyMap<string, JsonNode>, valuesMax?: number) {
  const data = fields.get('data');
  if (data === undefined || !fields.has('iodebeziumop')) {
    const source = fieldsOf(fields.get('source'));
    return source.size === 0
      ? null
      : { op: fields.get('op'), source: (name: string) => source.get(name), rows: fields };
  }
  const source: Source = (name) => fields.get(`iodebezium${name.replace('_', '')}`);
  const connect = new ConnectJson(valuesMax);
  const payload = connect.unwrap(jsonBytesOf(data));
  return {
    op: source('op'),
    source,
    schema: connect.schemaOf(payload),
    rows: fieldsOf(payload === null ? data : parseOrNull(payload, valuesMax)),
  };
}

/** null if the value is no change event. */
export function changeEventOf(root: JsonNode | null, valuesMax?: number): ChangeEvent | null {
  const parts = partsOf(fieldsOf(root), valuesMax);
  const operation = operations.get(textOf(parts?.op));
  if (parts === null || operation === undefined) return null;
  const { rows, source } = parts;
  const text = (name: string): string => textOf(source(name));
  return {
    operation,
    connector: text('connector'),
    table: [text('schema') || text('db'), text('table') || text('collection')].filter(Boolean).join('.'),
    origin: `${text('name')}.${text('db')}`,
    position: positionOf(source),
    isIncrementalSnapshot: text('snapshot') === 'incremental',
    committedAtMs: integerOf(source('ts_ms')),
    before: columnsOf(rows.get('before'), valuesMax),
    after: columnsOf(rows.get('after'), valuesMax),
    schema: parts.schema,
  };
}
