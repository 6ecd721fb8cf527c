/** Reads a partition that may be damaged. Fetch stops at the damage, so the rest comes from the reports of its replicas. */
import { baseOffsetOf, nextOffsetOf } from '../../../protocol/batch';
import { partitionName, type TopicPartition } from '../../client/admin/offsets';
import { requestReport } from '../../client/admin/reports';
import type { Cluster } from '../../client/cluster';
import { ResponseError } from '../../client/errors';
import type { BatchesReport, Reports } from '../../telemetry/reports';
import { PartitionReader } from '../common/partition-reader';
import { OpenTransactions } from './open-transactions';

/**
 * Yields the batches of the range that any replica can read.
 *
 * @param onProblem  Gets a sentence about each loss that precedes a batch.
 * @throws CopyError, ResponseError, BrokerConnectionError  if nothing more can be read
 */
export async function* intactBatches(
  cluster: Cluster,
  { partition, topic }: TopicPartition,
  { endOffset, startOffset }: { readonly startOffset: number; readonly endOffset: number },
  onProblem: (problem: string) => void,
  isCompacted = false,
): AsyncGenerator<readonly Buffer[]> {
  const at = { topic, partition };
  const transactions = new OpenTransactions((problem) => onProblem(`${partitionName(at)}: ${problem}`));
  let offset = startOffset;
  const take = (batches: readonly Buffer[]): Buffer[] => {
    offset = nextOffsetOf(batches.at(-1)!, 0);
    return batches
      .filter((batch) => baseOffsetOf(batch, 0) < endOffset)
      .map((batch) => transactions.add(batch));
  };
  try {
    const reader = new PartitionReader(cluster, at);
    for await (const { batches } of reader.read(startOffset, endOffset, { needsOneReplica: isCompacted }))
      yield take(batches);
  } catch (error) {
    if (!(error instanceof ResponseError)) throw error;
    const { brokers } = await cluster.describe([]);
    const nodeIds = brokers.map(({ id }) => id);
    for (let fromIndex = 0, hasSkipped = false; offset < endOffset; ) {
      const report = await bestReport(cluster, nodeIds, { ...at, startOffset: offset, fromIndex });
      if (report === null) throw error;
      fromIndex = report.nextIndex;
      hasSkipped ||= report.batches === null;
      const batches = (report.batches ?? []).map((text) => Buffer.from(text, 'base64'));
      if (batches.length === 0) continue;
      const lastLost = Math.min(baseOffsetOf(batches[0]!, 0), endOffset) - 1;
      if (hasSkipped && lastLost >= offset) {
        onProblem(
          `${partitionName(at)} lacks offsets ${offset} to ${lastLost}: no available replica has them intact`,
        );
        transactions.noteLoss();
      }
      hasSkipped = false;
      yield take(batches);
    }
  }
}

/** The first report with intact entries, or else one that skips a damaged entry. */
async function bestReport(
  cluster: Cluster,
  nodeIds: readonly number[],
  query: Reports['backup-batches']['query'],
): Promise<BatchesReport | null> {
  let best: BatchesReport | null = null;
  for (const nodeId of nodeIds) {
    best = (await requestReport(cluster, nodeId, 'backup-batches', query)) ?? best;
    if (best?.batches) break;
  }
  return best;
}
