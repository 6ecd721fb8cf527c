/**
 * Creates, enlarges, alters, reassigns and deletes one topic, and asks for its preferred leaders. It does not wait for one
 * change before the next, because a response takes as long as the slowest broker. Two of them may share a topic.
 */
import {
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponse,
  CreatePartitionsRequest,
  CreatePartitionsResponse,
  CreateTopicsRequest,
  CreateTopicsResponse,
  DeleteTopicsRequest,
  DeleteTopicsResponse,
  ElectLeadersRequest,
  ElectLeadersResponse,
  ErrorCode,
  errorName,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
} from '../../../protocol';
import { ResourceType } from '../../../src/config/config-entry';
import { accept, SimulatedClient, type TopicView } from './client';
import { brokerIdsOf, type ChangingTopic, LONG_TIMEOUT_MS } from './plan';
import type { Scene } from './scene';
import { TAG_KEY } from './topic-ledger';

const SET = 0;
const PREFERRED = 0;
const CREATED_ID_VERSION = 7;
const DELETE_BY_ID_VERSION = 6;
const PARTITIONS_MAX = 3;
const PENDING_MAX = 8;
const TAG_MIN = 2_000_000;

export async function playTopicChanges(scene: Scene, name: string, topic: ChangingTopic): Promise<void> {
  const { random } = scene.world;
  const pending = new Set<Promise<unknown>>();
  const restMs = random.pick([40, 120]);
  // The topic appears at any time of the storm.
  await scene.until(
    () => scene.phase !== 'storm',
    random.below(topic.isDeleted ? 1 : scene.plan.stormMs / 2),
  );
  while (scene.phase === 'storm') {
    if (pending.size < PENDING_MAX) {
      // On a shared connection, each request would wait for the response before it.
      const change = new TopicChange(scene, name, topic);
      const ended: Promise<unknown> = change
        .once(() => change.play())
        .then(() => {
          change.close();
          pending.delete(ended);
        });
      pending.add(ended);
    }
    // Changes come in clusters, so that one meets another that is under way.
    await scene.rest(random.chance(0.4) ? 1 : restMs);
  }
  await Promise.all(pending);
}

class TopicChange extends SimulatedClient {
  readonly #topicName: string;
  readonly #isDeleted: boolean;
  readonly #timeoutMs = this.random.pick([20, 500, LONG_TIMEOUT_MS]);
  readonly #waiting = { waitMs: this.#timeoutMs };
  readonly #ledger = this.scene.topics;

  constructor(scene: Scene, name: string, topic: ChangingTopic) {
    super(scene, name);
    this.#topicName = topic.name;
    this.#isDeleted = topic.isDeleted;
  }

  async play(): Promise<void> {
    const view = await this.view(this.#topicName);
    if (view === null) return this.#create();
    this.#ledger.exists(view.topicId, this.#topicName, view.leaders.length);
    const changes = [this.#enlarge, this.#alter, this.#alter, this.#reassign, this.#elect, this.#elect];
    await this.random.pick(this.#isDeleted ? [...changes, this.#delete] : changes).call(this, view);
  }

  async #create(): Promise<void> {
    const name = this.#topicName;
    const numPartitions = this.random.between(1, 2);
    const settings = { 'segment.ms': '40', 'delete.retention.ms': '86400000', ...this.#drawCleanup() };
    const { configs, settle } = this.#beginChange(settings);
    const replicationFactor = Math.min(3, brokerIdsOf(this.scene.plan).length);
    const topic = { name, numPartitions, replicationFactor, assignments: [], configs };
    const { topics } = await this.request(
      this.anyNode(),
      { request: CreateTopicsRequest, response: CreateTopicsResponse },
      { topics: [topic], timeoutMs: this.#timeoutMs },
      { ...this.#waiting, versionMin: CREATED_ID_VERSION },
    );
    const { errorCode, topicId } = topics[0]!;
    const rejections = [ErrorCode.TOPIC_ALREADY_EXISTS, ErrorCode.INVALID_REPLICATION_FACTOR];
    if (settle(this.#isDone('creates', errorCode, rejections)))
      this.#ledger.exists(topicId, name, numPartitions);
  }

  async #enlarge({ leaders, topicId }: TopicView): Promise<void> {
    const [name, count] = [this.#topicName, leaders.length + 1];
    if (count > PARTITIONS_MAX) return;
    const { results } = await this.request(
      this.anyNode(),
      { request: CreatePartitionsRequest, response: CreatePartitionsResponse },
      { topics: [{ name, count, assignments: null }], timeoutMs: this.#timeoutMs, validateOnly: false },
      this.#waiting,
    );
    const rejections = [
      ErrorCode.INVALID_PARTITIONS,
      ErrorCode.INVALID_REPLICATION_FACTOR,
      ErrorCode.REASSIGNMENT_IN_PROGRESS,
    ];
    // After a deletion, the name may have meant the next topic.
    if (this.#isDone('enlarges', results[0]!.errorCode, rejections) && !this.#ledger.mayBeDeleted(topicId))
      this.#ledger.exists(topicId, name, count);
  }

  async #alter(): Promise<void> {
    const { configs, settle } = this.#beginChange(this.#drawCleanup());
    const resource = {
      resourceType: ResourceType.topic,
      resourceName: this.#topicName,
      configs: configs.map((config) => ({ ...config, configOperation: SET })),
    };
    const { responses } = await this.request(
      this.anyNode(),
      { request: IncrementalAlterConfigsRequest, response: IncrementalAlterConfigsResponse },
      { resources: [resource], validateOnly: false },
      this.#waiting,
    );
    settle(this.#isDone('alters', responses[0]!.errorCode, [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]));
  }

  /** Only the order of the replicas changes, and with it the preferred leader. */
  async #reassign(view: TopicView): Promise<void> {
    const partitions = view.replicas.map((replicas, partitionIndex) => ({
      partitionIndex,
      replicas: this.random.sample(replicas),
    }));
    const { errorCode } = await this.request(
      this.anyNode(),
      { request: AlterPartitionReassignmentsRequest, response: AlterPartitionReassignmentsResponse },
      { timeoutMs: this.#timeoutMs, topics: [{ name: this.#topicName, partitions }] },
      this.#waiting,
    );
    this.#isDone('reassigns', errorCode, []);
  }

  async #elect({ leaders }: TopicView): Promise<void> {
    const topicPartitions = [{ topic: this.#topicName, partitions: [...leaders.keys()] }];
    const nodeId = this.anyNode();
    this.note(() => `requests the preferred leaders of ${this.#topicName} from node ${nodeId}`);
    const { replicaElectionResults } = await this.request(
      nodeId,
      { request: ElectLeadersRequest, response: ElectLeadersResponse },
      { electionType: PREFERRED, topicPartitions, timeoutMs: LONG_TIMEOUT_MS },
      { waitMs: LONG_TIMEOUT_MS },
    );
    const codes = replicaElectionResults[0]!.partitionResult.map(({ errorCode }) => errorName(errorCode));
    this.note(() => `elects in ${this.#topicName}: ${codes}`);
  }

  async #delete({ topicId }: TopicView): Promise<void> {
    this.#ledger.willDelete(topicId);
    const { responses } = await this.request(
      this.anyNode(),
      { request: DeleteTopicsRequest, response: DeleteTopicsResponse },
      { topics: [{ name: null, topicId }], topicNames: [], timeoutMs: this.#timeoutMs },
      { ...this.#waiting, versionMin: DELETE_BY_ID_VERSION },
    );
    if (this.#isDone('deletes', responses[0]!.errorCode, [ErrorCode.UNKNOWN_TOPIC_ID]))
      this.#ledger.deleted(topicId, this.#topicName);
  }

  #drawCleanup(): Record<string, string> {
    const { random, scene } = this;
    return {
      'retention.ms': random.pick(['-1', '-1', '30']),
      // Only then do all records have keys.
      ...(scene.has('policyChanges') && { 'cleanup.policy': random.pick(['delete', 'compact,delete']) }),
    };
  }

  #beginChange(settings: Readonly<Record<string, string>>) {
    const { scene } = this;
    const tag = TAG_MIN + scene.count('changes of settings');
    scene.ledger.configured(this.#topicName, settings);
    const change = this.#ledger.tags.begin(this.#topicName, tag, String(tag), scene.nowMs);
    this.note(() => `requests ${JSON.stringify(settings)} for ${this.#topicName} as ${tag}`);
    return {
      configs: Object.entries({ ...settings, [TAG_KEY]: String(tag) }).map(([name, value]) => ({
        name,
        value,
      })),
      settle(isDone: boolean): boolean {
        if (isDone) change.endedMs = scene.nowMs;
        return isDone;
      },
    };
  }

  /** False: the change was rejected with one of the expected codes. @throws ResponseError */
  #isDone(what: string, errorCode: number, rejections: readonly number[]): boolean {
    const { coverage } = this.scene;
    this.note(() => `${what} ${this.#topicName}: ${errorName(errorCode)}`);
    if (rejections.includes(errorCode)) return false;
    accept(errorCode, `${this.name} ${what} ${this.#topicName}`);
    this.#ledger.changeCount++;
    coverage.acted(this.#isDeleted ? 'recreatedTopics' : 'topicChanges', null);
    if (this.scene.has('rivalAdministrators')) coverage.acted('rivalAdministrators', null);
    return true;
  }
}
