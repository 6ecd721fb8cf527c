/**
 * Measures a cluster when brokers fail, return, or are idle:
 *
 *   npm run bench -- cluster [--only failover,coordinators,rest,recovery,growth,drain,pairs]
 *     [--rounds 3] [--seconds 5] [--gigabytes 1] [--kafka] [--write]
 *
 * Exits with 1 when a bound is broken. `--kafka` measures the last three parts with Apache Kafka too. With
 * `--write` each table of docs/reference/performance.md whose parts all ran is replaced.
 */
import { runOk } from '../../../compat-tests/process';
import { commandArgs, runProgram, UsageError, writeBetween } from '../brokers';
import { figure } from '../figure';
import { buildGenerator } from '../generator';
import { nameOfKafka } from '../kafka';
import { drain, growth, pairs } from './changes';
import { ofKafka, ofOurs, type StartCluster } from './changing-clusters';
import { type Bound, coordinators, failover } from './failover';
import { recovery, rest } from './rest';

interface Table {
  /** Its marks in docs/reference/performance.md. */
  readonly mark: string;
  readonly hasBaseline: boolean;
  readonly parts: Readonly<Record<string, (start: StartCluster) => Promise<readonly Bound[]>>>;
}

function isMet({ value, max, min }: Bound): boolean {
  return (max === null || value <= max) && (min === undefined || value >= min);
}

const cell = ({ value, unit }: Bound): string => `${figure(value)} ${unit}`.trim();

/** For the terminal. */
function rowWithBound(bound: Bound): string {
  const { what, unit, max, min } = bound;
  const limit =
    min === undefined ? (max === null ? '' : `≤ ${figure(max)} ${unit}`) : `≥ ${figure(min)} ${unit}`;
  const result = limit === '' ? '' : isMet(bound) ? 'met' : 'missed';
  return `| ${[what, cell(bound), limit, result].join(' | ')} |`;
}

/** @param baseline  The same figure of Kafka, in tables that have it. */
const publishedRow = (bound: Bound, baseline?: Bound): string =>
  `| ${[bound.what, cell(bound), ...(baseline === undefined ? [] : [cell(baseline)])].join(' | ')} |`;

async function main(): Promise<number> {
  const { after, has } = commandArgs();
  const rounds = Number(after('--rounds', '3'));
  const seconds = Number(after('--seconds', '5'));
  const gigabytes = Number(after('--gigabytes', '1'));
  const tables: readonly Table[] = [
    {
      mark: 'cluster',
      hasBaseline: false,
      parts: {
        failover: () => failover(rounds),
        coordinators,
        rest: () => rest(seconds),
        recovery: () => recovery(seconds, gigabytes),
      },
    },
    {
      mark: 'cluster-changes',
      hasBaseline: has('--kafka'),
      parts: {
        pairs: (start) => pairs(start, rounds),
        drain: (start) => drain(start, rounds),
        growth: (start) => growth(start, seconds, gigabytes),
      },
    },
  ];
  const only = after('--only', '').split(',');
  const names = tables.flatMap(({ parts }) => Object.keys(parts));
  const unknown = only.find((word) => !names.some((name) => name.includes(word)));
  if (unknown !== undefined) throw new UsageError(`--only ${unknown} matches none of ${names.join(', ')}`);
  const kafkaName = has('--kafka') ? await nameOfKafka() : '';
  await buildGenerator();
  await runOk('npm', ['run', '--silent', 'build:code'], { timeoutMs: 300_000 });
  const bounds: Bound[] = [];
  for (const { mark, hasBaseline, parts } of tables) {
    const chosen = Object.entries(parts).filter(([name]) => only.some((word) => name.includes(word)));
    const rows: string[] = [];
    for (const [name, measure] of chosen) {
      const found = await measure(ofOurs);
      console.log(`${name}\n${found.map(rowWithBound).join('\n')}`);
      const ofBaseline = hasBaseline ? await measure(ofKafka) : [];
      for (const { what, value, unit } of ofBaseline) console.log(`Kafka: ${what}: ${figure(value)} ${unit}`);
      bounds.push(...found);
      rows.push(...found.map((bound, at) => publishedRow(bound, ofBaseline[at])));
    }
    if (!has('--write') || chosen.length < Object.keys(parts).length) continue;
    const columns = ['Pyralog', ...(hasBaseline ? [kafkaName] : [])];
    const head = [`| measurement | ${columns.join(' | ')} |`, `| --- |${' --: |'.repeat(columns.length)}`];
    writeBetween('docs/reference/performance.md', mark, [...head, ...rows].join('\n'));
  }
  return bounds.every(isMet) ? 0 : 1;
}

runProgram(main);
