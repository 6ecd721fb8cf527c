/**
 * What a share group has done with the records of one partition, kept in `__share_group_state` (KIP-932). The broker
 * that leads the partition asks for it and changes it; the group's coordinator begins and deletes it.
 */
import type { ErrorCode } from '../../../protocol';

export interface SharePartitionId {
  readonly groupId: string;
  readonly topicId: string;
  readonly partition: number;
}

/** As in its records. A record that a member holds is not stored: after a failure it is available again. */
export const DeliveryState = { available: 0, acknowledged: 2, archiving: 3, archived: 4 } as const;

export interface StateBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** One of `DeliveryState`. */
  readonly deliveryState: number;
  readonly deliveryCount: number;
}

/** -1: the leader of the partition finds the start, as `share.auto.offset.reset` says. */
export const NO_START = -1;

/** Each call with what it takes and returns. */
export interface StateCalls {
  initialize: {
    readonly asked: {
      readonly stateEpoch: number;
      readonly startOffset: number;
      /** A state with this epoch stays as it is: the question may be a repetition, and the group goes on meanwhile. */
      readonly keepsBegun: boolean;
    };
    readonly answer: null;
  };
  /** From then on, earlier leaders can change nothing. */
  read: {
    readonly asked: { readonly leaderEpoch: number };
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
      /** Records behind the start that need no delivery any more. */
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
  ask<Call extends StateCall>(
    call: Call,
    place: SharePartitionId,
    requested: StateCalls[Call]['asked'],
    done: (response: StateResult<Call>) => void,
  ): void;
}
