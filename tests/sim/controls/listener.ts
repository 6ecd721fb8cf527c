/** The consumer of an application: it polls `orders` throughout a run, with `auto.offset.reset=latest`. */
import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  ErrorCode,
  FetchRequest,
  FetchResponse,
  ListOffsetsRequest,
  ListOffsetsResponse,
  OffsetFetchRequest,
  OffsetFetchResponse,
} from '../../../protocol';
import { CommittedReader } from '../../support/committed-reader';
import { accept } from '../brokers/client';
import { check } from '../violation';
import { TopicClient } from './topics';

const LATEST = -1;
const POLL_MS = 200;

/** It has no group, and keeps its position in memory without validating it. */
export class Listener extends TopicClient {
  /** It stays connected, but does not fetch. */
  isPaused = false;
  protected position: number | null = null;
  /** The values that it has received since `forget`. */
  #received: string[] = [];
  #owed: string[] = [];
  #topicId: string | null = null;
  #fetchCount = 0;

  /** Resolves when it has fetched. */
  async start(): Promise<void> {
    void this.#run();
    await this.resume();
  }

  async resume(): Promise<void> {
    this.isPaused = false;
    for (const count = this.#fetchCount; this.#fetchCount < count + 2;) await this.scene.pause(POLL_MS);
  }

  expect(value: string): void {
    this.#owed.push(value);
  }

  /** The records that it has not read are gone. */
  forget(): void {
    this.#owed = [];
    this.#received = [];
  }

  async verify(mayRepeat: boolean): Promise<void> {
    if (this.isPaused) return;
    await this.resume();
    for (const value of this.#owed) {
      const count = this.#received.filter((one) => one === value).length;
      check(count === 1 || (count > 1 && mayRepeat), () => `${this.name} got ${value} ${count} times`);
    }
  }

  async #run(): Promise<void> {
    while (!this.isOver) {
      await this.insist(() => this.poll());
      await this.scene.pause(this.random.between(1, POLL_MS));
    }
  }

  protected async poll(): Promise<void> {
    const { leaders, topicId } = await this.steadyView('orders');
    this.#topicId ??= topicId;
    check(topicId === this.#topicId, () => `orders has another id than ${this.name} knows`);
    const leaderId = leaders[0]!;
    if (leaderId < 0) return;
    this.position ??= await this.#latest(leaderId);
    if (this.isPaused) return;
    const partitions = [{ partition: 0, fetchOffset: this.position, partitionMaxBytes: 1 << 20 }];
    const { responses } = await this.request(
      leaderId,
      { request: FetchRequest, response: FetchResponse },
      {
        maxWaitMs: POLL_MS,
        minBytes: 1,
        topics: [{ topic: 'orders', topicId, partitions }],
        forgottenTopicsData: [],
      },
    );
    const { errorCode, highWatermark, records } = responses[0]!.partitions[0]!;
    if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
      this.position = null;
      return;
    }
    accept(errorCode, `Fetch of ${this.name}`);
    const reader = new CommittedReader(({ value }) => this.#received.push(String(value)));
    if (records!.length > 0) this.position = reader.take({ abortedTransactions: [], buffers: [records!] });
    if (this.position >= highWatermark) this.#fetchCount++;
  }

  async #latest(leaderId: number): Promise<number> {
    const { topics } = await this.request(
      leaderId,
      { request: ListOffsetsRequest, response: ListOffsetsResponse },
      { replicaId: -1, topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp: LATEST }] }] },
    );
    const { errorCode, offset } = topics[0]!.partitions[0]!;
    accept(errorCode, `ListOffsets of ${this.name}`);
    return offset;
  }
}

/** It never commits, and starts from its group's offset whenever it has joined. */
export class GroupListener extends Listener {
  #epoch = 0;
  #needsOffset = true;

  protected override async poll(): Promise<void> {
    const groupId = this.name;
    const node = await this.coordinatorOf(groupId);
    const joining = { subscribedTopicNames: ['orders'], rebalanceTimeoutMs: 30_000, topicPartitions: [] };
    const { errorCode, memberEpoch } = await this.request(
      node,
      { request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse },
      { groupId, memberId: 'listener', memberEpoch: this.#epoch, ...joining },
      { versionMin: 1 },
    );
    // Without `--live-clients`, a long advance expires the whole group.
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.GROUP_ID_NOT_FOUND) {
      this.#epoch = 0;
      this.#needsOffset = true;
      return;
    }
    accept(errorCode, `heartbeat of ${groupId}`);
    this.#epoch = memberEpoch;
    if (this.#needsOffset) await this.#fetchOffset(node);
    await super.poll();
  }

  async #fetchOffset(node: number): Promise<void> {
    const { errorCode, topics } = await this.request(
      node,
      { request: OffsetFetchRequest, response: OffsetFetchResponse },
      { groupId: this.name, topics: [{ name: 'orders', partitionIndexes: [0] }], groups: [] },
      { versionMin: 2, versionMax: 7 },
    );
    accept(errorCode, `OffsetFetch of ${this.name}`);
    const { committedOffset } = topics[0]!.partitions[0]!;
    this.position = committedOffset < 0 ? null : committedOffset;
    this.#needsOffset = false;
  }
}
