/**
 * Responds to a consumer as if it were a member without partitions. An error would make some clients fail, and others
 * reconnect under a new identity. Once its requests reach the coordinator again, it is unknown there and joins.
 */
import {
  ErrorCode,
  encodeConsumerProtocolAssignment,
  type JoinGroupRequest,
  type SyncGroupRequest,
} from '../../../protocol';
import { Key } from './api-keys';

const HEARTBEAT_INTERVAL_MS = 1_000;

export function idleResponse(
  apiKey: number,
  request: unknown,
  { memberId, topics }: { readonly memberId: string; readonly topics: readonly string[] },
): object {
  const errorCode = ErrorCode.NONE;
  switch (apiKey) {
    case Key.joinGroup: {
      const { protocols, protocolType } = request as JoinGroupRequest;
      const protocolName = protocols[0]?.name ?? '';
      return {
        errorCode,
        generationId: 1,
        protocolType,
        protocolName,
        leader: 'another',
        memberId,
        members: [],
      };
    }
    case Key.syncGroup: {
      const { protocolName, protocolType } = request as SyncGroupRequest;
      // In kafkajs the consumers of a group share their offsets, and one without the topic would crash the others.
      const assignedPartitions = topics.map((topic) => ({ topic, partitions: [] }));
      const assignment = encodeConsumerProtocolAssignment(
        { assignedPartitions, userData: Buffer.alloc(0) },
        0,
      );
      return { errorCode, protocolType, protocolName, assignment };
    }
    case Key.heartbeat:
      return { errorCode };
    default: {
      const assignment = { topicPartitions: [] };
      return { errorCode, memberId, memberEpoch: 1, heartbeatIntervalMs: HEARTBEAT_INTERVAL_MS, assignment };
    }
  }
}
