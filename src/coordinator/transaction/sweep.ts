/** Deletes unused transactional ids: after their time, or early to free memory. */
import type { MachineRecord, Runtime } from '../../replicated/machine';
import { transactionTombstone } from './records';
import type { TransactionShard } from './shard';
import { type IdleQueue, transactionBytes } from './table';
import type { Transaction } from './transaction';

/** An operation of the regular sweep is small, because all shards run one in the same turn of the event loop. */
const SWEEP_BYTES = 8 << 10;
const EARLY_BYTES_MAX = 64 << 10;
/** An operation takes no more of a queue than this, so that the queues of all shards age evenly. */
const EARLY_QUEUE_SHARE = 1 / 16;

export const hasIdleIds = ({ transactions }: TransactionShard, cutoffMs: number): boolean =>
  transactions.idleAt(cutoffMs).next().done !== true;

/** Deletes ids in one operation until it has freed `bytes`, and reports their number. */
function deleteIds(
  runtime: Runtime<TransactionShard>,
  select: (shard: TransactionShard, nowMs: number) => Iterable<Transaction>,
  bytes: number,
  done: (count: number) => void,
): void {
  runtime.operate(
    (shard, nowMs) => {
      const records: MachineRecord[] = [];
      let freedBytes = 0;
      for (const transaction of select(shard, nowMs)) {
        records.push(transactionTombstone(transaction.transactionalId));
        freedBytes += transactionBytes(transaction);
        if (freedBytes >= bytes) break;
      }
      return { records, response: records.length };
    },
    ({ response }) => done(response ?? 0),
  );
}

/** Deletes ids whose last transaction, or last producer, is older than `expirationMs`. */
export function expireTransactionalIds(
  runtime: Runtime<TransactionShard>,
  expirationMs: number,
  bytesPerOperation = SWEEP_BYTES,
): void {
  deleteIds(
    runtime,
    ({ transactions }, nowMs) => transactions.idleAt(nowMs - expirationMs),
    bytesPerOperation,
    (count) => {
      if (count > 0) expireTransactionalIds(runtime, expirationMs, bytesPerOperation);
    },
  );
}

interface ExpiryCandidate {
  readonly runtime: Runtime<TransactionShard>;
  readonly queue: IdleQueue;
}

/**
 * The queue with the longest idle id, among those that are at least half as large as the largest. Smaller ones are
 * spared even if the large ones have only recent ids, which is the case during a flood.
 */
export function nextToExpire(
  runtimes: readonly Runtime<TransactionShard>[],
  cutoffMs: number,
): ExpiryCandidate | null {
  const all = runtimes.flatMap((runtime) =>
    Array.from(runtime.machine.transactions.queues(), (queue) => ({ runtime, queue })),
  );
  const largestBytes = all.reduce((bytes, { queue }) => Math.max(bytes, queue.sizeBytes), 0);
  let found: ExpiryCandidate | null = null;
  let oldestMs = cutoffMs;
  for (const candidate of all) {
    if (!candidate.runtime.isReady || candidate.queue.sizeBytes < largestBytes / 2) continue;
    const [oldest] = candidate.queue.idleAt(oldestMs);
    if (oldest === undefined) continue;
    found = candidate;
    oldestMs = oldest.updatedMs;
  }
  return found;
}

/** Deletes the oldest ids of `nextToExpire`, and reports their number. */
export function expireEarly(
  runtimes: readonly Runtime<TransactionShard>[],
  cutoffMs: number,
  done: (count: number) => void,
): void {
  const found = nextToExpire(runtimes, cutoffMs);
  if (found === null) return done(0);
  const { queue, runtime } = found;
  deleteIds(
    runtime,
    () => queue.idleAt(cutoffMs),
    Math.min(queue.sizeBytes * EARLY_QUEUE_SHARE, EARLY_BYTES_MAX),
    done,
  );
}
