/** Turns the settings of a topic into those of its log and of the validation of its batches. */

import type { ValidateConfig } from '../../protocol/batch';
import type { FullDiskUse, LogConfig } from '../../storage';
import type { TopicConfig } from '../config/topic-config';
import type { Random } from '../host/host';

/**
 * `segment.jitter.ms` is random for each log, so that logs that were created together do not begin new
 * segments together. There is no write caching unless this broker is the only one with the partition: a
 * follower that lost what it had acknowledged could not be detected.
 */
export function logConfigOf(
  config: TopicConfig,
  isAlone: boolean,
  random: Pick<Random, 'below'>,
  fullDiskUse: FullDiskUse = 'none',
): LogConfig {
  const jitterMs = Math.min(config.segmentJitterMs, config.segmentMs);
  // Compaction skips the newest segment, so records must not stay there longer than `max.compaction.lag.ms`.
  const { compact } = config.cleanupPolicies;
  const ageMsMax = compact ? Math.min(config.segmentMs, config.maxCompactionLagMs) : config.segmentMs;
  return {
    segmentSizeBytesMax: config.segmentSizeBytes,
    segmentAgeMsMax: ageMsMax - (jitterMs > 0 ? random.below(jitterMs) : 0),
    writeCaching: isAlone ? config.writeCaching : null,
    fullDiskUse,
    beginsSegment: config.beginsSegment,
  };
}

export function validationOf(topicName: string, index: number, config: TopicConfig): ValidateConfig {
  const { compressionType, compressionLevels } = config;
  const hasLevel = compressionType === 'gzip' || compressionType === 'lz4' || compressionType === 'zstd';
  return {
    partitionName: `${topicName}-${index}`,
    messageSizeBytesMax: config.maxMessageSizeBytes,
    segmentSizeBytesMax: config.segmentSizeBytes,
    decompressedSizeBytesMax: config.maxDecompressedSizeBytes,
    decompressedBatchSizeBytesMax: config.maxDecompressedBatchSizeBytes,
    isCompacted: config.cleanupPolicies.compact,
    timestampType: config.timestampType,
    timestampBeforeMsMax: config.timestampBeforeMaxMs,
    timestampAfterMsMax: config.timestampAfterMaxMs,
    compression: compressionType,
    compressionLevel: hasLevel ? compressionLevels[compressionType] : null,
    reportsContents: config.schemaValidation !== null,
  };
}
