/** The options of `kafka-consumer-groups`, and the groups and partitions that they name. */

import { type ListedGroup, listGroups } from '../../../client/admin/groups';
import type { TopicPartition } from '../../../client/admin/offsets';
import type { Cluster } from '../../../client/cluster';
import { exclude, flag, optional, type ParsedOptions, text, UsageError, whole } from '../shell/options';
import type { Terminal } from '../shell/terminal';

export const scenarios = {
  'to-current': flag('Reset to the committed offsets, or to the end where there is none'),
  'to-earliest': flag('Reset to the earliest offset'),
  'to-offset': whole('offset', 'Reset to this offset'),
  'shift-by': whole('number', 'Shift the committed offsets by this number, which may be negative'),
  'from-file': text('file', 'Reset to the offsets in a file written by --export'),
  'to-datetime': text('time', 'Reset to the first record at or after YYYY-MM-DDThh:mm:ss.sss'),
  'by-duration': text('duration', 'Reset to the first record of the last PnDTnHnMnS'),
  'to-latest': flag('Reset to the end'),
} as const;

export const groupOptions = {
  'bootstrap-server': text('host:port,...', 'REQUIRED: the brokers to connect to'),
  'command-config': text('file', 'A properties file with client settings'),
  group: text('group', 'The group; may be repeated'),
  topic: text('topic[:0,1]', 'The topic whose offsets are reset or deleted; may be repeated'),
  'all-topics': flag('Reset the offsets in all topics of the group'),
  'all-groups': flag('Describe, delete or reset all groups'),
  list: flag('List the groups'),
  describe: flag('Show the offsets and lag of groups'),
  delete: flag('Delete groups without members'),
  'delete-offsets': flag('Delete offsets of a group'),
  'reset-offsets': flag('Reset the offsets of a group without members'),
  'validate-regex': text('pattern', 'Check the syntax of a regular expression'),
  timeout: whole('ms', 'How long to wait for a response; 30000 is the default'),
  'dry-run': flag('Show the new offsets without applying them; the default'),
  execute: flag('Apply the new offsets'),
  export: flag('Print the new offsets in the format of --from-file'),
  ...scenarios,
  members: flag('Describe the members', { beside: ['describe'] }),
  offsets: flag('Describe the offsets; the default', { beside: ['describe'] }),
  verbose: flag('Show more columns', { beside: ['describe'] }),
  state: optional('state,...', 'Describe the state; or list states, or only groups in these', {
    beside: ['describe', 'list'],
  }),
  type: optional('type,...', 'List types, or only groups of these', { beside: ['list'] }),
} as const;

/** The options that determine a reset plan. */
export type ScenarioArgs = ParsedOptions<keyof typeof scenarios | 'group'>;

/** The order in which Kafka's tools check for conflicting scenarios. */
const scenarioOrder = [
  'to-offset',
  'to-datetime',
  'by-duration',
  'to-earliest',
  'to-latest',
  'to-current',
  'shift-by',
  'from-file',
] as const;

/** @throws UsageError  when several are given */
export function excludeScenarios(options: ScenarioArgs): void {
  const [first, second] = scenarioOrder.filter((one) => options.has(one));
  if (second !== undefined) exclude(options, first!, second);
}

export type GroupsOption = keyof typeof groupOptions;
export type GroupsArgs = ParsedOptions<GroupsOption>;

/** Only consumer groups, of both protocols. */
export async function consumerGroups(cluster: Cluster): Promise<readonly ListedGroup[]> {
  const groups = await listGroups(cluster);
  return groups.filter(
    ({ protocol, type }) =>
      type === 'consumer' || (type !== 'share' && type !== 'streams' && isConsumer(protocol)),
  );
}

const isConsumer = (protocol: string): boolean => protocol === 'consumer' || protocol === '';

export async function chosenGroups(cluster: Cluster, options: GroupsArgs): Promise<readonly string[]> {
  if (!options.has('all-groups')) return [...new Set(options.texts('group'))];
  return (await consumerGroups(cluster)).map(({ group }) => group);
}

/** `topic:0,1`. @throws UsageError */
export function partitionsIn(word: string): readonly TopicPartition[] {
  const [topic, list, ...more] = word.split(':');
  if (list === undefined || list === '' || more.length > 0)
    throw new UsageError(`Invalid topic arg '${word}', expected topic name and partitions`);
  return list.split(',').map((number) => {
    if (!/^[+-]?\d+$/.test(number))
      throw new UsageError(`Invalid partition '${number}' specified in topic arg '${word}''`);
    return { topic: topic!, partition: Number(number) };
  });
}

/** Parses a case-insensitive list; null: all values. @throws UsageError */
export function filterOf(
  what: string,
  text: string | null,
  known: readonly string[],
): ReadonlySet<string> | null {
  if (!text) return null;
  const chosen = text
    .split(',')
    .map((word) => known.find((one) => one.toLowerCase() === word.trim().toLowerCase()));
  if (chosen.includes(undefined))
    throw new UsageError(
      `Invalid ${what} list '${text}'. Valid ${what === 'state' ? 'states' : what} are: ${known.join(', ')}`,
    );
  return new Set(chosen as string[]);
}

/** Failures are printed to standard output, as in Kafka. */
export const printError = (terminal: Terminal, message: string): Promise<boolean> =>
  terminal.print(`\nError: ${message}\n`);
