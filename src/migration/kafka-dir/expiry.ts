/** Finds topics whose records the other broker would delete at once: static settings are in no data directory. */
import type { BrokerConfig } from '../../config/broker-config';
import { resolveTopicConfig } from '../../config/topic-config';
import { isInternalTopicName } from '../../metadata/topic-names';
import { someOf } from './errors';

export class ExpiringTopics {
  readonly #config: BrokerConfig;
  readonly #nowMs: number;
  readonly #names = new Set<string>();

  /** @param config  Of the broker that gets the data, as far as it is known. */
  constructor(config: BrokerConfig, nowMs: number) {
    this.#config = config;
    this.#nowMs = nowMs;
  }

  /** @param timestamp  The largest one in the first segment of a partition. */
  note(topic: string, configs: ReadonlyMap<string, string>, timestamp: number): void {
    const { cleanupPolicies, retentionMs } = resolveTopicConfig(configs, this.#config);
    const isLimited = cleanupPolicies.delete && retentionMs >= 0 && !configs.has('retention.ms');
    if (isLimited && timestamp < this.#nowMs - retentionMs && !isInternalTopicName(topic))
      this.#names.add(topic);
  }

  /** null if no topic is affected. */
  warning(from: string, to: string): string | null {
    if (this.#names.size === 0) return null;
    const hours = resolveTopicConfig(new Map(), this.#config).retentionMs / 3_600_000;
    return `Records of ${someOf([...this.#names].sort())} are older than the default retention of ${hours} hours. ${to} deletes them unless it has the log.retention.* settings that ${from} had`;
  }
}
