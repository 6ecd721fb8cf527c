/** Looks up topics and brokers in the metadata image. Handlers find topics only here (tests/tidy/bans.ts). */

import { ErrorCode, zeroUuid } from '../../../protocol';
import { DIRECT_NETWORKS, isDirectClient } from '../../config/direct-networks';
import { isInternalTopicName } from '../../metadata/topic-names';
import type { BrokerImage, LeadershipImage, TopicImage } from '../../metadata/types';
import { Operation, Resource } from '../../security/authorizer/actions';
import { everyRight } from '../../security/authorizer/permissions';
import type { BrokerServices, RequestContext } from './handler';

/** A topic of a request: by id in versions with ids, else by name. */
export interface TopicReference {
  readonly name?: string | null | undefined;
  readonly topic?: string | undefined;
  readonly topicId?: string | undefined;
}

/**
 * The topic that the request was authorized for, as it was then. It may have been deleted since.
 * Hot paths use this instead of `findTopic`, because it saves two calls: they look its partitions up by its id.
 */
export function topicAtArrival(
  { arrival }: RequestContext,
  reference: TopicReference,
): TopicImage | undefined {
  const { topicId } = reference;
  if (topicId !== undefined && topicId !== zeroUuid) return arrival.topicsById.get(topicId);
  return arrival.topicsByName.get(reference.name ?? reference.topic ?? '');
}

/** The context for a request that has waited before its authorization, which will see the present topics. */
export const arrivingNow = (context: RequestContext): RequestContext => ({
  ...context,
  arrival: context.broker.metadata?.image,
});

/**
 * The current state of a topic that existed when the request arrived. A topic that was created since is not found, even
 * if it has the name of an earlier one, because the request's authorization and validation have not covered it.
 */
export function findTopic(context: RequestContext, reference: TopicReference): TopicImage | undefined {
  const topic = topicAtArrival(context, reference);
  const { image } = context.broker.metadata;
  return topic === undefined || image === context.arrival ? topic : image.topicsById.get(topic.id);
}

/** The `checkedId` for a change that the controller makes to the topic of this name. */
export const checkedIdOf = (context: RequestContext, name: string | null): string | undefined =>
  name === null || context.permissions === everyRight
    ? undefined
    : (topicAtArrival(context, { name })?.id ?? zeroUuid);

/**
 * The `checkedId` for a deletion, which keeps to the topic that the broker first knew under this name. While the request waits for
 * the controller, its client can give up, delete the topic at another broker, and create it again.
 */
export const doomedIdOf = (context: RequestContext, name: string | null): string | undefined =>
  name === null
    ? undefined
    : ((context.firstArrival ?? context.arrival).topicsByName.get(name)?.id ?? checkedIdOf(context, name));

/** Also finds a topic that was created after the request arrived, so the client's permission is checked again. */
export function findVisibleTopic(
  { broker, permissions }: RequestContext,
  name: string,
): TopicImage | undefined {
  const topic = broker.metadata.image.topicsByName.get(name);
  return topic && permissions.sees(Operation.describe, Resource.topic, name) ? topic : undefined;
}

/** A topic that was found before a wait; undefined if it has been deleted. */
export const currentStateOf = (
  { broker }: Pick<RequestContext, 'broker'>,
  { id }: Pick<TopicImage, 'id'>,
): TopicImage | undefined => broker.metadata.image.topicsById.get(id);

/** A topic in which coordinators keep their state. Clients need no permission on it, and their request may create it. */
export function coordinatorTopic(
  name: string,
  { metadata }: Pick<BrokerServices, 'metadata'>,
): TopicImage | undefined {
  return isInternalTopicName(name) ? metadata.image.topicsByName.get(name) : undefined;
}

/** For listings, which filter the topics by the client's permissions or require a permission on the cluster. */
export const allTopics = ({ broker }: RequestContext): TopicImage[] => [
  ...broker.metadata.image.topicsByName.values(),
];

/**
 * Error code for a topic that does not exist.
 * `isByTopicId`: the version of the request has only ids, so that the zero id is an id too.
 */
export function topicMissing({ topicId }: TopicReference, isByTopicId = false): ErrorCode {
  return isByTopicId || (topicId !== undefined && topicId !== zeroUuid)
    ? ErrorCode.UNKNOWN_TOPIC_ID
    : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
}

export interface Endpoint {
  readonly broker: BrokerImage;
  readonly host: string;
  readonly port: number;
}

/** The address of a broker that this client is told; null if that broker lacks the connection's listener. */
export function endpointForClient(
  { broker, connection }: RequestContext,
  nodeId: number,
): { readonly host: string; readonly port: number } | null {
  const endpoint = broker.advertisedEndpoint(nodeId, connection);
  const isDirect =
    endpoint !== null &&
    nodeId === broker.nodeId &&
    isDirectClient(broker.config.value(DIRECT_NETWORKS), connection.remoteAddress);
  return isDirect ? { host: connection.localAddress, port: connection.localPort } : endpoint;
}

/**
 * Brokers that have the connection's listener, by node id; offline ones only if `isWanted`. This
 * broker is among them unless it sends its clients to another: it is fenced during shutdown, and a client that receives
 * an empty broker list has no broker left to query.
 */
export function reachableBrokers(
  context: RequestContext,
  isWanted: (nodeId: number) => boolean = () => false,
): Endpoint[] {
  const endpoints: Endpoint[] = [];
  const { metadata } = context.broker;
  const adminId = adminBrokerId(context);
  for (const broker of metadata.image.brokers.values()) {
    if (metadata.isOffline(broker.id) && broker.id !== adminId && !isWanted(broker.id)) continue;
    const endpoint = endpointForClient(context, broker.id);
    if (endpoint !== null) endpoints.push({ broker, ...endpoint });
  }
  return endpoints.sort((a, b) => a.broker.id - b.broker.id);
}

/** As in Kafka, clients see a follower leave the in-sync replicas when it goes offline. Its leader notices a moment later. */
export function withoutOfflineFollowers(leadership: LeadershipImage): LeadershipImage {
  const { inSyncReplicas, leaderId, offlineReplicas } = leadership;
  if (offlineReplicas.length === 0 || leaderId < 0) return leadership;
  const isOnline = (nodeId: number): boolean => nodeId === leaderId || !offlineReplicas.includes(nodeId);
  return { ...leadership, inSyncReplicas: inSyncReplicas.filter(isOnline) };
}

/** The broker that clients are told is the controller. Every broker with current metadata accepts admin requests. */
export function adminBrokerId(context: RequestContext): number {
  const { fitness, nodeId } = context.broker;
  const otherId = fitness.isOutdated ? fitness.fitBrokerId : -1;
  return otherId >= 0 && endpointForClient(context, otherId) !== null ? otherId : nodeId;
}

export type LeaderHint = Pick<LeadershipImage, 'leaderId' | 'leaderEpoch'>;

/**
 * The current leader for an error response (KIP-951), if the client can connect to it. During an election only the epoch
 * is known: given that with leader -1, librdkafka reads uninitialized memory and may crash.
 */
export function leaderHint(
  context: RequestContext,
  { leaderEpoch, leaderId }: LeaderHint,
): LeaderHint | undefined {
  if (leaderId < 0 || context.broker.metadata.isOffline(leaderId)) return undefined;
  return endpointForClient(context, leaderId) === null ? undefined : { leaderId, leaderEpoch };
}

/** Endpoints of the leaders that a NOT_LEADER_OR_FOLLOWER response names (KIP-951). */
export function leaderEndpoints(
  context: RequestContext,
  leaderIds: ReadonlySet<number>,
): { nodeId: number; host: string; port: number; rack: string | null }[] {
  const leaders = reachableBrokers(context).filter(({ broker }) => leaderIds.has(broker.id));
  return leaders.map(({ broker, host, port }) => ({
    nodeId: broker.id,
    host,
    port,
    rack: broker.rack,
  }));
}

/** Kafka's rules for topic names; null if the name is valid. */
export function topicNameProblem(name: string): string | null {
  if (name === '') return 'the empty string is not allowed';
  if (name === '.' || name === '..') return "'.' or '..' is not allowed";
  if (name.length > 249) return `the length of '${name}' is longer than the max allowed length 249`;
  if (!/^[a-zA-Z0-9._-]+$/.test(name)) {
    return `'${name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'`;
  }
  return null;
}
