/** `kafka-consumer-perf-test`: consumes records in a group and prints the throughput as CSV. */

import type { Cluster } from '../../../client/cluster';
import { type Consumed, type ConsumeLoad, consumeLoad } from '../../../client/perf/consume-load';
import { MEBIBYTE, throughputOf } from '../../../client/perf/meter';
import { randomOctets } from '../../../client/random';
import { illegal } from '../java/errors';
import { dateFormatOf } from '../java/time';
import { exitCodeOf, serverOptions } from '../shell/admin';
import { choiceOf } from '../shell/client-settings';
import { readSettings } from '../shell/connect';
import { flag, type ParsedOptions, require, text, UsageError, whole } from '../shell/options';
import { pairsOf } from '../shell/pairs';
import type { Terminal } from '../shell/terminal';
import type { Tool } from '../shell/tool';
import { topicFilterOf } from '../topics/names';
import { metricsText, withPerfClient } from './settings';

const options = {
  ...serverOptions,
  'consumer.config': text('file', 'Deprecated name of --command-config', { means: 'command-config' }),
  'command-property': text('name=value', 'A client setting; may be repeated'),
  topic: text('topic', 'The topic to consume'),
  include: text('pattern', 'A regular expression for the topics to consume'),
  group: text('group', 'The group to join; default: a new one'),
  'num-records': whole('number', 'REQUIRED: how many records to consume'),
  messages: whole('number', 'Deprecated name of --num-records', { means: 'num-records' }),
  'fetch-size': whole('bytes', 'The most to fetch from one partition per request; default: 1048576'),
  'from-latest': flag('Start at the end of partitions for which the group has no offset'),
  'socket-buffer-size': whole('bytes', '', { refused: 'the operating system sizes the receive buffer' }),
  timeout: whole('ms', 'Stop after this long without a record; default: 10000'),
  'show-detailed-stats': flag('Print a line for each reporting interval instead of a summary'),
  'reporting-interval': whole('ms', 'The length of these intervals; default: 5000'),
  'date-format': text('pattern', 'A numeric SimpleDateFormat pattern; default: yyyy-MM-dd HH:mm:ss:SSS'),
  'hide-header': flag('Do not print the column names'),
  'print-metrics': flag("Print the totals and rates under the names of Java's metrics"),
} as const;

type PerfArgs = ParsedOptions<keyof typeof options>;

export const consumerPerfTool: Tool = {
  about: 'This tool is used to verify the consumer performance.',
  options,
  run: (options: PerfArgs, terminal) => {
    require(options, 'bootstrap-server');
    if (options.has('topic') === options.has('include'))
      throw new UsageError('Exactly one of the following arguments is required: [topic], [include]');
    if (!options.has('num-records'))
      throw new UsageError('Exactly one of the following arguments is required: [messages], [num-records]');
    return exitCodeOf(terminal, () => run(options, terminal));
  },
};

const COLUMNS =
  'data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec';

/** The amounts are those of `total`, the rates and times those of `window`. */
function columnsText(window: Consumed, total: Consumed): string {
  const fetching = throughputOf(window.records, window.bytes, window.elapsedMs - window.rebalanceMs);
  return [
    (total.bytes / MEBIBYTE).toFixed(4),
    window.mebibytesPerSecond.toFixed(4),
    total.records,
    window.recordsPerSecond.toFixed(4),
    Math.round(window.rebalanceMs),
    Math.round(fetching.elapsedMs),
    fetching.mebibytesPerSecond.toFixed(4),
    fetching.recordsPerSecond.toFixed(4),
  ].join(', ');
}

async function topicsOf(cluster: Cluster, options: PerfArgs): Promise<ConsumeLoad['topics']> {
  if (options.has('topic')) return [(await cluster.topic(options.text('topic')!, true, [])).name];
  return topicFilterOf(options.text('include'), true);
}

async function run(options: PerfArgs, terminal: Terminal): Promise<void> {
  const isDetailed = options.has('show-detailed-stats');
  const dateText = dateFormatOf(options.text('date-format') ?? 'yyyy-MM-dd HH:mm:ss:SSS');
  const count = options.whole('num-records', 64)!;
  const idleMs = options.whole('timeout', 64) ?? 10_000;
  const reportIntervalMs = options.whole('reporting-interval', 64) ?? 5_000;
  const partitionSizeBytesMax = options.whole('fetch-size') ?? MEBIBYTE;
  if (reportIntervalMs <= 0) throw illegal('Reporting interval must be greater than 0.');
  if (partitionSizeBytesMax < 0) throw illegal('--fetch-size must not be negative.');
  const settings = new Map([
    ...(await readSettings(options.text('command-config'))),
    ...pairsOf(options.texts('command-property')),
    ['bootstrap.servers', options.text('bootstrap-server')!],
  ]);
  const isolation = choiceOf(settings, 'isolation.level', ['read_uncommitted', 'read_committed']);
  const commits = choiceOf(settings, 'enable.auto.commit', ['true', 'false']) === 'true';
  if (!options.has('hide-header'))
    await terminal.print(`${isDetailed ? 'time, threadId' : 'start.time, end.time'}, ${COLUMNS}\n`);
  const clientId = settings.get('client.id') ?? 'perf-consumer-client';
  const client = {
    settings,
    appliedKeys: ['isolation.level', 'enable.auto.commit'],
    clientId,
    timeoutKey: 'default.api.timeout.ms',
    source: 'org.apache.kafka.tools.ConsumerPerformance',
  };
  const total = await withPerfClient(client, terminal, async (cluster) =>
    consumeLoad(cluster, {
      topics: await topicsOf(cluster, options),
      count,
      group: options.text('group') ?? `perf-consumer-${randomOctets(4).readUInt32BE()}`,
      commits,
      from: options.has('from-latest') ? 'latest' : 'earliest',
      isolation,
      partitionSizeBytesMax,
      idleMs,
      reportIntervalMs,
      report: (window, sum) => {
        if (isDetailed) void terminal.print(`${dateText(Date.now())}, 0, ${columnsText(window, sum)}\n`);
      },
    }),
  );
  if (total.records < count)
    await terminal.print(
      `WARNING: Exiting before consuming the expected number of records: timeout (${idleMs} ms) exceeded.` +
        ' You can use the --timeout option to increase the timeout.\n',
    );
  const endMs = Date.now();
  if (!isDetailed)
    await terminal.print(
      `${dateText(endMs - total.elapsedMs)}, ${dateText(endMs)}, ${columnsText(total, total)}\n`,
    );
  if (options.has('print-metrics'))
    await terminal.print(
      metricsText('consumer-fetch-manager-metrics', clientId, {
        'bytes-consumed-rate': total.mebibytesPerSecond * MEBIBYTE,
        'bytes-consumed-total': total.bytes,
        'records-consumed-rate': total.recordsPerSecond,
        'records-consumed-total': total.records,
      }),
    );
}
