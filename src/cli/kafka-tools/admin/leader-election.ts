/** `kafka-leader-election`: elects preferred or unclean leaders. */
import { ErrorCode } from '../../../../protocol';
import { partitionName, type TopicPartition } from '../../../client/admin/offsets';
import { electLeaders } from '../../../client/admin/replicas';
import type { Cluster } from '../../../client/cluster';
import { ResponseError } from '../../../client/errors';
import { exceptionText } from '../java/errors';
import { exitCodeOf, serverOptions, withAdmin } from '../shell/admin';
import { commandFailure, duplicatesOf, JsonValue } from '../shell/input-files';
import { flag, OptionError, type ParsedOptions, text, whole } from '../shell/options';
import type { Terminal } from '../shell/terminal';
import type { Tool } from '../shell/tool';

const options = {
  ...serverOptions,
  'admin.config': text('file', 'Deprecated name of --command-config', { means: 'command-config' }),
  'election-type': text('type', 'REQUIRED: preferred, or unclean for partitions without a leader'),
  'path-to-json-file': text('file', 'The partitions: {"partitions": [{"topic": "foo", "partition": 1}]}'),
  topic: text('topic', 'The topic of the one partition'),
  partition: whole('number', 'The one partition; required with --topic'),
  'all-topic-partitions': flag('All partitions that need an election'),
} as const;

type ElectionArgs = ParsedOptions<keyof typeof options>;

export const leaderElectionTool: Tool = {
  about:
    'This tool attempts to elect a new leader for a set of topic partitions. The type of elections supported are preferred replicas and unclean replicas.',
  options,
  run: (options: ElectionArgs, terminal) =>
    exitCodeOf(terminal, async () => {
      checkOptions(options);
      const value = options.text('election-type')!;
      const type = value.toUpperCase();
      if (type !== 'PREFERRED' && type !== 'UNCLEAN')
        throw new OptionError(`Cannot parse argument '${value}' of option election-type`);
      const partitions = await partitionsOf(options);
      await withAdmin(options, terminal, 'electLeaders', (cluster) =>
        elect(cluster, type, partitions, terminal),
      );
    }),
};

function checkOptions(options: ElectionArgs): void {
  const missing = (['bootstrap-server', 'election-type'] as const).filter((name) => !options.has(name));
  if (missing.length > 0) throw commandFailure(`Missing required option(s): ${missing.join(', ')}`);
  const selectors = ['topic', 'all-topic-partitions', 'path-to-json-file'] as const;
  if (selectors.filter((name) => options.has(name)).length !== 1)
    throw commandFailure(`One and only one of the following options is required: ${selectors.join(', ')}`);
  if (options.has('topic') && !options.has('partition'))
    throw commandFailure('Missing required option(s): partition');
  if (options.has('partition') && !options.has('topic'))
    throw commandFailure('Option partition is only allowed if topic is used');
}

/** null: all partitions. */
async function partitionsOf(options: ElectionArgs): Promise<readonly TopicPartition[] | null> {
  if (options.has('topic'))
    return [{ topic: options.text('topic')!, partition: options.whole('partition')! }];
  if (!options.has('path-to-json-file')) return null;
  const json = await JsonValue.read(options.text('path-to-json-file')!);
  if (!json.has('partitions')) throw json.error('Replica election data is missing "partitions" field');
  const partitions = json
    .get('partitions')
    .items()
    .map((item) => item.topicPartition());
  const duplicates = duplicatesOf(partitions.map(partitionName));
  if (duplicates.length > 0)
    throw json.error(`Replica election data contains duplicate partitions: [${duplicates.join(', ')}]`);
  return partitions;
}

async function elect(
  cluster: Cluster,
  type: 'PREFERRED' | 'UNCLEAN',
  partitions: readonly TopicPartition[] | null,
  terminal: Terminal,
): Promise<void> {
  const results = await cluster
    .retrying(() => electLeaders(cluster, type, partitions))
    .catch(async (error: unknown) => {
      if (!(error instanceof ResponseError && error.errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED))
        throw error;
      await terminal.print('Not authorized to perform leader election\n');
      throw commandFailure('Not authorized to perform leader election');
    });
  const elected = results.filter(({ error }) => error === null);
  const unchanged = results.filter(({ error }) => error?.errorCode === ErrorCode.ELECTION_NOT_NEEDED);
  const failed = results.filter(
    ({ error }) => error !== null && error.errorCode !== ErrorCode.ELECTION_NOT_NEEDED,
  );
  const names = (some: readonly TopicPartition[]): string => some.map(partitionName).join(', ');
  if (elected.length > 0)
    await terminal.print(
      `Successfully completed leader election (${type}) for partitions ${names(elected)}\n`,
    );
  if (unchanged.length > 0)
    await terminal.print(`Valid replica already elected for partitions ${names(unchanged)}\n`);
  for (const one of failed)
    await terminal.print(
      `Error completing leader election (${type}) for partition: ${partitionName(one)}: ${exceptionText(one.error)}\n`,
    );
  if (failed.length > 0) throw commandFailure(`${failed.length} replica(s) could not be elected`);
}
