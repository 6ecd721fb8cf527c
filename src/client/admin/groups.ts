/** Administration of consumer groups. */
import {
  DeleteGroupsRequest,
  DeleteGroupsResponse,
  decodeConsumerProtocolAssignment,
  ErrorCode,
  ListGroupsRequest,
  ListGroupsResponse,
  OffsetCommitRequest,
  OffsetCommitResponse,
  OffsetFetchRequest,
  OffsetFetchResponse,
} from '../../../protocol';
import type { Cluster } from '../cluster';
import { check, ResponseError } from '../errors';
import { comparePartitions } from './offsets';
import type { Result } from './topics';

export interface ListedGroup {
  readonly group: string;
  /** `classic`, `consumer` and others; '' from older brokers. */
  readonly type: string;
  readonly protocol: string;
  readonly state: string;
  readonly coordinator: number;
}

const listExchange = { request: ListGroupsRequest, response: ListGroupsResponse };
const STATES_FILTER_VERSION = 4;

/**
 * The groups of all brokers, by name.
 *
 * @param states  Omits groups in other states, except on brokers before Kafka 2.6. Empty: all states.
 */
export async function listGroups(
  cluster: Cluster,
  states: readonly string[] = [],
): Promise<readonly ListedGroup[]> {
  const { brokers } = await cluster.describe([]);
  const lists = await Promise.all(
    brokers.map(async ({ id }) => {
      const connection = await cluster.broker(id);
      const canFilter = (connection.versionOf(listExchange) ?? 0) >= STATES_FILTER_VERSION;
      const response = await connection.send(listExchange, {
        statesFilter: canFilter ? [...states] : [],
        typesFilter: [],
      });
      check(response.errorCode, `Groups of broker ${id}`);
      return response.groups.map(({ groupId, groupState, groupType, protocolType }) => ({
        group: groupId,
        type: groupType.toLowerCase(),
        protocol: protocolType,
        state: groupState,
        coordinator: id,
      }));
    }),
  );
  return lists.flat().sort((left, right) => (left.group < right.group ? -1 : 1));
}

export interface GroupMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly host: string;
  readonly assigned: readonly { readonly topic: string; readonly partitions: readonly number[] }[];
}

/** The assignment of a classic member; it can be decoded only for consumer groups. */
export function assignedOf(protocolType: string, assignment: Buffer): GroupMember['assigned'] {
  if (protocolType !== 'consumer' || assignment.length === 0) return [];
  return decodeConsumerProtocolAssignment(assignment).assignedPartitions;
}

export interface CommittedOffset {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly metadata: string | null;
  /** -1: not known. */
  readonly leaderEpoch: number;
}

/** All committed offsets of the group. */
export async function committedOffsets(cluster: Cluster, group: string): Promise<readonly CommittedOffset[]> {
  return cluster.retrying(async () => {
    const connection = await cluster.coordinator(group);
    const response = await connection.send(
      // From version 10 on topics are named by id.
      { request: OffsetFetchRequest, response: OffsetFetchResponse, versionMax: 9 },
      { groupId: group, topics: null, groups: [{ groupId: group, topics: null }] },
    );
    const found = response.groups[0] ?? response;
    if (found.errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return [];
    check(found.errorCode, `Group ${group}`);
    const offsets: CommittedOffset[] = [];
    for (const { name, partitions } of found.topics) {
      for (const {
        committedLeaderEpoch,
        partitionIndex,
        committedOffset,
        metadata,
        errorCode,
      } of partitions) {
        check(errorCode, `Group ${group}, topic ${name}, partition ${partitionIndex}`);
        if (committedOffset < 0) continue;
        offsets.push({
          topic: name,
          partition: partitionIndex,
          offset: committedOffset,
          metadata,
          leaderEpoch: committedLeaderEpoch,
        });
      }
    }
    return offsets.sort(comparePartitions);
  });
}

export interface GroupMembership {
  readonly generationId: number;
  readonly memberId: string;
}

/** Commits without membership are allowed while the group is empty. */
export const noMembership: GroupMembership = { generationId: -1, memberId: '' };

export interface OffsetToCommit {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly metadata?: string | null;
  /** Where the broker supports it, this keeps a late commit from reaching a new topic of the same name. */
  readonly topicId?: string | undefined;
}

/** @throws ResponseError  for the first rejected partition. */
export async function commitOffsets(
  cluster: Cluster,
  group: string,
  offsets: readonly OffsetToCommit[],
  { generationId, memberId }: GroupMembership = noMembership,
  timeoutMs = cluster.timeoutMs,
): Promise<void> {
  const topics = Array.from(
    Map.groupBy(offsets, ({ topic }) => topic),
    ([name, own]) => ({
      name,
      topicId: own[0]!.topicId,
      partitions: own.map(({ metadata, offset, partition }) => ({
        partitionIndex: partition,
        committedOffset: offset,
        committedMetadata: metadata ?? '',
      })),
    }),
  );
  // From version 10 on topics are named by id.
  const versionMax = topics.every(({ topicId }) => topicId !== undefined) ? 10 : 9;
  const commit = async (): Promise<void> => {
    const { connection } = await cluster.findCoordinator('group', group);
    const response = await connection.send(
      { request: OffsetCommitRequest, response: OffsetCommitResponse, versionMax },
      { groupId: group, generationIdOrMemberEpoch: generationId, memberId, topics },
    );
    for (const { name, partitions, topicId } of response.topics) {
      const topic = name || topics.find((one) => one.topicId === topicId)?.name;
      for (const { partitionIndex, errorCode } of partitions) {
        const isActive = errorCode === ErrorCode.UNKNOWN_MEMBER_ID && generationId < 0;
        const message = isActive ? 'the group has members; stop them first' : null;
        // Unlike the error for an id, that for a name is not retried.
        const code =
          errorCode === ErrorCode.UNKNOWN_TOPIC_ID ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : errorCode;
        check(code, `Group ${group}, topic ${topic}, partition ${partitionIndex}`, message);
      }
    }
  };
  await cluster.retrying(commit, undefined, timeoutMs);
}

export async function deleteGroup(cluster: Cluster, group: string): Promise<Result> {
  const connection = await cluster.coordinator(group);
  const response = await connection.send(
    { request: DeleteGroupsRequest, response: DeleteGroupsResponse },
    { groupsNames: [group] },
  );
  const { errorCode, errorMessage } = response.results[0]!;
  const error =
    errorCode === ErrorCode.NONE ? null : new ResponseError(errorCode, `Group ${group}`, errorMessage);
  return { name: group, error };
}
