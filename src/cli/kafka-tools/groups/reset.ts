/** `kafka-consumer-groups --reset-offsets`: plans new offsets, prints or exports them, and commits them. */

import { readFile } from 'node:fs/promises';
import { ErrorCode } from '../../../../protocol';
import { describeConsumerGroup } from '../../../client/admin/group-descriptions';
import { committedOffsets } from '../../../client/admin/groups';
import {
  endOffsets,
  logRanges,
  offsetsByKey,
  partitionKey,
  partitionName,
  partitionsWhere,
  type TopicPartition,
} from '../../../client/admin/offsets';
import { locate, type Target } from '../../../client/admin/points';
import type { Cluster } from '../../../client/cluster';
import { applyOffsetReset } from '../../../client/consume/reset-offsets';
import { ResponseError } from '../../../client/errors';
import { illegal, JavaError } from '../java/errors';
import { durationOf, timeOf } from '../java/time';
import { UsageError } from '../shell/options';
import { logLine, padded, type Terminal } from '../shell/terminal';
import { readOffsetFile } from './offset-file';
import {
  chosenGroups,
  type GroupsArgs,
  partitionsIn,
  printError,
  type ScenarioArgs,
  scenarios,
} from './options';

export interface Move extends TopicPartition {
  readonly offset: number;
}

export async function resetOffsets(cluster: Cluster, options: GroupsArgs, terminal: Terminal): Promise<void> {
  const plans: (readonly [string, readonly Move[]])[] = [];
  for (const group of await chosenGroups(cluster, options)) {
    const state = await stateOf(cluster, group);
    if (state === 'Empty' || state === 'Dead') {
      const partitions = await scopeOf(cluster, group, options);
      const moves = await planOf(cluster, group, partitions, options, terminal);
      if (options.has('execute')) await applyOffsetReset(cluster, { group, isShareGroup: false, moves });
      plans.push([group, moves]);
      continue;
    }
    await printError(
      terminal,
      `Assignments can only be reset if the group '${group}' is inactive, but the current state is ${state}.`,
    );
    plans.push([group, []]);
  }
  await terminal.print(options.has('export') ? csvOf(plans, options) : tableOf(plans));
}

/** Committing the new offsets creates a group that does not exist. */
async function stateOf(cluster: Cluster, group: string): Promise<string> {
  try {
    return (await describeConsumerGroup(cluster, group)).state;
  } catch (error) {
    if (error instanceof ResponseError && error.code === 'GROUP_ID_NOT_FOUND') return 'Dead';
    throw error;
  }
}

export type Plans = readonly (readonly [group: string, moves: readonly Move[]])[];

export function tableOf(plans: Plans): string {
  const rows = plans.flatMap(([group, moves]) =>
    moves.map(({ offset, partition, topic }) => [group, topic, partition, offset]),
  );
  const width = (at: number): number => Math.max(15, ...rows.map((row) => String(row[at]).length));
  const widths = [width(0), width(1), 10];
  const all = [['GROUP', 'TOPIC', 'PARTITION', 'NEW-OFFSET'], ...rows];
  return `${all.map((row) => `\n${padded(row, widths)}`).join('')}\n`;
}

/** The group column is omitted for a single group. */
export function csvOf(plans: Plans, options: ScenarioArgs): string {
  const isSingle = options.texts('group').length === 1;
  const lines = plans.flatMap(([group, moves]) =>
    moves.map(({ offset, partition, topic }) =>
      [...(isSingle ? [] : [group]), topic, partition, offset].map(csvCell).join(','),
    ),
  );
  return `${lines.map((line) => `${line}\n`).join('')}\n`;
}

const csvCell = (value: string | number): string => {
  const text = String(value);
  // Kafka's CSV writer quotes longer values without inspecting them.
  return /[",\s]/.test(text) || text.length > 24 ? `"${text.replaceAll('"', '""')}"` : text;
};

/** The new offset of each partition. */
export async function planOf(
  cluster: Cluster,
  group: string,
  partitions: readonly TopicPartition[],
  options: ScenarioArgs,
  terminal: Terminal,
  readPositions: (cluster: Cluster, group: string) => Promise<readonly Move[]> = committedOffsets,
): Promise<readonly Move[]> {
  const movesTo = (target: Target) => locateWithWarnings(cluster, partitions, target, terminal);
  if (options.has('to-offset')) {
    const offset = options.whole('to-offset', 64)!;
    return within(
      cluster,
      partitions.map((partition) => ({ ...partition, offset })),
      terminal,
    );
  }
  if (options.has('to-earliest')) return movesTo({ kind: 'start', plus: 0 });
  if (options.has('to-latest')) return movesTo({ kind: 'end', minus: 0 });
  if (options.has('shift-by')) {
    const current = offsetsByKey(await readPositions(cluster, group));
    const shifted = partitions.map((partition) => {
      const offset = current.get(partitionKey(partition));
      if (offset === undefined)
        throw illegal(
          `Cannot shift offset for partition ${partition.topic}-${partition.partition} since there is no current committed offset`,
        );
      return { ...partition, offset: offset + options.whole('shift-by', 64)! };
    });
    return within(cluster, shifted, terminal);
  }
  if (options.has('to-datetime') || options.has('by-duration')) {
    const time = options.text('to-datetime');
    const timestamp = time === null ? Date.now() - durationOf(options.text('by-duration')!) : timeOf(time);
    return movesTo({ kind: 'time', timestampMs: timestamp });
  }
  if (options.has('from-file')) return fromFile(cluster, group, options, terminal);
  if (options.has('to-current')) {
    const current = offsetsByKey(await readPositions(cluster, group));
    const without = partitions.filter((partition) => !current.has(partitionKey(partition)));
    const offsets = new Map([...current, ...(await endOffsets(cluster, without))]);
    return partitions.map((partition) => ({ ...partition, offset: offsets.get(partitionKey(partition))! }));
  }
  const all = Object.keys(scenarios).map((name) => `[${name}]`);
  throw new UsageError(
    `Option '[reset-offsets]' requires one of the following scenarios: [${all.join(', ')}]`,
  );
}

async function scopeOf(
  cluster: Cluster,
  group: string,
  options: GroupsArgs,
): Promise<readonly TopicPartition[]> {
  if (options.has('all-topics'))
    return (await committedOffsets(cluster, group)).map(({ partition, topic }) => ({ topic, partition }));
  const words = options.texts('topic');
  if (words.length === 0 && !options.has('from-file'))
    throw new UsageError('One of the reset scopes should be defined: --all-topics, --topic.');
  return partitionsNamed(cluster, words);
}

/** Resolves arguments such as `orders` and `orders:0,1`. */
export async function partitionsNamed(
  cluster: Cluster,
  args: readonly string[],
): Promise<readonly TopicPartition[]> {
  const partitions: TopicPartition[] = args.filter((word) => word.includes(':')).flatMap(partitionsIn);
  for (const word of args.filter((one) => !one.includes(':'))) {
    const topic = await cluster.topic(word, false, []);
    partitions.push(...topic.partitions.map(({ index }) => ({ topic: word, partition: index })));
  }
  return partitions;
}

/** Clamps offsets to the start and end of the log. */
const within = (cluster: Cluster, moves: readonly Move[], terminal: Terminal): Promise<readonly Move[]> =>
  locateWithWarnings(cluster, moves, { kind: 'offsets', offsets: offsetsByKey(moves) }, terminal);

/** As in Kafka's tool, the error names every partition without a leader. */
async function checkLeaders(cluster: Cluster, partitions: readonly TopicPartition[]): Promise<void> {
  const leaderless = await partitionsWhere(cluster, partitions, ({ leaderId }) => leaderId < 0);
  if (leaderless.length === 0) return;
  const message = `The partitions "${leaderless.map(partitionName).join(',')}" have no leader`;
  throw new ResponseError(ErrorCode.LEADER_NOT_AVAILABLE, 'Offset reset', message);
}

/** Prints the warnings in Kafka's words. */
async function locateWithWarnings(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  target: Target,
  terminal: Terminal,
): Promise<readonly Move[]> {
  await cluster.retrying(() => checkLeaders(cluster, partitions));
  const moves = await locate(cluster, await logRanges(cluster, partitions), target);
  for (const { isAfterLastRecord, offset, outsideOffset, partition, topic } of moves) {
    if (isAfterLastRecord)
      await terminal.print(
        `\nWarn: Partition ${partition} from topic ${topic} is empty. Falling back to latest known offset.\n`,
      );
    if (outsideOffset === null) continue;
    const what = outsideOffset > offset ? 'higher than latest' : 'lower than earliest';
    const message = `New offset (${outsideOffset}) is ${what} offset for topic partition ${topic}-${partition}. Value will be set to ${offset}.`;
    terminal.tell(logLine('WARN', message, 'org.apache.kafka.tools.GroupOffsetsResetter'));
  }
  return moves;
}

async function fromFile(
  cluster: Cluster,
  group: string,
  options: ScenarioArgs,
  terminal: Terminal,
): Promise<readonly Move[]> {
  const file = options.text('from-file')!;
  const bytes = await readFile(file).catch(() => {
    throw new JavaError('java.lang.RuntimeException', `java.io.IOException: Unable to read file ${file}`);
  });
  let own: ReturnType<typeof readOffsetFile>;
  try {
    own = readOffsetFile(bytes, group, options.texts('group').length === 1);
  } catch (error) {
    throw new JavaError('java.lang.RuntimeException', `${file}: ${(error as Error).message}`);
  }
  if (own.length === 0) {
    await printError(terminal, `No reset plan for group ${group} found`);
    return [];
  }
  return within(cluster, own, terminal);
}
