/**
 * KafkaJS retries no request of a transaction properly when a coordinator moves. A failed AddPartitionsToTxn can lose records,
 * and a failed EndTxn leaves the producer unusable. So a former coordinator forwards these requests.
 * See docs/internals/decisions/0039-old-producers.md.
 */
import {
  coordinatorPartition,
  ErrorCode,
  type Fields,
  InitProducerIdRequest,
  InitProducerIdResponse,
  type InputOf,
  type Message,
} from '../../protocol';
import { COORDINATOR_CHANGES } from '../coordinator/transaction/joining';
import { TRANSACTION_STATE_TOPIC_NAME } from '../metadata/internal-topics';
import { asIs, delayed } from './delayed';
import { RETRY_MS, SEARCH_MS_MAX } from './forwarder';
import type { BrokerServices, OldProducer, RequestContext } from './handler';
import { coordinatorTopic } from './topics';

interface CoordinatorRequest<Q extends Fields, S extends Fields> {
  readonly request: Message<Q>;
  readonly response: Message<S>;
  readonly body: InputOf<Message<Q>>;
  /** The coordinator leads the partition of this internal topic that stores the key. */
  readonly topicName: string;
  readonly key: string;
  /** A copy that got no response may still arrive, and end the next transaction. So the client must see a failure. */
  readonly endsTransaction?: boolean;
  errorCodesOf(response: InputOf<Message<S>>): readonly (number | undefined)[];
}

/** KafkaJS knows no later version of any of these requests. */
export const OLD_TRANSACTION_VERSION_MAX = 1;

const FENCE_TIMEOUT_MS = 1_000;

/** The markers of the previous transaction are late while a coordinator or a leader moves. */
const PASSING: ReadonlySet<number | undefined> = new Set([
  ...COORDINATOR_CHANGES,
  ErrorCode.CONCURRENT_TRANSACTIONS,
]);

/** Replaces this broker's own response with the coordinator's, if the client needs that. */
export function withCoordinator<Q extends Fields, S extends Fields>(
  context: RequestContext,
  own: Promise<InputOf<Message<S>>>,
  { endsTransaction, errorCodesOf, key, topicName, ...messages }: CoordinatorRequest<Q, S>,
): Promise<InputOf<Message<S>>> {
  const { broker, header } = context;
  const { apiVersion, clientId } = header;
  const transactionalId = topicName === TRANSACTION_STATE_TOPIC_NAME ? key : null;
  const forwarder =
    apiVersion > OLD_TRANSACTION_VERSION_MAX
      ? undefined
      : broker.oldProducers?.note(context, transactionalId)?.forwarder;
  if (forwarder === undefined) return own;
  const { monotonic } = broker.host;
  const forwarded = { ...messages, apiVersion, clientId, timeoutMs: SEARCH_MS_MAX };
  return own.then(async (first) => {
    const topic = coordinatorTopic(topicName, broker);
    if (topic === undefined) return first;
    const index = coordinatorPartition(key, topic.partitions.length);
    const deadlineMs = monotonic.nowMs() + SEARCH_MS_MAX;
    let response: InputOf<Message<S>> = first;
    while (errorCodesOf(response).some((code) => PASSING.has(code)) && monotonic.nowMs() < deadlineMs) {
      await delayed<void>((respond) =>
        monotonic.after(
          RETRY_MS,
          respond(() => {}),
        ),
      );
      const leaderId = forwarder.leaderOf({ topicId: topic.id, index });
      if (leaderId === null) break;
      if (leaderId < 0) continue;
      const tunnel = forwarder.tunnelTo(leaderId);
      const answer = await delayed<unknown>((respond) => tunnel.send(forwarded, respond(asIs)));
      if (answer !== null) response = answer as InputOf<Message<S>>;
      else if (endsTransaction) break;
    }
    if (endsTransaction) await broker.oldProducers!.dismissElsewhere(key);
    return response;
  });
}

/** Raises the producer's epoch in the client's name, unless a successor has done so. */
export async function fence(producer: OldProducer, broker: BrokerServices): Promise<void> {
  const { clientId, forwarder, habits, transactionalId } = producer;
  const topic = coordinatorTopic(TRANSACTION_STATE_TOPIC_NAME, broker);
  if (topic === undefined) return;
  const index = coordinatorPartition(transactionalId!, topic.partitions.length);
  const { leaderId } = broker.metadata.leadership(topic.id, index);
  if (leaderId < 0) return;
  const request = {
    request: InitProducerIdRequest,
    response: InitProducerIdResponse,
    apiVersion: 3,
    clientId,
    body: { transactionalId, transactionTimeoutMs: FENCE_TIMEOUT_MS, ...habits.transactionalProducer! },
    timeoutMs: FENCE_TIMEOUT_MS,
  };
  await delayed<unknown>((respond) => forwarder.tunnelTo(leaderId).send(request, respond(asIs)));
}
