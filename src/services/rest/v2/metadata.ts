/** v2: brokers, topics and partitions. */

import { describeTopicConfig } from '../../../client/admin/topics';
import type { Cluster, TopicPartition } from '../../../client/cluster';
import type { MemoryAccount } from '../../../http/memory';
import type { PathParams } from '../../../http/route-table';
import { JSON_TYPE, V2_JSON } from '../formats';
import { type RestRoute, respond } from '../routing/route';
import { describeTopic, findPartition, listTopics, offsetRangeOf } from '../topic-info';

const produces: readonly string[] = [V2_JSON, JSON_TYPE];

const get = (
  path: string,
  read: (cluster: Cluster, params: PathParams, memory: MemoryAccount) => Promise<unknown>,
): RestRoute => ({
  method: 'GET',
  path,
  consumes: [],
  produces,
  handle: async (call) =>
    respond(
      call,
      await call.clients.use(call.caller, ({ cluster }) => read(cluster, call.params, call.request.memory)),
    ),
});

const partitionJson = ({ inSyncReplicas, index, leaderId, replicas }: TopicPartition): unknown => ({
  partition: index,
  leader: leaderId,
  replicas: replicas.map((broker) => ({
    broker,
    leader: broker === leaderId,
    in_sync: inSyncReplicas.includes(broker),
  })),
});

/** For health checks. */
export const rootRoutes: readonly RestRoute[] = (['GET', 'POST'] as const).map((method) => ({
  method,
  path: '/',
  consumes: [],
  produces,
  handle: async (call) => respond(call, {}),
}));

export const metadataRoutes: readonly RestRoute[] = [
  get('/brokers', async (cluster) => {
    const { brokers } = await cluster.retrying(() => cluster.describe([]));
    return { brokers: brokers.map(({ id }) => id).sort((left, right) => left - right) };
  }),
  get('/topics', async (cluster, _params, memory) =>
    (await listTopics(cluster, memory)).map(({ name }) => name),
  ),
  get('/topics/:topic', async (cluster, { topic }) => {
    const { name, partitions } = await describeTopic(cluster, topic!);
    const settings = await describeTopicConfig(cluster, name);
    const configs = Object.fromEntries(settings.map(({ key, value }) => [key, value]));
    return { name, configs, partitions: partitions.map(partitionJson) };
  }),
  get('/topics/:topic/partitions', async (cluster, { topic }) =>
    (await describeTopic(cluster, topic!)).partitions.map(partitionJson),
  ),
  get('/topics/:topic/partitions/:partition', async (cluster, { partition, topic }) =>
    partitionJson(findPartition(await describeTopic(cluster, topic!), partition!)),
  ),
  get('/topics/:topic/partitions/:partition/offsets', async (cluster, { partition, topic }) => {
    const { end, start } = await offsetRangeOf(cluster, topic!, partition!);
    return { beginning_offset: start, end_offset: end };
  }),
];
