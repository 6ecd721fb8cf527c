/** Recovers the state of a replica from its log: the saved state, then every later entry. */

import type { MembershipAt } from '../../../raft';
import { noteMembership } from '../../../raft';
import type { LogEntry, StoredLog } from '../../../storage';
import { EntryKind } from '../../../storage';
import { assert } from '../../base/assert';
import { NOTHING } from '../../base/lists';
import { withoutRecursion } from '../../base/without-recursion';
import { infoOf } from '../producers/producer-entry';
import { decodeProducerExpiry } from '../producers/producer-snapshot';
import { ProducerState } from '../producers/producer-state';
import { decodeLogStart } from './log-start';
import { decodeSavedState } from './saved-state';

export interface RecoveredState {
  /** Everything up to here is known to be committed and is applied. */
  readonly appliedIndex: number;
  readonly highWatermark: number;
  readonly memberships: MembershipAt[];
  /** Applied view as of `appliedIndex`, appended view as of the end of the log. */
  readonly producers: ProducerState;
  /**
   * Start offset changes by entries above `appliedIndex`, ascending. These entries may still be truncated
   * instead of committed.
   */
  starts: readonly { readonly index: number; readonly startOffset: number }[];
}

/** Notes an entry in the appended view. It reads the header of a batch, and the record of a control batch. */
export function noteAppended(producers: ProducerState, entry: LogEntry): void {
  if (entry.kind === EntryKind.batch) {
    const info = infoOf(entry.bytes, 0);
    if (info !== null) producers.append(entry.index, info);
  } else if (entry.kind === EntryKind.producerExpiry) {
    producers.appendExpiry(entry.index, decodeProducerExpiry(entry.bytes));
  }
}

/**
 * `done` may be called before this returns. Errors are those of the log's reads and of the formats of saved
 * states. After a failed read, the state covers the entries before it.
 */
export function recoverState(
  log: StoredLog,
  done: (error: Error | null, state: RecoveredState | null) => void,
): void {
  let state: RecoveredState;
  try {
    state = stateAtSave(log);
  } catch (error) {
    done(error as Error, null);
    return;
  }
  visitEntries(
    log,
    state.appliedIndex + 1,
    (entry) => {
      noteAppended(state.producers, entry);
      noteMembership(state.memberships, entry);
      if (entry.kind === EntryKind.logStart) {
        state.starts = state.starts.concat({ index: entry.index, startOffset: decodeLogStart(entry.bytes) });
      }
    },
    (error) => done(error, state),
  );
}

function stateAtSave(log: StoredLog): RecoveredState {
  const { savedState } = log;
  if (savedState === null) {
    const { firstIndex, startOffset: highWatermark } = log;
    const producers = new ProducerState();
    producers.advanceStart(highWatermark);
    return { appliedIndex: firstIndex - 1, highWatermark, memberships: [], producers, starts: NOTHING };
  }
  const { highWatermark, memberships, producers } = decodeSavedState(savedState.bytes);
  // The start of the log may have moved after the state was saved.
  producers.advanceStart(log.startOffset);
  return {
    appliedIndex: savedState.index,
    highWatermark: Math.max(highWatermark, log.startOffset),
    memberships,
    producers,
    starts: NOTHING,
  };
}

/**
 * Visits every entry from `fromIndex` to the end of the log, including entries added meanwhile. Only the
 * header of each batch is read. An error thrown by `visit` ends the walk like a disk error.
 */
export function visitEntries(
  log: StoredLog,
  fromIndex: number,
  visit: (entry: LogEntry) => void,
  done: (error: Error | null) => void,
  read: StoredLog['readHeads'] = (index, take) => log.readHeads(index, take),
): void {
  let nextIndex = fromIndex;
  let failure: Error | null = null;

  const take = (error: Error | null, entries: readonly LogEntry[]) => {
    failure = error;
    // A read finds nothing only if compaction has removed the last entries of a copy.
    if (error === null && entries.length === 0) {
      assert(nextIndex <= log.compacted.index);
      nextIndex = log.compacted.index + 1;
    }
    try {
      for (const entry of error === null ? entries : []) {
        visit(entry);
        nextIndex = entry.index + 1;
      }
    } catch (fault) {
      failure = fault as Error;
    }
    readNext();
  };
  const readNext = withoutRecursion(() => {
    if (failure === null && nextIndex <= log.lastIndex) read(nextIndex, take);
    else done(failure);
  });
  readNext();
}
