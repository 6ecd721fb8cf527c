/** The open transactions of the cluster. */
import { ListTransactionsRequest, ListTransactionsResponse } from '../../../../protocol';
import { describeTransaction } from '../../../client/admin/transactions';
import { check } from '../../../client/errors';
import { TRANSACTION_STATE_TOPIC_NAME } from '../../../metadata/internal-topics';
import { uncoveredPartitions, uncoveredText } from '../../../telemetry/hanging-transactions';
import type { Overview } from './api';
import type { Context } from './context';
import { unlessExpected } from './errors';

const LONG_TRANSACTION_MS = 60_000;
const LISTED_MAX = 50;

const exchange = { request: ListTransactionsRequest, response: ListTransactionsResponse };

/** @param nodeIds  The brokers that respond: the others must not hide the transactions of these. */
export async function openTransactions(
  nodeIds: readonly number[],
  { broker, cluster }: Context,
): Promise<Pick<Overview, 'unchecked' | 'transactions'>> {
  const list = async (nodeId: number, durationFilter: number): Promise<string[]> => {
    const { errorCode, transactionStates } = await (await cluster.broker(nodeId)).send(exchange, {
      stateFilters: ['Ongoing', 'PrepareCommit', 'PrepareAbort'],
      producerIdFilters: [],
      durationFilter,
    });
    check(errorCode, `Transactions of broker ${nodeId}`);
    return transactionStates.map(({ transactionalId }) => transactionalId).sort();
  };
  const ids = new Set<string>();
  const unknown = new Set<number>();
  // Long ones first, so that many short ones do not displace them.
  for (const durationMs of [LONG_TRANSACTION_MS, -1]) {
    for (const nodeId of nodeIds) {
      const listed = await list(nodeId, durationMs).catch(unlessExpected);
      if (listed === null) unknown.add(nodeId);
      for (const id of listed ?? []) ids.add(id);
    }
  }
  const unchecked = [...unknown].map((nodeId) => `The open transactions of broker ${nodeId} are unknown.`);
  const { metadata } = broker.services;
  const log = metadata.image.topicsByName.get(TRANSACTION_STATE_TOPIC_NAME);
  const covered = log?.partitions.flatMap(({ index }) =>
    nodeIds.includes(metadata.leadership(log.id, index).leaderId) ? [index] : [],
  );
  const uncovered = uncoveredPartitions(log?.partitions.length ?? 0, covered ?? []);
  if (uncovered.length > 0)
    unchecked.push(`Some open transactions may be missing: ${uncoveredText(uncovered)}.`);
  const transactions: Overview['transactions'] = [];
  for (const transaction of [...ids].slice(0, LISTED_MAX)) {
    const described = await describeTransaction(cluster, transaction).catch(unlessExpected);
    if (described === null) continue;
    const { partitions, producerId, startTimeMs: startedAtMs, state, timeoutMs } = described;
    transactions.push({
      transaction,
      state,
      producerId,
      startedAtMs,
      timeoutMs,
      partitions: [...partitions],
    });
  }
  return { unchecked, transactions };
}
