/** The state of one transactional id, and the steps that all transactions have in common. */
import type { TopicPartition, TransactionState } from './types';

/** Partitions by topic. Contains no empty sets. */
export type PartitionSet = ReadonlyMap<string, ReadonlySet<number>>;

/** Immutable: each step creates a new one. */
export interface Transaction {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
  /** The producer id before the last step, which a client may still use; -1 for none. */
  readonly previousProducerId: number;
  /** For a prepared transaction whose producer has no epochs left: the producer's next id; else -1. */
  readonly nextProducerId: number;
  /**
   * The epoch before the last change that the client requested, so that it can repeat the request; -1 for
   * none. Not in the log: a client that repeats the request to the next coordinator is fenced, as in Kafka.
   */
  readonly lastProducerEpoch: number;
  readonly timeoutMs: number;
  readonly state: TransactionState;
  readonly partitions: PartitionSet;
  /** -1: no open transaction. */
  readonly startMs: number;
  readonly updatedMs: number;
  /** 2: its markers have their own epoch (KIP-890). */
  readonly transactionVersion: number;
}

export const NO_PRODUCER_ID = -1;
export const NO_EPOCH = -1;
const EPOCH_MAX = 0x7fff;
export const NO_PARTITIONS: ReadonlyMap<string, ReadonlySet<number>> = new Map();

/** Clients never get the largest epoch: the coordinator needs it to fence a client with the one before. */
export const isExhausted = (producerEpoch: number): boolean => producerEpoch >= EPOCH_MAX - 1;

export const nextEpoch = (producerEpoch: number): number => Math.min(producerEpoch + 1, EPOCH_MAX);

export const isPrepared = ({ state }: Transaction): boolean =>
  state === 'PrepareCommit' || state === 'PrepareAbort';

/** The last epoch that a client can get; the producer id changes after it. */
export const isLastEpoch = (producerEpoch: number): boolean => producerEpoch === EPOCH_MAX - 1;

/** Every step keeps the producer id of the previous one. */
export function step(from: Transaction, changes: Partial<Transaction>): Transaction {
  return { ...from, previousProducerId: from.producerId, ...changes };
}

export function withPartitions(present: PartitionSet, added: readonly TopicPartition[]): PartitionSet {
  const topics = new Map(present);
  const copied = new Map<string, Set<number>>();
  for (const { topic, partition } of added) {
    if (topics.get(topic)?.has(partition) === true) continue;
    const partitions = copied.get(topic) ?? new Set(present.get(topic));
    copied.set(topic, partitions.add(partition));
    topics.set(topic, partitions);
  }
  return topics;
}

export const hasPartition = (partitions: PartitionSet, { topic, partition }: TopicPartition): boolean =>
  partitions.get(topic)?.has(partition) === true;

export function* eachPartition(partitions: PartitionSet): Generator<TopicPartition> {
  for (const [topic, indexes] of partitions) for (const partition of indexes) yield { topic, partition };
}

/** The transaction is decided: from here on it can only end that way. */
export function prepared(
  from: Transaction,
  isCommit: boolean,
  nowMs: number,
  changes: Partial<Transaction>,
): Transaction {
  return step(from, {
    state: isCommit ? 'PrepareCommit' : 'PrepareAbort',
    nextProducerId: NO_PRODUCER_ID,
    updatedMs: nowMs,
    ...changes,
  });
}

/** All markers are written. */
export function completed(from: Transaction, nowMs: number): Transaction {
  const rotates = from.transactionVersion >= 2 && from.nextProducerId !== NO_PRODUCER_ID;
  return step(from, {
    state: from.state === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort',
    ...(rotates ? { producerId: from.nextProducerId, producerEpoch: 0 } : {}),
    nextProducerId: NO_PRODUCER_ID,
    partitions: NO_PARTITIONS,
    updatedMs: nowMs,
  });
}
