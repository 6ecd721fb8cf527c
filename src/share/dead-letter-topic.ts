/** Where the dead letters of a share group go, by the rules of KIP-1191. */
import { booleanValue } from '../config/keys';
import { resolveTopicConfig } from '../config/topic-config';
import type { CreatableTopic } from '../metadata/types';
import { deadLetterTopicOf, type SettingsSource } from './settings';

const ENABLE = 'errors.deadletterqueue.group.enable';
const PREFIX = 'errors.deadletterqueue.topic.name.prefix';
const AUTO_CREATE = 'errors.deadletterqueue.auto.create.topics.enable';

export interface DeadLetterPartition {
  readonly kind: 'partition';
  readonly topicName: string;
  readonly topicId: string;
  readonly index: number;
  readonly batchSizeBytesMax: number;
}

export type Destination =
  | DeadLetterPartition
  /** The topic has to be created first. */
  | { readonly kind: 'missing'; readonly topicName: string }
  | { readonly kind: 'invalid'; readonly topicName: string; readonly reason: string };

/** @param partition  The index of the partition that the records come from. */
export function destinationOf(source: SettingsSource, groupId: string, partition: number): Destination {
  const { config } = source;
  const topicName = deadLetterTopicOf(source, groupId);
  const invalid = (reason: string): Destination => ({ kind: 'invalid', topicName, reason });
  const quoted = JSON.stringify(topicName);
  const prefix = config.value(PREFIX)?.trim() ?? '';
  if (topicName === '') return invalid('the group no longer has a dead-letter topic');
  if (topicName.startsWith('__')) return invalid(`the topic name ${quoted} starts with __`);
  if (!topicName.startsWith(prefix))
    return invalid(`the topic name ${quoted} does not start with ${JSON.stringify(prefix)} (${PREFIX})`);
  const topic = source.image().topicsByName.get(topicName);
  if (topic === undefined) {
    if (config.bool(AUTO_CREATE)) return { kind: 'missing', topicName };
    return invalid(`topic ${quoted} does not exist, and ${AUTO_CREATE} is false`);
  }
  if (!booleanValue(topic.configs.get(ENABLE) ?? 'false'))
    return invalid(`topic ${quoted} does not have ${ENABLE}=true`);
  return {
    kind: 'partition',
    topicName,
    topicId: topic.id,
    index: partition % topic.partitions.length,
    batchSizeBytesMax: resolveTopicConfig(topic.configs, config).maxMessageSizeBytes,
  };
}

export const newDeadLetterTopic = (name: string): CreatableTopic => ({
  name,
  numPartitions: -1,
  replicationFactor: -1,
  assignments: null,
  configs: [
    { name: ENABLE, value: 'true' },
    { name: 'message.timestamp.type', value: 'CreateTime' },
  ],
});
