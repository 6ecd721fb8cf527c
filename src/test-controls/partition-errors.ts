/**
 * An error injected into a Produce or Fetch is reported on the partitions that the rule names, where clients
 * expect it, and the other partitions are served normally. Any other request fails as a whole.
 */
import {
  ErrorCode,
  type FetchRequest,
  type FetchResponse,
  type ProduceRequest,
  type ProduceResponse,
  zeroUuid,
} from '../../protocol';
import type { BrokerServices, Handled, Handler, RequestContext } from '../handlers/common/handler';
import { respondedBy, withResponse } from './common/responses';
import type { Fault } from './fault-rule';
import { Key } from './live/api-keys';

interface TopicOfRequest {
  readonly name?: string;
  readonly topic?: string;
  readonly topicId: string;
}

interface FetchedPartition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
}

/** All partitions that a Fetch reads: a request within a session lists only the changes. */
export function fetchedPartitions(
  { sessionEpoch, sessionId, topics }: FetchRequest,
  { fetchSessions }: BrokerServices,
): FetchedPartition[] {
  const named = topics.flatMap(({ partitions, topic, topicId }) =>
    partitions.map(({ partition }) => ({ topic, topicId, partition })),
  );
  const isKnown = (one: FetchedPartition): boolean =>
    named.some((other) => other.partition === one.partition && isSameTopic(one, other));
  const remembered = sessionEpoch > 0 ? fetchSessions.partitionsOf(sessionId) : [];
  return [...named, ...remembered.filter((one) => !isKnown(one))];
}

/** Fails the partitions that `fault` names. */
export function refusePartitions(
  { errorCode, rule }: Fault,
  handler: Handler,
  body: unknown,
  context: RequestContext,
): Handled<unknown> {
  const { topicsById } = context.broker.metadata.image;
  const isHit = (topic: TopicOfRequest, partition: number): boolean => {
    const name = topic.name || topic.topic || topicsById.get(topic.topicId)?.name;
    return (rule.topic ?? name) === name && (rule.partition ?? partition) === partition;
  };
  if (handler.apiKey === Key.produce)
    return refuseBatches(isHit, handler, body as ProduceRequest, errorCode, context);
  if (handler.apiKey === Key.fetch && !ofWholeFetch.has(errorCode))
    return refuseReads(isHit, handler, body as FetchRequest, errorCode, context);
  return { response: handler.errorResponse(body, errorCode, context) };
}

/** Older versions identify topics by name, newer ones by id. */
function isSameTopic(one: TopicOfRequest, other: TopicOfRequest): boolean {
  if (one.topicId !== zeroUuid && one.topicId === other.topicId) return true;
  const name = one.name || one.topic || '';
  return name !== '' && name === (other.name || other.topic);
}

/** Joins the entries of each topic. @param field  The name of their list of partitions. */
function merged<Field extends string>(
  topics: readonly (TopicOfRequest & Record<Field, readonly unknown[]>)[],
  field: Field,
) {
  const byFirst = Map.groupBy(topics, (topic) => topics.find((one) => isSameTopic(one, topic)) ?? topic);
  return Array.from(byFirst, ([first, all]) => ({ ...first, [field]: all.flatMap((one) => one[field]) }));
}

type IsHit = (topic: TopicOfRequest, partition: number) => boolean;

const ofWholeFetch: ReadonlySet<number> = new Set([
  ErrorCode.FETCH_SESSION_ID_NOT_FOUND,
  ErrorCode.INVALID_FETCH_SESSION_EPOCH,
  ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR,
]);

function refuseBatches(
  isHit: IsHit,
  handler: Handler,
  request: ProduceRequest,
  errorCode: number,
  context: RequestContext,
): Handled<unknown> {
  const part = (ofHit: boolean): ProduceRequest => ({
    ...request,
    topicData: request.topicData
      .map((topic) => ({
        ...topic,
        partitionData: topic.partitionData.filter(({ index }) => isHit(topic, index) === ofHit),
      }))
      .filter(({ partitionData }) => partitionData.length > 0),
  });
  const served = part(false);
  context.broker.rejectedBatches.rejectedAll(part(true), errorCode, context.connection.client);
  const { responses: refused } = handler.errorResponse(part(true), errorCode, context) as ProduceResponse;
  // A client that expects no response has no other way to learn of an error.
  const end = (response: unknown): unknown => {
    if (request.acks === 0 || typeof response !== 'object' || response === null) return 'close';
    const all = [...(response as ProduceResponse).responses, ...refused];
    return { ...response, responses: merged(all, 'partitionResponses') };
  };
  if (served.topicData.length === 0) return { response: end({ responses: [] }) as object | 'close' };
  return respondedBy(handler.handle(served, context), end);
}

function refuseReads(
  isHit: IsHit,
  handler: Handler,
  request: FetchRequest,
  errorCode: number,
  context: RequestContext,
): Handled<unknown> {
  const refused = fetchedPartitions(request, context.broker).filter((one) => isHit(one, one.partition));
  // Return the error at once, without waiting for records.
  return withResponse<FetchResponse>(handler.handle({ ...request, maxWaitMs: 0 }, context), (response) => {
    if (response.errorCode !== ErrorCode.NONE) return response;
    const served = response.responses
      .map((topic) => ({
        ...topic,
        partitions: topic.partitions.filter(({ partitionIndex }) => !isHit(topic, partitionIndex)),
      }))
      .filter(({ partitions }) => partitions.length > 0);
    const errors = refused.map(({ partition, ...topic }) => ({
      ...topic,
      partitions: [
        { partitionIndex: partition, errorCode, highWatermark: -1, abortedTransactions: [], records: [] },
      ],
    }));
    return { ...response, responses: merged([...served, ...errors], 'partitions') };
  });
}
