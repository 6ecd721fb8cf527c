/** The states of `ImageConfirmation`, which takes one step at each of its checks. */

/** A shorter wait is routine: an election, or a change that is under way. */
const SUSPENDED_CHECKS_MIN = 8;

/** Why the image is not confirmed. `overridden`: it applies all the same, because a disk is full. */
export type Wait = 'behind' | 'disputed' | 'unconfirmed' | 'overridden';

export type DeletionState =
  | { readonly name: 'confirmed' }
  /** Nothing is deleted, but that is not worth reporting yet. */
  | { readonly name: 'waiting'; readonly checkCount: number }
  | { readonly name: Wait };

export const CONFIRMED: DeletionState = { name: 'confirmed' };

/**
 * @param wait  null if the image is confirmed.
 * @param wasPaused  The process has not run since the last check, so that time does not count as a wait.
 */
export function nextState(state: DeletionState, wait: Wait | null, wasPaused: boolean): DeletionState {
  if (wait === null) return CONFIRMED;
  if (wasPaused) return { name: 'waiting', checkCount: 0 };
  if (state.name === 'confirmed') return { name: 'waiting', checkCount: 1 };
  if (state.name === 'waiting' && state.checkCount + 1 < SUSPENDED_CHECKS_MIN)
    return { name: 'waiting', checkCount: state.checkCount + 1 };
  return { name: wait };
}
