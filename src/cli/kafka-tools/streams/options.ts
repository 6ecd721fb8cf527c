/** The options of `kafka-streams-groups`, and the groups that they name. */

import { type ListedGroup, listGroups } from '../../../client/admin/groups';
import { describeStreamsGroup, type StreamsDescription } from '../../../client/admin/streams-groups';
import type { Cluster } from '../../../client/cluster';
import { scenarios } from '../groups/options';
import { illegal, wrapped } from '../java/errors';
import { flag, optional, type ParsedOptions, text, whole } from '../shell/options';

export const streamsOptions = {
  'bootstrap-server': text('host:port,...', 'REQUIRED: the brokers to connect to'),
  'command-config': text('file', 'A properties file with client settings'),
  group: text('group', 'The group, which is the application id; may be repeated'),
  'input-topic': text('topic[:0,1]', 'A topic whose offsets are reset or deleted; may be repeated'),
  'all-input-topics': flag('All input topics of the application'),
  'all-groups': flag('Describe, delete or reset all streams groups'),
  list: flag('List the streams groups'),
  describe: flag('Show the offsets and lag of groups'),
  delete: flag('Delete groups without members'),
  'delete-offsets': flag('Delete offsets of a group'),
  'reset-offsets': flag('Reset the offsets of a group without members'),
  'delete-internal-topic': text('topic', 'Delete this internal topic after a reset; may be repeated'),
  'delete-all-internal-topics': flag('Delete all internal topics of the application'),
  timeout: whole('ms', 'How long to wait for a response; 30000 is the default'),
  'dry-run': flag('Show the new offsets without applying them'),
  execute: flag('Apply the new offsets'),
  export: flag('Print the new offsets in the format of --from-file'),
  ...scenarios,
  members: flag('Describe the members with their tasks', { beside: ['describe'] }),
  offsets: flag('Describe the offsets; the default', { beside: ['describe'] }),
  topology: flag('Describe the topology', {
    beside: ['describe'],
    refused: 'Kafka needs a broker plugin to store topology descriptions',
  }),
  verbose: flag('Show more columns', { beside: ['describe'] }),
  state: optional('state,...', 'Describe the state; or list states, or only groups in these', {
    beside: ['list', 'describe'],
  }),
} as const;

export type StreamsOption = keyof typeof streamsOptions;
export type StreamsArgs = ParsedOptions<StreamsOption>;

export const streamsGroups = async (cluster: Cluster): Promise<readonly ListedGroup[]> =>
  (await listGroups(cluster)).filter(({ type }) => type === 'streams');

export async function chosenGroups(cluster: Cluster, options: StreamsArgs): Promise<readonly string[]> {
  if (!options.has('all-groups')) return options.texts('group');
  return (await streamsGroups(cluster)).map(({ group }) => group);
}

/** @throws JavaError  also for a group that does not exist */
export async function described(cluster: Cluster, group: string): Promise<StreamsDescription> {
  try {
    const found = await cluster.retrying(async () =>
      describeStreamsGroup(await cluster.coordinator(group), group),
    );
    if (found !== null) return found;
  } catch (error) {
    throw wrapped(error);
  }
  throw illegal('The broker does not serve streams groups.');
}

/** Like `described`, but wraps a failure in two futures, as Kafka's tool does. @throws JavaError */
export async function describedInside(cluster: Cluster, group: string): Promise<StreamsDescription> {
  try {
    return await described(cluster, group);
  } catch (error) {
    throw wrapped(error);
  }
}

/** The application's external input topics. */
export const inputTopics = ({ topology }: StreamsDescription): ReadonlySet<string> =>
  new Set((topology?.subtopologies ?? []).flatMap(({ sourceTopics }) => sourceTopics));
