/** Requests and responses of the consumer protocol, in which the broker assigns the partitions (KIP-848). */
import type { ErrorCode } from '../../../../protocol';
import type { Assignment } from '../assignors/assignment';
import type { GroupClient } from '../types';

/** A null field is unchanged since the last heartbeat. */
export interface ConsumerHeartbeat extends GroupClient {
  readonly groupId: string;
  /** Chosen by the member; empty in version 0 for a new one. */
  readonly memberId: string;
  /** 0 to join, -1 to leave, -2 for a static member to leave temporarily. */
  readonly memberEpoch: number;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  /** -1: unchanged. */
  readonly rebalanceTimeoutMs: number;
  readonly subscribedTopicNames: readonly string[] | null;
  /** In RE2 syntax; empty: none. */
  readonly subscribedTopicRegex: string | null;
  readonly serverAssignor: string | null;
  /** The partitions that the member currently owns. */
  readonly topicPartitions:
    | readonly { readonly topicId: string; readonly partitions: readonly number[] }[]
    | null;
  /** Version 0: the broker chooses an id for a new member that has none. */
  readonly canLackMemberId: boolean;
  /** The member may have missed the response with its assignment. */
  readonly needsAssignment?: boolean | undefined;
  /** A regular expression matches only topics that the member is authorized to see. */
  seesTopic(name: string): boolean;
}

export interface ConsumerHeartbeatResponse {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
  /** null on error. */
  readonly memberId: string | null;
  readonly memberEpoch: number;
  readonly heartbeatIntervalMs: number;
  /** null: unchanged. */
  readonly assignment: Assignment | null;
}

export type ConsumerGroupState = 'Empty' | 'Assigning' | 'Reconciling' | 'Stable' | 'Dead';

export interface DescribedConsumerGroup {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
  readonly groupId: string;
  /** Empty on error. */
  readonly groupState: ConsumerGroupState | '';
  readonly groupEpoch: number;
  readonly assignmentEpoch: number;
  readonly assignorName: string;
  readonly members: readonly DescribedConsumer[];
}

export interface DescribedConsumer {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly memberEpoch: number;
  readonly clientId: string;
  readonly clientHost: string;
  readonly subscribedTopicNames: readonly string[];
  readonly subscribedTopicRegex: string;
  /** Includes partitions pending revocation. */
  readonly assignment: Assignment;
  readonly targetAssignment: Assignment;
  readonly isClassic: boolean;
}

/** Every method calls `done` exactly once: see `CommonGroups`. */
export interface ConsumerGroups {
  heartbeat(request: ConsumerHeartbeat, done: (response: ConsumerHeartbeatResponse) => void): void;
  /** One result per id, in order. A group of another kind is not found. */
  describe(groupIds: readonly string[], done: (groups: readonly DescribedConsumerGroup[]) => void): void;
}
