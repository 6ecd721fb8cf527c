/**
 * Backups that suspend compaction while they read. Otherwise a record written after the end of a backup could remove
 * the last record of its key within the backup.
 */
import type { MonotonicClock } from '../../host/host';

/** A hold that is not renewed ends after this time, since its backup may have been killed. */
const HOLD_MS = 60_000;
const HOLDS_MAX = 16;

export class CompactionHolds {
  readonly #clock: Pick<MonotonicClock, 'nowMs'>;
  /** By the id of the backup. */
  readonly #endsMs = new Map<string, number>();

  constructor(clock: Pick<MonotonicClock, 'nowMs'>) {
    this.#clock = clock;
  }

  get isHeld(): boolean {
    this.#expire();
    return this.#endsMs.size > 0;
  }

  /** Returns whether the hold has begun, or has lasted since it began. */
  change(id: string, action: 'begin' | 'renew' | 'end'): boolean {
    this.#expire();
    const isValid = this.#endsMs.delete(id) || (action === 'begin' && this.#endsMs.size < HOLDS_MAX);
    if (isValid && action !== 'end') this.#endsMs.set(id, this.#clock.nowMs() + HOLD_MS);
    return isValid;
  }

  #expire(): void {
    for (const [id, endMs] of this.#endsMs) if (endMs <= this.#clock.nowMs()) this.#endsMs.delete(id);
  }
}
