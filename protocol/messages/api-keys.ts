import type { Message } from '../schema';
import { ProduceRequest, ProduceResponse } from './00-produce';
import { FetchRequest, FetchResponse } from './01-fetch';
import { ListOffsetsRequest, ListOffsetsResponse } from './02-list-offsets';
import { MetadataRequest, MetadataResponse } from './03-metadata';
import { OffsetCommitRequest, OffsetCommitResponse } from './08-offset-commit';
import { OffsetFetchRequest, OffsetFetchResponse } from './09-offset-fetch';
import { FindCoordinatorRequest, FindCoordinatorResponse } from './10-find-coordinator';
import { JoinGroupRequest, JoinGroupResponse } from './11-join-group';
import { HeartbeatRequest, HeartbeatResponse } from './12-heartbeat';
import { LeaveGroupRequest, LeaveGroupResponse } from './13-leave-group';
import { SyncGroupRequest, SyncGroupResponse } from './14-sync-group';
import { DescribeGroupsRequest, DescribeGroupsResponse } from './15-describe-groups';
import { ListGroupsRequest, ListGroupsResponse } from './16-list-groups';
import { SaslHandshakeRequest, SaslHandshakeResponse } from './17-sasl-handshake';
import { ApiVersionsRequest, ApiVersionsResponse } from './18-api-versions';
import { CreateTopicsRequest, CreateTopicsResponse } from './19-create-topics';
import { DeleteTopicsRequest, DeleteTopicsResponse } from './20-delete-topics';
import { DeleteRecordsRequest, DeleteRecordsResponse } from './21-delete-records';
import { InitProducerIdRequest, InitProducerIdResponse } from './22-init-producer-id';
import { OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse } from './23-offset-for-leader-epoch';
import { AddPartitionsToTxnRequest, AddPartitionsToTxnResponse } from './24-add-partitions-to-txn';
import { AddOffsetsToTxnRequest, AddOffsetsToTxnResponse } from './25-add-offsets-to-txn';
import { EndTxnRequest, EndTxnResponse } from './26-end-txn';
import { WriteTxnMarkersRequest, WriteTxnMarkersResponse } from './27-write-txn-markers';
import { TxnOffsetCommitRequest, TxnOffsetCommitResponse } from './28-txn-offset-commit';
import { DescribeAclsRequest, DescribeAclsResponse } from './29-describe-acls';
import { CreateAclsRequest, CreateAclsResponse } from './30-create-acls';
import { DeleteAclsRequest, DeleteAclsResponse } from './31-delete-acls';
import { DescribeConfigsRequest, DescribeConfigsResponse } from './32-describe-configs';
import { AlterConfigsRequest, AlterConfigsResponse } from './33-alter-configs';
import { AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse } from './34-alter-replica-log-dirs';
import { DescribeLogDirsRequest, DescribeLogDirsResponse } from './35-describe-log-dirs';
import { SaslAuthenticateRequest, SaslAuthenticateResponse } from './36-sasl-authenticate';
import { CreatePartitionsRequest, CreatePartitionsResponse } from './37-create-partitions';
import { CreateDelegationTokenRequest, CreateDelegationTokenResponse } from './38-create-delegation-token';
import { RenewDelegationTokenRequest, RenewDelegationTokenResponse } from './39-renew-delegation-token';
import { ExpireDelegationTokenRequest, ExpireDelegationTokenResponse } from './40-expire-delegation-token';
import {
  DescribeDelegationTokenRequest,
  DescribeDelegationTokenResponse,
} from './41-describe-delegation-token';
import { DeleteGroupsRequest, DeleteGroupsResponse } from './42-delete-groups';
import { ElectLeadersRequest, ElectLeadersResponse } from './43-elect-leaders';
import {
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
} from './44-incremental-alter-configs';
import {
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponse,
} from './45-alter-partition-reassignments';
import {
  ListPartitionReassignmentsRequest,
  ListPartitionReassignmentsResponse,
} from './46-list-partition-reassignments';
import { OffsetDeleteRequest, OffsetDeleteResponse } from './47-offset-delete';
import { DescribeClientQuotasRequest, DescribeClientQuotasResponse } from './48-describe-client-quotas';
import { AlterClientQuotasRequest, AlterClientQuotasResponse } from './49-alter-client-quotas';
import {
  DescribeUserScramCredentialsRequest,
  DescribeUserScramCredentialsResponse,
} from './50-describe-user-scram-credentials';
import {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsResponse,
} from './51-alter-user-scram-credentials';
import { DescribeQuorumRequest, DescribeQuorumResponse } from './55-describe-quorum';
import { UpdateFeaturesRequest, UpdateFeaturesResponse } from './57-update-features';
import { DescribeClusterRequest, DescribeClusterResponse } from './60-describe-cluster';
import { DescribeProducersRequest, DescribeProducersResponse } from './61-describe-producers';
import { UnregisterBrokerRequest, UnregisterBrokerResponse } from './64-unregister-broker';
import { DescribeTransactionsRequest, DescribeTransactionsResponse } from './65-describe-transactions';
import { ListTransactionsRequest, ListTransactionsResponse } from './66-list-transactions';
import { ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse } from './68-consumer-group-heartbeat';
import { ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse } from './69-consumer-group-describe';
import {
  GetTelemetrySubscriptionsRequest,
  GetTelemetrySubscriptionsResponse,
} from './71-get-telemetry-subscriptions';
import { PushTelemetryRequest, PushTelemetryResponse } from './72-push-telemetry';
import { ListConfigResourcesRequest, ListConfigResourcesResponse } from './74-list-config-resources';
import {
  DescribeTopicPartitionsRequest,
  DescribeTopicPartitionsResponse,
} from './75-describe-topic-partitions';
import { ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse } from './76-share-group-heartbeat';
import { ShareGroupDescribeRequest, ShareGroupDescribeResponse } from './77-share-group-describe';
import { ShareFetchRequest, ShareFetchResponse } from './78-share-fetch';
import { ShareAcknowledgeRequest, ShareAcknowledgeResponse } from './79-share-acknowledge';
import { AddRaftVoterRequest, AddRaftVoterResponse } from './80-add-raft-voter';
import { RemoveRaftVoterRequest, RemoveRaftVoterResponse } from './81-remove-raft-voter';
import {
  InitializeShareGroupStateRequest,
  InitializeShareGroupStateResponse,
} from './83-initialize-share-group-state';
import { ReadShareGroupStateRequest, ReadShareGroupStateResponse } from './84-read-share-group-state';
import { WriteShareGroupStateRequest, WriteShareGroupStateResponse } from './85-write-share-group-state';
import { DeleteShareGroupStateRequest, DeleteShareGroupStateResponse } from './86-delete-share-group-state';
import {
  ReadShareGroupStateSummaryRequest,
  ReadShareGroupStateSummaryResponse,
} from './87-read-share-group-state-summary';
import { StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse } from './88-streams-group-heartbeat';
import { StreamsGroupDescribeRequest, StreamsGroupDescribeResponse } from './89-streams-group-describe';
import {
  DescribeShareGroupOffsetsRequest,
  DescribeShareGroupOffsetsResponse,
} from './90-describe-share-group-offsets';
import {
  AlterShareGroupOffsetsRequest,
  AlterShareGroupOffsetsResponse,
} from './91-alter-share-group-offsets';
import {
  DeleteShareGroupOffsetsRequest,
  DeleteShareGroupOffsetsResponse,
} from './92-delete-share-group-offsets';
import {
  StreamsGroupTopologyDescriptionUpdateRequest,
  StreamsGroupTopologyDescriptionUpdateResponse,
} from './93-streams-group-topology-description-update';
import { UnregisterControllerRequest, UnregisterControllerResponse } from './94-unregister-controller';

/** One API of the protocol: its schemas, and the versions that a broker offers. */
export interface Api {
  readonly key: number;
  /** Kafka's name, such as `ListOffsets`. */
  readonly name: string;
  readonly request: Message;
  readonly response: Message;
  /**
   * Supported versions, inclusive. A schema may have one more: Kafka does not advertise a version before it
   * is stable.
   */
  readonly served: readonly [number, number];
  /** The part of `served` that Kafka 4 supports. It removed the versions below (KIP-896). */
  readonly current: readonly [number, number];
}

interface Exceptions {
  readonly servedMax?: number;
  readonly currentMin?: number;
}

function api(
  key: number,
  name: string,
  request: Message,
  response: Message,
  exceptions: Exceptions = {},
): Api {
  const [first, last] = request.versions;
  const servedMax = exceptions.servedMax ?? last;
  return {
    key,
    name,
    request,
    response,
    served: [first, servedMax],
    current: [exceptions.currentMin ?? first, servedMax],
  };
}

/** Ascending by key. */
export const apis: readonly Api[] = [
  api(0, 'Produce', ProduceRequest, ProduceResponse, { currentMin: 3 }),
  api(1, 'Fetch', FetchRequest, FetchResponse, { currentMin: 4 }),
  api(2, 'ListOffsets', ListOffsetsRequest, ListOffsetsResponse, { currentMin: 1 }),
  api(3, 'Metadata', MetadataRequest, MetadataResponse),
  api(8, 'OffsetCommit', OffsetCommitRequest, OffsetCommitResponse, { currentMin: 2 }),
  api(9, 'OffsetFetch', OffsetFetchRequest, OffsetFetchResponse, { currentMin: 1 }),
  api(10, 'FindCoordinator', FindCoordinatorRequest, FindCoordinatorResponse),
  api(11, 'JoinGroup', JoinGroupRequest, JoinGroupResponse),
  api(12, 'Heartbeat', HeartbeatRequest, HeartbeatResponse),
  api(13, 'LeaveGroup', LeaveGroupRequest, LeaveGroupResponse),
  api(14, 'SyncGroup', SyncGroupRequest, SyncGroupResponse),
  api(15, 'DescribeGroups', DescribeGroupsRequest, DescribeGroupsResponse),
  api(16, 'ListGroups', ListGroupsRequest, ListGroupsResponse),
  api(17, 'SaslHandshake', SaslHandshakeRequest, SaslHandshakeResponse),
  api(18, 'ApiVersions', ApiVersionsRequest, ApiVersionsResponse),
  api(19, 'CreateTopics', CreateTopicsRequest, CreateTopicsResponse, { currentMin: 2 }),
  api(20, 'DeleteTopics', DeleteTopicsRequest, DeleteTopicsResponse, { currentMin: 1 }),
  api(21, 'DeleteRecords', DeleteRecordsRequest, DeleteRecordsResponse),
  api(22, 'InitProducerId', InitProducerIdRequest, InitProducerIdResponse, { servedMax: 5 }),
  api(23, 'OffsetForLeaderEpoch', OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse, {
    currentMin: 2,
  }),
  api(24, 'AddPartitionsToTxn', AddPartitionsToTxnRequest, AddPartitionsToTxnResponse),
  api(25, 'AddOffsetsToTxn', AddOffsetsToTxnRequest, AddOffsetsToTxnResponse),
  api(26, 'EndTxn', EndTxnRequest, EndTxnResponse),
  api(27, 'WriteTxnMarkers', WriteTxnMarkersRequest, WriteTxnMarkersResponse, { currentMin: 1 }),
  api(28, 'TxnOffsetCommit', TxnOffsetCommitRequest, TxnOffsetCommitResponse),
  api(29, 'DescribeAcls', DescribeAclsRequest, DescribeAclsResponse, { currentMin: 1 }),
  api(30, 'CreateAcls', CreateAclsRequest, CreateAclsResponse, { currentMin: 1 }),
  api(31, 'DeleteAcls', DeleteAclsRequest, DeleteAclsResponse, { currentMin: 1 }),
  api(32, 'DescribeConfigs', DescribeConfigsRequest, DescribeConfigsResponse, { currentMin: 1 }),
  api(33, 'AlterConfigs', AlterConfigsRequest, AlterConfigsResponse),
  api(34, 'AlterReplicaLogDirs', AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse, { currentMin: 1 }),
  api(35, 'DescribeLogDirs', DescribeLogDirsRequest, DescribeLogDirsResponse, { currentMin: 1 }),
  api(36, 'SaslAuthenticate', SaslAuthenticateRequest, SaslAuthenticateResponse),
  api(37, 'CreatePartitions', CreatePartitionsRequest, CreatePartitionsResponse),
  api(38, 'CreateDelegationToken', CreateDelegationTokenRequest, CreateDelegationTokenResponse, {
    currentMin: 1,
  }),
  api(39, 'RenewDelegationToken', RenewDelegationTokenRequest, RenewDelegationTokenResponse, {
    currentMin: 1,
  }),
  api(40, 'ExpireDelegationToken', ExpireDelegationTokenRequest, ExpireDelegationTokenResponse, {
    currentMin: 1,
  }),
  api(41, 'DescribeDelegationToken', DescribeDelegationTokenRequest, DescribeDelegationTokenResponse, {
    currentMin: 1,
  }),
  api(42, 'DeleteGroups', DeleteGroupsRequest, DeleteGroupsResponse),
  api(43, 'ElectLeaders', ElectLeadersRequest, ElectLeadersResponse),
  api(44, 'IncrementalAlterConfigs', IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse),
  api(
    45,
    'AlterPartitionReassignments',
    AlterPartitionReassignmentsRequest,
    AlterPartitionReassignmentsResponse,
  ),
  api(
    46,
    'ListPartitionReassignments',
    ListPartitionReassignmentsRequest,
    ListPartitionReassignmentsResponse,
  ),
  api(47, 'OffsetDelete', OffsetDeleteRequest, OffsetDeleteResponse),
  api(48, 'DescribeClientQuotas', DescribeClientQuotasRequest, DescribeClientQuotasResponse),
  api(49, 'AlterClientQuotas', AlterClientQuotasRequest, AlterClientQuotasResponse),
  api(
    50,
    'DescribeUserScramCredentials',
    DescribeUserScramCredentialsRequest,
    DescribeUserScramCredentialsResponse,
  ),
  api(51, 'AlterUserScramCredentials', AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse),
  api(55, 'DescribeQuorum', DescribeQuorumRequest, DescribeQuorumResponse),
  api(57, 'UpdateFeatures', UpdateFeaturesRequest, UpdateFeaturesResponse),
  api(60, 'DescribeCluster', DescribeClusterRequest, DescribeClusterResponse),
  api(61, 'DescribeProducers', DescribeProducersRequest, DescribeProducersResponse),
  api(64, 'UnregisterBroker', UnregisterBrokerRequest, UnregisterBrokerResponse),
  api(65, 'DescribeTransactions', DescribeTransactionsRequest, DescribeTransactionsResponse),
  api(66, 'ListTransactions', ListTransactionsRequest, ListTransactionsResponse),
  api(68, 'ConsumerGroupHeartbeat', ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse),
  api(69, 'ConsumerGroupDescribe', ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse),
  api(71, 'GetTelemetrySubscriptions', GetTelemetrySubscriptionsRequest, GetTelemetrySubscriptionsResponse),
  api(72, 'PushTelemetry', PushTelemetryRequest, PushTelemetryResponse),
  api(74, 'ListConfigResources', ListConfigResourcesRequest, ListConfigResourcesResponse),
  api(75, 'DescribeTopicPartitions', DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse),
  api(76, 'ShareGroupHeartbeat', ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse),
  api(77, 'ShareGroupDescribe', ShareGroupDescribeRequest, ShareGroupDescribeResponse),
  api(78, 'ShareFetch', ShareFetchRequest, ShareFetchResponse),
  api(79, 'ShareAcknowledge', ShareAcknowledgeRequest, ShareAcknowledgeResponse),
  api(80, 'AddRaftVoter', AddRaftVoterRequest, AddRaftVoterResponse),
  api(81, 'RemoveRaftVoter', RemoveRaftVoterRequest, RemoveRaftVoterResponse),
  api(83, 'InitializeShareGroupState', InitializeShareGroupStateRequest, InitializeShareGroupStateResponse),
  api(84, 'ReadShareGroupState', ReadShareGroupStateRequest, ReadShareGroupStateResponse),
  api(85, 'WriteShareGroupState', WriteShareGroupStateRequest, WriteShareGroupStateResponse),
  api(86, 'DeleteShareGroupState', DeleteShareGroupStateRequest, DeleteShareGroupStateResponse),
  api(
    87,
    'ReadShareGroupStateSummary',
    ReadShareGroupStateSummaryRequest,
    ReadShareGroupStateSummaryResponse,
  ),
  api(88, 'StreamsGroupHeartbeat', StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse),
  api(89, 'StreamsGroupDescribe', StreamsGroupDescribeRequest, StreamsGroupDescribeResponse),
  api(90, 'DescribeShareGroupOffsets', DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse),
  api(91, 'AlterShareGroupOffsets', AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse),
  api(92, 'DeleteShareGroupOffsets', DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse),
  api(
    93,
    'StreamsGroupTopologyDescriptionUpdate',
    StreamsGroupTopologyDescriptionUpdateRequest,
    StreamsGroupTopologyDescriptionUpdateResponse,
  ),
  api(94, 'UnregisterController', UnregisterControllerRequest, UnregisterControllerResponse),
];

const byKey: readonly (Api | undefined)[] = Array.from(
  { length: 1 + Math.max(...apis.map((one) => one.key)) },
  (_, key) => apis.find((one) => one.key === key),
);

/** undefined for a key without a schema. A broker supports an API only if it has a handler for it. */
export function apiByKey(key: number): Api | undefined {
  return byKey[key];
}

export function isServedVersion(one: Api, version: number): boolean {
  return version >= one.served[0] && version <= one.served[1];
}
