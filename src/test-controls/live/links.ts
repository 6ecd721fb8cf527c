/** The connections of running clients, and the partitions that each of them reads. */
import { IN_PROCESS_LISTENER } from '../../config/in-process-listener';
import type { ConnectionInfo, RequestContext } from '../../handlers/common/handler';
import type { ClientActivities } from '../../telemetry/client-activity';
import { hasOneGroupConnection, hasUniqueClientIds } from '../../telemetry/client-software';

/** How long a client has to return after a control has cut it off. Clients back off for up to 10 s. */
export const RECONNECT_MS = 15_000;
/** A client that closes a connection after this long without a request may still run. franz-go does so after 20 s. */
const IDLE_MS_MIN = 15_000;
/** How long the topics of such a producer count as used. */
const DORMANT_MS = 30 * 60_000;
const NAMED_TOPICS_MAX = 10_000;
const TOPIC_NAME_LENGTH_MAX = 249;

/** The last Fetch request that named a partition. Times are on the monotonic clock. */
export interface Reading {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly atMs: number;
  /** The first Fetch of this connection for the partition had no leader epoch. */
  readonly beganWithoutEpoch?: boolean;
  /** Until when the consumer counts as polling; null in a fetch session, where any request of the link renews it. */
  activeUntilMs: number | null;
}

export class Link {
  /** Names the client in messages, and identifies it on its next connection. Several clients may share it. */
  readonly client: string;
  readonly isClientUnique: boolean;
  readonly hasOneGroupConnection: boolean;
  readonly nodeId: number;
  readonly connection: ConnectionInfo;
  /** By `partitionKey`. */
  readonly readings = new Map<string, Reading>();
  /** By `partitionKey`: when it last got a response to ListOffsets. */
  readonly lookUpsMs = new Map<string, number>();
  /** The topics that it has created or looked up. */
  readonly namedTopics = new Set<string>();
  fetchedMs = 0;
  /** An incremental fetch continues only the partitions that were named since then. */
  fullFetchMs = 0;
  activeUntilMs = 0;
  /** The last one that it has used. */
  transactionalId: string | null = null;
  /** It has produced with acks=0, and so may lose records in a restart. */
  isUnacknowledged = false;
  /** Set if a control closed the connection, so that its client is expected back. */
  expectedUntilMs = 0;
  #activities: ClientActivities | null;

  constructor({ broker, connection, header }: RequestContext) {
    this.client = `${JSON.stringify((header.clientId ?? '').slice(0, 256))} at ${connection.remoteAddress}`;
    this.nodeId = broker.nodeId;
    this.connection = connection;
    this.#activities = broker.counters.clients;
    const software = connection.activity && this.#activities.open.get(connection.activity)?.software;
    this.isClientUnique = hasUniqueClientIds(software?.name);
    this.hasOneGroupConnection = hasOneGroupConnection(software?.name);
  }

  get isOpen(): boolean {
    const { activity } = this.connection;
    return activity?.endedMs === null && this.#activities?.open.has(activity) === true;
  }

  /** Such a client, as of the HTTP API, ends with its broker. */
  get isInProcess(): boolean {
    return this.connection.listenerName === IN_PROCESS_LISTENER;
  }

  isLive(nowMs: number): boolean {
    return this.isOpen || nowMs < this.expectedUntilMs;
  }

  /** The connection has closed, but a producer would open the next one only for its next record. */
  get isDormant(): boolean {
    const { atMs = 0, endedMs } = this.connection.activity ?? {};
    return this.expectedUntilMs > 0 || (endedMs ?? 0) - atMs >= IDLE_MS_MIN;
  }

  get writtenTopics(): readonly string[] {
    return [...(this.connection.activity?.writes?.keys() ?? [])];
  }

  /** The offset from which it reads a partition, if it has fetched that since this time. */
  offsetFetchedSince(sinceMs: number, key: string): number | undefined {
    const reading = this.readings.get(key);
    if (reading === undefined) return undefined;
    const isInSession = reading.activeUntilMs === null && reading.atMs >= this.fullFetchMs;
    return (isInSession ? this.fetchedMs : reading.atMs) >= sinceMs ? reading.offset : undefined;
  }

  noteTopics(topics: readonly { readonly name: string | null }[]): void {
    for (const { name } of topics)
      if (name !== null && name.length <= TOPIC_NAME_LENGTH_MAX && this.namedTopics.size < NAMED_TOPICS_MAX)
        this.namedTopics.add(name);
  }

  /** Call before a control closes the connection. */
  interrupt(expectedUntilMs: number): void {
    if (!this.isOpen || this.isInProcess) return;
    this.expectedUntilMs = expectedUntilMs;
    this.#activities = null;
  }
}

export class Links {
  readonly #all = new Map<ConnectionInfo, Link>();
  /** By topic that a dormant link has written. */
  readonly #dormantUntilMs = new Map<string, number>();
  #sweepAtSize = 0;

  constructor(readonly nowMs: () => number) {}

  of(context: RequestContext): Link {
    let link = this.#all.get(context.connection);
    if (link !== undefined) return link;
    if (this.#all.size >= this.#sweepAtSize) this.#sweepAtSize = 2 * this.live().length;
    link = new Link(context);
    this.#all.set(context.connection, link);
    return link;
  }

  /** The links whose clients are connected or expected back. The others are forgotten. */
  live(): readonly Link[] {
    const nowMs = this.nowMs();
    for (const [connection, link] of this.#all) {
      if (link.isLive(nowMs)) continue;
      this.#all.delete(connection);
      if (link.isDormant)
        for (const topic of link.writtenTopics) this.#dormantUntilMs.set(topic, nowMs + DORMANT_MS);
    }
    for (const [topic, untilMs] of this.#dormantUntilMs)
      if (untilMs < nowMs) this.#dormantUntilMs.delete(topic);
    return [...this.#all.values()];
  }

  /** The topics of the producers that may be running. */
  writtenTopics(): Set<string> {
    return new Set([
      ...this.live().flatMap(({ writtenTopics }) => writtenTopics),
      ...this.#dormantUntilMs.keys(),
    ]);
  }

  hasClient(client: string): boolean {
    return this.live().some((link) => link.client === client);
  }

  noteReading(link: Link, key: string, reading: Reading): void {
    // A consumer that has returned is no longer expected.
    if (!link.readings.has(key))
      for (const old of this.#all.values())
        if (old.expectedUntilMs > 0 && old.client === link.client && old.readings.delete(key)) break;
    link.readings.set(key, reading);
  }

  /** Without an id, all nodes stop. */
  nodeStops(nodeId?: number): void {
    for (const link of this.live())
      if (link.nodeId === (nodeId ?? link.nodeId)) link.interrupt(Number.POSITIVE_INFINITY);
  }

  nodeStarted(nodeId?: number): void {
    for (const link of this.live())
      if (link.nodeId === (nodeId ?? link.nodeId))
        link.expectedUntilMs = Math.min(link.expectedUntilMs, this.nowMs() + RECONNECT_MS);
  }
}
