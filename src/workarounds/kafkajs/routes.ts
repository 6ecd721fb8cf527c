/** The ways from a gateway to the leaders. Each client connection has its own tunnels, which carry its identity. */
import { TUNNELS_PER_PEER_MAX } from '../../cluster/tunnels';
import { asIs, delayed } from '../../handlers/common/delayed';
import type { BrokerServices, ConnectionInfo, RequestContext } from '../../handlers/common/handler';
import { currentStateOf } from '../../handlers/common/topics';
import { FetchMemory } from '../../partition/fetch-memory';
import type { SequenceReuse } from '../../partition/types';
import type { Caller } from '../../security/principal';
import { type Failure, type ForwardedRequest, type OpenTunnel, RequestTunnel } from './request-tunnel';

export type TunnelTo = (nodeId: number, caller: Caller) => OpenTunnel;

/** How long a request looks for a leader. That covers a broker that falls silent, and is a third of a client's request timeout. */
export const SEARCH_MS_MAX = 10_000;
export const RETRY_MS = 10;

/** The rest of a limit is for the clients that already have this gateway. */
const USED_SHARE_MAX = 0.9;

/** What a gateway tells the receiver of a Produce request. A tunnel's responses come in order, so its correlation id is free for that. */
export interface Forwarding {
  /** undefined unless the client is KafkaJS. */
  readonly sequenceReuse: SequenceReuse | undefined;
  /** The receiver is to pass the batches on to leaders that the gateway cannot reach. */
  readonly isRelayed: boolean;
}

/** Other releases read these numbers too. */
const REUSES = ['possible', 'after-error', undefined] as const;
const RELAYED = 4;

const encodeForwarding = ({ isRelayed, sequenceReuse }: Forwarding): number =>
  REUSES.indexOf(sequenceReuse) + (isRelayed ? RELAYED : 0);

export const decodeForwarding = (correlationId: number): Forwarding => ({
  sequenceReuse: REUSES[correlationId % RELAYED],
  isRelayed: correlationId >= RELAYED,
});

export class Routes {
  /** For the leaders' records that do not fit into `fetch.unsent.bytes`. It is the quarter of `socket.unsent.response.bytes` that this broker's own leave. */
  readonly memory: FetchMemory;
  readonly #services: BrokerServices;
  readonly #tunnelTo: TunnelTo;
  /** By the node id of the other end. */
  readonly #tunnels = new Map<number, Map<ConnectionInfo, RequestTunnel>>();
  #isClosed = false;

  constructor(services: BrokerServices, tunnelTo: TunnelTo) {
    this.#services = services;
    this.#tunnelTo = tunnelTo;
    this.memory = new FetchMemory(services.host, services.fetchMemory.sizeBytesMax / 3);
    this.memory.onStarved = () => services.fetchMemory.onStarved?.();
  }

  /** Whether this broker can be the gateway of more clients. */
  get hasRoom(): boolean {
    const { config, counters } = this.#services;
    if (counters.connections.size >= config.connectionsMax * USED_SHARE_MAX) return false;
    return this.#tunnels.values().every(({ size }) => size < TUNNELS_PER_PEER_MAX * USED_SHARE_MAX);
  }

  /** -1 during an election. null: this broker cannot tell, so the client must get its error. */
  leaderOf(topicId: string | undefined, index: number): number | null {
    const broker = this.#services;
    if (topicId === undefined || this.#isClosed || broker.fitness.isOutdated) return null;
    if (currentStateOf({ broker }, { id: topicId })?.partitions[index] === undefined) return null;
    return broker.metadata.leadership(topicId, index).leaderId;
  }

  /** A broker that reaches the leader, if this one does not. Behind a broken link, the leader may also be unknown here. */
  relayTo(leaderId: number): number | undefined {
    const { fitness, metadata, nodeId } = this.#services;
    const isReached = (id: number): boolean => fitness.reaches(nodeId, id);
    if (leaderId >= 0 && isReached(leaderId)) return undefined;
    const brokerIds = [...metadata.image.brokers.keys()];
    const lostIds = leaderId >= 0 ? [leaderId] : brokerIds.filter((id) => !isReached(id));
    return brokerIds.find((id) => isReached(id) && lostIds.some((lostId) => fitness.reaches(id, lostId)));
  }

  /** The requests of one connection reach a broker in the order of the calls. */
  send<Response>(
    nodeId: number,
    context: RequestContext,
    request: Omit<ForwardedRequest, 'header'>,
    isRelayed = false,
  ): Promise<Response | Failure> {
    if (this.#isClosed) return Promise.resolve('unsent');
    const { connection, sequenceReuse } = context;
    const header = { ...context.header, correlationId: encodeForwarding({ sequenceReuse, isRelayed }) };
    const tunnel = this.#tunnels.get(nodeId)?.get(connection) ?? this.#open(nodeId, connection);
    const response = delayed<unknown>((respond) => tunnel.send({ ...request, header }, respond(asIs)));
    return response as Promise<Response | Failure>;
  }

  #open(nodeId: number, connection: ConnectionInfo): RequestTunnel {
    const tunnels = this.#tunnels.getOrInsertComputed(nodeId, () => new Map());
    const caller = { principal: connection.session.principal, clientAddress: connection.remoteAddress };
    const tunnel = new RequestTunnel(this.#services.host.monotonic, this.#tunnelTo(nodeId, caller), () =>
      tunnels.delete(connection),
    );
    tunnels.set(connection, tunnel);
    return tunnel;
  }

  pause(durationMs: number): Promise<void> {
    return delayed((respond) =>
      this.#services.host.monotonic.after(
        durationMs,
        respond(() => {}),
      ),
    );
  }

  close(): void {
    this.#isClosed = true;
    for (const tunnels of this.#tunnels.values()) for (const tunnel of tunnels.values()) tunnel.close();
  }
}
