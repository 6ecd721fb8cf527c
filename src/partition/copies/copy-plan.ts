/** Decides which entries and which state a copy of the leader's log contains. */
import { membershipAt } from '../../../raft';
import type { LogBeginning, LogEdge, SavedAt, StoredLog } from '../../../storage';
import { termIdsUpTo } from '../../base/term-ids';
import type { RaftNode } from '../context';
import { decodeSavedState, encodeSavedState, highWatermarkOf } from '../log/saved-state';

export interface CopyPlan {
  readonly beginning: LogBeginning;
  readonly edge: LogEdge;
}

/** Everything up to the entry of `state`. */
function planUpTo(log: StoredLog, { awaited, bytes, index, isChecked }: SavedAt): CopyPlan {
  const nextOffset = highWatermarkOf(bytes);
  const previousTerm = log.termAt(log.firstIndex - 1) ?? 0;
  return {
    beginning: { index: log.firstIndex, offset: log.segments[0]?.baseOffset ?? nextOffset, previousTerm },
    edge: {
      index,
      term: log.termAt(index) ?? previousTerm,
      nextOffset,
      startOffset: Math.min(log.startOffset, nextOffset),
      epochs: log.epochs.filter(({ startIndex }) => startIndex <= index),
      termIds: termIdsUpTo(log.termIds, index),
      state: bytes,
      stateIndex: index,
      isStateChecked: isChecked === true,
      awaitedState: awaited,
      compactedIndex: Math.min(log.compacted.index, index),
    },
  };
}

/**
 * Only the part that Raft cannot replicate. The leader no longer has the state at its end, so the follower gets the
 * `applied` state, and a provisional one to use until it has reached that entry.
 */
export function planOf(log: StoredLog, node: RaftNode, applied: SavedAt): CopyPlan {
  const { index, nextOffset } = log.compacted;
  if (applied.index <= index) return planUpTo(log, applied);
  const { bytes } = applied;
  // The follower learns of later memberships from the entries that follow.
  const inForce = membershipAt(node.memberships, index);
  const provisional = encodeSavedState({
    highWatermark: nextOffset,
    memberships: inForce === undefined ? [] : [inForce],
    producers: decodeSavedState(bytes).producers.provisionalAt(nextOffset),
  });
  if (applied.isChecked !== true) return planUpTo(log, { index, bytes: provisional });
  const awaited = applied.awaited ?? { index: applied.index, term: log.termAt(applied.index)!, bytes };
  return planUpTo(log, { index, bytes: provisional, isChecked: true, awaited });
}

/**
 * Everything up to the last entry, committed or not. It includes all entries that the damaged log had
 * acknowledged and that may be committed. Null until the stored log has the first entry of this leader.
 */
export function wholePlanOf(
  log: StoredLog,
  node: RaftNode,
  applied: SavedAt,
  endOffset: number,
): CopyPlan | null {
  if (log.lastTerm !== node.term) return null;
  const { beginning, edge } = planUpTo(log, applied);
  return {
    beginning,
    edge: {
      ...edge,
      index: node.lastIndex,
      // A leader begins its term with an entry of its own.
      term: node.term,
      nextOffset: endOffset,
      startOffset: log.startOffset,
      epochs: [...log.epochs],
      termIds: log.termIds,
    },
  };
}
