/** Administration of topics. */
import {
  CreatePartitionsRequest,
  CreatePartitionsResponse,
  CreateTopicsRequest,
  CreateTopicsResponse,
  DeleteRecordsRequest,
  DeleteRecordsResponse,
  DeleteTopicsRequest,
  DeleteTopicsResponse,
  ErrorCode,
} from '../../../protocol';
import type { Cluster, Topic } from '../cluster';
import { check, ResponseError } from '../errors';
import { alterConfigs, type ConfigChange, describeConfigs, ResourceType } from './configs';

/** The result for one of several items: an error does not stop the others. */
export interface Result {
  readonly name: string;
  readonly error: ResponseError | null;
}

/** The response to DeleteRecords has no message. */
const ONLY_COMPACTED =
  'a topic that is only compacted cannot be trimmed. Delete its keys with tombstones, or delete the topic. With cleanup.policy=compact,delete it can be trimmed, but retention then deletes its old records too';

function resultOf(name: string, about: string, errorCode: number, message: string | null = null): Result {
  return { name, error: errorCode === ErrorCode.NONE ? null : new ResponseError(errorCode, about, message) };
}

export interface NewTopic {
  readonly name: string;
  /** -1: the broker's default; also for `replicationFactor`. */
  readonly partitions: number;
  readonly replicationFactor: number;
  /** Pyralog adds replicas up to this number as brokers join. Kafka ignores it. */
  readonly wantedFactor?: number;
  readonly configs: readonly (readonly [key: string, value: string])[];
  /** The brokers of each partition, by index; by default the cluster chooses. */
  readonly assignments?: readonly (readonly number[])[];
}

/** The same topic with no more replicas than there are brokers, until others join. */
export const fittedTo = (brokerCount: number, topic: NewTopic): NewTopic =>
  topic.replicationFactor > brokerCount
    ? { ...topic, replicationFactor: brokerCount, wantedFactor: topic.replicationFactor }
    : topic;

export async function createTopics(
  cluster: Cluster,
  topics: readonly NewTopic[],
): Promise<readonly Result[]> {
  return (await sendCreateTopics(cluster, topics, false)).map(({ name, errorCode, errorMessage }) =>
    resultOf(name, `Topic ${name}`, errorCode, errorMessage),
  );
}

/** Returns the numbers that the broker chose. @throws ResponseError */
export async function createTopic(
  cluster: Cluster,
  topic: NewTopic,
  validateOnly: boolean,
): Promise<Pick<NewTopic, 'partitions' | 'replicationFactor'>> {
  const { errorCode, errorMessage, numPartitions, replicationFactor } = (
    await sendCreateTopics(cluster, [topic], validateOnly)
  )[0]!;
  check(errorCode, `Topic ${topic.name}`, errorMessage);
  // A principal that may not describe the topic's settings is not told.
  return numPartitions < 0 ? topic : { partitions: numPartitions, replicationFactor };
}

async function sendCreateTopics(cluster: Cluster, topics: readonly NewTopic[], validateOnly: boolean) {
  const connection = await cluster.any();
  const response = await connection.send(
    { request: CreateTopicsRequest, response: CreateTopicsResponse },
    {
      topics: topics.map(
        ({ name, partitions, replicationFactor, wantedFactor = 0, configs, assignments = [] }) => ({
          name,
          numPartitions: partitions,
          replicationFactor,
          wantedFactor,
          assignments: assignments.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
          configs: configs.map(([key, value]) => ({ name: key, value })),
        }),
      ),
      timeoutMs: cluster.timeoutMs,
      validateOnly,
    },
    cluster.timeoutMs,
  );
  return response.topics;
}

export async function deleteTopics(cluster: Cluster, names: readonly string[]): Promise<readonly Result[]> {
  const connection = await cluster.any();
  const response = await connection.send(
    // Version 5 has names and an error message for each topic.
    { request: DeleteTopicsRequest, response: DeleteTopicsResponse, versionMax: 5 },
    { topicNames: names, timeoutMs: cluster.timeoutMs },
    cluster.timeoutMs,
  );
  return response.responses.map(({ name, errorCode, errorMessage }) =>
    resultOf(name ?? '', `Topic ${name}`, errorCode, errorMessage),
  );
}

/**
 * @param total  New number of partitions.
 * @param assignments  The brokers of each new partition; null: the cluster chooses.
 */
export async function createPartitions(
  cluster: Cluster,
  name: string,
  total: number,
  assignments: readonly (readonly number[])[] | null = null,
): Promise<void> {
  const connection = await cluster.any();
  const response = await connection.send(
    { request: CreatePartitionsRequest, response: CreatePartitionsResponse },
    {
      topics: [{ name, count: total, assignments: assignments?.map((brokerIds) => ({ brokerIds })) ?? null }],
      timeoutMs: cluster.timeoutMs,
      validateOnly: false,
    },
    cluster.timeoutMs,
  );
  const { errorCode, errorMessage } = response.results[0]!;
  check(errorCode, `Topic ${name}`, errorMessage);
}

export function alterTopic(cluster: Cluster, name: string, changes: readonly ConfigChange[]): Promise<void> {
  return alterConfigs(cluster, { type: ResourceType.topic, name }, changes);
}

export interface Setting {
  readonly key: string;
  readonly value: string | null;
  /** Set for this topic, not a default. */
  readonly isSet: boolean;
  readonly isSensitive: boolean;
}

const DYNAMIC_TOPIC_SOURCE = 1;

export async function describeTopicConfig(cluster: Cluster, name: string): Promise<readonly Setting[]> {
  const [configs] = await describeConfigs(cluster, [{ type: ResourceType.topic, name }]);
  return configs!
    .map((config) => ({
      key: config.name,
      value: config.value,
      isSet: config.source === DYNAMIC_TOPIC_SOURCE,
      isSensitive: config.isSensitive,
    }))
    .sort((left, right) => (left.key < right.key ? -1 : 1));
}

export interface Trimmed {
  readonly partition: number;
  /** New start offset of the partition. */
  readonly startOffset: number;
  readonly error: ResponseError | null;
}

/** Deletes the records before the given offset of each partition; -1: all committed ones. */
export async function deleteRecords(
  cluster: Cluster,
  topic: Topic,
  offsets: ReadonlyMap<number, number>,
): Promise<readonly Trimmed[]> {
  const byLeader = new Map<number, number[]>();
  for (const index of offsets.keys()) {
    const leaderId = topic.partitions[index]!.leaderId;
    byLeader.set(leaderId, [...(byLeader.get(leaderId) ?? []), index]);
  }
  const trimmed: Trimmed[] = [];
  for (const [leaderId, indexes] of byLeader) {
    const connection = await cluster.broker(leaderId);
    const response = await connection.send(
      { request: DeleteRecordsRequest, response: DeleteRecordsResponse },
      {
        topics: [
          {
            name: topic.name,
            partitions: indexes.map((index) => ({ partitionIndex: index, offset: offsets.get(index)! })),
          },
        ],
        timeoutMs: cluster.timeoutMs,
      },
      cluster.timeoutMs,
    );
    for (const { partitionIndex, lowWatermark, errorCode } of response.topics[0]?.partitions ?? []) {
      const offset =
        errorCode === ErrorCode.OFFSET_OUT_OF_RANGE ? `, offset ${offsets.get(partitionIndex)}` : '';
      const about = `Topic ${topic.name}, partition ${partitionIndex}${offset}`;
      const { error } = resultOf(
        '',
        about,
        errorCode,
        errorCode === ErrorCode.POLICY_VIOLATION ? ONLY_COMPACTED : null,
      );
      trimmed.push({ partition: partitionIndex, startOffset: lowWatermark, error });
    }
  }
  return trimmed.sort((left, right) => left.partition - right.partition);
}
