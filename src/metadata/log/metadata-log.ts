/** The metadata log as a partition of this broker: settings, size limit, and errors while unavailable. */
import { ErrorCode } from '../../../protocol';
import { recordsOf } from '../../../protocol/batch';
import type { BrokerConfig } from '../../config/broker-config';
import { resolveTopicConfig, type TopicConfig } from '../../config/topic-config';
import type { Rejection } from '../../replicated/machine';
import { decodeMetadataRecord } from '../records';

/** Largest batch of the metadata log. A request with 10,000 new partitions stays far below. */
export const METADATA_BATCH_SIZE_BYTES_MAX = 16 * 1024 * 1024;

/** Clients refresh their metadata after NOT_CONTROLLER and try again. */
export const notController: Rejection = {
  errorCode: ErrorCode.NOT_CONTROLLER,
  message: 'This broker does not lead the metadata log.',
};
export const metadataLoading: Rejection = {
  errorCode: ErrorCode.NOT_CONTROLLER,
  message: 'The metadata log is still loading.',
};

/** Small, so that files are deleted soon after a snapshot. */
const SEGMENT_SIZE_BYTES = 1024 * 1024;

function isSnapshot(batch: Buffer): boolean {
  try {
    const [first] = recordsOf(batch);
    return decodeMetadataRecord(first!.value, first!.offset).kind === 'snapshot';
  } catch {
    // Unreadable records are reported by the replay.
    return false;
  }
}

/** The metadata log keeps all records since its newest snapshot, whatever the defaults for topics are. */
export function metadataLogConfig(config: BrokerConfig): TopicConfig {
  return {
    ...resolveTopicConfig(new Map(), config),
    cleanupPolicies: { delete: false, compact: false },
    retentionMs: -1,
    retentionBytes: -1,
    segmentSizeBytes: SEGMENT_SIZE_BYTES,
    beginsSegment: isSnapshot,
    minInsyncReplicas: 1,
    maxMessageSizeBytes: METADATA_BATCH_SIZE_BYTES_MAX,
    compressionType: 'producer',
    timestampType: 'CreateTime',
    writeCaching: null,
  };
}
