/**
 * Creates and deletes topics, deletes records, changes settings. Each short-lived
 * topic has its own administrator.
 */
import {
  CreateTopicsRequest,
  CreateTopicsResponse,
  DeleteRecordsRequest,
  DeleteRecordsResponse,
  DeleteTopicsRequest,
  DeleteTopicsResponse,
  ErrorCode,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
} from '../../../protocol';
import { check } from '../violation';
import { accept, SimulatedClient } from './client';
import { LostError } from './connection';
import { brokerIdsOf, type TopicPlan } from './plan';

type Settings = Readonly<Record<string, string>>;

const TIMEOUT_MS = 2_000;
const TOPIC = 2;
const BROKER = 4;
const SET = 0;

export class Administrator extends SimulatedClient {
  #stormCount = 0;

  /** Creates a topic, or finds that an earlier attempt did. @throws errors that `insist` retries */
  async create({ name, partitions, replicas, nodeIds, configs }: TopicPlan, mayExist = false): Promise<void> {
    this.scene.ledger.configured(name, configs);
    let isUnsure = mayExist;
    await this.insist(async () => {
      const exchange = { request: CreateTopicsRequest, response: CreateTopicsResponse };
      const topic = {
        name,
        numPartitions: nodeIds === undefined ? partitions : -1,
        replicationFactor: nodeIds === undefined ? replicas : -1,
        assignments:
          nodeIds === undefined
            ? []
            : Array.from({ length: partitions }, (_, partitionIndex) => ({
                partitionIndex,
                brokerIds: nodeIds,
              })),
        configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
      };
      const wasUnsure = isUnsure;
      isUnsure = true;
      const body = { topics: [topic], timeoutMs: TIMEOUT_MS };
      const { topics } = await this.request(this.anyNode(), exchange, body, { waitMs: TIMEOUT_MS });
      const { errorCode } = topics[0]!;
      if (errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) {
        check(wasUnsure, () => `topics: ${name} exists, and nobody created it`);
        return;
      }
      accept(errorCode, `CreateTopics ${name}`);
    });
    this.note(() => `created ${name}`);
  }

  async delete(name: string): Promise<void> {
    let isUnsure = false;
    await this.insist(async () => {
      const exchange = { request: DeleteTopicsRequest, response: DeleteTopicsResponse };
      const wasUnsure = isUnsure;
      isUnsure = true;
      const body = { topics: [{ name, topicId: zero }], topicNames: [name], timeoutMs: TIMEOUT_MS };
      const { responses } = await this.request(this.anyNode(), exchange, body, { waitMs: TIMEOUT_MS });
      const { errorCode } = responses[0]!;
      if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
        check(wasUnsure, () => `topics: ${name} is gone, and nobody deleted it`);
        return;
      }
      accept(errorCode, `DeleteTopics ${name}`);
    });
    this.note(() => `deleted ${name}`);
  }

  /** Creates and deletes a topic; every later question must agree with the answers. */
  async playTopic(name: string): Promise<void> {
    const { plan } = this.scene;
    const replicas = Math.min(3, brokerIdsOf(plan).length);
    // A broker without contact to the others answers from old metadata.
    const isCalm = plan.features === undefined && Object.values(plan.faultEveryMs).every((ms) => ms === 0);
    const knowsAll = plan.nodes.length === 1 || isCalm;
    // An earlier storm, or a backup of that time, may have left the topic.
    for (let mayExist = this.#stormCount++ > 0; this.scene.phase === 'storm'; mayExist = false) {
      await this.create({ name, replicas, partitions: this.random.between(1, 2), configs: {} }, mayExist);
      const found = await this.insist(async () => ({ view: await this.view(name) }));
      check(!knowsAll || found?.view !== null, () => `topics: ${name} was created and is not there`);
      await this.scene.rest(400);
      if (this.scene.phase !== 'storm') return;
      await this.delete(name);
      const after = await this.insist(async () => ({ view: await this.view(name) }));
      check(!knowsAll || (after?.view ?? null) === null, () => `topics: ${name} was deleted and is there`);
      await this.scene.rest(50);
    }
  }

  /**
   * Asks once to create or delete a topic, and never hears what came of it. A client that asks again until it
   * succeeds would hide what brokers remember wrongly of such a request.
   */
  async playHastily(name: string): Promise<void> {
    const replicationFactor = Math.min(3, brokerIdsOf(this.scene.plan).length);
    const topic = { name, numPartitions: 1, replicationFactor, assignments: [], configs: [] };
    const creation = { request: CreateTopicsRequest, response: CreateTopicsResponse };
    const deletion = { request: DeleteTopicsRequest, response: DeleteTopicsResponse };
    const doomed = { topics: [{ name, topicId: zero }], topicNames: [name] };
    while (this.scene.phase === 'storm') {
      await this.scene.rest(60);
      const timeoutMs = this.random.between(1, 200);
      const node = this.anyNode();
      const requested = this.random.chance(0.6)
        ? this.request(node, creation, { topics: [topic], timeoutMs })
        : this.request(node, deletion, { ...doomed, timeoutMs });
      requested.catch((error: unknown) => {
        if (!(error instanceof LostError)) throw error;
      });
      await this.scene.rest(20);
      this.close();
    }
  }

  /** Deletes records of permanent topics, and changes settings that take effect at once. */
  async playRecords(): Promise<void> {
    while (this.scene.phase === 'storm') {
      await this.scene.rest(150);
      const { name, partitions } = this.random.pick(this.scene.plan.topics);
      if (this.random.chance(0.5))
        await this.#configure(name, { 'segment.ms': String(this.random.between(20, 3000)) });
      else await this.#deleteRecords(name, this.random.below(partitions));
    }
  }

  async playDeletions(): Promise<void> {
    const { random, scene } = this;
    const restMs = random.pick([60, 200, 600]);
    for (await scene.rest(restMs); scene.phase === 'storm'; await scene.rest(restMs)) {
      const { name, partitions } = random.pick(scene.plan.topics);
      await this.#deleteRecords(name, random.below(partitions));
    }
  }

  async playPolicies(): Promise<void> {
    const { random, scene } = this;
    for (await scene.rest(400); scene.phase === 'storm'; await scene.rest(400)) {
      const policy = random.pick(['delete', 'compact', 'compact,delete']);
      await this.#configure(random.pick(scene.plan.topics).name, { 'cleanup.policy': policy });
    }
  }

  /** Retention comes and goes. It ends with the storm, so that it leaves records for the audit. */
  async playRetention(): Promise<void> {
    const { random, scene } = this;
    const [key, limit] = random.pick([
      ['retention.ms', '300'],
      ['retention.ms', '800'],
      ['retention.bytes', '30000'],
    ] as const);
    const isOver = (): boolean => scene.phase !== 'storm';
    while (!isOver()) {
      for (const { name } of scene.plan.topics) await this.#configure(name, { [key]: limit });
      await scene.until(isOver, random.exponential(1_500));
      for (const { name } of scene.plan.topics) await this.#configure(name, { [key]: '-1' });
      await scene.until(isOver, random.exponential(500));
    }
  }

  async #deleteRecords(name: string, index: number): Promise<void> {
    const view = await this.insist(() => this.view(name));
    const leader = view?.leaders[index] ?? -1;
    if (view === null || leader < 0) return;
    const ledger = this.scene.ledger.partition(name, { topicId: view.topicId, index });
    const known = Math.max(0, ...[...ledger.batches.values()].map(({ nextOffset }) => nextOffset));
    const offset = this.random.between(Math.min(known, ledger.startOffsetPromised), known);
    ledger.startOffsetRequested = Math.max(ledger.startOffsetRequested, offset);
    const exchange = { request: DeleteRecordsRequest, response: DeleteRecordsResponse };
    const topics = [{ name, partitions: [{ partitionIndex: index, offset }] }];
    try {
      const body = { topics, timeoutMs: TIMEOUT_MS };
      const response = await this.request(leader, exchange, body, { waitMs: TIMEOUT_MS });
      const { errorCode, lowWatermark } = response.topics[0]!.partitions[0]!;
      if (errorCode !== ErrorCode.NONE) return;
      check(lowWatermark >= offset, () => `${ledger.name}: deleted to ${offset}, begins at ${lowWatermark}`);
      if (offset > ledger.startOffsetPromised) this.scene.coverage.acted('deleteRecords', ledger.name);
      ledger.startOffsetPromised = Math.max(ledger.startOffsetPromised, offset);
      this.note(() => `${ledger.name} begins at ${lowWatermark}`);
    } catch (error) {
      if (!(error instanceof LostError)) throw error;
    }
  }

  configureBrokers(settings: Settings): Promise<void> {
    return this.#alter(BROKER, '', settings);
  }

  #configure(topicName: string, settings: Settings): Promise<void> {
    this.scene.ledger.configured(topicName, settings);
    return this.#alter(TOPIC, topicName, settings);
  }

  async #alter(resourceType: number, resourceName: string, settings: Settings): Promise<void> {
    const subject = resourceName || 'the cluster';
    const exchange = { request: IncrementalAlterConfigsRequest, response: IncrementalAlterConfigsResponse };
    const configs = Object.entries(settings).map(([name, value]) => ({ name, configOperation: SET, value }));
    const resources = [{ resourceType, resourceName, configs }];
    await this.insist(async () => {
      const response = await this.request(this.anyNode(), exchange, { resources, validateOnly: false });
      accept(response.responses[0]!.errorCode, `IncrementalAlterConfigs of ${subject}`);
    });
    this.note(() => `${subject} has ${JSON.stringify(settings)}`);
  }
}

const zero = '00000000-0000-0000-0000-000000000000';
