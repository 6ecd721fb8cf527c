/** A cloned topic has the settings of its original, although its records are older at each load. */
import { join } from 'node:path';
import { batchPositions, maxTimestampOf } from '../../../protocol/batch';
import { HELD_RETENTION } from '../../base/held-retention';
import { type NewTopic, previewConfigs } from '../../client/admin/topics';
import type { Cluster } from '../../client/cluster';
import { timeRetentionOf } from '../../client/produce/old-records';
import { CopyError } from '../common/errors';
import { partitionName } from '../kafka-dir/log-directory';
import { listSegments, readBatches } from '../kafka-dir/segments';
import { MANIFEST_FILE } from './manifest';

/** Adds a hold if the default would delete records. @throws CopyError  if a written retention would delete them all. */
export async function protectOldRecords(
  cluster: Cluster,
  folder: string,
  topic: NewTopic,
): Promise<NewTopic> {
  // The batches keep their timestamps, whichever type those have.
  const retentionOf = async (one: NewTopic): Promise<number> =>
    timeRetentionOf(
      (await previewConfigs(cluster, one)).filter(({ name }) => name !== 'message.timestamp.type'),
    );
  const retentionMs = await retentionOf(topic);
  if (retentionMs === Number.POSITIVE_INFINITY) return topic;
  const isExpired = await expiryOfBatches(folder, topic, Date.now() - retentionMs);
  if (!isExpired.has(true)) return topic;
  const held: NewTopic = {
    ...topic,
    configs: [...new Map([['retention.ms', HELD_RETENTION], ...topic.configs])],
  };
  if ((await retentionOf(held)) > retentionMs) return held;
  if (isExpired.has(false)) return topic;
  throw new CopyError(
    `All records of ${topic.name} are older than its retention.ms=${retentionMs}, which would delete them. To keep them, set "retention.ms": "-1" in the topic's configs in ${join(folder, MANIFEST_FILE)}`,
  );
}

async function expiryOfBatches(folder: string, { name, partitions }: NewTopic, expiredMs: number) {
  const isExpired = new Set<boolean>();
  try {
    for (let partition = 0; partition < partitions; partition++)
      for await (const { batches } of readBatches(
        await listSegments(join(folder, partitionName(name, partition))),
      ))
        for (const at of batchPositions(batches)) isExpired.add(maxTimestampOf(batches, at) < expiredMs);
  } catch {
    // The load reports a damaged clone.
  }
  return isExpired;
}
