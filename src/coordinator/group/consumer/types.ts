/** What members of the consumer protocol ask for and get: the broker assigns the partitions (KIP-848). */
import type { ErrorCode } from '../../../../protocol';
import type { Assignment } from '../assignors/assignment';
import type { GroupClient } from '../types';

/** null: as before. */
export interface ConsumerHeartbeat extends GroupClient {
  readonly groupId: string;
  /** Chosen by the member; empty in version 0 for a new one. */
  readonly memberId: string;
  /** 0 joins, -1 leaves, -2 leaves for a while as a static member. */
  readonly memberEpoch: number;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  /** -1: as before. */
  readonly rebalanceTimeoutMs: number;
  readonly subscribedTopicNames: readonly string[] | null;
  /** As RE2 takes it; empty: none. */
  readonly subscribedTopicRegex: string | null;
  readonly serverAssignor: string | null;
  /** What the member has now. */
  readonly topicPartitions:
    | readonly { readonly topicId: string; readonly partitions: readonly number[] }[]
    | null;
  /** Version 0: the broker chooses an id for a new member that has none. */
  readonly canLackMemberId: boolean;
  /** An expression finds only topics that the member has a right to see. */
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
  /** Also what it has yet to give up. */
  readonly assignment: Assignment;
  readonly targetAssignment: Assignment;
  readonly isClassic: boolean;
}

/** Every call answers exactly once through `done`: see `CommonGroups`. */
export interface ConsumerGroups {
  heartbeat(request: ConsumerHeartbeat, done: (response: ConsumerHeartbeatResponse) => void): void;
  /** One result per id, in order. A group of another kind is not found. */
  describe(groupIds: readonly string[], done: (groups: readonly DescribedConsumerGroup[]) => void): void;
}
