/** Compares what a client has read with the payments that were committed. */
import {
  ACCOUNTS,
  CHANGELOG,
  PAYER,
  paymentsOf,
  REPARTITION,
  STREAMS,
  type Table,
  totalsOf,
} from './pipeline';

interface Line {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** The key of a record, or the group of an offset. */
  readonly key: string;
  readonly value: number;
}

function parse(output: string, kind: 'record' | 'offset'): Line[] {
  return output
    .split('\n')
    .filter((line) => line.startsWith(`${kind} `))
    .map((line) => {
      const [, topic = '', partition, offset, key = '', value] = line.split(' ');
      return { topic, partition: Number(partition), offset: Number(offset), key, value: Number(value) };
    });
}

function differences(records: readonly Line[], expected: Table): string[] {
  const table = new Map(records.map(({ key, value }) => [key, value]));
  return [...new Set([...expected.keys(), ...table.keys()])]
    .filter((key) => table.get(key) !== expected.get(key))
    .map((key) => `${key} is ${table.get(key) ?? 'missing'} instead of ${expected.get(key) ?? 'absent'}`);
}

/** No amount occurs twice, so each of these records is from an aborted transaction, or was processed twice. */
function surplus(records: readonly Line[], count: number): string[] {
  const seen = new Set<number>();
  return records.flatMap(({ key, offset, partition, value }) => {
    const isValid =
      value >= 0 && value < count && value % ACCOUNTS === Number.parseInt(key, 10) && !seen.has(value);
    seen.add(value);
    return isValid
      ? []
      : [`${key}=${value} at offset ${offset} of partition ${partition} is aborted or repeated`];
  });
}

/** A sum never falls, unless an aborted record is visible. */
function decreases(records: readonly Line[]): string[] {
  const sums = new Map<string, number>();
  return records.flatMap(({ key, value }) => {
    const before = sums.get(key) ?? 0;
    sums.set(key, value);
    return value >= before ? [] : [`${key} falls from ${before} to ${value}`];
  });
}

function wrongOffsets(offsets: readonly Line[], consumed: readonly Line[], count: number): string[] {
  const stored = offsets.find(({ key }) => key === PAYER)?.offset;
  const problems = new Set(stored === count ? [] : [`${PAYER} is at ${stored} instead of ${count}`]);
  for (const { offset, partition, topic } of consumed) {
    const committed = offsets.find(
      (one) => one.key === STREAMS && one.topic === topic && one.partition === partition,
    );
    if (offset >= (committed?.offset ?? 0))
      problems.add(`${STREAMS} is at ${committed?.offset}, before the last record of ${topic}-${partition}`);
  }
  return [...problems];
}

/**
 * Returns one line for each topic with wrong contents.
 *
 * @param output  Of `ReadCommitted.java` or `read_committed.py`, after Streams has processed all `count` payments.
 */
export function problemsIn(output: string, count: number): string[] {
  const records = parse(output, 'record');
  const of = (name: string): Line[] => records.filter(({ topic }) => topic === name);
  const wrongSums = (name: string): string[] => [
    ...differences(of(name), totalsOf(count)),
    ...decreases(of(name)),
  ];
  return Object.entries({
    payments: [...differences(of('payments'), paymentsOf(count)), ...surplus(of('payments'), count)],
    balances: wrongSums('balances'),
    totals: wrongSums('totals'),
    [CHANGELOG]: wrongSums(CHANGELOG),
    // Streams deletes the records that it has processed, so some are missing here.
    [REPARTITION]: surplus(of(REPARTITION), count),
    __consumer_offsets: wrongOffsets(parse(output, 'offset'), [...of('payments'), ...of(REPARTITION)], count),
  })
    .filter(([, problems]) => problems.length > 0)
    .map(([topic, problems]) => `${topic}: ${problems[0]} (${problems.length} in all)`);
}
