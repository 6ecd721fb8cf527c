/** `pyralog group …` */
import type { Argv } from 'yargs';
import { findGroup } from '../../client/admin/group-descriptions';
import { commitOffsets, deleteGroup, listGroups } from '../../client/admin/groups';
import { describeGroupLag, type GroupLag, groupOffsets } from '../../client/admin/lag';
import { moveShareGroup } from '../../client/admin/share-groups';
import type { Cluster, Topic } from '../../client/cluster';
import { ArgumentError } from './output';
import { offsetsAt, POINT_HELP, parsePoint } from './points';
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
        own.positional('name', { type: 'string', array: true, demandOption: true, describe: 'Groups' }),
      (argv) => inSession(argv, (session) => remove(session, argv.name)),
    )
    .command(
      'seek <name>',
      'Reset the offsets of a group that has no members',
      (own) =>
        own
          .positional('name', { type: 'string', demandOption: true, describe: 'Group' })
          .option('to', { alias: 'o', type: 'string', describe: POINT_HELP })
          .option('to-group', { type: 'string', describe: 'Copy the offsets of another group' })
          .option('topic', {
            alias: 't',
            type: 'string',
            array: true,
            nargs: 1,
            default: [] as string[],
            describe: 'TOPIC or TOPIC:0,2,5-7; may be repeated',
            defaultDescription: 'every partition with a committed offset',
          })
          .option('dry-run', {
            type: 'boolean',
            default: false,
            describe: 'Show the new offsets without committing them',
          })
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
    for (const [at, { group, state, protocol, members, places }] of described.entries()) {
      if (at > 0) await session.line('');
      const lag = groups[at]!.totalLag;
      const assignor = protocol === '' ? '' : `  assignor ${protocol}`;
      await session.line(`${group}  state ${state}  members ${members}${assignor}  lag ${lag}`);
      if (places.length === 0) continue;
      await session.table(
        ['TOPIC', 'PARTITION', 'COMMITTED', 'END', 'LAG', 'MEMBER', 'CLIENT', 'HOST'],
        places.map((topicPartition) => [
          topicPartition.topic,
          topicPartition.partition,
          topicPartition.committed,
          topicPartition.end,
          topicPartition.lag,
          topicPartition.member,
          topicPartition.clientId,
          topicPartition.host,
        ]),
      );
    }
  });
}

/** The shape of the JSON output. */
const toOutput = ({ assignor, group, members, partitions, state }: GroupLag) => ({
  group,
  state,
  protocol: assignor,
  members: members.length,
  places: partitions.map(({ endOffset, lag, members, offset, partition, topic }) => ({
    topic,
    partition,
    committed: offset,
    end: endOffset,
    lag,
    member: joinDistinct(members.map(({ memberId }) => memberId)),
    clientId: joinDistinct(members.map(({ clientId }) => clientId)),
    host: joinDistinct(members.map(({ host }) => host.replace(/^\//, ''))),
  })),
});

const joinDistinct = (values: readonly string[]): string | null =>
  values.length === 0 ? null : [...new Set(values)].join(', ');

async function remove(session: Session, names: readonly string[]): Promise<void> {
  const deleted: { group: string; result: string }[] = [];
  for (const name of names) {
    const { error } = await deleteGroup(session.cluster, name);
    if (error !== null) session.failed(error);
    else deleted.push({ group: name, result: 'deleted' });
  }
  await session.show(deleted, async () => {
    for (const { group, result } of deleted) await session.line(`${group} ${result}`);
  });
}

interface Move {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

async function seek(
  session: Session,
  argv: SessionArguments & {
    readonly name: string;
    readonly to: string | undefined;
    readonly toGroup: string | undefined;
    readonly topic: readonly string[];
    readonly dryRun: boolean;
  },
): Promise<void> {
  const { cluster } = session;
  if (argv.to === undefined && argv.toGroup === undefined)
    throw new ArgumentError('Missing target: --to POINT or --to-group GROUP');
  const group = await findGroup(cluster, argv.name);
  const known = await groupOffsets(cluster, argv.name, group);
  const source =
    argv.toGroup === undefined
      ? known
      : await groupOffsets(cluster, argv.toGroup, await findGroup(cluster, argv.toGroup));
  const chosen = await chosenTopics(cluster, argv.topic, source);
  if (chosen.length === 0)
    throw new ArgumentError(
      `Group ${argv.toGroup ?? argv.name} has no committed offsets: specify topics with --topic`,
    );
  const moves: Move[] = [];
  for (const { topic, indexes } of chosen) {
    const offsets =
      argv.to === undefined
        ? new Map(source.filter((one) => one.topic === topic.name).map((one) => [one.partition, one.offset]))
        : await offsetsAt(cluster, topic, parsePoint('--to', argv.to, Date.now()), indexes);
    for (const partition of indexes) {
      const offset = offsets.get(partition);
      if (offset !== undefined) moves.push({ topic: topic.name, partition, offset });
    }
  }
  if (!argv.dryRun)
    await (group?.type === 'share' ? moveShareGroup : commitOffsets)(cluster, argv.name, moves);
  const before = new Map(known.map(({ topic, partition, offset }) => [`${topic} ${partition}`, offset]));
  const rows = moves.map(({ topic, partition, offset }) => ({
    topic,
    partition,
    before: before.get(`${topic} ${partition}`) ?? null,
    after: offset,
  }));
  await session.show(rows, () =>
    session.table(
      ['TOPIC', 'PARTITION', 'BEFORE', 'AFTER'],
      rows.map((row) => [row.topic, row.partition, row.before, row.after]),
    ),
  );
}

async function chosenTopics(
  cluster: Cluster,
  args: readonly string[],
  known: readonly Omit<Move, 'offset'>[],
): Promise<readonly { readonly topic: Topic; readonly indexes: readonly number[] }[]> {
  if (args.length > 0) {
    return Promise.all(
      args.map(async (word) => {
        const colon = word.indexOf(':');
        const topic = await cluster.topic(colon < 0 ? word : word.slice(0, colon));
        const text = colon < 0 ? undefined : word.slice(colon + 1);
        return { topic, indexes: chosenPartitions(topic, '--topic', text) };
      }),
    );
  }
  const names = [...new Set(known.map(({ topic }) => topic))];
  return Promise.all(
    names.map(async (name) => ({
      topic: await cluster.topic(name),
      indexes: known.filter(({ topic }) => topic === name).map(({ partition }) => partition),
    })),
  );
}
