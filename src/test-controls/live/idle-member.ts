/**
 * Responds to a consumer as if it were a member without partitions. An error would make some clients fail, and others
 * reconnect under a new identity. Once its requests reach the coordinator again, it is unknown there and joins.
 */
import { ErrorCode, type JoinGroupRequest, type SyncGroupRequest } from '../../../protocol';
import { Key } from './api-keys';

/** Version 0 of the consumer protocol, with no topics and empty user data. */
const NO_PARTITIONS = Buffer.alloc(10);
const HEARTBEAT_INTERVAL_MS = 1_000;

export function idleResponse(apiKey: number, request: unknown, memberId: string): object {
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
      return { errorCode, protocolType, protocolName, assignment: NO_PARTITIONS };
    }
    case Key.heartbeat:
      return { errorCode };
    default: {
      const assignment = { topicPartitions: [] };
      return { errorCode, memberId, memberEpoch: 1, heartbeatIntervalMs: HEARTBEAT_INTERVAL_MS, assignment };
    }
  }
}
