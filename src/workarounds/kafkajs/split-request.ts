/** A request for several partitions, which a gateway splits by their leaders, and whose response it puts together again. */
import {
  DeleteRecordsRequest,
  DeleteRecordsResponse,
  ErrorCode,
  FetchRequest,
  FetchResponse,
  type Fields,
  ListOffsetsRequest,
  ListOffsetsResponse,
  type Message,
  OffsetForLeaderEpochRequest,
  OffsetForLeaderEpochResponse,
  ProduceRequest,
  ProduceResponse,
} from '../../../protocol';
import { IN_PROCESS_LISTENER } from '../../config/in-process-listener';
import type { Handled, Handler, RequestContext } from '../../handlers/common/handler';
import { type TopicReference, topicAtArrival } from '../../handlers/common/topics';
import { withPromise } from '../../handlers/common/with-promise';
import type { Failure, ForwardedRequest } from './request-tunnel';
import { RETRY_MS, type Routes } from './routes';

type Struct = Readonly<Record<string, unknown>>;
/** The names of a message's list of topics, of a topic's list of partitions, and of a partition's index. */
type Path = readonly [topics: string, partitions: string, index: string];

export interface Layout {
  readonly request: Message<Fields>;
  readonly response: Message<Fields>;
  readonly ofRequest: Path;
  readonly ofResponse: Path;
  /** The other fields of a partition's result, where it has only an error code. */
  readonly blank: Struct;
}

export const layouts = {
  produce: {
    request: ProduceRequest,
    response: ProduceResponse,
    ofRequest: ['topicData', 'partitionData', 'index'],
    ofResponse: ['responses', 'partitionResponses', 'index'],
    blank: { baseOffset: -1 },
  },
  fetch: {
    request: FetchRequest,
    response: FetchResponse,
    ofRequest: ['topics', 'partitions', 'partition'],
    ofResponse: ['responses', 'partitions', 'partitionIndex'],
    blank: { highWatermark: -1, abortedTransactions: [], records: [] },
  },
  listOffsets: {
    request: ListOffsetsRequest,
    response: ListOffsetsResponse,
    ofRequest: ['topics', 'partitions', 'partitionIndex'],
    ofResponse: ['topics', 'partitions', 'partitionIndex'],
    blank: {},
  },
  deleteRecords: {
    request: DeleteRecordsRequest,
    response: DeleteRecordsResponse,
    ofRequest: ['topics', 'partitions', 'partitionIndex'],
    ofResponse: ['topics', 'partitions', 'partitionIndex'],
    blank: { lowWatermark: -1 },
  },
  offsetForLeaderEpoch: {
    request: OffsetForLeaderEpochRequest,
    response: OffsetForLeaderEpochResponse,
    ofRequest: ['topics', 'partitions', 'partition'],
    ofResponse: ['topics', 'partitions', 'partition'],
    blank: {},
  },
} as const satisfies Record<string, Layout>;

/** One partition of the request. */
export interface Part<Data> {
  readonly topic: TopicReference;
  /** undefined: the topic did not exist when the request was authorized. */
  readonly topicId: string | undefined;
  readonly index: number;
  data: Data;
  /** Where it was last sent; -1 if it had no leader. */
  nodeId: number;
  result: Struct & { readonly errorCode: number };
  /** Of the broker that has returned the result. */
  throttleTimeMs: number;
}

/** Errors of a broker that does not lead the partition yet or any more, or whose replica is being created, rebuilt or removed. */
const OF_MOVE: ReadonlySet<number> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.OFFSET_NOT_AVAILABLE,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.KAFKA_STORAGE_ERROR,
]);

export const hasMoved = ({ result }: Part<unknown>): boolean => OF_MOVE.has(result.errorCode);

const listOf = (struct: object, name: string) => (struct as Struct)[name] as readonly Struct[];
const keyOf = ({ name, topic, topicId }: TopicReference): string => (name ?? topic) || topicId || '';

/** Only Metadata from v7 on has leader epochs, so a client that states one knows the true leaders. */
export const hasLeaderEpochs = (request: object, { ofRequest: [topics, partitions] }: Layout): boolean =>
  listOf(request, topics).some((topic) =>
    listOf(topic, partitions).some(({ currentLeaderEpoch = -1 }) => currentLeaderEpoch !== -1),
  );

/** Unlike `Promise.all`, it does not fail while one of the others still uses the request's frame. */
export async function allEnded(promises: readonly Promise<unknown>[]): Promise<void> {
  await Promise.allSettled(promises);
  await Promise.all(promises);
}

export class SplitRequest<Data = Struct> {
  /** The response leaves out those that are removed. */
  parts: Part<Data>[] = [];
  /** A leader whose disk has stalled counts as none, because it would hold up the client's other partitions. */
  avoidsStalledDisks = false;
  readonly #layout: Layout;
  readonly #request: object;
  readonly #inner: Handler;
  readonly #context: RequestContext;
  readonly #routes: Routes;
  /** Of a whole request. Only Fetch has one. */
  #errorCode: number = ErrorCode.NONE;

  constructor(layout: Layout, request: object, inner: Handler, context: RequestContext, routes: Routes) {
    this.#layout = layout;
    this.#request = request;
    this.#inner = inner;
    this.#context = context;
    this.#routes = routes;
    const [topics, partitions, indexName] = layout.ofRequest;
    for (const topic of listOf(request, topics)) {
      const topicId = topicAtArrival(context, topic)?.id;
      for (const data of listOf(topic, partitions)) {
        const index = data[indexName] as number;
        const result = this.#blank(index, ErrorCode.NOT_LEADER_OR_FOLLOWER);
        this.parts.push({ topic, topicId, index, data: data as Data, nodeId: -1, result, throttleTimeMs: 0 });
      }
    }
  }

  /** See `Routes.leaderOf`. */
  leaderOf({ index, topicId }: Part<Data>): number | null {
    const id = this.#routes.leaderOf(topicId, index);
    return this.avoidsStalledDisks && this.#context.broker.fitness.reasonOf(id ?? -1) === 'disk-stalled'
      ? -1
      : id;
  }

  /** Whether the partition serves requests with these `acks`, or will after an election. Only then is it worth waiting for. */
  recovers({ index, nodeId, result, topicId = '' }: Part<Data>, acks = 1): boolean {
    const failedId = result.errorCode === ErrorCode.KAFKA_STORAGE_ERROR ? nodeId : -1;
    return this.#context.broker.availability.recoversByItself(topicId, index, acks, failedId);
  }

  /** This broker's own handler knows the error for a partition that has no route. */
  readonly targetOf = (part: Part<Data>): number => {
    const leaderId = this.leaderOf(part) ?? this.#context.broker.nodeId;
    return (this.#mayRelay ? this.#routes.relayTo(leaderId) : undefined) ?? leaderId;
  };

  /** KafkaJS would repeat its whole call at another gateway, so its batches go around a broken link. They do so only once. */
  get #mayRelay(): boolean {
    const { connection, sequenceReuse } = this.#context;
    return sequenceReuse !== undefined && connection.listenerName !== IN_PROCESS_LISTENER;
  }

  /**
   * Has one broker serve these parts. They have their results when `done` resolves.
   *
   * @param changes  Fields of the request that differ from the client's.
   * @returns Also what this broker's handler has returned, if it was asked.
   */
  ask(
    nodeId: number,
    parts: readonly Part<Data>[],
    changes: Struct = {},
    admit?: ForwardedRequest['admit'],
  ): { readonly done: Promise<void>; readonly here: Handled<unknown> | null } {
    const { ofRequest, request, response } = this.#layout;
    const body: Struct = { ...this.#request, ...changes, ...listed(parts, ofRequest, ({ data }) => data) };
    for (const part of parts) part.nodeId = nodeId;
    const take = (reply: unknown): void => this.#take(parts, reply as Struct | Failure);
    if (nodeId < 0) return { done: Promise.resolve(take('unsent')), here: null };
    if (nodeId === this.#context.broker.nodeId) {
      const here = withPromise(this.#inner.handle(body, this.#context));
      return { done: Promise.resolve(here.response).then(take), here };
    }
    const waitMs = (body.maxWaitMs ?? body.timeoutMs) as number | undefined;
    const forwarded = { request, response, body, waitMs, admit };
    const isRelayed = this.#mayRelay && parts.some((part) => this.leaderOf(part) !== nodeId);
    return { done: this.#routes.send(nodeId, this.#context, forwarded, isRelayed).then(take), here: null };
  }

  /** Sends the parts to their present leaders for as long as `mustRepeat` selects some. */
  async repeat(
    mustRepeat: (part: Part<Data>) => boolean,
    ask = (nodeId: number, parts: readonly Part<Data>[]): Promise<unknown> => this.ask(nodeId, parts).done,
  ): Promise<void> {
    const { monotonic } = this.#context.broker.host;
    const startMs = monotonic.nowMs();
    const isDue = (part: Part<Data>): boolean => mustRepeat(part) && this.leaderOf(part) !== null;
    const isNewTarget = (part: Part<Data>): boolean => this.targetOf(part) !== part.nodeId;
    let askedMs = startMs;
    for (let parts = this.parts.filter(isDue); parts.length > 0; parts = parts.filter(isDue)) {
      // The same broker is asked ever more rarely: it may be overloaded, and each attempt counts towards the quota.
      if (parts.some(isNewTarget) || monotonic.nowMs() - askedMs > (askedMs - startMs) / 2) {
        askedMs = monotonic.nowMs();
        await allEnded([...Map.groupBy(parts, this.targetOf)].map(([nodeId, share]) => ask(nodeId, share)));
      }
      if (parts.some(isDue)) await this.#routes.pause(RETRY_MS);
    }
  }

  /** Adds the records that other brokers have taken or returned to the client's traffic here. */
  countTraffic(direction: 'writes' | 'reads', sizeBytesOf: (part: Part<Data>) => number): void {
    const { broker, connection } = this.#context;
    const { activity } = connection;
    if (activity === undefined) return;
    for (const part of this.parts) {
      const name = topicAtArrival(this.#context, part.topic)?.name;
      if (name === undefined || part.nodeId === broker.nodeId || part.result.errorCode !== ErrorCode.NONE)
        continue;
      const traffic = activity[direction]?.get(name) ?? activity.track(direction, name);
      traffic.bytes += sizeBytesOf(part);
      traffic.atMs = activity.atMs;
    }
  }

  setError(part: Part<Data>, errorCode: number): void {
    part.result = this.#blank(part.index, errorCode);
  }

  response<Response>(): Response {
    const topics = listed(this.parts, this.#layout.ofResponse, ({ result }) => result);
    const throttleTimeMs = this.parts.reduce((most, part) => Math.max(most, part.throttleTimeMs), 0);
    return { throttleTimeMs, errorCode: this.#errorCode, ...topics } as Response;
  }

  #blank(index: number, errorCode: number): Part<Data>['result'] {
    const { blank, ofResponse } = this.#layout;
    return { ...blank, [ofResponse[2]]: index, errorCode };
  }

  #take(parts: readonly Part<Data>[], reply: Struct | Failure): void {
    if (typeof reply === 'string') {
      for (const part of parts) this.setError(part, ErrorCode.NOT_LEADER_OR_FOLLOWER);
      return;
    }
    this.#errorCode ||= (reply.errorCode as number | undefined) ?? ErrorCode.NONE;
    const [topics, partitions, indexName] = this.#layout.ofResponse;
    const byTopic = new Map<string, Map<unknown, Struct>>();
    for (const topic of listOf(reply, topics)) {
      const results = byTopic.getOrInsertComputed(keyOf(topic), () => new Map());
      for (const result of listOf(topic, partitions)) results.set(result[indexName], result);
    }
    for (const part of parts) {
      const result = byTopic.get(keyOf(part.topic))?.get(part.index) as Part<Data>['result'] | undefined;
      // Only the response to a throttled Fetch leaves partitions out.
      part.result = result ?? this.#blank(part.index, ErrorCode.NONE);
      part.throttleTimeMs = (reply.throttleTimeMs as number | undefined) ?? 0;
    }
  }
}

/** A message's list of topics. Requests and responses name a topic by the same fields. */
function listed<Data>(
  parts: readonly Part<Data>[],
  [topics, partitions]: Path,
  entryOf: (part: Part<Data>) => unknown,
): Struct {
  const byTopic = Map.groupBy(parts, ({ topic }) => topic);
  return { [topics]: [...byTopic].map(([topic, own]) => ({ ...topic, [partitions]: own.map(entryOf) })) };
}
