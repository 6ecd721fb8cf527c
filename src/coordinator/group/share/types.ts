/** Requests and responses of share groups (KIP-932), in which several members may read the same partition. */
import type { ErrorCode } from '../../../../protocol';
import type { Assignment } from '../assignors/assignment';
import type { GroupClient } from '../types';

/** A null field is unchanged since the last heartbeat. */
export interface ShareHeartbeat extends GroupClient {
  readonly groupId: string;
  readonly memberId: string;
  /** 0 joins, -1 leaves. */
  readonly memberEpoch: number;
  readonly rackId: string | null;
  readonly subscribedTopicNames: readonly string[] | null;
  /** The member may have missed the response with its assignment. */
  readonly needsAssignment?: boolean | undefined;
}

export interface ShareHeartbeatResponse {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
  /** null on error. */
  readonly memberId: string | null;
  readonly memberEpoch: number;
  readonly heartbeatIntervalMs: number;
  /** null: unchanged. */
  readonly assignment: Assignment | null;
}

export type ShareGroupState = 'Empty' | 'Stable';

export interface DescribedShareGroup {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
  readonly groupId: string;
  /** Empty on error. */
  readonly groupState: ShareGroupState | '';
  readonly groupEpoch: number;
  readonly assignmentEpoch: number;
  readonly assignorName: string;
  readonly members: readonly (GroupClient & {
    readonly memberId: string;
    readonly rackId: string | null;
    readonly memberEpoch: number;
    readonly subscribedTopicNames: readonly string[];
    readonly assignment: Assignment;
  })[];
}

interface PartitionResult {
  readonly partitionIndex: number;
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
}

interface TopicName {
  readonly topicName: string;
  /** The zero id if there is no such topic. */
  readonly topicId: string;
}

interface GroupResult {
  /** Error of the group; `topics` is empty unless it is NONE. */
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
}

export interface DescribeShareOffsets {
  readonly groupId: string;
  /** null: all partitions that the group has state for. */
  readonly topics: readonly { readonly topicName: string; readonly partitions: readonly number[] }[] | null;
}

export interface DescribedShareOffsets extends GroupResult {
  readonly topics: readonly (TopicName & {
    readonly partitions: readonly (PartitionResult & {
      /** -1: not known. */
      readonly startOffset: number;
      readonly leaderEpoch: number;
      /** -1: not known. */
      readonly deliveryCompleteCount: number;
    })[];
  })[];
}

export interface AlterShareOffsets {
  readonly groupId: string;
  readonly topics: readonly {
    readonly topicName: string;
    readonly partitions: readonly { readonly partitionIndex: number; readonly startOffset: number }[];
  }[];
}

export interface AlteredShareOffsets extends GroupResult {
  readonly topics: readonly (TopicName & { readonly partitions: readonly PartitionResult[] })[];
}

export interface DeletedShareOffsets extends GroupResult {
  readonly topics: readonly (TopicName & GroupResult)[];
}

/** Every method calls `done` exactly once: see `CommonGroups`. */
export interface ShareGroups {
  heartbeat(request: ShareHeartbeat, done: (response: ShareHeartbeatResponse) => void): void;
  /** One result per id, in order. A group of another kind is not found. */
  describe(groupIds: readonly string[], done: (groups: readonly DescribedShareGroup[]) => void): void;
  describeOffsets(request: DescribeShareOffsets, done: (response: DescribedShareOffsets) => void): void;
  /** The group must be empty. It is created if it does not exist. */
  alterOffsets(request: AlterShareOffsets, done: (response: AlteredShareOffsets) => void): void;
  /** The group must be empty. */
  deleteOffsets(
    request: { readonly groupId: string; readonly topicNames: readonly string[] },
    done: (response: DeletedShareOffsets) => void,
  ): void;
}
