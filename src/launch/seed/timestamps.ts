/** Keeps seed records that the default retention would delete, and warns where a stated setting deletes or changes them. */

import { alterConfigs, DEFAULT_CONFIG, describeConfigs, ResourceType } from '../../client/admin/configs';
import type { Cluster } from '../../client/cluster';
import { retentionTimeUnitsMs } from '../../config/retention-settings';
import type { RecordSummary } from './seeds';

type Warn = (message: string) => void;

/** Call it before the records are written. */
export async function keepOldRecords(
  cluster: Cluster,
  topic: string,
  { oldest }: RecordSummary,
  nowMs: number,
  warn: Warn,
): Promise<void> {
  if (oldest === undefined) return;
  const warnHere: Warn = (message) => warn(`${oldest.where}: ${message}`);
  // A user who may write the records need not have the permissions for settings.
  await keepFor(cluster, topic, nowMs - oldest.timestamp, warnHere).catch((error: Error) =>
    warnHere(`the retention of ${topic} could not be adapted to the record's age: ${error.message}`),
  );
}

async function keepFor(cluster: Cluster, topic: string, ageMs: number, warn: Warn): Promise<void> {
  const resource = { type: ResourceType.topic, name: topic };
  const [configs = []] = await describeConfigs(cluster, [resource]);
  const setting = (name: string) => configs.find((config) => config.name === name)!;
  if (setting('message.timestamp.type').value === 'LogAppendTime')
    return warn(`the timestamp is replaced, because ${topic} has message.timestamp.type=LogAppendTime`);
  const retentionMs = Number(setting('retention.ms').value);
  if (!setting('cleanup.policy').value?.includes('delete') || retentionMs < 0 || ageMs <= retentionMs) return;
  if (setting('retention.ms').source === DEFAULT_CONFIG && !(await hasStatedRetention(cluster)))
    return alterConfigs(cluster, resource, [{ operation: 'set', key: 'retention.ms', value: '-1' }]);
  warn(
    `the record is older than retention.ms=${retentionMs} of ${topic}, so retention may delete it within minutes. Set "retention.ms":-1 in the topic's configs to keep it`,
  );
}

/** As in Kafka, a topic describes the broker's retention in hours or minutes as a default. */
async function hasStatedRetention(cluster: Cluster): Promise<boolean> {
  const { brokers } = await cluster.describe([]);
  const [configs = []] = await describeConfigs(cluster, [
    { type: ResourceType.broker, name: String(brokers[0]!.id) },
  ]);
  return configs.some(({ name, source }) => retentionTimeUnitsMs.has(name) && source !== DEFAULT_CONFIG);
}
