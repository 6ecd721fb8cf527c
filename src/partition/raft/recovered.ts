/** How a replica recognises that `cluster recover` has continued its log from another copy. */
import type { LogPosition } from '../../../raft';
import type { HardState, StoredLog } from '../../../storage';

/**
 * `cluster recover` raises the term of every surviving copy by this much. Elections never get that far, so the
 * gap marks the recovery, and it also exceeds any term of the lost nodes that clients may remember.
 */
export const RECOVERY_TERM_GAP = 1_000_000;

/** Elections take a log from `epoch` no further than this. A higher epoch shows that its data has gone back in time. */
export const lastEpochBeforeJump = (epoch: number): number => epoch + RECOVERY_TERM_GAP / 2;

const ORIGIN_MS = Date.UTC(2025, 0, 1);
export const MS_PER_EPOCH = 1_000;
/** Epochs are int32, and floors are permanent. So their clock wraps around, first in 2059, however wrong the date is. */
const EPOCH_CYCLE = 2 ** 30;

/** Data that goes back in time at this moment continues above this leader epoch: see `data-dir/clock-floors.ts`. */
export const clockEpoch = (nowMs: number): number =>
  Math.ceil((nowMs - ORIGIN_MS) / MS_PER_EPOCH) % EPOCH_CYCLE;

/**
 * The floor (see `Node.setFloor`) of a replica whose term shows a recovery, or null. Only logs that contain the
 * recovery reach it, so a dropped copy neither starts the group again nor acts on an earlier membership.
 *
 * @param knownTerm  A term that the group is known to have reached without that recovery.
 */
export function recoveryFloor(term: number, knownTerm: number): LogPosition | null {
  const floorTerm = term - RECOVERY_TERM_GAP / 2;
  return floorTerm > knownTerm ? { term: floorTerm, index: 0 } : null;
}

/**
 * The state of a log that skips to a higher term. It keeps the marks of a recovery: its vote, and the gap of a dropped copy.
 *
 * @param knownTerm  As for `recoveryFloor`.
 */
export function raisedTo(
  term: number,
  { hardState, lastIndex, lastTerm }: Pick<StoredLog, 'hardState' | 'lastIndex' | 'lastTerm'>,
  knownTerm: number,
): HardState {
  if (markedAsLost({ hardState, lastTerm }) !== null) return { ...hardState, term };
  const isDropped = lastIndex === 0 && recoveryFloor(hardState.term, knownTerm) !== null;
  return { term: isDropped ? term + RECOVERY_TERM_GAP : term, votedFor: -1, votedForIncarnation: '' };
}

/** A vote for this node id is a mark: no replica gets it, and the store keeps it as durably as any vote. */
export const NO_NODE = 0x7fff_ffff;
const LOSS_MARK = 'lost:';

/** Notes in a log which nodes the operator has declared lost. See `RecoveryElections`. */
export const lossMark = ({ term }: HardState, lost: readonly number[]): HardState => ({
  term: term + 1,
  votedFor: NO_NODE,
  votedForIncarnation: LOSS_MARK + lost.join(),
});

/** The nodes in the mark of this log; null if it has none, or has had a leader since. */
export function markedAsLost({
  hardState,
  lastTerm,
}: Pick<StoredLog, 'hardState' | 'lastTerm'>): readonly number[] | null {
  const { term, votedForIncarnation: text } = hardState;
  if (lastTerm >= term || !text.startsWith(LOSS_MARK)) return null;
  return text.slice(LOSS_MARK.length).split(',').map(Number);
}
