/** Responses to DescribeTransactions and ListTransactions (KIP-664). */
import { ErrorCode } from '../../../protocol';
import type { TransactionShard } from './shard';
import type { DescribedTransaction, ListedTransactions, TransactionFilter } from './types';

/** @param shard  null: the transactions are not known here. */
export function describeTransaction(
  shard: TransactionShard | null,
  transactionalId: string,
): DescribedTransaction {
  const transaction = shard?.transactions.get(transactionalId);
  if (transaction === undefined) {
    return {
      errorCode: ErrorCode.TRANSACTIONAL_ID_NOT_FOUND,
      transactionalId,
      state: '',
      timeoutMs: 0,
      startTimeMs: 0,
      producerId: 0,
      producerEpoch: 0,
      topics: [],
    };
  }
  const { partitions, producerEpoch, producerId, startMs, state, timeoutMs } = transaction;
  const missing = shard?.endings.get(transactionalId)?.markers?.missing ?? partitions;
  return {
    errorCode: ErrorCode.NONE,
    transactionalId,
    state,
    timeoutMs,
    startTimeMs: startMs,
    producerId,
    producerEpoch,
    topics: [...missing].map(([topic, indexes]) => ({ topic, partitions: [...indexes] })),
  };
}

export function listTransactions(
  { transactions }: TransactionShard,
  { durationMs, producerIds, states }: TransactionFilter,
  nowMs: number,
): ListedTransactions['transactions'] {
  const [idSet, stateSet] = [new Set(producerIds), new Set(states)];
  const listed: ListedTransactions['transactions'][number][] = [];
  for (const { producerId, startMs, state, transactionalId } of transactions.values(states)) {
    const isListed =
      (producerIds.length === 0 || idSet.has(producerId)) &&
      (states.length === 0 || stateSet.has(state)) &&
      (durationMs < 0 || nowMs - startMs > durationMs);
    if (isListed) listed.push({ transactionalId, producerId, transactionState: state });
  }
  return listed;
}
