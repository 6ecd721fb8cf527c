/**
 * What the Produce requests of one connection reveal about how an application calls KafkaJS's `send()`. No broker sees a
 * call, so this decides what a stop or a crash may do to it. See docs/internals/decisions/0039-old-producers.md.
 */
import type { ProduceRequest } from '../../protocol';
import {
  compressionOf,
  HEADER_SIZE_BYTES,
  leaderEpochOf,
  producerEpochOf,
  producerIdOf,
  recordCountOf,
} from '../../protocol/batch';

/** A request that follows a response this soon may have been queued in the client. */
const QUEUED_MS = 30;

const firstBatchOf = ({ topicData }: ProduceRequest) => topicData[0]?.partitionData[0]?.records;

/**
 * KafkaJS gives an epoch even without idempotence, where other clients give -1. Those must get Kafka's errors: forwarding
 * and dismissal can store a batch twice, which only idempotence prevents.
 */
export function hasProducerEpoch(request: ProduceRequest): boolean {
  const batch = firstBatchOf(request);
  return batch != null && batch.length >= HEADER_SIZE_BYTES && producerEpochOf(batch, 0) >= 0;
}

export class ProducerHabits {
  expectsResponses = true;
  /** When its last Produce response was ready. */
  respondedMs = Number.NEGATIVE_INFINITY;
  /** Of its last transactional batch. null unless it writes as KafkaJS does. */
  transactionalProducer: { readonly producerId: number; readonly producerEpoch: number } | null = null;
  /** Its batches have leader epoch 0, where Java's producer gives -1. */
  #writesAsKafkaJs = false;
  #isIdempotent = false;
  #compresses = false;
  /** A request has had several records, so its calls probably go to several brokers. */
  #sendsSeveral = false;
  #hasQueued = false;

  /** Only for a request that `hasProducerEpoch`. */
  note(request: ProduceRequest, nowMs: number): void {
    const { acks, topicData, transactionalId } = request;
    const batch = firstBatchOf(request)!;
    this.expectsResponses = acks !== 0;
    this.#writesAsKafkaJs = leaderEpochOf(batch, 0) === 0;
    const producerId = producerIdOf(batch, 0);
    if (this.#writesAsKafkaJs && transactionalId !== null)
      this.transactionalProducer = { producerId, producerEpoch: producerEpochOf(batch, 0) };
    this.#isIdempotent = producerId >= 0;
    this.#compresses ||= compressionOf(batch, 0) !== 0;
    this.#sendsSeveral ||=
      topicData.length > 1 || topicData[0]!.partitionData.length > 1 || recordCountOf(batch, 0) > 1;
    this.#hasQueued ||= nowMs - this.respondedMs < QUEUED_MS;
  }

  /**
   * Whether a call can wait between finding this connection open and writing to it: to compress, to add partitions to its
   * transaction, or behind another idempotent call. If the connection ends just then, no broker gets those records.
   */
  get mayWait(): boolean {
    if (!this.expectsResponses) return false;
    if (this.#compresses || this.transactionalProducer !== null) return true;
    return this.#isIdempotent && this.#sendsSeveral && this.#hasQueued;
  }

  /**
   * Whether an error for a stored request can save other records of its call, at the price of duplicates. A transaction would
   * commit those, so it is left to the check of its commit.
   */
  get gainsFromRepeating(): boolean {
    return this.#writesAsKafkaJs && this.#sendsSeveral && this.transactionalProducer === null;
  }
}
