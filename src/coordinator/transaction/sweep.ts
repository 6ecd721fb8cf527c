/** Deletes unused transactional ids. */
import type { MachineRecord, Runtime } from '../../replicated/machine';
import { transactionTombstone } from './records';
import type { TransactionShard } from './shard';
import type { Transaction } from './transaction';

/** Limit of tombstones per operation. */
const RECORDS_MAX = 1_000;

const isIdle = ({ state, updatedMs }: Transaction, cutoffMs: number): boolean =>
  updatedMs <= cutoffMs && (state === 'Empty' || state === 'CompleteCommit' || state === 'CompleteAbort');

export const hasIdleIds = ({ transactions }: TransactionShard, cutoffMs: number): boolean =>
  [...transactions.values()].some((transaction) => isIdle(transaction, cutoffMs));

/** Deletes ids whose last transaction, or last producer, is older than `expirationMs`. */
export function expireTransactionalIds(
  runtime: Runtime<TransactionShard>,
  expirationMs: number,
  recordsMax = RECORDS_MAX,
): void {
  let isMore = false;
  runtime.operate(
    ({ transactions }, nowMs) => {
      const records: MachineRecord[] = [];
      for (const transaction of transactions.values()) {
        if (!isIdle(transaction, nowMs - expirationMs)) continue;
        isMore = records.length === recordsMax;
        if (isMore) break;
        records.push(transactionTombstone(transaction.transactionalId));
      }
      return { records, response: null };
    },
    ({ refused }) => {
      if (refused === null && isMore) expireTransactionalIds(runtime, expirationMs, recordsMax);
    },
  );
}
