import type { TermIds } from '../../src/base/term-ids';
import type { HardState, LogConfig, LogKey, SavedAt } from '../types';
import type { LeaderEpoch } from './leader-epochs';
import type { SegmentBounds } from './segment';

/** Damage: nothing from `offset` on is served. */
export interface Quarantine {
  readonly reason: string;
  readonly offset: number;
  /** The damaged entry, where it is known. */
  readonly index?: number;
}

/** A log as recorded in a manifest. */
export interface LogImage {
  readonly key: LogKey;
  readonly number: number;
  readonly config: LogConfig;
  readonly hardState: HardState;
  readonly startOffset: number;
  readonly firstIndex: number;
  readonly previousTerm: number;
  readonly endOffset: number;
  readonly epochs: readonly LeaderEpoch[];
  readonly termIds?: TermIds;
  readonly segments: readonly SegmentBounds[];
  readonly states: readonly SavedAt[];
  readonly quarantine: Quarantine | null;
}
