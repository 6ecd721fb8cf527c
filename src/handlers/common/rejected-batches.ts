/**
 * Keeps a producer's later batches from overtaking one that was rejected and will be retried. A partition that knows the
 * producer does this by its sequence numbers. One that does not would accept any sequence, and librdkafka takes the
 * success of a later batch as proof of the earlier ones. See docs/internals/decisions/0037-rejected-batches.md.
 */
import { ErrorCode, errorOf, type ProduceRequest } from '../../../protocol';
import {
  baseSequenceOf,
  HEADER_SIZE_BYTES,
  magicOf,
  producerEpochOf,
  producerIdOf,
  recordCountOf,
} from '../../../protocol/batch';
import type { MonotonicClock } from '../../host/host';
import type { ConnectionDetails } from '../../telemetry/counters';

type Topic = ProduceRequest['topicData'][number];
type Client = Pick<ConnectionDetails, 'software'>;

/** A batch of an idempotent producer. The topic is as the request names it, because this broker may not know it yet. */
export interface SequencedBatch {
  readonly topic: string;
  readonly index: number;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly recordCount: number;
  /** Its sender, which may split a batch that is too large. */
  readonly client?: Client | undefined;
}

/** The rejections of one epoch of a producer in one partition. */
interface Rejections {
  readonly createdMs: number;
  /** The batch that must come first, and when it was last rejected. */
  firstSequence: number;
  firstRejectedMs: number;
  /** The batch that was rejected most recently. A batch that does not follow it is a retry. */
  latestSequence: number;
}

/** About 2 MB, and 5 MB with the longest topic names. */
export const REJECTIONS_MAX = 10_000;
/** A producer that retries a later batch, but has not sent the first one for this long, has given that one up. */
export const GIVEN_UP_MS = 5_000;
/** After this time without any rejection, no batch that was sent behind one is still on its way. */
export const FORGOTTEN_MS = 300_000;
/** No client still writes to the leader of this long ago: it is twice the default of `metadata.max.age.ms`. */
export const SETTLED_MS = 600_000;
const TOPIC_NAME_LENGTH_MAX = 249;

/** Not retriable in the protocol, but librdkafka or Java sends the records again. */
const ALSO_RETRIED: ReadonlySet<number> = new Set<number>([
  ErrorCode.BROKER_NOT_AVAILABLE,
  ErrorCode.UNKNOWN_PRODUCER_ID,
]);

export const isRetried = (errorCode: number): boolean =>
  errorOf(errorCode)?.retriable === true || ALSO_RETRIED.has(errorCode);

/** Sequences wrap from 2^31 - 1 to 0. */
const follows = (sequence: number, other: number): boolean =>
  sequence !== other && ((sequence - other) & 0x4000_0000) === 0;

const keyOf = ({ index, producerEpoch, producerId, topic }: SequencedBatch): string =>
  [producerId, producerEpoch, index, topic].join(' ');

/** null unless a producer can retry the batch under its sequence number. The records need not be valid. */
export function sequencedBatch(
  acks: number,
  { name, topicId }: Topic,
  { index, records }: Topic['partitionData'][number],
  client?: Client,
): SequencedBatch | null {
  if (acks === 0 || records === null || records.length < HEADER_SIZE_BYTES) return null;
  const producerId = producerIdOf(records, 0);
  const topic = name || topicId;
  if (producerId < 0 || magicOf(records, 0) !== 2 || topic.length > TOPIC_NAME_LENGTH_MAX) return null;
  const baseSequence = baseSequenceOf(records, 0);
  if (baseSequence < 0) return null;
  const producerEpoch = producerEpochOf(records, 0);
  const recordCount = recordCountOf(records, 0);
  return { topic, index, producerId, producerEpoch, baseSequence, recordCount, client };
}

export class RejectedBatches {
  readonly #clock: MonotonicClock;
  readonly #hasOtherBrokers: () => boolean;
  readonly #splitsBatches: (client: Client | undefined) => boolean;
  /** The oldest comes first. */
  readonly #byProducer = new Map<string, Rejections>();
  #lastRejectedMs = 0;
  #hasOverflowed = false;

  /** @param splitsBatches  Whether the client sends the records of a batch that is too large again, in smaller batches. */
  constructor(
    clock: MonotonicClock,
    hasOtherBrokers: () => boolean,
    splitsBatches: (client: Client | undefined) => boolean,
  ) {
    this.#clock = clock;
    this.#hasOtherBrokers = hasOtherBrokers;
    this.#splitsBatches = splitsBatches;
  }

  get count(): number {
    return this.#byProducer.size;
  }

  /**
   * Whether a partition that cannot check the producer's sequence may continue from this batch. If not, the batch
   * needs a retriable error, which the caller reports to `rejected` like any other.
   */
  mayBegin(batch: SequencedBatch, ledForMs: number): boolean {
    this.#forgetIfQuiet();
    const known = this.#byProducer.get(keyOf(batch));
    if (known !== undefined) return this.#isFirst(batch.baseSequence, known);
    // An earlier batch may have failed without a trace here. Clients retry from their oldest batch, so one rejection
    // finds out.
    const mayBeElsewhere = ledForMs < SETTLED_MS && this.#hasOtherBrokers();
    return batch.baseSequence === 0 || !(this.#hasOverflowed || mayBeElsewhere);
  }

  /** Call it before the next request of the batch's connection is appended. */
  rejected(batch: SequencedBatch | null, errorCode: number): void {
    if (batch === null) return;
    // This error is about an earlier batch, so it does not say whether this one will come again. If it was injected for
    // the first batch, Java's client retries that.
    const isOutOfOrder = errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
    if (isOutOfOrder && batch.baseSequence > 0) return;
    this.#forgetIfQuiet();
    const isSplit =
      errorCode === ErrorCode.MESSAGE_TOO_LARGE && batch.recordCount > 1 && this.#splitsBatches(batch.client);
    if (isOutOfOrder || isSplit || isRetried(errorCode)) this.#expect(batch);
    else this.#giveUp(batch);
  }

  /** The batch will not come again. If it was the first, its successor takes its place. */
  #giveUp(batch: SequencedBatch): void {
    const { baseSequence, recordCount } = batch;
    const key = keyOf(batch);
    const known = this.#byProducer.get(key);
    const isFirst = known === undefined ? baseSequence === 0 : this.#isFirst(baseSequence, known);
    if (!isFirst) return;
    this.#byProducer.delete(key);
    if (this.#hasOtherBrokers())
      this.#expect({ ...batch, baseSequence: (baseSequence + recordCount) & 0x7fff_ffff });
  }

  #expect(batch: SequencedBatch): void {
    const { baseSequence } = batch;
    const nowMs = this.#clock.nowMs();
    this.#lastRejectedMs = nowMs;
    const key = keyOf(batch);
    const known = this.#byProducer.get(key);
    if (known === undefined) {
      if (!this.#makeRoom(nowMs)) return;
      this.#byProducer.set(key, {
        createdMs: nowMs,
        firstSequence: baseSequence,
        firstRejectedMs: nowMs,
        latestSequence: baseSequence,
      });
      return;
    }
    if (this.#isFirst(baseSequence, known)) {
      known.firstSequence = baseSequence;
      known.firstRejectedMs = nowMs;
    }
    known.latestSequence = baseSequence;
  }

  /** For a request that does not reach its handler. */
  rejectedAll({ acks, topicData }: ProduceRequest, errorCode: number, client?: Client): void {
    for (const topic of topicData)
      for (const data of topic.partitionData)
        this.rejected(sequencedBatch(acks, topic, data, client), errorCode);
  }

  acknowledged(batch: SequencedBatch): void {
    if (this.#byProducer.size === 0) return;
    this.#forgetIfQuiet();
    const key = keyOf(batch);
    const known = this.#byProducer.get(key);
    if (known !== undefined && !follows(known.firstSequence, batch.baseSequence))
      this.#byProducer.delete(key);
  }

  /** Whether no batch before this one is expected any more. */
  #isFirst(sequence: number, { firstRejectedMs, firstSequence, latestSequence }: Rejections): boolean {
    if (!follows(sequence, firstSequence)) return true;
    return !follows(sequence, latestSequence) && this.#clock.nowMs() - firstRejectedMs >= GIVEN_UP_MS;
  }

  /** A young entry stays. Otherwise a crowd of producers could each lose theirs before the retry that needs it. */
  #makeRoom(nowMs: number): boolean {
    if (this.#byProducer.size < REJECTIONS_MAX) return true;
    this.#hasOverflowed = true;
    const [key, { createdMs }] = this.#byProducer.entries().next().value!;
    return nowMs - createdMs >= GIVEN_UP_MS && this.#byProducer.delete(key);
  }

  #forgetIfQuiet(): void {
    if (this.#byProducer.size === 0 && !this.#hasOverflowed) return;
    if (this.#clock.nowMs() - this.#lastRejectedMs < FORGOTTEN_MS) return;
    this.#byProducer.clear();
    this.#hasOverflowed = false;
  }
}
