/** Before a reset, waits until the application has committed every record, so that none of its output comes later. */
import { committedOffsets } from '../client/admin/groups';
import type { TopicPartition } from '../client/admin/offsets';
import { shareOffsets } from '../client/admin/share-groups';
import { isRunning } from './common/control-client';
import { describeLags, listed, type Observation } from './group-progress';
import { clientsOf, type LiveGroup } from './live/members';
import type { Operations } from './live/operations';
import type { ClientWatch } from './live/watch';
import { observeWith } from './waits';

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
  const earliestMs = links.nowMs() + (hasFailed ? AFTER_FAILURE_MS_MIN : 0);
  const warnings = new Map<LiveGroup, string>();

  /** A fetch at the end shows only that the records have arrived. But those before the first fetch never will. */
  function firstOffsetOf({ groupId, isShare }: LiveGroup, partition: TopicPartition): number | undefined {
    if (!isShare) return lateStarts.firstOffset(groupId, partition);
    const end = operations.startsSharesAtLatest(groupId) ? operations.logOf(partition)?.highWatermark : 0;
    return operations.shareStartOf(groupId, partition) ?? end;
  }

  const observe = (group: LiveGroup): Promise<Observation> =>
    observeWith(operations.brokers(), async (cluster) => {
      const partitions = operations.partitionsOf(group.topics);
      const stored = await (group.isShare ? shareOffsets : committedOffsets)(cluster, group.groupId);
      const lags = await describeLags(cluster, partitions, stored, (one) => firstOffsetOf(group, one));
      return { holds: lags.length === 0, state: listed(lags, '; ') };
    });

  await operations.until(async () => {
    warnings.clear();
    const filled = operations.topics().filter((topic) => !operations.isEmpty(topic));
    const running = members.survey(operations.brokers()).filter((group) => groups.includes(group));
    const hasRecords = running.some(({ topics }) => filled.some(({ name }) => topics.includes(name)));
    if (!hasRecords || !operations.brokers().some(isRunning)) return true;
    // Twice, because one group may write to the topic of another that was checked before it.
    for (const group of running.length > 1 ? [...running, ...running] : running) {
      const { holds, state } = await observe(group);
      if (!holds) warnings.set(group, warningOf(group, state));
    }
    return warnings.size === 0 && links.nowMs() >= earliestMs;
  }, CATCH_UP_MS_MAX);
  lateStarts.clear();
  return [...warnings.values()];
}

const warningOf = (group: LiveGroup, lags: string): string =>
  `Group ${group.groupId} (${clientsOf([group]).join(', ')}) has not caught up within ${CATCH_UP_MS_MAX / 1000} s, so its output may reach the next test: ${lags}. Let it commit each record that it has handled, or close it at the end of its test`;
