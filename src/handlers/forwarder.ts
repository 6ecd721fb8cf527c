/**
 * Passes the batches of one connection on to their leaders, where this broker would have to reject them. The batches of a
 * partition keep their order. See docs/internals/decisions/0039-old-producers.md.
 */
import { ErrorCode, ProduceRequest, ProduceResponse } from '../../protocol';
import { HEADER_SIZE_BYTES } from '../../protocol/batch';
import type { MonotonicClock } from '../host/host';
import { appended, notAppended } from '../partition/outcomes';
import type { AppendListener, AppendOutcome, AppendRequest, Partition } from '../partition/types';
import { type ForwardedRequest, type OpenTunnel, RequestTunnel } from './request-tunnel';

export type PartitionName = Pick<Partition, 'index' | 'topicId'>;

export interface ForwarderOptions {
  readonly clock: MonotonicClock;
  readonly nodeId: number;
  /** -1 during an election. null: the client must get the error, and find the leader itself. */
  leaderOf(partition: PartitionName): number | null;
  tunnelTo(nodeId: number): OpenTunnel;
  /** The tunnels of all connections. */
  readonly tunnels: Set<RequestTunnel>;
}

/** What a forwarded request repeats of the client's own. */
export interface Sender {
  readonly clientId: string | null;
  readonly transactionalId: string | null;
}

interface Queued {
  readonly request: ForwardedRequest<(typeof ProduceRequest)['fields'], (typeof ProduceResponse)['fields']>;
  readonly listener: AppendListener;
  readonly queuedMs: number;
  /** The client gets this if no leader takes the batch. */
  readonly rejection: AppendOutcome;
}

/** The unfinished batches of one partition. From oldest to newest they are rejected, sent, or waiting. */
interface Lane extends PartitionName {
  readonly rejected: Queued[];
  sentCount: number;
  readonly waiting: Queued[];
  /** Where the sent batches went. */
  targetId: number;
  /** The target has stored a batch. Until then it gets one at a time: it may reject one and then be elected. */
  isConfirmed: boolean;
  isPaused: boolean;
}

/** How long a batch looks for a leader. That is many elections, and a tenth of a client's request timeout. */
export const SEARCH_MS_MAX = 3_000;
/** How long a batch waits for the one before it in its sequence. */
const EARLY_MS_MAX = 1_000;
export const RETRY_MS = 10;
/** The leader applies the request's timeout itself, and its response needs time to arrive. */
const RESPONSE_MARGIN_MS = 1_000;

const NOT_LEADER = notAppended(ErrorCode.NOT_LEADER_OR_FOLLOWER, -1);

/** Errors of a broker that does not lead the partition, or whose replica is being created, rebuilt or removed. */
const OF_FOLLOWER: ReadonlySet<number> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.KAFKA_STORAGE_ERROR,
]);

/** NOT_ENOUGH_REPLICAS also stands for a transaction coordinator that is moving. */
export const passesWithMove = (errorCode: number): boolean =>
  errorCode === ErrorCode.NOT_ENOUGH_REPLICAS || OF_FOLLOWER.has(errorCode);

/** After a refresh of its metadata, a client sends directly to the leader, while an earlier batch is still being forwarded. */
const mayBeEarly = (errorCode: number): boolean => errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;

const keyOf = ({ index, topicId }: PartitionName): string => `${topicId} ${index}`;

export class Forwarder {
  readonly #options: ForwarderOptions;
  readonly #lanes = new Map<string, Lane>();
  /** By node id. */
  readonly #tunnels = new Map<number, RequestTunnel>();

  constructor(options: ForwarderOptions) {
    this.#options = options;
  }

  get isIdle(): boolean {
    return this.#lanes.size === 0;
  }

  /** Like `Partition.append`, on whichever broker leads the partition. */
  append(partition: Partition, request: AppendRequest, sender: Sender, listener: AppendListener): void {
    if (!this.isIdle && this.#lanes.has(keyOf(partition))) {
      this.forward(partition, request, sender, listener, NOT_LEADER);
      return;
    }
    // A leader writes offset, epoch and time into the header, and can lose its leadership afterwards.
    const header = Buffer.from(request.records.subarray(0, HEADER_SIZE_BYTES));
    partition.append(request, {
      ordered: () => listener.ordered(),
      mayBeginSequence: (ledForMs) => listener.mayBeginSequence?.(ledForMs) !== false,
      rejectionHeld: (errorCode) => listener.rejectionHeld?.(errorCode),
      done: (outcome) => {
        const { errorCode } = outcome;
        const isLedElsewhere =
          errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER ||
          (OF_FOLLOWER.has(errorCode) && partition.leaderId !== this.#options.nodeId);
        if (!isLedElsewhere && !mayBeEarly(errorCode)) return listener.done(outcome);
        const records = withHeader(request.records, header);
        this.#enqueue(partition, { ...request, records }, sender, listener, outcome);
      },
    });
  }

  /** Like `append`, for a batch that this broker has already rejected. */
  forward(
    partition: Partition,
    request: AppendRequest,
    sender: Sender,
    listener: AppendListener,
    rejection: AppendOutcome,
  ): void {
    this.#enqueue(partition, request, sender, listener, rejection);
    listener.ordered();
  }

  #enqueue(
    { index, topicId, topicName }: Partition,
    { acks, apiVersion, records, timeoutMs }: AppendRequest,
    { clientId, transactionalId }: Sender,
    listener: AppendListener,
    rejection: AppendOutcome,
  ): void {
    const key = keyOf({ index, topicId });
    const lane = this.#lanes.get(key) ?? newLane({ index, topicId });
    this.#lanes.set(key, lane);
    const topicData = [{ name: topicName, partitionData: [{ index, records }] }];
    const request = {
      request: ProduceRequest,
      response: ProduceResponse,
      apiVersion,
      clientId,
      // With acks 0, a rejection by the leader would go unnoticed.
      body: { transactionalId, acks: acks || 1, timeoutMs, topicData },
      timeoutMs: timeoutMs + RESPONSE_MARGIN_MS,
    };
    lane.waiting.push({ request, listener, queuedMs: this.#options.clock.nowMs(), rejection });
    this.#proceed(lane);
  }

  #proceed(lane: Lane): void {
    if (lane.isPaused) return;
    if (lane.rejected.length > 0) {
      if (lane.sentCount === 0) this.#retryLater(lane);
      return;
    }
    const { waiting } = lane;
    const leaderId = waiting.length === 0 ? null : this.leaderOf(lane);
    if (lane.sentCount > 0 && leaderId !== lane.targetId) return;
    if (leaderId === null) {
      this.#lanes.delete(keyOf(lane));
      for (const { listener, rejection } of waiting) listener.done(rejection);
    } else if (leaderId < 0) this.#retryLater(lane);
    else {
      lane.isConfirmed &&= leaderId === lane.targetId;
      lane.targetId = leaderId;
      while (waiting.length > 0 && (lane.isConfirmed || lane.sentCount === 0))
        this.#send(lane, waiting.shift()!);
    }
  }

  #send(lane: Lane, queued: Queued): void {
    lane.sentCount++;
    this.tunnelTo(lane.targetId).send(queued.request, (response) => {
      lane.sentCount--;
      const outcome = response === null ? NOT_LEADER : outcomeOf(response);
      const { errorCode } = outcome;
      lane.isConfirmed = errorCode === ErrorCode.NONE;
      if (passesWithMove(errorCode) || mayBeEarly(errorCode))
        lane.rejected.push({ ...queued, rejection: outcome });
      else queued.listener.done(outcome);
      this.#proceed(lane);
    });
  }

  #retryLater(lane: Lane): void {
    const { clock } = this.#options;
    lane.isPaused = true;
    clock.after(pauseMsAfter(lane.rejected[0], clock.nowMs()), () => {
      const all = [...lane.rejected.splice(0), ...lane.waiting.splice(0)];
      // The later batches fail with the first one, so that none overtakes it.
      if (clock.nowMs() < deadlineOf(all[0]!)) for (const queued of all) lane.waiting.push(queued);
      else for (const { listener, rejection } of all) listener.done(rejection);
      lane.isPaused = false;
      this.#proceed(lane);
    });
  }

  /** See `ForwarderOptions`. */
  leaderOf(partition: PartitionName): number | null {
    return this.#options.leaderOf(partition);
  }

  tunnelTo(nodeId: number): RequestTunnel {
    const known = this.#tunnels.get(nodeId);
    if (known !== undefined) return known;
    const { clock, tunnels, tunnelTo } = this.#options;
    const tunnel: RequestTunnel = new RequestTunnel(clock, tunnelTo(nodeId), () => {
      this.#tunnels.delete(nodeId);
      tunnels.delete(tunnel);
    });
    this.#tunnels.set(nodeId, tunnel);
    tunnels.add(tunnel);
    return tunnel;
  }
}

function deadlineOf({ queuedMs, rejection, request }: Queued): number {
  return (
    queuedMs +
    Math.min(request.body.timeoutMs, mayBeEarly(rejection.errorCode) ? EARLY_MS_MAX : SEARCH_MS_MAX)
  );
}

/** The pauses grow if the leader itself rejects the batch: it may be overloaded, and each attempt counts towards the quota. */
function pauseMsAfter(rejected: Queued | undefined, nowMs: number): number {
  if (rejected === undefined || OF_FOLLOWER.has(rejected.rejection.errorCode)) return RETRY_MS;
  const untilLastMs = deadlineOf(rejected) - RETRY_MS - nowMs;
  return Math.max(RETRY_MS, Math.min((nowMs - rejected.queuedMs) / 2, untilLastMs));
}

function outcomeOf({ responses }: ProduceResponse): AppendOutcome {
  const { baseOffset, errorCode, logAppendTimeMs, logStartOffset } = responses[0]!.partitionResponses[0]!;
  if (errorCode === ErrorCode.NONE) return appended(baseOffset, logAppendTimeMs, logStartOffset);
  return notAppended(errorCode as ErrorCode, logStartOffset);
}

function newLane({ index, topicId }: PartitionName): Lane {
  return {
    index,
    topicId,
    rejected: [],
    sentCount: 0,
    waiting: [],
    targetId: -1,
    isConfirmed: false,
    isPaused: false,
  };
}

/** Copies a batch that has changed, because the log may share its memory. */
function withHeader(records: Buffer, header: Buffer): Buffer {
  if (header.equals(records.subarray(0, header.length))) return records;
  return Buffer.concat([header, records.subarray(header.length)]);
}
