/**
 * What the backup of a busy cluster promises: it has everything that clients knew of when it began, and a prefix of the
 * rest in which each transaction is whole or aborted.
 */
import { partitionName } from '../../../src/client/admin/offsets';
import type { SavedPartition } from '../../../src/migration/backup/manifest';
import type { Scene } from '../brokers/scene';
import type { ShareGroup } from '../brokers/share-group';
import { check } from '../violation';

/** Call it when the backup begins. The returned function reduces the ledgers of idle clients to what the backup has. */
export function beginCut(
  { commits, ledger, plan, transactions, world }: Scene,
  shareGroups: readonly ShareGroup[],
): (saved: readonly SavedPartition[]) => void {
  const beganMs = world.scheduler.nowMs;
  const committed = new Set(transactions.all.filter(({ isCommitted }) => isCommitted));
  const bounds = new Map(
    Array.from(ledger.partitions(), (one) => [one, [one.startOffsetPromised, one.knownEndOffset] as const]),
  );
  return (saved) => {
    commits.doubtSince(beganMs);
    for (const one of transactions.all) {
      if (committed.has(one) || one.isAborted) continue;
      one.outcome = 'open';
      one.isShown = null;
    }
    for (const partition of ledger.partitions()) {
      const { name, place } = partition;
      const found = saved.find((one) => one.topicId === place.topicId && one.partition === place.index);
      if (found === undefined && !plan.topics.some((topic) => name === `${topic.name}-${place.index}`)) {
        // The restored topic may get this partition again.
        partition.startOffsetPromised = 0;
        partition.truncate(0);
        continue;
      }
      const [startOffset, endOffsetMin] = bounds.get(partition) ?? [0, 0];
      check(
        found !== undefined && found.endOffset >= endOffsetMin,
        () => `backup: ${name} is saved up to ${found?.endOffset}, but had reached ${endOffsetMin} before`,
      );
      partition.startOffsetPromised = startOffset;
      for (const { transaction } of partition.truncate(found.endOffset)) transaction?.ended(false, beganMs);
    }
    const endOffsets = new Map(saved.map((one) => [partitionName(one), one.endOffset]));
    for (const { deliveries, topic } of shareGroups)
      for (const [index, one] of deliveries.entries())
        one.truncate(endOffsets.get(`${topic.name}-${index}`)!, beganMs);
  };
}
