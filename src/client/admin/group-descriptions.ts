/** Describes groups of all protocols in one shape: members with their current and target assignments. */
import {
  ConsumerGroupDescribeRequest,
  ConsumerGroupDescribeResponse,
  DescribeGroupsRequest,
  DescribeGroupsResponse,
  ErrorCode,
  OffsetDeleteRequest,
  OffsetDeleteResponse,
  ShareGroupDescribeRequest,
  ShareGroupDescribeResponse,
  type ValueOf,
} from '../../../protocol';
import type { Cluster } from '../cluster';
import type { Address, ClientConnection } from '../connection';
import { check, ResponseError } from '../errors';
import { assignedOf, type GroupMember } from './groups';
import { describeStreamsGroup, partitionsOf } from './streams-groups';

type Assignment = GroupMember['assigned'];

export interface MemberDescription extends GroupMember {
  /** null in classic groups, as is `target`. */
  readonly epoch: number | null;
  readonly target: Assignment | null;
  /** Whether the member uses the newer protocol; null: unknown. */
  readonly isUpgraded: boolean | null;
}

export interface GroupDescription {
  readonly group: string;
  readonly type: 'classic' | 'consumer' | 'share' | 'streams';
  /** The protocol type, as in ListGroups; '' for a group that only has offsets. */
  readonly protocol: string;
  readonly state: string;
  readonly assignor: string;
  readonly coordinator: Address;
  /** null in classic groups, as is `targetEpoch`. */
  readonly epoch: number | null;
  readonly targetEpoch: number | null;
  readonly members: readonly MemberDescription[];
}

const newer = { request: ConsumerGroupDescribeRequest, response: ConsumerGroupDescribeResponse };
const shares = { request: ShareGroupDescribeRequest, response: ShareGroupDescribeResponse };
const classic = { request: DescribeGroupsRequest, response: DescribeGroupsResponse };

type Describe = (connection: ClientConnection, group: string) => Promise<GroupDescription | null>;

const describing =
  (...protocols: readonly Describe[]) =>
  (cluster: Cluster, group: string): Promise<GroupDescription> =>
    cluster.retrying(async () => {
      const connection = await cluster.coordinator(group);
      for (const describe of protocols) {
        const found = await describe(connection, group);
        if (found !== null) return found;
      }
      return describeClassic(connection, group);
    });

/** @throws ResponseError  for a group that does not exist or has no consumers, among others */
export const describeConsumerGroup = describing(describeNewer);
/** Also a streams group or a share group. */
export const describeAnyGroup = describing(describeNewer, describeStreams, describeShares);

/** Like `describeAnyGroup`, but returns null if the coordinator does not know the group. */
export async function findGroup(cluster: Cluster, group: string): Promise<GroupDescription | null> {
  try {
    return await describeAnyGroup(cluster, group);
  } catch (error) {
    if (error instanceof ResponseError && error.errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return null;
    throw error;
  }
}

/** @throws ResponseError  for a group that does not exist or is of another kind, among others */
export async function describeShareGroup(cluster: Cluster, group: string): Promise<GroupDescription> {
  const found = await cluster.retrying(async () => describeShares(await cluster.coordinator(group), group));
  if (found !== null) return found;
  throw new ResponseError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${group}`, `Group ${group} not found.`);
}

/** null: the group does not use the newer protocol. */
async function describeNewer(connection: ClientConnection, group: string): Promise<GroupDescription | null> {
  if (connection.versionOf(newer) === null) return null;
  const response = await connection.send(newer, { groupIds: [group], includeAuthorizedOperations: false });
  const found = response.groups[0]!;
  const { errorCode } = found;
  // Kafka responds with UNSUPPORTED_VERSION while group.version is 0.
  if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND || errorCode === ErrorCode.UNSUPPORTED_VERSION) return null;
  check(errorCode, `Group ${group}`, found.errorMessage);
  const assignment = ({ topicPartitions }: (typeof found.members)[number]['assignment']): Assignment =>
    topicPartitions.map(({ partitions, topicName }) => ({ topic: topicName, partitions }));
  return {
    group,
    type: 'consumer',
    protocol: 'consumer',
    state: found.groupState,
    assignor: found.assignorName,
    coordinator: connection.address,
    epoch: found.groupEpoch,
    targetEpoch: found.assignmentEpoch,
    members: found.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      clientId: member.clientId,
      host: member.clientHost,
      assigned: assignment(member.assignment),
      target: assignment(member.targetAssignment),
      epoch: member.memberEpoch,
      isUpgraded: member.memberType < 0 ? null : member.memberType === 1,
    })),
  };
}

/** null: not a streams group. A member's partitions are those that its active tasks read. */
async function describeStreams(
  connection: ClientConnection,
  group: string,
): Promise<GroupDescription | null> {
  const found = await describeStreamsGroup(connection, group).catch((error: unknown) => {
    if (error instanceof ResponseError && error.errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return null;
    throw error;
  });
  if (found === null) return null;
  return {
    group,
    type: 'streams',
    protocol: 'streams',
    state: found.groupState,
    assignor: found.assignorName ?? '',
    coordinator: found.coordinator,
    epoch: found.groupEpoch,
    targetEpoch: found.assignmentEpoch,
    members: found.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      clientId: member.clientId,
      host: member.clientHost,
      assigned: partitionsOf(found, member.assignment.activeTasks),
      target: partitionsOf(found, member.targetAssignment.activeTasks),
      epoch: member.memberEpoch,
      isUpgraded: null,
    })),
  };
}

/** null: not a share group. */
async function describeShares(connection: ClientConnection, group: string): Promise<GroupDescription | null> {
  if (connection.versionOf(shares) === null) return null;
  const requested = { groupIds: [group], includeAuthorizedOperations: false };
  const found = (await connection.send(shares, requested)).groups[0]!;
  const { errorCode, errorMessage } = found;
  // Brokers that do not support share groups have none.
  if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND || errorCode === ErrorCode.UNSUPPORTED_VERSION) return null;
  check(errorCode, `Group ${group}`, errorMessage);
  return {
    group,
    type: 'share',
    protocol: 'share',
    state: found.groupState,
    assignor: found.assignorName,
    coordinator: connection.address,
    epoch: found.groupEpoch,
    targetEpoch: found.assignmentEpoch,
    members: found.members.map(({ assignment, clientHost, clientId, memberEpoch, memberId }) => ({
      memberId,
      instanceId: null,
      clientId,
      host: clientHost,
      epoch: memberEpoch,
      target: null,
      isUpgraded: null,
      assigned: assignment.topicPartitions.map(({ partitions, topicName }) => ({
        topic: topicName,
        partitions,
      })),
    })),
  };
}

async function describeClassic(connection: ClientConnection, group: string): Promise<GroupDescription> {
  const response = await connection.send(classic, { groups: [group] });
  const found = response.groups[0]!;
  check(found.errorCode, `Group ${group}`, found.errorMessage);
  return classicDescription(connection, group, found);
}

/** Describes many groups with one request. Omits those that are not empty classic groups of this broker. */
export async function describeEmptyGroups(
  connection: ClientConnection,
  groups: readonly string[],
): Promise<readonly GroupDescription[]> {
  return (await connection.send(classic, { groups: [...groups] })).groups
    .filter(({ errorCode, groupState }) => errorCode === ErrorCode.NONE && groupState === 'Empty')
    .map((found) => classicDescription(connection, found.groupId, found));
}

function classicDescription(
  connection: ClientConnection,
  group: string,
  found: ValueOf<typeof DescribeGroupsResponse>['groups'][number],
): GroupDescription {
  return {
    group,
    type: 'classic',
    protocol: found.protocolType,
    state: found.groupState,
    assignor: found.protocolData,
    coordinator: connection.address,
    epoch: null,
    targetEpoch: null,
    members: found.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.groupInstanceId,
      clientId: member.clientId,
      host: member.clientHost,
      assigned: assignedOf(found.protocolType, member.memberAssignment),
      target: null,
      epoch: null,
      isUpgraded: null,
    })),
  };
}

export interface DeletedOffset {
  readonly topic: string;
  readonly partition: number;
  readonly error: ResponseError | null;
}

/** @throws ResponseError  for the group as a whole */
export function deleteOffsets(
  cluster: Cluster,
  group: string,
  partitions: readonly { readonly topic: string; readonly partition: number }[],
): Promise<readonly DeletedOffset[]> {
  const topics = [...new Set(partitions.map(({ topic }) => topic))];
  return cluster.retrying(async () => {
    const connection = await cluster.coordinator(group);
    const response = await connection.send(
      { request: OffsetDeleteRequest, response: OffsetDeleteResponse },
      {
        groupId: group,
        topics: topics.map((name) => ({
          name,
          partitions: partitions
            .filter(({ topic }) => topic === name)
            .map(({ partition }) => ({ partitionIndex: partition })),
        })),
      },
    );
    check(response.errorCode, `Group ${group}`);
    return response.topics.flatMap(({ name: topic, partitions: results }) =>
      results.map(({ errorCode, partitionIndex: partition }) => ({
        topic,
        partition,
        error:
          errorCode === ErrorCode.NONE
            ? null
            : new ResponseError(errorCode, `Group ${group}, topic ${topic}, partition ${partition}`),
      })),
    );
  });
}
