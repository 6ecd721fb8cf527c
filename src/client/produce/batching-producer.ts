/**
 * An idempotent producer for many concurrent callers and any topics. Records that wait for the same partition share a
 * batch, and each has a result of its own: a record that the broker rejects does not fail its neighbours.
 */
import { ErrorCode } from '../../../protocol';
import { buildBatch, type NewRecord } from '../../../protocol/batch';
import type { Cluster, Topic } from '../cluster';
import { check, ResponseError } from '../errors';
import { keylessPartition } from './keyless';
import { type ProducerIdentity, requestProducerId, sendBatch } from './send-batch';

/** Half of the default `max.message.bytes`. */
const BATCH_SIZE_BYTES = 512 * 1024;
/** Building a batch holds the event loop. */
const BATCH_RECORDS_MAX = 2_048;
/** The batches of all partitions that are built in one turn of the event loop have about this many records. */
const TURN_RECORDS_MAX = 1_024;
const METADATA_AGE_MS_MAX = 5_000;
/** Kafka reports a topic as unknown while it creates it. */
const AUTO_CREATION_WAIT_MS = 2_000;

/** The batch was not written, because of its size or some of its records. */
const recordErrorCodes: ReadonlySet<number> = new Set<number>([
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.INVALID_RECORD,
  ErrorCode.INVALID_TIMESTAMP,
]);
/** The partition has forgotten the producer, for instance because its topic was created again. */
const sequenceErrorCodes: ReadonlySet<number> = new Set<number>([
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.UNKNOWN_PRODUCER_ID,
]);

export interface Acknowledgement {
  readonly partition: number;
  readonly offset: number;
  /** The broker's, if the topic uses `LogAppendTime`. */
  readonly timestamp: number;
}

interface Pending {
  readonly record: NewRecord;
  /** null once the record has its result. */
  resolve: Resolve | null;
}

type Resolve = (result: Acknowledgement | Error) => void;

/** A batch that is written in parts may fail after some of its records have their results. */
function settle(pending: Pending, result: Acknowledgement | Error): void {
  pending.resolve?.(result);
  pending.resolve = null;
}

interface Identity extends ProducerIdentity {
  /** By `Lane.key`. */
  readonly sequences: Map<string, number>;
}

/** A partition with records to write. It has one batch in flight. */
interface Lane {
  readonly key: string;
  readonly topic: string;
  readonly partition: number;
  readonly queue: Pending[];
}

export class BatchingProducer {
  readonly #cluster: Cluster;
  readonly #lanes = new Map<string, Lane>();
  readonly #topics = new Map<string, Promise<Topic>>();
  #topicsExpireMs = 0;
  #identity: Promise<Identity> | null = null;
  #turn = 0;
  /** In the batches that were built in this turn of the event loop. */
  #turnRecords = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /**
   * Creates the topic if the broker does that automatically.
   *
   * @param partition  A cached list that lacks this partition is refreshed.
   * @throws ResponseError, BrokerConnectionError
   */
  async partitions(topic: string, partition = 0): Promise<Topic['partitions']> {
    const { partitions } = await this.#topic(topic);
    if (partition < partitions.length) return partitions;
    this.#topics.delete(topic);
    return (await this.#topic(topic)).partitions;
  }

  /** The partition for the next records without a key. */
  nextPartition(partitions: Topic['partitions']): number {
    return keylessPartition(partitions, this.#turn++);
  }

  /**
   * Records of a partition are written in the order of the calls, with acks=all. A callback, because the promises of
   * 50,000 records would make the garbage collector's pauses long.
   */
  send(topic: string, partition: number, record: NewRecord, resolve: Resolve): void {
    const key = `${topic} ${partition}`;
    const busy = this.#lanes.get(key);
    if (busy !== undefined) return void busy.queue.push({ record, resolve });
    const lane = { key, topic, partition, queue: [{ record, resolve }] };
    this.#lanes.set(key, lane);
    // Other records of this turn of the event loop join the first batch.
    setImmediate(() => void this.#drain(lane));
  }

  async #drain(lane: Lane): Promise<void> {
    const { queue } = lane;
    while (queue.length > 0) {
      let count = 1;
      for (
        let sizeBytes = sizeOf(queue[0]!.record);
        count < Math.min(queue.length, BATCH_RECORDS_MAX);
        count++
      ) {
        sizeBytes += sizeOf(queue[count]!.record);
        if (sizeBytes > BATCH_SIZE_BYTES) break;
      }
      const batch = queue.splice(0, count);
      try {
        await this.#write(lane, batch);
      } catch (error) {
        // The batch may have been written, so its sequence numbers must not be used for other records.
        this.#identity = null;
        // Those that wait would fail likewise, each after another timeout.
        for (const pending of [...batch, ...queue.splice(0)]) settle(pending, error as Error);
      }
    }
    this.#lanes.delete(lane.key);
  }

  async #write(lane: Lane, batch: readonly Pending[], mayRenewId = true): Promise<void> {
    if (batch.length === 0) return;
    const { key, partition, topic } = lane;
    this.#identity ??= requestProducerId(this.#cluster).then((id) => ({ ...id, sequences: new Map() }));
    const { producerEpoch, producerId, sequences } = await this.#identity;
    while (this.#turnRecords >= TURN_RECORDS_MAX) await new Promise((resolve) => setImmediate(resolve));
    if (this.#turnRecords === 0) setImmediate(this.#endTurn);
    this.#turnRecords += batch.length;
    const baseSequence = sequences.get(key) ?? 0;
    const records = batch.map(({ record }) => record);
    const bytes = buildBatch({ records, producerId, producerEpoch, baseSequence });
    const result = await sendBatch(this.#cluster, { topic, partition, records: bytes }, (isStale) => {
      if (isStale) this.#topics.delete(topic);
      return this.#topic(topic);
    });
    const { baseOffset, errorCode, logAppendTimeMs } = result;
    if (errorCode === ErrorCode.NONE) {
      sequences.set(key, (baseSequence + batch.length) % 2 ** 31);
      for (const [index, pending] of batch.entries()) {
        const timestamp = logAppendTimeMs >= 0 ? logAppendTimeMs : pending.record.timestamp;
        settle(pending, { partition, offset: baseOffset + index, timestamp });
      }
      return;
    }
    const errorOf = (message: string | null | undefined): Error =>
      new ResponseError(errorCode, `Topic ${topic}, partition ${partition}`, message ?? result.errorMessage);
    if (sequenceErrorCodes.has(errorCode) && mayRenewId && !result.isRetry) {
      this.#identity = null;
      return this.#write(lane, batch, false);
    }
    if (!recordErrorCodes.has(errorCode)) throw errorOf(null);
    const reasons = new Map(result.recordErrors.map((one) => [one.batchIndex, one.batchIndexErrorMessage]));
    const others = batch.filter((pending, index) => {
      const isRejected = batch.length === 1 || reasons.has(index);
      if (isRejected) settle(pending, errorOf(reasons.get(index)));
      return !isRejected;
    });
    // In halves, because a broker may name only the first invalid record, or none.
    const middle = Math.ceil(others.length / 2);
    await this.#write(lane, others.slice(0, middle));
    await this.#write(lane, others.slice(middle));
  }

  readonly #endTurn = (): void => {
    this.#turnRecords = 0;
  };

  #topic(name: string): Promise<Topic> {
    const nowMs = performance.now();
    if (nowMs > this.#topicsExpireMs) {
      this.#topics.clear();
      this.#topicsExpireMs = nowMs + METADATA_AGE_MS_MAX;
    }
    const cached = this.#topics.get(name);
    if (cached !== undefined) return cached;
    const describe = async (): Promise<Topic> => {
      const topic = (await this.#cluster.describe([name], true)).topics[0]!;
      check(topic.errorCode, `Topic ${name}`);
      return topic;
    };
    const topic = this.#cluster.retrying(describe, () => performance.now() < nowMs + AUTO_CREATION_WAIT_MS);
    this.#topics.set(name, topic);
    topic.catch(() => this.#topics.delete(name));
    return topic;
  }
}

const sizeOf = ({ headers = [], key, value }: NewRecord): number =>
  headers.reduce(
    (sum, header) => sum + header.key.length + (header.value?.length ?? 0) + 4,
    (key?.length ?? 0) + (value?.length ?? 0) + 16,
  );
