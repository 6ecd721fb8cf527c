/**
 * What the Produce requests of one connection reveal about how an application calls KafkaJS's `send()`. No broker sees a
 * call, so this decides what a stop or a crash may do to it. See docs/internals/decisions/0039-old-producers.md.
 */
import type { ProduceRequest } from '../../protocol';
import {
  baseTimestampOf,
  compressionOf,
  HEADER_SIZE_BYTES,
  leaderEpochOf,
  maxTimestampOf,
  producerEpochOf,
  producerIdOf,
  recordCountOf,
} from '../../protocol/batch';

/** A request that follows a response this soon may have been queued in the client. */
const QUEUED_MS = 30;
/** If a client's calls may wait before they write, a wrong guess loses records. So it counts as idle only after this silence. */
export const SILENCE_MS = 1_500;

const firstBatchOf = ({ topicData }: ProduceRequest) => topicData[0]?.partitionData[0]?.records;

/** Whether KafkaJS could have written the request's first batch. null if it has none, as a retry of KafkaJS may. */
export function writesAsKafkaJs(request: ProduceRequest, clientId: string | null): boolean | null {
  const batch = firstBatchOf(request);
  if (batch == null || batch.length < HEADER_SIZE_BYTES) return null;
  // Java, aiokafka, kafka-python and kafka-go give -1 as the leader epoch. Without idempotence, the others do as the producer epoch.
  if (leaderEpochOf(batch, 0) !== 0 || producerEpochOf(batch, 0) < 0) return false;
  // Sarama leaves out the maximum timestamp before 1.45.1, and always names its software from 1.46 on.
  return clientId !== 'sarama' && (maxTimestampOf(batch, 0) >= 0 || baseTimestampOf(batch, 0) < 0);
}

export class ProducerHabits {
  expectsResponses = true;
  /** When its last Produce response was ready. */
  respondedMs = Number.NEGATIVE_INFINITY;
  /** Of its last batch, if that was transactional. A producer with a transactional id may also write outside transactions. */
  transactionalProducer: { readonly producerId: number; readonly producerEpoch: number } | null = null;
  #isIdempotent = false;
  /** It has compressed a batch, or used a transaction. */
  #preparesCalls = false;
  /** A request has had several records, so its calls probably go to several brokers. */
  #sendsSeveral = false;
  #hasQueued = false;

  /** Only for a request that `writesAsKafkaJs`. */
  note(request: ProduceRequest, nowMs: number): void {
    const { acks, topicData, transactionalId } = request;
    const batch = firstBatchOf(request)!;
    this.expectsResponses = acks !== 0;
    const producerId = producerIdOf(batch, 0);
    this.transactionalProducer =
      transactionalId === null ? null : { producerId, producerEpoch: producerEpochOf(batch, 0) };
    this.#isIdempotent = producerId >= 0;
    this.#preparesCalls ||= compressionOf(batch, 0) !== 0 || transactionalId !== null;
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
    if (this.#preparesCalls) return true;
    return this.#isIdempotent && this.#sendsSeveral && this.#hasQueued;
  }

  /**
   * Whether an error for a stored request can save other records of its call, at the price of duplicates. A transaction would
   * commit those, so it is left to the check of its commit.
   */
  get gainsFromRepeating(): boolean {
    return this.#sendsSeveral && this.transactionalProducer === null;
  }
}
