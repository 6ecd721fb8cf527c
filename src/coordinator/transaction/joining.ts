/**
 * Adds partitions to a transaction when its producer writes to them, or verifies that they belong to it
 * (KIP-890). The partition leader asks the coordinator, which may be on another broker.
 */
import { type AddPartitionsToTxnRequest, coordinatorPartition, ErrorCode } from '../../../protocol';
import { TRANSACTION_STATE_TOPIC_NAME } from '../../metadata/internal-topics';
import type { RespondWhen } from '../../replicated/machine';
import type { TransactionBrokers } from './brokers';
import type { ProducerIdentity, TopicPartition } from './types';

/**
 * Client capabilities by request version. `adds`: the write adds its partitions implicitly. The other clients
 * have sent AddPartitionsToTxn first, which is verified here, and differ in the error codes that they know.
 */
export type JoiningClient = 'adds' | 'knows-abortable' | 'knows-invalid-state';

export interface JoinTransaction extends ProducerIdentity {
  readonly transactionalId: string;
  readonly partitions: readonly TopicPartition[];
  readonly client: JoiningClient;
  /** `placed`: no partition has another replica. */
  readonly respondWhen: RespondWhen;
}

export const COORDINATOR_CHANGES: ReadonlySet<number> = new Set([
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.NETWORK_EXCEPTION,
]);

/**
 * One error code per partition, in order. If the coordinator is being replaced, the next one is asked too: an error would
 * make the producer wait for new metadata, which takes franz-go up to five seconds.
 */
export function joinTransaction(
  brokers: TransactionBrokers,
  request: JoinTransaction,
  done: (errorCodes: readonly ErrorCode[]) => void,
): void {
  const count = brokers.partitionCountOf(TRANSACTION_STATE_TOPIC_NAME);
  if (count === 0) return done(request.partitions.map(() => ErrorCode.COORDINATOR_NOT_AVAILABLE));
  const state = {
    topic: TRANSACTION_STATE_TOPIC_NAME,
    partition: coordinatorPartition(request.transactionalId, count),
  };
  const leaderId = (): number => brokers.leaderOf(state) ?? -1;
  const firstId = leaderId();
  askCoordinator(brokers, firstId, request, (errorCodes) => {
    if (!errorCodes.some((errorCode) => COORDINATOR_CHANGES.has(errorCode))) return done(errorCodes);
    const again = (): void => askCoordinator(brokers, leaderId(), request, done);
    if (brokers.maybeAwaitElections?.([state], again) === true) return;
    if (leaderId() === firstId) done(errorCodes);
    else again();
  });
}

function askCoordinator(
  brokers: TransactionBrokers,
  leaderId: number,
  request: JoinTransaction,
  done: (errorCodes: readonly ErrorCode[]) => void,
): void {
  const { respondWhen, client, partitions } = request;
  const refuse = (errorCode: ErrorCode): void => done(partitions.map(() => errorCode));
  if (leaderId < 0) return refuse(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  brokers.addPartitionsToTxn(leaderId, requestOf(request), respondWhen, (response) => {
    if (response === null) return refuse(ErrorCode.NETWORK_EXCEPTION);
    const refused = (response.errorCode ?? ErrorCode.NONE) as ErrorCode;
    if (refused !== ErrorCode.NONE) return refuse(refused);
    const codes = new Map<string, ErrorCode>();
    for (const { name, resultsByPartition } of response.resultsByTransaction?.[0]?.topicResults ?? []) {
      for (const { partitionErrorCode, partitionIndex } of resultsByPartition) {
        codes.set(`${name}-${partitionIndex}`, partitionErrorCode as ErrorCode);
      }
    }
    done(partitions.map((one) => told(codes.get(`${one.topic}-${one.partition}`), client)));
  });
}

function requestOf({
  client,
  partitions,
  producerEpoch,
  producerId,
  transactionalId,
}: JoinTransaction): AddPartitionsToTxnRequest {
  const topics = new Map<string, number[]>();
  for (const { topic, partition } of partitions) topics.set(topic, [...(topics.get(topic) ?? []), partition]);
  return {
    transactions: [
      {
        transactionalId,
        producerId,
        producerEpoch,
        verifyOnly: client !== 'adds',
        topics: [...topics].map(([name, indexes]) => ({ name, partitions: indexes })),
      },
    ],
    v3AndBelowTransactionalId: '',
    v3AndBelowProducerId: 0,
    v3AndBelowProducerEpoch: 0,
    v3AndBelowTopics: [],
  };
}

/** Clients expect other error codes from a partition leader than from the coordinator. */
function told(errorCode: ErrorCode | undefined, client: JoiningClient): ErrorCode {
  switch (errorCode) {
    case undefined:
      return ErrorCode.INVALID_TXN_STATE;
    case ErrorCode.PRODUCER_FENCED:
      return ErrorCode.INVALID_PRODUCER_EPOCH;
    case ErrorCode.TRANSACTION_ABORTABLE:
      return client === 'knows-invalid-state' ? ErrorCode.INVALID_TXN_STATE : errorCode;
    default:
      return errorCode;
  }
}
