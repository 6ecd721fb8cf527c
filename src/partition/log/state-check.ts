/** Checks a saved state that an earlier release wrote or sent, once, and repairs it: see `transaction-repair.ts`. */
import { EntryKind, type StoredLog } from '../../../storage';
import { isConsistent, TransactionRepair } from '../producers/transaction-repair';
import { visitEntries } from './recovery';
import type { ReplayLimits } from './replay';
import { decodeSavedState, encodeSavedState, type SavedState } from './saved-state';

/** A wrong state contradicts itself, unless compaction has since dropped the entries that show it. */
function isSuspect(log: StoredLog, { highWatermark, producers }: SavedState): boolean {
  const transactions = producers.allTransactions();
  if (!isConsistent(transactions, highWatermark)) return true;
  if (log.compacted.index < log.firstIndex) return false;
  if (transactions.aborted.length + transactions.open.length > 0) return true;
  for (const { coordinatorEpoch } of producers.describe()) if (coordinatorEpoch >= 0) return true;
  return false;
}

/**
 * The log must not be in use. `done` may be called before this returns. Errors are those of `recoverState`, and leave
 * the state as it is.
 */
export function checkSavedState(
  log: StoredLog,
  limits: Pick<ReplayLimits, 'beginRead' | 'endRead'>,
  done: (error: Error | null, isRepaired: boolean) => void,
): void {
  const { savedState: saved, segments, startOffset } = log;
  if (saved === null || saved.isChecked === true) return done(null, false);
  let state: SavedState;
  try {
    state = decodeSavedState(saved.bytes);
  } catch (error) {
    return done(error as Error, false);
  }
  if (!isSuspect(log, state)) {
    log.saveState(saved.index, saved.bytes, true);
    return done(null, false);
  }
  const { highWatermark, producers } = state;
  const repair = new TransactionRepair(producers.allTransactions(), highWatermark);
  const finish = (error: Error | null): void => {
    if (error !== null) return done(error, false);
    producers.advanceStart(startOffset);
    const before = encodeSavedState(state);
    producers.replaceTransactions(repair.result());
    const after = encodeSavedState(state);
    log.saveState(saved.index, after, true);
    done(null, !after.equals(before));
  };
  visitEntries(
    log,
    segments.findLast(({ nextOffset }) => nextOffset <= startOffset)?.nextIndex ?? log.firstIndex,
    ({ bytes, index, kind, nextOffset }) => {
      if (kind === EntryKind.batch && nextOffset > startOffset && index <= saved.index) repair.visit(bytes);
    },
    finish,
    (index, take) =>
      limits.beginRead(() =>
        log.readHeads(index, (error, entries) => {
          take(error, entries);
          limits.endRead();
        }),
      ),
  );
}
