/** `kafka-producer-perf-test`: produces generated records and prints throughput and latency. */

import { resolve } from 'node:path';
import { CompressionCode } from '../../../../protocol/batch';
import type { Measurement } from '../../../client/perf/meter';
import {
  type RandomInt,
  randomLetters,
  seededRandom,
  VALUE_SIZE_BYTES_MAX,
} from '../../../client/perf/payloads';
import { type ProduceLoad, produceLoad } from '../../../client/perf/produce-load';
import { TransactionSession } from '../../../client/produce/transaction-session';
import { randomOctets } from '../../../client/random';
import { JavaPattern } from '../../../text/regex/java-pattern';
import { illegal, JavaError } from '../java/errors';
import { exitCodeOf } from '../shell/admin';
import { choiceOf } from '../shell/client-settings';
import { CONFIG_EXCEPTION, durationOf, readSettings, type Settings } from '../shell/connect';
import { readText } from '../shell/input-files';
import { flag, OptionError, type ParsedOptions, several, text, whole } from '../shell/options';
import { pairsOf } from '../shell/pairs';
import { withoutSecrets } from '../shell/secrets';
import { requireOneOf, type Subcommand } from '../shell/subcommands';
import type { Terminal } from '../shell/terminal';
import { metricsText, withPerfClient } from './settings';

const options = {
  'bootstrap-server': text('host:port,...', 'The brokers to connect to; overrides bootstrap.servers'),
  topic: text('topic', 'REQUIRED: the topic to produce to'),
  'num-records': whole('number', 'REQUIRED: how many records to produce'),
  throughput: text('records/s', 'REQUIRED: the target rate; -1 for no limit'),
  'record-size': whole('bytes', 'Values of this size with random letters'),
  'payload-file': text('file', 'Values picked at random from this text file'),
  'payload-monotonic': flag('Values that count up from 0'),
  'payload-delimiter': text('pattern', 'Separates the values in --payload-file; default: the end of a line'),
  'command-property': several('name=value ...', 'Client settings; they override --command-config'),
  'producer-props': several('name=value ...', 'Deprecated name of --command-property', {
    means: 'command-property',
  }),
  'command-config': text('file', 'A properties file with client settings'),
  'producer.config': text('file', 'Deprecated name of --command-config', { means: 'command-config' }),
  'print-metrics': flag("Print the totals and rates under the names of Java's metrics"),
  'transactional-id': text('id', 'Produce in transactions with this id'),
  'transaction-duration-ms': whole('ms', 'Produce in transactions of this duration; default: 3000'),
  'warmup-records': whole('number', 'Also print a summary without these first records'),
  'reporting-interval': whole('ms', 'How often to print progress; default: 5000'),
  'key-distribution': text('type', 'none (default), range for round-robin keys, or random'),
  'record-key-range': whole('number', 'Keys are integers below this number'),
  'random-seed': whole('number', 'The seed of random keys and values; default: 0'),
} as const;

type PerfArgs = ParsedOptions<keyof typeof options>;

export const producerPerfTool: Subcommand = {
  about: 'This tool is used to verify the producer performance.',
  options,
  required: ['topic', 'num-records', 'throughput'],
  rejectsArguments: true,
  run: (options: PerfArgs, terminal) => {
    checkOptions(options);
    return exitCodeOf(terminal, () => run(options, terminal));
  },
};

function checkOptions(options: PerfArgs): void {
  const fail = (isWrong: boolean, message: string): void => {
    if (isWrong) throw new OptionError(message);
  };
  requireOneOf(options, 'record-size', 'payload-file', 'payload-monotonic');
  for (const name of [
    'num-records',
    'record-size',
    'transaction-duration-ms',
    'reporting-interval',
    'record-key-range',
  ] as const)
    fail((options.whole(name, 64) ?? 1) <= 0, `--${name} should be greater than zero.`);
  fail(
    (options.whole('record-size') ?? 0) > VALUE_SIZE_BYTES_MAX,
    `--record-size should be at most ${VALUE_SIZE_BYTES_MAX}.`,
  );
  const throughput = options.text('throughput')!;
  fail(
    Number.isNaN(Number(throughput)),
    `argument --throughput: could not convert '${throughput}' to Double`,
  );
  fail(Number(throughput) === 0, '--throughput should be greater than zero, or -1 for no limit.');
  fail(
    (options.whole('warmup-records', 64) ?? 0) >= options.whole('num-records', 64)!,
    'The value for --warmup-records must be strictly fewer than the number of records in the test, --num-records.',
  );
  fail(
    !(['bootstrap-server', 'command-property', 'command-config'] as const).some((name) => options.has(name)),
    'At least one of --bootstrap-server, --command-property, --producer-props, --producer.config or --command-config must be specified.',
  );
  fail(
    options.has('payload-delimiter') && !options.has('payload-file'),
    '--payload-delimiter requires --payload-file.',
  );
  const keys = options.text('key-distribution') ?? 'none';
  fail(
    !['none', 'range', 'random'].includes(keys),
    `argument --key-distribution: invalid choice: '${keys}' (choose from {none,range,random})`,
  );
  fail(
    keys !== 'none' && !options.has('record-key-range'),
    "--record-key-range is required when --key-distribution is 'range' or 'random'.",
  );
  fail(
    keys === 'none' && options.has('record-key-range'),
    "--key-distribution must be 'range' or 'random' when --record-key-range is specified.",
  );
}

async function valuesOf(
  options: PerfArgs,
  random: RandomInt,
  terminal: Terminal,
): Promise<ProduceLoad['valueAt']> {
  if (options.has('payload-monotonic')) return (index) => Buffer.from(String(index));
  if (options.has('record-size'))
    return randomLetters(options.whole('record-size')!, options.whole('num-records', 64)!, random);
  const file = options.text('payload-file')!;
  await terminal.print(`Reading payloads from: ${resolve(file)}\n`);
  const delimiter = options.text('payload-delimiter') ?? '\\n';
  const texts = [...new JavaPattern(delimiter === '\\n' ? '\\r?\\n' : delimiter).split(await readText(file))];
  if (texts.at(-1) === '') texts.pop();
  if (texts[0] === '') texts.shift();
  if (texts.length === 0) throw illegal('File does not exist or empty file provided.');
  await terminal.print(`Number of records read: ${texts.length}\n`);
  const values = texts.map((value) => Buffer.from(value));
  return () => values[random(values.length)]!;
}

function keysOf(options: PerfArgs, random: RandomInt): ProduceLoad['keyAt'] {
  const range = options.whole('record-key-range');
  if (range === null) return () => null;
  const isRandom = options.text('key-distribution') === 'random';
  return (index) => Buffer.from(String(isRandom ? random(range) : index % range));
}

async function settingsOf(options: PerfArgs): Promise<Settings> {
  const properties = options.texts('command-property');
  const invalid = properties.find((property) => !/^[^=]+=./s.test(property));
  if (invalid !== undefined) throw illegal(`Invalid property: ${withoutSecrets([invalid])[0]}`);
  const settings = new Map([...(await readSettings(options.text('command-config'))), ...pairsOf(properties)]);
  if (options.has('bootstrap-server')) settings.set('bootstrap.servers', options.text('bootstrap-server')!);
  if (options.has('transactional-id')) settings.set('transactional.id', options.text('transactional-id')!);
  if (options.has('transaction-duration-ms') && !settings.has('transactional.id'))
    settings.set('transactional.id', `performance-producer-${randomOctets(16).toString('base64url')}`);
  return settings;
}

const appliedKeys: readonly string[] = [
  'acks',
  'batch.size',
  'buffer.memory',
  'compression.type',
  'enable.idempotence',
  'linger.ms',
  'transaction.timeout.ms',
  'transactional.id',
];

function tuningOf(settings: Settings) {
  const acks = ({ all: -1, '-1': -1, '0': 0, '1': 1 } as const)[
    choiceOf(settings, 'acks', ['all', '-1', '0', '1'])
  ];
  const isIdempotent = choiceOf(settings, 'enable.idempotence', ['true', 'false']) === 'true';
  if (acks !== -1 && isIdempotent && settings.has('enable.idempotence'))
    throw new JavaError(
      CONFIG_EXCEPTION,
      'Must set acks to all in order to use the idempotent producer. Otherwise we cannot guarantee idempotence.',
    );
  if (settings.has('transactional.id') && (acks !== -1 || !isIdempotent))
    throw new JavaError(CONFIG_EXCEPTION, 'Cannot set a transactional.id without also enabling idempotence.');
  const sizeOf = (key: string): number | undefined =>
    settings.has(key) ? durationOf(settings, key, 0) : undefined;
  return {
    acks,
    isIdempotent,
    compression:
      CompressionCode[choiceOf(settings, 'compression.type', ['none', 'gzip', 'snappy', 'lz4', 'zstd'])],
    batchSizeBytes: sizeOf('batch.size'),
    bufferSizeBytes: sizeOf('buffer.memory'),
    lingerMs: durationOf(settings, 'linger.ms', 0),
  };
}

function windowLine({ latencyMs, mebibytesPerSecond, records, recordsPerSecond }: Measurement): string {
  return (
    `${records} records sent, ${recordsPerSecond.toFixed(1)} records/sec (${mebibytesPerSecond.toFixed(2)} MB/sec),` +
    ` ${latencyMs.mean.toFixed(1)} ms avg latency, ${latencyMs.max.toFixed(1)} ms max latency.\n`
  );
}

function summaryLine(
  { latencyMs, mebibytesPerSecond, records, recordsPerSecond }: Measurement,
  label = '',
): string {
  const [p50, p95, p99, p999] = [latencyMs.p50, latencyMs.p95, latencyMs.p99, latencyMs.p999].map(Math.floor);
  return (
    `${records}${label} records sent, ${recordsPerSecond.toFixed(6)} records/sec (${mebibytesPerSecond.toFixed(2)} MB/sec),` +
    ` ${latencyMs.mean.toFixed(2)} ms avg latency, ${latencyMs.max.toFixed(2)} ms max latency,` +
    ` ${p50} ms 50th, ${p95} ms 95th, ${p99} ms 99th, ${p999} ms 99.9th.\n`
  );
}

async function run(options: PerfArgs, terminal: Terminal): Promise<void> {
  const random = seededRandom(options.whole('random-seed', 64) ?? 0);
  const valueAt = await valuesOf(options, random, terminal);
  const settings = await settingsOf(options);
  const throughput = Number(options.text('throughput'));
  const warmupCount = Math.max(options.whole('warmup-records', 64) ?? 0, 0);
  let isSteady = false;
  const load: ProduceLoad = {
    ...tuningOf(settings),
    topic: options.text('topic')!,
    count: options.whole('num-records', 64)!,
    recordsPerSecond: throughput < 0 ? Number.POSITIVE_INFINITY : throughput,
    keyAt: keysOf(options, random),
    valueAt,
    warmupCount,
    transactionMs: options.whole('transaction-duration-ms', 64) ?? 3_000,
    reportIntervalMs: options.whole('reporting-interval', 64) ?? 5_000,
    report: (window, isSteadyNow) => {
      void terminal.print(`${isSteadyNow && !isSteady ? 'In steady state.\n' : ''}${windowLine(window)}`);
      isSteady = isSteadyNow;
    },
  };
  if (warmupCount > 0)
    await terminal.print(
      `Warmup first ${warmupCount} records. Steady state results will print after the complete test summary.\n`,
    );
  const clientId = settings.get('client.id') ?? 'perf-producer-client';
  const source = 'org.apache.kafka.tools.ProducerPerformance';
  const client = { settings, appliedKeys, clientId, timeoutKey: 'max.block.ms', source };
  const { steady, total } = await withPerfClient(client, terminal, async (cluster) => {
    const id = settings.get('transactional.id');
    const timeoutMs = durationOf(settings, 'transaction.timeout.ms', 60_000);
    const transaction = id === undefined ? undefined : await TransactionSession.open(cluster, id, timeoutMs);
    return produceLoad(cluster, { ...load, transaction });
  });
  await terminal.print(summaryLine(total) + (steady === null ? '' : summaryLine(steady, ' steady state')));
  if (options.has('print-metrics'))
    await terminal.print(
      metricsText('producer-metrics', clientId, {
        'record-send-rate': total.recordsPerSecond,
        'record-send-total': total.records,
      }),
    );
}
