/** The columns of a list of records, for each way to look at them. */
import type { RecordRow } from '../../server/api';
import { bytes, isoTime, oneLine, timestamp } from '../core/format';
import { membersOf } from '../core/json';
import { InlineJson } from '../ui/code';
import { Badge } from '../ui/controls';
import type { Column } from '../ui/table';
import { InlineChange, InlinePayload, isJson, Operation } from './payload';
import { unwrapped } from './unwrapped';

/** `fields` gives JSON fields and headers their own columns; `changes` reads Debezium's events. */
export type View = 'values' | 'fields' | 'changes';

/** The columns are chosen from this many rows. */
const SAMPLE_ROWS = 100;
const FIELDS_MAX = 16;
const VISIBLE_LENGTH = 100;
const CHARACTER_WIDTH = 7.3;

const KINDS = {
  open: ['warning', 'open transaction'],
  aborted: ['bad', 'aborted'],
  commit: ['plain', 'commit marker'],
  abort: ['plain', 'abort marker'],
} as const;

export const isMarker = ({ kind }: RecordRow): boolean => kind === 'commit' || kind === 'abort';

export const Kind = ({ row: { kind } }: { row: RecordRow }) =>
  kind === 'record' ? null : <Badge tone={KINDS[kind][0]}>{KINDS[kind][1]}</Badge>;

/** The beginning of a text may end within a value, so the broker sends the members of a long one. */
function fieldsOf({ value }: RecordRow): ReadonlyMap<string, string> {
  if (value === null || !isJson(value)) return new Map();
  return value.isTruncated ? new Map(value.members) : membersOf(value.text);
}

/** A width for texts of these lengths, in steps so that live records seldom change it. */
export function widthFor(lengths: readonly number[], min: number, max: number): number {
  const width = Math.max(0, ...lengths) * CHARACTER_WIDTH + 22;
  return Math.max(min, Math.min(max, Math.ceil(width / 16) * 16));
}

function fieldColumns(sample: readonly RecordRow[]): Column<RecordRow>[] {
  const cache = new WeakMap<RecordRow, ReadonlyMap<string, string>>();
  const fields = (row: RecordRow) => cache.get(row) ?? cache.set(row, fieldsOf(row)).get(row)!;
  const header = (row: RecordRow, name: string) => row.headers.findLast((each) => each.name === name)?.value;
  const names = (of: (row: RecordRow) => Iterable<string>) =>
    [...new Set(sample.flatMap((row) => [...of(row)]))].slice(0, FIELDS_MAX);
  const shown = names((row) => fields(row).keys());
  const others = (row: RecordRow) =>
    fields(row).size === 0 ? (
      valueCell(row)
    ) : (
      <>
        <Kind row={row} />{' '}
        {[...fields(row).keys()].some((name) => !shown.includes(name)) && (
          <span class="absent">more fields</span>
        )}
      </>
    );
  // Of a long value, only the first members are known.
  const unknown = (row: RecordRow): string =>
    row.value?.isTruncated && fields(row).size > FIELDS_MAX ? '…' : '';
  return [
    ...shown.map((name) => ({
      title: name || '""',
      width: widthFor([name.length, ...sample.map((row) => fields(row).get(name)?.length ?? 0)], 64, 300),
      cell: (row: RecordRow) => <InlineJson text={fields(row).get(name) ?? unknown(row)} />,
    })),
    ...names((row) => row.headers.map(({ name }) => name)).map((name) => ({
      title: `header.${name}`,
      width: widthFor(
        [name.length + 7, ...sample.map((row) => header(row, name)?.text.length ?? 0)],
        64,
        240,
      ),
      cell: (row: RecordRow) => {
        const value = header(row, name);
        return value !== undefined && <InlinePayload payload={value} />;
      },
    })),
    { title: 'Other value', cell: others },
  ];
}

/** A value whose match lies beyond what its cell can show begins near that match. */
function Value({ row: { match, value } }: { row: RecordRow }) {
  if (match?.place !== 'value' || value?.text.slice(0, VISIBLE_LENGTH).includes(match.text))
    return <InlinePayload payload={value} />;
  return (
    <code>
      {oneLine(match.before)}
      <mark>{oneLine(match.text)}</mark>
      {oneLine(match.after)}
    </code>
  );
}

const valueCell = (row: RecordRow) => (
  <>
    <Kind row={row} /> {!isMarker(row) && <Value row={row} />}
  </>
);

function changeColumns(sample: readonly RecordRow[]): Column<RecordRow>[] {
  const width = (name: 'table' | 'key') =>
    widthFor(
      sample.map(({ change }) => change?.[name].length ?? 0),
      80,
      name === 'key' ? 288 : 200,
    );
  return [
    {
      title: 'Operation',
      width: 96,
      cell: ({ change, value }) =>
        change ? <Operation change={change} /> : value === null && <Badge>tombstone</Badge>,
    },
    {
      title: 'Table',
      width: width('table'),
      isOptional: true,
      cell: ({ change }) => <code>{change?.table}</code>,
    },
    {
      title: 'Key',
      width: width('key'),
      cell: ({ change, key }) => (change ? <code>{change.key}</code> : <InlinePayload payload={key} />),
    },
    {
      title: 'Changed fields',
      cell: (row) =>
        row.change ? (
          <>
            <Kind row={row} /> <InlineChange change={row.change} />
          </>
        ) : (
          valueCell(row)
        ),
    },
  ];
}

export const hasChanges = (rows: readonly RecordRow[]): boolean =>
  rows.slice(0, SAMPLE_ROWS).some(({ change }) => change !== undefined);

export function recordColumns(
  rows: readonly RecordRow[],
  view: View,
  showsTopic: boolean,
  nowMs: number,
): Column<RecordRow>[] {
  const cache = new WeakMap<RecordRow, RecordRow>();
  const shown = (row: RecordRow) => cache.get(row) ?? cache.set(row, unwrapped(row)).get(row)!;
  return columnsFor(rows, view, showsTopic, nowMs).map((column) => ({
    ...column,
    cell: (row) => column.cell(shown(row)),
  }));
}

function columnsFor(
  rows: readonly RecordRow[],
  view: View,
  showsTopic: boolean,
  nowMs: number,
): Column<RecordRow>[] {
  const sample = rows.slice(0, SAMPLE_ROWS).map(unwrapped);
  const width = (text: (row: RecordRow) => string, min: number, max: number) =>
    widthFor(
      sample.map((row) => text(row).length),
      min,
      max,
    );
  const time = ({ timestampMs }: RecordRow) => timestamp(timestampMs, nowMs);
  const position: Column<RecordRow>[] = [
    {
      title: 'Time',
      width: rows.some((row) => time(row).length > 12) ? 168 : 116,
      cell: (row) => <time title={isoTime(row.timestampMs)}>{time(row)}</time>,
    },
    ...(showsTopic
      ? [
          {
            title: 'Topic',
            width: width((row) => row.topic, 80, 480),
            isShrinkable: view !== 'fields',
            cell: (row: RecordRow) => row.topic,
          },
        ]
      : []),
    {
      title: 'Partition',
      width: 72,
      isNumber: true,
      isOptional: view !== 'fields',
      cell: (row) => row.partition,
    },
    {
      title: 'Offset',
      width: width((row) => `${row.offset} `, 64, 160),
      isNumber: true,
      cell: (row) => row.offset,
    },
  ];
  if (view === 'changes') return [...position, ...changeColumns(sample)];
  const key: Column<RecordRow> = {
    title: 'Key',
    width: width(
      (row) => (row.key?.format === 'binary' ? `${row.key.text}0x 1234567` : (row.key?.text ?? '')),
      72,
      288,
    ),
    isShrinkable: view !== 'fields',
    cell: (row) => !isMarker(row) && <InlinePayload payload={row.key} />,
  };
  if (view === 'fields') return [...position, key, ...fieldColumns(sample)];
  return [
    ...position,
    key,
    { title: 'Value', cell: valueCell },
    {
      title: 'Size',
      width: 88,
      isNumber: true,
      isOptional: true,
      cell: (row) => <span class="muted">{bytes(row.value?.sizeBytes ?? null)}</span>,
    },
  ];
}
