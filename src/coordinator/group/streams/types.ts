/** What members of streams groups ask for and get: the broker assigns the tasks of an application (KIP-1071). */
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

/** null: as before. */
export interface StreamsHeartbeat extends GroupClient {
  readonly groupId: string;
  /** Chosen by the member. */
  readonly memberId: string;
  /** 0 joins, -1 leaves, -2 leaves for a while as a static member. */
  readonly memberEpoch: number;
  /** Of the last `endpoints` that the member has got. */
  readonly endpointInformationEpoch: number;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  /** -1: as before. */
  readonly rebalanceTimeoutMs: number;
  /** Only of a member that joins. */
  readonly topology: Topology | null;
  /** What the member has now: all three or none. */
  readonly activeTasks: readonly TaskIds[] | null;
  readonly standbyTasks: readonly TaskIds[] | null;
  readonly warmupTasks: readonly TaskIds[] | null;
  /** Members with the same id share a state directory. */
  readonly processId: string | null;
  readonly userEndpoint: Endpoint | null;
  readonly clientTags: readonly KeyValue[] | null;
  /** How far the state of each task is, summed over its changelog topics, and how far these are. */
  readonly taskOffsets: readonly TaskOffset[] | null;
  readonly taskEndOffsets: readonly TaskOffset[] | null;
  /** All members are to stop. */
  readonly shutdownApplication: boolean;
  /** Version 1 and later: a status tells which tags are missing. */
  readonly knowsTags: boolean;
}

/** Why a group does not run as it should, as Kafka numbers it. */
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

/** A topic that an application needs for itself. */
export interface InternalTopic {
  readonly name: string;
  readonly partitionCount: number;
  /** 0: the broker's. */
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
  /** To be created for the group before it can have tasks. */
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
  /** With the partition counts as they are once the group can have tasks. */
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

/** Every call answers exactly once through `done`: see `CommonGroups`. */
export interface StreamsGroups {
  heartbeat(request: StreamsHeartbeat, done: (response: StreamsHeartbeatResponse) => void): void;
  /** One result per id, in order. A group of another kind is not found. */
  describe(groupIds: readonly string[], done: (groups: readonly DescribedStreamsGroup[]) => void): void;
}
