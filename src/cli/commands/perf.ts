/** `pyralog perf …`: measures the throughput and latency of producing and consuming. */
import type { Argv } from 'yargs';
import { CompressionCode } from '../../../protocol/batch';
import { consumeLoad } from '../../client/perf/consume-load';
import { MEBIBYTE, type Throughput } from '../../client/perf/meter';
import { randomLetters, seededRandom, VALUE_SIZE_BYTES_MAX } from '../../client/perf/payloads';
import { produceLoad } from '../../client/perf/produce-load';
import { ArgumentError, tell } from './output';
import { inSession, type Session, withSessionOptions } from './session';

const acksOf = { all: -1, '-1': -1, '1': 1, '0': 0 } as const;
const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;

interface ProduceArguments {
  readonly topic: string;
  readonly records: number;
  readonly size: number;
  readonly rate: number | undefined;
  readonly keys: number | undefined;
  readonly warmup: number;
  readonly acks: string;
  readonly compression: (typeof codecs)[number];
}

const withTopic = <T>(command: Argv<T>) =>
  command.positional('topic', { type: 'string', demandOption: true, describe: 'Topic' });

export function perfCommand(command: Argv): Argv {
  return withSessionOptions(command)
    .usage('$0 perf <what>')
    .command(
      'produce <topic>',
      'Write generated records to a topic, and print throughput and latency',
      (own) =>
        withTopic(own)
          .option('records', { alias: 'n', type: 'number', default: 100_000, describe: 'Number of records' })
          .option('size', { type: 'number', default: 1_000, describe: 'Bytes per value' })
          .option('rate', { type: 'number', describe: 'Records per second', defaultDescription: 'no limit' })
          .option('keys', {
            type: 'number',
            describe: 'Number of distinct keys',
            defaultDescription: 'no keys',
          })
          .option('warmup', { type: 'number', default: 0, describe: 'Records to write before measuring' })
          .option('acks', {
            type: 'string',
            choices: Object.keys(acksOf),
            default: 'all',
            describe: 'Acknowledgements',
          })
          .option('compression', { choices: codecs, default: codecs[0], describe: 'Compression codec' }),
      (argv) => inSession(argv, (session) => produce(session, argv)),
    )
    .command(
      'consume <topic>',
      'Read a topic from its start, without a group, and print the throughput',
      (own) =>
        withTopic(own).option('records', {
          alias: 'n',
          type: 'number',
          describe: 'Read at least this many records, waiting up to --timeout for each',
          defaultDescription: 'up to the end of the topic',
        }),
      (argv) => inSession(argv, (session) => consume(session, argv.topic, argv.records)),
    )
    .demandCommand(1, 'Specify a subcommand, for example: pyralog perf produce test') as Argv;
}

/** @throws ArgumentError */
function checkRange(
  option: string,
  value: number | undefined,
  min: number,
  max = Number.POSITIVE_INFINITY,
): void {
  if (value !== undefined && !(value >= min && value <= max))
    throw new ArgumentError(
      `--${option} ${value}: expected ${value < min ? `at least ${min}` : `at most ${max}`}`,
    );
}

const REPORT_INTERVAL_MS = 5_000;
const columns: readonly string[] = ['RECORDS', 'MIB', 'SECONDS', 'RECORDS/S', 'MIB/S'];

const rounded = (value: number): number => Number(value.toFixed(2));

const cellsOf = ({
  bytes,
  elapsedMs,
  mebibytesPerSecond,
  records,
  recordsPerSecond,
}: Throughput): readonly number[] =>
  [records, bytes / MEBIBYTE, elapsedMs / 1000, Math.round(recordsPerSecond), mebibytesPerSecond].map(
    rounded,
  );

const report = ({ mebibytesPerSecond, recordsPerSecond }: Throughput): void =>
  tell(`${Math.round(recordsPerSecond)} records/s, ${rounded(mebibytesPerSecond)} MiB/s\n`);

async function produce({ cluster, show, table }: Session, argv: ProduceArguments): Promise<void> {
  const { keys, records, size, warmup } = argv;
  for (const option of ['records', 'rate', 'keys'] as const) checkRange(option, argv[option], 1);
  checkRange('warmup', warmup, 0);
  checkRange('size', size, 0, VALUE_SIZE_BYTES_MAX);
  const { steady, total } = await produceLoad(cluster, {
    topic: argv.topic,
    acks: acksOf[argv.acks as keyof typeof acksOf],
    compression: CompressionCode[argv.compression],
    count: warmup + records,
    warmupCount: warmup,
    recordsPerSecond: argv.rate ?? Number.POSITIVE_INFINITY,
    keyAt: (index) => (keys === undefined ? null : Buffer.from(String(index % keys))),
    valueAt: randomLetters(size, warmup + records, seededRandom(0)),
    reportIntervalMs: REPORT_INTERVAL_MS,
    report,
  });
  const result = steady ?? total;
  const { max, mean, p50, p99, p999 } = result.latencyMs;
  await show(result, () =>
    table(
      [...columns, 'MEAN-MS', 'P50-MS', 'P99-MS', 'P99.9-MS', 'MAX-MS'],
      [[...cellsOf(result), ...[mean, p50, p99, p999, max].map(rounded)]],
    ),
  );
}

async function consume(
  { cluster, show, table }: Session,
  topic: string,
  count: number | undefined,
): Promise<void> {
  checkRange('records', count, 1);
  const { rebalanceMs: _, ...result } = await consumeLoad(cluster, {
    topics: [topic],
    count: count ?? null,
    group: null,
    commits: false,
    from: 'earliest',
    isolation: 'read_uncommitted',
    idleMs: cluster.timeoutMs,
    reportIntervalMs: REPORT_INTERVAL_MS,
    report,
  });
  await show(result, () => table(columns, [cellsOf(result)]));
  if (count !== undefined && result.records < count)
    throw new ArgumentError(
      `Only ${result.records} of ${count} records arrived; none for ${cluster.timeoutMs} ms`,
    );
}
