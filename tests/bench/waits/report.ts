/** Prints the times of the benchmark, and checks its targets. */
import type { ScenarioName } from './scenarios';

export interface Row {
  readonly client: string;
  readonly scenario: ScenarioName;
  /** By broker, one for each round. */
  readonly seconds: Record<string, readonly number[]>;
}

/** A case may be this much slower than on another broker. A new group's initial delay is a part of it. */
const NOISE_SECONDS = 0.3;

const is =
  (client: string, scenario: ScenarioName) =>
  (row: Row): boolean =>
    row.client === client && row.scenario === scenario;

/** With the largest share of Kafka's time that they may take. */
const TARGETS: readonly (readonly [string, (row: Row) => boolean, number])[] = [
  ['all cases', () => true, 1 / 3],
  ['without kafka-go', ({ client }) => client !== 'kafka-go', 1],
  ['a round trip of KafkaJS', is('kafkajs', 'round trip'), 1 / 10],
  ["a rebalance of Java's consumer protocol", is('java-consumer', 'rebalance'), 1 / 5],
  ['a share consumer', is('java-consumer', 'share'), 1 / 5],
  ['Streams with its own protocol', is('java-consumer', 'streams'), 1 / 5],
];

const median = ({ seconds }: Row, broker: string): number =>
  seconds[broker]!.toSorted((left, right) => left - right)[(seconds[broker]!.length - 1) >> 1]!;

const sum = (rows: readonly Row[], broker: string): number =>
  rows.reduce((total, row) => total + median(row, broker), 0);

const text = (seconds: number): string => (Number.isFinite(seconds) ? seconds.toFixed(2) : 'fails');

const tableRow = (...cells: readonly string[]): string => `| ${cells.join(' | ')} |`;

const completedOnKafka = (rows: readonly Row[]): readonly Row[] =>
  rows.filter((row) => Number.isFinite(median(row, 'Kafka')));

/** The table of the manual: the totals of each client, and then those of the targets. */
export function renderTotals(rows: readonly Row[], brokers: readonly string[]): string {
  const completed = completedOnKafka(rows);
  const groups = [
    ...Map.groupBy(completed, ({ client }) => client),
    ...TARGETS.map(([name, isIncluded]) => [`**${name}**`, completed.filter(isIncluded)] as const),
  ];
  return [
    tableRow('seconds of', 'cases', ...brokers, 'Pyralog ÷ Kafka'),
    tableRow('---', ...Array<string>(brokers.length + 2).fill('--:')),
    ...groups.map(([name, cases]) =>
      tableRow(
        name,
        String(cases.length),
        ...brokers.map((broker) => text(sum(cases, broker))),
        (sum(cases, 'Pyralog') / sum(cases, 'Kafka')).toFixed(2),
      ),
    ),
  ].join('\n');
}

/** Returns whether all targets are met. Totals leave out the cases that fail on Kafka. */
export function report(rows: readonly Row[], brokers: readonly string[]): boolean {
  const print = (...cells: readonly string[]): void => console.log(tableRow(...cells));
  print('client', 'seconds of', ...brokers);
  for (const row of rows) print(row.client, row.scenario, ...brokers.map((name) => text(median(row, name))));
  if (!brokers.includes('Kafka')) return Number.isFinite(sum(rows, 'Pyralog'));
  const misses = rows
    .filter(
      (row) => median(row, 'Pyralog') > Math.min(median(row, 'Kafka'), median(row, 'kfake')) + NOISE_SECONDS,
    )
    .map(({ client, scenario }) => `${client}, ${scenario}, is slower than on Kafka or kfake`);
  const completed = completedOnKafka(rows);
  for (const [name, isIncluded, shareMax] of TARGETS) {
    const cases = completed.filter(isIncluded);
    if (cases.length === 0) continue;
    const share = sum(cases, 'Pyralog') / sum(cases, 'Kafka');
    const totals = brokers.map((broker) => text(sum(cases, broker)));
    print(`${name} (${cases.length})`, `${share.toFixed(2)} of Kafka's`, ...totals);
    if (share > shareMax) misses.push(`${name}: more than ${shareMax.toFixed(2)} of Kafka's time`);
  }
  for (const miss of misses) console.log(`Missed: ${miss}`);
  return misses.length === 0;
}
