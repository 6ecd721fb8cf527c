/** Creates the topics of a mirror, and keeps their partition counts and settings equal to the source's. */
import { ErrorCode, errorName, zeroUuid } from '../../../../protocol';
import { type Cluster, type Topic, uuidText } from '../../../client/cluster';
import { ResourceType } from '../../../config/config-entry';
import {
  isLocalTopicKey,
  MIRROR_NAME,
  MIRROR_RESOURCE_TYPE,
  MIRROR_SOURCE_TOPIC_ID,
  mirrorPartitionKey,
} from '../../../config/mirror-config';
import { sourceValue } from '../../../config/topic-config';
import { configsOf } from '../../../metadata/image';
import { SCHEMAS_TOPIC_CONFIGS, SCHEMAS_TOPIC_NAME } from '../../../metadata/schemas-topic';
import { isInternalTopicName } from '../../../metadata/topic-names';
import type {
  AlteredResource,
  CreatableTopic,
  GrownTopic,
  Metadata,
  MetadataImage,
  Result,
  TopicImage,
} from '../../../metadata/types';
import { matcherOf } from '../../common/patterns';
import { describeSettings } from '../../common/settings';
import { TIMEOUT_MS } from './clients';
import { alteration, type Change, type Definition } from './definition';

export interface TopicReport {
  readonly problems: readonly string[];
  readonly skippedKeys: readonly string[];
  readonly unmatched: readonly string[];
  readonly partitionCount: number;
  /** The topics here whose source is still the one that was copied. */
  readonly followed: ReadonlySet<string>;
}

const TOPICS_PER_REQUEST = 20;
const NO_ID = uuidText(zeroUuid);

export async function syncTopics(
  source: Cluster,
  metadata: Metadata,
  definition: Definition,
): Promise<TopicReport> {
  const patterns = definition.list('topics');
  const [isIncluded, isExcluded] = [matcherOf(patterns), matcherOf(definition.list('topics.exclude'))];
  const mirrored = new Set(definition.topics.map(({ name }) => name));
  const { clusterId, topics: all } = await source.describe(null);
  const topics = all.filter(
    ({ isInternal, name }) =>
      mirrored.has(name) ||
      (!isInternal &&
        !isInternalTopicName(name) &&
        isIncluded(name) &&
        !isExcluded(name) &&
        !isOfOtherStage(metadata.image, definition, name)),
  );
  const problems = patterns
    .filter((pattern) => !pattern.includes('*') && !all.some(({ name }) => name === pattern))
    .map((name) => `${name}: the source has no such topic, or does not allow describing it`);
  const described = await describeSettings(
    source,
    topics.map(({ name }) => name),
    clusterId === metadata.image.clusterId ? configsOf(metadata.image, ResourceType.broker, '') : null,
  );
  const plan: Plan = { created: [], grown: [], altered: [] };
  const [skippedKeys, followed] = [new Set<string>(), new Set<string>()];
  for (const topic of topics) {
    const { id, name, partitions } = topic;
    const settings = described.get(name)!;
    const here = metadata.image.topicsByName.get(name);
    if (settings instanceof Error) problems.push(settings.message);
    else if (partitions.length === 0) problems.push(`${name}: ${errorName(topic.errorCode)} in the source`);
    else if (here !== undefined && here.configs.get(MIRROR_NAME) !== definition.name)
      problems.push(
        `${name} already exists here: leave it out with --exclude, or delete it here if its records are not needed`,
      );
    // The leaders of its partitions report a topic that was created again.
    else if ((here?.configs.get(MIRROR_SOURCE_TOPIC_ID) ?? id) === id) {
      for (const key of settings.skipped) skippedKeys.add(key);
      followed.add(name);
      planTopic(plan, topic, settings.copied, here, definition);
    }
  }
  problems.push(...(await apply(plan, metadata, definition)));
  const partitionCount = topics.reduce((sum, { partitions }) => sum + partitions.length, 0);
  const names = all.map(({ name }) => name);
  const unmatched = patterns.filter((pattern) => pattern.includes('*') && !names.some(matcherOf([pattern])));
  return { problems, skippedKeys: [...skippedKeys].sort(), unmatched, partitionCount, followed };
}

/** Whether another mirror of the same source copies the topic, or has promoted it. */
function isOfOtherStage(
  { resources, topicsByName }: MetadataImage,
  { settings }: Definition,
  topicName: string,
): boolean {
  const here = topicsByName.get(topicName);
  if (here === undefined) return false;
  return [...resources.values()].some(
    ({ configs, name, type }) =>
      type === MIRROR_RESOURCE_TYPE &&
      configs.get('bootstrap.servers') === settings.get('bootstrap.servers') &&
      (here.configs.get(MIRROR_NAME) === name || configs.has(mirrorPartitionKey('sealed', here.id, 0))),
  );
}

interface Plan {
  readonly created: CreatableTopic[];
  readonly grown: GrownTopic[];
  readonly altered: AlteredResource[];
}

function planTopic(
  plan: Plan,
  { id, name, partitions }: Topic,
  copied: ReadonlyMap<string, string>,
  here: TopicImage | undefined,
  definition: Definition,
): void {
  const wanted = new Map(copied).set(MIRROR_NAME, definition.name);
  if (id !== NO_ID) wanted.set(MIRROR_SOURCE_TOPIC_ID, id);
  if (name === SCHEMAS_TOPIC_NAME)
    for (const config of SCHEMAS_TOPIC_CONFIGS) wanted.set(config.name, config.value);
  if (here === undefined) {
    plan.created.push({
      name,
      numPartitions: partitions.length,
      replicationFactor: Number(definition.settings.get('replication.factor') ?? -1),
      assignments: null,
      configs: Array.from(wanted, ([key, value]) => ({ name: key, value })),
      isOfMirror: true,
    });
    return;
  }
  if (partitions.length > here.partitions.length)
    plan.grown.push({ name, count: partitions.length, assignments: null, isOfMirror: true });
  for (const [key, value] of here.configs) if (value === sourceValue(key, wanted)) wanted.set(key, value);
  const changes: Change[] = [...wanted].filter(([key, value]) => here.configs.get(key) !== value);
  for (const key of here.configs.keys())
    if (!wanted.has(key) && !isLocalTopicKey(key)) changes.push([key, null]);
  if (changes.length > 0) plan.altered.push(alteration(ResourceType.topic, name, changes));
}

/** Returns the problems. */
async function apply(
  { altered, created, grown }: Plan,
  metadata: Metadata,
  definition: Definition,
): Promise<string[]> {
  const problems: string[] = [];
  const inParts = async <T extends { readonly name: string }>(
    items: readonly T[],
    send: (some: readonly T[]) => Promise<readonly Result[]>,
  ): Promise<void> => {
    for (let from = 0; from < items.length; from += TOPICS_PER_REQUEST) {
      const some = items.slice(from, from + TOPICS_PER_REQUEST);
      for (const [at, { errorCode, errorMessage }] of (await send(some)).entries())
        if (errorCode !== ErrorCode.NONE)
          problems.push(`${some[at]!.name}: ${errorMessage ?? errorName(errorCode)}`);
    }
  };
  const options = { validateOnly: false, timeoutMs: TIMEOUT_MS, isAutomatic: false };
  await inParts(altered, (some) => definition.alter(some));
  await inParts(
    created,
    (topics) => new Promise((resolve) => metadata.createTopics({ ...options, topics }, resolve)),
  );
  await inParts(
    grown,
    (topics) => new Promise((resolve) => metadata.createPartitions({ ...options, topics }, resolve)),
  );
  return problems;
}
