/**
 * Decides whether a replica may drop its log to make room for the leader's copy, and what remains of it.
 * docs/internals/decisions/0030-one-compaction-bound.md explains why no committed record is lost.
 */
import type { LogPosition } from '../../../raft';
import type { LogEdge, StoredLog } from '../../../storage';
import { encodeSavedState } from '../log/saved-state';
import { ProducerState } from '../producers/producer-state';

/** The end of a copy, without the states. */
export type CopyEdge = Omit<LogEdge, 'state' | 'awaitedState'>;

/**
 * A committed entry of the copy that `log` lacks, or null. It proves that a majority without this replica has stored
 * every committed entry of `log`.
 */
export function missedCommitOf(
  log: Pick<StoredLog, 'compacted' | 'termAt'>,
  { epochs, stateIndex: index }: Pick<CopyEdge, 'epochs' | 'stateIndex'>,
): LogPosition | null {
  const term = epochs.findLast(({ startIndex }) => startIndex <= index)?.epoch;
  if (term === undefined || index <= log.compacted.index || log.termAt(index) === term) return null;
  return { index, term };
}

/**
 * A log without entries that ends at `committed`, so that its replica votes only for logs that have this entry. It has no
 * membership, so its replica never campaigns.
 */
export function droppedEdgeOf({ startOffset }: StoredLog, committed: LogPosition): LogEdge {
  return {
    ...committed,
    nextOffset: startOffset,
    startOffset,
    epochs: [],
    state: encodeSavedState({ highWatermark: startOffset, memberships: [], producers: new ProducerState() }),
    stateIndex: committed.index,
    compactedIndex: committed.index,
    isDropped: true,
  };
}
