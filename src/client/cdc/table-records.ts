/** Reads a record as changes of rows: a change event, a flattened row, or any other value with a key. */
import { isUtf8 } from 'node:buffer';
import { createHash } from 'node:crypto';
import { type JsonNode, jsonBytesOf } from '../../text/json-syntax';
import {
  type ChangeEvent,
  type Columns,
  changeEventOf,
  columnsOf,
  isUnavailable,
  rowOf,
} from './change-event';
import type { ConnectSchema } from './connect-schema';
import { parseOrNull } from './json-fields';
import { ColumnDefaults } from './table-defaults';
import type { Version } from './table-versions';
import type { TableWarnings } from './table-warnings';

export interface TableRecord {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[];
}

/** A key or value, as readable JSON if it has a schema. */
export interface Part {
  readonly bytes: Buffer;
  readonly schema?: ConnectSchema | undefined;
  /** It could not be decoded. */
  readonly isUnreadable?: boolean;
}

/** Rows are sorted by their ids. */
export type Change = readonly [id: string, version: Version];

const TABLE_LENGTH_MAX = 300;
/** Sorts after all keys. */
const KEYLESS = '\u0100';
const SORTED_LENGTH_MAX = 60;
const ZEROS: readonly string[] = ['0', 'false', '""'];
const CONNECTOR_NAME = '__debezium.context.connectorName';
const [OLD_KEY, NEW_KEY] = ['__debezium.oldkey', '__debezium.newkey'];

const sortable = (text: string): string =>
  text.replace(/\d{1,99}/g, (digits) => `0${`${digits.length}`.padStart(2, '0')}${digits}`);

/** Numbers within keys are sorted by their values. */
export const idOf = (key: Buffer): string => sortable(key.toString('latin1'));

/** Without a key, a row is identified by its content. */
const contentId = (row: string): string =>
  KEYLESS +
  idOf(Buffer.from(row).subarray(0, SORTED_LENGTH_MAX)) +
  createHash('sha256').update(row).digest('base64');

const isNull = ({ bytes }: Part): boolean => bytes.length === 4 && bytes.toString('latin1') === 'null';

/** A converter may wrap a missing key in its schema. */
export const keyOrNull = (key: Part | null): Part | null =>
  key?.schema !== undefined && isNull(key) ? null : key;

/** Debezium sends the change of a primary key as a deletion and an insert, each with the other's key in a header. */
export const leavesKey = ({ headers }: TableRecord): boolean => headers.some(({ key }) => key === NEW_KEY);

/** Equal for that deletion and its insert. */
function keyChangeOf({ headers }: TableRecord, key: Buffer, { position, table }: Version): string | null {
  const header = headers.find(({ key: name }) => name === OLD_KEY || name === NEW_KEY);
  if (header === undefined) return null;
  return `${table} ${position ?? (header.key === OLD_KEY ? [header.value, key] : [key, header.value])}`;
}

const jsonOf = (bytes: Buffer): string =>
  JSON.stringify(isUtf8(bytes) && !bytes.includes(0) ? bytes.toString() : `0x${bytes.toString('hex')}`);

export const keyColumnsOf = (key: Buffer, valuesMax?: number): Columns =>
  columnsOf(parseOrNull(key, valuesMax), valuesMax) ?? new Map([['(key)', jsonOf(key)]]);

/** Debezium names a schema after the original topic, and `RegexRouter` leaves that name. */
function tableInSchema(part: Part | null): string | undefined {
  const name = part?.schema?.name;
  return typeof name === 'string' ? /^(.+)\.(?:Key|Value)$/.exec(name)?.[1] : undefined;
}

/** Copies, because a slice would keep the whole name in memory. */
const shortened = (name: string): string =>
  name.length > TABLE_LENGTH_MAX ? Buffer.from(name).toString('utf8', 0, TABLE_LENGTH_MAX) : name;

/** FNV-1a. */
function shapeOf(columns: Columns): number {
  let hash = 0x811c9dc5;
  for (const name of columns.keys())
    for (let at = 0; at <= name.length; at++) hash = Math.imul(hash ^ (name.charCodeAt(at) || 0), 0x01000193);
  return hash;
}

/** As `StringConverter` writes it, or after a transform has removed or renamed some of its parts. */
const isMangledEvent = (value: Buffer, fields: Columns | null): boolean =>
  fields === null
    ? value.toString('latin1', 0, 7) === 'Struct{'
    : /^"[cudrt]"$/.test(fields.get('op') ?? '') &&
      [...fields.keys()].some((name) => /^(?:before|after)/.test(name));

interface Content {
  readonly table: string;
  readonly shard?: string | undefined;
  readonly operation: Version['operation'];
  readonly columns: Columns | null;
  readonly isUnreadable: boolean;
  readonly isFromDebezium: boolean;
}

export class ChangeReader {
  /** Such as `mysql`; empty until a record tells. */
  connector = '';
  readonly #defaults = new ColumnDefaults();

  constructor(
    private readonly warnings: TableWarnings,
    private readonly atMs: number,
    private readonly valuesMax = Number.POSITIVE_INFINITY,
  ) {}

  read(record: TableRecord, key: Part | null, value: Part | null): Change[] {
    const root = value === null || value.isUnreadable ? null : parseOrNull(value.bytes, this.valuesMax);
    const event = changeEventOf(root, this.valuesMax);
    if ((event?.committedAtMs ?? record.timestamp) > this.atMs || event?.operation === 'message') return [];
    this.connector ||=
      event?.connector ??
      record.headers.find(({ key: name }) => name === CONNECTOR_NAME)?.value?.toString() ??
      '';
    const content =
      event === null ? this.#plainContent(record, key, value, root) : this.#eventContent(key, event);
    const version = this.#versionOf(record, content, event, event?.schema ?? value?.schema);
    if (version.operation === 'truncate') return [['', version]];
    this.warnings.observe(version, key?.bytes.includes('__dbz__physicalTableIdentifier') === true);
    if (key === null) return this.#withoutKey(version, event);
    const keyChange = keyChangeOf(record, key.bytes, version);
    if (keyChange !== null) version.keyChange = keyChange;
    if (version.operation === 'update') version.lacksInsert = true;
    const mayBePartial =
      event === null
        ? content.isFromDebezium
        : event.connector === 'postgresql' &&
          (keyChange !== null || (event.operation === 'update' && event.before === null));
    if (mayBePartial) version.mayBePartial = true;
    return [[idOf(key.bytes), version]];
  }

  #versionOf(
    record: TableRecord,
    content: Content,
    event: ChangeEvent | null,
    schema: ConnectSchema | undefined,
  ): Version {
    const { columns, isFromDebezium, isUnreadable, operation, shard, table } = content;
    const version: Version = {
      partition: record.partition,
      offset: record.offset,
      timestamp: record.timestamp,
      committedAtMs: event?.committedAtMs ?? null,
      // An incremental snapshot reads its rows beside the log.
      position: event === null || event.isIncrementalSnapshot ? null : event.position,
      table: shortened(table),
      operation,
      row: columns && rowOf(columns),
      shape: columns === null || !isFromDebezium || isUnreadable || columns.has('_id') ? 0 : shapeOf(columns),
    };
    if (shard) version.shard = shortened(shard);
    if (isUnreadable) version.isUnreadable = true;
    if (columns === null) return version;
    for (const [name, json] of columns) {
      if (!isUnavailable(json)) continue;
      version.hasPlaceholders = true;
      this.warnings.trust('nulledArrays', name);
    }
    if (isFromDebezium && schema?.lacksNulls && columns.values().some((json) => ZEROS.includes(json)))
      this.warnings.add('zeroed');
    const defaulted: string[] = [];
    for (const { isDefault, name } of isFromDebezium ? this.#defaults.of(schema, event !== null) : []) {
      const json = columns.get(name);
      if (json === 'null') this.warnings.trust('defaulted', name);
      else if (json !== undefined && isDefault(json)) defaulted.push(name);
    }
    if (defaulted.length > 0) version.defaulted = defaulted;
    return version;
  }

  #keyColumns(key: Part | null): Columns {
    return key === null ? new Map() : keyColumnsOf(key.bytes, this.valuesMax);
  }

  #eventContent(key: Part | null, { after, operation, origin, table }: ChangeEvent): Content {
    // MongoDB's updates may have only the changed fields.
    const isUnreadable = after === null && operation !== 'delete';
    const columns = isUnreadable ? this.#keyColumns(key) : operation === 'delete' ? null : after;
    return { table: `${origin}.${table}`, operation, columns, isUnreadable, isFromDebezium: true };
  }

  /** A value that is no change event, as after Debezium's `ExtractNewRecordState` or in any compacted topic. */
  #plainContent(
    { headers }: TableRecord,
    key: Part | null,
    value: Part | null,
    root: JsonNode | null,
  ): Content {
    const fields = columnsOf(root, this.valuesMax);
    const added = (name: string): string | undefined =>
      fields?.get(`__${name}`) ??
      fields?.get(`__source_${name}`) ??
      headers.find((header) => header.key === `__${name}`)?.value?.toString();
    const table =
      tableInSchema(key) ??
      tableInSchema(value) ??
      ['db', 'schema', 'table'].map(added).filter(Boolean).join('.');
    const isFromDebezium = table !== '' || headers.some((header) => header.key.startsWith('__debezium.'));
    const shard = added('table')?.replaceAll('"', '');
    const deletion: Content = {
      table,
      shard,
      operation: 'put',
      columns: null,
      isUnreadable: false,
      isFromDebezium,
    };
    if (value === null || isNull(value)) return { ...deletion, operation: 'tombstone' };
    if (/^"?true"?$/.test(fields?.get('__deleted') ?? '') || fields?.get('__op') === '"d"') return deletion;
    const { bytes } = value;
    const isTooComplex =
      root === null && bytes.length > 2 * this.valuesMax && /^\s*\{/.test(bytes.toString('latin1', 0, 32));
    const columns = new Map(this.#keyColumns(key));
    if (value.isUnreadable || isTooComplex) return { ...deletion, columns, isUnreadable: true };
    const isEnveloped = fields?.size === 2 && fields.has('schemaId') && fields.has('payload');
    // The schema of a row tells that fields such as `op` are its columns.
    const isMangled = tableInSchema(value) === undefined && isMangledEvent(bytes, fields);
    if (isEnveloped) this.warnings.add('enveloped');
    if (isMangled) this.warnings.add('mangled');
    if (fields === null)
      columns.set('(value)', root?.kind === 'array' ? `${jsonBytesOf(root)}` : jsonOf(bytes));
    for (const [name, json] of fields ?? []) columns.set(name, json);
    return {
      ...deletion,
      columns,
      isFromDebezium: isFromDebezium && fields !== null && !isEnveloped && !isMangled,
    };
  }

  /** An event removes a copy of its old row and adds a copy of its new one. Any other record is a row of its own. */
  #withoutKey(version: Version, event: ChangeEvent | null): Change[] {
    const { offset, operation, partition, row } = version;
    if (event === null) {
      // In a table without a key, the tombstone after a deletion has none either.
      this.warnings.add(row === null ? 'keyless' : 'unmatched');
      return row === null ? [] : [[KEYLESS + sortable(`${partition} ${offset}`), version]];
    }
    this.warnings.add('keyless');
    const old = event.before && rowOf(event.before);
    const changes: Change[] = [];
    if (old !== null) changes.push([contentId(old), { ...version, row: old, copies: -1 }]);
    else if (operation === 'update' || operation === 'delete') this.warnings.add('unmatched');
    if (row !== null) changes.push([contentId(row), { ...version, copies: 1 }]);
    return changes;
  }
}
