/** Wraps the real handlers to apply fault rules. */

import { ErrorCode, type FetchRequest, type ProduceRequest, type ShareFetchRequest } from '../../protocol';
import type { BrokerServices, Handled, Handler, RequestContext } from '../handlers/common/handler';
import { arrivingNow } from '../handlers/common/topics';
import { withPromise } from '../handlers/common/with-promise';
import type { MonotonicClock } from '../host/host';
import { isControlRequest, isForwarded } from './common/control-client';
import { infoOf, type RequestInfo } from './common/request-info';
import { respondedBy } from './common/responses';
import type { Fault } from './fault-rule';
import type { Faults } from './faults';
import { Key } from './live/api-keys';
import { fetchedPartitions, refusePartitions } from './partition-errors';

export interface FaultyOptions {
  readonly faults: Faults;
  readonly clock: MonotonicClock;
  /** Gets a function for each request that a fault holds up, which ends that wait. */
  readonly stalled: Set<() => void>;
  onHit(context: RequestContext, closesConnection: boolean): void;
}

type Reply = unknown;

export function faultyHandlers(handlers: readonly Handler[], options: FaultyOptions): readonly Handler[] {
  return handlers.map((handler) => faulty(handler, options));
}

function faulty(handler: Handler, options: FaultyOptions): Handler {
  return {
    ...handler,
    handle: (body, context) => {
      if (options.faults.isEmpty || isControlRequest(context) || isForwarded(context))
        return handler.handle(body, context);
      const fault = options.faults.ofRequest(seen(handler.apiKey, body, context));
      return fault === null ? handler.handle(body, context) : obey(fault, handler, body, context, options);
    },
  };
}

function seen(apiKey: number, body: unknown, { broker, connection, header }: RequestContext) {
  let info: RequestInfo | null = null;
  return {
    apiKey,
    clientId: header.clientId,
    connection: connection.id,
    node: broker.nodeId,
    info: () => {
      info ??= infoOf(
        apiKey,
        wholeOf(apiKey, body, broker),
        (topicId) => broker.metadata.image.topicsById.get(topicId)?.name,
      );
      return info;
    },
  };
}

/** Within a session, a Fetch or ShareFetch does not name all that it reads. */
function wholeOf(apiKey: number, body: unknown, broker: BrokerServices): unknown {
  if (apiKey === Key.shareFetch) return wholeShareFetch(body as ShareFetchRequest, broker);
  if (apiKey !== Key.fetch) return body;
  const read = fetchedPartitions(body as FetchRequest, broker);
  return {
    topics: read.map(({ partition, topic, topicId }) => ({ topic, topicId, partitions: [partition] })),
  };
}

function wholeShareFetch(request: ShareFetchRequest, { shares }: BrokerServices): unknown {
  const { groupId, memberId, shareSessionEpoch, topics } = request;
  if (groupId === null || memberId === null || shareSessionEpoch <= 0) return request;
  const remembered = shares.sessions
    .partitionsOf({ groupId, memberId })
    .map(({ partition, topicId }) => ({ topicId, partitions: [partition] }));
  return { ...request, topics: [...topics, ...remembered] };
}

function obey(
  fault: Fault,
  handler: Handler,
  body: unknown,
  context: RequestContext,
  options: FaultyOptions,
): Handled<Reply> {
  options.onHit(context, fault.action === 'close' || fault.action === 'loseAnswer');
  if (fault.action === 'error') {
    context.connection.injectedErrors ??= new WeakMap();
    context.connection.injectedErrors.set(context.header, fault.errorCode);
  }
  const begin = (): Handled<Reply> => {
    if (fault.action === 'close') return { response: 'close' };
    // The requests behind a silenced one still run, and the client retries them all after its timeout.
    if (fault.action === 'silence' && handler.apiKey === Key.produce)
      context.broker.rejectedBatches.rejectedAll(body as ProduceRequest, ErrorCode.REQUEST_TIMED_OUT);
    if (fault.action === 'silence') return silenced(context, options);
    if (fault.action === 'error') return refusePartitions(fault, handler, body, arrivingNow(context));
    return handler.handle(body, arrivingNow(context));
  };
  const end = (respond: Reply): Reply => {
    if (fault.action === 'loseAnswer') return 'close';
    if (fault.throttleMs === 0 || typeof respond !== 'object' || respond === null) return respond;
    return { ...respond, throttleTimeMs: Math.ceil(fault.throttleMs) };
  };
  if (fault.delayMs > 0) return later(begin, end, context, fault.delayMs, options);
  return fault.action === 'loseAnswer' || fault.throttleMs > 0 ? respondedBy(begin(), end) : begin();
}

/** Responses keep their order, so the connection is of no more use, and ending the wait closes it. */
function silenced(context: RequestContext, { onHit, stalled }: FaultyOptions): Handled<Reply> {
  const { promise: response, resolve } = Promise.withResolvers<Reply>();
  const close = (): void => {
    stalled.delete(close);
    onHit(context, true);
    resolve('close');
  };
  stalled.add(close);
  return { response, ordered: 'now', cancelled: () => stalled.delete(close) };
}

/** The request, and those behind it on the same connection, begin after the delay. */
function later(
  begin: () => Handled<Reply>,
  end: (response: Reply) => Reply,
  { lease }: RequestContext,
  delayMs: number,
  { clock, stalled }: FaultyOptions,
): Handled<Reply> {
  let isCancelled = false;
  let handled: Handled<Reply> | null = null;
  const { promise: response, reject, resolve } = Promise.withResolvers<Reply>();
  const release = (): void => {
    if (!stalled.delete(run)) return;
    timer.cancel();
    lease.release();
  };
  const run = (): void => {
    release();
    if (isCancelled) return;
    Promise.try(() => {
      handled = begin();
      return withPromise(handled).response;
    }).then((result) => resolve(end(result)), reject);
  };
  const timer = clock.after(delayMs, run);
  lease.retain();
  stalled.add(run);
  return {
    response,
    cancelled: () => {
      isCancelled = true;
      release();
      handled?.cancelled?.();
    },
    sent: () => handled?.sent?.(),
  };
}
