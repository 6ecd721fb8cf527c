/**
 * Instances of an application of Kafka Streams whose tasks the broker assigns (KIP-1071). They process nothing: what
 * counts is that no task ever has two of them.
 */
import {
  ErrorCode,
  type InputOf,
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from '../../../protocol';
import { check } from '../violation';
import { accept, ResponseError, SimulatedClient } from './client';
import { LostError } from './connection';
import type { Scene } from './scene';
import type { Tenures } from './tenures';

const REBALANCE_TIMEOUT_MS = 3_000;
const LEAVES = -1;
const SUBTOPOLOGY = '0';
const exchange = { request: StreamsGroupHeartbeatRequest, response: StreamsGroupHeartbeatResponse };

export class StreamsMember extends SimulatedClient {
  #memberId = '';
  #epoch = 0;
  /** When the last heartbeat was sent that was answered. */
  #heardMs = 0;
  /** The same for the last one after which there was nothing to give up. */
  #settledMs = 0;
  /** The active tasks that it was told to have, by partition; the rest is given up after a while. */
  #wanted: ReadonlySet<number> | null = null;
  /** The next heartbeat says everything. */
  #isFull = true;

  constructor(
    scene: Scene,
    name: string,
    readonly groupId: string,
    readonly tenures: Tenures<number>,
  ) {
    super(scene, name);
  }

  get mayBeOut(): boolean {
    const { nowMs } = this.scene.world.scheduler;
    return (
      nowMs - this.#heardMs >= this.scene.plan.sessionMs || nowMs - this.#settledMs >= REBALANCE_TIMEOUT_MS
    );
  }

  async play(): Promise<void> {
    while (this.scene.phase === 'storm') {
      await this.insist(() => this.#beat());
      if (this.random.chance(0.05)) await this.#leave();
      await this.scene.rest(this.scene.plan.restMs);
    }
    await this.#leave();
  }

  async #beat(): Promise<void> {
    const { groupId, scene } = this;
    if (this.#epoch === 0) {
      this.#isFull = true;
      this.#memberId ||= `${this.name}.${this.random.below(1e9)}`;
    }
    // After a long silence, others may have what it was told to have: the answer says so.
    if (this.#wanted !== null && !this.mayBeOut && this.random.chance(0.5)) this.#own(this.#wanted);
    const node = await this.coordinatorOf(groupId);
    const isFull = this.#isFull;
    // If the answer is lost, the next heartbeat says everything, and learns what was in it.
    this.#isFull = true;
    const sentMs = scene.world.scheduler.nowMs;
    const response = await this.request(node, exchange, {
      groupId,
      memberId: this.#memberId,
      memberEpoch: this.#epoch,
      endpointInformationEpoch: -1,
      ...(isFull ? this.#everything() : {}),
    });
    const { activeTasks, errorCode, memberEpoch } = response;
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.FENCED_MEMBER_EPOCH) {
      check(
        errorCode !== ErrorCode.UNKNOWN_MEMBER_ID || this.mayBeOut,
        () => `${groupId}: ${this.name} was expelled, though it was heard at ${this.#heardMs}`,
      );
      this.#forget();
      return;
    }
    accept(errorCode, `StreamsGroupHeartbeat of ${groupId}: ${response.errorMessage}`);
    this.#heardMs = sentMs;
    this.#epoch = memberEpoch;
    this.#isFull = false;
    if (activeTasks !== null) this.#wanted = new Set(activeTasks.flatMap(({ partitions }) => partitions));
    if (this.tenures.sharesOf(this).every((task) => this.#wanted?.has(task) ?? true))
      this.#settledMs = sentMs;
  }

  #everything(): Partial<InputOf<typeof StreamsGroupHeartbeatRequest>> {
    const partitions = this.tenures.sharesOf(this);
    return {
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      activeTasks: partitions.length === 0 ? [] : [{ subtopologyId: SUBTOPOLOGY, partitions }],
      standbyTasks: [],
      warmupTasks: [],
      ...(this.#epoch === 0 ? { processId: this.name, clientTags: [], topology: this.#topology() } : {}),
    };
  }

  #topology(): InputOf<typeof StreamsGroupHeartbeatRequest>['topology'] {
    const [source] = this.scene.plan.topics;
    const store = {
      name: `${this.groupId}-store-changelog`,
      partitions: 0,
      replicationFactor: source!.replicas,
      topicConfigs: [{ key: 'cleanup.policy', value: 'compact' }],
    };
    const part = {
      subtopologyId: SUBTOPOLOGY,
      sourceTopics: [source!.name],
      sourceTopicRegex: [],
      stateChangelogTopics: [store],
      repartitionSinkTopics: [],
      repartitionSourceTopics: [],
      copartitionGroups: [],
    };
    return { epoch: 0, subtopologies: [part] };
  }

  /** The next heartbeat reports it. */
  #own(tasks: ReadonlySet<number>): void {
    this.note(() => `has tasks ${[...tasks].join(', ') || 'none'} in epoch ${this.#epoch}`);
    const keyOf = (task: number): string => `task ${task} of ${this.groupId}`;
    const keys = new Set([...tasks].map(keyOf));
    this.tenures.release(this, (key) => keys.has(key));
    for (const task of tasks) {
      this.tenures.take(keyOf(task), { owner: this, share: task });
      this.scene.coverage.acted('streamsGroups', `${this.scene.plan.topics[0]!.name}-${task}`);
    }
    this.#wanted = null;
    this.#isFull = true;
  }

  #forget(): void {
    this.tenures.release(this);
    this.#wanted = null;
    this.#epoch = 0;
  }

  async #leave(): Promise<void> {
    const { groupId } = this;
    const memberId = this.#memberId;
    const isMember = this.#epoch > 0;
    this.#forget();
    this.#memberId = '';
    if (!isMember) return;
    try {
      const node = await this.coordinatorOf(groupId);
      const body = { groupId, memberId, memberEpoch: LEAVES, endpointInformationEpoch: -1 };
      await this.request(node, exchange, body);
    } catch (error) {
      if (!(error instanceof LostError || error instanceof ResponseError)) throw error;
    }
  }
}
