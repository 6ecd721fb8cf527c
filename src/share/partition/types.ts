import type { ErrorCode } from '../../../protocol';

/** The settings of a group that count now. */
export interface ShareLimits {
  /** After so many deliveries a record is given up. */
  readonly deliveryCountMax: number;
  /** Most records between the first and the last one that the group has begun to read. */
  readonly recordLocksMax: number;
  readonly lockMs: number;
  readonly canRenew: boolean;
  /** A record that is given up is archived only after its dead letter is written (KIP-1191). */
  readonly hasDeadLetters: boolean;
}

/** Why a record was given up. */
export type Cause = 'rejected' | 'delivery-limit';

/** Consecutive records that need a dead letter each. */
export interface GivenUp {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
  readonly cause: Cause;
}

/** The offsets of a record batch that was read from the log, and what says whether its transaction was aborted. */
export interface ReadBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
}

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
  /** Acquired records are told in groups of about so many. */
  readonly batchSize: number;
  /** No more than `recordCountMax`, even if that parts a record batch. */
  readonly isStrict: boolean;
}

export const AcknowledgeType = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const;

export interface AcknowledgedBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** One for all records, or one for each. */
  readonly acknowledgeTypes: readonly number[];
}

export class ShareRefusal {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;

  constructor(errorCode: ErrorCode, errorMessage: string | null) {
    this.errorCode = errorCode;
    this.errorMessage = errorMessage;
  }
}
