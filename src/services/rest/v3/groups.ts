/** v3: consumer groups, their members and their lag. */
import {
  describeEmptyGroups,
  findGroup,
  type GroupDescription,
  type MemberDescription,
} from '../../../client/admin/group-descriptions';
import { type ListedGroup, listGroups } from '../../../client/admin/groups';
import type { TopicPartition } from '../../../client/admin/offsets';
import type { Cluster } from '../../../client/cluster';
import { BrokerConnectionError } from '../../../client/errors';
import { describeGroupLag, type GroupLag } from '../../../client/status/group-lag';
import { notFound } from '../errors';
import { type RestRoute, respond } from '../routing/route';
import { type ClusterCall, clusterRoute, found, link, listResponse, resource, type Scope } from './resources';

const GROUPS = 'consumer-groups';
const GROUP = `/${GROUPS}/:consumer_group_id`;
const CONSUMER = `${GROUP}/consumers/:consumer_id`;
const OF_PARTITION = '/:topic_name/partitions/:partition_id';
const GROUPS_PER_REQUEST = 100;

type Lag = GroupLag['partitions'][number];

/** `PreparingRebalance` becomes `PREPARING_REBALANCE`. */
const constantCase = (name: string): string => name.replace(/(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase();

const groupResource = (
  scope: Scope,
  kind: string,
  group: string,
  path: readonly (string | number)[],
  ...names: string[]
) => ({
  ...resource(scope, kind, [GROUPS, group, ...path], `consumer-group=${group}`, ...names),
  consumer_group_id: group,
});

/** What the JSON of a group needs. A list keeps only this, and prints the rest as it is sent. */
interface GroupSummary extends Pick<GroupDescription, 'assignor' | 'group' | 'state' | 'type'> {
  readonly coordinator: number;
  readonly isSimple: boolean;
  readonly isMixed: boolean;
}

const summaryOf = (
  { coordinator, group, protocol }: Pick<ListedGroup, 'coordinator' | 'group' | 'protocol'>,
  { assignor, members, state, type }: GroupDescription,
): GroupSummary => ({
  group,
  assignor,
  state,
  type,
  coordinator,
  isSimple: protocol === '',
  isMixed: type === 'consumer' && members.some(({ isUpgraded }) => isUpgraded === false),
});

const groupJson = (
  scope: Scope,
  { assignor, coordinator, group, isMixed, isSimple, state, type }: GroupSummary,
): unknown => ({
  ...groupResource(scope, 'KafkaConsumerGroup', group, []),
  is_simple: isSimple,
  partition_assignor: assignor,
  state: constantCase(state),
  type: type.toUpperCase(),
  is_mixed_consumer_group: isMixed,
  coordinator: link(scope, 'brokers', coordinator),
  consumers: link(scope, GROUPS, group, 'consumers'),
  lag_summary: link(scope, GROUPS, group, 'lag-summary'),
});

const consumerJson = (
  scope: Scope,
  group: string,
  { clientId, instanceId, memberId }: MemberDescription,
): unknown => ({
  ...groupResource(scope, 'KafkaConsumer', group, ['consumers', memberId], `consumer=${memberId}`),
  consumer_id: memberId,
  instance_id: instanceId,
  client_id: clientId,
  assignments: link(scope, GROUPS, group, 'consumers', memberId, 'assignments'),
});

function assignmentJson(call: ClusterCall, { partition, topic }: TopicPartition): unknown {
  const group = call.params.consumer_group_id!;
  const member = call.params.consumer_id!;
  const path = ['consumers', member, 'assignments', topic, 'partitions', partition];
  const names = [`consumer=${member}`, `assignment=${topic}`, `partition=${partition}`];
  return {
    ...groupResource(call, 'KafkaConsumerAssignment', group, path, ...names),
    consumer_id: member,
    topic_name: topic,
    partition_id: partition,
    partition: link(call, 'topics', topic, 'partitions', partition),
    lag: link(call, GROUPS, group, 'lags', topic, 'partitions', partition),
  };
}

function lagJson(
  call: ClusterCall,
  { endOffset, lag, members: [member], offset, partition, topic }: Lag,
): unknown {
  const path = ['lags', topic, 'partitions', partition];
  const names = [`lag=${topic}`, `partition=${partition}`];
  return {
    ...groupResource(call, 'KafkaConsumerLag', call.params.consumer_group_id!, path, ...names),
    topic_name: topic,
    partition_id: partition,
    consumer_id: member?.memberId ?? '',
    instance_id: member?.instanceId ?? null,
    client_id: member?.clientId ?? '',
    current_offset: offset,
    log_end_offset: endOffset,
    lag,
  };
}

function summaryJson(call: ClusterCall, lags: readonly Lag[]): unknown {
  const group = call.params.consumer_group_id!;
  const { lag, members, partition, topic } = lags[0]!;
  const [member] = members;
  return {
    ...groupResource(call, 'KafkaConsumerGroupLagSummary', group, ['lag-summary'], 'lag-summary'),
    max_lag: lag,
    total_lag: lags.reduce((sum, one) => sum + one.lag!, 0),
    max_lag_consumer_id: member?.memberId ?? '',
    max_lag_consumer: link(call, GROUPS, group, 'consumers', member?.memberId ?? ''),
    max_lag_client_id: member?.clientId ?? '',
    max_lag_instance_id: member?.instanceId ?? null,
    max_lag_topic_name: topic,
    max_lag_partition_id: partition,
    max_lag_partition: link(call, 'topics', topic, 'partitions', partition),
  };
}

const hasConsumers = ({ protocol }: { readonly protocol: string }): boolean =>
  protocol === 'consumer' || protocol === '';

/** Most groups of a long list are empty, and are described together. Those that are missing take the usual path. */
async function emptyAmong(
  cluster: Cluster,
  groups: readonly ListedGroup[],
): Promise<ReadonlyMap<string, GroupDescription>> {
  const empty = groups.filter(({ state, type }) => state === 'Empty' && type === 'classic');
  const descriptions = new Map<string, GroupDescription>();
  for (const nodeId of new Set(empty.map(({ coordinator }) => coordinator))) {
    const names = empty.filter(({ coordinator }) => coordinator === nodeId).map(({ group }) => group);
    const described = await cluster
      .broker(nodeId)
      .then((connection) => describeEmptyGroups(connection, names))
      .catch((error) => (error instanceof BrokerConnectionError ? [] : Promise.reject(error)));
    for (const description of described) descriptions.set(description.group, description);
  }
  return descriptions;
}

async function consumerGroups({ cluster, request }: ClusterCall): Promise<readonly GroupSummary[]> {
  await request.memory.reserveListing('groups');
  const left = await cluster.retrying(async () => (await listGroups(cluster)).filter(hasConsumers));
  const summaries: GroupSummary[] = [];
  // Other requests may wait for the memory of one whose client has left.
  while (left.length > 0 && !request.signal.aborted) {
    // The heap of a broker that is full of groups has no room for both lists in full.
    const part = left.splice(0, GROUPS_PER_REQUEST);
    const empty = await emptyAmong(cluster, part);
    for (const listed of part) {
      const description = empty.get(listed.group) ?? (await findGroup(cluster, listed.group));
      if (description !== null) summaries.push(summaryOf(listed, description));
    }
  }
  return summaries;
}

async function groupOf({ cluster, params }: ClusterCall): Promise<GroupDescription> {
  const group = await findGroup(cluster, params.consumer_group_id!);
  return found(group?.state === 'Dead' ? null : group, `Consumer group ${params.consumer_group_id}`);
}

async function memberOf(call: ClusterCall): Promise<MemberDescription> {
  const member = (await groupOf(call)).members.find(({ memberId }) => memberId === call.params.consumer_id);
  return found(member, `Consumer ${call.params.consumer_id}`);
}

const assignmentsOf = async (call: ClusterCall): Promise<readonly TopicPartition[]> =>
  (await memberOf(call)).assigned.flatMap(({ partitions, topic }) =>
    partitions.map((partition) => ({ topic, partition })),
  );

/** The largest comes first. */
async function lagsOf({ cluster, params }: ClusterCall): Promise<readonly Lag[]> {
  const { partitions } = await cluster.retrying(() => describeGroupLag(cluster, params.consumer_group_id!));
  const lags = partitions
    .filter(({ lag, offset }) => lag !== null && offset !== null)
    .sort((left, right) => right.lag! - left.lag!);
  if (lags.length === 0) throw notFound(`A committed offset of group ${params.consumer_group_id}`);
  return lags;
}

const ofPartition = <T extends TopicPartition>(
  { params }: ClusterCall,
  items: readonly T[],
  what: string,
): T =>
  found(
    items.find(
      ({ partition, topic }) => topic === params.topic_name && String(partition) === params.partition_id,
    ),
    `${what} for ${params.topic_name}-${params.partition_id}`,
  );

export const groupRoutes: readonly RestRoute[] = [
  clusterRoute('GET', `/${GROUPS}`, async (call) =>
    listResponse(call, 'KafkaConsumerGroup', await consumerGroups(call), (group) => groupJson(call, group)),
  ),
  clusterRoute('GET', GROUP, async (call) => {
    const { cluster } = call;
    const description = await groupOf(call);
    const { group, protocol } = description;
    if (!hasConsumers(description)) throw notFound(`Consumer group ${group}`);
    const { nodeId } = await cluster.retrying(() => cluster.findCoordinator('group', group));
    return respond(call, groupJson(call, summaryOf({ group, protocol, coordinator: nodeId }, description)));
  }),
  clusterRoute('GET', `${GROUP}/consumers`, async (call) => {
    const { group, members } = await groupOf(call);
    return listResponse(call, 'KafkaConsumer', members, (member) => consumerJson(call, group, member));
  }),
  clusterRoute('GET', CONSUMER, async (call) =>
    respond(call, consumerJson(call, call.params.consumer_group_id!, await memberOf(call))),
  ),
  clusterRoute('GET', `${CONSUMER}/assignments`, async (call) =>
    listResponse(call, 'KafkaConsumerAssignment', await assignmentsOf(call), (one) =>
      assignmentJson(call, one),
    ),
  ),
  clusterRoute('GET', `${CONSUMER}/assignments${OF_PARTITION}`, async (call) =>
    respond(call, assignmentJson(call, ofPartition(call, await assignmentsOf(call), 'An assignment'))),
  ),
  clusterRoute('GET', `${GROUP}/lags`, async (call) =>
    listResponse(call, 'KafkaConsumerLag', await lagsOf(call), (lag) => lagJson(call, lag)),
  ),
  clusterRoute('GET', `${GROUP}/lags${OF_PARTITION}`, async (call) =>
    respond(call, lagJson(call, ofPartition(call, await lagsOf(call), 'A committed offset'))),
  ),
  clusterRoute('GET', `${GROUP}/lag-summary`, async (call) =>
    respond(call, summaryJson(call, await lagsOf(call))),
  ),
];
