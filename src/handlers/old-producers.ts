/**
 * Clients that may be KafkaJS, which can lose records whenever one of the Produce requests of a `send()` fails. In a
 * cluster, planned work therefore fails none of their requests, and a crash fails all those of a call if it can.
 * See docs/internals/decisions/0039-old-producers.md.
 */
import { ErrorCode, type InputOf, type ProduceRequest, type ProduceResponse } from '../../protocol';
import { inOrder } from '../base/in-order';
import { json, noBody, peerCall, peerNotice } from '../cluster/peer-message';
import type { Peers } from '../cluster/types';
import { IN_PROCESS_LISTENER } from '../config/in-process-listener';
import type { Timer } from '../host/host';
import type { TopicImage } from '../metadata/types';
import type { Caller } from '../security/principal';
import { asIs, delayed } from './delayed';
import { fence } from './forwarded-transactions';
import { Forwarder, type PartitionName } from './forwarder';
import type {
  BrokerServices,
  ConnectionInfo,
  Handled,
  HeldProducers,
  OldProducer,
  OldProducers,
  ProduceHandler,
  RequestContext,
} from './handler';
import { ProducerHabits, SILENCE_MS, writesAsKafkaJs } from './producer-habits';
import { SETTLED_MS } from './rejected-batches';
import type { OpenTunnel, RequestTunnel } from './request-tunnel';
import { RollCall } from './roll-call';
import { currentStateOf, findTopic } from './topics';
import { handledLater, withPromise } from './with-promise';

type Response = InputOf<typeof ProduceResponse>;

/** The sender is stopping: delay the responses to these old producers, for three seconds at most. */
const holdNotice = peerNotice({ name: 'old-producers.hold', since: '0.8.0', body: json<HeldProducers>() });

type Writer = Pick<OldProducer, 'clientId'> | Pick<OldProducer, 'transactionalId'>;

/** Whether an old producer with this client id or transactional id has just written to the receiver, or is throttled by it. */
const isWritingCall = peerCall({
  name: 'old-producers.is-writing',
  since: '0.8.0',
  request: json<Writer>(),
  response: json<boolean>(),
});

/** The producer with this transactional id awaits the end of a transaction. A stopping receiver ends its connections first. */
const dismissCall = peerCall({
  name: 'old-producers.dismiss',
  since: '0.8.0',
  request: json<string>(),
  response: noBody,
});

/** The last one of KafkaJS. */
export const OLD_PRODUCE_VERSION_MAX = 7;

/** A stopping broker ends its hold much sooner, unless it is short of CPU time or dies. */
const HOLD_MS_MAX = 3_000;
/** Covers a whole hold. */
const WRITING_MS = HOLD_MS_MAX + 1_000;
const CALL_TIMEOUT_MS = 1_000;
/** Longer than a dismissal, because a stopping broker that reacted later would end a connection during the next call. */
const DISMISS_TIMEOUT_MS = 10_000;
/** The last one of KafkaJS. */
const METADATA_VERSION_MAX = 6;

/** KafkaJS does not name its software. */
export const mayBeKafkaJs = ({ client, hasOtherBatches }: ConnectionInfo): boolean =>
  !client?.software && hasOtherBatches !== true;

/** A tunnel is left out so that no request is forwarded twice. */
const isOldProducer = (connection: ConnectionInfo): boolean =>
  mayBeKafkaJs(connection) && connection.listenerName !== IN_PROCESS_LISTENER;

export class ClusterOldProducers implements OldProducers {
  readonly #services: () => BrokerServices;
  readonly #peers: Peers;
  readonly #tunnelTo: (nodeId: number, caller: Caller) => OpenTunnel;
  readonly #tunnels = new Set<RequestTunnel>();
  /** When a batch was first forwarded to the present leader, by the partition's object in the metadata image. */
  readonly #forwarded = new WeakMap<object, { readonly leaderEpoch: number; readonly sinceMs: number }>();
  /** By the node id of the stopping broker. */
  readonly #holds = new Map<number, { readonly held: HeldProducers; readonly timer: Timer }>();
  readonly #heldResponses = new Map<() => void, ProducerHabits>();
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
    holdNotice.handle(peers, (held, { nodeId }) => this.#hold(nodeId, held));
    isWritingCall.handle(peers, (writer, respond) => respond(this.#isWriting(writer)));
    dismissCall.handle(peers, (id, respond) => this.#dismiss(id, () => respond(null)));
  }

  note({ broker, connection, header }: RequestContext, transactionalId: string | null): OldProducer | null {
    if (!isOldProducer(connection)) return null;
    connection.oldProducer ??= this.#newProducer(connection);
    connection.oldProducer.clientId = header.clientId;
    if (transactionalId !== null) connection.oldProducer.transactionalId = transactionalId;
    connection.oldProducer.requestedMs = broker.host.monotonic.nowMs();
    return connection.oldProducer;
  }

  handle(request: ProduceRequest, context: RequestContext, produce: ProduceHandler): Handled<Response> {
    const { connection, header } = context;
    const isAlike = writesAsKafkaJs(request, header.clientId);
    if (isAlike === false) {
      // Other clients retry correctly, and gain nothing. A request of a transaction may have come first.
      connection.hasOtherBatches = true;
      connection.oldProducer = undefined;
    }
    const producer = isAlike ? this.note(context, request.transactionalId) : null;
    if (producer === null) return produce.handle(request, context);
    const { habits } = producer;
    producer.transactionalId = request.transactionalId;
    habits.note(request, producer.requestedMs);
    if (request.acks === 0) return produce.handle(request, context);
    if (producer.mustLeave) {
      producer.mustLeave = false;
      return this.#fail(request, context, produce);
    }
    const handled = habits.gainsFromRepeating
      ? this.#failAfterCrash(request, context, produce)
      : produce.handle(request, context);
    // A transaction is dismissed at its end, so holding it would only delay that.
    if (!this.#isHeld(habits) || habits.transactionalProducer !== null) return handled;
    if (context.broker.fitness.reason === 'stopping') return handled;
    const released = delayed<void>((respond) =>
      this.#heldResponses.set(
        respond(() => {}),
        habits,
      ),
    );
    return withResponse(handled, (response) => released.then(() => response));
  }

  holdElsewhere(held: HeldProducers): void {
    const send = holdNotice.prepare(this.#peers, held);
    for (const { identity } of this.#peers.peers()) send(identity.nodeId);
  }

  async dismissElsewhere(transactionalId: string): Promise<void> {
    for (const { identity } of [...this.#peers.peers()]) {
      if (!this.#isStopping(identity.nodeId)) continue;
      await delayed<void>((respond) => {
        const done = respond(() => {});
        dismissCall.send(
          this.#peers,
          identity.nodeId,
          transactionalId,
          DISMISS_TIMEOUT_MS,
          (_error, _response) => done(),
        );
      });
    }
  }

  isTransactingElsewhere({ transactionalId }: OldProducer): Promise<boolean> {
    return this.#isWritingElsewhere({ transactionalId });
  }

  fence(producer: OldProducer): Promise<void> {
    return fence(producer, this.#services());
  }

  keepsListed(nodeId: number, { connection, header }: RequestContext): boolean {
    if (header.apiVersion > METADATA_VERSION_MAX || !isOldProducer(connection)) return false;
    // A transactional producer asks any listed broker for its coordinator, and pauses whenever that one refuses to connect.
    return this.#isStopping(nodeId) && connection.oldProducer?.transactionalId == null;
  }

  close(): void {
    this.#isClosed = true;
    for (const nodeId of this.#holds.keys()) this.#hold(nodeId, 'none');
    for (const tunnel of this.#tunnels) tunnel.close();
  }

  #isStopping(nodeId: number): boolean {
    return (
      this.#services().fitness.reasonOf(nodeId) === 'stopping' && this.#peers.peer(nodeId)?.isHeard === true
    );
  }

  *#producers(): Generator<OldProducer> {
    for (const { info } of this.#services().counters.connections) {
      const { oldProducer } = info as ConnectionInfo;
      if (oldProducer !== undefined) yield oldProducer;
    }
  }

  #dismiss(transactionalId: string, done: () => void): void {
    inOrder<OldProducer, void>(
      [...this.#producers()].filter((producer) => producer.transactionalId === transactionalId),
      ({ dismiss }, next) => (dismiss === null ? next() : dismiss(next)),
      done,
    );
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
      transactionalId: null,
      requestedMs: 0,
      throttledUntilMs: 0,
      habits: new ProducerHabits(),
      mustLeave: false,
      dismiss: null,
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
   * is sent. Otherwise the retry is complete, and storing them would duplicate them. A transaction could commit either a loss
   * or a duplicate after a retry, so it gets an error that reaches the application.
   */
  #fail(request: ProduceRequest, context: RequestContext, produce: ProduceHandler): Handled<Response> {
    const isTransaction = request.transactionalId !== null;
    const errorCode = isTransaction ? ErrorCode.INVALID_TXN_STATE : ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const error = produce.errorResponse(request, errorCode, context);
    const fail = (isWritingElsewhere: boolean): Handled<Response> => {
      if (isWritingElsewhere) return withResponse(produce.handle(request, context), () => error);
      context.broker.rejectedBatches.rejectedAll(request, errorCode);
      return { response: error };
    };
    if (isTransaction) return fail(false);
    return handledLater(this.#isWritingElsewhere({ clientId: context.header.clientId }).then(fail));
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
    const nodeIds = this.#possibleSiblings(request, context);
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

  /** True unless every other broker denies it. One that lacks the call is starting, or protects no producer anyway. */
  async #isWritingElsewhere(writer: Writer): Promise<boolean> {
    const send = isWritingCall.prepare(this.#peers, writer, CALL_TIMEOUT_MS);
    const calls = [...this.#peers.peers()]
      .filter(({ isHeard }) => isHeard)
      .map(({ identity }) =>
        delayed<boolean | null>((respond) => {
          const done = respond(asIs<boolean | null>);
          send(identity.nodeId, (error, isWriting) => done(error?.isUnsupported ? false : isWriting));
        }),
      );
    return (await Promise.all(calls)).some((isWriting) => isWriting !== false);
  }

  #isWriting(writer: Writer): boolean {
    const { counters, host } = this.#services();
    const nowMs = host.monotonic.nowMs();
    for (const { info } of counters.connections) {
      const { client, oldProducer } = info as ConnectionInfo;
      if (oldProducer === undefined) continue;
      const { clientId, requestedMs, throttledUntilMs, transactionalId } = oldProducer;
      if ('clientId' in writer) {
        if (clientId === writer.clientId && nowMs - Math.max(requestedMs, throttledUntilMs) < WRITING_MS)
          return true;
      } else if (transactionalId === writer.transactionalId) {
        if (!client!.isEmpty || nowMs - Math.max(client!.lastActiveMs, throttledUntilMs) < SILENCE_MS)
          return true;
      }
    }
    return false;
  }

  #isHeld(habits: ProducerHabits): boolean {
    for (const { held } of this.#holds.values()) if (held === 'all' || habits.mayWait) return true;
    return false;
  }

  #hold(nodeId: number, held: HeldProducers): void {
    this.#holds.get(nodeId)?.timer.cancel();
    this.#holds.delete(nodeId);
    if (held !== 'none' && !this.#isClosed) {
      const timer = this.#services().host.monotonic.after(HOLD_MS_MAX, () => this.#hold(nodeId, 'none'));
      this.#holds.set(nodeId, { held, timer });
    }
    for (const [release, habits] of this.#heldResponses) {
      if (this.#isHeld(habits)) continue;
      this.#heldResponses.delete(release);
      release();
    }
  }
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
