/** Records of `__consumer_offsets`: committed offsets, and groups of every protocol. */
import { decodedEnd } from '../codec';
import {
  array,
  between,
  bytes,
  int32,
  int64,
  message,
  nullable,
  since,
  string,
  struct,
  tagged,
  uuid,
  type ValueOf,
  zeroUuid,
} from '../schema';
import { readInt16, readUuid, writeUuid } from '../types';
import {
  ConsumerGroupCurrentMemberAssignmentKey,
  ConsumerGroupCurrentMemberAssignmentValue,
  ConsumerGroupMemberMetadataKey,
  ConsumerGroupMemberMetadataValue,
  ConsumerGroupMetadataKey,
  ConsumerGroupMetadataValue,
  ConsumerGroupPartitionMetadataKey,
  ConsumerGroupPartitionMetadataValue,
  ConsumerGroupRegularExpressionKey,
  ConsumerGroupRegularExpressionValue,
  ConsumerGroupTargetAssignmentMemberKey,
  ConsumerGroupTargetAssignmentMemberValue,
  ConsumerGroupTargetAssignmentMetadataKey,
  ConsumerGroupTargetAssignmentMetadataValue,
} from './consumer-group';
import {
  type CoordinatorRecord,
  type CoordinatorSchemas,
  decodeCoordinatorRecord,
  type EncodedRecord,
  encodeCoordinatorRecord,
  type KeyInput,
  namesByType,
  type ValueInput,
} from './coordinator';
import { lastTimeoutSince } from './last-timeout';
import {
  ShareGroupCurrentMemberAssignmentKey,
  ShareGroupCurrentMemberAssignmentValue,
  ShareGroupMemberMetadataKey,
  ShareGroupMemberMetadataValue,
  ShareGroupMetadataKey,
  ShareGroupMetadataValue,
  ShareGroupStatePartitionMetadataKey,
  ShareGroupStatePartitionMetadataValue,
  ShareGroupTargetAssignmentMemberKey,
  ShareGroupTargetAssignmentMemberValue,
  ShareGroupTargetAssignmentMetadataKey,
  ShareGroupTargetAssignmentMetadataValue,
} from './share-group';
import {
  StreamsGroupCurrentMemberAssignmentKey,
  StreamsGroupCurrentMemberAssignmentValue,
  StreamsGroupMemberMetadataKey,
  StreamsGroupMemberMetadataValue,
  StreamsGroupMetadataKey,
  StreamsGroupMetadataValue,
  StreamsGroupTargetAssignmentMemberKey,
  StreamsGroupTargetAssignmentMemberValue,
  StreamsGroupTargetAssignmentMetadataKey,
  StreamsGroupTargetAssignmentMetadataValue,
  StreamsGroupTopologyKey,
  StreamsGroupTopologyValue,
} from './streams-group';

/** Key of a committed offset, as Kafka before 0.8.3 wrote it. */
export const LegacyOffsetCommitKey = message({
  name: 'LegacyOffsetCommitKey',
  apiKey: 0,
  versions: [0, 0],
  fields: {
    group: string,
    topic: string,
    partition: int32,
  },
});
export type LegacyOffsetCommitKey = ValueOf<typeof LegacyOffsetCommitKey>;

/** Value of a committed offset from the same time. */
export const LegacyOffsetCommitValue = message({
  name: 'LegacyOffsetCommitValue',
  apiKey: 0,
  versions: [0, 0],
  fields: {
    offset: int64,
    metadata: string,
    commitTimestamp: int64,
  },
});
export type LegacyOffsetCommitValue = ValueOf<typeof LegacyOffsetCommitValue>;

/** Key of a committed offset. */
export const OffsetCommitKey = message({
  name: 'OffsetCommitKey',
  apiKey: 1,
  versions: [0, 0],
  fields: {
    group: string,
    topic: string,
    partition: int32,
  },
});
export type OffsetCommitKey = ValueOf<typeof OffsetCommitKey>;

/**
 * A committed offset. Only v1 has an expiry time; v3 leader epoch (KIP-320); v4 flexible, with the topic id.
 */
export const OffsetCommitValue = message({
  name: 'OffsetCommitValue',
  apiKey: 1,
  versions: [0, 4],
  flexibleFrom: 4,
  fields: {
    offset: int64,
    leaderEpoch: since(3, int32, -1), // -1: not known
    metadata: string,
    commitTimestamp: int64,
    expireTimestamp: between(1, 1, int64, -1), // -1: kept for as long as the broker says
    topicId: tagged(0, since(4, uuid, zeroUuid)),
  },
});
export type OffsetCommitValue = ValueOf<typeof OffsetCommitValue>;

/** A classic group. */
export const GroupMetadataKey = message({
  name: 'GroupMetadataKey',
  apiKey: 2,
  versions: [0, 0],
  fields: {
    group: string,
  },
});
export type GroupMetadataKey = ValueOf<typeof GroupMetadataKey>;

/** A generation of a classic group with its members. v3 static members (KIP-345); v4 flexible. */
export const GroupMetadataValue = message({
  name: 'GroupMetadataValue',
  apiKey: 2,
  versions: [0, 4],
  flexibleFrom: 4,
  fields: {
    protocolType: string,
    generation: int32,
    protocol: nullable(string),
    leader: nullable(string),
    currentStateTimestamp: since(2, int64, -1), // -1: not known
    members: array(
      struct({
        memberId: string,
        groupInstanceId: since(3, nullable(string), null),
        clientId: string,
        clientHost: string,
        rebalanceTimeout: since(1, int32, -1), // -1: the session timeout counts
        sessionTimeout: int32,
        subscription: bytes,
        assignment: bytes,
      }),
    ),
    lastTimeout: lastTimeoutSince(4),
  },
});
export type GroupMetadataValue = ValueOf<typeof GroupMetadataValue>;

/**
 * Every record of `__consumer_offsets`, by name. Versions are written as Kafka 4.3 does: offsets in the
 * newest one (version 1 if the client set a retention time), classic groups in version 3 (version 4 with `lastTimeout`).
 */
export const groupRecords = {
  LegacyOffsetCommit: { key: LegacyOffsetCommitKey, value: LegacyOffsetCommitValue },
  OffsetCommit: { key: OffsetCommitKey, value: OffsetCommitValue },
  GroupMetadata: { key: GroupMetadataKey, value: GroupMetadataValue, writtenVersion: 3 },
  ConsumerGroupMetadata: { key: ConsumerGroupMetadataKey, value: ConsumerGroupMetadataValue },
  ConsumerGroupPartitionMetadata: {
    key: ConsumerGroupPartitionMetadataKey,
    value: ConsumerGroupPartitionMetadataValue,
  },
  ConsumerGroupMemberMetadata: {
    key: ConsumerGroupMemberMetadataKey,
    value: ConsumerGroupMemberMetadataValue,
  },
  ConsumerGroupTargetAssignmentMetadata: {
    key: ConsumerGroupTargetAssignmentMetadataKey,
    value: ConsumerGroupTargetAssignmentMetadataValue,
  },
  ConsumerGroupTargetAssignmentMember: {
    key: ConsumerGroupTargetAssignmentMemberKey,
    value: ConsumerGroupTargetAssignmentMemberValue,
  },
  ConsumerGroupCurrentMemberAssignment: {
    key: ConsumerGroupCurrentMemberAssignmentKey,
    value: ConsumerGroupCurrentMemberAssignmentValue,
  },
  ConsumerGroupRegularExpression: {
    key: ConsumerGroupRegularExpressionKey,
    value: ConsumerGroupRegularExpressionValue,
  },
  ShareGroupMemberMetadata: { key: ShareGroupMemberMetadataKey, value: ShareGroupMemberMetadataValue },
  ShareGroupMetadata: { key: ShareGroupMetadataKey, value: ShareGroupMetadataValue },
  ShareGroupTargetAssignmentMetadata: {
    key: ShareGroupTargetAssignmentMetadataKey,
    value: ShareGroupTargetAssignmentMetadataValue,
  },
  ShareGroupTargetAssignmentMember: {
    key: ShareGroupTargetAssignmentMemberKey,
    value: ShareGroupTargetAssignmentMemberValue,
  },
  ShareGroupCurrentMemberAssignment: {
    key: ShareGroupCurrentMemberAssignmentKey,
    value: ShareGroupCurrentMemberAssignmentValue,
  },
  ShareGroupStatePartitionMetadata: {
    key: ShareGroupStatePartitionMetadataKey,
    value: ShareGroupStatePartitionMetadataValue,
  },
  StreamsGroupMetadata: { key: StreamsGroupMetadataKey, value: StreamsGroupMetadataValue },
  StreamsGroupMemberMetadata: { key: StreamsGroupMemberMetadataKey, value: StreamsGroupMemberMetadataValue },
  StreamsGroupTargetAssignmentMetadata: {
    key: StreamsGroupTargetAssignmentMetadataKey,
    value: StreamsGroupTargetAssignmentMetadataValue,
  },
  StreamsGroupTargetAssignmentMember: {
    key: StreamsGroupTargetAssignmentMemberKey,
    value: StreamsGroupTargetAssignmentMemberValue,
  },
  StreamsGroupCurrentMemberAssignment: {
    key: StreamsGroupCurrentMemberAssignmentKey,
    value: StreamsGroupCurrentMemberAssignmentValue,
  },
  StreamsGroupTopology: { key: StreamsGroupTopologyKey, value: StreamsGroupTopologyValue },
} as const satisfies CoordinatorSchemas;

export type GroupRecordName = keyof typeof groupRecords;
export type GroupRecord = CoordinatorRecord<typeof groupRecords>;

const names = namesByType(groupRecords);

/**
 * The only version of an offset with an expiry time. It has no field for the topic id, so a known one follows the body,
 * where Kafka ignores it.
 */
const EXPIRING_OFFSET_VERSION = 1;
const VERSION_BYTES = 2;
const TOPIC_ID_BYTES = 16;

/** Key and value as in the log; a null value deletes. Without `version`: the default of `groupRecords`. */
export function encodeGroupRecord<N extends GroupRecordName>(
  name: N,
  key: KeyInput<typeof groupRecords, N>,
  value: ValueInput<typeof groupRecords, N> | null,
  version?: number,
): EncodedRecord {
  const record = encodeCoordinatorRecord(groupRecords, name, key, value, version);
  if (name !== 'OffsetCommit' || version !== EXPIRING_OFFSET_VERSION || record.value === null) return record;
  const { topicId = zeroUuid } = value as { readonly topicId?: string };
  if (topicId === zeroUuid) return record;
  const extended = Buffer.concat([record.value], record.value.length + TOPIC_ID_BYTES);
  writeUuid(extended, record.value.length, topicId);
  return { key: record.key, value: extended };
}

/** null for a type that this broker does not know, which is skipped. @throws DecodeError */
export function decodeGroupRecord(key: Buffer, value: Buffer | null): GroupRecord | null {
  const record = decodeCoordinatorRecord(groupRecords, names, key, value);
  if (record?.name !== 'OffsetCommit' || value === null || readInt16(value, 0) !== EXPIRING_OFFSET_VERSION)
    return record;
  const end = decodedEnd(OffsetCommitValue, EXPIRING_OFFSET_VERSION, value, VERSION_BYTES);
  if (value.length - end !== TOPIC_ID_BYTES) return record;
  return { ...record, value: { ...record.value!, topicId: readUuid(value, end) } };
}
