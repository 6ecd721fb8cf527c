/**
 * Serves the Fetch requests of one connection at a gateway. All leaders get a long poll at once. When the first of them
 * responds, the others are hurried, and the client gets all their records together.
 */
import { asOffset, ErrorCode, FetchRequest, FetchResponse, type InputOf } from '../../../protocol';
import { isRackAwareSelector } from '../../config/built-in-classes';
import { asIs, delayed } from '../../handlers/common/delayed';
import type { Handled, Handler, RequestContext } from '../../handlers/common/handler';
import type { FetchMemory } from '../../partition/fetch-memory';
import { KafkaJsVersion } from '../kafkajs-signs';
import { type Routes, SEARCH_MS_MAX } from './routes';
import { allEnded, hasMoved, layouts, type Part, SplitRequest } from './split-request';

type Response = InputOf<typeof FetchResponse>;
type Requested = FetchRequest['topics'][number]['partitions'][number];

/** An empty response waits this long if a partition has no leader, so that the client does not fetch without pause. */
const PAUSE_MS = 50;
/** The same if all its partitions wait for a broker to return. */
const OFFLINE_MS = 500;
/** A gateway declines fetch sessions, as any broker may. */
const WITHOUT_SESSION = { sessionId: 0, sessionEpoch: -1 };
/** A leader ends a tunnel's wait for records or memory when the next Fetch arrives. */
const EMPTY_FETCH = {
  request: FetchRequest,
  response: FetchResponse,
  body: { ...WITHOUT_SESSION, maxWaitMs: 0, minBytes: 0, topics: [] },
};

/** A list of buffers from this broker's handler, or one buffer from another broker. */
const lengthOf = (result: object): number =>
  (result as { readonly records: { readonly length: number } | null }).records?.length ?? 0;
const hasRecords = (result: object): boolean => lengthOf(result) > 0;

/** Whether the response has records, an error, a throttle time or another replica to read from. */
const hasNews = ({ errorCode, responses, throttleTimeMs }: Response): boolean =>
  errorCode !== ErrorCode.NONE ||
  throttleTimeMs !== 0 ||
  responses.some(({ partitions }) =>
    partitions.some(
      (one) => one.errorCode !== ErrorCode.NONE || (one.preferredReadReplica ?? -1) >= 0 || hasRecords(one),
    ),
  );

export class ForwardedFetches {
  /** Since when every response has lacked a partition whose leader was not found. */
  #incompleteSinceMs: number | null = null;
  /** A leader that was hurried while it waited for memory. It goes first next time, so that all partitions advance. */
  #firstId: number | undefined;

  /**
   * @param isFormerGateway  The client turns to another broker when it next refreshes its metadata, even while a long poll
   *   waits here. It would then get the same records from both. So such a poll only wakes the client, and returns no records.
   */
  handle(
    request: FetchRequest,
    inner: Handler,
    context: RequestContext,
    routes: Routes,
    isFormerGateway: (leaderIds: readonly number[]) => boolean,
  ): Handled<Response> & { readonly response: Promise<Response>; readonly hurry: () => void } {
    let maxWaitMs = request.maxWaitMs;
    let poll = new Poll(request, inner, context, routes);
    const { split } = poll;
    const isFormer = (): boolean => isFormerGateway(split.parts.map(split.targetOf));
    const wasFormer = isFormer();
    const hurry = (): void => {
      maxWaitMs = 0;
      poll.hurry();
    };
    const respond = async (): Promise<Response> => {
      await poll.run(wasFormer ? 0 : maxWaitMs, this.#firstId);
      this.#firstId = nextFirstId(split.parts, this.#firstId);
      if (!wasFormer && isFormer()) for (const part of split.parts) withhold(part);
      redirectToRack(split.parts, request, context);
      await addHighWatermarks(split, context);
      split.countTraffic('reads', ({ result }) => lengthOf(result));
      const isWhole = context.header.apiVersion !== KafkaJsVersion.fetch || !this.#hideMoves(split, context);
      const response = split.response<Response>();
      if (hasNews(response) || maxWaitMs <= 0) return response;
      if (!isWhole) await routes.pause(Math.min(maxWaitMs, PAUSE_MS));
      else if (wasFormer) {
        poll.release();
        poll = new Poll({ ...request, maxBytes: 1 }, inner, context, routes);
        await poll.run(maxWaitMs);
      }
      return response;
    };
    const response = respond().finally(() => {
      context.connection.endLongPoll = undefined;
    });
    return { response, hurry, cancelled: hurry, sent: () => poll.release() };
  }

  /**
   * Leaves out the partitions whose leader was not found, because KafkaJS would drop the response and rebalance its group. An
   * error that lasts makes it look for another gateway, unless there is no leader to find. Returns whether it has left out any.
   */
  #hideMoves(split: SplitRequest<Requested>, { broker }: RequestContext): boolean {
    const isMoved = (part: Part<Requested>): boolean => hasMoved(part) && split.leaderOf(part) !== null;
    const moved = split.parts.filter(isMoved);
    const nowMs = broker.host.monotonic.nowMs();
    const sinceMs = moved.every((part) => isOffline(split, part)) ? null : (this.#incompleteSinceMs ?? nowMs);
    const hides = moved.length > 0 && nowMs - (sinceMs ?? nowMs) < SEARCH_MS_MAX;
    this.#incompleteSinceMs = hides ? sinceMs : null;
    if (hides) split.parts = split.parts.filter((part) => !isMoved(part));
    return hides;
  }
}

const isOffline = (split: SplitRequest<Requested>, part: Part<Requested>): boolean =>
  split.leaderOf(part) === -1 && !split.recovers(part);

function withhold(part: Part<Requested>, changes: object = {}): void {
  part.result = { ...part.result, abortedTransactions: [], records: [], ...changes };
}

/** A leader without memory responds with a throttle time. Several of them take turns. */
function nextFirstId(parts: readonly Part<Requested>[], lastId = -1): number | undefined {
  const ids = parts.flatMap(({ nodeId, throttleTimeMs }) => (throttleTimeMs > 0 ? nodeId : []));
  return ids.sort((one, other) => one - other).find((id) => id > lastId) ?? ids[0];
}

const selectsByRack = ({ broker }: RequestContext): boolean =>
  isRackAwareSelector(broker.config.value('replica.selector.class') ?? '');

/** A leader in the consumer's rack names no replica to read from (KIP-392), because it takes the consumer to be there already. */
function redirectToRack(
  parts: readonly Part<Requested>[],
  { rackId }: FetchRequest,
  context: RequestContext,
): void {
  const { config, metadata } = context.broker;
  if (rackId === '' || rackId === config.rack || !selectsByRack(context)) return;
  for (const part of parts)
    if (part.result.errorCode === ErrorCode.NONE && metadata.image.brokers.get(part.nodeId)?.rack === rackId)
      withhold(part, { preferredReadReplica: part.nodeId });
}

/** A throttled leader lists no partitions. Java's consumer needs all of them, and others compute their lag from any result. */
async function addHighWatermarks(split: SplitRequest<Requested>, { broker }: RequestContext): Promise<void> {
  const parts = split.parts.filter(
    ({ result }) => result.errorCode === ErrorCode.NONE && result.highWatermark === -1,
  );
  if (parts.length === 0) return;
  const places = parts.map(({ index, topicId = '' }) => [topicId, index] as const);
  const offsets = await delayed<readonly number[]>((respond) => broker.endOffsets(places, respond(asIs)));
  for (const [at, part] of parts.entries()) {
    if (offsets[at]! < 0) split.setError(part, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    else withhold(part, { highWatermark: offsets[at] });
  }
}

/**
 * One request to each leader. Brokers never wait for each other's memory: once a leader has its response, no other one waits,
 * and the gateway reserves room for all responses at once, and waits for it only in an account that no leader needs.
 */
class Poll {
  readonly split: SplitRequest<Requested>;
  /** Of the leaders' responses, until the client's socket has taken them. It belongs to `FetchMemory`. */
  reservedBytes = 0;
  /** Ends the wait for records. */
  hurry = (): void => {};
  readonly #hurried = delayed<void>((respond) => (this.hurry = respond(() => {})));
  readonly #request: FetchRequest;
  readonly #context: RequestContext;
  readonly #routes: Routes;
  /** The responses that wait in their tunnels for memory. */
  readonly #offers: { readonly sizeBytes: number; readonly admit: (isAdmitted: boolean) => void }[] = [];
  #here: Handled<unknown> | null = null;
  #memory: FetchMemory;

  constructor(request: FetchRequest, inner: Handler, context: RequestContext, routes: Routes) {
    this.#memory = context.broker.fetchMemory;
    this.split = new SplitRequest(layouts.fetch, request, inner, context, routes);
    this.#request = request;
    this.#context = context;
    this.#routes = routes;
  }

  /** @param firstId  This leader is asked before the others, and is not hurried. */
  async run(maxWaitMs: number, firstId?: number): Promise<void> {
    const { split } = this;
    const { broker, connection } = this.#context;
    const shares = [
      ...Map.groupBy(split.parts, (part) => (this.#isNearby(part) ? broker.nodeId : split.targetOf(part))),
    ];
    const maxBytes = Math.ceil(Math.min(this.#request.maxBytes, this.#memory.shareBytes) / shares.length);
    const ask = (waitMs: number, [nodeId, parts]: (typeof shares)[number]) =>
      this.#ask(nodeId, parts, { ...WITHOUT_SESSION, maxBytes, maxWaitMs: waitMs });
    const asked = shares.filter(([nodeId]) => nodeId === firstId).map((share) => ask(0, share));
    if (asked.length > 0) await asked[0]!.ready;
    for (const share of shares) if (share[0] !== firstId) asked.push(ask(maxWaitMs, share));
    connection.endLongPoll = this.hurry;
    const waking = asked.filter(({ parts }) => !parts.every((part) => isOffline(split, part)));
    const news =
      waking.length > 0
        ? waking.map(({ ready }) => ready)
        : [this.#routes.pause(Math.min(maxWaitMs, OFFLINE_MS))];
    await Promise.race([this.#hurried, ...news]);
    for (const one of asked) one.hurry();
    await Promise.all(asked.map(({ ready }) => ready));
    const isAdmitted = await this.#reserve(this.#offers.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0));
    for (const { admit } of this.#offers) admit(isAdmitted);
    await allEnded(asked.map(({ done }) => done));
    if (isAdmitted) return;
    // The leaders are still there, and the next fetch gets their records again.
    for (const part of split.parts)
      if (part.nodeId >= 0 && part.nodeId !== broker.nodeId) split.setError(part, ErrorCode.NONE);
  }

  /** `ready` resolves when the broker has its response, or has failed. */
  #ask(nodeId: number, parts: readonly Part<Requested>[], changes: Readonly<Record<string, number>>) {
    let isReady = false;
    let onReady = (): void => {};
    const ready = delayed<unknown>((respond) => (onReady = respond(() => (isReady = true))));
    const { done, here } = this.split.ask(nodeId, parts, changes, (sizeBytes, admit) => {
      this.#offers.push({ sizeBytes, admit });
      onReady();
    });
    done.then(onReady, onReady);
    this.#here ??= here;
    const hurry = (): void => {
      if (here !== null) here.hurry?.();
      else if (!isReady && nodeId >= 0) void this.#routes.send(nodeId, this.#context, EMPTY_FETCH);
    };
    return { parts, ready, done, hurry };
  }

  #reserve(sizeBytes: number): boolean | Promise<boolean> {
    if (this.#memory.maybeReserve(this, sizeBytes)) return true;
    const { memory } = this.#routes;
    this.#memory = memory;
    return (
      memory.maybeReserve(this, sizeBytes) ||
      delayed((respond) => memory.wait(this, sizeBytes, respond(asIs)))
    );
  }

  release(): void {
    this.#here?.sent?.();
    if (this.reservedBytes > 0) this.#memory.settle(this, 0);
  }

  /**
   * The leader sends a consumer to a follower in its rack (KIP-392), which must not forward the request back. Other followers
   * serve nothing, because they may learn of a commit late. One that is behind would make the client reset its position.
   */
  #isNearby({ data, index, topicId = '' }: Part<Requested>): boolean {
    const { config, fitness, partitions } = this.#context.broker;
    const { rackId } = this.#request;
    if (rackId === '' || rackId !== config.rack || fitness.reason !== null) return false;
    const replica = partitions.get(topicId, index);
    const offset = asOffset(data.fetchOffset);
    return (
      selectsByRack(this.#context) &&
      replica?.checkReplica(-1) === ErrorCode.NONE &&
      offset >= replica.startOffset &&
      offset <= replica.endOffset
    );
  }
}
