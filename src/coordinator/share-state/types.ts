/**
 * A share group's delivery state for one partition, stored in `__share_group_state` (KIP-932). The partition
 * leader reads and writes it; the group coordinator initializes and deletes it.
 */
import type { ErrorCode } from '../../../protocol';

export interface SharePartitionId {
  readonly groupId: string;
  readonly topicId: string;
  readonly partition: number;
}

/**
 * The codes in the stored records. The acquired state is not stored: after a failure the record is available
 * again.
 */
export const DeliveryState = { available: 0, acknowledged: 2, archiving: 3, archived: 4 } as const;

export interface StateBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** One of `DeliveryState`. */
  readonly deliveryState: number;
  readonly deliveryCount: number;
}

/** -1: the partition leader determines the start offset from `share.auto.offset.reset`. */
export const NO_START = -1;

/** The request and response type of each call. */
export interface StateCalls {
  initialize: {
    readonly asked: {
      readonly stateEpoch: number;
      readonly startOffset: number;
      /**
       * Leaves an existing state unchanged, whatever its epoch: the request may be a retry, and the group may
       * have advanced or had its offset altered.
       */
      readonly keepsBegun: boolean;
    };
    readonly answer: null;
  };
  /** A read fences earlier leaders. */
  read: {
    readonly asked: {
      readonly leaderEpoch: number;
      /** The log has lost the records from `endOffset` on that the leader of `leaderEpoch` may have delivered. */
      readonly truncation?: { readonly leaderEpoch: number; readonly endOffset: number } | undefined;
    };
    readonly answer: {
      readonly stateEpoch: number;
      readonly startOffset: number;
      readonly batches: readonly StateBatch[];
    };
  };
  write: {
    readonly asked: {
      readonly stateEpoch: number;
      readonly leaderEpoch: number;
      readonly startOffset: number;
      /** Number of records after the start offset that need no further delivery. */
      readonly deliveryCompleteCount: number;
      readonly batches: readonly StateBatch[];
    };
    readonly answer: null;
  };
  delete: { readonly asked: null; readonly answer: null };
  summarize: {
    readonly asked: null;
    readonly answer: {
      readonly stateEpoch: number;
      readonly leaderEpoch: number;
      /** -1: not known yet, or there is no state. */
      readonly startOffset: number;
      readonly deliveryCompleteCount: number;
    };
  };
}

export type StateCall = keyof StateCalls;

export interface StateResult<Call extends StateCall> {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
  /** null on error. */
  readonly found: StateCalls[Call]['answer'] | null;
}

export interface ShareStates {
  /** `done` is called once, when the change is committed. */
  request<Call extends StateCall>(
    call: Call,
    sharePartition: SharePartitionId,
    requested: StateCalls[Call]['asked'],
    done: (response: StateResult<Call>) => void,
  ): void;
}
