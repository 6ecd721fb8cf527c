/** Writes records to one topic: places them in partitions, and retries without duplicates. */
import { ErrorCode } from '../../../protocol';
import type { CompressionCode, NewRecord } from '../../../protocol/batch';
import { latestTimestamp, listOffsets } from '../admin/offsets';
import { type Cluster, isOffline, type Topic } from '../cluster';
import { ResponseError } from '../errors';
import { topicMarkOf } from './doubts';
import { keylessPartition } from './keyless';
import { type BatchOutcome, isTooLarge, PartitionWriter, type SpacedRecord } from './partition-writer';
import { partitionOf } from './partitioner';
import { type ProducerIdentity, producerIdExchange, requestProducerId } from './send-batch';
import { readTopicLimits, refusalOf, type TopicLimits } from './topic-limits';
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
export interface ProducedRecord extends SpacedRecord {
  readonly partition?: number | null;
}

/** Records by their partition. */
type Placed<R> = ReadonlyMap<number, readonly R[]>;

export interface Written {
  readonly partition: number;
  /** -1 with acks 0. */
  readonly baseOffset: number;
  readonly count: number;
}

/** One record is larger than its topic allows. Records before it may be written. */
export class RecordTooLargeError extends ResponseError {
  constructor(
    readonly record: ProducedRecord,
    cause: ResponseError,
  ) {
    super(cause.errorCode, '', cause.words);
    this.message = cause.message;
  }
}

export class Producer {
  readonly #cluster: Cluster;
  readonly #options: ProducerOptions;
  #topic: Topic | null = null;
  #topicMark = '';
  #producerId = -1;
  #producerEpoch = -1;
  /** The broker has assigned the id for this producer alone, so another one can replace it. */
  #hasOwnId = false;
  /** The list of a failed `write` that may be stored. The broker would take other records with its sequences for a retry. */
  #doubtful: { readonly records: readonly ProducedRecord[]; readonly placed: Placed<ProducedRecord> } | null =
    null;
  readonly #writers = new Map<number, PartitionWriter>();
  #turn = 0;
  #limits: Promise<TopicLimits> | null = null;

  constructor(cluster: Cluster, options: ProducerOptions) {
    this.#cluster = cluster;
    this.#options = options;
  }

  /** Known after `start`. */
  get partitionCount(): number {
    return this.#topic!.partitions.length;
  }

  get topic(): string {
    return this.#options.topic;
  }

  /** Of the topic that `start` has found. */
  get topicMark(): string {
    return this.#topicMark;
  }

  /** Known after `start`; -1 if the producer is not idempotent. */
  get producerId(): number {
    return this.#producerId;
  }

  get timeoutMs(): number {
    return this.#cluster.timeoutMs;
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
    this.#topicMark = topicMarkOf(this.#cluster.clusterId, this.#topic);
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
    }
    // Without idempotence, a retry after a lost response would write duplicates. It requires acks -1.
    else if (acks === -1 && isIdempotent) await this.#becomeIdempotent();
  }

  /** The topic's settings are read once. */
  limits(): Promise<TopicLimits> {
    this.#limits ??= readTopicLimits(this.#cluster, this.#options.topic);
    return this.#limits;
  }

  /** Where the logs end now, as far as their leaders respond at once. */
  endOffsets(partitions: readonly number[]): Promise<ReadonlyMap<number, number>> {
    const led = partitions.filter((index) => (this.#topic!.partitions[index]?.leaderId ?? -1) >= 0);
    return listOffsets(this.#cluster, this.#topic!, latestTimestamp, led).catch(async () => {
      // The first batches would otherwise wait for the same broker.
      await this.#metadata(true).catch(() => null);
      return new Map();
    });
  }

  /** Returns a function that says why the topic would reject a record, or null. */
  async recordCheck(): Promise<(record: NewRecord) => string | null> {
    const limits = await this.limits();
    return (record) => refusalOf(record, limits, this.#options.compression);
  }

  /**
   * Resolves when all records are written as `acks` demands. Keeps their order within a partition. After a failure, some
   * of them may be written; `Upload` tells which. If the same list for one partition is passed again, it is not stored twice.
   *
   * @throws RecordTooLargeError, ResponseError, BrokerConnectionError
   */
  async write(records: readonly ProducedRecord[]): Promise<readonly Written[]> {
    const repeated = this.#doubtful?.records === records ? this.#doubtful : null;
    if (this.#doubtful !== repeated) await this.#becomeIdempotent();
    const placed = repeated?.placed ?? (await this.place(records));
    const sent = await Promise.all(
      [...placed].map(async ([partition, list]) =>
        (await this.send(partition, list)).map((outcome) => ({ partition, list, outcome })),
      ),
    );
    const results = sent.flat();
    if (this.#hasOwnId && results.some(({ outcome }) => outcome.kind === 'unknown'))
      this.#doubtful = { records, placed };
    else if (
      this.#doubtful?.records === records &&
      results.every(({ outcome }) => outcome.kind === 'written')
    )
      this.#doubtful = null;
    return results.map(({ list, outcome, partition }) => {
      if (outcome.kind === 'written')
        return { partition, baseOffset: outcome.baseOffset, count: outcome.count };
      const { error, rejectedIndex } = outcome;
      throw isTooLarge(error) && rejectedIndex !== null
        ? new RecordTooLargeError(list[rejectedIndex]!, error)
        : error;
    });
  }

  /** Groups records by partition. Those without a key go to one partition, and those of the next call to the next. */
  async place<R extends ProducedRecord>(records: readonly R[]): Promise<Placed<R>> {
    const turn = this.#turn++;
    // Nothing is sent to an offline partition, so no response would show that it has returned.
    if (this.#options.partition === null && isOffline(this.#topic!.partitions[turn % this.partitionCount]!))
      await this.#cluster.retrying(() => this.#metadata(true));
    const count = this.partitionCount;
    const keyless = this.keylessPartition(turn);
    const byPartition = new Map<number, R[]>();
    for (const record of records) {
      const partition =
        this.#options.partition ??
        record.partition ??
        (record.key === null ? keyless : partitionOf(record.key, count));
      const list = byPartition.get(partition);
      if (list === undefined) byPartition.set(partition, [record]);
      else list.push(record);
    }
    return byPartition;
  }

  /** See `PartitionWriter.write`. */
  send(
    partition: number,
    records: readonly ProducedRecord[],
    onFailure?: () => void,
  ): Promise<readonly BatchOutcome[]> {
    let writer = this.#writers.get(partition);
    if (writer === undefined) {
      const sequence = this.#options.identity?.sequences.get(partition) ?? 0;
      writer = this.writerOf(
        partition,
        { producerId: this.#producerId, producerEpoch: this.#producerEpoch },
        sequence,
      );
      this.#writers.set(partition, writer);
    }
    return writer.write(records, onFailure);
  }

  /** A new writer, which may continue the sequence of another producer. */
  writerOf(
    partition: number,
    { producerEpoch, producerId }: ProducerIdentity,
    sequence: number,
  ): PartitionWriter {
    const { acks, compression, topic, transaction } = this.#options;
    return new PartitionWriter(this.#cluster, {
      topic,
      partition,
      acks,
      compression,
      transaction,
      producerId,
      producerEpoch,
      sequence,
      metadata: (isStale) => this.#metadata(isStale),
      limits: () => this.limits(),
    });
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
    this.#hasOwnId = true;
    this.#doubtful = null;
    this.#writers.clear();
  }
}
