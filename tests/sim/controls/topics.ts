/** A client that creates, writes and reads the topics of the model. */
import {
  CreateTopicsRequest,
  CreateTopicsResponse,
  ErrorCode,
  FetchRequest,
  FetchResponse,
  ListOffsetsRequest,
  ListOffsetsResponse,
  MetadataRequest,
  MetadataResponse,
  ProduceRequest,
  ProduceResponse,
  zeroUuid,
} from '../../../protocol';
import { buildBatch } from '../../../protocol/batch';
import { CommittedReader } from '../../support/committed-reader';
import { accept, SimulatedClient } from '../brokers/client';
import { LostError } from '../brokers/connection';
import type { Scene } from '../brokers/scene';
import type { Model, Topic } from './model';

export interface Writer {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly transactionalId?: string;
  /** Transaction version 2: Produce adds the partition to the transaction. */
  readonly addsPartition?: boolean;
}

export const PLAIN: Writer = { producerId: -1, producerEpoch: -1, baseSequence: -1 };

const EARLIEST = -2;

export class TopicClient extends SimulatedClient {
  constructor(
    scene: Scene,
    name: string,
    readonly model: Model,
  ) {
    super(scene, name);
  }

  async create(name: Topic): Promise<void> {
    const configs = [{ name: 'message.timestamp.type', value: 'LogAppendTime' }];
    const topic = {
      name,
      numPartitions: 1,
      replicationFactor: this.scene.plan.nodes.length,
      assignments: [],
      configs,
    };
    const exchange = { request: CreateTopicsRequest, response: CreateTopicsResponse };
    await this.insist(async () => {
      const { topics } = await this.request(this.anyNode(), exchange, { topics: [topic], timeoutMs: 2_000 });
      if (topics[0]!.errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS)
        accept(topics[0]!.errorCode, `CreateTopics ${name}`);
    });
    await this.insist(() => this.leaderOf(name));
  }

  /** @throws errors that `insist` retries */
  async leaderOf(name: Topic): Promise<{ readonly leaderId: number; readonly topicId: string }> {
    const exchange = { request: MetadataRequest, response: MetadataResponse };
    const body = { topics: [{ name, topicId: zeroUuid }], allowAutoTopicCreation: false };
    const { errorCode, partitions, topicId } = (
      await this.request(this.anyNode(), exchange, body, { versionMin: 10 })
    ).topics[0]!;
    accept(errorCode, `Metadata of ${name}`);
    const { leaderEpoch, leaderId } = partitions[0]!;
    if (leaderId < 0) throw new LostError(`${name} has no leader`);
    this.model.sawEpoch(`the leader epoch of ${name}`, leaderEpoch);
    return { leaderId, topicId };
  }

  /** Returns the error code. @throws errors that `insist` retries */
  async produce(name: Topic, value: string, writer: Writer): Promise<number> {
    const { addsPartition, transactionalId = null, ...producer } = writer;
    const { leaderId, topicId } = await this.leaderOf(name);
    const record = { timestamp: 1, key: null, value: Buffer.from(value) };
    const records = buildBatch({ records: [record], ...producer, isTransactional: transactionalId !== null });
    const topicData = [{ name, topicId, partitionData: [{ index: 0, records }] }];
    const { responses } = await this.request(
      leaderId,
      { request: ProduceRequest, response: ProduceResponse },
      { transactionalId, acks: -1, timeoutMs: 1_000, topicData },
      addsPartition === true ? { versionMin: 12 } : { versionMin: 4, versionMax: 11 },
    );
    return responses[0]!.partitionResponses[0]!.errorCode;
  }

  /** All committed values, once no transaction is open. @throws errors that `insist` retries */
  async read(name: Topic): Promise<readonly string[]> {
    const { leaderId, topicId } = await this.leaderOf(name);
    const listed = await this.request(
      leaderId,
      { request: ListOffsetsRequest, response: ListOffsetsResponse },
      { replicaId: -1, topics: [{ name, partitions: [{ partitionIndex: 0, timestamp: EARLIEST }] }] },
    );
    const start = listed.topics[0]!.partitions[0]!;
    accept(start.errorCode, `ListOffsets of ${name}`);
    const values: string[] = [];
    const reader = new CommittedReader(({ value }, isCommitted) => {
      if (isCommitted) values.push(String(value));
    });
    for (let fetchOffset = start.offset; ;) {
      const topics = [
        { topic: name, topicId, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }] },
      ];
      const limits = { maxWaitMs: 0, minBytes: 0, maxBytes: 1 << 20 };
      const { responses, sessionId } = await this.request(
        leaderId,
        { request: FetchRequest, response: FetchResponse },
        { ...limits, isolationLevel: 1, sessionEpoch: 0, topics, forgottenTopicsData: [] },
        { versionMin: 7 },
      );
      if (sessionId !== 0) this.model.issued(`fetch session ${sessionId}`);
      const { abortedTransactions, errorCode, highWatermark, lastStableOffset, records } =
        responses[0]!.partitions[0]!;
      if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) throw new LostError('retention is in progress');
      accept(errorCode, `Fetch of ${name}`);
      if (lastStableOffset < highWatermark) throw new LostError('a transaction is open');
      if (fetchOffset >= highWatermark) return values;
      fetchOffset = reader.take({ abortedTransactions, buffers: [records!] });
    }
  }
}
