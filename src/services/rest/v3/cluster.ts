/** v3: the cluster and its brokers. */

import type { ClusterView } from '../../../client/cluster';
import { JSON_TYPE } from '../formats';
import { type RestRoute, respond } from '../routing/route';
import {
  type ClusterCall,
  clusterRoute,
  describeBrokers,
  found,
  link,
  listResponse,
  resource,
  type Scope,
} from './resources';

type Broker = ClusterView['brokers'][number];

const clusterJson = (scope: Scope, { controllerId }: ClusterView): unknown => ({
  ...resource(scope, 'KafkaCluster', []),
  controller: controllerId < 0 ? null : link(scope, 'brokers', controllerId),
  acls: link(scope, 'acls'),
  brokers: link(scope, 'brokers'),
  broker_configs: link(scope, 'broker-configs'),
  consumer_groups: link(scope, 'consumer-groups'),
  topics: link(scope, 'topics'),
  partition_reassignments: link(scope, 'topics', '-', 'partitions', '-', 'reassignment'),
});

const brokerJson = (scope: Scope, { host, id, port, rack }: Broker): unknown => ({
  ...resource(scope, 'KafkaBroker', ['brokers', id], `broker=${id}`),
  broker_id: id,
  host,
  port,
  rack,
  configs: link(scope, 'brokers', id, 'configs'),
  partition_replicas: link(scope, 'brokers', id, 'partition-replicas'),
});

/** With the addresses that Kafka clients use. */
async function brokersOf({ cluster, context }: ClusterCall): Promise<readonly Broker[]> {
  const { brokers } = await describeBrokers(cluster);
  return brokers
    .map((one) => ({ ...one, ...context.addressOf?.(one.id) }))
    .sort((left, right) => left.id - right.id);
}

export async function findBroker(call: ClusterCall): Promise<Broker> {
  const { broker_id: wanted } = call.params;
  return found(
    (await brokersOf(call)).find(({ id }) => String(id) === wanted),
    `Broker ${wanted}`,
  );
}

export const clusterRoutes: readonly RestRoute[] = [
  {
    method: 'GET',
    path: '/v3/clusters',
    consumes: [],
    produces: [JSON_TYPE],
    async handle(call) {
      const view = await call.clients.use(call.caller, ({ cluster }) => describeBrokers(cluster));
      const scope = { baseUrl: call.baseUrl, clusterId: view.clusterId ?? '' };
      return listResponse(call, 'KafkaCluster', [view], () => clusterJson(scope, view));
    },
  },
  clusterRoute('GET', '', async (call) =>
    respond(call, clusterJson(call, await describeBrokers(call.cluster))),
  ),
  clusterRoute('GET', '/brokers', async (call) =>
    listResponse(call, 'KafkaBroker', await brokersOf(call), (broker) => brokerJson(call, broker)),
  ),
  clusterRoute('GET', '/brokers/:broker_id', async (call) =>
    respond(call, brokerJson(call, await findBroker(call))),
  ),
];
