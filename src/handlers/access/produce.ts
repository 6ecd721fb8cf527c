/** Rights to write: to the topics, and to the transactional id of a transaction. */
import type { ProduceRequest } from '../../../protocol';
import { Operation, Resource } from '../../security/authorizer/actions';
import { transactionalBatches } from '../transactional-produce';
import { each } from './each';
import { all, changed, type Guard, whole } from './guard';
import { topicPermission } from './topic-need';

const { write } = Operation;

/** Without an answer (acks 0) the client learns of a refusal by the end of its connection. */
const toldByClosing: Guard<ProduceRequest> = (handler) => ({
  ...handler,
  handle: (request, context) =>
    request.acks === 0
      ? changed(handler.handle(request, context), () => 'close')
      : handler.handle(request, context),
});

const ofTransaction = whole((request: ProduceRequest) =>
  request.transactionalId === null || transactionalBatches(request) === null
    ? null
    : [write, Resource.transactionalId, request.transactionalId],
);

export const produceGuard = all(
  toldByClosing,
  ofTransaction,
  each('topicData', 'responses', topicPermission(write)),
);
