/** Arrangements of a stable group that do no harm by themselves, but may surprise its developer. */

import type { MetadataImage } from '../../metadata/types';
import { NEW_GROUP_CAUTION } from '../../text/cautions';
import { counted } from '../../text/counted';
import { visibleName } from '../../text/printable';
import type { GroupMember, GroupState } from './group-members';
import { type Finding, NAME_LENGTH_MAX } from './observer';

/** A new release of a service overlaps with the old one for a moment. */
const LASTING_MS = 6_000;

export function arrangementOf(
  { isStreams, members: all, phase }: GroupState,
  image: MetadataImage,
): Finding | null {
  const members = all.filter(({ isConnected }) => isConnected);
  const [first] = members;
  if (first === undefined || phase !== 'stable' || isStreams || members.some(({ topics }) => topics === null))
    return null;
  const note = { isNote: true, lastingMs: LASTING_MS };
  const other = members.find(({ topics }) => topics!.join() !== first.topics!.join());
  if (other !== undefined)
    return {
      ...note,
      ...other.client,
      code: 'different-subscriptions',
      cause:
        'The members of the group subscribe to different topics, so a restart of one rebalances them all.',
      remedy: `Subscribe all members to the same topics, or give each application its own group.id. ${NEW_GROUP_CAUTION}`,
      hint: subscriptionsHint([first, other]),
    };
  const topics = first.topics!.flatMap((name) => image.topicsByName.get(name) ?? []);
  const partitionCount = topics.reduce((sum, { partitions }) => sum + partitions.length, 0);
  if (partitionCount === 0)
    return {
      ...note,
      ...first.client,
      code: 'no-subscribed-topic',
      cause: 'The group has nothing to read, because no existing topic matches its subscription.',
      remedy:
        first.topics!.length > 0
          ? 'Correct the names, or create the topic.'
          : 'Correct the pattern, or create the topic and then restart the consumer: KafkaJS matches a pattern only when it subscribes.',
      hint: subscriptionsHint([first]),
    };
  if (members.length <= partitionCount) return null;
  const isIdle = ({ assigned }: GroupMember): boolean =>
    [...assigned.values()].every(({ length }) => length === 0);
  return {
    ...note,
    ...(members.find(isIdle) ?? first).client,
    code: 'idle-members',
    topic: topics[0]!.name,
    cause: `The group has ${members.length} members, but ${topics.length === 1 ? `topic ${topics[0]!.name} has` : 'its topics have'} only ${counted(partitionCount, 'partition')}, so some members receive nothing.`,
    remedy: `Run fewer members, or add partitions (see \`pyralog topic add-partitions --help\`), which moves keys to other partitions. If each member should receive all records, give each its own group.id. ${NEW_GROUP_CAUTION}`,
  };
}

/** Copies what it needs, because the list of problems keeps the function. */
export function subscriptionsHint(members: readonly GroupMember[]) {
  const short = (name: string): string => Buffer.from(name.slice(0, NAME_LENGTH_MAX)).toString();
  return hintOf(
    members.map(({ client, topics }) => ({
      clientId: short(client.clientId ?? ''),
      topics: (topics ?? []).slice(0, 6).map(short),
    })),
  );
}

const listed = (names: readonly string[]): string =>
  names.length === 0
    ? 'no topic'
    : `${names.slice(0, 5).map(visibleName).join(', ')}${names.length > 5 ? ' and more' : ''}`;

const hintOf =
  (members: readonly { readonly clientId: string; readonly topics: readonly string[] }[]) =>
  (seesTopic: (name: string) => boolean): string | null =>
    members.every(({ topics }) => topics.every(seesTopic))
      ? members
          .map(({ clientId, topics }) => `Client ${visibleName(clientId)} subscribes to ${listed(topics)}.`)
          .join(' ')
      : null;
