/**
 * Tracks the partitions for which a share group has state in `__share_group_state`. Only those are assigned:
 * the state is initialized before the first member reads, and deleted before the group is.
 */
import type { GroupRecord } from '../../../../protocol';
import type { MetadataImage } from '../../../metadata/types';
import type { Assignment } from '../assignors/assignment';

export interface TopicState {
  readonly name: string;
  /** Ascending. */
  readonly partitions: readonly number[];
}

type TopicStates = ReadonlyMap<string, TopicState>;

/** By topic id. */
export interface GroupTopics {
  readonly initializing: TopicStates;
  readonly initialized: TopicStates;
  /** The values are topic names. */
  readonly deleting: ReadonlyMap<string, string>;
}

export const NO_TOPICS: GroupTopics = {
  initializing: new Map<string, TopicState>(),
  initialized: new Map<string, TopicState>(),
  deleting: new Map<string, string>(),
};

type Value = NonNullable<
  Extract<GroupRecord, { readonly name: 'ShareGroupStatePartitionMetadata' }>['value']
>;

export function topicsOf({ deletingTopics, initializedTopics, initializingTopics }: Value): GroupTopics {
  const read = (topics: Value['initializedTopics']): TopicStates =>
    new Map(topics.map(({ partitions, topicId, topicName }) => [topicId, { name: topicName, partitions }]));
  return {
    initializing: read(initializingTopics),
    initialized: read(initializedTopics),
    deleting: new Map(deletingTopics.map(({ topicId, topicName }) => [topicId, topicName])),
  };
}

export function writtenTopics({ deleting, initialized, initializing }: GroupTopics) {
  const written = (topics: TopicStates) =>
    [...topics].map(([topicId, { name, partitions }]) => ({
      topicId,
      topicName: name,
      partitions: [...partitions],
    }));
  return {
    initializingTopics: written(initializing),
    initializedTopics: written(initialized),
    deletingTopics: [...deleting].map(([topicId, topicName]) => ({ topicId, topicName })),
  };
}

export function joined(some: TopicStates, others: TopicStates): TopicStates {
  const all = new Map(some);
  for (const [topicId, { name, partitions }] of others) {
    const both = new Set([...(some.get(topicId)?.partitions ?? []), ...partitions]);
    all.set(topicId, { name, partitions: [...both].sort((one, other) => one - other) });
  }
  return all;
}

export function without(topics: TopicStates, removed: Assignment): TopicStates {
  const left = new Map(topics);
  for (const [topicId, partitions] of removed) {
    const topic = topics.get(topicId);
    if (topic === undefined) continue;
    const gone = new Set(partitions);
    const kept = topic.partitions.filter((partition) => !gone.has(partition));
    if (kept.length === 0) left.delete(topicId);
    else left.set(topicId, { ...topic, partitions: kept });
  }
  return left;
}

/** Partitions of the subscribed topics that are not in `begun`. */
export function notBegun(
  names: Iterable<string>,
  begun: TopicStates,
  { topicsByName }: MetadataImage,
): TopicStates {
  const missing = new Map<string, TopicState>();
  for (const name of new Set(names)) {
    const topic = topicsByName.get(name);
    if (topic === undefined) continue;
    const known = new Set(begun.get(topic.id)?.partitions);
    const partitions = topic.partitions.map(({ index }) => index).filter((index) => !known.has(index));
    if (partitions.length > 0) missing.set(topic.id, { name, partitions });
  }
  return missing;
}

/** null if the group has none of these topics. */
export function forgetting(topics: GroupTopics, removed: ReadonlySet<string>): GroupTopics | null {
  const { deleting, initialized, initializing } = topics;
  const isAny = [initializing, initialized, deleting].some((some) =>
    [...some.keys()].some((topicId) => removed.has(topicId)),
  );
  if (!isAny) return null;
  const kept = <Kept>(some: ReadonlyMap<string, Kept>): ReadonlyMap<string, Kept> =>
    new Map([...some].filter(([topicId]) => !removed.has(topicId)));
  return { initializing: kept(initializing), initialized: kept(initialized), deleting: kept(deleting) };
}
