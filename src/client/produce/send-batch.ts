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
}

type PartitionResponse = ValueOf<typeof ProduceResponse>['responses'][number]['partitionResponses'][number];

export interface SendResult
  extends Pick<
    PartitionResponse,
    'errorCode' | 'errorMessage' | 'recordErrors' | 'baseOffset' | 'logAppendTimeMs'
  > {
  /** An earlier attempt may have written the batch, whatever the error code says. */
  readonly isRetry: boolean;
}

const UNACKNOWLEDGED = {
  errorCode: ErrorCode.NONE,
  errorMessage: null,
  recordErrors: [],
  baseOffset: -1,
  logAppendTimeMs: -1,
};

/**
 * Retries within the timeout, each time with the current leader. Returns the errors that a retry cannot fix.
 *
 * @param metadata  Returns the topic, from a cache unless `isStale`. If it reports the topic as unknown, that is final.
 * @throws ResponseError, BrokerConnectionError
 */
export function sendBatch(
  cluster: Cluster,
  { acks = -1, partition, records, topic, transactionalId }: BatchToSend,
  metadata = (isStale: boolean): Promise<Topic> => awaitTopic(cluster, topic, isStale),
): Promise<SendResult> {
  const about = `Topic ${topic}, partition ${partition}`;
  const { timeoutMs } = cluster;
  const topicData = [{ name: topic, partitionData: [{ index: partition, records }] }];
  const request = { transactionalId: transactionalId ?? null, acks, timeoutMs, topicData };
  let attempts = 0;
  // The leader of a partition that is in the metadata may not know of it yet.
  let isInMetadata = false;
  const attempt = async (): Promise<SendResult> => {
    const isRetry = attempts++ > 0;
    isInMetadata = false;
    const { errorCode, partitions } = await metadata(isRetry);
    check(errorCode, `Topic ${topic}`);
    const leaderId = partitions[partition]?.leaderId;
    if (leaderId === undefined) throw new ResponseError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, about);
    isInMetadata = true;
    if (leaderId < 0) throw new ResponseError(ErrorCode.LEADER_NOT_AVAILABLE, about);
    const connection = await cluster.broker(leaderId);
    if (acks === 0) {
      await connection.sendOnly(exchange, request);
      return { ...UNACKNOWLEDGED, isRetry };
    }
    const { responses } = await connection.send(
      transactionalId === undefined ? exchange : transactionalExchange,
      request,
      timeoutMs,
    );
    const result = responses[0]!.partitionResponses[0]!;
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
