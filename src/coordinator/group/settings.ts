import type { BrokerConfig } from '../../config/broker-config';

/** The broker's settings for groups. */
export interface GroupSettings {
  readonly sessionTimeoutMsMin: number;
  readonly sessionTimeoutMsMax: number;
  readonly membersMax: number;
  readonly initialRebalanceDelayMs: number;
  /** Maximum length of the metadata of one committed offset, in UTF-16 units as in Kafka. */
  readonly offsetMetadataLengthMax: number;
  readonly offsetsRetentionMs: number;
  readonly retentionCheckIntervalMs: number;
  /** Timeout for committing a request's records. */
  readonly commitTimeoutMs: number;
}

export function groupSettings(config: BrokerConfig): GroupSettings {
  return {
    sessionTimeoutMsMin: config.int('group.min.session.timeout.ms'),
    sessionTimeoutMsMax: config.int('group.max.session.timeout.ms'),
    membersMax: config.int('group.max.size'),
    initialRebalanceDelayMs: config.int('group.initial.rebalance.delay.ms'),
    offsetMetadataLengthMax: config.int('offset.metadata.max.bytes'),
    // The cluster may have stored a longer one, which is known only after the metadata has been read.
    get offsetsRetentionMs() {
      return config.int('offsets.retention.minutes') * 60_000;
    },
    retentionCheckIntervalMs: config.int('offsets.retention.check.interval.ms'),
    commitTimeoutMs: config.int('offsets.commit.timeout.ms'),
  };
}
