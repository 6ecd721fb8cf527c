/** Serves ListOffsets, DeleteRecords and OffsetForLeaderEpoch at a gateway. Each of them is safe to repeat. */
import type { Handled, Handler, RequestContext } from '../../handlers/common/handler';
import { type Routes, SEARCH_MS_MAX } from './routes';
import { allEnded, hasMoved, type Layout, SplitRequest } from './split-request';

export function forwardOffsets(
  layout: Layout,
  request: object,
  inner: Handler,
  context: RequestContext,
  routes: Routes,
): Handled<unknown> {
  const { monotonic } = context.broker.host;
  const deadlineMs = context.arrivedMs + SEARCH_MS_MAX;
  const split = new SplitRequest(layout, request, inner, context, routes);
  let isCancelled = false;
  const respond = async (): Promise<unknown> => {
    const shares = Map.groupBy(split.parts, split.targetOf);
    await allEnded([...shares].map(([nodeId, parts]) => split.ask(nodeId, parts).done));
    // It also waits for a partition that is offline. After the error, a KafkaJS consumer rejoins its group and asks again at once.
    await split.repeat((part) => hasMoved(part) && !isCancelled && monotonic.nowMs() < deadlineMs);
    return split.response();
  };
  const cancelled = (): void => {
    isCancelled = true;
  };
  return { response: respond(), cancelled };
}
