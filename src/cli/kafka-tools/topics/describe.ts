/** `kafka-topics --describe`, in Kafka's layout, which scripts split at the tabs. */
import {
  DescribeTopicPartitionsRequest,
  DescribeTopicPartitionsResponse,
  ListPartitionReassignmentsRequest,
  ListPartitionReassignmentsResponse,
  type ValueOf,
} from '../../../../protocol';
import { type Config, DEFAULT_CONFIG, describeConfigs, ResourceType } from '../../../client/admin/configs';
import type { Cluster, Topic, TopicPartition } from '../../../client/cluster';
import { check } from '../../../client/errors';
import { JavaError } from '../java/errors';
import type { Terminal } from '../shell/terminal';
import { existing, type TopicsArgs } from './names';

interface Move {
  readonly replicas: readonly number[];
  readonly adding: readonly number[];
  readonly removing: readonly number[];
}

/** Replicas that may lead though they are not in sync (KIP-966). */
interface Eligible {
  readonly now: readonly number[];
  readonly lastKnown: readonly number[];
}

const keyOf = (topic: string, partition: number): string => `${topic} ${partition}`;

export async function describeTopics(
  cluster: Cluster,
  options: TopicsArgs,
  terminal: Terminal,
): Promise<void> {
  const topics = await chosen(cluster, options);
  if (topics.length === 0) return;
  const resources = topics.map(({ name }) => ({ type: ResourceType.topic, name }));
  const [configs, moves, eligible] = await Promise.all([
    describeConfigs(cluster, resources),
    movesOf(cluster),
    eligibleOf(cluster, topics, options.whole('partition-size-limit-per-response') ?? 2000),
  ]);
  const { brokers } = await cluster.describe([]);
  const live = new Set(brokers.map(({ id }) => id));
  const shows = partitionFilter(options, live);
  let text = '';
  for (const [at, topic] of topics.entries()) {
    const own = configs[at]!;
    const set = own.filter(({ source }) => source !== DEFAULT_CONFIG);
    if (shows === null && (!options.has('topics-with-overrides') || set.length > 0))
      text += headLine(topic, set, moves.get(keyOf(topic.name, 0)));
    if (options.has('topics-with-overrides')) continue;
    const minInSync = Number(own.find(({ name }) => name === 'min.insync.replicas')?.value ?? 1);
    for (const partition of topic.partitions) {
      const key = keyOf(topic.name, partition.index);
      if (shows?.(partition, minInSync, moves.get(key)) === false) continue;
      text += partitionLine(topic.name, partition, moves.get(key), eligible?.get(key));
    }
  }
  await terminal.print(text);
}

async function chosen(cluster: Cluster, options: TopicsArgs): Promise<readonly Topic[]> {
  const id = options.text('topic-id');
  if (id !== null && id !== 'AAAAAAAAAAAAAAAAAAAAAA') {
    const { topics } = await cluster.describe(null);
    const found = topics.filter((topic) => topic.id === id);
    if (found.length === 0 && !options.has('if-exists'))
      throw new JavaError('java.lang.IllegalArgumentException', `TopicId '${id}' does not exist as expected`);
    return found;
  }
  const names = await existing(cluster, options);
  if (names.length === 0) return [];
  const { topics } = await cluster.describe(names);
  for (const { errorCode, name } of topics) check(errorCode, `Topic ${name}`);
  return [...topics].sort((left, right) => (left.name < right.name ? -1 : 1));
}

type Shows = (partition: TopicPartition, minInSync: number, move: Move | undefined) => boolean;

/** null: all partitions, with a line for each topic. */
function partitionFilter(options: TopicsArgs, live: ReadonlySet<number>): Shows | null {
  const filters: Shows[] = [];
  const hasLeader = ({ leaderId }: TopicPartition): boolean => leaderId >= 0;
  if (options.has('under-replicated-partitions'))
    filters.push((partition, _, move) => factorOf(partition, move) > partition.inSyncReplicas.length);
  if (options.has('unavailable-partitions'))
    filters.push((partition) => !hasLeader(partition) || !live.has(partition.leaderId));
  if (options.has('under-min-isr-partitions'))
    filters.push((partition, least) => !hasLeader(partition) || partition.inSyncReplicas.length < least);
  if (options.has('at-min-isr-partitions'))
    filters.push((partition, least) => partition.inSyncReplicas.length === least);
  if (filters.length === 0) return null;
  return (...args) => filters.some((filter) => filter(...args));
}

/** Replicas that a reassignment adds do not count until it completes. */
const factorOf = ({ replicas }: TopicPartition, move: Move | undefined): number =>
  replicas.length - (move?.adding.length ?? 0);

function headLine(topic: Topic, configs: readonly Config[], move: Move | undefined): string {
  const cells = [
    `Topic: ${topic.name}`,
    `TopicId: ${topic.id}`,
    `PartitionCount: ${topic.partitions.length}`,
    `ReplicationFactor: ${factorOf(topic.partitions[0]!, move)}`,
    `Configs: ${configs.map(({ name, value }) => `${name}=${value}`).join(',')}`,
  ];
  return `${cells.join('\t')}\n`;
}

function partitionLine(
  topic: string,
  { inSyncReplicas, index, leaderId, replicas }: TopicPartition,
  move: Move | undefined,
  eligible: Eligible | undefined,
): string {
  const cells = [
    `Topic: ${topic}`,
    `Partition: ${index}`,
    `Leader: ${leaderId < 0 ? 'none' : leaderId}`,
    `Replicas: ${replicas.join(',')}`,
    `Isr: ${inSyncReplicas.join(',')}`,
  ];
  if (move !== undefined)
    cells.push(`Adding Replicas: ${move.adding.join(',')}`, `Removing Replicas: ${move.removing.join(',')}`);
  cells.push(
    `Elr: ${eligible?.now.join(',') ?? 'N/A'}`,
    `LastKnownElr: ${eligible?.lastKnown.join(',') ?? 'N/A'}`,
  );
  return `\t${cells.join('\t')}\n`;
}

const reassignments = {
  request: ListPartitionReassignmentsRequest,
  response: ListPartitionReassignmentsResponse,
};

/** The reassignments in progress, by topic and partition. */
async function movesOf(cluster: Cluster): Promise<ReadonlyMap<string, Move>> {
  const moves = new Map<string, Move>();
  const connection = await cluster.any();
  if (connection.versionOf(reassignments) === null) return moves;
  const { errorCode, topics } = await connection.send(reassignments, {});
  // A user without permission to list reassignments sees the topics without them.
  if (errorCode !== 0) return moves;
  for (const { name, partitions } of topics)
    for (const { addingReplicas: adding, partitionIndex, removingReplicas: removing, replicas } of partitions)
      moves.set(keyOf(name, partitionIndex), { replicas, adding, removing });
  return moves;
}

const description = { request: DescribeTopicPartitionsRequest, response: DescribeTopicPartitionsResponse };

/** null: the broker does not report them. */
async function eligibleOf(
  cluster: Cluster,
  topics: readonly Topic[],
  limit: number,
): Promise<ReadonlyMap<string, Eligible> | null> {
  const connection = await cluster.any();
  if (connection.versionOf(description) === null) return null;
  const eligible = new Map<string, Eligible>();
  let cursor: ValueOf<typeof DescribeTopicPartitionsResponse>['nextCursor'] = null;
  do {
    const from = cursor?.topicName ?? '';
    const response: ValueOf<typeof DescribeTopicPartitionsResponse> = await connection.send(description, {
      topics: topics.filter(({ name }) => name >= from).map(({ name }) => ({ name })),
      responsePartitionLimit: limit,
      cursor,
    });
    for (const { name, partitions } of response.topics)
      for (const { eligibleLeaderReplicas, lastKnownElr, partitionIndex } of partitions)
        eligible.set(keyOf(name ?? '', partitionIndex), {
          now: eligibleLeaderReplicas ?? [],
          lastKnown: lastKnownElr ?? [],
        });
    cursor = response.nextCursor;
  } while (cursor !== null);
  return eligible;
}
