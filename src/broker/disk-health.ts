/** Tracks disk failures, notifies listeners, and builds the message for the operator. */
import type { DiskError, StoredLog } from '../../storage';

/** The present failure of the disk, as reported by the storage. */
export class DiskHealth {
  /**
   * Rejects when the disk has failed permanently, so that a start or stop need not wait for it. A full disk
   * has not failed: it still stores votes and changes that free space, and serves reads.
   */
  readonly lost: Promise<never>;
  #onFull: () => void = () => {};
  #present: DiskError | null = null;
  #onLost!: (error: DiskError) => void;

  constructor() {
    this.lost = new Promise((_, reject) => {
      this.#onLost = reject;
    });
    // After the start no caller awaits it: clients get an error instead.
    this.lost.catch(() => {});
  }

  failed(error: DiskError): void {
    this.#present = error;
    if (error.code === 'ENOSPC') this.#onFull();
    else this.#onLost(error);
  }

  healed(): void {
    this.#present = null;
  }

  /** Calls `onFull` whenever the disk has become full. */
  listen(onFull: () => void): void {
    this.#onFull = onFull;
  }

  get isFull(): boolean {
    return this.#present?.code === 'ENOSPC';
  }

  /** The present failure; null when there is none. */
  get words(): string | null {
    return this.#present === null ? null : `the disk takes no appends: ${this.#present.message}`;
  }
}

/** The message for the operator: effect and remedy. Clients get KAFKA_STORAGE_ERROR. */
export function failureNotice(log: StoredLog | null, error: DiskError): string {
  const what =
    log === null ? 'The disk failed' : `The disk failed under log ${log.key.topicId}-${log.key.partition}`;
  return `${what}: ${error.message}. Appends are rejected until a restart; acknowledged records are kept and reads continue. Repair the disk and restart.`;
}
