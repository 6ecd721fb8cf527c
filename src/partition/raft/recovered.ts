/** How a replica recognises that `cluster recover` has continued its log from another copy. */
import type { LogPosition } from '../../../raft';

/**
 * `cluster recover` raises the term of every surviving copy by this much. Elections never get that far, so the
 * gap marks the recovery, and it also exceeds any term of the lost nodes that clients may remember.
 */
export const RECOVERY_TERM_GAP = 1_000_000;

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
