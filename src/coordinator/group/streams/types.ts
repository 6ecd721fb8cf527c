/** Requests and responses of streams groups, in which the broker assigns an application's tasks (KIP-1071). */
import type { ErrorCode, GroupRecord } from '../../../../protocol';
import type { GroupClient } from '../types';
import type { TargetTasks } from './tasks';

/** The topology of an application as its members send it and the log keeps it. */
export type Topology = NonNullable<Extract<GroupRecord, { readonly name: 'StreamsGroupTopology' }>['value']>;
export type Subtopology = Topology['subtopologies'][number];
export type TopicInfo = Subtopology['stateChangelogTopics'][number];

export interface TaskIds {
  readonly subtopologyId: string;
  readonly partitions: readonly number[];
}

export interface TaskOffset {
  readonly subtopologyId: string;
  readonly partition: number;
  readonly offset: number;
}

/** Where other members can query the state of this one. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

export interface KeyValue {
  readonly key: string;
  readonly value: string;
}

/** A null field is unchanged since the last heartbeat. */
export interface StreamsHeartbeat extends GroupClient {
  readonly groupId: string;
  /** Chosen by the member. */
  readonly memberId: string;
  /** 0 to join, -1 to leave, -2 for a static member to leave temporarily. */
  readonly memberEpoch: number;
  /** Epoch of the last `endpoints` that the member received. */
  readonly endpointInformationEpoch: number;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  /** -1: unchanged. */
  readonly rebalanceTimeoutMs: number;
  /** Sent only when joining. */
  readonly topology: Topology | null;
  /** The member's current tasks. The three lists are either all set or all null. */
  readonly activeTasks: readonly TaskIds[] | null;
  readonly standbyTasks: readonly TaskIds[] | null;
  readonly warmupTasks: readonly TaskIds[] | null;
  /** Members with the same id share a state directory. */
  readonly processId: string | null;
  readonly userEndpoint: Endpoint | null;
  readonly clientTags: readonly KeyValue[] | null;
  /** The current and end offsets of each task, summed over its changelog topics. */
  readonly taskOffsets: readonly TaskOffset[] | null;
  readonly taskEndOffsets: readonly TaskOffset[] | null;
  /** Requests the shutdown of all members. */
  readonly shutdownApplication: boolean;
  /** Version 1 and later: a status tells which tags are missing. */
  readonly knowsTags: boolean;
}

/** Kafka's status codes for a group that is not running normally. */
export enum StreamsStatus {
  staleTopology = 0,
  missingSourceTopics = 1,
  incorrectlyPartitionedTopics = 2,
  missingInternalTopics = 3,
  shutdownApplication = 4,
  assignmentDelayed = 5,
  missingClientTags = 6,
}

export interface StatusDetail {
  readonly statusCode: StreamsStatus;
  readonly statusDetail: string;
}

/** A repartition or changelog topic of an application. */
export interface InternalTopic {
  readonly name: string;
  readonly partitionCount: number;
  /** 0: the broker's default. */
  readonly replicationFactor: number;
  readonly topicConfigs: readonly KeyValue[];
}

/** Partitions whose records a member has, by topic. */
export interface EndpointPartitions {
  readonly userEndpoint: Endpoint;
  readonly activePartitions: readonly { readonly topic: string; readonly partitions: readonly number[] }[];
  readonly standbyPartitions: readonly { readonly topic: string; readonly partitions: readonly number[] }[];
}

export interface StreamsHeartbeatResponse {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
  /** Empty on error. */
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly heartbeatIntervalMs: number;
  readonly taskOffsetIntervalMs: number;
  readonly acceptableRecoveryLag: number;
  readonly status: readonly StatusDetail[];
  /** null: unchanged. */
  readonly tasks: TargetTasks | null;
  readonly endpointInformationEpoch: number;
  /** null: unchanged. */
  readonly endpoints: readonly EndpointPartitions[] | null;
  /** Must be created before the group can be assigned tasks. */
  readonly missingTopics: readonly InternalTopic[];
}

export type StreamsGroupState = 'Empty' | 'NotReady' | 'Assigning' | 'Reconciling' | 'Stable' | 'Dead';

export interface DescribedStreamsGroup {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
  readonly groupId: string;
  /** Empty on error. */
  readonly groupState: StreamsGroupState | '';
  readonly groupEpoch: number;
  readonly assignmentEpoch: number;
  /** null on error. */
  readonly assignorName: string | null;
  /** Includes the actual partition counts once the group can be assigned tasks. */
  readonly topology: DescribedTopology | null;
  readonly members: readonly DescribedStreamsMember[];
}

export interface DescribedTopology {
  readonly epoch: number;
  readonly subtopologies: readonly DescribedSubtopology[];
}

export interface DescribedSubtopology {
  readonly subtopologyId: string;
  readonly sourceTopics: readonly string[];
  readonly repartitionSinkTopics: readonly string[];
  readonly stateChangelogTopics: readonly TopicInfo[];
  readonly repartitionSourceTopics: readonly TopicInfo[];
}

export interface DescribedStreamsMember extends GroupClient {
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly topologyEpoch: number;
  readonly processId: string;
  readonly userEndpoint: Endpoint | null;
  readonly clientTags: readonly KeyValue[];
  readonly taskOffsets: readonly TaskOffset[];
  readonly taskEndOffsets: readonly TaskOffset[];
  readonly assignment: TargetTasks;
  readonly targetAssignment: TargetTasks;
}

/** Every method calls `done` exactly once: see `CommonGroups`. */
export interface StreamsGroups {
  heartbeat(request: StreamsHeartbeat, done: (response: StreamsHeartbeatResponse) => void): void;
  /** One result per id, in order. A group of another kind is not found. */
  describe(groupIds: readonly string[], done: (groups: readonly DescribedStreamsGroup[]) => void): void;
}
