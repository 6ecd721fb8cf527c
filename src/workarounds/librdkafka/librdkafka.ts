/**
 * Tells `AwaitedOffsets` when librdkafka announces the offsets of a transaction, and when they reach their group. Also keeps its
 * group members from timing out early, and from missing an assignment.
 */
import {
  type AddOffsetsToTxnRequest,
  type AddPartitionsToTxnRequest,
  asProducerId,
  ErrorCode,
  type TxnOffsetCommitRequest,
} from '../../../protocol';
import { groupSetting } from '../../coordinator/group/modern/settings';
import type { UnfinishedTransaction } from '../../coordinator/transaction/types';
import type { BrokerServices, Handler } from '../../handlers/common/handler';
import { CONSUMER_OFFSETS_TOPIC_NAME } from '../../metadata/internal-topics';
import type { Partition } from '../../partition/types';
import { isLibrdkafka } from '../../telemetry/client-software';
import { mapResponse, type Workaround, type Wrapper, wrapped } from '../workaround';
import { AwaitedOffsets, awaitsOffsetsOf, type Transactions } from './awaited-offsets';

export class LibrdkafkaWorkaround implements Workaround {
  readonly #awaited: AwaitedOffsets;

  constructor(services: BrokerServices, transactions: Transactions) {
    this.#awaited = new AwaitedOffsets(services, transactions);
  }

  wrap(handlers: readonly Handler[]): readonly Handler[] {
    return wrapped(handlers, {
      25: this.#addOffsetsToTxn,
      28: txnOffsetCommit,
      68: heartbeat('consumer'),
      76: heartbeat('share'),
    });
  }

  onInherited(transaction: UnfinishedTransaction): void {
    this.#awaited.inherit(transaction);
  }

  onJoining({ transactions }: AddPartitionsToTxnRequest): void {
    for (const { topics, transactionalId } of transactions)
      if (topics[0]?.name === CONSUMER_OFFSETS_TOPIC_NAME) this.#awaited.forget(transactionalId);
  }

  close(): void {
    this.#awaited.close();
  }

  readonly #addOffsetsToTxn: Wrapper<AddOffsetsToTxnRequest, { readonly errorCode: number }> = (
    inner,
    request,
    context,
  ) =>
    mapResponse(inner.handle(request, context), (response) => {
      if (response.errorCode === ErrorCode.NONE)
        this.#awaited.expect(request.transactionalId, context.connection);
      return response;
    });
}

/** The transaction's coordinator takes a verification as the sign that the offsets have arrived, so it always gets one. */
const txnOffsetCommit: Wrapper<TxnOffsetCommitRequest> = (inner, request, context) => {
  if (!awaitsOffsetsOf(context.connection)) return inner.handle(request, context);
  const onUnverified = ({ index }: Partition): void =>
    context.broker.joinTransaction(
      {
        transactionalId: request.transactionalId,
        producerId: asProducerId(request.producerId),
        producerEpoch: request.producerEpoch,
        partitions: [{ topic: CONSUMER_OFFSETS_TOPIC_NAME, partition: index }],
        client: 'knows-abortable',
        respondWhen: 'placed',
      },
      () => {},
    );
  return inner.handle(request, { ...context, onUnverified });
};

/**
 * librdkafka takes the interval as the timeout of its next heartbeat. If that is slow, or waits behind a slow commit, it drops the
 * connection with all its requests. So its interval is never shortened. It also discards a response that arrives while it
 * unsubscribes. In neither case does it ask for its assignment again.
 */
const heartbeat =
  (
    type: 'consumer' | 'share',
  ): Wrapper<{ readonly groupId: string }, { readonly heartbeatIntervalMs: number }> =>
  (inner, request, context) => {
    if (!isLibrdkafka(context.connection.client?.software?.name)) return inner.handle(request, context);
    const handled = inner.handle(request, { ...context, needsAssignment: true });
    const { config, metadata } = context.broker;
    const settings = { config, image: () => metadata.image };
    const heartbeatIntervalMs = groupSetting(settings, request.groupId, `${type}.heartbeat.interval.ms`);
    return mapResponse(handled, (response) =>
      response.heartbeatIntervalMs > 0 ? { ...response, heartbeatIntervalMs } : response,
    );
  };
