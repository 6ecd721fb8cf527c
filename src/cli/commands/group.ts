/** `pyralog group …` */
import type { Argv } from 'yargs';
import { ErrorCode } from '../../../protocol';
import type { Cluster, Topic } from '../../client/cluster';
import { RefusedError } from '../../client/errors';
import { describeAnyGroup, type GroupDescription } from '../../client/group-descriptions';
import {
  type CommittedOffset,
  commitOffsets,
  committedOffsets,
  deleteGroup,
  type GroupMember,
  listGroups,
} from '../../client/groups';
import { latestTimestamp, listOffsets } from '../../client/offsets';
import { moveShareGroup, type ShareOffset, shareOffsets } from '../../client/share-groups';
import { ArgumentError } from './output';
import { offsetsAt, POINT_HELP, parsePoint } from './points';
import { inSession, type Session, type SessionArguments, withSessionOptions } from './session';
import { chosenPartitions } from './topic';

export function groupCommand(command: Argv): Argv {
  return withSessionOptions(command)
    .usage('$0 group <what>')
    .command(
      'list',
      'Groups with their states',
      (own) => own,
      (argv) => inSession(argv, list),
    )
    .command(
      'describe <name...>',
      'Members, positions and lag',
      (own) =>
        own.positional('name', { type: 'string', array: true, demandOption: true, describe: 'Groups' }),
      (argv) => inSession(argv, (session) => describe(session, argv.name)),
    )
    .command(
      'delete <name...>',
      'Delete empty groups with their positions',
      (own) =>
        own.positional('name', { type: 'string', array: true, demandOption: true, describe: 'Groups' }),
      (argv) => inSession(argv, (session) => remove(session, argv.name)),
    )
    .command(
      'seek <name>',
      'Set the positions of a group without members',
      (own) =>
        own
          .positional('name', { type: 'string', demandOption: true, describe: 'Group' })
          .option('to', { alias: 'o', type: 'string', describe: POINT_HELP })
          .option('to-group', { type: 'string', describe: 'Positions of another group' })
          .option('topic', {
            alias: 't',
            type: 'string',
            array: true,
            nargs: 1,
            default: [] as string[],
            describe: 'TOPIC or TOPIC:0,2,5-7; may be repeated',
            defaultDescription: 'what the group has positions in',
          })
          .option('dry-run', { type: 'boolean', default: false, describe: 'Show, and change nothing' })
          .conflicts('to', 'to-group'),
      (argv) => inSession(argv, (session) => seek(session, argv)),
    )
    .demandCommand(1, 'Name what to do, for instance: pyralog group list') as Argv;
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

interface Place {
  readonly topic: string;
  readonly partition: number;
  readonly committed: number | null;
  readonly end: number | null;
  readonly lag: number | null;
  readonly member: string | null;
  readonly clientId: string | null;
  readonly host: string | null;
}

async function describe(session: Session, names: readonly string[]): Promise<void> {
  const described: { group: string; state: string; protocol: string; members: number; places: Place[] }[] =
    [];
  for (const name of names) {
    try {
      const group = await findGroup(session.cluster, name);
      const offsets = await positionsOf(session.cluster, group, name);
      const isUnknown = group === null || group.state === 'Dead';
      // Groups that no API here describes: their positions and states are shown all the same.
      const listed = isUnknown ? (await listGroups(session.cluster)).find((one) => one.group === name) : null;
      if (isUnknown && listed === undefined && offsets.length === 0)
        throw new RefusedError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${name}`, 'there is no such group');
      described.push({
        group: name,
        state: (isUnknown ? listed?.state : group.state) ?? '',
        protocol: group?.assignor ?? '',
        members: group?.members.length ?? 0,
        places: await placesOf(session.cluster, group, offsets),
      });
    } catch (error) {
      session.failed(error);
    }
  }
  await session.show(described, async () => {
    for (const [at, { group, state, protocol, members, places }] of described.entries()) {
      if (at > 0) await session.line('');
      const lag = places.reduce((sum, place) => sum + (place.lag ?? 0), 0);
      const assignor = protocol === '' ? '' : `  assignor ${protocol}`;
      await session.line(`${group}  state ${state}  members ${members}${assignor}  lag ${lag}`);
      if (places.length === 0) continue;
      await session.table(
        ['TOPIC', 'PARTITION', 'COMMITTED', 'END', 'LAG', 'MEMBER', 'CLIENT', 'HOST'],
        places.map((place) => [
          place.topic,
          place.partition,
          place.committed,
          place.end,
          place.lag,
          place.member,
          place.clientId,
          place.host,
        ]),
      );
    }
  });
}

async function findGroup(cluster: Cluster, name: string): Promise<GroupDescription | null> {
  try {
    return await describeAnyGroup(cluster, name);
  } catch (error) {
    if (error instanceof RefusedError && error.errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return null;
    throw error;
  }
}

const positionsOf = (
  cluster: Cluster,
  group: GroupDescription | null,
  name: string,
): Promise<readonly (CommittedOffset | ShareOffset)[]> =>
  (group?.type === 'share' ? shareOffsets : committedOffsets)(cluster, name);

/** All partitions with a committed offset or an owner. */
async function placesOf(
  cluster: Cluster,
  group: GroupDescription | null,
  offsets: readonly (CommittedOffset | ShareOffset)[],
): Promise<Place[]> {
  const committed = new Map(offsets.map((one) => [`${one.topic} ${one.partition}`, one]));
  /** Members of a share group have partitions in common. */
  const holders = new Map<string, GroupMember[]>();
  const places = new Map(
    offsets.map(({ topic, partition }) => [`${topic} ${partition}`, { topic, partition }]),
  );
  for (const member of group?.members ?? []) {
    for (const { topic, partitions } of member.assigned) {
      for (const partition of partitions) {
        const others = holders.get(`${topic} ${partition}`);
        if (others === undefined) holders.set(`${topic} ${partition}`, [member]);
        else others.push(member);
        places.set(`${topic} ${partition}`, { topic, partition });
      }
    }
  }
  const ends = await endsOf(cluster, [...new Set([...places.values()].map(({ topic }) => topic))]);
  return [...places]
    .map(([key, { topic, partition }]) => {
      const position = committed.get(key);
      const offset = position?.offset ?? null;
      const end = ends.get(key) ?? null;
      const lag = offset === null || end === null ? null : Math.max(0, end - offset);
      const members = holders.get(key) ?? [];
      return {
        topic,
        partition,
        committed: offset,
        end,
        lag: position !== undefined && 'lag' in position ? position.lag : lag,
        member: allOf(members.map(({ memberId }) => memberId)),
        clientId: allOf(members.map(({ clientId }) => clientId)),
        host: allOf(members.map(({ host }) => host.replace(/^\//, ''))),
      };
    })
    .sort((left, right) =>
      left.topic === right.topic ? left.partition - right.partition : left.topic < right.topic ? -1 : 1,
    );
}

/** Each word once; null: there is none. */
const allOf = (words: readonly string[]): string | null =>
  words.length === 0 ? null : [...new Set(words)].join(', ');

/** End offset by `topic partition`; deleted topics have none. */
async function endsOf(cluster: Cluster, topics: readonly string[]): Promise<ReadonlyMap<string, number>> {
  const ends = new Map<string, number>();
  if (topics.length === 0) return ends;
  const view = await cluster.describe(topics);
  for (const topic of view.topics) {
    if (topic.errorCode !== ErrorCode.NONE) continue;
    const led = topic.partitions.filter(({ leaderId }) => leaderId >= 0).map(({ index }) => index);
    for (const [index, offset] of await listOffsets(cluster, topic, latestTimestamp, led)) {
      ends.set(`${topic.name} ${index}`, offset);
    }
  }
  return ends;
}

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
    throw new ArgumentError('Say where to: --to POINT or --to-group GROUP');
  const group = await findGroup(cluster, argv.name);
  const known = await positionsOf(cluster, group, argv.name);
  const source =
    argv.toGroup === undefined
      ? known
      : await positionsOf(cluster, await findGroup(cluster, argv.toGroup), argv.toGroup);
  const chosen = await chosenTopics(cluster, argv.topic, source);
  if (chosen.length === 0)
    throw new ArgumentError(`Group ${argv.toGroup ?? argv.name} has no positions: name topics with --topic`);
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
  words: readonly string[],
  known: readonly Omit<Move, 'offset'>[],
): Promise<readonly { readonly topic: Topic; readonly indexes: readonly number[] }[]> {
  if (words.length > 0) {
    return Promise.all(
      words.map(async (word) => {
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
