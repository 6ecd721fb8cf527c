/**
 * All bulk reads, writes and syncs pass this gate, so that the journal queues behind few of them, in the thread pool and in
 * the volume. On a slow disk they yield to clients. See docs/internals/decisions/0031-one-gate-for-bulk-disk-work.md.
 */
import type { BlockingLimit } from './blocking';
import { DiskError, type DiskFile, type Done } from './disk';
import { DiskClock, type Timers } from './disk-clock';
import { Lane } from './gate-lane';
import { PIECE_SIZE_BYTES } from './gate-pace';

/** This leaves one of Node's four threads for the journal. */
const WIDTH = 3;
/** A sync writes the data, and then the file system's journal and its commit block. */
const SYNC_ROUND_TRIPS = 3;
/** Clients count as active for this long after their last write. */
const ACTIVE_FOR_MS = 2_000;
/** The round trip is the shortest journal write in the last one or two windows of this many. */
const WINDOW_WRITES = 64;

export interface GatedRead {
  readonly position: number;
  readonly into: Uint8Array;
  /** The bytes are probably in the page cache. */
  readonly isCached?: boolean;
  readonly blocking?: BlockingLimit | undefined;
}

export interface GatedWrite {
  readonly position: number;
  readonly buffers: readonly Uint8Array[];
  /** The file was opened for direct writes. */
  readonly isDirect: boolean;
  /** Whether a client waits for the write. Call `reconsider` when that becomes true. */
  readonly isUrgent?: () => boolean;
}

export class DiskGate {
  readonly #timers: Timers;
  /** Each kind has its own speed, and none should wait for the rests of another. */
  readonly #cachedReads: Lane;
  readonly #reads: Lane;
  readonly #bufferedWrites: Lane;
  readonly #durableWrites: Lane;
  #activeUntilMs = 0;
  #isClosing = false;
  #recoveryCount = 0;
  #roundTripMs = Number.POSITIVE_INFINITY;
  #windowMinMs = Number.POSITIVE_INFINITY;
  #writeCount = 0;

  /** @param isBehind  Whether appends will soon have to wait for bulk writes. These then do not yield. */
  constructor(timers: Timers, isBehind: () => boolean) {
    this.#timers = timers;
    const delaysClients = ({ pace }: Lane, nowMs: number): boolean =>
      pace.isSlow(nowMs) && nowMs < this.#activeUntilMs && !this.#isClosing;
    const options = {
      timers,
      clock: new DiskClock(timers),
      width: WIDTH,
      floorMs: () => this.#roundTripMs,
    };
    this.#cachedReads = new Lane({
      ...options,
      isYielding: (nowMs) => delaysClients(this.#cachedReads, nowMs),
    });
    this.#reads = new Lane({
      ...options,
      isYielding: (nowMs) => delaysClients(this.#reads, nowMs) || delaysClients(this.#durableWrites, nowMs),
    });
    // These do not reach the volume, and their callers limit them by `extraWriteCount`.
    this.#bufferedWrites = new Lane({ ...options, width: Number.POSITIVE_INFINITY, isYielding: () => false });
    this.#durableWrites = new Lane({
      ...options,
      floorMs: () => SYNC_ROUND_TRIPS * this.#roundTripMs,
      isYielding: (nowMs) => delaysClients(this.#durableWrites, nowMs) && !isBehind(),
    });
  }

  /** Further writes that the disk completes within a turn of a busy event loop. */
  get extraWriteCount(): number {
    const nowMs = this.#timers.nowMs();
    const { pace } = this.#durableWrites;
    return Math.max(
      pace.extraCount(nowMs),
      pace.isSlow(nowMs) ? 0 : this.#bufferedWrites.pace.extraCount(nowMs),
    );
  }

  /** Called after each journal write. */
  journalWritten(tookMs: number, nowMs: number, isForClient: boolean): void {
    if (isForClient) this.#activeUntilMs = nowMs + ACTIVE_FOR_MS;
    this.#windowMinMs = Math.min(this.#windowMinMs, tookMs);
    this.#roundTripMs = Math.min(this.#roundTripMs, tookMs);
    if (++this.#writeCount % WINDOW_WRITES !== 0) return;
    this.#roundTripMs = this.#windowMinMs;
    this.#windowMinMs = Number.POSITIVE_INFINITY;
  }

  /** Clients wait for a partition that recovers, so reads pass at once until the returned function is called. */
  beginRecoveryRead(): () => void {
    this.#recoveryCount++;
    return () => void this.#recoveryCount--;
  }

  /** Like `DiskFile.read`. */
  read(file: DiskFile, { blocking, into, isCached, position }: GatedRead, done: Done<number>): void {
    if (this.#recoveryCount > 0) return file.read(position, into, done, blocking);
    const lane = isCached === true ? this.#cachedReads : this.#reads;
    const readFrom = (from: number): void =>
      lane.submit({
        start: (ended) => {
          const { isYielding } = lane;
          const piece = into.subarray(from, isYielding ? from + PIECE_SIZE_BYTES : into.length);
          const read: Done<number> = (error, sizeBytes) => {
            ended(piece.length);
            if (error !== null) return done(error, sizeBytes);
            const to = from + sizeBytes;
            if (sizeBytes < piece.length || to === into.length) done(null, to);
            else readFrom(to);
          };
          file.read(position + from, piece, read, isYielding ? undefined : blocking);
        },
      });
    readFrom(0);
  }

  /**
   * Like `DiskFile.write`. While writes yield, each buffered piece is also synced: the system would write the pages of
   * hundreds of files at once, ahead of the journal. The caller must still sync the file.
   */
  write(file: DiskFile, write: GatedWrite, done: Done): void {
    const { buffers, isDirect, isUrgent, position } = write;
    if (isUrgent?.() === true) return file.write(position, buffers, done);
    (isDirect ? this.#durableWrites : this.#bufferedWrites).submit({
      isUrgent,
      start: (ended) => {
        const isPaced = this.#durableWrites.isYielding && isUrgent?.() !== true;
        const [piece, rest] = splitAt(buffers, isPaced ? PIECE_SIZE_BYTES : Number.POSITIVE_INFINITY);
        const sizeBytes = piece.reduce((sum, { length }) => sum + length, 0);
        const next: Done = (error) => {
          if (error !== null || rest.length === 0) done(error);
          else this.write(file, { ...write, position: position + sizeBytes, buffers: rest }, done);
        };
        file.write(position, piece, (error) => {
          ended(sizeBytes);
          if (error !== null || isDirect || !isPaced) return next(error);
          this.sync(file.sync.bind(file), { sizeBytes, isUrgent }, (failure) => next(asFinal(failure)));
        });
      },
    });
  }

  /** Runs the sync of a file or a directory, which has about `sizeBytes` to write. */
  sync(
    run: (synced: Done) => void,
    { isUrgent, sizeBytes }: { readonly sizeBytes: number; readonly isUrgent?: (() => boolean) | undefined },
    done: Done,
  ): void {
    this.#durableWrites.submit({
      isUrgent,
      start: (ended) =>
        run((error) => {
          ended(sizeBytes);
          done(error);
        }),
    });
  }

  /** Called when a write or a sync may have become urgent. */
  reconsider(): void {
    this.#durableWrites.reconsider();
  }

  /** The store is closing, so nothing yields any more. */
  close(): void {
    this.#isClosing = true;
    for (const lane of [this.#cachedReads, this.#reads, this.#durableWrites]) lane.reconsider();
  }
}

/** Callers repeat a write after ENOSPC. But a failed sync may have lost earlier writes too, and the next one would succeed. */
const asFinal = (error: DiskError | null): DiskError | null =>
  error?.code === 'ENOSPC' ? new DiskError('EIO', error.operation, error.path, error.code) : error;

function splitAt(buffers: readonly Uint8Array[], sizeBytes: number): [Uint8Array[], Uint8Array[]] {
  const first: Uint8Array[] = [];
  const rest: Uint8Array[] = [];
  let left = sizeBytes;
  for (const buffer of buffers) {
    if (buffer.length <= left) first.push(buffer);
    else if (left <= 0) rest.push(buffer);
    else {
      first.push(buffer.subarray(0, left));
      rest.push(buffer.subarray(left));
    }
    left -= buffer.length;
  }
  return [first, rest];
}
