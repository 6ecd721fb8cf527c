/** Reads a partition that may be damaged. Fetch stops at the damage, so the rest comes from the reports of its replicas. */
import { baseOffsetOf, nextOffsetOf } from '../../../protocol/batch';
import { partitionName, type TopicPartition } from '../../client/admin/offsets';
import { requestReport } from '../../client/admin/reports';
import type { Cluster } from '../../client/cluster';
import { ResponseError } from '../../client/errors';
import type { BatchesReport, Reports } from '../../telemetry/reports';
import { Continuation } from '../common/batches';
import { CopyError } from '../common/errors';
import { PartitionReader } from '../common/partition-reader';
import { OpenTransactions } from './open-transactions';

interface Range {
  readonly startOffset: number;
  readonly endOffset: number;
}

/** One replica may have removed the markers and tombstones of records that were taken from another. */
export class UnsafeJoinError extends CopyError {}

/**
 * Yields the batches of the range that any replica can read.
 *
 * @param onProblem  Gets a sentence about each loss that precedes a batch.
 * @param usesOneReplica  Reads only the least damaged replica, as is necessary after an `UnsafeJoinError`.
 * @throws CopyError, ResponseError, BrokerConnectionError  if nothing more can be read
 */
export async function* intactBatches(
  cluster: Cluster,
  { partition, topic }: TopicPartition,
  { endOffset, startOffset }: Range,
  onProblem: (problem: string) => void,
  { isCompacted = false, usesOneReplica = false } = {},
): AsyncGenerator<readonly Buffer[]> {
  const at = { topic, partition };
  const transactions = new OpenTransactions((problem) => onProblem(`${partitionName(at)}: ${problem}`));
  const sources = new Set<number | 'leader'>();
  let offset = startOffset;
  const take = (source: number | 'leader', batches: readonly Buffer[]): Buffer[] => {
    sources.add(source);
    if (isCompacted && sources.size > 1 && hasHoles(offset, batches))
      throw new UnsafeJoinError(`${partitionName(at)} is compacted, so its replicas cannot be joined`);
    offset = nextOffsetOf(batches.at(-1)!, 0);
    return batches
      .filter((batch) => baseOffsetOf(batch, 0) < endOffset)
      .map((batch) => transactions.add(batch));
  };
  let fetchError: ResponseError | null = null;
  if (!usesOneReplica) {
    try {
      const reader = new PartitionReader(cluster, at);
      for await (const { batches } of reader.read(startOffset, endOffset, { needsOneReplica: isCompacted }))
        yield take('leader', batches);
      return;
    } catch (error) {
      if (!(error instanceof ResponseError)) throw error;
      fetchError = error;
    }
  }
  const rest = { startOffset: offset, endOffset };
  const all = (await cluster.describe([])).brokers.map(({ id }) => id);
  const nodeIds = usesOneReplica && all.length > 1 ? [await leastDamaged(cluster, all, at, rest)] : all;
  const cause =
    nodeIds.length < all.length
      ? 'the least damaged replica cannot read them, and compacted replicas cannot be joined'
      : 'no available replica has them intact';
  for await (const { batches, lostCount, nodeId } of reportedBatches(cluster, nodeIds, at, rest)) {
    if (lostCount > 0) {
      onProblem(`${partitionName(at)} lacks offsets ${offset} to ${offset + lostCount - 1}: ${cause}`);
      transactions.noteLoss();
    }
    yield take(nodeId, batches);
  }
  if (offset < endOffset) throw fetchError ?? new CopyError(cause);
}

function hasHoles(offset: number, batches: readonly Buffer[]): boolean {
  // Only a batch that stands for a gap can overlap those of another replica.
  if (baseOffsetOf(batches[0]!, 0) < offset) return true;
  const next = new Continuation(offset);
  for (const batch of batches) next.add(batch);
  return next.hasHoles;
}

/** Ends early if no node can continue. `lostCount` offsets before the batches are damaged. */
async function* reportedBatches(
  cluster: Cluster,
  nodeIds: readonly number[],
  at: TopicPartition,
  { endOffset, startOffset }: Range,
): AsyncGenerator<{ nodeId: number; batches: readonly Buffer[]; lostCount: number }> {
  for (let offset = startOffset, fromIndex = 0, hasSkipped = false; offset < endOffset;) {
    const report = await bestReport(cluster, nodeIds, { ...at, startOffset: offset, fromIndex });
    if (report === null) return;
    fromIndex = report.nextIndex;
    hasSkipped ||= report.batches === null;
    const batches = (report.batches ?? []).map((text) => Buffer.from(text, 'base64'));
    if (batches.length === 0) continue;
    const gap = Math.max(0, Math.min(baseOffsetOf(batches[0]!, 0), endOffset) - offset);
    yield { nodeId: report.nodeId, batches, lostCount: hasSkipped ? gap : 0 };
    hasSkipped = false;
    offset = nextOffsetOf(batches.at(-1)!, 0);
  }
}

/** The node that lacks the fewest offsets of the range. */
async function leastDamaged(
  cluster: Cluster,
  nodeIds: readonly number[],
  at: TopicPartition,
  range: Range,
): Promise<number> {
  let best = { nodeId: -1, lostCount: Number.POSITIVE_INFINITY };
  for (const nodeId of nodeIds) {
    let [offset, lostCount] = [range.startOffset, 0];
    for await (const part of reportedBatches(cluster, [nodeId], at, range)) {
      lostCount += part.lostCount;
      offset = nextOffsetOf(part.batches.at(-1)!, 0);
    }
    lostCount += Math.max(0, range.endOffset - offset);
    if (lostCount < best.lostCount) best = { nodeId, lostCount };
    if (lostCount === 0) break;
  }
  return best.nodeId;
}

type NodeReport = BatchesReport & { readonly nodeId: number };

/** The first report with intact entries, or else one that skips a damaged entry. */
async function bestReport(
  cluster: Cluster,
  nodeIds: readonly number[],
  query: Reports['backup-batches']['query'],
): Promise<NodeReport | null> {
  let best: NodeReport | null = null;
  for (const nodeId of nodeIds) {
    const report = await requestReport(cluster, nodeId, 'backup-batches', query);
    if (report) best = { ...report, nodeId };
    if (best?.batches) break;
  }
  return best;
}
