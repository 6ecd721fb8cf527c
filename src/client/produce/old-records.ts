/** Keeps loaded records that the default retention would delete, and warns where a stated setting deletes or changes them. */

import { HELD_RETENTION } from '../../base/held-retention';
import { alterConfigs, DEFAULT_CONFIG, describeConfigs, ResourceType } from '../admin/configs';
import type { Cluster } from '../cluster';

type Warn = (message: string) => void;

export interface OldRecord {
  readonly topic: string;
  readonly ageMs: number;
  /** The topic from which the record was read, which may be in another cluster. */
  readonly source?: string | undefined;
  /** Whether the topic has only records of this load. Otherwise its retention is left as it is. */
  readonly isTopicNew: () => Promise<boolean>;
}

/** Call it before the record is written. Returns the `retention.ms` that the topic has got, or null. */
export function maybeKeepOldRecord(cluster: Cluster, record: OldRecord, warn: Warn): Promise<string | null> {
  // A user who may write the records need not have the permissions for settings.
  return maybeKeep(cluster, record, warn).catch((error: Error) => {
    warn(`the retention of ${record.topic} could not be adapted to the record's age: ${error.message}`);
    return null;
  });
}

async function maybeKeep(
  cluster: Cluster,
  { ageMs, isTopicNew, source, topic }: OldRecord,
  warn: Warn,
): Promise<string | null> {
  const resource = { type: ResourceType.topic, name: topic };
  const [configs = []] = await describeConfigs(cluster, [resource]);
  const setting = (name: string) => configs.find((config) => config.name === name)!;
  if (setting('message.timestamp.type').value === 'LogAppendTime') {
    warn(`the timestamp is replaced, because ${topic} has message.timestamp.type=LogAppendTime`);
    return null;
  }
  const retentionMs = timeRetentionOf(configs);
  if (ageMs <= retentionMs) return null;
  const isDefault = setting('retention.ms').source === DEFAULT_CONFIG && !(await hasStatedRetention(cluster));
  if (isDefault && (await isTopicNew())) {
    const value = source !== undefined && (await statesUnlimited(cluster, source)) ? '-1' : HELD_RETENTION;
    await alterConfigs(cluster, resource, [{ operation: 'set', key: 'retention.ms', value }]);
    return value;
  }
  warn(
    `the record is older than retention.ms=${retentionMs} of ${topic}, so retention may delete it within minutes. Give the topic retention.ms=-1 to keep it`,
  );
  return null;
}

/**
 * A copy takes over no limited retention, which could delete records at once: a topic has records that are past it, because
 * retention deletes only whole segments, and the rest of the input may come from other topics.
 */
async function statesUnlimited(cluster: Cluster, name: string): Promise<boolean> {
  const [configs = []] = await describeConfigs(cluster, [{ type: ResourceType.topic, name }]).catch(() => []);
  return configs.some(({ synonyms, value }) => synonyms[0]?.name === 'retention.ms' && value === '-1');
}

/** The age at which a topic deletes a record by the timestamp that its producer gave it. Infinite if it never does. */
export function timeRetentionOf(configs: readonly { name: string; value: string | null }[]): number {
  const value = (name: string): string => configs.find((config) => config.name === name)?.value ?? '';
  const isByAge =
    value('cleanup.policy').includes('delete') && value('message.timestamp.type') !== 'LogAppendTime';
  const retentionMs = Number(value('retention.ms'));
  return isByAge && retentionMs >= 0 ? retentionMs : Number.POSITIVE_INFINITY;
}

const RETENTION_TIME = /^log\.retention\.(?:ms|minutes|hours)$/;

/** As in Kafka, a topic describes the broker's retention in hours or minutes as a default. */
async function hasStatedRetention(cluster: Cluster): Promise<boolean> {
  const { brokers } = await cluster.describe([]);
  const [configs = []] = await describeConfigs(cluster, [
    { type: ResourceType.broker, name: String(brokers[0]!.id) },
  ]);
  return configs.some(({ name, source }) => RETENTION_TIME.test(name) && source !== DEFAULT_CONFIG);
}
