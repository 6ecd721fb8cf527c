/** Before a reset, waits until the application has committed every record, so that none of its output comes later. */
import { committedOffsets } from '../client/admin/groups';
import { offsetsByKey, partitionKey, type TopicPartition } from '../client/admin/offsets';
import { shareOffsets } from '../client/admin/share-groups';
import { controlClient, isRunning } from './common/control-client';
import { describeLags, listed } from './group-progress';
import { clientsOf, type LiveGroup } from './live/members';
import type { Operations } from './live/operations';
import type { ClientWatch } from './live/watch';
import { REQUEST_TIMEOUT_MS } from './waits';

/** Most clients commit every 5 s. */
const CATCH_UP_MS_MAX = 6_000;
/** A failed test may end while a record is being handled, and an automatic commit can come before the result. */
const AFTER_FAILURE_MS_MIN = 3_000;

/** Returns a warning for each group that has not caught up. */
export async function catchUp(
  groups: readonly LiveGroup[],
  hasFailed: boolean,
  { lateStarts, links, members }: ClientWatch,
  operations: Operations,
): Promise<readonly string[]> {
  const brokers = operations.brokers().filter(isRunning);
  if (groups.length === 0 || brokers.length === 0) return [];
  const cluster = controlClient(brokers, REQUEST_TIMEOUT_MS);
  const earliestMs = links.nowMs() + (hasFailed ? AFTER_FAILURE_MS_MIN : 0);
  let hadRecords = false;

  const shareStartOf = (groupId: string, partition: TopicPartition): number | undefined =>
    operations.shareStartOf(groupId, partition) ??
    (operations.startsSharesAtLatest(groupId) ? operations.logOf(partition)?.highWatermark : undefined);

  async function lagsOf({ groupId, isShare, topics }: LiveGroup): Promise<readonly string[]> {
    const partitions = operations.partitionsOf(topics).filter((one) => {
      const log = operations.logOf(one);
      return log === undefined || log.startOffset < log.endOffset;
    });
    if (partitions.length === 0) return [];
    hadRecords = true;
    const stored = await (isShare ? shareOffsets : committedOffsets)(cluster, groupId);
    const known = offsetsByKey(stored);
    // A fetch at the end shows only that the records have arrived. But those before the first fetch never will.
    const skipped = partitions.flatMap((one) => {
      const offset = isShare ? shareStartOf(groupId, one) : lateStarts.firstOffset(groupId, one);
      return offset === undefined || known.has(partitionKey(one)) ? [] : { ...one, offset };
    });
    return describeLags(cluster, partitions, [...stored, ...skipped]);
  }

  const warnings = new Map<LiveGroup, string>();
  async function hasCaughtUp(): Promise<boolean> {
    warnings.clear();
    const running = members.survey(brokers).filter((group) => groups.includes(group));
    // Twice, because one group may write to the topic of another that was checked before it.
    for (const group of running.length > 1 ? [...running, ...running] : running) {
      const lags = await lagsOf(group).catch((error: NodeJS.ErrnoException) => {
        // A failover may end in time. An error without a code is a bug.
        if (error.code === undefined) throw error;
        return [error.message];
      });
      if (lags.length > 0) warnings.set(group, warningOf(group, lags));
    }
    return warnings.size === 0 && (!hadRecords || links.nowMs() >= earliestMs);
  }

  await operations.until(hasCaughtUp, CATCH_UP_MS_MAX).finally(() => cluster.close());
  return [...warnings.values()];
}

const warningOf = (group: LiveGroup, lags: readonly string[]): string =>
  `Group ${group.groupId} (${clientsOf([group]).join(', ')}) has not caught up within ${CATCH_UP_MS_MAX / 1000} s, so its output may reach the next test: ${listed(lags, '; ')}. Let it commit each record that it has handled, or close it at the end of its test`;
