/**
 * Handles a full disk: tracks the writes that wait for space, reports the condition, and decides when appends
 * are accepted again.
 *
 * Clients are rejected while some space is still left, because freeing space first needs a little of it: for
 * a journal write, a manifest, and the segments that the manifest refers to. That space consists of the
 * reserve, a file that is deleted when a write finds no space, and a margin on top of it. Other programs can
 * use up the margin, but not the file.
 */
import { type Disk, DiskError, type DiskSpace } from './disk';
import type { DiskGate } from './gate';
import { Reserve } from './reserve';

const RETRY_MS = 100;
/** How much clients could write before the reserve is created. */
const FILLED_SOON_SIZE_BYTES = 2 ** 32;
/** The margin, as a fraction of the reserve. Appends are accepted again when twice as much is free. */
const MARGIN = 0.25;
/** While appends continue, free space is checked after this time or this many bytes. */
const LOOK_MS = 1_000;
const LOOK_SIZE_BYTES_MAX = 64 << 20;
/** The share of the free space that may be appended until the next check completes. The journal needs space too. */
const CREDIT_SHARE = 3 / 4;
/** Largest fraction of the volume for one segment, because space is freed only in whole segments. */
const SEGMENT_SHARE_MAX = 1 / 16;
const SEGMENT_SIZE_BYTES_MIN = 1 << 20;

/**
 * How much of the reserve a log's batches may use on a full disk: all of it if they determine what is
 * deleted, half if clients could neither continue nor leave without them.
 */
export type FullDiskUse = 'none' | 'half' | 'all';

export interface SpaceWatchOptions {
  readonly timers: { after(delayMs: number, run: () => void): { cancel(): void } };
  readonly reserve?: { readonly sizeBytes: number; readonly delayMs: number };
  onStorageFailed(log: null, error: DiskError): void;
  onStorageHealed(): void;
  onNotice(level: 'info' | 'warn' | 'error', message: string): void;
}

export interface SpaceUsers {
  /** Deletes data that is kept on disk only for performance. */
  freeSpace(done: () => void): void;
  /** Bytes that were accepted but are not in their segments yet. */
  unwrittenSizeBytes(): number;
}

export class SpaceWatch {
  /** The disk's error while it is full. */
  error: DiskError | null = null;
  /** Largest segment that this volume should have. */
  segmentSizeBytesMax = Number.POSITIVE_INFINITY;
  /** Number of successful writes that needed space. */
  writeCount = 0;
  readonly #disk: Disk;
  readonly #options: SpaceWatchOptions;
  readonly #users: SpaceUsers;
  readonly #reserve: Reserve;
  #retries: (() => void)[] = [];
  #timer: { cancel(): void } | null = null;
  #beginning: { cancel(): void } | null = null;
  #isRestoring = false;
  #whenStopped: (() => void) | null = null;
  /** Result of the last check; -1 if unknown. */
  #usableBytes = -1;
  /**
   * On a full disk: the space left at the last check, including the reserve. Counting appended bytes is not
   * enough: files grow by more than that, and a restart would reset the count.
   */
  #roomBytes = 0;
  #reserveSizeBytes: number;
  /** Since the last check, or since the disk became full. */
  #appendedSizeBytes = 0;
  #look: { cancel(): void } | null = null;
  #isLooking = false;
  #lookSizeBytes = LOOK_SIZE_BYTES_MAX;
  /** What may still be appended according to the last completed check. */
  #creditBytes = Number.POSITIVE_INFINITY;
  #overdraft: { cancel(): void } | null = null;

  constructor(disk: Disk, gate: DiskGate, options: SpaceWatchOptions, users: SpaceUsers) {
    this.#disk = disk;
    this.#options = options;
    this.#users = users;
    this.#reserve = new Reserve(disk, gate, options.reserve?.sizeBytes ?? 0);
    this.#reserveSizeBytes = this.#reserve.sizeBytesOn(-1);
  }

  /**
   * Called when the store is open. Creates the reserve after a delay, or at once if the disk could fill up by
   * then.
   */
  begin(): void {
    const { reserve, timers } = this.#options;
    if (!this.#reserve.isWanted) return;
    this.#beginning = timers.after(reserve!.delayMs, () => this.#beginReserve());
    this.#disk.space((error, space) => {
      if (error !== null || this.#isStopped) return;
      this.#note(space);
      if (space.usableBytes < 0 || space.usableBytes >= FILLED_SOON_SIZE_BYTES) return;
      this.#beginning?.cancel();
      this.#beginReserve();
    });
  }

  #beginReserve(): void {
    // If the disk is already full, the reserve is created when space is available again.
    if (this.error !== null) return;
    this.#restore(() => {
      if (this.error !== null) return;
      if (!this.#reserve.isWhole) {
        // The previous process left the disk full and used up the reserve.
        if (this.#usableBytes >= 0 && this.#usableBytes < this.#reserveSizeBytes) return this.#tooLittle();
        const message = 'not enough space for the reserve file that is needed to recover from a full disk';
        this.#options.onNotice('warn', message);
      }
      this.#lookNow(false);
    });
  }

  /** Whether batches are accepted for a log that may use this much of the reserve. */
  takes(use: FullDiskUse): boolean {
    if (this.error === null || use === 'all') return true;
    return use === 'half' && this.#roomBytes - this.#appendedSizeBytes > this.#reserveSizeBytes / 2;
  }

  /** Records bytes appended to any log. */
  appended(sizeBytes: number): void {
    this.#appendedSizeBytes += sizeBytes;
    if (!this.#reserve.isWanted || this.error !== null) return;
    this.#creditBytes -= sizeBytes;
    if (this.#creditBytes < 0)
      this.#overdraft ??= this.#options.timers.after(RETRY_MS, () => this.#endOverdraft());
    if (this.#appendedSizeBytes >= this.#lookSizeBytes) this.#lookNow(false);
    else this.#look ??= this.#options.timers.after(LOOK_MS, () => this.#lookNow(false));
  }

  /**
   * A stalled disk completes no check. If more than its free space piled up in memory, that could never be written, and
   * would block the checkpoints that free space.
   */
  #endOverdraft(): void {
    this.#overdraft = null;
    if (this.#creditBytes < 0) this.assumeFull();
  }

  /** @param isCleared  Data kept only for performance has already been deleted. */
  #lookNow(isCleared: boolean): void {
    if (this.#isLooking || this.#isStopped || this.error !== null) return;
    this.#look?.cancel();
    this.#look = null;
    this.#isLooking = true;
    this.#appendedSizeBytes = 0;
    const neededBytes = this.#users.unwrittenSizeBytes() + this.#marginBytes;
    this.#disk.space((error, space) => {
      this.#isLooking = false;
      this.#creditBytes = Number.POSITIVE_INFINITY;
      if (error !== null || this.#isStopped || this.error !== null) return;
      this.#note(space);
      const leftBytes = space.usableBytes < 0 ? Number.POSITIVE_INFINITY : space.usableBytes - neededBytes;
      this.#lookSizeBytes = Math.min(leftBytes / 2, LOOK_SIZE_BYTES_MAX);
      this.#creditBytes = (leftBytes - this.#appendedSizeBytes) * CREDIT_SHARE;
      if (this.#creditBytes > 0) return;
      if (!isCleared) return this.#users.freeSpace(() => this.#lookNow(true));
      this.#tooLittle();
    });
  }

  /** See `LogStore`. */
  assumeFull(): void {
    if (this.error !== null || this.#isStopped) return;
    this.#usableBytes = 0;
    this.#tooLittle();
  }

  #tooLittle(): void {
    const left = `${Math.floor(this.#usableBytes / 1024)} KiB are left, reserved for freeing space`;
    this.#becomeFull(new DiskError('ENOSPC', 'write', this.#disk.location, left));
    this.#arm();
  }

  #note({ totalBytes, usableBytes }: DiskSpace): void {
    this.#usableBytes = usableBytes;
    this.#reserveSizeBytes = this.#reserve.sizeBytesOn(totalBytes);
    if (totalBytes < 0) return;
    this.segmentSizeBytesMax = Math.max(SEGMENT_SIZE_BYTES_MIN, totalBytes * SEGMENT_SHARE_MAX);
  }

  #measureRoom(): void {
    if (this.#usableBytes < 0) return;
    const reserveSizeBytes = this.#reserve.isWhole ? this.#reserveSizeBytes : 0;
    this.#roomBytes = this.#usableBytes + reserveSizeBytes - this.#users.unwrittenSizeBytes();
    this.#appendedSizeBytes = 0;
  }

  get #marginBytes(): number {
    return this.#reserveSizeBytes * MARGIN;
  }

  #becomeFull(error: DiskError): void {
    this.error = error;
    this.#roomBytes = this.#reserveSizeBytes;
    this.#appendedSizeBytes = 0;
    this.#measureRoom();
    this.#options.onNotice('error', `appends are refused until there is space: ${error.message}`);
    this.#options.onStorageFailed(null, error);
  }

  /**
   * Reports a write that found no space. `retry` repeats it: at once after the reserve is released, then
   * periodically.
   *
   * @param isAwaited  All other writes wait for this one, so it is retried first.
   */
  full(error: DiskError, retry: () => void, isAwaited = false): void {
    if (isAwaited) this.#retries.unshift(retry);
    else this.#retries.push(retry);
    if (this.error === null) {
      this.#users.freeSpace(() => {});
      this.#usableBytes = 0;
      this.#becomeFull(error);
    }
    if (this.#reserve.isWanted && this.#reserve.mayExist) this.#reserve.release(() => this.#retry());
    else this.#arm();
  }

  /**
   * Reports a write that found no space, would eventually free some, and otherwise gives up. `done(true)`
   * means that the reserve was released and the write may be retried once.
   */
  lend(done: (isLent: boolean) => void): void {
    if (this.error === null || !this.#reserve.isWhole) return done(false);
    this.#reserve.release(() => done(true));
  }

  /** Whether writes are waiting for space. */
  get isAwaited(): boolean {
    return this.#retries.length > 0;
  }

  /**
   * Reports a successful write that needed space. That proves free space only if it cannot have come from the
   * reserve.
   */
  healed(): void {
    this.writeCount++;
    if (this.error === null || this.#retries.length > 0 || this.#reserve.isWanted) return;
    this.#heal();
  }

  /** Calls `done` when all writing has stopped. */
  stop(done: () => void): void {
    this.#whenStopped = done;
    this.#beginning?.cancel();
    this.#look?.cancel();
    this.#overdraft?.cancel();
    this.#timer?.cancel();
    this.#reserve.stop();
    if (!this.#isRestoring) done();
  }

  get #isStopped(): boolean {
    return this.#whenStopped !== null;
  }

  #heal(): void {
    this.error = null;
    this.#appendedSizeBytes = 0;
    this.#lookSizeBytes = 0;
    this.#creditBytes = Number.POSITIVE_INFINITY;
    this.#options.onNotice('info', 'disk space is available again: appends are accepted');
    this.#options.onStorageHealed();
  }

  #arm(): void {
    if (this.#isStopped) return;
    this.#timer ??= this.#options.timers.after(RETRY_MS, () => {
      this.#timer = null;
      this.#retry();
    });
  }

  #retry(): void {
    if (this.#isStopped) return;
    const retries = this.#retries;
    this.#retries = [];
    for (const each of retries) each();
    // Every waiting write has succeeded, or failed for another reason. Without a reserve, the next append
    // tests for space.
    if (!this.#reserve.isWanted) {
      if (retries.length > 0) this.#arm();
      else if (this.error !== null) this.#heal();
      return;
    }
    this.#disk.space((error, space) => {
      if (this.#isStopped || this.error === null) return;
      if (error === null) this.#note(space);
      this.#measureRoom();
      if (retries.length > 0 || this.#retries.length > 0) return this.#arm();
      this.#restore((hasRoom) => {
        if (!hasRoom || this.#retries.length > 0) this.#arm();
        else if (this.error !== null) this.#heal();
      });
    });
  }

  /**
   * Calls `done(true)` if the reserve exists and there is enough extra space that the next appends will not
   * fill the disk again.
   */
  #restore(done: (hasRoom: boolean) => void): void {
    if (this.#isRestoring) return this.#arm();
    const neededBytes = this.#users.unwrittenSizeBytes() + 2 * this.#marginBytes;
    const roomBytes = this.#usableBytes < 0 ? Number.POSITIVE_INFINITY : this.#usableBytes - neededBytes;
    if (roomBytes < 0 && (this.#reserve.isWhole || !this.#reserve.mayExist)) return done(false);
    this.#isRestoring = true;
    this.#reserve.restore(this.#reserveSizeBytes, roomBytes, (isWhole) => {
      this.#isRestoring = false;
      if (this.#whenStopped !== null) this.#whenStopped();
      else done(isWhole && roomBytes >= 0);
    });
  }
}
