/** Records as CSV. Change events also get a column for each column of their table. */
import { isUtf8 } from 'node:buffer';
import { changeEventOf } from '../../../client/cdc/change-event';
import { parseOrNull } from '../../../client/cdc/json-fields';
import { measureJson } from '../../../text/json-size';
import { PARSED_VALUES_MAX } from './decoder';
import { type Decoded, formatOf } from './payloads';
import type { StoredRecord } from './stored-record';

/** Both states of PostgreSQL's widest table fit. */
const CHANGE_COLUMNS_MAX = 4_000;
const NAME_LENGTH_MAX = 256;
const CSV_COLUMNS: readonly string[] = [
  'topic',
  'partition',
  'offset',
  'timestamp',
  'key',
  'value',
  'headers',
];

/** A spreadsheet would evaluate such text, also after blanks or in its full-width form. */
const FORMULA = /^[\s\p{Cc}\p{Cf}]*[=+\-@\uff1d\uff0b\uff0d\uff20]|^[\t\r\n]/u;
const NUMBER = /^-?\d+(?:\.\d+)?$/;

/** RFC 4180. Every cell is quoted, so that no other separator can start a cell within users' text. */
export function csvCell(text: string | null): string {
  if (text === null) return '';
  return `"${FORMULA.test(text) && !NUMBER.test(text) ? "'" : ''}${text.replaceAll('"', '""')}"`;
}

/** A row may have line breaks, so it travels as a JSON string. */
const csvLine = (cells: readonly (string | null)[]): string =>
  `${JSON.stringify(cells.map(csvCell).join())}\n`;

function cellOf(decoded: Decoded | null): string | null {
  if (decoded === null) return null;
  const { bytes, format = formatOf(bytes) } = decoded;
  return format === 'binary' || !isUtf8(bytes) ? `0x${bytes.toString('hex')}` : bytes.toString();
}

function recordCells(record: StoredRecord, key: Decoded | null, value: Decoded | null): (string | null)[] {
  const { headers, offset, partition, timestamp, topic } = record;
  const date = new Date(timestamp < 0 ? Number.NaN : timestamp);
  const named = headers.map((header) => ({
    name: header.key,
    value: cellOf(header.value && { bytes: header.value }),
  }));
  return [
    topic,
    `${partition}`,
    `${offset}`,
    Number.isNaN(date.getTime()) ? `${timestamp}` : date.toISOString(),
    cellOf(key),
    cellOf(value),
    headers.length === 0 ? null : JSON.stringify(named),
  ];
}

/** Empty for a value that is no change event, and null if it has too many values to tell. */
function changeCells(value: Decoded | null): ReadonlyMap<string, string | null> | null {
  const cells = new Map<string, string | null>();
  if (value === null || !value.bytes.includes('op"')) return cells;
  const root = parseOrNull(value.bytes, PARSED_VALUES_MAX);
  if (root === null && measureJson(value.bytes, PARSED_VALUES_MAX).values > PARSED_VALUES_MAX / 2)
    return null;
  const event = changeEventOf(root, PARSED_VALUES_MAX);
  if (event === null) return cells;
  cells.set('operation', event.operation).set('table', event.table);
  for (const state of ['after', 'before'] as const)
    for (const [name, json] of event[state] ?? [])
      cells.set(`${state}.${name}`, json === 'null' || json.startsWith('"') ? JSON.parse(json) : json);
  return cells;
}

export class CsvTable {
  readonly #columns = new Set<string>();
  #ordered: readonly string[] = [];

  constructor(private readonly onProblem: (message: string) => void) {}

  get hasChanges(): boolean {
    return this.#columns.size > 0;
  }

  /** Call it for the values before `header`. */
  addColumnsOf(value: Decoded | null): void {
    for (const name of changeCells(value)?.keys() ?? [])
      if (this.#columns.size < CHANGE_COLUMNS_MAX && name.length <= NAME_LENGTH_MAX) this.#columns.add(name);
  }

  header(): string {
    const rankOf = (name: string): number => Number(name.startsWith('before.'));
    this.#ordered = [...this.#columns].sort((left, right) => rankOf(left) - rankOf(right));
    return csvLine([...CSV_COLUMNS, ...this.#ordered]);
  }

  row(record: StoredRecord, key: Decoded | null, value: Decoded | null): string {
    if (!this.hasChanges) return csvLine(recordCells(record, key, value));
    const cells = changeCells(value);
    if (cells === null || [...cells.keys()].some((name) => !this.#columns.has(name)))
      this.onProblem(
        `The event at offset ${record.offset} is complete only in the column "value". The limits are ${CHANGE_COLUMNS_MAX} columns, ${NAME_LENGTH_MAX} characters in a name and ${PARSED_VALUES_MAX} JSON values`,
      );
    return csvLine([
      ...recordCells(record, key, value),
      ...this.#ordered.map((name) => cells?.get(name) ?? null),
    ]);
  }
}
