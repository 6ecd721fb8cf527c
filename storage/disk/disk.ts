/**
 * The interface between storage and a disk. Operations complete by callback and not by promise, so that the
 * event queue of the simulator alone decides their order and can repeat a run. `done` is never called before
 * the operation has returned.
 *
 * Paths are relative to the data directory and use `/`.
 */
import type { DescriptorShare } from '../../src/base/descriptor-ledger';
import type { ShortageCode } from '../../src/base/shortage';
import type { BlockingLimit } from './blocking';

export type DiskErrorCode =
  | 'ENOENT'
  | 'EEXIST'
  | 'ENOSPC'
  | 'EIO'
  | 'EROFS'
  | 'EACCES'
  /** Another program may hold the file. See held-files.ts. */
  | 'EBUSY'
  | 'EINVAL'
  | ShortageCode
  | 'ENOTDIR'
  | 'EOTHER';

/** A failed operation, with its path and the error code of the system. */
export class DiskError extends Error {
  override readonly name = 'DiskError';

  constructor(
    readonly code: DiskErrorCode,
    readonly operation: string,
    readonly path: string,
    readonly detail = '',
  ) {
    super(`${operation} ${path}: ${code}${detail === '' ? '' : ` (${detail})`}`);
  }
}

/** Called once. `value` is undefined after an error. */
export type Done<T = void> = (error: DiskError | null, value: T) => void;

export interface OpenOptions {
  /** `never`: ENOENT if missing. `if-missing`: created when absent. `exclusive`: EEXIST if present. */
  readonly create: 'never' | 'if-missing' | 'exclusive';
  /**
   * Writes bypass the page cache and are durable, with the size of the file, when they complete (O_DIRECT |
   * O_DSYNC). Position, length and memory of each write must be multiples of `Disk.alignmentBytes`. If the
   * system does not support this, each write is synced before it completes.
   */
  readonly direct?: boolean;
}

export interface DiskFile {
  readonly path: string;
  /**
   * Fills `into` from `position` on, with fewer bytes only at the end of the file. `into` is lent until
   * `done`.
   *
   * @param blocking  The bytes are probably in the page cache: the read may block the event loop within this limit.
   */
  read(position: number, into: Uint8Array, done: Done<number>, blocking?: BlockingLimit): void;
  /**
   * Writes all `buffers` from `position` on. They are lent until `done`. Only direct writes are durable.
   *
   * @param blocking  A direct write may block the event loop within this limit.
   */
  write(position: number, buffers: readonly Uint8Array[], done: Done, blocking?: BlockingLimit): void;
  /** Makes all completed writes durable (fdatasync). After an error, the contents of the file are unknown. */
  sync(done: Done): void;
  truncate(sizeBytes: number, done: Done): void;
  size(done: Done<number>): void;
  close(done: Done): void;
}

/** In bytes; -1 if unknown. */
export interface DiskSpace {
  readonly totalBytes: number;
  /** Free space that this process may use. */
  readonly usableBytes: number;
}

export interface Disk {
  readonly alignmentBytes: number;
  /** Path of the data directory, for messages. */
  readonly location: string;
  /** Space of the volume that holds the data directory. */
  space(done: Done<DiskSpace>): void;
  /** Allocates memory for direct writes. It is zeroed and not shared with other buffers. */
  allocateAligned(sizeBytes: number): Buffer;
  /** Like `allocateAligned`, but may be slower to use. `giveBack` frees it at once. */
  borrowAligned?(sizeBytes: number): Buffer;
  /** Frees borrowed memory. No view of it may be used afterwards. */
  giveBack?(memory: Buffer): void;
  /** The descriptors that segment files may take; undefined if unknown. A direct file takes two. */
  readonly openFilesMax?: number | DescriptorShare | undefined;
  open(path: string, options: OpenOptions, done: Done<DiskFile>): void;
  /** Also creates missing parents. No error if the directory exists. */
  makeDirectory(path: string, done: Done): void;
  /** Sorted names. Manifest and journal, not this list, decide which files belong to a log. */
  list(path: string, done: Done<string[]>): void;
  rename(from: string, to: string, done: Done): void;
  /** Removes a file or an empty directory. */
  remove(path: string, done: Done): void;
  /** Makes created, renamed and removed names of a directory durable. An error before the sync has the operation `openDirectory`. */
  syncDirectory(path: string, done: Done): void;
}
