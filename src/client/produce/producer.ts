/** Writes records: batches per partition, one request in flight for each, retries without duplicates. */
import { ErrorCode } from '../../../protocol';
import { buildBatch, type CompressionCode, lastOffsetDeltaOf, type NewRecord } from '../../../protocol/batch';
import { describeTopicConfig } from '../admin/topics';
import { type Cluster, isOffline, type Topic } from '../cluster';
import { check, ResponseError } from '../errors';
import { keylessPartition } from './keyless';
import { partitionOf } from './partitioner';
import { producerIdExchange, requestProducerId, sendBatch } from './send-batch';
import type { TransactionSession } from './transaction-session';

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

  /** The partition for records without a key in this turn, from the last known metadata. */
  keylessPartition(turn: number): number {
    return keylessPartition(this.#topic!.partitions, turn);
  }

  /** Finds the topic, unless it is `known`. @throws ResponseError, BrokerConnectionError */
  async start(known?: Topic): Promise<void> {
    const { topic, partition, acks, allowAutoTopicCreation } = this.#options;
    const needed = partition === null ? [] : [partition];
    this.#topic = known ?? (await this.#cluster.topic(topic, allowAutoTopicCreation, needed));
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
    const turn = this.#turn++;
    // Nothing is sent to an offline partition, so no response would show that it has returned.
    if (this.#options.partition === null && isOffline(this.#topic!.partitions[turn % this.partitionCount]!))
      await this.#cluster.retrying(() => this.#metadata(true));
    const count = this.partitionCount;
    const keyless = this.keylessPartition(turn);
    for (const record of records) {
      const partition =
        this.#options.partition ??
        record.partition ??
        (record.key === null ? keyless : partitionOf(record.key, count));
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
    const { acks, topic, transaction } = this.#options;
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
    const { baseOffset, errorCode, errorMessage, recordErrors } = await sendBatch(
      this.#cluster,
      { topic, partition, records: batch, acks, transactionalId: transaction?.transactionalId },
      (isStale) => this.#metadata(isStale),
    );
    if (tooLargeCodes.has(errorCode) && records.length === 1)
      await this.#checkSize(records[0]!, batch.length);
    // The summary of schema validation has the first record's error, and also its position.
    const detail = errorMessage?.startsWith('Schema validation') ? null : recordErrors[0];
    check(
      errorCode,
      `Topic ${topic}, partition ${partition}`,
      detail?.batchIndexErrorMessage ?? errorMessage,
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

  async #metadata(isStale: boolean): Promise<Topic> {
    if (!isStale) return this.#topic!;
    const topic = (await this.#cluster.describe([this.#options.topic])).topics[0]!;
    if (topic.errorCode === ErrorCode.NONE) this.#topic = topic;
    return topic;
  }

  async #becomeIdempotent(): Promise<void> {
    if ((await this.#cluster.any()).versionOf(producerIdExchange) === null) return;
    const response = await requestProducerId(this.#cluster);
    this.#producerId = response.producerId;
    this.#producerEpoch = response.producerEpoch;
  }
}
