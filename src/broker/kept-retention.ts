/** This node's part in `metadata/stated-retention.ts`: what it states, and what it uses for the settings that it lacks. */
import type { LogStore } from '../../storage';
import type { BrokerConfig } from '../config/broker-config';
import { defaultRetention, isRetentionKey, retentionIn } from '../config/retention-settings';
import {
  isLongOverdue,
  keptRetention,
  type RetentionStatement,
  statementRecords,
  statementsAfter,
} from '../metadata/stated-retention';
import { markedName } from '../metadata/strays';
import type { MetadataImage } from '../metadata/types';
import type { Logger } from '../telemetry/logger';

export class KeptRetention {
  readonly statement: RetentionStatement;
  readonly #config: BrokerConfig;
  readonly #stated: ReadonlyMap<string, string>;
  /** The values that stand in for absent settings, as of the last `update`. */
  #values: ReadonlyMap<string, string> = new Map();
  #reported = '';
  /** As of the last `update`. A controller of release 0.7.0 stores no statement. */
  isStored = true;

  constructor(config: BrokerConfig, store: Pick<LogStore, 'logs'>, nowMs: number) {
    this.#config = config;
    this.#stated = retentionIn(config.settings);
    const overdueTopicIds = new Set<string>();
    for (const { hardState, key, segments, startOffset } of store.logs()) {
      const first = segments.find(({ nextOffset }) => nextOffset > startOffset);
      // Retention does not apply to a stray log.
      if (isLongOverdue(first?.maxTimestamp ?? -1, nowMs) && markedName(hardState) === null)
        overdueTopicIds.add(key.topicId);
    }
    this.statement = {
      settings: Object.fromEntries([...config.settings].filter(([key]) => isRetentionKey(key))),
      overdueTopicIds: [...overdueTopicIds],
    };
  }

  /** Returns the values for the settings that this node lacks. Its statement counts even if it is not stored yet. */
  update(image: MetadataImage): ReadonlyMap<string, string> {
    const { nodeId } = this.#config;
    const statements = statementsAfter(image, nodeId, this.statement);
    const stated = this.#stated;
    this.#values = new Map([
      ...[...keptRetention(statements, nodeId)].filter(([key]) => !stated.has(key)),
      // The stored time differs from the one in the configuration if it has overruled that before.
      ...[...statements.get(nodeId)!].filter(([key, value]) => (stated.get(key) ?? value) !== value),
    ]);
    this.isStored = statementRecords(image, nodeId, this.statement).length === 0;
    return this.#values;
  }

  /** Logs the values that are in effect, unless they were logged last. */
  report(logger: Logger): void {
    const config = this.#config;
    const used = [...this.#values].filter(([key, value]) => config.value(key) === value);
    const values = used.map(([key, value]) => `${key}=${value}`).join(', ');
    if (values === this.#reported) return;
    this.#reported = values;
    // A dedicated controller has no records.
    if (used.length === 0 || config.listeners.length === 0) return;
    const remedies = used.map(([key]) => `${key}=${this.#stated.get(key) ?? defaultRetention(key)}`);
    logger.warn(
      `This broker uses ${values}, which its configuration does not state, because it would otherwise delete data that ` +
        `the cluster has kept so far. To let it delete that data, set ${remedies.join(', ')}`,
    );
  }
}
