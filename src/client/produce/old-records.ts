/** Keeps loaded records that the default retention would delete, and warns where a stated setting deletes or changes them. */

import { HELD_RETENTION } from '../../base/held-retention';
import { alterConfigs, DEFAULT_CONFIG, describeConfigs, ResourceType } from '../admin/configs';
import type { Cluster } from '../cluster';

export interface OldRecord {
  readonly topic: string;
  readonly ageMs: number;
  /** Whether the topic has only records of this load. Otherwise its retention is left as it is. */
  readonly isTopicNew: () => Promise<boolean>;
}

/** Call it before the record is written. Returns whether the topic has got a hold. */
export async function maybeKeepOldRecord(
  cluster: Cluster,
  { ageMs, isTopicNew, topic }: OldRecord,
  warn: (message: string) => void,
): Promise<boolean> {
  const resource = { type: ResourceType.topic, name: topic };
  try {
    const [configs = []] = await describeConfigs(cluster, [resource]);
    const setting = (name: string) => configs.find((config) => config.name === name)!;
    if (setting('message.timestamp.type').value === 'LogAppendTime')
      warn(`the timestamp is replaced, because ${topic} has message.timestamp.type=LogAppendTime`);
    const retentionMs = timeRetentionOf(configs);
    if (ageMs <= retentionMs) return false;
    const isDefault = setting('retention.ms').source === DEFAULT_CONFIG;
    if (isDefault && !(await hasStatedRetention(cluster)) && (await isTopicNew())) {
      await alterConfigs(cluster, resource, [
        { operation: 'set', key: 'retention.ms', value: HELD_RETENTION },
      ]);
      return true;
    }
    warn(
      `the record is older than retention.ms=${retentionMs} of ${topic}, so retention may delete it within minutes. Give the topic retention.ms=-1 to keep it`,
    );
  } catch (error) {
    // A user who may write the records need not have the permissions for settings.
    warn(`the retention of ${topic} could not be adapted to the record's age: ${(error as Error).message}`);
  }
  return false;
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
