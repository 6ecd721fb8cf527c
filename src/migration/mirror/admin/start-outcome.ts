/** Decides when the outcome of starting a mirror is known. */
import type { SyncStatus } from '../../common/status';

/**
 * The first round uses partitions and coordinators that it has just created, and they may still be electing their
 * leaders. So problems count only in a round that began after the timeout, however long the rounds take.
 *
 * @param elapsedMs  From the start of the mirror until the status was requested.
 */
export function isStartSettled(
  { ageMs, error, problems }: SyncStatus,
  elapsedMs: number,
  timeoutMs: number,
): boolean {
  if (error !== null) return true;
  return ageMs >= 0 && (problems.length === 0 || elapsedMs - ageMs >= timeoutMs);
}
