import type { ErrorCode } from '../../../protocol';

/** The effective settings of a group. */
export interface ShareLimits {
  /** After this many deliveries a record is no longer redelivered. */
  readonly deliveryCountMax: number;
  /** Maximum number of offsets from the first in-flight record to the last. */
  readonly recordLocksMax: number;
  readonly lockMs: number;
  readonly canRenew: boolean;
  /** A rejected or undeliverable record is archived only after its dead letter is written (KIP-1191). */
  readonly hasDeadLetters: boolean;
}

/** Why a record needs a dead letter. */
export type Cause = 'rejected' | 'delivery-limit';

/** Consecutive records that need a dead letter each. */
export interface GivenUp {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
  readonly cause: Cause;
}

/** The offsets of a record batch from the log. */
export interface ReadBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
}

/** A gap of this many offsets exceeds every limit on records in flight. */
export const LONG_GAP_OFFSETS = 10_000;

export interface Acquired {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
}

export interface AcquireRequest {
  readonly memberId: string;
  /** Where the log was read. */
  readonly fetchOffset: number;
  readonly recordCountMax: number;
  /** Acquired records are reported in ranges of about this size. */
  readonly batchSize: number;
  /** Never exceed `recordCountMax`, even if that splits a record batch. */
  readonly isStrict: boolean;
}

export const AcknowledgeType = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const;

export interface AcknowledgedBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** One for all records, or one for each. */
  readonly acknowledgeTypes: readonly number[];
}

export class ShareError {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;

  constructor(errorCode: ErrorCode, errorMessage: string | null) {
    this.errorCode = errorCode;
    this.errorMessage = errorMessage;
  }
}
