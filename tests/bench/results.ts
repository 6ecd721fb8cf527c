/** The stored results of `npm run bench`, and the tables made from them. */
import { cpus, totalmem } from 'node:os';
import { figure } from './figure';
import { type Row, type Scenario, scenarios } from './scenarios';
import { type Figures, medianOf, ratioOf } from './turns';

export const OURS = 'Pyralog';
export const CACHING = 'with write.caching';
export const DISK = 'bare disk';

export interface Measured {
  /** Date and time of the end. */
  readonly at: string;
  readonly rounds: number;
  readonly seconds: number;
  /** By side: one entry for each round. */
  readonly sides: Readonly<Record<string, readonly Figures[]>>;
}

export interface Results {
  readonly machine: string;
  /** Name of the side that this broker is compared with. */
  readonly rival: string | null;
  /** By name of the scenario. */
  readonly measured: Readonly<Record<string, Measured>>;
}

export function thisMachine(): string {
  const memoryGb = Math.round(totalmem() / 1e9);
  return `${cpus().length} cores (${cpus()[0]?.model.trim() ?? 'unknown'}), ${memoryGb} GB, Node ${process.version}`;
}

/** Without figures that no table shows, and without insignificant digits. */
export function keptFigures(scenario: Scenario, figures: Figures): Figures {
  const kept = ['p50_ms', 'p99_ms', 'p99.9_ms', 'cpu_s_per_gb', 'peak_rss_mb', 'mb_s', 'send_lag_p99_ms'];
  const names = new Set([...scenario.rows.map((row) => row.figure), ...kept, 'stolen_percent']);
  return Object.fromEntries(
    Object.entries(figures)
      .filter(([name]) => names.has(name))
      .map(([name, value]) => [name, Number(value.toPrecision(4))]),
  );
}

export interface Comparison {
  readonly row: Row;
  readonly measured: Measured;
  /** Ratio of this broker to the rival. */
  readonly ratio: number | undefined;
}

/** All measured rows, in the order of the scenarios. */
export function comparisonsOf({ rival, measured }: Results): readonly Comparison[] {
  return scenarios.flatMap(({ name, rows }) => {
    const found = measured[name];
    if (found === undefined) return [];
    const theirs = rival === null ? undefined : found.sides[rival];
    return rows.map((row) => ({
      row,
      measured: found,
      ratio: ratioOf(found.sides[OURS], theirs, row.figure),
    }));
  });
}

export function isMet({ target, isLessBetter }: Row, ratio: number): boolean {
  return isLessBetter ? ratio <= target : ratio >= target;
}

const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
const times = (ratio: number | undefined): string => (ratio === undefined ? '–' : `${ratio.toFixed(2)} ×`);

const medianCell = ({ row, measured }: Comparison, side: string): string => {
  const value = medianOf(measured.sides[side], row.figure);
  return value === undefined ? '–' : `${figure(value)} ${row.unit}`;
};

/** The rows for README.md. */
export function renderHeadlines(results: Results): string {
  const { rival } = results;
  const rows = comparisonsOf(results)
    .filter(({ row }) => row.isHeadline)
    .map((one) => [
      one.row.what,
      medianCell(one, OURS),
      ...(rival === null ? [] : [medianCell(one, rival), times(one.ratio)]),
    ]);
  const head = ['what', OURS, ...(rival === null ? [] : [rival, 'ratio'])];
  return [line(head), line(head.map((name) => (name === 'what' ? '---' : '--:'))), ...rows.map(line)].join(
    '\n',
  );
}

/** All rows, with latency, processor time and memory. */
export function renderTable(results: Results): string {
  const { rival } = results;
  const chosen = comparisonsOf(results);
  const hasCaching = chosen.some(({ measured }) => CACHING in measured.sides);
  const against = rival === null ? [] : [rival, 'ratio', 'target', ''];
  const caching = hasCaching ? ['with `write.caching`'] : [];
  const hasDisk = chosen.some(({ measured }) => DISK in measured.sides);
  const taken = ['p50, p99 in ms', 'CPU s/GB', 'peak MB'];
  const head = ['what', OURS, ...caching, ...against, ...(hasDisk ? ['disk alone'] : []), ...taken];
  const rows = chosen.map((comparison) => {
    const { row, measured, ratio } = comparison;
    const shownOf = (side: string): string => medianCell(comparison, side);
    const verdict = ratio === undefined ? '' : isMet(row, ratio) ? 'met' : 'missed';
    const target = `${row.isLessBetter ? '≤' : '≥'} ${row.target} ×`;
    return line([
      row.what,
      shownOf(OURS),
      ...(hasCaching ? [cachingCell(comparison, rival, shownOf(CACHING))] : []),
      ...(rival === null ? [] : [shownOf(rival), times(ratio), target, verdict]),
      ...(hasDisk ? [diskCell(comparison, shownOf(DISK))] : []),
      ...takenCells(measured, rival),
    ]);
  });
  return [line(head), line(head.map((name) => (name === 'ratio' ? '--:' : '---'))), ...rows].join('\n');
}

/** Includes the ratio to the rival, or to the rival's synced figure if there is one. */
function cachingCell({ row, measured: { sides } }: Comparison, rival: string | null, shown: string): string {
  const ratio = rival === null ? undefined : ratioOf(sides[CACHING], sides[rival], row.figure);
  return ratio === undefined ? shown : `${shown}, ${times(ratio)}`;
}

/** Includes the ratio of this broker to the disk. */
function diskCell({ row, measured: { sides } }: Comparison, shown: string): string {
  const ratio = ratioOf(sides[OURS], sides[DISK], row.figure);
  return ratio === undefined ? shown : `${shown}, ${times(ratio)}`;
}

/** Latency, processor time and memory of this broker, and the rival's after a slash. */
function takenCells({ sides }: Measured, rival: string | null): readonly string[] {
  const both = (names: readonly string[]): string => {
    const of = (side: string): string => {
      const values = names.map((name) => medianOf(sides[side], name));
      return values.some((value) => value === undefined)
        ? '–'
        : values.map((value) => figure(value!)).join(', ');
    };
    const cells = rival === null ? [of(OURS)] : [of(OURS), of(rival)];
    return cells.every((cell) => cell === '–') ? '' : cells.join(' / ');
  };
  return [both(['p50_ms', 'p99_ms']), both(['cpu_s_per_gb']), both(['peak_rss_mb'])];
}

/** Describes the machine of the measurement. */
export function renderNotes(results: Results): string {
  const all = scenarios.flatMap(({ name }) => results.measured[name] ?? []);
  const dates = [...new Set(all.map(({ at }) => at.slice(0, 10)))].sort();
  const sizes = [...new Set(all.map(({ rounds, seconds }) => `${rounds} × ${seconds} s`))];
  const notes = `Measured on ${dates.join(', ')}: ${results.machine}; medians of ${sizes.join(', ')}.`;
  return [notes, ...stolenNotes(results)].join(' ');
}

/** Less than this hardly shows in a p99. */
const STOLEN_PERCENT_MIN = 3;

/** Names the scenarios in which the host stopped the machine, if there are any. */
function stolenNotes({ measured, rival }: Results): readonly string[] {
  const sides = rival === null ? [OURS] : [OURS, rival];
  const stopped = scenarios.flatMap(({ name }) => {
    const percents = sides.map((side) => medianOf(measured[name]?.sides[side], 'stolen_percent') ?? 0);
    if (Math.max(...percents) < STOLEN_PERCENT_MIN) return [];
    return [`\`${name}\` ${percents.map(Math.round).join(' / ')} %`];
  });
  if (stopped.length === 0) return [];
  return [`Processor time that the host withheld (${sides.join(' / ')}): ${stopped.join(', ')}.`];
}

/** For the terminal: one scenario, with a line for each side. */
export function renderMeasured({ name, rows }: Scenario, { sides }: Measured, rival: string | null): string {
  const lines = Object.entries(sides).map(([side, rounds]) => {
    const cell = (figureName: string, unit: string): string[] => {
      const value = medianOf(rounds, figureName);
      return value === undefined ? [] : [`${figure(value)} ${unit}`];
    };
    const percentiles = ['p50_ms', 'p99_ms', 'p99.9_ms'];
    const cells = [
      ...rows.filter((row) => !percentiles.includes(row.figure)).flatMap((row) => cell(row.figure, row.unit)),
      ...percentiles.flatMap((name) => cell(name, `ms ${name.replace('_ms', '')}`)),
      ...cell('cpu_s_per_gb', 'CPU s/GB'),
      ...cell('peak_rss_mb', 'MB peak'),
      ...cell('stolen_percent', '% stolen'),
    ];
    return `  ${side.padEnd(20)}${cells.join('  ')}`;
  });
  const ratios = rows.flatMap((row) => {
    const ratio = rival === null ? undefined : ratioOf(sides[OURS], sides[rival], row.figure);
    return ratio === undefined ? [] : [times(ratio)];
  });
  return [
    name,
    ...lines,
    ...(ratios.length === 0 ? [] : [`  ${'ratio'.padEnd(20)}${ratios.join('  ')}`]),
  ].join('\n');
}
