/** v3: partitions, their replicas and their reassignments. */

import { listReassignments, type Reassignment } from '../../../client/admin/replicas';
import type { TopicPartition } from '../../../client/cluster';
import { RestErrorCode } from '../errors';
import { type RestRoute, respond } from '../routing/route';
import { describeTopic, findPartition, listTopics, offsetRangeOf } from '../topic-info';
import { findBroker } from './cluster';
import { type ClusterCall, clusterRoute, found, link, listResponse, resource, type Scope } from './resources';

const PARTITIONS = '/topics/:topic_name/partitions';
const PARTITION = `${PARTITIONS}/:partition_id`;

/** `path` and `name` are appended to those of the partition. */
const partitionResource = (
  scope: Scope,
  kind: string,
  topic: string,
  partition: number,
  path: readonly (string | number)[] = [],
  ...name: readonly string[]
) => ({
  ...resource(
    scope,
    kind,
    ['topics', topic, 'partitions', partition, ...path],
    `topic=${topic}`,
    `partition=${partition}`,
    ...name,
  ),
  topic_name: topic,
  partition_id: partition,
});

function partitionJson(scope: Scope, topic: string, { index, leaderId }: TopicPartition): unknown {
  const path = ['topics', topic, 'partitions', index];
  return {
    ...partitionResource(scope, 'KafkaPartition', topic, index),
    leader: leaderId < 0 ? null : link(scope, ...path, 'replicas', leaderId),
    replicas: link(scope, ...path, 'replicas'),
    reassignment: link(scope, ...path, 'reassignment'),
  };
}

const replicaJson = (scope: Scope, topic: string, partition: TopicPartition, id: number): unknown => ({
  ...partitionResource(scope, 'KafkaReplica', topic, partition.index, ['replicas', id], `replica=${id}`),
  broker_id: id,
  is_leader: id === partition.leaderId,
  is_in_sync: partition.inSyncReplicas.includes(id),
  broker: link(scope, 'brokers', id),
});

const reassignmentJson = (scope: Scope, { adding, partition, removing, topic }: Reassignment): unknown => ({
  ...partitionResource(scope, 'KafkaReassignment', topic, partition, ['reassignment'], 'reassignment'),
  adding_replicas: adding,
  removing_replicas: removing,
  replicas: link(scope, 'topics', topic, 'partitions', partition, 'replicas'),
});

const partitionOf = async ({ cluster, params }: ClusterCall): Promise<TopicPartition> =>
  findPartition(
    await describeTopic(cluster, params.topic_name!),
    params.partition_id!,
    RestErrorCode.NOT_FOUND,
  );

export const partitionRoutes: readonly RestRoute[] = [
  clusterRoute('GET', PARTITIONS, async (call) => {
    const { name, partitions } = await describeTopic(call.cluster, call.params.topic_name!);
    return listResponse(call, 'KafkaPartition', partitions, (partition) =>
      partitionJson(call, name, partition),
    );
  }),
  clusterRoute('GET', PARTITION, async (call) =>
    respond(call, partitionJson(call, call.params.topic_name!, await partitionOf(call))),
  ),
  clusterRoute('GET', `${PARTITION}/offset`, async (call) => {
    const { cluster, params, query } = call;
    const type = query.choice('offset_type', ['earliest_and_latest']) ?? 'earliest_and_latest';
    const { end, index, start } = await offsetRangeOf(cluster, params.topic_name!, params.partition_id!);
    return respond(call, {
      ...partitionResource(
        call,
        'KafkaPartitionWithOffsets',
        params.topic_name!,
        index,
        ['offset'],
        `offset_type=${type}`,
      ),
      earliest_offset: start,
      latest_offset: end,
    });
  }),
  clusterRoute('GET', `${PARTITION}/replicas`, async (call) => {
    const partition = await partitionOf(call);
    const toJson = (id: number): unknown => replicaJson(call, call.params.topic_name!, partition, id);
    return listResponse(call, 'KafkaReplica', partition.replicas, toJson);
  }),
  clusterRoute('GET', `${PARTITION}/replicas/:broker_id`, async (call) => {
    const { broker_id: wanted, topic_name: topic } = call.params;
    const partition = await partitionOf(call);
    const id = partition.replicas.find((one) => String(one) === wanted);
    return respond(call, replicaJson(call, topic!, partition, found(id, `A replica on broker ${wanted}`)));
  }),
  clusterRoute('GET', '/brokers/:broker_id/partition-replicas', async (call) => {
    const { id } = await findBroker(call);
    const hosted = (await listTopics(call.cluster, call.request.memory)).flatMap(({ name, partitions }) =>
      partitions.filter(({ replicas }) => replicas.includes(id)).map((partition) => ({ name, partition })),
    );
    return listResponse(call, 'KafkaReplica', hosted, ({ name, partition }) =>
      replicaJson(call, name, partition, id),
    );
  }),
  // A hyphen stands for all topics or partitions.
  clusterRoute('GET', `${PARTITION}/reassignment`, async (call) => {
    const { partition_id: partition, topic_name: topic } = call.params;
    const moves = (await listReassignments(call.cluster)).filter(
      (move) => topic === '-' || move.topic === topic,
    );
    if (partition === '-')
      return listResponse(call, 'KafkaReassignment', moves, (move) => reassignmentJson(call, move));
    const move = moves.find((one) => one.topic === topic && String(one.partition) === partition);
    return respond(call, reassignmentJson(call, found(move, `A reassignment of ${topic}-${partition}`)));
  }),
];
