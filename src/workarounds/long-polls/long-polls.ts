/**
 * Many consumers await their long poll before they close, rejoin or read a new partition, so the broker ends it early.
 * A program that fetches only once would take the empty response for a timeout. This therefore applies only to the consumers
 * that `PollLoops` recognizes. See docs/internals/decisions/0041-client-timing.md.
 */
import { asOffset, type FetchRequest, type ShareFetchRequest } from '../../../protocol';
import { CLIENT_TIMING, isFast, shortWaitMs } from '../../config/client-timing';
import type { BrokerServices, ConnectionInfo, Handler, RequestContext } from '../../handlers/common/handler';
import { type Workaround, type Wrapper, wrapped } from '../workaround';
import { PollLoops } from './poll-loops';

type Poll = Pick<FetchRequest, 'maxWaitMs' | 'minBytes'>;

/** What a connection last asked for, and since when. */
interface Silence {
  position: number;
  sinceMs: number;
}

export class LongPolls implements Workaround {
  readonly #isFast: boolean;
  readonly #loops = new PollLoops();
  readonly #silences = new WeakMap<ConnectionInfo, Silence>();

  constructor({ config }: Pick<BrokerServices, 'config'>) {
    this.#isFast = isFast(config.value(CLIENT_TIMING));
  }

  wrap(handlers: readonly Handler[]): readonly Handler[] {
    // The clients that must be observed fetch on connections of their own, where no request waits behind a poll.
    const observers = this.#isFast ? this.#loops.observers : {};
    return wrapped(handlers, { ...observers, 1: this.#fetch, 78: this.#shareFetch });
  }

  readonly #fetch: Wrapper<FetchRequest> = (inner, request, context) => {
    const endsEarly = this.#maybeYield(request, context, this.#loops.fetchesAgain(request, context));
    if (!endsEarly || !this.#isFast || !this.#loops.isDefaultFetch(request, context))
      return inner.handle(request, context);
    let position = 0;
    for (const { partitions } of request.topics)
      for (const { fetchOffset } of partitions) position += asOffset(fetchOffset) + 1;
    return inner.handle(this.#shortened(request, context, position), context);
  };

  readonly #shareFetch: Wrapper<ShareFetchRequest> = (inner, request, context) => {
    const endsEarly = this.#maybeYield(request, context, this.#loops.isShareConsumer(context));
    if (!endsEarly || !this.#isFast || !this.#loops.isDefaultShareFetch(request))
      return inner.handle(request, context);
    let position = 0;
    for (const { partitions } of request.topics)
      for (const { acknowledgementBatches } of partitions) position += acknowledgementBatches.length + 1;
    return inner.handle(this.#shortened(request, context, position), context);
  };

  /** Returns whether the poll may end early. A client with a larger `minBytes` wants batches, which that would change. */
  #maybeYield({ minBytes }: Poll, context: RequestContext, isInLoop: boolean): boolean {
    const endsEarly = isInLoop && minBytes <= 1;
    const yieldsTo = this.#loops.hasOneFetcher(context) ? 'any request' : 'other APIs';
    context.connection.pollYieldsTo = endsEarly ? yieldsTo : undefined;
    return endsEarly;
  }

  /** @param position  Changes when the consumer has got records or partitions. */
  #shortened<Request extends Poll>(request: Request, context: RequestContext, position: number): Request {
    const nowMs = context.broker.host.monotonic.nowMs();
    const silence = this.#silences.getOrInsert(context.connection, { position, sinceMs: nowMs });
    if (silence.position !== position) Object.assign(silence, { position, sinceMs: nowMs });
    const maxWaitMs = shortWaitMs(nowMs - silence.sinceMs);
    return maxWaitMs < request.maxWaitMs ? { ...request, maxWaitMs } : request;
  }
}
