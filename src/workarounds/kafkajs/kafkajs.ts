/**
 * KafkaJS loses records when one of the Produce requests of a `send()` fails. So in a cluster it is told that one broker, its
 * gateway, leads all partitions, and every call is a single request. See docs/internals/decisions/0039-kafkajs-gateway.md.
 */
import {
  ErrorCode,
  type FetchRequest,
  type InputOf,
  type ListOffsetsRequest,
  type MetadataRequest,
  type MetadataResponse,
  type ProduceRequest,
  type ProduceResponse,
} from '../../../protocol';
import type { Peers } from '../../cluster/types';
import { IN_PROCESS_LISTENER } from '../../config/in-process-listener';
import { changed } from '../../handlers/access/guard';
import type {
  BrokerServices,
  ConnectionInfo,
  Handled,
  Handler,
  RequestContext,
} from '../../handlers/common/handler';
import { withPromise } from '../../handlers/common/with-promise';
import { transactionalBatches } from '../../handlers/produce/transactional-produce';
import { principalText } from '../../security/principal';
import { KafkaJsVersion, Signs } from '../kafkajs-signs';
import { type Workaround, type Wrapper, wrapped } from '../workaround';
import { CallsInDoubt, outcomeOf } from './calls-in-doubt';
import { ForwardedFetches } from './forwarded-fetch';
import { forwardOffsets } from './forwarded-offsets';
import { ForwardedProduces } from './forwarded-produce';
import { type CoordinatorApi, coordinatorApis, forwardToCoordinator } from './forwarded-transactions';
import { DIRECT_CLIENT_IDS, Gateways, isListed } from './gateways';
import { decodeForwarding, Routes, type TunnelTo } from './routes';
import { hasLeaderEpochs, type Layout, layouts } from './split-request';

type Produced = InputOf<typeof ProduceResponse>;
type Metadata = InputOf<typeof MetadataResponse>;

/** The state of one connection. */
class Client {
  readonly signs = new Signs();
  produces: ForwardedProduces | null = null;
  fetches: ForwardedFetches | null = null;
  /** Of a tunnel from a gateway: ends its last long poll. */
  hurry: (() => void) | undefined;
  /** The offline brokers that the client has been made to notice. */
  offlineIds: readonly number[] = [];
  /** A call of a transaction has thrown, so KafkaJS has taken back the sequences of its stored batches too. */
  hasThrown = false;
}

const CONSUMER_REPLICA_ID = -1;
/** Of Java 2.0, which gets a gateway too. Later releases know leader epochs. */
const JAVA_FETCH_VERSION = 8;
/** A stopping gateway waits for slow leaders, because its clients would repeat what those store. Docker kills after ten seconds. */
const PRODUCE_GRACE_MS = 5_000;

export class KafkaJsWorkaround implements Workaround {
  graceMs = 0;
  /** null for a single broker. */
  readonly #cluster: {
    readonly calls: CallsInDoubt;
    readonly gateways: Gateways;
    readonly routes: Routes;
  } | null = null;
  readonly #clients = new WeakMap<ConnectionInfo, Client>();
  /** Each ends a long poll that this gateway has forwarded. */
  readonly #polls = new Set<() => void>();
  #isStopping = false;

  constructor(services: BrokerServices, peers: Peers | null, tunnelTo: TunnelTo) {
    if (peers === null) return;
    const routes = new Routes(services, tunnelTo);
    this.#cluster = {
      routes,
      calls: new CallsInDoubt(peers),
      gateways: new Gateways(peers, () => routes.hasRoom),
    };
  }

  wrap(handlers: readonly Handler[]): readonly Handler[] {
    const everywhere = { 0: this.#produce, 3: this.#metadata, 18: this.#apiVersions };
    if (this.#cluster === null) return wrapped(handlers, everywhere);
    return wrapped(handlers, {
      ...everywhere,
      1: this.#fetch,
      2: this.#offsets(layouts.listOffsets, KafkaJsVersion.listOffsets),
      21: this.#offsets(layouts.deleteRecords, KafkaJsVersion.deleteRecords),
      23: this.#offsets(layouts.offsetForLeaderEpoch, KafkaJsVersion.offsetForLeaderEpoch),
      24: this.#ofCoordinator(coordinatorApis.addPartitionsToTxn),
      25: this.#ofCoordinator(coordinatorApis.addOffsetsToTxn),
      26: this.#ofCoordinator(coordinatorApis.endTxn),
      28: this.#ofCoordinator(coordinatorApis.txnOffsetCommit),
    });
  }

  stopWaiting(): void {
    this.#isStopping = true;
    for (const hurry of this.#polls) hurry();
  }

  close(): void {
    this.#cluster?.routes.close();
  }

  #clientOf({ connection }: RequestContext): Client {
    return this.#clients.getOrInsertComputed(connection, () => new Client());
  }

  /**
   * Any connection of a client that may have been given a gateway has a route, so that a wrong guess costs only a hop. A tunnel
   * has none, so that no request circles.
   *
   * @param kafkaJsVersion  A client with Metadata v6 hardly uses a later one, so those are left alone unless its id has a gateway.
   */
  #routesOf(context: RequestContext, kafkaJsVersion: number): Routes | null {
    const cluster = this.#cluster;
    if (cluster === null || maybeNoteTunnel(context.connection)) return null;
    // Most compose files configure a single broker as a cluster.
    if (context.arrival.brokers.size <= 1) return null;
    if (context.header.apiVersion > kafkaJsVersion && !cluster.gateways.knows(context)) return null;
    return this.#clientOf(context).signs.mayHaveGateway ? cluster.routes : null;
  }

  readonly #apiVersions: Wrapper = (inner, request, context) => {
    this.#clientOf(context).signs.noteApiVersions(context.header.apiVersion);
    return inner.handle(request, context);
  };

  readonly #metadata: Wrapper<MetadataRequest, Metadata> = (inner, request, context) => {
    const { apiVersion } = context.header;
    this.#clientOf(context).signs.noteMetadata(apiVersion);
    const handled = inner.handle(request, context);
    if (apiVersion !== KafkaJsVersion.metadata || this.#routesOf(context, apiVersion) === null)
      return handled;
    // Only the admin client lists all topics like this for its own sake. A producer asks again by name before it writes.
    if ((request.topics === null && !request.allowAutoTopicCreation) || isListed(context)) return handled;
    const { gateways } = this.#cluster!;
    const response = Promise.all([withPromise(handled).response, gateways.refresh(context)]).then(
      ([reply]) =>
        reply === null || reply === 'close' ? reply : withGateway(request, reply, gateways, context),
    );
    return { ...handled, response };
  };

  readonly #produce: Wrapper<ProduceRequest, Produced> = (inner, request, context) => {
    const { connection, header } = context;
    // The path of all current clients has no further call.
    if (connection.client?.software) return inner.handle(request, context);
    if (header.apiVersion !== KafkaJsVersion.produce) return this.#store(inner, request, context);
    const isTunnel = maybeNoteTunnel(connection);
    const hasGateway = isTunnel || this.#cluster?.gateways.knows(context) === true;
    if (!this.#clientOf(context).signs.isKafkaJs(request, header, hasGateway))
      return this.#store(inner, request, context);
    if (!isTunnel) return this.#produceOfKafkaJs(inner, request, context);
    const { isRelayed, sequenceReuse } = decodeForwarding(header.correlationId);
    const forwarded = sequenceReuse === undefined ? context : { ...context, sequenceReuse };
    return this.#store(inner, request, forwarded, isRelayed ? this.#cluster?.routes : null);
  };

  /** Applies the four rules of the decision. */
  readonly #produceOfKafkaJs: Wrapper<ProduceRequest, Produced> = (inner, request, context) => {
    const client = this.#clientOf(context);
    const sequenceReuse = client.hasThrown ? 'after-error' : 'possible';
    const store = () => this.#store(inner, request, { ...context, sequenceReuse });
    if (context.arrival.brokers.size > 1) {
      // KafkaJS has confused two brokers and left out all records. It would take a response for success.
      if (request.topicData.length === 0) return { response: 'close' };
      if (isListed(context)) noteListedProducer(context);
      else this.#cluster?.gateways.noteUse(context, request.acks === 0 ? 'acks0' : 'kafkaJs');
    }
    // Only for such batches has the guard checked the transactional id.
    if (request.transactionalId === null || transactionalBatches(request) === null) return store();
    // With the true leaders, a call has several requests, and the rejection of one would repeat the records of the others.
    const calls = isListed(context) ? undefined : this.#cluster?.calls;
    const reject = (errorCode: ErrorCode) => ({ response: inner.errorResponse(request, errorCode, context) });
    if (calls?.takeDoubt(request)) return reject(ErrorCode.INVALID_TXN_STATE);
    // Nothing is stored, so the retry duplicates nothing.
    if (calls && maybeNoteOffline(client, context)) return reject(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    return changed(calls?.track(request, store) ?? store(), (response) => {
      client.hasThrown ||= outcomeOf(response) === 'thrown';
      return response;
    });
  };

  #store(
    inner: Handler<ProduceRequest, Produced>,
    request: ProduceRequest,
    context: RequestContext,
    routes = this.#routesOf(context, KafkaJsVersion.produce),
  ): Handled<Produced> {
    if (routes === null) return inner.handle(request, context);
    const client = this.#clientOf(context);
    client.produces ??= new ForwardedProduces();
    if (context.sequenceReuse !== undefined) this.graceMs = PRODUCE_GRACE_MS;
    return client.produces.handle(request, inner, context, routes);
  }

  readonly #fetch: Wrapper<FetchRequest> = (inner, request, context) => {
    const { connection, header } = context;
    if (connection.client?.software) return inner.handle(request, context);
    if (maybeNoteTunnel(connection)) return this.#fetchForGateway(request, inner, context);
    const { gateways } = this.#cluster!;
    const client = this.#clientOf(context);
    const routes = gateways.knows(context) ? this.#routesOf(context, KafkaJsVersion.fetch) : null;
    const isConsumer = Math.max(request.replicaId, request.replicaState.replicaId) <= CONSUMER_REPLICA_ID;
    if (
      routes === null ||
      !isConsumer ||
      request.sessionEpoch > 0 ||
      hasLeaderEpochs(request, layouts.fetch)
    ) {
      // A session cannot be forwarded, and its client would keep it when this broker becomes its gateway.
      const { hasGreeted, mayHaveGateway } = client.signs;
      const mayGetGateway = hasGreeted && mayHaveGateway && header.apiVersion <= JAVA_FETCH_VERSION;
      const declines = mayGetGateway && request.sessionEpoch === 0;
      return inner.handle(declines ? { ...request, sessionEpoch: -1 } : request, context);
    }
    const isKafkaJs = header.apiVersion === KafkaJsVersion.fetch;
    if (isKafkaJs) gateways.noteUse(context, 'kafkaJs');
    // A consumer with a rack also reads from brokers that were never its gateway.
    const mayChange = isKafkaJs && request.rackId === '';
    const isFormerGateway = (ids: readonly number[]): boolean => mayChange && gateways.isFormer(context, ids);
    client.fetches ??= new ForwardedFetches();
    const handled = client.fetches.handle(request, inner, context, routes, isFormerGateway);
    if (this.#isStopping) handled.hurry();
    this.#polls.add(handled.hurry);
    return { ...handled, response: handled.response.finally(() => this.#polls.delete(handled.hurry)) };
  };

  /** At a leader: the next Fetch of a tunnel starts at once, and ends the long poll before it. */
  #fetchForGateway(request: FetchRequest, inner: Handler, context: RequestContext): Handled<unknown> {
    const client = this.#clientOf(context);
    client.hurry?.();
    const handled = inner.handle(request, context);
    client.hurry = handled.hurry;
    return { ...handled, ordered: 'now' };
  }

  #offsets(layout: Layout, kafkaJsVersion: number): Wrapper<Partial<ListOffsetsRequest>> {
    return (inner, request, context) => {
      const routes = this.#routesOf(context, kafkaJsVersion);
      const isOfReplica = layout === layouts.listOffsets && request.replicaId !== CONSUMER_REPLICA_ID;
      if (routes === null || isOfReplica || hasLeaderEpochs(request, layout))
        return inner.handle(request, context);
      return forwardOffsets(layout, request, inner, context, routes);
    };
  }

  #ofCoordinator(api: CoordinatorApi): Wrapper<object> {
    return (inner, request, context) => {
      const { apiVersion } = context.header;
      const routes = apiVersion > KafkaJsVersion.transactions ? null : this.#routesOf(context, apiVersion);
      if (routes === null) return inner.handle(request, context);
      return forwardToCoordinator(api, request, inner, context, routes);
    };
  }
}

/** Returns whether the connection is in-process. The broker's own clients name their software, so the others come from a gateway. */
function maybeNoteTunnel({ activity, client, listenerName }: ConnectionInfo): boolean {
  if (listenerName !== IN_PROCESS_LISTENER) return false;
  if (activity !== undefined && !client?.software) activity.isForwarded = true;
  return true;
}

function noteListedProducer({ broker, connection, header }: RequestContext): void {
  broker.problems.note({
    code: 'producer-without-gateway',
    severity: 'warning',
    audience: 'operators',
    subject: { type: 'cluster', name: DIRECT_CLIENT_IDS },
    clientId: header.clientId,
    address: connection.remoteAddress,
    user: principalText(connection.session.principal),
    request: 'Produce',
    error: null,
    cause: `${DIRECT_CLIENT_IDS} gives this KafkaJS producer the true leaders, so it can lose records when one changes.`,
    remedy: 'Give the producer a client id of its own, and list only the ids of consumers in that setting.',
  });
}

function withGateway(
  request: MetadataRequest,
  response: Metadata,
  gateways: Gateways,
  context: RequestContext,
): Metadata {
  const listedIds = response.brokers.map(({ nodeId }) => nodeId);
  const gatewayId = gateways.choose(context, listedIds);
  if (gatewayId === null) return response;
  // KafkaJS rejects all its metadata if one partition lacks a leader, and would never learn of another gateway. Java avoids such partitions.
  // Only this error tells a producer with acks 0 of an outage, or the admin client, which creates no topics automatically.
  const hidesOutages =
    request.allowAutoTopicCreation &&
    gateways.hasShown(context, 'kafkaJs') &&
    !gateways.hasShown(context, 'acks0') &&
    !context.broker.fitness.isOutdated;
  const topics = response.topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((one) =>
      one.leaderId >= 0 || (hidesOutages && one.errorCode === ErrorCode.LEADER_NOT_AVAILABLE)
        ? { ...one, errorCode: ErrorCode.NONE, leaderId: gatewayId }
        : one,
    ),
  }));
  return { ...response, topics };
}

/**
 * Returns whether a broker is offline that the client may still have listed. A transactional producer asks any listed broker for
 * its coordinator, fails after six that are down, and refreshes its list only when a Produce has failed.
 */
function maybeNoteOffline(client: Client, { broker: { metadata } }: RequestContext): boolean {
  const known = client.offlineIds;
  client.offlineIds = [...metadata.image.brokers.keys()].filter((id) => metadata.isOffline(id));
  return client.offlineIds.some((id) => !known.includes(id));
}
