/**
 * KafkaJS sends one AddPartitionsToTxn before each Produce request of a `send()`, and loses records in the same way if one
 * of them fails. So a former coordinator forwards it. See docs/internals/decisions/0039-old-producers.md.
 */
import {
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
  coordinatorPartition,
  ErrorCode,
  type InputOf,
} from '../../protocol';
import { COORDINATOR_CHANGES } from '../coordinator/transaction/joining';
import { TRANSACTION_STATE_TOPIC_NAME } from '../metadata/internal-topics';
import { asIs, delayed } from './delayed';
import { RETRY_MS, SEARCH_MS_MAX } from './forwarder';
import type { RequestContext } from './handler';
import { coordinatorTopic } from './topics';

type Response = InputOf<typeof AddPartitionsToTxnResponse>;

/** The last one of KafkaJS. */
const VERSION_MAX = 1;

/** The markers of the previous transaction are late while a coordinator or a leader moves. */
const PASSING: ReadonlySet<number> = new Set([...COORDINATOR_CHANGES, ErrorCode.CONCURRENT_TRANSACTIONS]);

const mayPass = ({ resultsByTopicV3AndBelow = [] }: Response): boolean =>
  resultsByTopicV3AndBelow.some(({ resultsByPartition }) =>
    resultsByPartition.some(({ partitionErrorCode }) => PASSING.has(partitionErrorCode)),
  );

/** Replaces this broker's own response with the coordinator's, if the client needs that. */
export function withCoordinator(
  request: AddPartitionsToTxnRequest,
  context: RequestContext,
  own: Promise<Response>,
): Promise<Response> {
  const { broker, header } = context;
  const forwarder =
    header.apiVersion > VERSION_MAX ? undefined : broker.oldProducers?.note(context)?.forwarder;
  if (forwarder === undefined) return own;
  const { monotonic } = broker.host;
  const forwarded = {
    request: AddPartitionsToTxnRequest,
    response: AddPartitionsToTxnResponse,
    apiVersion: header.apiVersion,
    clientId: header.clientId,
    body: request,
    timeoutMs: SEARCH_MS_MAX,
  };
  return own.then(async (first) => {
    const topic = coordinatorTopic(TRANSACTION_STATE_TOPIC_NAME, broker);
    if (topic === undefined) return first;
    const index = coordinatorPartition(request.v3AndBelowTransactionalId, topic.partitions.length);
    const deadlineMs = monotonic.nowMs() + SEARCH_MS_MAX;
    let response = first;
    while (mayPass(response) && monotonic.nowMs() < deadlineMs) {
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
      response =
        (await delayed<Response | null>((respond) => tunnel.send(forwarded, respond(asIs)))) ?? response;
    }
    return response;
  });
}
