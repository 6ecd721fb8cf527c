/** One member of a group of each type, which stays up whatever happens to the data. Each group is named after its type. */
import assert from 'node:assert/strict';
import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  ErrorCode,
  errorName,
  HeartbeatRequest,
  HeartbeatResponse,
  JoinGroupRequest,
  JoinGroupResponse,
  OffsetFetchRequest,
  OffsetFetchResponse,
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
  SyncGroupRequest,
  SyncGroupResponse,
} from '../../protocol';
import type { Cluster } from '../../src/client/cluster';
import type { ClientConnection } from '../../src/client/connection';
import { check } from '../../src/client/errors';
import { joiningStreams } from './streams-members';

const TIMEOUT_MS = 600_000;
/** It does not exist, so that the groups create no topics. */
const TOPIC = 'awaited';

interface Identity {
  readonly groupId: string;
  readonly memberId: string;
  /** 0 joins. */
  readonly memberEpoch: number;
}

type Heartbeat = (
  coordinator: ClientConnection,
  member: Identity,
) => Promise<{ errorCode: number; memberId: string | null; memberEpoch: number }>;

const classic: Heartbeat = async (coordinator, member) => {
  const instance = { groupId: member.groupId, groupInstanceId: 'instance' };
  if (member.memberEpoch !== 0) {
    const body = { ...instance, memberId: member.memberId, generationId: member.memberEpoch };
    return {
      ...member,
      ...(await coordinator.send({ request: HeartbeatRequest, response: HeartbeatResponse }, body)),
    };
  }
  const { errorCode, generationId, memberId } = await coordinator.send(
    { request: JoinGroupRequest, response: JoinGroupResponse },
    {
      ...instance,
      memberId: '',
      sessionTimeoutMs: TIMEOUT_MS,
      rebalanceTimeoutMs: TIMEOUT_MS,
      protocolType: 'test',
      protocols: [{ name: 'test', metadata: Buffer.alloc(0) }],
    },
  );
  check(errorCode, 'JoinGroup');
  const synced = await coordinator.send(
    { request: SyncGroupRequest, response: SyncGroupResponse },
    { ...instance, memberId, generationId, protocolType: 'test', protocolName: 'test', assignments: [] },
  );
  return { errorCode: synced.errorCode, memberId, memberEpoch: generationId };
};

const HEARTBEATS: Readonly<Record<string, Heartbeat>> = {
  classic,
  consumer: (coordinator, member) =>
    coordinator.send(
      { request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse },
      { ...member, rebalanceTimeoutMs: TIMEOUT_MS, subscribedTopicNames: [TOPIC], topicPartitions: [] },
    ),
  share: (coordinator, member) =>
    coordinator.send(
      { request: ShareGroupHeartbeatRequest, response: ShareGroupHeartbeatResponse },
      { ...member, subscribedTopicNames: [TOPIC] },
    ),
  streams: (coordinator, member) =>
    coordinator.send(
      { request: StreamsGroupHeartbeatRequest, response: StreamsGroupHeartbeatResponse },
      {
        ...member,
        endpointInformationEpoch: 0,
        ...(member.memberEpoch === 0 && joiningStreams(TOPIC, member.groupId)),
      },
    ),
};

export class Members {
  readonly #joined = new Map<string, Identity>();

  async join(cluster: Cluster): Promise<void> {
    for (const groupId of Object.keys(HEARTBEATS)) {
      await cluster.retrying(async () => {
        const joining = { groupId, memberId: 'member', memberEpoch: 0 };
        const { errorCode, memberEpoch, memberId } = await HEARTBEATS[groupId]!(
          await cluster.coordinator(groupId),
          joining,
        );
        check(errorCode, groupId);
        this.#joined.set(groupId, { groupId, memberId: memberId!, memberEpoch });
      });
    }
  }

  /** The heartbeat of every member that has ever joined must get this result. */
  async expect(cluster: Cluster, expected: 'NONE' | 'UNKNOWN_MEMBER_ID'): Promise<void> {
    for (const [groupId, member] of this.#joined) {
      await cluster.retrying(async () => {
        const coordinator = await cluster.coordinator(groupId);
        // A coordinator that is still loading accepts any classic heartbeat.
        const { groups } = await coordinator.send(
          { request: OffsetFetchRequest, response: OffsetFetchResponse },
          { groups: [{ groupId, topics: [] }] },
        );
        check(groups[0]!.errorCode, groupId);
        const { errorCode } = await HEARTBEATS[groupId]!(coordinator, member);
        if (errorCode !== ErrorCode.UNKNOWN_MEMBER_ID) check(errorCode, groupId);
        assert.equal(errorName(errorCode), expected, `the ${groupId} member gets ${errorName(errorCode)}`);
      });
    }
  }
}
