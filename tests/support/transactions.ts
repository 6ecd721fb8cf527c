/** A transactional producer of either transaction version, for a simulated broker. */
import {
  AddOffsetsToTxnRequest,
  AddOffsetsToTxnResponse,
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
  EndTxnRequest,
  EndTxnResponse,
  errorName,
  FetchRequest,
  FetchResponse,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  InitProducerIdRequest,
  InitProducerIdResponse,
  ProduceRequest,
  ProduceResponse,
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponse,
} from '../../protocol';
import { batchPositions, isControl, recordsOf } from '../../protocol/batch';
import { textBatch } from './fixtures';
import { elapse } from './memory-client';
import { type SimulatedBroker, startSimulatedBroker } from './simulated-broker';

const smallTopics = { 'transaction.state.log.num.partitions': '3', 'offsets.topic.num.partitions': '3' };

/** A broker with few partitions for transactions and groups, whose coordinators are loaded. */
export async function startTransactionBroker(
  overrides: Readonly<Record<string, string>> = {},
): Promise<SimulatedBroker> {
  const broker = await startSimulatedBroker({ ...smallTopics, ...overrides });
  await broker.request(FindCoordinatorRequest, FindCoordinatorResponse, 3, { key: 'any', keyType: 0 });
  await broker.request(FindCoordinatorRequest, FindCoordinatorResponse, 3, { key: 'any', keyType: 1 });
  return broker;
}

const CONCURRENT_TRANSACTIONS = 51;

export interface WriterOptions {
  /** 1: partitions are added by separate requests (KIP-98); 2: by writing to them (KIP-890). */
  readonly version?: 1 | 2;
  readonly timeoutMs?: number;
}

/** A producer with a transactional id. Every call returns the name of the error, `NONE` for none. */
export class TransactionalWriter {
  producerId = -1;
  producerEpoch = -1;
  readonly version: 1 | 2;
  readonly #timeoutMs: number;
  readonly #sequences = new Map<string, number>();

  constructor(
    readonly broker: SimulatedBroker,
    readonly transactionalId: string,
    { timeoutMs = 60_000, version = 2 }: WriterOptions = {},
  ) {
    this.version = version;
    this.#timeoutMs = timeoutMs;
  }

  /** Retries until the transaction of the previous producer has ended, as clients do. */
  async init(): Promise<string> {
    for (;;) {
      const errorCode = await this.initOnce();
      if (errorCode !== errorName(CONCURRENT_TRANSACTIONS)) return errorCode;
      await elapse(this.broker.world, 20);
    }
  }

  async initOnce(): Promise<string> {
    const response = await this.broker.request(InitProducerIdRequest, InitProducerIdResponse, 5, {
      transactionalId: this.transactionalId,
      transactionTimeoutMs: this.#timeoutMs,
      producerId: -1,
      producerEpoch: -1,
    });
    if (response.errorCode === 0) this.#goOn(response);
    return errorName(response.errorCode);
  }

  #goOn({ producerEpoch, producerId }: { producerId: number; producerEpoch: number }): void {
    this.producerId = producerId;
    this.producerEpoch = producerEpoch;
    this.#sequences.clear();
  }

  async add(topic: string, partition = 0): Promise<string> {
    const response = await this.broker.request(AddPartitionsToTxnRequest, AddPartitionsToTxnResponse, 3, {
      v3AndBelowTransactionalId: this.transactionalId,
      v3AndBelowProducerId: this.producerId,
      v3AndBelowProducerEpoch: this.producerEpoch,
      v3AndBelowTopics: [{ name: topic, partitions: [partition] }],
    });
    return errorName(response.resultsByTopicV3AndBelow[0]!.resultsByPartition[0]!.partitionErrorCode);
  }

  /** Writes each word as a record. */
  async write(topic: string, text: string, partition = 0): Promise<string> {
    if (this.version === 1) {
      const added = await this.add(topic, partition);
      if (added !== 'NONE') return added;
    }
    return this.produce(topic, text, partition);
  }

  async produce(topic: string, text: string, partition = 0): Promise<string> {
    const topicPartition = `${topic}-${partition}`;
    const sequence = this.#sequences.get(topicPartition) ?? 0;
    const records = textBatch(text, {
      producer: `${this.producerId}/${this.producerEpoch}/${sequence}`,
      isTransactional: true,
    });
    const response = await this.broker.request(
      ProduceRequest,
      ProduceResponse,
      this.version === 1 ? 11 : 12,
      {
        transactionalId: this.transactionalId,
        acks: -1,
        timeoutMs: 30_000,
        topicData: [{ name: topic, partitionData: [{ index: partition, records }] }],
      },
    );
    const { errorCode } = response.responses[0]!.partitionResponses[0]!;
    if (errorCode === 0) this.#sequences.set(topicPartition, sequence + text.split(' ').length);
    return errorName(errorCode);
  }

  async commitOffset(
    groupId: string,
    topic: string,
    committedOffset: number,
    member: { readonly generationIdOrMemberEpoch?: number; readonly memberId?: string } = {},
    committedLeaderEpoch = -1,
  ): Promise<string> {
    const { producerEpoch, producerId, transactionalId } = this;
    if (this.version === 1) {
      const body = { transactionalId, producerId, producerEpoch, groupId };
      const added = await this.broker.request(AddOffsetsToTxnRequest, AddOffsetsToTxnResponse, 4, body);
      if (added.errorCode !== 0) return errorName(added.errorCode);
    }
    const response = await this.broker.request(
      TxnOffsetCommitRequest,
      TxnOffsetCommitResponse,
      this.version === 1 ? 4 : 5,
      {
        transactionalId,
        groupId,
        producerId,
        producerEpoch,
        ...member,
        topics: [
          {
            name: topic,
            partitions: [
              { partitionIndex: 0, committedOffset, committedLeaderEpoch, committedMetadata: null },
            ],
          },
        ],
      },
    );
    return errorName(response.topics[0]!.partitions[0]!.errorCode);
  }

  commit(): Promise<string> {
    return this.end(true);
  }

  abort(): Promise<string> {
    return this.end(false);
  }

  async end(committed: boolean): Promise<string> {
    const { producerEpoch, producerId, transactionalId } = this;
    const version = this.version === 1 ? 4 : 5;
    const body = { transactionalId, producerId, producerEpoch, committed };
    const response = await this.broker.request(EndTxnRequest, EndTxnResponse, version, body);
    if (response.errorCode === 0 && this.version === 2) this.#goOn(response);
    return errorName(response.errorCode);
  }
}

/**
 * The records that a reader of committed data shows, computed as clients do: `value` words without
 * those of aborted transactions.
 */
export async function committedValues(
  broker: SimulatedBroker,
  topic: string,
  partition = 0,
): Promise<string> {
  const { words, lastStableOffset } = await readCommitted(broker, topic, partition);
  return `${words.join(' ')} | ${lastStableOffset}`;
}

async function readCommitted(
  broker: SimulatedBroker,
  topic: string,
  partition: number,
): Promise<{ words: string[]; lastStableOffset: number }> {
  const response = await broker.request(FetchRequest, FetchResponse, 12, {
    maxWaitMs: 0,
    minBytes: 0,
    isolationLevel: 1,
    topics: [{ topic, partitions: [{ partition, fetchOffset: 0, partitionMaxBytes: 1 << 20 }] }],
  });
  const { abortedTransactions, errorCode, lastStableOffset, records } = response.responses[0]!.partitions[0]!;
  if (errorCode !== 0) throw new Error(errorName(errorCode));
  const begins = [...(abortedTransactions ?? [])];
  const aborted = new Set<number>();
  const words: string[] = [];
  for (const at of records === null ? [] : batchPositions(records)) {
    const producerId = Number(records!.readBigInt64BE(at + 43));
    const first = recordsOf(records!, at);
    if (isControl(records!, at)) {
      aborted.delete(producerId);
      continue;
    }
    for (const { offset, value } of first) {
      for (const [nth, begin] of begins.entries()) {
        if (begin.producerId !== producerId || begin.firstOffset > offset) continue;
        aborted.add(producerId);
        begins.splice(nth, 1);
        break;
      }
      if (!aborted.has(producerId)) words.push(String(value));
    }
  }
  return { words, lastStableOffset };
}
