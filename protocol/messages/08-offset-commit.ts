import {
  array,
  between,
  clientInt64,
  int16,
  int32,
  message,
  nullable,
  removed,
  since,
  string,
  struct,
  until,
  uuid,
  type ValueOf,
  zeroUuid,
} from '../schema';

/**
 * OffsetCommit (key 8): commit offsets for a group, or for a standalone consumer. v5 drops the retention time
 * (KIP-211); v6 leader epoch (KIP-320); v7 static members (KIP-345); v9 members of the consumer protocol
 * (KIP-848); v10 topic ids (KIP-848).
 */
export const OffsetCommitRequest = message({
  name: 'OffsetCommitRequest',
  apiKey: 8,
  versions: [0, 10],
  flexibleFrom: 8,
  fields: {
    groupId: string,
    generationIdOrMemberEpoch: since(1, int32, -1), // -1: not a member
    memberId: since(1, string, ''),
    groupInstanceId: since(7, nullable(string), null),
    retentionTimeMs: between(2, 4, clientInt64, -1), // -1: as the broker is set
    topics: array(
      struct({
        name: until(9, string, ''),
        topicId: since(10, uuid, zeroUuid),
        partitions: array(
          struct({
            partitionIndex: int32,
            committedOffset: clientInt64,
            committedLeaderEpoch: since(6, int32, -1), // -1: not known
            commitTimestamp: removed(1, 1, clientInt64), // -1: now
            committedMetadata: nullable(string),
          }),
        ),
      }),
    ),
  },
});
export type OffsetCommitRequest = ValueOf<typeof OffsetCommitRequest>;

/** One result per partition. v9 can report a stale member epoch; v10 an unknown topic id. */
export const OffsetCommitResponse = message({
  name: 'OffsetCommitResponse',
  apiKey: 8,
  versions: [0, 10],
  flexibleFrom: 8,
  fields: {
    throttleTimeMs: since(3, int32, 0),
    topics: array(
      struct({
        name: until(9, string, ''),
        topicId: since(10, uuid, zeroUuid),
        partitions: array(
          struct({
            partitionIndex: int32,
            errorCode: int16,
          }),
        ),
      }),
    ),
  },
});
export type OffsetCommitResponse = ValueOf<typeof OffsetCommitResponse>;
