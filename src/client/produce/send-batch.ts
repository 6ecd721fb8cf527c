/** Sends one batch to the leader of its partition, and requests the producer id that makes a retry safe. */
import {
  ErrorCode,
  InitProducerIdRequest,
  InitProducerIdResponse,
  ProduceRequest,
  ProduceResponse,
  type ValueOf,
} from '../../../protocol';
import type { TopicPartition } from '../admin/offsets';
import type { Cluster, Topic } from '../cluster';
import type { ClientConnection } from '../connection';
import { check, ResponseError } from '../errors';

// From version 13 on topics are named by id; names work with brokers of every version.
const exchange = { request: ProduceRequest, response: ProduceResponse, versionMax: 12 };
// Later versions of these two belong to the transaction protocol of KIP-890.
const transactionalExchange = { ...exchange, versionMax: 11 };
export const producerIdExchange = {
  request: InitProducerIdRequest,
  response: InitProducerIdResponse,
  versionMax: 4,
};

export interface BatchToSend extends TopicPartition {
  readonly records: Buffer;
  /** -1 by default. */
  readonly acks?: -1 | 0 | 1;
  readonly transactionalId?: string | undefined;
  /** Called for each attempt that has failed, but may have written the batch. */
  readonly onUnknownOutcome?: () => void;
}

type PartitionResponse = ValueOf<typeof ProduceResponse>['responses'][number]['partitionResponses'][number];

export interface SendResult
  extends Pick<
    PartitionResponse,
    'errorCode' | 'errorMessage' | 'recordErrors' | 'baseOffset' | 'logAppendTimeMs'
  > {
  /** An earlier attempt may have written the batch, whatever the error code says. */
  readonly isRetry: boolean;
  readonly connection: ClientConnection;
}

export type AttemptResult = Omit<SendResult, 'isRetry'>;

/** A broker responds with these only before it appends. Any other error may come after that, as a change of leader does. */
const notAppendedCodes: ReadonlySet<number> = new Set<number>([
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.INVALID_TOPIC_EXCEPTION,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.INVALID_TIMESTAMP,
  ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT,
  ErrorCode.POLICY_VIOLATION,
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.UNKNOWN_PRODUCER_ID,
  ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
  ErrorCode.INVALID_RECORD,
]);

const UNACKNOWLEDGED = {
  errorCode: ErrorCode.NONE,
  errorMessage: null,
  recordErrors: [],
  baseOffset: -1,
  logAppendTimeMs: -1,
};

/**
 * Makes one attempt. The request is written before this returns, so requests leave in the order of the calls.
 * @throws BrokerConnectionError
 */
export async function attemptBatch(
  connection: ClientConnection,
  { acks = -1, onUnknownOutcome, partition, records, topic, transactionalId }: BatchToSend,
  timeoutMs: number,
): Promise<AttemptResult> {
  const topicData = [{ name: topic, partitionData: [{ index: partition, records }] }];
  const request = { transactionalId: transactionalId ?? null, acks, timeoutMs, topicData };
  const wasOpen = connection.isOpen;
  try {
    if (acks === 0) {
      await connection.sendOnly(exchange, request);
      return { ...UNACKNOWLEDGED, connection };
    }
    const { responses } = await connection.send(
      transactionalId === undefined ? exchange : transactionalExchange,
      request,
      timeoutMs,
    );
    const result = responses[0]!.partitionResponses[0]!;
    if (result.errorCode !== ErrorCode.NONE && !notAppendedCodes.has(result.errorCode)) onUnknownOutcome?.();
    return { ...result, connection };
  } catch (error) {
    if (wasOpen) onUnknownOutcome?.();
    throw error;
  }
}

/**
 * Retries within the timeout, each time with the current leader. Returns the errors that a retry cannot fix.
 *
 * @param metadata  Returns the topic, from a cache unless `isStale`. If it reports the topic as unknown, that is final.
 * @param begun  The first attempt, if the caller has made it.
 * @throws ResponseError, BrokerConnectionError
 */
export function sendBatch(
  cluster: Cluster,
  batch: BatchToSend,
  metadata = (isStale: boolean): Promise<Topic> => awaitTopic(cluster, batch.topic, isStale),
  begun: Promise<AttemptResult> | null = null,
): Promise<SendResult> {
  const { partition, topic } = batch;
  const about = `Topic ${topic}, partition ${partition}`;
  let attempts = 0;
  // The leader of a partition that is in the metadata may not know of it yet.
  let isInMetadata = true;
  const sendToLeader = async (isRetry: boolean): Promise<AttemptResult> => {
    isInMetadata = false;
    const { errorCode, partitions } = await metadata(isRetry);
    check(errorCode, `Topic ${topic}`);
    const leaderId = partitions[partition]?.leaderId;
    if (leaderId === undefined) throw new ResponseError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, about);
    isInMetadata = true;
    if (leaderId < 0) throw new ResponseError(ErrorCode.LEADER_NOT_AVAILABLE, about);
    return attemptBatch(await cluster.broker(leaderId), batch, cluster.timeoutMs);
  };
  const attempt = async (): Promise<SendResult> => {
    const isRetry = attempts++ > 0;
    const result = await (begun === null || isRetry ? sendToLeader(isRetry) : begun);
    if (result.errorCode !== ErrorCode.NONE) {
      const error = new ResponseError(result.errorCode, about, result.errorMessage);
      if (error.isRetriable) throw error;
    }
    return { ...result, isRetry };
  };
  return cluster.retrying(attempt, () => isInMetadata);
}

/** Waits for a topic that was just created, which not every broker knows yet. */
function awaitTopic(cluster: Cluster, name: string, isStale: boolean): Promise<Topic> {
  if (isStale) cluster.forget();
  const describe = async (): Promise<Topic> => {
    const topic = (await cluster.describeOnce([name])).topics.find((one) => one.name === name)!;
    if (topic.errorCode !== ErrorCode.NONE) cluster.forget();
    check(topic.errorCode, `Topic ${name}`);
    return topic;
  };
  return cluster.retrying(describe, () => true);
}

export interface ProducerIdentity {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** The identity of a new idempotent producer. @throws ResponseError, BrokerConnectionError */
export function requestProducerId(cluster: Cluster): Promise<ProducerIdentity> {
  return cluster.retrying(async () => {
    const request = { transactionalId: null, transactionTimeoutMs: cluster.timeoutMs };
    const { errorCode, producerEpoch, producerId } = await (await cluster.any()).send(
      producerIdExchange,
      request,
    );
    check(errorCode, 'Producer id request');
    return { producerId, producerEpoch };
  });
}
