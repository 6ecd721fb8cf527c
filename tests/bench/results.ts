/** The results of one run of `npm run bench`, and the tables made from them. */
import { spawnSync } from 'node:child_process';
import { cpus, totalmem } from 'node:os';
import { figure } from './figure';
import { type Row, type Scenario, type Section, scenarios, sections } from './scenarios';
import { type Figures, medianOf, ratioOf } from './turns';

export const OURS = 'Pyralog';
export const CACHING = 'with write.caching';
export const SYNCED = 'Kafka with fsync';
export const FLOOR = 'Node floor';
export const DISK = 'bare disk';

export interface Measured {
  readonly rounds: number;
  readonly seconds: number;
  /** By side: one entry for each round. */
  readonly sides: Readonly<Record<string, readonly Figures[]>>;
}

interface Run {
  readonly date: string;
  /** The commit that was checked out; absent outside a git repository. */
  readonly commit?: string;
  readonly machine: string;
}

export interface Results extends Run {
  /** The runs that have replaced some scenarios since, with the names of these. */
  readonly laterRuns?: readonly (Run & { readonly names: readonly string[] })[];
  /** Name of the side that this broker is compared with. */
  readonly baseline: string | null;
  /** By name of the scenario. */
  readonly measured: Readonly<Record<string, Measured>>;
}

/** Adds the scenarios of `later`, or replaces them. */
export function withLaterRun(results: Results, later: Results): Results {
  const { baseline: _, measured, ...run } = later;
  const all = { ...results.measured, ...measured };
  const earlierRuns = (results.laterRuns ?? [])
    .map((earlier) => ({ ...earlier, names: earlier.names.filter((name) => !(name in measured)) }))
    .filter(({ names }) => names.length > 0);
  return {
    ...results,
    laterRuns: [...earlierRuns, { ...run, names: Object.keys(measured) }],
    measured: Object.fromEntries(scenarios.flatMap(({ name }) => (name in all ? [[name, all[name]!]] : []))),
  };
}

export function checkedOut(): Pick<Results, 'commit'> {
  const { status, stdout } = spawnSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' });
  return status === 0 ? { commit: stdout.trim() } : {};
}

export function thisMachine(nodeVersion = process.version): string {
  const memoryGb = Math.round(totalmem() / 1e9);
  return `${cpus().length} cores (${cpus()[0]?.model.trim() ?? 'unknown'}), ${memoryGb} GB, Node ${nodeVersion}`;
}

/** Without figures that no table shows, and without insignificant digits. */
export function keptFigures(scenario: Scenario, figures: Figures): Figures {
  const kept = ['p50_ms', 'p99_ms', 'p99.9_ms', 'cpu_s_per_gb', 'peak_rss_mb', 'mb_s', 'send_lag_p99_ms'];
  const names = new Set([
    ...scenario.rows.map((row) => row.figure),
    ...kept,
    'client_cpu_s_per_gb',
    'stolen_percent',
    ...(scenario.setup === 'three' ? ['e2e_p99_ms', 'idle_percent'] : []),
  ]);
  return Object.fromEntries(
    Object.entries(figures)
      .filter(([name]) => names.has(name))
      .map(([name, value]) => [name, Number(value.toPrecision(4))]),
  );
}

export interface Comparison {
  readonly row: Row;
  readonly section: Section;
  readonly measured: Measured;
  /** Ratio of this broker to the rival. */
  readonly ratio: number | undefined;
}

/** All measured rows, in the order of the scenarios. */
export function comparisonsOf(results: Results): readonly Comparison[] {
  const { baseline, measured } = results;
  return scenarios.flatMap(({ name, rows, section }) => {
    const found = measured[name];
    if (found === undefined) return [];
    const theirs = baseline === null ? undefined : found.sides[baseline];
    return rows.flatMap((row) => {
      const own = measuredFor(row, found, baseline);
      return own === null
        ? []
        : { row, section, measured: own, ratio: ratioOf(own.sides[OURS], theirs, row.figure) };
    });
  });
}

/** null: the row is about a side that was not measured. */
function measuredFor({ isCaching }: Row, measured: Measured, baseline: string | null): Measured | null {
  if (!isCaching) return measured;
  const { sides } = measured;
  if (sides[CACHING] === undefined) return null;
  const theirs = Object.entries(sides).filter(([side]) => side === baseline);
  return { ...measured, sides: { [OURS]: sides[CACHING], ...Object.fromEntries(theirs) } };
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

interface Column {
  readonly title: string;
  readonly isText?: true;
  cell(comparison: Comparison): string;
}

function table(columns: readonly Column[], rows: readonly Comparison[]): string {
  return [
    line(columns.map(({ title }) => title)),
    line(columns.map(({ isText }) => (isText ? '---' : '--:'))),
    ...rows.map((row) => line(columns.map(({ cell }) => cell(row)))),
  ].join('\n');
}

const NAME: Column = {
  title: 'measurement',
  isText: true,
  cell: ({ row }) => row.what,
};
const BETTER: Column = {
  title: 'better',
  isText: true,
  cell: ({ row }) => (row.isLessBetter ? 'lower' : 'higher'),
};
const TARGET: Column = {
  title: 'target',
  isText: true,
  cell: ({ row, ratio }) =>
    ratio === undefined
      ? '–'
      : `${row.isLessBetter ? '≤' : '≥'} ${row.target} ×, ${isMet(row, ratio) ? 'met' : 'missed'}`,
};

const sideColumn = (side: string, title = side): Column => ({ title, cell: (one) => medianCell(one, side) });

const mainColumns = (baseline: string | null): readonly Column[] => [
  NAME,
  BETTER,
  sideColumn(OURS),
  ...(baseline === null
    ? []
    : [sideColumn(baseline), { title: 'ratio', cell: (one: Comparison) => times(one.ratio) }]),
];

const ratioColumn = (title: string, ours: string, theirs: string): Column => ({
  title,
  cell: ({ measured: { sides }, row }) => times(ratioOf(sides[ours], sides[theirs], row.figure)),
});

const TO_SYNCED = ratioColumn('ratio if Kafka fsyncs too', OURS, SYNCED);
const TO_FLOOR = ratioColumn('Pyralog ÷ Node floor', OURS, FLOOR);

const unsyncedColumn = ({ baseline }: Results): Column =>
  ratioColumn('ratio if neither fsyncs first', CACHING, baseline ?? '');

/** The sentences on the first screen of README.md. */
export function renderFootprint(results: Results): string {
  const all = comparisonsOf(results);
  const cell = (name: string, side: string): string =>
    medianCell(all.find(({ row }) => row.figure === name)!, side);
  const baseline = results.baseline!;
  const [node] = /(?<=Node v)\d+/.exec(results.machine)!;
  return [
    `**It starts in ${cell('ready_ms', OURS)} and idles in ${cell('rss_mb', OURS)} of memory.**`,
    `On the same machine, ${baseline} needs ${cell('ready_ms', baseline)} and ${cell('rss_mb', baseline)}.`,
    `Pyralog ran on Node ${node}, with the code cache that an earlier start had written.`,
  ].join(' ');
}

/** How many times faster this broker is than the other side; below 1 if it is slower. */
function leadOver(side: string, { measured: { sides }, row }: Comparison): number | undefined {
  const ratio = ratioOf(sides[OURS], sides[side], row.figure);
  return ratio !== undefined && row.isLessBetter ? 1 / ratio : ratio;
}

/** Ratios of throughput differ by about this factor between runs. */
const NOISE_FACTOR = 1.5;

const FASTER: Column = {
  title: 'faster',
  isText: true,
  cell(comparison) {
    const lead = leadOver(SYNCED, comparison)!;
    const factor = Math.max(lead, 1 / lead);
    return factor < NOISE_FACTOR ? 'about equal' : `${lead > 1 ? OURS : 'Kafka'}, by ${factor.toFixed(1)} ×`;
  },
};

/**
 * For README.md: the throughput at equal durability, in the rows that are marked for it and in the worst one, and the largest
 * lead of Kafka's defaults.
 */
export function renderHeadlines(results: Results): string {
  const baseline = results.baseline!;
  const comparedWith = (side: string): Comparison[] =>
    comparisonsOf(results).filter((one) => !one.row.isLessBetter && leadOver(side, one) !== undefined);
  const worstOf = (all: readonly Comparison[], side: string): Comparison =>
    all.reduce((worst, one) => (leadOver(side, one)! < leadOver(side, worst)! ? one : worst));
  const synced = comparedWith(SYNCED);
  const rows = new Set([...synced.filter(({ row }) => row.isHeadline), worstOf(synced, SYNCED)]);
  const worst = worstOf(comparedWith(baseline), baseline);
  const factor = (1 / leadOver(baseline, worst)!).toFixed(1);
  return [
    table([NAME, sideColumn(OURS), sideColumn(SYNCED, `${baseline} with fsync`), FASTER], [...rows]),
    `With its defaults Kafka does not fsync, and then has up to ${factor} times Pyralog's throughput (${worst.row.what}).`,
  ].join('\n\n');
}

/** The figures of docs/reference/performance.md. */
export function renderPublished(results: Results): string {
  const columns = [...mainColumns(results.baseline), TO_SYNCED, unsyncedColumn(results), TO_FLOOR];
  return [
    '![Chart of the ratios in the table below](performance.svg)',
    table(columns, comparisonsOf(results)),
    renderOrigin(results),
    ...overloadNotes(results),
  ].join('\n\n');
}

const sidesOf = (baseline: string | null): readonly string[] =>
  baseline === null ? [OURS] : [OURS, baseline];

function costCell({ sides }: Measured, baseline: string | null, name: string): string {
  const values = sidesOf(baseline).map((side) => medianOf(sides[side], name));
  if (values.every((value) => value === undefined)) return '–';
  return values.map((value) => (value === undefined ? '–' : figure(value))).join(' / ');
}

/** For the terminal: a table for each section, and one of latency, CPU time and memory. */
export function renderTables(results: Results): string {
  const { baseline } = results;
  const all = comparisonsOf(results);
  const tables = sections.flatMap((section) => {
    const rows = all.filter((one) => one.section === section);
    if (rows.length === 0) return [];
    const has = (side: string): boolean => rows.some(({ measured }) => side in measured.sides);
    const columns = [
      ...mainColumns(baseline),
      ...(baseline === null ? [] : [TARGET]),
      ...(has(CACHING) ? [sideColumn(CACHING, 'with `write.caching`')] : []),
      ...(has(SYNCED) ? [sideColumn(SYNCED)] : []),
      ...(has(FLOOR) ? [sideColumn(FLOOR)] : []),
      ...(has(DISK) ? [sideColumn(DISK, 'disk alone')] : []),
    ];
    return [`### ${section}`, table(columns, rows)];
  });
  return [...likeTable(all, baseline), ...tables, ...costTable(all, baseline)].join('\n\n');
}

/** For the terminal: all rows against another build, which has taken its turns beside the baseline. */
export function renderAgainst(results: Results, build: string): string {
  const all = comparisonsOf({ ...results, baseline: build }).filter(({ row }) => !row.isCaching);
  return [`### Against ${build}`, table(mainColumns(build), all), ...costTable(all, build)].join('\n\n');
}

const likeColumns = (baseline: string): readonly Column[] => [
  NAME,
  ratioColumn('both with fsync', OURS, SYNCED),
  ratioColumn('both without', CACHING, baseline),
  ratioColumn('defaults: only Pyralog fsyncs', OURS, baseline),
];

/** The ratios at equal durability, of the rows that have all four sides. */
function likeTable(all: readonly Comparison[], baseline: string | null): readonly string[] {
  const rows = all.filter(({ measured }) => SYNCED in measured.sides && CACHING in measured.sides);
  if (rows.length === 0 || baseline === null) return [];
  const columns = [...likeColumns(baseline), TO_FLOOR];
  return [
    '### Like for like',
    `Pyralog's throughput divided by that of ${baseline}. The tables below have the figures.`,
    table(columns, rows),
  ];
}

const COSTS = [
  ['p50_ms', 'p50, ms'],
  ['p99_ms', 'p99, ms'],
  ['cpu_s_per_gb', 'CPU s per GB'],
  ['peak_rss_mb', 'peak memory, MB'],
] as const;

/** One row for each scenario that recorded any of these figures. */
function costTable(all: readonly Comparison[], baseline: string | null): readonly string[] {
  const sides = sidesOf(baseline);
  const rows = all.filter(
    ({ measured, row }, at) =>
      !row.isCaching &&
      measured !== all[at - 1]?.measured &&
      COSTS.some(([name]) => medianOf(measured.sides[OURS], name) !== undefined),
  );
  if (rows.length === 0) return [];
  const columns = COSTS.map(([name, title]) => ({
    title,
    cell: ({ measured }: Comparison) => costCell(measured, baseline, name),
  }));
  return [
    '### Latency, CPU time and memory',
    `Each cell is ${sides.join(' / ')} in the same runs. Lower is better.`,
    table([NAME, ...columns], rows),
  ];
}

/** Says when, at which commit and on which machine the figures were measured. */
function renderOrigin(results: Results): string {
  const all = scenarios.flatMap(({ name }) => results.measured[name] ?? []);
  const rounds = Math.max(...all.map((one) => one.rounds));
  const later = (results.laterRuns ?? []).map(
    (run) => ` A run ${origin(run)}, has the scenarios ${run.names.map((name) => `\`${name}\``).join(', ')}.`,
  );
  return `Measured ${origin(results)}, in up to ${rounds} rounds.${later.join('')}`;
}

/** For the terminal: also the machine's noise, which the manual leaves to performance.json. */
export const renderNotes = (results: Results): string =>
  [renderOrigin(results), ...idleNotes(results), ...overloadNotes(results), ...stolenNotes(results)].join(
    '\n\n',
  );

export const origin = ({ commit, date, machine }: Run): string =>
  `on ${date}${commit === undefined ? '' : ` at commit ${commit}`}, on ${machine}`;

/** Only the scenarios of three brokers keep the idle share. */
function idleNotes({ measured }: Results): readonly string[] {
  const lines = scenarios.flatMap(({ name, rows }) => {
    const sides = Object.entries(measured[name]?.sides ?? {}).flatMap(([side, rounds]) => {
      const percent = medianOf(rounds, 'idle_percent');
      return percent === undefined ? [] : [`${Math.round(percent)}% for "${side}"`];
    });
    return sides.length === 0 ? [] : [`- ${rows.at(-1)!.what}: ${sides.join(', ')}`];
  });
  return lines.length === 0 ? [] : ["This share of the machine's CPU time was idle:", lines.join('\n')];
}

/** The clients connect within the measured time, so even a broker that keeps up takes a little less. */
const TAKEN_SHARE_MIN = 0.8;

/** Names the sides that did not keep up with an offered load, and were therefore measured under less. */
function overloadNotes({ measured }: Results): readonly string[] {
  return scenarios.flatMap(({ name, offeredMbS = 0, rows }) =>
    Object.entries(measured[name]?.sides ?? {}).flatMap(([side, rounds]) => {
      const takenMbS = medianOf(rounds, 'mb_s') ?? offeredMbS;
      if (takenMbS >= TAKEN_SHARE_MIN * offeredMbS) return [];
      return `"${side}" took only ${figure(takenMbS)} MB/s in the row "${rows[0]!.what}".`;
    }),
  );
}

/** Less than this hardly shows in a p99. */
const STOLEN_PERCENT_MIN = 3;

/** Names the scenarios in which the host stopped the machine, if there are any. */
function stolenNotes({ measured }: Results): readonly string[] {
  const stopped = scenarios.flatMap(({ name, rows }) => {
    const sides = Object.entries(measured[name]?.sides ?? {}).flatMap(([side, rounds]) => {
      const percent = medianOf(rounds, 'stolen_percent') ?? 0;
      return side === DISK || percent < STOLEN_PERCENT_MIN ? [] : [`${Math.round(percent)}% for "${side}"`];
    });
    return sides.length === 0 ? [] : [`- ${rows[0]!.what}: ${sides.join(', ')}`];
  });
  if (stopped.length === 0) return [];
  return [
    'These rows may be distorted, because the host of the virtual machine withheld a share of the CPU time:',
    stopped.join('\n'),
  ];
}

/** For the terminal: one scenario, with a line for each side. */
export function renderMeasured(
  { name, offeredMbS, rows }: Scenario,
  { sides }: Measured,
  baseline: string | null,
): string {
  const lines = Object.entries(sides).map(([side, rounds]) => {
    const cell = (figureName: string, unit: string): string[] => {
      const value = medianOf(rounds, figureName);
      return value === undefined ? [] : [`${figure(value)} ${unit}`];
    };
    const percentiles = ['p50_ms', 'p99_ms', 'p99.9_ms'];
    const cells = [
      ...rows.filter((row) => !percentiles.includes(row.figure)).flatMap((row) => cell(row.figure, row.unit)),
      ...percentiles.flatMap((name) => cell(name, `ms ${name.replace('_ms', '')}`)),
      ...cell('e2e_p99_ms', 'ms p99 until read'),
      ...(offeredMbS === undefined ? [] : cell('mb_s', 'MB/s')),
      ...cell('cpu_s_per_gb', 'CPU s/GB'),
      ...cell('client_cpu_s_per_gb', 'in clients'),
      ...cell('peak_rss_mb', 'MB peak'),
      ...cell('idle_percent', '% idle'),
      ...cell('stolen_percent', '% stolen'),
    ];
    return `  ${side.padEnd(19)} ${cells.join('  ')}`;
  });
  const ratios = rows.flatMap((row) => {
    const ratio =
      baseline === null || row.isCaching ? undefined : ratioOf(sides[OURS], sides[baseline], row.figure);
    return ratio === undefined ? [] : [times(ratio)];
  });
  return [
    name,
    ...lines,
    ...(ratios.length === 0 ? [] : [`  ${'ratio'.padEnd(20)}${ratios.join('  ')}`]),
  ].join('\n');
}
