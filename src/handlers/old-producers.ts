/**
 * Clients that may be KafkaJS, which can lose records whenever one of the Produce requests of a `send()` fails. In a
 * cluster, planned work therefore fails none of their requests, and a crash fails all those of a call if it can.
 * See docs/internals/decisions/0039-old-producers.md.
 */
import { ErrorCode, type InputOf, type ProduceRequest, type ProduceResponse } from '../../protocol';
import { HEADER_SIZE_BYTES, leaderEpochOf, producerEpochOf } from '../../protocol/batch';
import { json, peerCall, peerNotice } from '../cluster/peer-message';
import type { Peers } from '../cluster/types';
import { IN_PROCESS_LISTENER } from '../config/in-process-listener';
import type { Timer } from '../host/host';
import type { TopicImage } from '../metadata/types';
import type { Caller } from '../security/principal';
import { asIs, delayed } from './delayed';
import { Forwarder, type PartitionName } from './forwarder';
import type {
  BrokerServices,
  ConnectionInfo,
  Handled,
  OldProducer,
  OldProducers,
  ProduceHandler,
  RequestContext,
} from './handler';
import { SETTLED_MS, sequencedBatch } from './rejected-batches';
import type { OpenTunnel, RequestTunnel } from './request-tunnel';
import { RollCall } from './roll-call';
import { currentStateOf, findTopic } from './topics';
import { handledLater, withPromise } from './with-promise';

type Response = InputOf<typeof ProduceResponse>;

/** The sender is stopping: delay the responses to old producers for this many milliseconds. 0 ends the delay. */
const holdNotice = peerNotice({ name: 'old-producers.hold', since: '0.8.0', body: json<number>() });

/** Whether an old producer with this client id has just written to the receiver, or is throttled by it. */
const isWritingCall = peerCall({
  name: 'old-producers.is-writing',
  since: '0.8.0',
  request: json<string | null>(),
  response: json<boolean>(),
});

/** The last one of KafkaJS. */
export const OLD_PRODUCE_VERSION_MAX = 7;

/** A stopping broker ends its hold much sooner, unless it is short of CPU time or dies. */
const HOLD_MS_MAX = 3_000;
/** Covers a whole hold. */
const WRITING_MS = HOLD_MS_MAX + 1_000;
const CALL_TIMEOUT_MS = 1_000;
/** The last one of KafkaJS. */
const METADATA_VERSION_MAX = 6;

/** KafkaJS does not name its software. A tunnel is left out so that no request is forwarded twice. */
const mayBeKafkaJs = ({ client, listenerName }: ConnectionInfo): boolean =>
  !client?.software && listenerName !== IN_PROCESS_LISTENER;

export class ClusterOldProducers implements OldProducers {
  readonly #services: () => BrokerServices;
  readonly #peers: Peers;
  readonly #tunnelTo: (nodeId: number, caller: Caller) => OpenTunnel;
  readonly #tunnels = new Set<RequestTunnel>();
  /** When a batch was first forwarded to the present leader, by the partition's object in the metadata image. */
  readonly #forwarded = new WeakMap<object, { readonly leaderEpoch: number; readonly sinceMs: number }>();
  /** By the node id of the stopping broker. */
  readonly #holds = new Map<number, Timer>();
  readonly #heldResponses: (() => void)[] = [];
  readonly #rollCall: RollCall;
  /** The brokers that have a replica of the topic. */
  readonly #holders = new WeakMap<TopicImage, ReadonlySet<number>>();
  #isClosed = false;

  constructor(
    services: () => BrokerServices,
    peers: Peers,
    tunnelTo: (nodeId: number, caller: Caller) => OpenTunnel,
  ) {
    this.#services = services;
    this.#peers = peers;
    this.#tunnelTo = tunnelTo;
    this.#rollCall = new RollCall(peers, () => services().host.monotonic);
    holdNotice.handle(peers, (holdMs, { nodeId }) => this.#hold(nodeId, holdMs));
    isWritingCall.handle(peers, (clientId, respond) => respond(this.#isWriting(clientId)));
  }

  note({ broker, connection, header }: RequestContext): OldProducer | null {
    if (!mayBeKafkaJs(connection)) return null;
    connection.oldProducer ??= this.#newProducer(connection);
    connection.oldProducer.clientId = header.clientId;
    connection.oldProducer.requestedMs = broker.host.monotonic.nowMs();
    return connection.oldProducer;
  }

  handle(request: ProduceRequest, context: RequestContext, produce: ProduceHandler): Handled<Response> {
    const producer = hasProducerEpoch(request) ? this.note(context) : null;
    if (producer === null) return produce.handle(request, context);
    producer.expectsResponses = request.acks !== 0;
    producer.mayQueue ||= idempotentCountOf(request) > 1;
    if (request.acks === 0) return produce.handle(request, context);
    if (producer.mustLeave) {
      producer.mustLeave = false;
      return this.#fail(request, context, produce);
    }
    const handled = this.#failAfterCrash(request, context, produce);
    if (this.#holds.size === 0 || context.broker.fitness.reason === 'stopping') return handled;
    const released = delayed<void>((respond) => this.#heldResponses.push(respond(() => {})));
    return withResponse(handled, (response) => released.then(() => response));
  }

  holdElsewhere(isOn: boolean): void {
    const send = holdNotice.prepare(this.#peers, isOn ? HOLD_MS_MAX : 0);
    for (const { identity } of this.#peers.peers()) send(identity.nodeId);
  }

  keepsListed(nodeId: number, { broker, connection, header }: RequestContext): boolean {
    if (header.apiVersion > METADATA_VERSION_MAX || !mayBeKafkaJs(connection)) return false;
    return broker.fitness.reasonOf(nodeId) === 'stopping' && this.#peers.peer(nodeId)?.isHeard === true;
  }

  close(): void {
    this.#isClosed = true;
    for (const nodeId of this.#holds.keys()) this.#hold(nodeId, 0);
    for (const tunnel of this.#tunnels) tunnel.close();
  }

  #newProducer(connection: ConnectionInfo): OldProducer {
    const { host, nodeId } = this.#services();
    const forwarder = new Forwarder({
      clock: host.monotonic,
      nodeId,
      leaderOf: (partition) => this.#leaderOf(partition),
      tunnelTo: (leaderId) =>
        this.#tunnelTo(leaderId, {
          principal: connection.session.principal,
          clientAddress: connection.remoteAddress,
        }),
      tunnels: this.#tunnels,
    });
    return {
      forwarder,
      clientId: null,
      requestedMs: 0,
      throttledUntilMs: 0,
      expectsResponses: true,
      mayQueue: false,
      mustLeave: false,
    };
  }

  /** Some clients refresh their leaders only after an error, and would otherwise take the detour for good. */
  #leaderOf({ index, topicId }: PartitionName): number | null {
    const broker = this.#services();
    const { fitness, host, metadata, nodeId } = broker;
    const partition = currentStateOf({ broker }, { id: topicId })?.partitions[index];
    if (partition === undefined || this.#isClosed || fitness.isOutdated) return null;
    const { leaderEpoch, leaderId } = metadata.leadership(topicId, index);
    if (leaderId < 0 || leaderId === nodeId) return leaderId;
    const nowMs = host.monotonic.nowMs();
    const known = this.#forwarded.get(partition);
    if (known?.leaderEpoch === leaderEpoch) return nowMs - known.sinceMs < SETTLED_MS ? leaderId : null;
    this.#forwarded.set(partition, { leaderEpoch, sinceMs: nowMs });
    return leaderId;
  }

  /**
   * If the client's `send()` also went to other brokers, its retry will skip them, so the records are stored before the error
   * is sent. Otherwise the retry is complete, and storing them would duplicate them.
   */
  #fail(request: ProduceRequest, context: RequestContext, produce: ProduceHandler): Handled<Response> {
    const errorCode = ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const error = produce.errorResponse(request, errorCode, context);
    const fail = (isWritingElsewhere: boolean): Handled<Response> => {
      if (isWritingElsewhere) return withResponse(produce.handle(request, context), () => error);
      context.broker.rejectedBatches.rejectedAll(request, errorCode);
      return { response: error };
    };
    return handledLater(this.#isWritingElsewhere(context.header.clientId).then(fail));
  }

  /**
   * A crash may have failed another request of the client's `send()`. The error keeps the retry from skipping this broker, which
   * may lead those partitions by then. The records are stored first, because without keys they may be retried elsewhere.
   */
  #failAfterCrash(
    request: ProduceRequest,
    context: RequestContext,
    produce: ProduceHandler,
  ): Handled<Response> {
    const nodeIds = hasLeaderEpochZero(request) ? this.#possibleSiblings(request, context) : [];
    if (nodeIds.length === 0) return produce.handle(request, context);
    const crashes = Promise.all(nodeIds.map((nodeId) => this.#rollCall.hasCrashed(nodeId)));
    return withResponse(produce.handle(request, context), async (response) =>
      (await crashes).includes(true)
        ? produce.errorResponse(request, ErrorCode.NOT_LEADER_OR_FOLLOWER, context)
        : response,
    );
  }

  /** The running brokers to which the same `send()` may have gone. The client's leaders can be old, so every replica counts. */
  #possibleSiblings({ topicData }: ProduceRequest, context: RequestContext): number[] {
    const { fitness, nodeId } = context.broker;
    const nodeIds = new Set<number>();
    for (const reference of topicData) {
      const topic = findTopic(context, reference);
      if (topic === undefined || topic.partitions.length === 1) continue;
      if (!this.#holders.has(topic))
        this.#holders.set(topic, new Set(topic.partitions.flatMap(({ replicas }) => replicas)));
      for (const id of this.#holders.get(topic)!) nodeIds.add(id);
    }
    return [...nodeIds].filter(
      (id) => id !== nodeId && this.#peers.peer(id)?.isHeard === true && fitness.reasonOf(id) !== 'stopping',
    );
  }

  /** True unless every other broker denies it. */
  async #isWritingElsewhere(clientId: string | null): Promise<boolean> {
    const send = isWritingCall.prepare(this.#peers, clientId, CALL_TIMEOUT_MS);
    const calls = [...this.#peers.peers()]
      .filter(({ isHeard }) => isHeard)
      .map(({ identity }) =>
        delayed<boolean | null>((respond) => {
          const done = respond(asIs<boolean | null>);
          send(identity.nodeId, (_error, isWriting) => done(isWriting));
        }),
      );
    return (await Promise.all(calls)).some((isWriting) => isWriting !== false);
  }

  #isWriting(clientId: string | null): boolean {
    const { counters, host } = this.#services();
    const sinceMs = host.monotonic.nowMs() - WRITING_MS;
    for (const { info } of counters.connections) {
      const producer = (info as ConnectionInfo).oldProducer;
      if (producer?.clientId !== clientId) continue;
      if (Math.max(producer.requestedMs, producer.throttledUntilMs) > sinceMs) return true;
    }
    return false;
  }

  #hold(nodeId: number, holdMs: number): void {
    this.#holds.get(nodeId)?.cancel();
    this.#holds.delete(nodeId);
    if (holdMs > 0 && !this.#isClosed) {
      const release = (): void => this.#hold(nodeId, 0);
      this.#holds.set(nodeId, this.#services().host.monotonic.after(Math.min(holdMs, HOLD_MS_MAX), release));
    } else if (this.#holds.size === 0) for (const release of this.#heldResponses.splice(0)) release();
  }
}

/**
 * KafkaJS gives an epoch even without idempotence, where other clients give -1. Those must get Kafka's errors: forwarding
 * and dismissal can store a batch twice, which only idempotence prevents.
 */
function hasProducerEpoch({ topicData }: ProduceRequest): boolean {
  const records = topicData[0]?.partitionData[0]?.records;
  return records != null && records.length >= HEADER_SIZE_BYTES && producerEpochOf(records, 0) >= 0;
}

/** As KafkaJS writes it. Java's producer gives -1. Only for a request that `hasProducerEpoch`. */
const hasLeaderEpochZero = ({ topicData }: ProduceRequest): boolean =>
  leaderEpochOf(topicData[0]!.partitionData[0]!.records!, 0) === 0;

function idempotentCountOf({ acks, topicData }: ProduceRequest): number {
  let count = 0;
  for (const topic of topicData)
    for (const data of topic.partitionData) count += sequencedBatch(acks, topic, data)?.recordCount ?? 0;
  return count;
}

/** Replaces the response when it is ready. The connection's next request does not wait for the replacement. */
function withResponse(
  handled: Handled<Response>,
  replace: (response: Response | null | 'close') => Response | Promise<Response | null | 'close'>,
): Handled<Response> {
  const response = Promise.resolve(withPromise(handled).response);
  return {
    ...handled,
    response: response.then(replace),
    ordered: handled.ordered ?? response.then(() => {}),
  };
}
