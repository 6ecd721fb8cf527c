/** `pyralog group …` */
import type { Argv } from 'yargs';
import { ErrorCode } from '../../../protocol';
import { deleteGroup, listGroups } from '../../client/admin/groups';
import {
  logRanges,
  offsetsByKey,
  partitionKey,
  partitionName,
  type TopicPartition,
} from '../../client/admin/offsets';
import { POINT_HELP } from '../../client/admin/points';
import type { Cluster } from '../../client/cluster';
import {
  applyOffsetReset,
  partitionsToReset,
  planOffsetReset,
  readGroupState,
  shiftOf,
} from '../../client/consume/reset-offsets';
import { ResponseError } from '../../client/errors';
import { describeGroupLag, type GroupLag } from '../../client/status/group-lag';
import { counted } from '../../text/counted';
import { lagRange } from '../../text/lag-range';
import { dryRunOption, printDeletion, tellDryRun, unknownCount } from './dry-run';
import { ArgumentError, tell } from './output';
import { parseTarget } from './points';
import { inSession, type Session, type SessionArguments, withSessionOptions } from './session';
import { chosenPartitions } from './topic';

export function groupCommand(command: Argv): Argv {
  return withSessionOptions(command)
    .usage('$0 group <what>')
    .command(
      'list',
      'List groups and their states',
      (own) => own,
      (argv) => inSession(argv, list),
    )
    .command(
      'describe <name...>',
      'Show members, committed offsets and lag',
      (own) =>
        own.positional('name', { type: 'string', array: true, demandOption: true, describe: 'Groups' }),
      (argv) => inSession(argv, (session) => describe(session, argv.name)),
    )
    .command(
      'delete <name...>',
      'Delete empty groups and their offsets',
      (own) =>
        own
          .positional('name', { type: 'string', array: true, demandOption: true, describe: 'Groups' })
          .option('dry-run', dryRunOption),
      (argv) => inSession(argv, (session) => remove(session, argv.name, argv.dryRun)),
    )
    .command(
      'seek <name>',
      'Reset the offsets of a group that has no members',
      (own) =>
        own
          .positional('name', { type: 'string', demandOption: true, describe: 'Group' })
          .option('to', { alias: 'o', type: 'string', describe: `${POINT_HELP}; or current+N or current-N` })
          .option('to-group', { type: 'string', describe: 'Copy the offsets of another group' })
          .option('topic', {
            alias: 't',
            type: 'string',
            array: true,
            nargs: 1,
            default: [] as string[],
            describe: 'TOPIC or TOPIC:0,2,5-7; may be repeated',
            defaultDescription: "every partition of the group's topics",
          })
          .option('dry-run', dryRunOption)
          .conflicts('to', 'to-group'),
      (argv) => inSession(argv, (session) => seek(session, argv)),
    )
    .demandCommand(1, 'Missing subcommand, for example: pyralog group list') as Argv;
}

async function list(session: Session): Promise<void> {
  const groups = await listGroups(session.cluster);
  await session.show(groups, () =>
    session.table(
      ['GROUP', 'STATE', 'TYPE', 'PROTOCOL', 'COORDINATOR'],
      groups.map(({ group, state, type, protocol, coordinator }) => [
        group,
        state,
        type,
        protocol,
        coordinator,
      ]),
    ),
  );
}

async function describe(session: Session, names: readonly string[]): Promise<void> {
  const groups: GroupLag[] = [];
  for (const name of names) {
    try {
      groups.push(await describeGroupLag(session.cluster, name));
    } catch (error) {
      session.failed(error);
    }
  }
  const described = groups.map(toOutput);
  await session.show(described, async () => {
    for (const [at, { group, state, protocol, members, partitions }] of described.entries()) {
      if (at > 0) await session.line('');
      const lag = lagRange(
        groups[at]!.totalLag,
        partitions.reduce((sum, one) => sum + (one.uncommitted ?? 0), 0),
      );
      const assignor = protocol === '' ? '' : `  assignor ${protocol}`;
      await session.line(`${group}  state ${state}  members ${members}${assignor}  lag ${lag}`);
      if (partitions.length === 0) continue;
      await session.table(
        ['TOPIC', 'PARTITION', 'COMMITTED', 'END', 'LAG', 'MEMBER', 'CLIENT', 'HOST'],
        partitions.map((topicPartition) => [
          topicPartition.topic,
          topicPartition.partition,
          topicPartition.committed,
          topicPartition.end,
          topicPartition.uncommitted ? lagRange(null, topicPartition.uncommitted) : topicPartition.lag,
          topicPartition.member,
          topicPartition.clientId,
          topicPartition.host,
        ]),
      );
      for (const one of partitions)
        if (one.note !== null && one.committed !== null) tell(`${partitionName(one)}: ${one.note}\n`);
    }
  });
  for (const { group, partitions } of groups) {
    const all = await partitionsOfTopics(session.cluster, partitions);
    tellOmitted(group, all, partitions, 'the list and the lag leave out');
    tellUnknownLag(group, partitions);
  }
}

/** All partitions of the topics of `some`. They serve only for a note, so a failed request returns none. */
async function partitionsOfTopics(
  cluster: Cluster,
  some: readonly TopicPartition[],
): Promise<readonly TopicPartition[]> {
  const view = await cluster.describe([...new Set(some.map(({ topic }) => topic))]).catch(unknownCount);
  return (view?.topics ?? []).flatMap(({ name, partitions }) =>
    partitions.map(({ index }) => ({ topic: name, partition: index })),
  );
}

const NAMED_PARTITIONS_MAX = 10;

const shortList = (names: readonly (number | string)[]): string =>
  names.slice(0, NAMED_PARTITIONS_MAX).join(', ') + (names.length > NAMED_PARTITIONS_MAX ? ', ...' : '');

function tellUnknownLag(group: string, partitions: GroupLag['partitions']): void {
  const unknown = partitions.filter(({ endOffset, offset }) => offset !== null && endOffset === null);
  if (unknown.length === 0) return;
  tell(
    `Warning: the lag of group ${group} leaves out ${counted(unknown.length, 'partition')} whose end offset is unavailable (${shortList(unknown.map(partitionName))})\n`,
  );
}

/** As in `kafka-consumer-groups`, a partition without an offset gets no row. This names them on standard error. */
function tellOmitted(
  group: string,
  all: readonly TopicPartition[],
  shown: readonly TopicPartition[],
  effect: string,
): void {
  const shownKeys = new Set(shown.map(partitionKey));
  const omitted = new Map<string, Set<number>>();
  for (const { partition, topic } of all.filter((one) => !shownKeys.has(partitionKey(one))))
    omitted.set(topic, (omitted.get(topic) ?? new Set<number>()).add(partition));
  for (const [topic, indexes] of omitted) {
    tell(
      `Group ${group} has no committed offset in ${counted(indexes.size, 'partition')} of ${topic} (${shortList([...indexes])}), which ${effect}\n`,
    );
  }
}

/** The shape of the JSON output. */
const toOutput = ({ assignor, group, members, partitions, state }: GroupLag) => ({
  group,
  state,
  protocol: assignor,
  members: members.length,
  partitions: partitions.map(({ endOffset, lag, members, note, offset, partition, topic, uncommitted }) => ({
    topic,
    partition,
    committed: offset,
    end: endOffset,
    lag,
    ...(uncommitted > 0 && { uncommitted }),
    note,
    member: joinDistinct(members.map(({ memberId }) => memberId)),
    clientId: joinDistinct(members.map(({ clientId }) => clientId)),
    host: joinDistinct(members.map(({ host }) => host.replace(/^\//, ''))),
  })),
});

const joinDistinct = (values: readonly string[]): string | null =>
  values.length === 0 ? null : [...new Set(values)].join(', ');

/** Returns the number of offsets that the group had, or null if that is unknown. */
async function removeOne(cluster: Cluster, group: string): Promise<number | null> {
  const state = await readGroupState(cluster, group).catch(unknownCount);
  const { error } = await deleteGroup(cluster, group);
  if (error !== null) throw error;
  return state?.offsets.length ?? null;
}

/** Like `removeOne`, but changes nothing. */
async function checkRemoval(cluster: Cluster, group: string): Promise<number> {
  const { exists, obstacle, offsets } = await readGroupState(cluster, group);
  if (!exists) throw new ResponseError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${group}`);
  if (obstacle !== null) throw new ResponseError(ErrorCode.NON_EMPTY_GROUP, `Group ${group}`, obstacle);
  return offsets.length;
}

async function remove(session: Session, names: readonly string[], isDryRun = false): Promise<void> {
  const rows: { group: string; result: string; offsets: number | null }[] = [];
  for (const group of names) {
    try {
      const offsets = await (isDryRun ? checkRemoval : removeOne)(session.cluster, group);
      rows.push({ group, result: isDryRun ? 'would be deleted' : 'deleted', offsets });
    } catch (error) {
      session.failed(error);
    }
  }
  await session.show(rows, async () => {
    for (const { group, offsets } of rows) {
      const contents = offsets === null ? 'an unknown number of offsets' : counted(offsets, 'offset');
      await printDeletion(session, group, contents, isDryRun);
    }
  });
  if (isDryRun) tellDryRun();
}

async function seek(
  session: Session,
  argv: SessionArguments & {
    readonly name: string;
    readonly to: string | undefined;
    readonly toGroup: string | undefined;
    readonly topic: readonly string[];
    readonly dryRun: boolean | undefined;
  },
): Promise<void> {
  const { cluster } = session;
  if (argv.to === undefined && argv.toGroup === undefined)
    throw new ArgumentError('Missing target: --to POINT or --to-group GROUP');
  const point = argv.to === undefined ? null : (shiftOf(argv.to) ?? parseTarget(argv.to));
  const state = await readGroupState(cluster, argv.name);
  const source = argv.toGroup === undefined ? state : await readGroupState(cluster, argv.toGroup);
  const chosen =
    argv.topic.length > 0
      ? await partitionsNamed(cluster, argv.topic)
      : point === null
        ? source.offsets
        : await partitionsToReset(cluster, state, point);
  if (chosen.length === 0) {
    const detail = point === null ? ' to copy' : ': specify topics with --topic';
    throw new ArgumentError(`Group ${source.group} has no committed offsets${detail}`);
  }
  const offsets = offsetsByKey(source.offsets);
  const logs = await logRanges(
    cluster,
    chosen.filter((one) => point !== null || offsets.has(partitionKey(one))),
  );
  if (logs.length === 0)
    throw new ArgumentError(`Group ${source.group} has no committed offsets in these partitions`);
  const plan = await planOffsetReset(cluster, state, logs, point ?? { kind: 'offsets', offsets });
  if (!argv.dryRun) await applyOffsetReset(cluster, plan);
  else if (state.obstacle !== null) tell(`Warning: ${state.obstacle}\n`);
  for (const warning of plan.warnings) tell(`Warning: ${warning}\n`);
  const rows = plan.moves.map(({ before, offset, partition, topic }) => ({
    topic,
    partition,
    before,
    after: offset,
  }));
  await session.show(rows, () =>
    session.table(
      ['TOPIC', 'PARTITION', 'BEFORE', 'AFTER'],
      rows.map((row) => [row.topic, row.partition, row.before, row.after]),
    ),
  );
  const all = argv.topic.length === 0 ? await partitionsOfTopics(cluster, chosen) : chosen;
  tellOmitted(source.group, all, logs, 'this command skips');
  if (argv.dryRun) tellDryRun();
}

/** Resolves arguments such as `orders` and `orders:0,2`. */
async function partitionsNamed(
  cluster: Cluster,
  args: readonly string[],
): Promise<readonly TopicPartition[]> {
  const lists = args.map(async (word) => {
    const colon = word.indexOf(':');
    const topic = await cluster.topic(colon < 0 ? word : word.slice(0, colon), false, []);
    const indexes = chosenPartitions(topic, '--topic', colon < 0 ? undefined : word.slice(colon + 1));
    return indexes.map((partition) => ({ topic: topic.name, partition }));
  });
  return (await Promise.all(lists)).flat();
}
