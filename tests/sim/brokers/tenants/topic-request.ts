/** One request of a tenant for the leased topic, by its name or by an id, whether or not the topic is its own. */
import {
  CreatePartitionsRequest,
  CreatePartitionsResponse,
  DeleteTopicsRequest,
  DeleteTopicsResponse,
  ErrorCode,
  errorName,
  FetchRequest,
  FetchResponse,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
  MetadataRequest,
  MetadataResponse,
  OffsetCommitRequest,
  OffsetCommitResponse,
  OffsetFetchRequest,
  OffsetFetchResponse,
  ProduceRequest,
  ProduceResponse,
  zeroUuid,
} from '../../../../protocol';
import { buildBatch } from '../../../../protocol/batch';
import { ResourceType } from '../../../../src/config/config-entry';
import { SimulatedClient } from '../client';
import type { Scene } from '../scene';
import {
  LEASED_NAME,
  type Ownership,
  otherThan,
  partitionCountOf,
  TAG_KEY,
  TENANT_ADDRESSES,
  type Tenant,
  type TopicOperation,
  tagOf,
} from './ownership';

const SET = 0;
const TIMEOUT_MS = 2_000;
/** No coordinator has issued this id, so its batch is rejected after the wait for its verification. */
const UNKNOWN_PRODUCER = { producerId: 2 ** 50, producerEpoch: 0, baseSequence: 0, isTransactional: true };

export class TopicRequest extends SimulatedClient {
  /** Mostly that of the newest topic, which the broker may not know yet. */
  readonly #topicId: string;

  constructor(
    scene: Scene,
    private readonly tenant: Tenant,
    private readonly nodeId: number,
    private readonly ownership: Ownership,
  ) {
    super(scene, `tenant-${tenant}`, TENANT_ADDRESSES[tenant]);
    const { topicIds } = ownership;
    this.#topicId = topicIds.at(this.random.pick([-1, -1, -1, -2])) ?? topicIds.at(-1)!;
  }

  /** @param held  What the broker is kept waiting for, which decides the requests that are worth trying. */
  play(held: 'nothing' | 'verifications' | 'metadata'): Promise<void> {
    if (held === 'verifications') return this.#produce();
    const reads = [this.#describe, this.#fetch, this.#commit, this.#fetchOffsets];
    const changes = [this.#produce, this.#produce, this.#produce, this.#alter, this.#enlarge];
    // The topic must mostly exist, or the other requests would meet nothing.
    if (this.random.chance(held === 'metadata' ? 0.2 : 0.02)) return this.#delete();
    return this.random.pick([...reads, ...changes]).call(this);
  }

  /** `Ownership` sees the other effects in the brokers. */
  #got(
    errorCode: number | undefined,
    operation: TopicOperation,
    what: string,
    topicId = this.#topicId,
  ): void {
    this.note(() => `${what} ${topicId}: ${errorName(errorCode ?? -1)}`);
    if (errorCode === ErrorCode.NONE) this.ownership.served(this.tenant, operation, topicId, what);
    if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) this.scene.coverage.acted('tenants', null);
  }

  async #describe(): Promise<void> {
    const { topics } = await this.request(
      this.nodeId,
      { request: MetadataRequest, response: MetadataResponse },
      { topics: [{ name: null, topicId: this.#topicId }], allowAutoTopicCreation: false },
      { versionMin: 12 },
    );
    this.#got(topics[0]?.errorCode, 'describe', 'describes');
  }

  async #fetch(): Promise<void> {
    const partitions = [{ partition: otherThan(this.tenant), fetchOffset: 0, partitionMaxBytes: 1_000 }];
    const { responses } = await this.request(
      this.nodeId,
      { request: FetchRequest, response: FetchResponse },
      { maxWaitMs: 50, minBytes: 1, topics: [{ topicId: this.#topicId, partitions }] },
      { versionMin: 13, waitMs: 50 },
    );
    this.#got(responses[0]?.partitions[0]?.errorCode, 'read', 'reads');
  }

  async #commit(): Promise<void> {
    const partitions = [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }];
    const { topics } = await this.request(
      await this.coordinatorOf('tenants'),
      { request: OffsetCommitRequest, response: OffsetCommitResponse },
      { groupId: 'tenants', memberId: '', topics: [{ topicId: this.#topicId, partitions }] },
      { versionMin: 10 },
    );
    this.#got(topics[0]?.partitions[0]?.errorCode, 'read', 'commits an offset of');
  }

  /** A request that repeats a partition is handled twice, with a wait in between. */
  async #fetchOffsets(): Promise<void> {
    const topics = [{ topicId: this.#topicId, partitionIndexes: [0, 0] }];
    const { groups } = await this.request(
      await this.coordinatorOf('tenants'),
      { request: OffsetFetchRequest, response: OffsetFetchResponse },
      { groups: [{ groupId: 'tenants', topics }], requireStable: false },
      { versionMin: 10 },
    );
    this.#got(groups[0]?.topics[0]?.partitions[0]?.errorCode, 'describe', 'fetches an offset of');
  }

  async #produce(): Promise<void> {
    const records = [{ timestamp: this.trueTimeMs, key: null, value: Buffer.from(this.name) }];
    const partitionData = [
      { index: this.tenant, records: buildBatch({ records }) },
      { index: otherThan(this.tenant), records: buildBatch({ records, ...UNKNOWN_PRODUCER }) },
    ].slice(0, this.random.pick([1, 2, 2]));
    const topicData = [{ name: LEASED_NAME, topicId: this.#topicId, partitionData }];
    const { responses } = await this.request(
      this.nodeId,
      { request: ProduceRequest, response: ProduceResponse },
      { transactionalId: 'tenants', acks: -1, timeoutMs: TIMEOUT_MS, topicData },
      { versionMin: this.random.pick([3, 3, 13]), waitMs: TIMEOUT_MS },
    );
    const codes = responses[0]!.partitionResponses.map(({ errorCode }) => errorName(errorCode));
    this.note(() => `writes to ${LEASED_NAME} on node ${this.nodeId}: ${codes}`);
  }

  async #alter(): Promise<void> {
    const configs = [{ name: TAG_KEY, value: tagOf(this.tenant), configOperation: SET }];
    await this.request(
      this.nodeId,
      { request: IncrementalAlterConfigsRequest, response: IncrementalAlterConfigsResponse },
      {
        resources: [{ resourceType: ResourceType.topic, resourceName: LEASED_NAME, configs }],
        validateOnly: false,
      },
    );
  }

  async #enlarge(): Promise<void> {
    const topics = [{ name: LEASED_NAME, count: partitionCountOf(this.tenant), assignments: null }];
    await this.request(
      this.nodeId,
      { request: CreatePartitionsRequest, response: CreatePartitionsResponse },
      { topics, timeoutMs: TIMEOUT_MS, validateOnly: false },
      { waitMs: TIMEOUT_MS },
    );
  }

  async #delete(): Promise<void> {
    const topic = this.random.pick([
      { name: LEASED_NAME, topicId: zeroUuid },
      { name: null, topicId: this.#topicId },
    ]);
    const { responses } = await this.request(
      this.nodeId,
      { request: DeleteTopicsRequest, response: DeleteTopicsResponse },
      { topics: [topic], topicNames: [], timeoutMs: TIMEOUT_MS },
      { versionMin: 6, waitMs: TIMEOUT_MS },
    );
    this.#got(responses[0]!.errorCode, 'delete', 'deletes', responses[0]!.topicId);
  }
}
