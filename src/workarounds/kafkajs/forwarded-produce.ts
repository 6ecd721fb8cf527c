/** Serves the Produce requests of one connection at a gateway. They overlap, and the batches of a partition keep their order. */
import { ErrorCode, type InputOf, type ProduceRequest, type ProduceResponse } from '../../../protocol';
import { HEADER_SIZE_BYTES } from '../../../protocol/batch';
import { closeInsteadOf } from '../../handlers/00-produce';
import type { Handled, Handler, RequestContext } from '../../handlers/common/handler';
import { withoutRepeats } from '../../handlers/produce/repeated-partitions';
import { type Routes, SEARCH_MS_MAX } from './routes';
import { allEnded, hasMoved, layouts, type Part, SplitRequest } from './split-request';

type Response = InputOf<typeof ProduceResponse>;
type Batch = Part<ProduceRequest['topicData'][number]['partitionData'][number]>;

/**
 * How long a batch waits for the one before it in its sequence. After a change of gateway, that one may still be on its way
 * through the former gateway.
 */
const EARLY_MS_MAX = 1_000;

/** A leader may throttle the client for minutes, and its queue must not take the memory of this broker's other clients. */
const QUEUED_BYTES_MAX = 1024 * 1024;

/** The unfinished batches of one partition. */
interface Lane {
  count: number;
  /** Where all of them went; null once one must be repeated. */
  nodeId: number | null;
  /** Batches with acks 0 that keep failing share one search, so that they do not pile up behind each other's. */
  failures: { readonly firstMs: number; lastMs: number } | null;
}

const keyOf = ({ index, topicId }: Batch): string => `${topicId} ${index}`;
const hasFailed = ({ result }: Batch): boolean => result.errorCode !== ErrorCode.NONE;

export class ForwardedProduces {
  readonly #lanes = new Map<string, Lane>();
  /** Resolves when all requests so far have their responses. It never rejects. */
  #finished: Promise<void> = Promise.resolve();
  #queuedBytes = 0;
  #isThrottled = false;

  /** `context.sequenceReuse` is set if the client is KafkaJS. */
  handle(
    request: ProduceRequest,
    inner: Handler,
    context: RequestContext,
    routes: Routes,
  ): Handled<Response> {
    const produce = new ForwardedProduce(request, inner, context, routes);
    const earlier = this.#finished;
    const { forwardedSizeBytes, split } = produce;
    const wouldOvertake = split.parts.some((batch) => {
      const lane = this.#lanes.get(keyOf(batch));
      return lane !== undefined && lane.count > 0 && lane.nodeId !== split.targetOf(batch);
    });
    const isFull =
      context.broker.quotas.isActive && this.#queuedBytes > (this.#isThrottled ? 0 : QUEUED_BYTES_MAX);
    const start = () => this.#start(produce, earlier);
    const started = wouldOvertake || isFull ? earlier.then(start) : start();
    const response = started instanceof Promise ? started.then(({ done }) => done) : started.done;
    this.#queuedBytes += forwardedSizeBytes;
    const dequeued = response.finally(() => (this.#queuedBytes -= forwardedSizeBytes));
    this.#finished = Promise.allSettled([earlier, dequeued]).then(() => {});
    const ordered =
      started instanceof Promise
        ? started.then(({ ordered }) => (ordered === 'now' ? undefined : ordered))
        : started.ordered;
    return { response, ordered, cancelled: () => produce.cancel(), forwardedSizeBytes };
  }

  #start(produce: ForwardedProduce, earlier: Promise<void>) {
    const batches = produce.split.parts;
    const { done, ordered } = produce.send();
    const laneOf = (batch: Batch): Lane =>
      this.#lanes.getOrInsert(keyOf(batch), { count: 0, nodeId: null, failures: null });
    for (const batch of batches) if (laneOf(batch).count++ === 0) laneOf(batch).nodeId = batch.nodeId;
    const mustRepeat = (batch: Batch): boolean => produce.mustRepeat(batch, laneOf(batch));
    const finish = async (): Promise<Response | null | 'close'> => {
      try {
        await done;
        const failed = produce.split.parts.filter(mustRepeat);
        for (const batch of failed) laneOf(batch).nodeId = null;
        if (failed.length > 0) await earlier.then(() => produce.repeat(mustRepeat));
        this.#isThrottled = batches.some(({ throttleTimeMs }) => throttleTimeMs > 0);
        return produce.response();
      } finally {
        for (const batch of batches) {
          const lane = laneOf(batch);
          if (!hasFailed(batch)) lane.failures = null;
          if (--lane.count === 0 && lane.failures === null) this.#lanes.delete(keyOf(batch));
        }
      }
    };
    return { done: finish(), ordered };
  }
}

/** One request. */
class ForwardedProduce {
  readonly split: SplitRequest<Batch['data']>;
  readonly #request: ProduceRequest;
  readonly #context: RequestContext;
  /** Other clients retry correctly, and decide themselves whether to risk a duplicate. */
  readonly #isKafkaJs: boolean;
  /** After an error, the client sends its whole call again. */
  readonly #retries: boolean;
  #isAbandoned = false;

  constructor(request: ProduceRequest, inner: Handler, context: RequestContext, routes: Routes) {
    // With acks 0, a rejection by a leader would go unnoticed.
    const acknowledged = {
      ...request,
      acks: request.acks || 1,
      topicData: withoutRepeats(request.topicData),
    };
    this.#request = request;
    this.#context = context;
    this.split = new SplitRequest(layouts.produce, acknowledged, inner, context, routes);
    this.#isKafkaJs = context.sequenceReuse !== undefined;
    this.#retries = this.#isKafkaJs && request.acks !== 0;
    this.split.avoidsStalledDisks = this.#retries;
  }

  get forwardedSizeBytes(): number {
    const { parts, targetOf } = this.split;
    const forwarded = parts.filter((batch) => targetOf(batch) !== this.#context.broker.nodeId);
    return forwarded.reduce((sum, { data }) => sum + (data.records?.length ?? 0), 0);
  }

  /** The client will send the records again, so sending them from here would duplicate them. */
  cancel(): void {
    this.#isAbandoned = this.#retries;
  }

  /**
   * KafkaJS repeats its whole call after any error, and would store the good batches each time. So they wait for those that are
   * expected to fail, and are sent by `repeat` if these succeed after all.
   */
  send(): { readonly done: Promise<void>; readonly ordered: Promise<void> | 'now' } {
    const { split } = this;
    const { acks } = this.#request;
    const doomed = this.#retries ? split.parts.filter((one) => !split.recovers(one, acks)) : [];
    const first = this.#isAbandoned ? [] : doomed.length > 0 ? doomed : split.parts;
    const asked = [...Map.groupBy(first, split.targetOf)].map(([nodeId, own]) => this.#ask(nodeId, own));
    const done = allEnded(asked.map((one) => one.done)).then(() => {
      if (doomed.some(hasFailed)) split.parts = doomed;
    });
    // A tunnel keeps the order by itself. This broker's handler says nothing about it if it responds at once.
    const { ordered, response } = asked.find(({ here }) => here !== null)?.here ?? {};
    return { done, ordered: ordered ?? (response instanceof Promise ? response.then(() => {}) : 'now') };
  }

  /** Responses keep their order, so a batch that waits in vain would delay the client's other topics. */
  mustRepeat(batch: Batch, lane: Lane): boolean {
    const { arrivedMs, broker } = this.#context;
    const { acks, timeoutMs } = this.#request;
    const { errorCode } = batch.result;
    const isEarly = errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
    // NOT_ENOUGH_REPLICAS also stands for a transaction coordinator that is moving.
    const lacksReplicas = errorCode === ErrorCode.NOT_ENOUGH_REPLICAS;
    if (!(isEarly || lacksReplicas || hasMoved(batch)) || !this.#isKafkaJs || this.#isAbandoned) return false;
    const nowMs = broker.host.monotonic.nowMs();
    const leftMs = arrivedMs + Math.min(timeoutMs, isEarly ? EARLY_MS_MAX : SEARCH_MS_MAX) - nowMs;
    // After an election, only the new leader knows which replicas are in sync.
    if (this.#retries || isEarly) return leftMs > 0 && this.split.recovers(batch, lacksReplicas ? acks : 1);
    // With acks 0, giving up loses the records, and a quota may have held the request back for minutes.
    if (lane.failures === null || nowMs - lane.failures.lastMs > SEARCH_MS_MAX)
      lane.failures = { firstMs: nowMs, lastMs: nowMs };
    lane.failures.lastMs = nowMs;
    return nowMs - lane.failures.firstMs < SEARCH_MS_MAX;
  }

  repeat(mustRepeat: (batch: Batch) => boolean): Promise<void> {
    return this.split.repeat(mustRepeat, (nodeId, batches) => this.#ask(nodeId, batches).done);
  }

  response(): Response | null | 'close' {
    const { broker, connection } = this.#context;
    this.split.countTraffic('writes', ({ data }) => data.records?.length ?? 0);
    const response = this.split.response<Response>();
    if (this.#request.acks !== 0) return response;
    connection.client?.throttle(response.throttleTimeMs ?? 0);
    if (!this.split.parts.some(hasFailed)) return null;
    const close = closeInsteadOf(response, this.#request, this.#context);
    // KafkaJS would only connect again, and lose the records for other partitions that are on their way.
    return this.#isKafkaJs && !broker.fitness.isOutdated ? null : close;
  }

  #ask(nodeId: number, batches: readonly Batch[]) {
    // A leader writes offset, epoch and time into the header, and can lose its leadership afterwards.
    const headers = this.#isKafkaJs && nodeId === this.#context.broker.nodeId ? batches.map(headerOf) : [];
    const { done, here } = this.split.ask(nodeId, batches);
    const restored = done.finally(() => {
      here?.sent?.();
      for (const [at, header] of headers.entries())
        if (hasFailed(batches[at]!)) restoreHeader(batches[at]!, header);
    });
    return { done: restored, here };
  }
}

const headerOf = ({ data }: Batch): Buffer => Buffer.from(data.records?.subarray(0, HEADER_SIZE_BYTES) ?? []);

/** Copies a batch that has changed, because the log may share its memory. */
function restoreHeader(batch: Batch, header: Buffer): void {
  const { index, records } = batch.data;
  if (records === null || header.equals(records.subarray(0, header.length))) return;
  batch.data = { index, records: Buffer.concat([header, records.subarray(header.length)]) };
}
