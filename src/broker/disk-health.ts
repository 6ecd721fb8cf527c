/** Tracks disk failures, notifies listeners, and builds the message for the operator. */
import type { DiskError, StoredLog } from '../../storage';
import type { DiskFault } from '../telemetry/unfit-reasons';
import type { DiskWatchdog } from './disk-watchdog';

/** The present failure of the disk, as reported by the storage or the watchdog. */
export class DiskHealth {
  /**
   * Rejects when the disk has failed permanently, so that a start or stop need not wait for it. A full disk
   * has not failed: it still stores votes and changes that free space, and serves reads.
   */
  readonly lost: Promise<never>;
  readonly #watchdog: DiskWatchdog | null;
  #onFailure: () => void = () => {};
  #present: DiskError | null = null;
  readonly #failedLogs = new Map<Pick<StoredLog, 'isDeleted'>, DiskError>();
  #onLost!: (error: DiskError) => void;

  constructor(watchdog: DiskWatchdog | null = null) {
    this.#watchdog = watchdog;
    this.lost = new Promise((_, reject) => {
      this.#onLost = reject;
    });
    // After the start no caller awaits it: clients get an error instead.
    this.lost.catch(() => {});
  }

  failed(error: DiskError): void {
    if (this.#present !== null && !this.isFull) return;
    this.#present = error;
    if (!this.isFull) this.#onLost(error);
    this.#onFailure();
  }

  /** A failed log prevents checkpoints, so the disk counts as failed until that log is deleted. */
  logFailed(log: Pick<StoredLog, 'isDeleted'>, error: DiskError): void {
    this.#failedLogs.set(log, error);
    this.#onFailure();
  }

  healed(): void {
    if (this.isFull) this.#present = null;
  }

  /** Called periodically in a cluster. See `DiskWatchdog.advance`. */
  advance(elapsedMs: number): void {
    this.#watchdog?.advance(elapsedMs);
    for (const log of this.#failedLogs.keys()) if (log.isDeleted) this.#failedLogs.delete(log);
  }

  /** Calls `onFailure` whenever the disk has become full or has failed. */
  listen(onFailure: () => void): void {
    this.#onFailure = onFailure;
  }

  get fault(): DiskFault | null {
    if (this.#failedLogs.size > 0 || (this.#present !== null && !this.isFull)) return 'disk-failed';
    if (this.#watchdog?.isStalled === true) return 'disk-stalled';
    return this.isFull ? 'disk-full' : null;
  }

  get isFull(): boolean {
    return this.#present?.code === 'ENOSPC';
  }

  /** The present failure; null when there is none. */
  get words(): string | null {
    if (this.fault === 'disk-stalled') return 'the disk has completed no write within disk.stall.timeout.ms';
    const [error = this.#present] = this.#failedLogs.values();
    return error === null ? null : `the disk takes no appends: ${error.message}`;
  }
}

/** The message for the operator: effect and remedy. Clients get KAFKA_STORAGE_ERROR. */
export function failureNotice(log: StoredLog | null, error: DiskError): string {
  const what =
    log === null ? 'The disk failed' : `The disk failed under log ${log.key.topicId}-${log.key.partition}`;
  return `${what}: ${error.message}. Appends are rejected until a restart; acknowledged records are kept and reads continue. Repair the disk and restart.`;
}
