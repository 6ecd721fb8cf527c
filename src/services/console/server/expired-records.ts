/** An upload keeps the timestamps of its records, so retention may delete old ones within minutes. */
import { describeConfigs, ResourceType } from '../../../client/admin/configs';
import { timeRetentionOf } from '../../../client/produce/old-records';
import type { NumberedRecord } from '../../../client/produce/upload';
import { defaultRetention, RETENTION_TIME } from '../../../config/retention-settings';
import type { ExpiredRecords } from './api';
import type { Context } from './context';
import { denialOf } from './denials';
import { codeOf } from './errors';

/** null if retention would keep all of them. Without the permission to read the topic's settings, the default is assumed. */
export async function expiredAmong(
  records: readonly NumberedRecord[],
  topic: string,
  context: Context,
): Promise<ExpiredRecords | null> {
  const dated = records.filter(({ timestamp }) => timestamp >= 0 && timestamp < context.nowMs);
  if (dated.length === 0) return null;
  const retentionMs = await describeConfigs(context.cluster, [
    { type: ResourceType.topic, name: topic },
  ]).then(
    ([configs]) => timeRetentionOf(configs!),
    (error: unknown) => (codeOf(error) === 'forbidden' ? null : Promise.reject(error)),
  );
  const keptFromMs = context.nowMs - (retentionMs ?? Number(defaultRetention(RETENTION_TIME)));
  const expired = dated.filter(({ timestamp }) => timestamp < keptFromMs);
  if (expired.length === 0) return null;
  const keepDenial = denialOf(context, 'AlterConfigs', 'topic', topic);
  return { count: expired.length, line: expired[0]!.line, retentionMs, keepDenial };
}
