/** Records of committed offsets in `__consumer_offsets`, in the versions that Kafka writes and its tools read. */
import { encodeGroupRecord } from '../../../protocol';
import type { MachineRecord } from '../../replicated/machine';

/** The only version with an expiry time per offset; it has no leader epoch. */
const EXPIRING_OFFSET_VERSION = 1;

/** A committed offset in the memory of the coordinator. */
export interface CommittedOffset {
  /** The zero id if unknown. */
  readonly topicId: string;
  readonly offset: number;
  /** -1: unknown. */
  readonly leaderEpoch: number;
  readonly metadata: string;
  readonly commitTimestampMs: number;
  /** -1: the broker's retention applies. */
  readonly expireTimestampMs: number;
  /** Offset of its record: the later record wins, whatever the order in which transactions end. */
  readonly recordOffset: number;
}

export function offsetRecord(
  group: string,
  topic: string,
  partition: number,
  committed: Omit<CommittedOffset, 'recordOffset'>,
): MachineRecord {
  const { topicId, offset, leaderEpoch, metadata, commitTimestampMs, expireTimestampMs } = committed;
  return encodeGroupRecord(
    'OffsetCommit',
    { group, topic, partition },
    {
      offset,
      leaderEpoch,
      metadata,
      commitTimestamp: commitTimestampMs,
      expireTimestamp: expireTimestampMs,
      topicId,
    },
    expireTimestampMs === -1 ? undefined : EXPIRING_OFFSET_VERSION,
  );
}

export function offsetTombstone(group: string, topic: string, partition: number): MachineRecord {
  return encodeGroupRecord('OffsetCommit', { group, topic, partition }, null);
}
