/** `kafka-get-offsets`: offsets of partitions as `topic:partition:offset`. */

import { listOffsets } from '../../client/admin/offsets';
import type { Cluster, Topic } from '../../client/cluster';
import { AuthenticationError, check } from '../../client/errors';
import { exceptionText, JavaError, sentenceOf, traceText, wrapped } from './java/errors';
import { type PartitionFilter, partitionFilter } from './partition-filter';
import { adminSettings } from './shell/client-settings';
import { adminOf, awaitAdmin, maxWaitOf } from './shell/connect';
import { flag, type ParsedOptions, require, text, UsageError, whole } from './shell/options';
import type { Terminal } from './shell/terminal';
import type { Tool } from './shell/tool';
import { patternOf } from './topics/names';

const options = {
  'bootstrap-server': text('host:port,...', 'REQUIRED: the brokers to connect to'),
  'broker-list': text('host:port,...', 'Deprecated name of --bootstrap-server', {
    means: 'bootstrap-server',
  }),
  'command-config': text('file', 'A properties file with client settings'),
  topic: text('topic', 'The topic, or a regular expression; default: all topics'),
  partitions: text('0,1', 'Only these partitions'),
  'topic-partitions': text('topic:0,topic:1-3', 'Topics with their partitions; ranges exclude their end'),
  time: text(
    'time',
    'latest, earliest, max-timestamp, or Unix milliseconds: the first record at or after them',
  ),
  'exclude-internal-topics': flag('Exclude internal topics'),
  offsets: whole('number', 'Has no effect: a timestamp has one offset'),
  'max-wait-ms': whole('ms', 'Has no effect'),
} as const;

type OffsetsArgs = ParsedOptions<keyof typeof options>;

export const getOffsetsTool: Tool = {
  about: 'An interactive shell for getting topic-partition offsets.',
  options,
  run: async (options: OffsetsArgs, terminal) => {
    require(options, 'bootstrap-server');
    let cluster: Cluster | null = null;
    try {
      const servers = options.text('bootstrap-server')!;
      if (!servers.split(',').every((server) => /:\d+$/.test(server.trim())))
        throw new UsageError('Please provide valid host:port like host1:9091,host2:9092\n');
      const chosen = filterOf(options);
      const timestamp = timestampOf(options.text('time') ?? 'latest');
      const settings = await adminSettings(options, terminal);
      cluster = await adminOf(servers, settings);
      await awaitAdmin(cluster, terminal, 'listTopics', maxWaitOf(settings));
      await print(cluster, chosen, timestamp, options.has('exclude-internal-topics'), terminal);
      return 0;
    } catch (error) {
      if (error instanceof UsageError) throw error;
      const own = error instanceof AuthenticationError ? wrapped(error) : error;
      terminal.tell(`Error occurred: ${sentenceOf(own)}\n`);
      if (!(own instanceof JavaError && own.exception === TERSE)) terminal.tell(traceText(own));
      return 1;
    } finally {
      await cluster?.close();
    }
  },
};

const TERSE = 'org.apache.kafka.tools.TerseException';
const refused = (message: string): JavaError => new JavaError(TERSE, message);

function filterOf(options: OffsetsArgs): PartitionFilter {
  const rules = options.text('topic-partitions');
  if (rules !== null && (options.has('topic') || options.has('partitions')))
    throw refused('--topic-partitions cannot be used with --topic or --partitions');
  if (rules !== null) return partitionFilter(rules);
  const isTopic = patternOf(options.text('topic'));
  const list = options.text('partitions');
  const numbers = list?.split(',').filter((word) => word !== '') ?? [];
  if (numbers.some((word) => !/^[+-]?\d+$/.test(word)))
    throw refused(
      `--partitions expects a comma separated list of numeric partition ids, but received: ${list}`,
    );
  const partitions = new Set(numbers.map(Number));
  return (topic, partition) => isTopic(topic) && (partitions.size === 0 || partitions.has(partition));
}

const times: Readonly<Record<string, number>> = {
  latest: -1,
  earliest: -2,
  'max-timestamp': -3,
  'earliest-local': -4,
  'latest-tiered': -5,
  'earliest-pending-upload': -6,
};

function timestampOf(time: string): number {
  if (Object.hasOwn(times, time)) return times[time]!;
  if (/^[+-]?\d+$/.test(time) && Number.isSafeInteger(Number(time))) return Number(time);
  const names = Object.entries(times).map(([name, number]) => `${number} or ${name}`);
  throw refused(
    `Malformed time argument ${time}. Please use ${names.join(' / ')}, or a specified long format timestamp`,
  );
}

async function print(
  cluster: Cluster,
  chosen: PartitionFilter,
  timestamp: number,
  excludesInternal: boolean,
  terminal: Terminal,
): Promise<void> {
  const { topics } = await cluster.describe(null);
  const found = topics
    .filter(({ isInternal }) => !(excludesInternal && isInternal))
    .map((topic) => ({
      topic,
      indexes: topic.partitions.map(({ index }) => index).filter((index) => chosen(topic.name, index)),
    }))
    .filter(({ indexes }) => indexes.length > 0)
    .sort((left, right) => (left.topic.name < right.topic.name ? -1 : 1));
  if (found.length === 0) throw refused('Could not match any topic-partitions with the specified filters');
  for (const { indexes, topic } of found) {
    const offsets = await offsetsOf(cluster, topic, indexes, timestamp, terminal);
    const lines = indexes
      .filter((index) => (offsets.get(index) ?? -1) >= 0)
      .map((index) => `${topic.name}:${index}:${offsets.get(index)}\n`);
    if (lines.length > 0) await terminal.print(lines.join(''));
  }
}

/** A partition whose lookup fails is reported and omitted. */
async function offsetsOf(
  cluster: Cluster,
  topic: Topic,
  indexes: readonly number[],
  timestamp: number,
  terminal: Terminal,
): Promise<ReadonlyMap<number, number>> {
  const led = indexes.filter((index) => topic.partitions[index]!.leaderId >= 0);
  const skip = (index: number, reason: string): void =>
    terminal.tell(
      `Skip getting offsets for topic-partition ${topic.name}-${index} due to error: ${reason}\n`,
    );
  for (const index of indexes) if (!led.includes(index)) skip(index, 'it has no leader');
  let current = topic;
  try {
    return await cluster.retryingBriefly(async () => {
      const latest = (await cluster.describe([topic.name])).topics[0]!;
      check(latest.errorCode, `Topic ${topic.name}`);
      current = latest;
      return listOffsets(cluster, current, timestamp, led);
    });
  } catch {
    // At least one partition failed: query them one by one.
  }
  const offsets = new Map<number, number>();
  for (const index of led) {
    try {
      for (const [one, offset] of await listOffsets(cluster, current, timestamp, [index]))
        offsets.set(one, offset);
    } catch (error) {
      skip(index, exceptionText(error));
    }
  }
  return offsets;
}
