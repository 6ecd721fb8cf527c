import { concerning, KafkaDirectoryError } from '../errors';
import type { PartitionFolder } from '../log-directory';
import { mostComplete, type PlannedPartition } from './planned-topic';
import { DamagedReplicaError, type SourceListener, SourceLog } from './source-log';

/**
 * Calls `read` with one replica after another until one is intact. Parts of different replicas are never joined, because
 * each is compacted separately: one may still have a record whose tombstone the other has already removed.
 *
 * @param read  Also gets the replicas that have not been tried. It must undo its work before it rejects.
 * @throws KafkaDirectoryError
 */
export async function readIntactReplica<T>(
  { alternatives, highWatermark, source }: PlannedPartition,
  listener: SourceListener,
  read: (log: SourceLog, untried: readonly PartitionFolder[]) => Promise<T>,
): Promise<T> {
  const problems: string[] = [];
  let untried = alternatives;
  let log = new SourceLog(source, listener);
  for (;;) {
    const { path, startOffset } = log.folder;
    try {
      const result = await concerning(path, () => read(log, untried));
      for (const problem of problems)
        listener.warn(`${problem}. Imported ${path} instead, which ends at offset ${log.endOffset}`);
      return result;
    } catch (error) {
      const { cause, message } = error as Error;
      if (!(cause instanceof DamagedReplicaError)) throw error;
      problems.push(message);
      if (untried.length === 0) throw new KafkaDirectoryError(problems.join('. '), { cause });
    }
    const next = await mostComplete(untried);
    untried = untried.filter((other) => other !== next);
    // A follower learns of deleted records later than its leader.
    const folder = { ...next, startOffset: Math.max(next.startOffset, startOffset) };
    log = new SourceLog(folder, listener, highWatermark);
  }
}
