import { NOTHING } from '../../src/base/lists';
import type { Segment } from './segment';
import type { TailEntry } from './tail-entry';

/** A log's changes for the next journal write, other than entries. Immutable: it is replaced as a whole. */
export interface LogChanges {
  readonly config: boolean;
  readonly hardState: boolean;
  readonly start: boolean;
  readonly truncation: Truncation | null;
  readonly replacements: readonly Replacement[];
}

/** The part of the log's files that remains after a truncation. */
export interface Truncation {
  readonly index: number;
  /** Last segment that stays; 0 for none. */
  readonly generation: number;
  readonly sizeBytes: number;
  readonly slots: number;
  readonly nextOffset: number;
}

/** Compaction merged the remaining records of several segments into one. */
export interface Replacement {
  readonly firstGeneration: number;
  readonly lastGeneration: number;
  readonly segment: Segment;
}

/**
 * Where a truncation begins: `segment` holds `index`, with base offset `offset`, at `position` and `slot`.
 */
export interface CutPoint {
  readonly index: number;
  readonly segment: Segment;
  readonly position: number;
  readonly slot: number;
  readonly offset: number;
}

/** The entries and segments removed from a log. */
export interface Removed {
  readonly entries: readonly TailEntry[];
  readonly segments: readonly Segment[];
  /** Entries up to here were durable before. */
  readonly durableIndex: number;
  /** The segment that was cut had rows or bytes that were not synced. */
  readonly isUnsynced: boolean;
}

export const NO_CHANGES: LogChanges = {
  config: false,
  hardState: false,
  start: false,
  truncation: null,
  replacements: NOTHING,
};
