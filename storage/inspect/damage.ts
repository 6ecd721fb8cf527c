import type { Slab } from '../disk/arena';
import type { DiskError } from '../disk/disk';
import type { LogKey } from '../types';

/** A corrupt location in a data directory, and the data lost with it. */
export interface Damage {
  readonly file: string;
  readonly position: number;
  readonly reason: string;
  /** Null if it belongs to no log or to several. */
  readonly log: LogKey | null;
  /** Text that follows "lost: " in reports. */
  readonly lost: string;
}

/** Finds the file and position of bytes that recovery has read. */
export type FindPosition = (slab: Slab, at: number) => { readonly file: string; readonly position: number };

export const MISSING = 'the file is missing';

/** Describes a failed read. */
export const reasonOf = (error: DiskError): string =>
  error.code === 'ENOENT' ? MISSING : `it cannot be read (${error.message})`;
