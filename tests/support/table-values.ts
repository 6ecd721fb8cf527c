/** Compares the rows of a change topic with those of `SELECT *`, whose values are spelled differently. */
import assert from 'node:assert/strict';

export type Row = Readonly<Record<string, unknown>>;

/** Numbers become strings, so that they keep all their digits. */
export const parseRow = (json: string): Row =>
  JSON.parse(
    json.replace(/"(?:[^"\\]|\\.)*"|(-?\d[\d.eE+-]*)/g, (token, number) => (number ? `"${token}"` : token)),
  );

/** How a converter spells values. */
export interface Spelling {
  readonly bytes: BufferEncoding;
  /** Without a schema, dates and times are days and microseconds since 1970. */
  readonly hasNumericTimes: boolean;
}

const withoutZeros = (text: string): string => text.replace(/(\.\d*?)0*$/, '$1').replace(/\.$/, '');

function timeOf(kind: string, count: bigint): string {
  if (kind === 'time' && count < 0n) return `-${timeOf(kind, -count)}`;
  const micros = kind === 'date' ? count * 86_400_000_000n : count;
  const fraction = ((micros % 1_000_000n) + 1_000_000n) % 1_000_000n;
  const text =
    new Date(Number((micros - fraction) / 1_000n)).toISOString().slice(0, 20) +
    `${fraction}`.padStart(6, '0');
  if (kind === 'time') return `${micros / 3_600_000_000n}`.padStart(2, '0') + text.slice(13);
  return kind === 'date' ? text.slice(0, 10) : text;
}

function jsonOf(value: unknown): unknown {
  return typeof value === 'string' && /^["[{]/.test(value) ? parseRow(value) : value;
}

function canonicalValue(kind: string, value: unknown, spelling: Spelling | null): unknown {
  if (kind === 'json') return jsonOf(value);
  if (Array.isArray(value)) return value.map((element) => canonicalValue(kind, element, spelling));
  if (typeof value === 'boolean') return value ? '1' : '0';
  if (typeof value !== 'string') return value;
  if (kind === 'number') return withoutZeros(value);
  // Without a schema, such a number is base64, whatever `decimal.handling.mode` says.
  if (kind === 'unsigned' && spelling?.hasNumericTimes)
    return String(BigInt(`0x${Buffer.from(value, 'base64').toString('hex')}`));
  if (kind === 'bytes')
    return spelling === null
      ? value.slice(2).toLowerCase()
      : Buffer.from(value, spelling.bytes).toString('hex');
  if (!['date', 'time', 'timestamp'].includes(kind)) return value;
  const time = spelling?.hasNumericTimes && /^-?\d+$/.test(value) ? timeOf(kind, BigInt(value)) : value;
  return withoutZeros(time.replace(' ', 'T').replace(/Z$|\+00:00$/, ''));
}

/**
 * The first word of a column's name is its kind. The fields that Debezium's transform adds are left out.
 *
 * @param spelling  null for the rows of the database.
 */
export function canonicalRows(rows: readonly Row[], spelling: Spelling | null): string[] {
  const canonical = (row: Row) =>
    Object.keys(row)
      .filter((name) => !['__op', '__table', '__deleted'].includes(name))
      .sort()
      .map((name) => [name, canonicalValue(name.split('_')[0]!, row[name], spelling)]);
  return rows.map((row) => JSON.stringify(Object.fromEntries(canonical(row)))).sort();
}

export interface TableCase {
  readonly topic: string;
  readonly selected: readonly Row[];
  readonly spelling: Spelling;
  /** Whether the records hold enough for the rows to equal the table. */
  readonly isEqual: boolean;
  /** A pattern that one of the warnings must match. */
  readonly warning?: string;
  /** A pattern for further warnings that equal rows may have. */
  readonly allowed?: string;
}

/** The cases of `npm run compat -- cdc-rows --record` with their records, as JSON. */
export const RECORDING = 'tests/src/client/cdc/testdata/debezium.json.gz';

/** Returns whether the rows equal the table. @throws if they or their warnings are not what the case expects. */
export function checkTable(
  expected: TableCase,
  rows: readonly string[],
  warnings: readonly string[],
): boolean {
  const { allowed, isEqual, selected, spelling, warning } = expected;
  const [shown, table] = [canonicalRows(rows.map(parseRow), spelling), canonicalRows(selected, null)];
  if (warning !== undefined) assert.match(warnings.join('\n'), new RegExp(warning));
  if (isEqual) {
    assert.equal(shown.join('\n').replaceAll(',"', ',\n"'), table.join('\n').replaceAll(',"', ',\n"'));
    assert.equal(
      warnings
        .filter((text) => ![warning, allowed].some((pattern) => pattern && text.match(pattern)))
        .join('\n'),
      '',
    );
  }
  return shown.join() === table.join();
}
