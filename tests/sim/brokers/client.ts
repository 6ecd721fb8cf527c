/**
 * The base of all simulated clients: connections to brokers, versions of requests,
 * the view of topics and leaders.
 */
import {
  apiByKey,
  ErrorCode,
  errorName,
  errorOf,
  type Fields,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  type InputOf,
  type Message,
  MetadataRequest,
  MetadataResponse,
  type ValueOf,
  zeroUuid,
} from '../../../protocol';
import { DEFAULT_START_UNIX_MS } from '../host';
import type { SeededRandom } from '../random';
import { check, Violation } from '../violation';
import { type Exchange, LostError, SimulatedConnection } from './connection';
import { brokerIdsOf } from './plan';
import type { Scene } from './scene';

export interface TopicView {
  readonly topicId: string;
  /** Node ids by partition; -1 without a leader. */
  readonly leaders: readonly number[];
  /** Node ids by partition. */
  readonly replicas: readonly (readonly number[])[];
}

export interface Asking {
  /** The oldest version that has the needed fields. */
  readonly versionMin?: number;
  /** The newest version with the same meaning. */
  readonly versionMax?: number;
  /** Time for which the broker may delay the answer on purpose. */
  readonly waitMs?: number;
}

const GROUP = 0;
const CONNECT_MS_MAX = 1_000;
const RETRY_PAUSE_MS = 50;

export class SimulatedClient {
  readonly random: SeededRandom;
  readonly #connections = new Map<number, Promise<SimulatedConnection>>();
  readonly #versions = new Map<string, number>();
  readonly #from: string;

  constructor(
    readonly scene: Scene,
    readonly name: string,
    address?: string,
  ) {
    // Records and commits are named after their clients, and those of each cluster are new.
    if (scene.migrations > 0) this.name = `${name}~${scene.migrations}`;
    this.random = scene.world.random.split();
    this.#from = address ?? `192.0.2.${this.random.between(1, 250)}`;
  }

  /** The time on a wall clock that has never jumped. */
  get trueTimeMs(): number {
    return DEFAULT_START_UNIX_MS + Math.floor(this.scene.world.scheduler.nowMs);
  }

  get isOver(): boolean {
    return this.scene.phase === 'over';
  }

  /**
   * Sends a request in the version that this client speaks.
   *
   * @throws LostError  The outcome is unknown.
   */
  async request<Request extends Fields, Response extends Fields>(
    nodeId: number,
    exchange: Exchange<Request, Response>,
    body: InputOf<Message<Request>>,
    requesting: Asking = {},
  ): Promise<ValueOf<Message<Response>>> {
    return this.sendOn(await this.connect(nodeId), exchange, body, requesting);
  }

  /**
   * For requests that must arrive in order, or not at all after a lost one: all go through one connection.
   */
  sendOn<Request extends Fields, Response extends Fields>(
    connection: SimulatedConnection,
    exchange: Exchange<Request, Response>,
    body: InputOf<Message<Request>>,
    { versionMin, versionMax, waitMs = 0 }: Asking = {},
  ): Promise<ValueOf<Message<Response>>> {
    this.scene.operations++;
    const version = this.versionOf(exchange.request, versionMin, versionMax);
    if (this.scene.holdRequest !== null) connection.maybeHold(exchange.request.name, this.scene.holdRequest);
    if (this.scene.has('longTimeouts')) this.scene.coverage.acted('longTimeouts', null);
    return connection.request(exchange, version, body, this.scene.plan.answerMs + waitMs);
  }

  /** @throws LostError */
  async connect(nodeId: number): Promise<SimulatedConnection> {
    const known = this.#connections.get(nodeId);
    if (known !== undefined) {
      const connection = await known;
      if (connection.isOpen) return connection;
      if (this.#connections.get(nodeId) !== known) return this.connect(nodeId);
    }
    const { address, port } = this.scene.plan.nodes.find((node) => node.nodeId === nodeId)!;
    const at = { address, port, from: this.#from };
    const opening = SimulatedConnection.open(this.scene.world, this.name, at, CONNECT_MS_MAX);
    this.#connections.set(nodeId, opening);
    opening.catch(() => {
      if (this.#connections.get(nodeId) === opening) this.#connections.delete(nodeId);
    });
    return opening;
  }

  /** Each client draws its own version of each API. */
  versionOf(message: Message<Fields>, versionMin = 0, versionMax = Number.POSITIVE_INFINITY): number {
    const key = `${message.apiKey}/${versionMin}/${versionMax}`;
    const known = this.#versions.get(key);
    if (known !== undefined) return known;
    const [first, last] = apiByKey(message.apiKey!)!.current;
    const version = this.random.between(Math.max(first, versionMin), Math.min(last, versionMax));
    this.#versions.set(key, version);
    return version;
  }

  anyNode(): number {
    return this.random.pick(brokerIdsOf(this.scene.plan));
  }

  /**
   * Retries after a lost answer and after errors that Kafka calls retriable, until it
   * succeeds or the run is over (null).
   */
  async insist<T>(attempt: () => Promise<T>): Promise<T | null> {
    while (!this.isOver) {
      try {
        return await attempt();
      } catch (error) {
        if (!isRetriable(error)) throw error;
      }
      this.onRetry();
      await this.scene.rest(RETRY_PAUSE_MS);
    }
    return null;
  }

  protected onRetry(): void {}

  /** Makes one attempt, and ignores the errors after which `insist` would retry. */
  async once(attempt: () => Promise<void>): Promise<void> {
    try {
      await attempt();
    } catch (error) {
      if (!isRetriable(error)) throw error;
    }
  }

  /** A broker's view of a topic; null when the broker does not know it. @throws LostError, ResponseError */
  async view(topicName: string, nodeId = this.anyNode()): Promise<TopicView | null> {
    const topics = [{ name: topicName, topicId: zeroUuid }];
    const exchange = { request: MetadataRequest, response: MetadataResponse };
    const body = { topics, allowAutoTopicCreation: false };
    const response = await this.request(nodeId, exchange, body, { versionMin: 10 });
    const topic = response.topics[0]!;
    if (topic.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return null;
    accept(topic.errorCode, `Metadata of ${topicName}`);
    const leaders: number[] = [];
    const replicas: (readonly number[])[] = [];
    for (const { partitionIndex, leaderId, replicaNodes } of topic.partitions) {
      check(
        leaderId < 0 || response.brokers.some((broker) => broker.nodeId === leaderId),
        () => `Metadata of node ${nodeId} names the leader ${leaderId}, but does not list that broker`,
      );
      leaders[partitionIndex] = leaderId;
      replicas[partitionIndex] = replicaNodes;
    }
    return { topicId: topic.topicId, leaders, replicas };
  }

  /** A broker's view of a permanent topic. @throws LostError, ResponseError */
  async steadyView(topicName: string): Promise<TopicView> {
    const view = await this.view(topicName);
    // A broker that was down may not have learned of the topic yet.
    if (view === null) throw new LostError(`${topicName} is not known there`);
    return view;
  }

  /** The coordinator of a group or of a transactional id. @throws LostError, ResponseError */
  async coordinatorOf(key: string, keyType: 0 | 1 = GROUP): Promise<number> {
    const exchange = { request: FindCoordinatorRequest, response: FindCoordinatorResponse };
    const body = { key, keyType, coordinatorKeys: [key] };
    const response = await this.request(this.anyNode(), exchange, body, { versionMin: keyType });
    const { errorCode, nodeId } = response.coordinators[0] ?? response;
    accept(errorCode, `FindCoordinator of ${key}`);
    check(
      this.scene.plan.nodes.some((node) => node.nodeId === nodeId),
      () => `${key} is coordinated by node ${nodeId}, which does not exist`,
    );
    return nodeId;
  }

  note(line: () => string): void {
    this.scene.note(() => `${this.name}  ${line()}`);
  }

  close(): void {
    for (const opening of this.#connections.values()) {
      opening.then(
        (connection) => connection.close(),
        () => {},
      );
    }
    this.#connections.clear();
  }
}

/** A broker answered with an error. */
export class ResponseError extends Error {
  override readonly name = 'RefusedError';

  constructor(
    readonly errorCode: number,
    what: string,
  ) {
    super(`${what}: ${errorName(errorCode)}`);
  }

  get mayHelpLater(): boolean {
    return errorOf(this.errorCode)?.retriable === true || this.errorCode === ErrorCode.KAFKA_STORAGE_ERROR;
  }
}

const isRetriable = (error: unknown): boolean =>
  error instanceof LostError || (error instanceof ResponseError && error.mayHelpLater);

/**
 * @throws ResponseError for a code that clients expect while there are faults; any other one is a violation.
 */
export function accept(errorCode: number, what: string): void {
  if (errorCode === ErrorCode.NONE) return;
  const refusal = new ResponseError(errorCode, what);
  if (!refusal.mayHelpLater) throw new Violation(refusal.message);
  throw refusal;
}
