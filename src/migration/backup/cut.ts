/**
 * Chooses the offsets at which the partitions of a backup end. They are read while no transaction commits, so a
 * transaction has its commit markers in all of its partitions or in none.
 */
import { partitionKey } from '../../client/admin/offsets';
import { gatherReports, joined } from '../../client/admin/reports';
import { type Cluster, pause } from '../../client/cluster';
import { randomOctets } from '../../client/random';
import { RescueError } from '../../data-dir/errors';
import { SHARE_STATE_TOPIC_NAME, TRANSACTION_STATE_TOPIC_NAME } from '../../metadata/internal-topics';
import { SCHEMAS_TOPIC_NAME } from '../../metadata/schemas-topic';
import type { TopicImage } from '../../metadata/types';
import type { MetadataReport } from '../../telemetry/reports';
import { metadataOf } from './manifest';

export interface CutPartition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  /** null if it has no leader. */
  readonly range: { readonly startOffset: number; readonly endOffset: number } | null;
}

export interface Cut {
  readonly metadata: MetadataReport;
  readonly partitions: readonly CutPartition[];
  readonly hasWholeTransactions: boolean;
}

/** How long commits stay paused for the markers of earlier commits. */
const MARKERS_WAIT_MS = 500;
const MARKERS_POLL_MS = 5;
/** The least time between attempts. It varies, so that two backups do not keep ending each other's pause. */
const RETRY_MS = 100;
/** An attempt pauses all commits, so the wait after it is a multiple of its duration. The multiple doubles. */
const BACKOFF_FACTOR_MIN = 4;
const BACKOFF_FACTOR_MAX = 32;

export const chooseCut = (cluster: Cluster): Promise<Cut> =>
  repeatUntilComplete(() => cluster.retrying(() => attemptCut(cluster)), cluster.timeoutMs);

/** Tries within the timeout for a cut that lacks nothing, and then settles for one that does. */
export async function repeatUntilComplete<T extends Omit<Cut, 'metadata'>>(
  attempt: () => Promise<T>,
  timeoutMs: number,
): Promise<T> {
  const deadlineMs = performance.now() + timeoutMs;
  for (let factor = BACKOFF_FACTOR_MIN; ; factor = Math.min(2 * factor, BACKOFF_FACTOR_MAX)) {
    const startMs = performance.now();
    const cut = await attempt();
    const nowMs = performance.now();
    const isComplete = cut.hasWholeTransactions && cut.partitions.every(({ range }) => range !== null);
    if (isComplete || nowMs > deadlineMs) return cut;
    await pause(RETRY_MS + randomOctets(1)[0]! + Math.min(factor * (nowMs - startMs), deadlineMs - nowMs));
  }
}

/** The metadata of the broker that has applied most of it. @throws RescueError */
export async function newestMetadata(cluster: Cluster): Promise<MetadataReport> {
  const { reports } = await gatherReports(cluster, 'backup-metadata', {});
  const [newest] = [...reports.values()]
    .filter((report) => report !== null)
    .sort((left, right) => right.endOffset - left.endOffset);
  if (newest === undefined) throw new RescueError('No broker has reported the metadata of the cluster');
  return newest;
}

export async function attemptCut(cluster: Cluster): Promise<Cut> {
  const commits = async (action: 'pause' | 'resume') =>
    joined(await gatherReports(cluster, 'backup-commits', { action })).sort(
      (left, right) => left.partition - right.partition,
    );
  const waitEndMs = performance.now() + MARKERS_WAIT_MS;
  let before = await commits('pause');
  while (before.some(({ isCommitting }) => isCommitting) && performance.now() < waitEndMs) {
    await pause(MARKERS_POLL_MS);
    before = await commits('pause');
  }
  const metadata = await newestMetadata(cluster);
  const { topicsByName } = metadataOf(metadata).image;
  const partitions = await rangesOf(cluster, [...topicsByName.values()]);
  const after = await commits('resume');
  const hasWholeTransactions =
    before.length === (topicsByName.get(TRANSACTION_STATE_TOPIC_NAME)?.partitions.length ?? 0) &&
    before.every(({ isCommitting, partition }, at) => partition === at && !isCommitting) &&
    JSON.stringify(before) === JSON.stringify(after);
  return { metadata, partitions, hasWholeTransactions };
}

/**
 * Groups refer to share states, both refer to records, and records refer to schemas. What is referred to is read later,
 * and so is not missing.
 */
function roundOf({ isInternal, name }: TopicImage): number {
  if (name === SCHEMAS_TOPIC_NAME) return 3;
  if (name === SHARE_STATE_TOPIC_NAME) return 1;
  return isInternal ? 0 : 2;
}

async function rangesOf(cluster: Cluster, topics: readonly TopicImage[]): Promise<CutPartition[]> {
  const partitions: CutPartition[] = [];
  for (const round of [...new Set(topics.map(roundOf))].sort()) {
    // Of two brokers that claim a partition, the one with the higher high watermark is its leader, and comes last.
    const reports = joined(await gatherReports(cluster, 'partitions', {}))
      .map(([topic, partition, startOffset, highWatermark, , , , damagedEndOffset]) => ({
        key: partitionKey({ topic, partition }),
        highWatermark,
        range: { startOffset, endOffset: damagedEndOffset ?? highWatermark },
      }))
      .sort((left, right) => left.highWatermark - right.highWatermark);
    const ranges = new Map(reports.map(({ key, range }) => [key, range]));
    for (const { id: topicId, name: topic, partitions: all } of topics.filter(
      (one) => roundOf(one) === round,
    )) {
      for (const { index: partition } of all) {
        // No transaction outlives a restore, so their log is not needed.
        const range =
          topic === TRANSACTION_STATE_TOPIC_NAME
            ? { startOffset: 0, endOffset: 0 }
            : (ranges.get(partitionKey({ topic, partition })) ?? null);
        partitions.push({ topic, topicId, partition, range });
      }
    }
  }
  return partitions;
}
