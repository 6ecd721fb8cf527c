/** The brokers of one cluster: found through the bootstrap servers, connected on demand. */
import {
  DescribeClusterRequest,
  DescribeClusterResponse,
  ErrorCode,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  MetadataRequest,
  MetadataResponse,
} from '../../protocol';
import type { MonotonicClock } from '../host/host';
import { parseKafkaAddress } from '../text/address';
import { type Address, ClientConnection, type ConnectionOptions, realClock } from './connection';
import { BrokerConnectionError, check, ResponseError } from './errors';

export interface TopicPartition {
  readonly index: number;
  /** -1 without a leader. */
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly inSyncReplicas: readonly number[];
  readonly offlineReplicas: readonly number[];
}

/** Whether it lacks a leader while a replica is down. A new partition lacks one only until its first election. */
export const isOffline = ({ leaderId, offlineReplicas }: TopicPartition): boolean =>
  leaderId < 0 && offlineReplicas.length > 0;

export interface Topic {
  readonly name: string;
  /** 22 characters, as in Kafka's tools. */
  readonly id: string;
  readonly isInternal: boolean;
  /** For the topic as a whole: UNKNOWN_TOPIC_OR_PARTITION and others. */
  readonly errorCode: number;
  /** By index. */
  readonly partitions: readonly TopicPartition[];
}

export interface ClusterView {
  readonly clusterId: string | null;
  readonly controllerId: number;
  readonly brokers: readonly (Address & { readonly id: number; readonly rack: string | null })[];
  readonly topics: readonly Topic[];
}

export interface ClusterOptions extends ConnectionOptions {
  readonly bootstrap: readonly Address[];
  /** The addresses are controller listeners (KIP-919). Controllers then stand in for brokers, and have no topics. */
  readonly usesControllers?: boolean;
}

/** Exponential backoff. The first pause is short, since most causes clear at once. */
const RETRY_PAUSE_MS_MIN = 5;
const RETRY_PAUSE_MS_MAX = 100;
const BRIEF_RETRY_MS = 3_000;
const BRIEF_RETRY_INTERVAL_MS = 30_000;

const metadataExchange = { request: MetadataRequest, response: MetadataResponse };
const clusterExchange = { request: DescribeClusterRequest, response: DescribeClusterResponse };
const coordinatorExchange = { request: FindCoordinatorRequest, response: FindCoordinatorResponse };

const keyOf = ({ host, port }: Address): string => `${host}:${port}`;

export class Cluster {
  readonly #options: ClusterOptions;
  readonly #connections = new Map<string, Promise<ClientConnection>>();
  /** One for each connection that is being opened. */
  readonly #attempts = new Set<AbortController>();
  #view: ClusterView | null = null;
  /** Kept when the cached view is dropped: one of these brokers may outlive the bootstrap servers. */
  #brokers: ClusterView['brokers'] = [];
  #clusterId: string | null = null;
  /** Whether any broker has responded. */
  #isFound = false;
  /** The connection that got the last request for any broker. */
  #current: ClientConnection | null = null;
  /**
   * By address, when this client last left that broker. The one that was left longest ago is tried first, so every broker
   * gets its turn. A failed attempt counts as one timeout later, because repeating it may take that long.
   */
  readonly #leftMs = new Map<string, number>();
  /** By advertised address, the one to dial instead. */
  #redirects: ReadonlyMap<string, Address> = new Map();
  #isDestroyed = false;
  /** When `retryingBriefly` last used up its time. */
  #outageMs = Number.NEGATIVE_INFINITY;

  constructor(options: ClusterOptions) {
    this.#options = options;
  }

  /** Another client with its own connections. It starts with what this one knows about the brokers. */
  fork(): Cluster {
    const other = new Cluster(this.#options);
    other.#brokers = this.#brokers;
    other.#redirects = this.#redirects;
    other.#isFound = this.#isFound;
    other.#isDestroyed = this.#isDestroyed;
    for (const [key, leftMs] of this.#leftMs) other.#leftMs.set(key, leftMs);
    return other;
  }

  get bootstrap(): readonly Address[] {
    return this.#options.bootstrap;
  }

  /** For a broker that is known to respond at `address`, but not at the address that it advertises. */
  redirect(advertised: Address, address: Address): void {
    this.#redirects = new Map([...this.#redirects, [keyOf(advertised), address]]);
  }

  get timeoutMs(): number {
    return this.#options.timeoutMs;
  }

  /** As of the last `describe`. */
  get clusterId(): string | null {
    return this.#clusterId;
  }

  get usesControllers(): boolean {
    return this.#options.usesControllers === true;
  }

  get #clock(): MonotonicClock {
    return this.#options.clock ?? realClock;
  }

  /** A connection to any broker, or to the active controller. @throws BrokerConnectionError */
  async any(): Promise<ClientConnection> {
    if (!this.usesControllers) return this.#reachable();
    const { brokers, controllerId } = await this.describeOnce([]);
    const active = brokers.find(({ id }) => id === controllerId);
    // Its advertised address may be unreachable from here; another controller forwards or rejects the request.
    return active === undefined ? this.#reachable() : this.#connect(active).catch(() => this.#reachable());
  }

  /** The registered brokers, or the controllers. @throws ResponseError */
  async endpoints(includeFencedBrokers = false) {
    const response = await (await this.#reachable()).send(clusterExchange, {
      includeClusterAuthorizedOperations: false,
      endpointType: this.usesControllers ? 2 : 1,
      includeFencedBrokers,
    });
    check(response.errorCode, 'Cluster', response.errorMessage);
    const { brokers, clusterId, controllerId } = response;
    return {
      clusterId,
      controllerId,
      brokers: brokers.map(({ brokerId, ...rest }) => ({ id: brokerId, ...rest })),
    };
  }

  /**
   * A connection to the first bootstrap server that responds, or to another broker seen since. The client stays
   * there until the connection ends or `rotate` is called. @throws BrokerConnectionError of an attempt
   */
  async #reachable(): Promise<ClientConnection> {
    if (this.#current?.isOpen === false) this.rotate();
    const leftMs = (address: Address): number => this.#leftMs.get(keyOf(address)) ?? -1;
    const addresses = [...this.#options.bootstrap, ...this.#brokers];
    let failure: unknown;
    for (const address of addresses.sort((left, right) => leftMs(left) - leftMs(right))) {
      try {
        this.#current = await this.#connect(address);
        return this.#current;
      } catch (error) {
        this.#leftMs.set(keyOf(address), this.#clock.nowMs() + this.timeoutMs);
        // An unknown host is a less informative error than a host that does not respond.
        const isWorse = error instanceof BrokerConnectionError && error.code === 'UNKNOWN_HOST';
        if (failure === undefined || !isWorse) failure = error;
      }
    }
    throw failure;
  }

  /**
   * Fetches the current brokers and topics.
   *
   * @param topics  null: all topics.
   */
  async describe(topics: readonly string[] | null, allowAutoTopicCreation = false): Promise<ClusterView> {
    if (this.usesControllers) return this.#describeControllers(topics);
    const connection = await this.any();
    const response = await connection.send(metadataExchange, {
      topics: topics === null ? null : topics.map((name) => ({ name })),
      allowAutoTopicCreation,
    });
    this.#view = {
      clusterId: response.clusterId,
      controllerId: response.controllerId,
      brokers: response.brokers.map(({ nodeId, host, port, rack }) => ({ id: nodeId, host, port, rack })),
      topics: response.topics.map((topic) => ({
        name: topic.name ?? '',
        id: uuidText(topic.topicId),
        isInternal: topic.isInternal,
        errorCode: topic.errorCode,
        partitions: topic.partitions
          .map((partition) => ({
            index: partition.partitionIndex,
            leaderId: partition.leaderId,
            leaderEpoch: partition.leaderEpoch,
            replicas: partition.replicaNodes,
            inSyncReplicas: partition.isrNodes,
            offlineReplicas: partition.offlineReplicas,
          }))
          .sort((left, right) => left.index - right.index),
      })),
    };
    this.#brokers = this.#view.brokers;
    this.#clusterId = response.clusterId;
    return this.#view;
  }

  async #describeControllers(topics: readonly string[] | null): Promise<ClusterView> {
    if (topics?.length !== 0)
      check(
        ErrorCode.UNSUPPORTED_ENDPOINT_TYPE,
        'Topics',
        'Controllers do not describe topics; connect to a broker',
      );
    this.#view = { ...(await this.endpoints()), topics: [] };
    this.#brokers = this.#view.brokers;
    return this.#view;
  }

  /** Like `describe`, but cached until `forget` while the cached view has all `topics`. */
  async describeOnce(topics: readonly string[]): Promise<ClusterView> {
    const known = this.#view;
    if (known !== null && topics.every((name) => known.topics.some((topic) => topic.name === name)))
      return known;
    return this.describe(topics);
  }

  /** Prefers another broker from now on, since an isolated one has stale metadata. */
  rotate(): void {
    if (this.#current !== null) this.#leftMs.set(keyOf(this.#current.address), this.#clock.nowMs());
    this.#current = null;
  }

  forget(): void {
    this.#view = null;
  }

  /**
   * Returns a topic once the needed partitions have leaders, within the timeout.
   *
   * @param needed  All partitions by default. Those that the topic lacks are ignored.
   * @throws ResponseError
   */
  async topic(name: string, allowAutoTopicCreation = false, needed?: readonly number[]): Promise<Topic> {
    return this.retrying(
      async () => {
        const view = await this.describe([name], allowAutoTopicCreation);
        const topic = view.topics[0]!;
        check(topic.errorCode, `Topic ${name}`);
        for (const { index, leaderId } of topic.partitions)
          if (leaderId < 0 && (needed?.includes(index) ?? true))
            check(ErrorCode.LEADER_NOT_AVAILABLE, `Topic ${name}, partition ${index}`);
        return topic;
      },
      () => allowAutoTopicCreation,
    );
  }

  /** Retries an operation on a topic, each time with its current leaders. A leader may not know the topic yet. */
  async retryingOn<T>(
    name: string,
    operation: (topic: Topic) => Promise<T>,
    needed?: readonly number[],
  ): Promise<T> {
    let isKnown = false;
    return this.retrying(
      async () => {
        isKnown = false;
        const topic = await this.topic(name, false, needed);
        isKnown = true;
        return operation(topic);
      },
      () => isKnown,
    );
  }

  /** A connection to a broker of the last `describe`. */
  async broker(nodeId: number): Promise<ClientConnection> {
    const view = this.#view ?? (await this.describe([]));
    const broker =
      view.brokers.find(({ id }) => id === nodeId) ??
      (await this.describe([])).brokers.find(({ id }) => id === nodeId);
    if (broker === undefined)
      throw new BrokerConnectionError('UNREACHABLE', `Broker ${nodeId} is not in the cluster`);
    return this.#connect(broker);
  }

  /** A separate connection with its own timeout, which the caller closes. */
  open(address: Address, timeoutMs: number): Promise<ClientConnection> {
    return ClientConnection.open(address, { ...this.#options, timeoutMs });
  }

  /** A connection to the coordinator of a group. */
  async coordinator(groupId: string): Promise<ClientConnection> {
    return (await this.retrying(() => this.findCoordinator('group', groupId))).connection;
  }

  /** One attempt to reach the coordinator of a group or a transactional id. */
  async findCoordinator(
    type: 'group' | 'transaction',
    key: string,
  ): Promise<{ readonly nodeId: number; readonly connection: ClientConnection }> {
    const response = await (await this.any()).send(coordinatorExchange, {
      key,
      keyType: type === 'group' ? 0 : 1,
      coordinatorKeys: [key],
    });
    const found = response.coordinators[0] ?? response;
    check(found.errorCode, `${type === 'group' ? 'Group' : 'Transactional id'} ${key}`, found.errorMessage);
    return { nodeId: found.nodeId, connection: await this.#connect(found) };
  }

  /**
   * Retries `operation` within the timeout after retriable errors, and after the loss of a broker that has
   * responded before.
   *
   * @param retriesUnknownTopics  For topics that are being created, or that the last broker may not know yet;
   *   otherwise a missing topic is a permanent error.
   */
  async retrying<T>(
    operation: () => Promise<T>,
    retriesUnknownTopics: () => boolean = () => false,
    timeoutMs = this.#options.timeoutMs,
  ): Promise<T> {
    const clock = this.#clock;
    const deadlineMs = clock.nowMs() + timeoutMs;
    for (let pauseMs = RETRY_PAUSE_MS_MIN; ; pauseMs = Math.min(2 * pauseMs, RETRY_PAUSE_MS_MAX)) {
      try {
        return await operation();
      } catch (error) {
        if (error instanceof BrokerConnectionError || this.usesControllers) this.forget();
        const mayHelp =
          this.isReplaceable(error) ||
          (error instanceof ResponseError &&
            error.isRetriable &&
            (retriesUnknownTopics() || error.code !== 'UNKNOWN_TOPIC_OR_PARTITION'));
        if (!mayHelp) throw error;
        this.rotate();
        if (clock.nowMs() + pauseMs > deadlineMs) throw error;
        await new Promise<void>((resolve) => clock.after(pauseMs, resolve));
      }
    }
  }

  /**
   * Retries only for as long as an election may take. This suits reports, which must not hang during an outage. Once that
   * time was not enough, calls make a single attempt for a while, so that a report does not wait again for each topic.
   */
  async retryingBriefly<T>(operation: () => Promise<T>): Promise<T> {
    const startMs = this.#clock.nowMs();
    if (startMs < this.#outageMs + BRIEF_RETRY_INTERVAL_MS) return this.retrying(operation, undefined, 0);
    const timeoutMs = Math.min(BRIEF_RETRY_MS, this.#options.timeoutMs);
    try {
      return await this.retrying(operation, undefined, timeoutMs);
    } catch (error) {
      const nowMs = this.#clock.nowMs();
      if (nowMs + RETRY_PAUSE_MS_MAX > startMs + timeoutMs) this.#outageMs = nowMs;
      throw error;
    }
  }

  /** Whether a broker was lost that may come back, or whose work others may take over. */
  isReplaceable(error: unknown): boolean {
    const isLost = error instanceof BrokerConnectionError && error.code !== 'UNSUPPORTED';
    return isLost && this.#isFound && !this.#isDestroyed;
  }

  async close(): Promise<void> {
    for (const opening of this.#connections.values()) {
      opening.then(
        (connection) => connection.close(),
        () => {},
      );
    }
    this.#connections.clear();
    this.#current = null;
  }

  /** Unlike `close`, also ends the operations in progress: they can no longer reconnect. */
  destroy(): void {
    this.#isDestroyed = true;
    for (const attempt of this.#attempts) attempt.abort();
    void this.close();
  }

  async #connect(address: Address): Promise<ClientConnection> {
    const { host, port } = this.#redirects.get(keyOf(address)) ?? address;
    const key = keyOf({ host, port });
    for (let known = this.#connections.get(key); known !== undefined; known = this.#connections.get(key)) {
      const connection = await known;
      if (connection.isOpen) return connection;
      // The first caller that sees it broken removes it and opens the next one; the others share that.
      if (this.#connections.get(key) === known) this.#connections.delete(key);
    }
    if (this.#isDestroyed) throw new BrokerConnectionError('CLOSED', 'The client is closed');
    const attempt = new AbortController();
    this.#attempts.add(attempt);
    const opening = ClientConnection.open({ host, port }, this.#options, attempt.signal).finally(() =>
      this.#attempts.delete(attempt),
    );
    this.#connections.set(key, opening);
    try {
      const connection = await opening;
      this.#isFound = true;
      return connection;
    } catch (error) {
      this.#connections.delete(key);
      throw error;
    }
  }
}

/** A UUID in the 22 characters that Kafka's tools print. */
export function uuidText(uuid: string): string {
  return Buffer.from(uuid.replaceAll('-', ''), 'hex').toString('base64url');
}

/** The inverse of `uuidText`. */
export const uuidOf = (text: string): string =>
  Buffer.from(text, 'base64url')
    .toString('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');

export function pause(durationMs: number): Promise<void> {
  return new Promise((over) => setTimeout(over, durationMs));
}

/** Parses `host:port,host:port`; the default port is 9092. null: malformed. */
export function parseBootstrap(text: string): readonly Address[] | null {
  const addresses: Address[] = [];
  for (const part of text.split(',')) {
    if (part.trim() === '') continue;
    const address = parseKafkaAddress(part, 9092);
    if (address === null || address.port === 0) return null;
    addresses.push(address);
  }
  return addresses.length === 0 ? null : addresses;
}
