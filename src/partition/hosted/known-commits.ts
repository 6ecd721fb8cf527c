/**
 * Raft does not store the commit index, and a saved state has it only as of the last checkpoint. These positions fill the
 * gap, so that a replica does not truncate acknowledged records after a crash either: see `Node.rememberCommit`.
 */
import type { LogPosition } from '../../../raft';
import type { KnownCommit, LogStore, StoredLog } from '../../../storage';
import type { PartitionReplica } from '../replica/partition';

export class KnownCommits {
  readonly #store: Pick<LogStore, 'log'>;
  readonly #positions = new Map<StoredLog, LogPosition>();

  constructor(store: Pick<LogStore, 'log'>) {
    this.#store = store;
  }

  /** Takes what an earlier process has collected. */
  load(commits: readonly KnownCommit[]): void {
    for (const [topicId, partition, index, term] of commits) {
      const log = this.#store.log({ topicId, partition });
      if (log !== undefined) this.#positions.set(log, { index, term });
    }
  }

  of(log: StoredLog): LogPosition | undefined {
    return this.#positions.get(log);
  }

  /** The log has another history now. */
  forget(log: StoredLog): void {
    this.#positions.delete(log);
  }

  /** The positions to store: those of replicated logs that have got records since their last checkpoint. */
  collect(replicas: Iterable<PartitionReplica>): KnownCommit[] {
    for (const { log, membership } of replicas) {
      const { member } = membership;
      if (member === null || !member.isWritten || membership.isOnlyCopy) continue;
      const index = Math.min(member.node.commitIndex, log.durableIndex);
      const term = log.termAt(index) ?? 0;
      // Until a truncation reaches the store, it has uncommitted entries in the place of those that Raft has committed.
      if (term !== member.node.state.log.termAt(index)) continue;
      if (index > (this.of(log)?.index ?? 0)) this.#positions.set(log, { index, term });
    }
    const commits: KnownCommit[] = [];
    for (const [log, { index, term }] of this.#positions) {
      const isCurrent = this.#store.log(log.key) === log && log.termAt(index) === term;
      if (!isCurrent || index <= log.checkpointedIndex) this.forget(log);
      else commits.push([log.key.topicId, log.key.partition, index, term]);
    }
    return commits;
  }
}
