/** Writes records: batches per partition, one request in flight for each, retries without duplicates. */
import {
  ErrorCode,
  InitProducerIdRequest,
  InitProducerIdResponse,
  ProduceRequest,
  ProduceResponse,
} from '../../../protocol';
import { buildBatch, type CompressionCode, lastOffsetDeltaOf, type NewRecord } from '../../../protocol/batch';
import { describeTopicConfig } from '../admin/topics';
import type { Cluster, Topic } from '../cluster';
import { check, ResponseError } from '../errors';
import { partitionOf } from './partitioner';
import { TRANSACTIONAL_PRODUCE_VERSION_MAX, type TransactionSession } from './transaction-session';

// From version 13 on topics are named by id; names work with brokers of every version.
const exchange = { request: ProduceRequest, response: ProduceResponse, versionMax: 12 };
const transactionalExchange = { ...exchange, versionMax: TRANSACTIONAL_PRODUCE_VERSION_MAX };
const producerIdExchange = {
  request: InitProducerIdRequest,
  response: InitProducerIdResponse,
  versionMax: 4,
};

export interface ProducerOptions {
  readonly topic: string;
  readonly acks: -1 | 0 | 1;
  readonly compression: CompressionCode;
  /** The partition for all records; null: by key, round robin without one. */
  readonly partition: number | null;
  readonly allowAutoTopicCreation: boolean;
  /** With acks -1 the producer is idempotent unless this is false. */
  readonly isIdempotent?: boolean;
  /** Writes within the transactions of this session, which the caller commits. Needs acks -1. */
  readonly transaction?: TransactionSession | undefined;
  /** Resumes an earlier producer with this id; by default the broker assigns a new id. */
  readonly identity?: {
    readonly producerId: number;
    /** Next sequence of each partition that it has written to. */
    readonly sequences: ReadonlyMap<number, number>;
  };
}

/** A record with its own partition; without one, `ProducerOptions` decides. */
export interface ProducedRecord extends NewRecord {
  readonly partition?: number | null;
  /** Offsets to leave unused before this record. Pyralog accepts that only from a broker, for seed data. */
  readonly gap?: number;
}

export interface Written {
  readonly partition: number;
  /** -1 with acks 0. */
  readonly baseOffset: number;
  readonly count: number;
}

/** One record is larger than its topic allows. Records before it may be written. */
export class RecordTooLargeError extends ResponseError {
  constructor(
    topic: string,
    readonly record: ProducedRecord,
    sizeBytes: number,
    sizeBytesMax: number,
  ) {
    const message = `the record makes a batch of ${sizeBytes} bytes, and max.message.bytes is ${sizeBytesMax}`;
    super(ErrorCode.MESSAGE_TOO_LARGE, `Topic ${topic}`, message);
  }
}

const tooLargeCodes: ReadonlySet<number> = new Set<number>([
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
]);

/** Most topics accept about a megabyte, so the topic's limit is checked before a larger batch is sent. */
const ASK_SIZE_BYTES = 1_000_000;

export class Producer {
  readonly #cluster: Cluster;
  readonly #options: ProducerOptions;
  #topic: Topic | null = null;
  #producerId = -1;
  #producerEpoch = -1;
  readonly #sequences = new Map<number, number>();
  #turn = 0;
  /** `max.message.bytes` of the topic, once requested. */
  #sizeBytesMax: Promise<number> | null = null;

  constructor(cluster: Cluster, options: ProducerOptions) {
    this.#cluster = cluster;
    this.#options = options;
  }

  /** Known after `start`. */
  get partitionCount(): number {
    return this.#topic!.partitions.length;
  }

  /** Finds the topic. @throws ResponseError, BrokerConnectionError */
  async start(): Promise<void> {
    const { topic, partition, acks, allowAutoTopicCreation } = this.#options;
    this.#topic = await this.#cluster.topic(topic, allowAutoTopicCreation);
    const count = this.#topic.partitions.length;
    if (partition !== null && partition >= count) {
      throw new ResponseError(
        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
        `Topic ${topic}`,
        `there is no partition ${partition}, only 0 to ${count - 1}`,
      );
    }
    const { identity, isIdempotent = true, transaction } = this.#options;
    if (transaction !== undefined) {
      this.#producerId = transaction.producerId;
      this.#producerEpoch = transaction.producerEpoch;
    } else if (identity !== undefined) {
      this.#producerId = identity.producerId;
      this.#producerEpoch = 0;
      for (const [index, sequence] of identity.sequences) this.#sequences.set(index, sequence);
    }
    // Without idempotence, a retry after a lost response would write duplicates. It requires acks -1.
    else if (acks === -1 && isIdempotent) await this.#becomeIdempotent();
  }

  /**
   * Resolves when all records are written as `acks` demands. Keeps their order within a
   * partition. Concurrent calls must not share a partition. @throws RecordTooLargeError, ResponseError, BrokerConnectionError
   */
  async write(records: readonly ProducedRecord[]): Promise<readonly Written[]> {
    const byPartition = new Map<number, ProducedRecord[]>();
    const count = this.partitionCount;
    const turn = this.#turn++ % count;
    for (const record of records) {
      const partition =
        this.#options.partition ??
        record.partition ??
        (record.key === null ? turn : partitionOf(record.key, count));
      const list = byPartition.get(partition);
      if (list === undefined) byPartition.set(partition, [record]);
      else list.push(record);
    }
    const written = await Promise.all(
      [...byPartition].map(([partition, list]) => this.#writeOrDivide(partition, list)),
    );
    return written.flat();
  }

  /** Splits the batch if it exceeds the topic's size limit. */
  async #writeOrDivide(partition: number, records: readonly ProducedRecord[]): Promise<readonly Written[]> {
    try {
      return [await this.#writeTo(partition, records)];
    } catch (error) {
      const isTooLarge = error instanceof ResponseError && tooLargeCodes.has(error.errorCode);
      if (!isTooLarge || records.length === 1) throw error;
      const middle = Math.ceil(records.length / 2);
      const first = await this.#writeOrDivide(partition, records.slice(0, middle));
      return [...first, ...(await this.#writeOrDivide(partition, records.slice(middle)))];
    }
  }

  async #writeTo(partition: number, records: readonly ProducedRecord[]): Promise<Written> {
    const { topic, transaction } = this.#options;
    await transaction?.include({ topic, partition });
    const baseSequence = this.#producerId < 0 ? -1 : (this.#sequences.get(partition) ?? 0);
    let offsetDelta = -1;
    const spaced = (record: ProducedRecord): NewRecord => {
      offsetDelta += 1 + (record.gap ?? 0);
      return { ...record, offsetDelta };
    };
    const batch = buildBatch({
      records: records.some(({ gap }) => gap) ? records.map(spaced) : records,
      compression: this.#options.compression,
      producerId: this.#producerId,
      producerEpoch: this.#producerEpoch,
      baseSequence,
      isTransactional: transaction !== undefined,
    });
    // A broker closes the connection without a response if a request is far too large.
    if (batch.length > ASK_SIZE_BYTES) await this.#checkSize(records[0]!, batch.length);
    let isKnown = true;
    const baseOffset = await this.#cluster.retrying(
      async () => {
        try {
          return await this.#send(partition, batch);
        } catch (error) {
          if (error instanceof ResponseError && tooLargeCodes.has(error.errorCode) && records.length === 1)
            await this.#checkSize(records[0]!, batch.length);
          if (this.#cluster.isReplaceable(error) || (error instanceof ResponseError && error.isRetriable)) {
            isKnown = false;
            this.#topic = await this.#cluster.topic(topic);
            isKnown = true;
          }
          throw error;
        }
      },
      () => isKnown,
    );
    if (baseSequence >= 0)
      this.#sequences.set(partition, (baseSequence + lastOffsetDeltaOf(batch, 0) + 1) % 2 ** 31);
    return { partition, baseOffset, count: records.length };
  }

  /** @throws RecordTooLargeError  if the size exceeds the topic's limit. */
  async #checkSize(record: ProducedRecord, sizeBytes: number): Promise<void> {
    const { topic } = this.#options;
    this.#sizeBytesMax ??= describeTopicConfig(this.#cluster, topic).then(
      (settings) =>
        Number(settings.find(({ key }) => key === 'max.message.bytes')?.value ?? Number.POSITIVE_INFINITY),
      // If the settings cannot be read, leave it to the broker to reject the batch.
      () => Number.POSITIVE_INFINITY,
    );
    const sizeBytesMax = await this.#sizeBytesMax;
    if (sizeBytes > sizeBytesMax) throw new RecordTooLargeError(topic, record, sizeBytes, sizeBytesMax);
  }

  async #send(partition: number, batch: Buffer): Promise<number> {
    const { topic, acks, transaction } = this.#options;
    const about = `Topic ${topic}, partition ${partition}`;
    const leaderId = this.#topic!.partitions[partition]!.leaderId;
    if (leaderId < 0) throw new ResponseError(ErrorCode.LEADER_NOT_AVAILABLE, about);
    const connection = await this.#cluster.broker(leaderId);
    const request = {
      transactionalId: transaction?.transactionalId ?? null,
      acks,
      timeoutMs: this.#cluster.timeoutMs,
      topicData: [{ name: topic, partitionData: [{ index: partition, records: batch }] }],
    };
    if (acks === 0) {
      await connection.sendOnly(exchange, request);
      return -1;
    }
    const response = await connection.send(
      transaction ? transactionalExchange : exchange,
      request,
      this.#cluster.timeoutMs,
    );
    const result = response.responses[0]!.partitionResponses[0]!;
    // The summary of schema validation has the first record's error, and also its position.
    const detail = result.errorMessage?.startsWith('Schema validation') ? null : result.recordErrors[0];
    const message = detail?.batchIndexErrorMessage ?? result.errorMessage;
    check(result.errorCode, about, message);
    return result.baseOffset;
  }

  async #becomeIdempotent(): Promise<void> {
    if ((await this.#cluster.any()).versionOf(producerIdExchange) === null) return;
    const response = await this.#cluster.retrying(async () => {
      const connection = await this.#cluster.any();
      const result = await connection.send(producerIdExchange, {
        transactionalId: null,
        transactionTimeoutMs: this.#cluster.timeoutMs,
      });
      check(result.errorCode, 'Producer id request');
      return result;
    });
    this.#producerId = response.producerId;
    this.#producerEpoch = response.producerEpoch;
  }
}
