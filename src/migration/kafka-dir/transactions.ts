/** Ends the transactions that were open when a broker stopped: committed if that was decided, else aborted. */
import { batchPositions, buildEndMarker, isControl, recordsOf } from '../../../protocol/batch';
import { readTransaction, transactionRecord } from '../../coordinator/transaction/records';
import {
  completed,
  hasPartition,
  isPrepared,
  nextEpoch,
  prepared,
  type Transaction,
} from '../../coordinator/transaction/transaction';
import type { TopicPartition } from '../../coordinator/transaction/types';
import type { ProducerDescription } from '../../partition/types';
import type { MachineRecord } from '../../replicated/machine';
import { KafkaDirectoryError } from './errors';
import type { BatchChunk } from './segments';

/** The version of the records that this release writes for a new cluster. */
const TRANSACTION_VERSION = 2;

export class TransactionOutcomes {
  readonly #nowMs: number;
  /** The unfinished transactions, all decided, by producer id. */
  readonly #decided = new Map<number, Transaction>();
  /** The highest producer id seen; -1 if none. */
  producerIdMax = -1;
  /** Of the coordinators that have written markers. A partition rejects markers of a lower epoch. */
  coordinatorEpochMax = 0;
  /** Producers whose transactions got an abort marker here. */
  readonly aborted = new Set<number>();

  constructor(nowMs: number) {
    this.#nowMs = nowMs;
  }

  /** Replays a partition of `__transaction_state`. Returns its records as they are once all transactions have ended. */
  async replay(chunks: AsyncIterable<BatchChunk>): Promise<readonly MachineRecord[]> {
    const latest = new Map<string, Transaction>();
    for await (const { batches } of chunks) {
      for (const at of batchPositions(batches)) {
        for (const record of isControl(batches, at) ? [] : recordsOf(batches, at)) {
          const read = decoded(record);
          if (read?.transaction === null) latest.delete(read.transactionalId);
          else if (read !== null) latest.set(read.transactionalId, read.transaction);
        }
      }
    }
    return [...latest.values()].map((each) => transactionRecord(this.#end(each), TRANSACTION_VERSION));
  }

  #end(transaction: Transaction): Transaction {
    const { nextProducerId, producerEpoch, producerId, state } = transaction;
    // An id above 2^53 is a bigint. The import refuses it.
    this.producerIdMax = Math.max(this.producerIdMax, Number(producerId), Number(nextProducerId));
    // The new epoch fences a producer that is still running, so that it cannot commit the rest.
    const decided =
      state === 'Ongoing'
        ? prepared(transaction, false, this.#nowMs, { producerEpoch: nextEpoch(producerEpoch) })
        : transaction;
    if (!isPrepared(decided)) return transaction;
    this.#decided.set(producerId, decided);
    return completed(decided, this.#nowMs);
  }

  isCommitted(producerId: number, partition: TopicPartition): boolean {
    const transaction = this.#decided.get(producerId);
    return transaction?.state === 'PrepareCommit' && hasPartition(transaction.partitions, partition);
  }

  /** The markers that end the open transactions of a partition, as consecutive batches from `endOffset` on. */
  markers(
    partition: TopicPartition,
    producers: Iterable<ProducerDescription>,
    { endOffset, leaderEpoch }: { readonly endOffset: number; readonly leaderEpoch: number },
  ): readonly Buffer[] {
    const markers: Buffer[] = [];
    for (const { coordinatorEpoch, producerEpoch, producerId, transactionStartOffset } of producers) {
      this.coordinatorEpochMax = Math.max(this.coordinatorEpochMax, coordinatorEpoch);
      if (transactionStartOffset < 0) continue;
      const isCommit = this.isCommitted(producerId, partition);
      if (!isCommit) this.aborted.add(producerId);
      const marker = buildEndMarker({
        isCommit,
        producerId,
        producerEpoch: Math.max(producerEpoch, this.#decided.get(producerId)?.producerEpoch ?? 0),
        coordinatorEpoch: Math.max(coordinatorEpoch, 0),
        timestampMs: this.#nowMs,
        baseOffset: endOffset + markers.length,
        leaderEpoch,
      });
      markers.push(marker);
    }
    return markers;
  }
}

function decoded(record: MachineRecord & { readonly offset: number }): ReturnType<typeof readTransaction> {
  try {
    return readTransaction(record);
  } catch (error) {
    throw new KafkaDirectoryError(`the record at offset ${record.offset}: ${(error as Error).message}`);
  }
}
