/**
 * A client that finds leaders as Kafka's clients do. It starts at one broker and knows only the brokers that Metadata
 * lists. It keeps requesting Metadata from the same broker until the connection fails or that broker is no longer listed.
 */
import {
  CreateTopicsRequest,
  CreateTopicsResponse,
  ErrorCode,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  MetadataRequest,
  MetadataResponse,
  OffsetCommitRequest,
  OffsetCommitResponse,
  zeroUuid,
} from '../../../protocol';
import { accept, ResponseError } from '../brokers/client';
import { LostError } from '../brokers/connection';
import { NO_PRODUCER } from '../brokers/direct-writer';
import { LOST, Producer, type Target, TOPIC_ID_VERSION } from '../brokers/producer';
import type { Scene } from '../brokers/scene';
import { inTime, PROGRESS_MS_MAX } from '../brokers/within';

/** The default of `request.timeout.ms`, so a request that a broker leaves unanswered fails the run. */
const REQUEST_TIMEOUT_MS = 30_000;
const RETRY_MS = 250;

export class Probe extends Producer {
  #nodeId: number;
  #knownIds: readonly number[] = [];
  readonly #readyIds: () => readonly number[];
  readonly #limitMs: number;

  /** @param readyIds  The brokers behind the bootstrap address, as behind a Kubernetes Service. */
  constructor(
    scene: Scene,
    name: string,
    nodeId: number,
    readyIds: () => readonly number[],
    limitMs = PROGRESS_MS_MAX,
  ) {
    super(scene, name);
    this.#nodeId = nodeId;
    this.#readyIds = readyIds;
    this.#limitMs = limitMs;
  }

  write(target: Target, sizeBytes = 0): Promise<void> {
    return this.#inTime(`write to ${target.ledger.name}`, async () => {
      const nodeId = this.#nodeId;
      const { brokers, topics } = await this.#metadata(target.topicName);
      const partition = topics[0]?.partitions.find(({ partitionIndex }) => partitionIndex === target.index);
      const leaderId = partition?.leaderId ?? -1;
      const listed = brokers.map((broker) => broker.nodeId);
      if (!listed.includes(leaderId))
        throw new LostError(`node ${nodeId} names leader ${leaderId} and brokers [${listed}]`);
      const batch = this.batch(target, NO_PRODUCER, 0, sizeBytes);
      const sending = { versionMin: TOPIC_ID_VERSION, timeoutMs: REQUEST_TIMEOUT_MS };
      const outcome = await this.send(await this.connect(leaderId), target, batch.bytes, -1, sending);
      if (outcome === LOST) throw new LostError(`node ${leaderId} closed the connection`);
      accept(outcome.errorCode, `Produce to node ${leaderId}, which node ${nodeId} names`);
      this.told(target, batch, outcome);
    });
  }

  createTopic(name: string): Promise<void> {
    let isRetry = false;
    return this.#inTime(`create ${name}`, async () => {
      const { brokers, controllerId } = await this.#metadata();
      if (!brokers.some(({ nodeId }) => nodeId === controllerId))
        throw new LostError(`controller ${controllerId} is not listed`);
      const mayExist = isRetry;
      isRetry = true;
      const topic = { name, numPartitions: 1, replicationFactor: 3, assignments: [], configs: [] };
      const { topics } = await this.request(
        controllerId,
        { request: CreateTopicsRequest, response: CreateTopicsResponse },
        { topics: [topic], timeoutMs: REQUEST_TIMEOUT_MS },
        { waitMs: REQUEST_TIMEOUT_MS },
      );
      const { errorCode } = topics[0]!;
      if (!mayExist || errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS)
        accept(errorCode, `CreateTopics on node ${controllerId}`);
    });
  }

  /** Commits an offset for a group without members. */
  commit(groupId: string, { index, topicId, topicName }: Target): Promise<void> {
    return this.#inTime(`commit for ${groupId}`, async () => {
      const requesting = { waitMs: REQUEST_TIMEOUT_MS };
      const nodeId = this.#nodeId;
      const response = await this.request(
        nodeId,
        { request: FindCoordinatorRequest, response: FindCoordinatorResponse },
        { key: groupId, coordinatorKeys: [groupId] },
        requesting,
      ).catch((error) => {
        this.#leave(nodeId);
        throw error;
      });
      const coordinator = response.coordinators[0] ?? response;
      accept(coordinator.errorCode, `FindCoordinator on node ${nodeId}`);
      const partitions = [{ partitionIndex: index, committedOffset: 1, committedMetadata: '' }];
      const { topics } = await this.request(
        coordinator.nodeId,
        { request: OffsetCommitRequest, response: OffsetCommitResponse },
        { groupId, memberId: '', topics: [{ name: topicName, topicId, partitions }] },
        requesting,
      );
      accept(topics[0]!.partitions[0]!.errorCode, `OffsetCommit on node ${coordinator.nodeId}`);
    });
  }

  async #metadata(...topicNames: string[]) {
    const nodeId = this.#nodeId;
    let isListed = false;
    try {
      const response = await this.request(
        nodeId,
        { request: MetadataRequest, response: MetadataResponse },
        { topics: topicNames.map((name) => ({ name, topicId: zeroUuid })), allowAutoTopicCreation: false },
        { versionMin: 10, waitMs: REQUEST_TIMEOUT_MS },
      );
      const listed = response.brokers.map((broker) => broker.nodeId);
      if (listed.length > 0) this.#knownIds = listed;
      isListed = listed.includes(nodeId);
      return response;
    } finally {
      if (!isListed) this.#leave(nodeId);
    }
  }

  #leave(nodeId: number): void {
    if (this.#nodeId !== nodeId) return;
    const others = this.#knownIds.filter((id) => id !== nodeId);
    this.#nodeId = this.random.pick(others.length > 0 ? others : this.#readyIds()) ?? nodeId;
  }

  async #inTime(what: string, attempt: () => Promise<void>): Promise<void> {
    const { scheduler } = this.scene.world;
    let last = 'none';
    let isDone = false;
    const retry = async (): Promise<void> => {
      while (!isDone) {
        try {
          await attempt();
          isDone = true;
        } catch (error) {
          if (!(error instanceof LostError || error instanceof ResponseError)) throw error;
          if (!last.startsWith(error.message)) this.note(() => `cannot ${what} yet: ${error.message}`);
          last = `${error.message}, at ${Math.round(scheduler.nowMs)} ms`;
          await this.scene.pause(RETRY_MS);
        }
      }
    };
    await inTime(
      this.scene,
      retry(),
      `${this.name} cannot ${what}`,
      () => `last error: ${last}`,
      this.#limitMs,
    );
  }
}
