/** Warns when a topic's settings will delete seed records or replace their timestamps. */

import { describeConfigs, ResourceType } from '../../client/admin/configs';
import type { Cluster } from '../../client/cluster';
import type { RecordSummary } from './seeds';

export async function checkTimestamps(
  cluster: Cluster,
  topic: string,
  { oldest }: RecordSummary,
  nowMs: number,
  warn: (message: string) => void,
): Promise<void> {
  if (oldest === undefined) return;
  const [configs = []] = await describeConfigs(cluster, [{ type: ResourceType.topic, name: topic }]);
  const setting = (name: string): string => configs.find((config) => config.name === name)?.value ?? '';
  const retentionMs = Number(setting('retention.ms'));
  const deletes = setting('cleanup.policy').includes('delete') && retentionMs >= 0;
  if (setting('message.timestamp.type') === 'LogAppendTime')
    warn(
      `${oldest.where}: the timestamp is replaced, because ${topic} has message.timestamp.type=LogAppendTime`,
    );
  else if (deletes && nowMs - oldest.timestamp > retentionMs)
    warn(
      `${oldest.where}: the record is older than retention.ms=${retentionMs} of ${topic}, so retention may delete it within minutes. Set "retention.ms":-1 in the topic's configs to keep it`,
    );
}
