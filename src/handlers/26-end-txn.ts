import { asProducerId, EndTxnRequest, EndTxnResponse, type InputOf } from '../../protocol';
import { TRANSACTION_STATE_TOPIC_NAME } from '../metadata/internal-topics';
import { delayed } from './delayed';
import { OLD_TRANSACTION_VERSION_MAX, withCoordinator } from './forwarded-transactions';
import type { Handler } from './handler';
import { mayBeKafkaJs } from './old-producers';
import { fencedAs } from './transactions';

type Response = InputOf<typeof EndTxnResponse>;

/**
 * EndTxn: v0-5.
 *
 * Behaviour: responds once the decision is stored; the markers are written afterwards. Retrying the same
 * decision succeeds, the opposite one gets INVALID_TXN_STATE.
 * In a cluster, a commit of v1 becomes an abort and gets INVALID_TXN_STATE if the client may be KafkaJS and
 * has sent nothing to a partition that it added.
 * Up to v1, a broker that is not the coordinator forwards the request, as it does with old versions of Produce.
 * Versions: v2 PRODUCER_FENCED (INVALID_PRODUCER_EPOCH before); v5 returns the producer id and epoch for the
 * next transaction, and accepts an abort of an empty one (KIP-890).
 */
export const endTxn: Handler<EndTxnRequest, Response> = {
  apiKey: 26,
  handle(request, context) {
    const { broker, connection, header } = context;
    const { committed: isCommit, producerEpoch, transactionalId } = request;
    const producerId = asProducerId(request.producerId);
    const transactionVersion = header.apiVersion >= 5 ? 2 : 0;
    // This includes a forwarded request, whose tunnel names no software either.
    const isChecked = header.apiVersion === OLD_TRANSACTION_VERSION_MAX && mayBeKafkaJs(connection);
    const missingRecords = isChecked ? broker.missingRecords : null;
    const own = delayed<Response>((respond) => {
      broker.transactions.end(
        { transactionalId, producerId, producerEpoch, isCommit, transactionVersion, missingRecords },
        respond(({ errorCode, ...next }) => ({
          throttleTimeMs: 0,
          errorCode: fencedAs(errorCode, header.apiVersion >= 2),
          ...next,
        })),
      );
    });
    return {
      response: withCoordinator(context, own, {
        request: EndTxnRequest,
        response: EndTxnResponse,
        body: request,
        topicName: TRANSACTION_STATE_TOPIC_NAME,
        key: transactionalId,
        endsTransaction: true,
        errorCodesOf: ({ errorCode }) => [errorCode],
      }),
    };
  },
  errorResponse: (_request, errorCode) => ({ throttleTimeMs: 0, errorCode }),
};
