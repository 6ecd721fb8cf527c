/** `pyralog topic …` */
import type { Argv } from 'yargs';
import { ErrorCode } from '../../../protocol';
import { alterConfigs, type ConfigChange, ResourceType } from '../../client/admin/configs';
import {
  availableOffsets,
  earliestTimestamp,
  latestTimestamp,
  listOffsets,
  logRanges,
} from '../../client/admin/offsets';
import { POINT_HELP } from '../../client/admin/points';
import {
  alterTopic,
  createPartitions,
  createTopics,
  deleteTopics,
  describeTopicConfig,
  type Result,
  type Setting,
} from '../../client/admin/topics';
import { applyTrim, checkTrim, planTrim } from '../../client/admin/trim';
import { deletionRefusalOf } from '../../client/cdc/source-topics';
import type { Cluster, Topic } from '../../client/cluster';
import { check, ResponseError } from '../../client/errors';
import { topicKeyByName } from '../../config/topic-keys';
import { counted } from '../../text/counted';
import { durationText } from '../../text/duration';
import { dryRunOption, printDeletion, tellDryRun, unknownCount } from './dry-run';
import { ArgumentError, tell } from './output';
import { parseTarget } from './points';
import { setReplicationFactor } from './replication-factor';
import {
  inSession,
  parsePairs,
  parsePartitions,
  type Session,
  type SessionArguments,
  withSessionOptions,
} from './session';
import { selectTopics } from './topic-patterns';

type Named = SessionArguments & { readonly name: readonly string[] };

const names = <T>(command: Argv<T>) =>
  command.positional('name', { type: 'string', array: true, demandOption: true, describe: 'Topics' });

export function topicCommand(command: Argv): Argv {
  return withSessionOptions(command)
    .usage('$0 topic <what>')
    .command(
      'list',
      'List topics with their partition counts and replication factors',
      (own) =>
        own.option('internal', { type: 'boolean', default: false, describe: 'Include internal topics' }),
      (argv) => inSession(argv, (session) => list(session, argv.internal)),
    )
    .command(
      'describe <name...>',
      'Show partitions, leaders, replicas, offsets and settings',
      (own) =>
        names(own).option('all-configs', { type: 'boolean', default: false, describe: 'Defaults too' }),
      (argv) => inSession(argv, (session) => describe(session, argv.name, argv.allConfigs)),
    )
    .command(
      'create <name...>',
      'Create topics',
      (own) =>
        names(own)
          .option('partitions', {
            alias: 'p',
            type: 'number',
            default: -1,
            describe: 'Partitions',
            defaultDescription: "the controller's",
          })
          .option('replicas', {
            alias: ['r', 'replication-factor'],
            type: 'number',
            default: -1,
            describe: 'Replication factor',
            defaultDescription: "the controller's",
          })
          .option('config', {
            alias: 'c',
            type: 'string',
            array: true,
            nargs: 1,
            default: [] as string[],
            describe: 'key=value; may be repeated',
          })
          .option('if-not-exists', {
            type: 'boolean',
            default: false,
            describe: 'Do not fail if the topic already exists',
          }),
      (argv) => inSession(argv, (session) => create(session, argv)),
    )
    .command(
      'delete <name...>',
      'Delete topics with all their records',
      (own) =>
        names(own).option('dry-run', dryRunOption).option('accept-loss', {
          type: 'boolean',
          describe: 'Delete a topic even if a source connector writes to it',
        }),
      (argv) => inSession(argv, (session) => remove(session, argv.name, argv.dryRun, argv.acceptLoss)),
    )
    .command(
      'alter <name...>',
      'Change topic settings or the replication factor',
      (own) =>
        withChanges(
          own.positional('name', {
            type: 'string',
            array: true,
            demandOption: true,
            describe: 'Topics; * stands for any text, and matches no internal topic',
          }),
        )
          .option('replicas', {
            alias: ['r', 'replication-factor'],
            type: 'number',
            describe: 'New replication factor; waits until the replicas are copied',
          })
          .option('dry-run', dryRunOption),
      (argv) => inSession(argv, (session) => alter(session, argv)),
    )
    .command(
      'add-partitions <name...>',
      'Add partitions to topics; existing records are not moved',
      (own) =>
        names(own)
          .option('num', { alias: 'n', type: 'number', describe: 'Number of partitions to add' })
          .option('total', {
            alias: 'partitions',
            type: 'number',
            describe: 'New total number of partitions',
          })
          .conflicts('num', 'total'),
      (argv) => inSession(argv, (session) => addPartitions(session, argv)),
    )
    .command(
      'trim <name>',
      'Delete the records before an offset or a time',
      (own) =>
        own
          .positional('name', { type: 'string', demandOption: true, describe: 'Topic' })
          .option('to', { alias: 'o', type: 'string', demandOption: true, describe: POINT_HELP })
          .option('partitions', {
            alias: 'p',
            type: 'string',
            describe: 'Only these partitions, for example 0,2,5-7',
          })
          .option('dry-run', dryRunOption),
      (argv) => inSession(argv, (session) => trim(session, argv)),
    )
    .demandCommand(1, 'Missing subcommand, for example: pyralog topic list') as Argv;
}

const changeOptions = {
  set: 'key=value; may be repeated',
  delete: 'key to reset to its default; may be repeated',
  append: 'key=value, for lists; may be repeated',
  subtract: 'key=value, for lists; may be repeated',
} as const;

function withChanges<T>(command: Argv<T>) {
  const option = (describe: string) =>
    ({ type: 'string', array: true, nargs: 1, default: [] as string[], describe }) as const;
  return command
    .option('set', option(changeOptions.set))
    .option('delete', option(changeOptions.delete))
    .option('append', option(changeOptions.append))
    .option('subtract', option(changeOptions.subtract));
}

async function list({ cluster, show, table }: Session, withInternal: boolean): Promise<void> {
  const view = await cluster.describe(null);
  const topics = view.topics
    .filter(({ isInternal }) => withInternal || !isInternal)
    .sort((left, right) => (left.name < right.name ? -1 : 1))
    .map(({ name, id, isInternal, partitions }) => ({
      name,
      id,
      partitions: partitions.length,
      replicas: partitions[0]?.replicas.length ?? 0,
      internal: isInternal,
    }));
  await show(topics, () =>
    table(
      ['NAME', 'PARTITIONS', 'REPLICAS'],
      topics.map(({ name, partitions, replicas }) => [name, partitions, replicas]),
    ),
  );
}

interface DescribedTopic {
  readonly topic: Topic;
  readonly configs: readonly Setting[];
  readonly starts: ReadonlyMap<number, number>;
  readonly ends: ReadonlyMap<number, number>;
}

async function describeOne(cluster: Cluster, name: string): Promise<DescribedTopic> {
  const topic = (await cluster.describe([name])).topics[0]!;
  check(topic.errorCode, `Topic ${topic.name}`);
  // Offsets are known to leaders only.
  const led = topic.partitions.filter(({ leaderId }) => leaderId >= 0).map(({ index }) => index);
  const [configs, starts, ends] = await Promise.all([
    describeTopicConfig(cluster, topic.name),
    listOffsets(cluster, topic, earliestTimestamp, led),
    listOffsets(cluster, topic, latestTimestamp, led),
  ]);
  return { topic, configs, starts, ends };
}

async function describe(session: Session, topics: readonly string[], allConfigs: boolean): Promise<void> {
  const { cluster } = session;
  // An unreachable cluster is reported once, and not for each topic.
  await cluster.describe([]);
  const described: DescribedTopic[] = [];
  for (const name of topics) {
    try {
      described.push(await cluster.retryingBriefly(() => describeOne(cluster, name)));
    } catch (error) {
      session.failed(error);
    }
  }
  const shown = (configs: readonly Setting[]) => configs.filter(({ isSet }) => allConfigs || isSet);
  const values = described.map(({ topic, configs, starts, ends }) => ({
    name: topic.name,
    id: topic.id,
    internal: topic.isInternal,
    partitions: topic.partitions.map((partition) => ({
      partition: partition.index,
      leader: partition.leaderId,
      leaderEpoch: partition.leaderEpoch,
      replicas: partition.replicas,
      inSyncReplicas: partition.inSyncReplicas,
      startOffset: starts.get(partition.index) ?? null,
      endOffset: ends.get(partition.index) ?? null,
    })),
    configs: Object.fromEntries(shown(configs).map(({ key, value }) => [key, value])),
  }));
  await session.show(values, async () => {
    for (const [at, { topic, configs, starts, ends }] of described.entries()) {
      if (at > 0) await session.line('');
      await session.line(`${topic.name}  id ${topic.id}${topic.isInternal ? '  internal' : ''}`);
      await session.table(
        ['PARTITION', 'LEADER', 'EPOCH', 'REPLICAS', 'IN-SYNC', 'START', 'END'],
        topic.partitions.map((partition) => [
          partition.index,
          partition.leaderId,
          partition.leaderEpoch,
          partition.replicas.join(','),
          partition.inSyncReplicas.join(','),
          starts.get(partition.index) ?? null,
          ends.get(partition.index) ?? null,
        ]),
      );
      const settings = shown(configs);
      if (settings.length === 0) continue;
      await session.table(
        ['SETTING', 'VALUE'],
        settings.map(({ key, value, isSensitive }) => [key, isSensitive ? '(hidden)' : value]),
      );
    }
  });
}

/** A smaller value may be meant in days, hours or seconds. */
const USUAL_RETENTION_MS_MIN = 3_600_000;

/** Scripts run these commands, so they cannot ask as the console does. */
function tellShortRetention(settings: readonly (readonly [key: string, value: string])[]): void {
  const value = settings.findLast(([key]) => key === 'retention.ms')?.[1] ?? '';
  const ms = Number(value);
  if (!(Number.isInteger(ms) && ms > 0 && ms < USUAL_RETENTION_MS_MIN)) return;
  const age = ms < 2_000 ? counted(ms, 'millisecond') : durationText(ms);
  tell(`Warning: retention.ms=${value} deletes records after ${age}. One day is 86400000\n`);
}

async function create(
  session: Session,
  argv: Named & {
    readonly partitions: number;
    readonly replicas: number;
    readonly config: readonly string[];
    readonly ifNotExists: boolean;
  },
): Promise<void> {
  const configs = parsePairs('--config', argv.config);
  tellShortRetention(configs);
  const results = await createTopics(
    session.cluster,
    argv.name.map((name) => ({
      name,
      partitions: argv.partitions,
      replicationFactor: argv.replicas,
      configs,
    })),
  );
  const isFine = ({ error }: Result): boolean => argv.ifNotExists && error?.code === 'TOPIC_ALREADY_EXISTS';
  await report(
    session,
    results.map((result) => (isFine(result) ? { ...result, error: null } : result)),
    'created',
    new Map(results.filter(isFine).map(({ name }) => [name, 'exists'])),
  );
}

async function alter(
  session: Session,
  argv: Named & {
    readonly set: readonly string[];
    readonly delete: readonly string[];
    readonly append: readonly string[];
    readonly subtract: readonly string[];
    readonly replicas: number | undefined;
    readonly dryRun: boolean | undefined;
  },
): Promise<void> {
  const pairs = (operation: 'set' | 'append' | 'subtract'): readonly ConfigChange[] =>
    parsePairs(`--${operation}`, argv[operation]).map(([key, value]) => ({ operation, key, value }));
  const deletions = argv.delete.map((key): ConfigChange => ({ operation: 'delete', key, value: null }));
  const changes = [...pairs('set'), ...deletions, ...pairs('append'), ...pairs('subtract')];
  const { replicas } = argv;
  if (changes.length === 0 && replicas === undefined)
    throw new ArgumentError(
      'Nothing to change: use --set, --delete, --append, --subtract or --replication-factor',
    );
  if (replicas !== undefined && !(Number.isInteger(replicas) && replicas >= 1))
    throw new ArgumentError(`--replication-factor ${replicas}: expected a whole number from 1`);
  tellShortRetention(parsePairs('--set', argv.set));
  if (argv.dryRun) {
    if (replicas !== undefined)
      throw new ArgumentError(
        '--dry-run checks only settings; a change of --replication-factor deletes no records',
      );
    await eachTopic(session, await selectTopics(session, argv.name), 'would be altered', async (name) => {
      await checkDeletions(session.cluster, name, argv.delete);
      await alterConfigs(session.cluster, { type: ResourceType.topic, name }, changes, true);
    });
    return tellDryRun();
  }
  await eachTopic(session, await selectTopics(session, argv.name), 'altered', async (name) => {
    await checkDeletions(session.cluster, name, argv.delete);
    if (changes.length > 0) await alterTopic(session.cluster, name, changes);
    if (replicas !== undefined) await setReplicationFactor(session, name, replicas);
  });
}

/** Brokers accept the deletion of any key, so a misspelled one would look like a change. */
async function checkDeletions(cluster: Cluster, topic: string, keys: readonly string[]): Promise<void> {
  const doubtful = keys.filter((key) => !topicKeyByName.has(key));
  if (doubtful.length === 0) return;
  const settings = await describeTopicConfig(cluster, topic);
  const unknown = doubtful.find((key) => !settings.some((setting) => setting.key === key));
  if (unknown !== undefined)
    throw new ArgumentError(
      `--delete ${unknown}: topic ${topic} has no such setting. To list its settings, run: pyralog topic describe ${topic}`,
    );
}

async function addPartitions(
  session: Session,
  argv: Named & { readonly num: number | undefined; readonly total: number | undefined },
): Promise<void> {
  const { num, total } = argv;
  if (num === undefined && total === undefined)
    throw new ArgumentError('Missing count: --num (partitions to add) or --total (the new total)');
  await eachTopic(session, argv.name, 'altered', async (name) => {
    const { partitions } = await session.cluster.topic(name, false, []);
    await createPartitions(session.cluster, name, total ?? partitions.length + num!);
  });
}

async function trim(
  session: Session,
  argv: SessionArguments & {
    readonly name: string;
    readonly to: string;
    readonly partitions: string | undefined;
    readonly dryRun: boolean | undefined;
  },
): Promise<void> {
  const { cluster } = session;
  const point = parseTarget(argv.to);
  const topic = await cluster.topic(
    argv.name,
    false,
    parsePartitions('--partitions', argv.partitions) ?? undefined,
  );
  const indexes = chosenPartitions(topic, '--partitions', argv.partitions);
  const plan = await planTrim(cluster, topic, point, indexes);
  const trimmed = await (argv.dryRun ? checkTrim : applyTrim)(cluster, topic, plan);
  for (const { error } of trimmed) if (error !== null) session.failed(error);
  const rows = trimmed
    .filter(({ error }) => error === null)
    .map(({ endOffset, partition, previousStartOffset, startOffset }) => ({
      topic: topic.name,
      partition,
      startOffset,
      endOffset,
      deleted: startOffset - previousStartOffset,
    }));
  await session.show(rows, async () => {
    // Scripts match the three columns of a real run, so its count goes to standard error.
    const columns = ['TOPIC', 'PARTITION', 'START', ...(argv.dryRun ? ['END', 'DELETED'] : [])];
    const cells = rows.map((row) => [row.topic, row.partition, row.startOffset, row.endOffset, row.deleted]);
    await session.table(
      columns,
      cells.map((row) => row.slice(0, columns.length)),
    );
    const deleted = rows.reduce((sum, row) => sum + row.deleted, 0);
    if (!argv.dryRun && rows.length > 0) tell(`Deleted ${counted(deleted, 'offset')} of ${topic.name}\n`);
  });
  if (argv.dryRun) tellDryRun();
}

/** An upper bound, because markers and the gaps of compaction have offsets too. null: a leader is unavailable. */
async function countRecords(cluster: Cluster, { name: topic, partitions }: Topic): Promise<number | null> {
  const all = partitions.map(({ index }) => ({ topic, partition: index }));
  const logs = await logRanges(cluster, all, availableOffsets).catch(unknownCount);
  return logs?.length === all.length
    ? logs.reduce((sum, log) => sum + log.endOffset - log.startOffset, 0)
    : null;
}

async function remove(
  session: Session,
  names: readonly string[],
  isDryRun = false,
  acceptsLoss = false,
): Promise<void> {
  const { cluster } = session;
  const refusal = acceptsLoss ? null : await deletionRefusalOf(cluster, names, { known: new Map() });
  if (refusal !== null) throw new ArgumentError(refusal);
  const { topics } = await cluster.describe(names);
  const counts = new Map<string, { partitions: number; records: number | null }>();
  for (const topic of topics)
    counts.set(topic.name, {
      partitions: topic.partitions.length,
      records: await countRecords(cluster, topic),
    });
  const results: readonly Result[] = isDryRun
    ? topics.map(({ errorCode, name }) => ({
        name,
        error: errorCode === ErrorCode.NONE ? null : new ResponseError(errorCode, `Topic ${name}`),
      }))
    : await deleteTopics(cluster, names);
  for (const { error } of results) if (error !== null) session.failed(error);
  const rows = results
    .filter(({ error }) => error === null)
    .map(({ name }) => ({
      topic: name,
      result: isDryRun ? 'would be deleted' : 'deleted',
      ...counts.get(name)!,
    }));
  await session.show(rows, async () => {
    for (const { partitions, records, topic } of rows) {
      const contents =
        records === null ? 'an unknown number of records' : `up to ${counted(records, 'record')}`;
      await printDeletion(session, topic, `${contents} in ${counted(partitions, 'partition')}`, isDryRun);
    }
  });
  if (isDryRun) tellDryRun();
}

/** @throws ArgumentError  for a partition that does not exist. */
export function chosenPartitions(topic: Topic, option: string, text: string | undefined): readonly number[] {
  const all = topic.partitions.map(({ index }) => index);
  const chosen = parsePartitions(option, text) ?? all;
  const missing = chosen.find((index) => !all.includes(index));
  if (missing === undefined) return chosen;
  throw new ArgumentError(
    `${option} ${text}: topic ${topic.name} has no partition ${missing}, only 0 to ${all.length - 1}`,
  );
}

/** Applies an operation to several topics; a failure does not stop the others. */
async function eachTopic(
  session: Session,
  topics: readonly string[],
  done: string,
  work: (name: string) => Promise<void>,
): Promise<void> {
  const changed: { topic: string; result: string }[] = [];
  for (const name of topics) {
    try {
      await work(name);
      changed.push({ topic: name, result: done });
    } catch (error) {
      session.failed(error);
    }
  }
  await showResults(session, changed);
}

async function report(
  session: Session,
  results: readonly Result[],
  done: string,
  exceptions: ReadonlyMap<string, string> = new Map(),
): Promise<void> {
  for (const { error } of results) if (error !== null) session.failed(error);
  const fine = results.filter(({ error }) => error === null);
  await showResults(
    session,
    fine.map(({ name }) => ({ topic: name, result: exceptions.get(name) ?? done })),
  );
}

async function showResults(
  session: Session,
  rows: readonly { readonly topic: string; readonly result: string }[],
): Promise<void> {
  await session.show(rows, async () => {
    for (const { topic, result } of rows) await session.line(`${topic} ${result}`);
  });
}
