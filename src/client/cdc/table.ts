/** Folds the records of a change topic into its rows. A pass over the topic yields one range of keys, which bounds the memory. */
import { isUtf8 } from 'node:buffer';
import { counted } from '../../text/counted';
import { jsonBytesOf } from '../../text/json-syntax';
import { type Columns, changeEventOf, columnsOf, isUnavailable } from './change-event';
import { parseOrNull } from './json-fields';

/** With its key and value as readable JSON, where they have a schema. */
export interface TableRecord {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly key: Buffer | null;
  /** `unreadable`: it could not be decoded. */
  readonly value: Buffer | null | 'unreadable';
}

export interface TableRow {
  /** Rows are sorted by it. */
  readonly id: string;
  readonly columns: Columns;
  /** Of the record that wrote it last. */
  readonly partition: number;
  readonly offset: number;
  readonly timeMs: number;
  /** Only the key is known. */
  readonly isUnreadable: boolean;
}

export interface TableOptions {
  /** The `next` of the previous pass; null for the first. */
  readonly after: string | null;
  /** Later changes are ignored. The time of a change is that of its commit in the database, or else its timestamp. */
  readonly atMs: number;
  readonly sizeBytesMax: number;
  readonly valuesMax?: number;
  /** A key may be in several partitions, so a deletion must be remembered. */
  readonly hasPartitions: boolean;
}

/** A deleted row has no columns. */
interface Entry extends Omit<TableRow, 'columns'> {
  readonly columns: Columns | null;
  /** Several tables may be routed to one topic. Empty if the record is no change event. */
  readonly table: string;
  readonly sizeBytes: number;
}

const ENTRY_BYTES = 400;
const COLUMN_BYTES = 120;
const TRUNCATED_TABLES_MAX = 1_000;
const TABLE_LENGTH_MAX = 200;

/** Numbers within keys are sorted by their values. */
const idOf = (key: Buffer): string =>
  key.toString('latin1').replace(/\d{1,99}/g, (digits) => `0${`${digits.length}`.padStart(2, '0')}${digits}`);

/** Sorts after all keys. Without a key, every record is a row. */
const positionId = (partition: number, offset: number): string =>
  `\u0100${idOf(Buffer.from(`${partition} ${offset}`))}`;

const jsonOf = (bytes: Buffer): string =>
  JSON.stringify(isUtf8(bytes) && !bytes.includes(0) ? bytes.toString() : `0x${bytes.toString('hex')}`);

const isTooComplex = (value: Buffer, valuesMax = Number.POSITIVE_INFINITY): boolean =>
  value.length > 2 * valuesMax && /^\s*\{/.test(value.toString('latin1', 0, 32));

export class TablePass {
  readonly #options: TableOptions;
  readonly #entries = new Map<string, Entry>();
  /** The largest id that this pass still collects; null while all fit. */
  #lastId: string | null = null;
  #sizeBytes = 0;
  /** The last one of each table. */
  readonly #truncations = new Map<string, Pick<TableRow, 'offset' | 'partition' | 'timeMs'>>();
  #keylessChanges = 0;

  constructor(options: TableOptions) {
    this.#options = options;
  }

  /** If false, the record need not be added, which saves decoding its value. */
  wants(key: Buffer | null): boolean {
    return key === null || this.#covers(idOf(key));
  }

  /** In the order of offsets within each partition. */
  add({ key, offset, partition, timestamp, value }: TableRecord): void {
    const { atMs, hasPartitions, valuesMax } = this.#options;
    const root = Buffer.isBuffer(value) ? parseOrNull(value, valuesMax) : null;
    const event = changeEventOf(root, valuesMax);
    const timeMs = event?.committedAtMs ?? timestamp;
    if (timeMs > atMs || event?.operation === 'message') return;
    const table = event?.table.slice(0, TABLE_LENGTH_MAX) ?? '';
    if (event?.operation === 'truncate') {
      const last = this.#truncations.get(table);
      if (last === undefined ? this.#truncations.size < TRUNCATED_TABLES_MAX : timeMs >= last.timeMs)
        this.#truncations.set(table, { offset, partition, timeMs });
      return;
    }
    if (key === null && event?.operation !== 'create' && event?.operation !== 'snapshot')
      this.#keylessChanges++;
    const id = key === null ? positionId(partition, offset) : idOf(key);
    const previous = this.#entries.get(id);
    if (!this.#covers(id) || (previous && previous.partition !== partition && previous.timeMs > timeMs))
      return;
    // MongoDB's updates may have only the changed fields, and a value may have more parts than are parsed.
    const isUnreadable =
      event === null
        ? value === 'unreadable' || (value !== null && root === null && isTooComplex(value, valuesMax))
        : event.after === null && event.operation !== 'delete';
    let columns: Columns | null = null;
    if (isUnreadable) columns = this.#plainRow(key, 'unreadable', null);
    else if (event !== null) columns = event.after;
    else if (value !== null)
      columns = this.#plainRow(
        key,
        value,
        root?.kind === 'array' ? new Map([['(value)', `${jsonBytesOf(root)}`]]) : columnsOf(root, valuesMax),
      );
    columns &&= withEarlierValues(columns, previous?.columns);
    this.#sizeBytes -= previous?.sizeBytes ?? 0;
    if (columns === null && !hasPartitions) return void this.#entries.delete(id);
    let sizeBytes = ENTRY_BYTES + 2 * (id.length + table.length);
    for (const [name, json] of columns ?? []) sizeBytes += COLUMN_BYTES + 2 * (name.length + json.length);
    this.#entries.set(id, {
      id,
      columns,
      partition,
      offset,
      timeMs,
      table,
      sizeBytes,
      isUnreadable,
    });
    this.#sizeBytes += sizeBytes;
    if (this.#sizeBytes > this.#options.sizeBytesMax) this.#dropLargestIds();
  }

  /** `next` is null after the last range of keys. */
  finish(rowsMax = Number.POSITIVE_INFINITY): { rows: TableRow[]; next: string | null; warnings: string[] } {
    const all = this.#sorted().filter((entry) => entry.columns !== null && !this.#isTruncated(entry));
    const rows = all.slice(0, rowsMax) as TableRow[];
    const unreadable = rows.filter(({ isUnreadable }) => isUnreadable).length;
    const warnings = [
      this.#keylessChanges > 0 &&
        `Without a key, ${counted(this.#keylessChanges, 'record')} could not replace or delete a row.`,
      this.#truncations.size === TRUNCATED_TABLES_MAX &&
        'Too many tables were truncated for all of that to be applied.',
      hasSeveralShapes(all.slice(0, rowsMax)) &&
        'The columns of the table have changed. Each row is shown as it was last recorded, and may appear twice if its key was renamed.',
      unreadable > 0 &&
        `The last record of ${counted(unreadable, 'row')} could not be decoded or has only changes, so only the key is shown.`,
      rows.some(({ columns }) => [...columns.values()].some(isUnavailable)) &&
        'Some values are __debezium_unavailable_value: the database did not send them again, and no earlier record has them.',
    ].filter((warning) => warning !== false);
    return { rows, next: all.length > rowsMax ? rows.at(-1)!.id : this.#lastId, warnings };
  }

  /** A value that is no change event, as after Debezium's `ExtractNewRecordState` or in any compacted topic. */
  #plainRow(key: Buffer | null, value: Buffer | 'unreadable', fields: Columns | null): Columns | null {
    if (fields?.get('__deleted') === '"true"') return null;
    const ofKey =
      key === null ? [] : (columnsOf(parseOrNull(key, this.#options.valuesMax)) ?? [['(key)', jsonOf(key)]]);
    const ofValue = value === 'unreadable' ? [] : (fields ?? [['(value)', jsonOf(value)]]);
    return new Map([...ofKey, ...ofValue] as [string, string][]);
  }

  #covers(id: string): boolean {
    const { after } = this.#options;
    return (after === null || id > after) && (this.#lastId === null || id <= this.#lastId);
  }

  #isTruncated({ offset, partition, table, timeMs }: Entry): boolean {
    const at = this.#truncations.get(table);
    return at !== undefined && (partition === at.partition ? offset < at.offset : timeMs < at.timeMs);
  }

  #sorted(): Entry[] {
    return [...this.#entries.values()].sort((left, right) => (left.id < right.id ? -1 : 1));
  }

  /** Keeps at least one entry, so that every pass makes progress. */
  #dropLargestIds(): void {
    const entries = this.#sorted();
    while (entries.length > 1 && this.#sizeBytes > 0.75 * this.#options.sizeBytesMax) {
      const { id, sizeBytes } = entries.pop()!;
      this.#entries.delete(id);
      this.#sizeBytes -= sizeBytes;
      this.#lastId = entries.at(-1)!.id;
    }
  }
}

/** Documents and plain JSON may differ freely, so only the rows of SQL tables count. */
function hasSeveralShapes(entries: readonly Entry[]): boolean {
  const shapes = new Map<string, string>();
  return entries.some(({ columns, isUnreadable, table }) => {
    if (table === '' || isUnreadable || columns!.has('_id')) return false;
    const shape = JSON.stringify([...columns!.keys()]);
    return (shapes.get(table) ?? shapes.set(table, shape).get(table)) !== shape;
  });
}

const withEarlierValues = (after: Columns, earlier: Columns | null | undefined): Columns =>
  new Map(
    [...after].map(([name, json]) => [name, isUnavailable(json) ? (earlier?.get(name) ?? json) : json]),
  );

/** Why the rows may differ from the table. @param isCompacted  null: unknown. */
export function gapWarnings(
  logs: readonly { readonly startOffset: number }[],
  isPast: boolean,
  isCompacted: boolean | null,
): string[] {
  return [
    logs.some(({ startOffset }) => startOffset > 0) &&
      'The oldest records were deleted, so rows that have not changed since then are missing.',
    isPast &&
      isCompacted !== false &&
      `${isCompacted ? 'The topic is compacted, so' : 'If the topic is compacted,'} rows that have changed since that time may be missing.`,
  ].filter((warning) => warning !== false);
}
