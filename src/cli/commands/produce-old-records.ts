/** `produce --json` keeps the timestamps of its records, so the default retention would delete a copy of old ones at once. */

import { logRanges } from '../../client/admin/offsets';
import type { Cluster } from '../../client/cluster';
import { maybeKeepOldRecord } from '../../client/produce/old-records';
import type { Upload } from '../../client/produce/upload';
import { isOlderThanDefault } from '../../config/retention-settings';
import type { InputRecord } from './input-records';
import { tell } from './output';

const keptText = (topic: string, line: number): string =>
  `The records of ${topic} do not expire for now, because line ${line} is older than the default retention. A retention that you later write for the broker ends this, and a size cap still applies.\n` +
  `To give the topic an unlimited retention of its own, run: pyralog topic alter ${topic} --set retention.ms=-1\n`;

/** Returns a function to call before each batch is written. It sends requests only for the first old record. */
export function oldRecordKeeper(
  cluster: Cluster,
  topic: string,
  partitionCount: number,
  upload: Upload,
): (batch: readonly InputRecord[]) => Promise<void> {
  let isDecided = false;
  const isTopicNew = async (): Promise<boolean> => {
    const { writtenCount } = await upload.settled();
    const partitions = Array.from({ length: partitionCount }, (_, partition) => ({ topic, partition }));
    const ranges = await logRanges(cluster, partitions);
    return ranges.reduce((sum, { endOffset }) => sum + endOffset, 0) <= writtenCount;
  };
  return async (batch) => {
    if (isDecided) return;
    const nowMs = Date.now();
    const old = batch.find(({ timestamp }) => isOlderThanDefault(timestamp, nowMs));
    if (old === undefined) return;
    isDecided = true;
    const warn = (message: string): void => tell(`Warning: Line ${old.line}: ${message}\n`);
    const record = { topic, ageMs: nowMs - old.timestamp, isTopicNew };
    if (await maybeKeepOldRecord(cluster, record, warn)) tell(keptText(topic, old.line));
  };
}
