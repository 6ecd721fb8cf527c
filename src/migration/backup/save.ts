/** Backs up a running cluster through its listeners: its metadata, and one copy of each partition. */
import { createHash } from 'node:crypto';
import { crcOf, leaderEpochOf, nextOffsetOf } from '../../../protocol/batch';
import { earliestTimestamp, partitionName } from '../../client/admin/offsets';
import type { Cluster } from '../../client/cluster';
import { ResponseError } from '../../client/errors';
import type { SavedBackup } from '../../data-dir/backup';
import { inParallel, transfersAtOnce } from '../../data-dir/files';
import { buildDirectory, removeTree } from '../../data-dir/staging';
import { schemaIdMaxOf } from '../../data-dir/stored-ids';
import { highestFloors, NO_FLOORS } from '../../host/id-floors';
import { CONSUMER_OFFSETS_TOPIC_NAME } from '../../metadata/internal-topics';
import { encodeMetadataRecord } from '../../metadata/records';
import { SCHEMAS_TOPIC_NAME } from '../../metadata/schemas-topic';
import { CopyError, REPLICA_ATTEMPTS_MAX, ReplicaChangedError } from '../common/errors';
import { PartitionReader } from '../common/partition-reader';
import { SegmentWriter } from '../kafka-dir/segment-writer';
import { type CutPartition, chooseCut, newestMetadata } from './cut';
import { isShortLived, problemsOfDeletions } from './deleted-records';
import { rewindsOfBrokers, withoutCompaction } from './hold';
import { metadataOf, partitionFolder, type SavedPartition, writeBackupManifest } from './manifest';
import { intactBatches, UnsafeJoinError } from './salvage';

const SEGMENT_SIZE_BYTES_MEAN = 64 << 20;

/** Depends on the batch alone, so that a bucket recognizes the later files after retention has moved the log's start. */
const startsSegment = (batch: Buffer): boolean => crcOf(batch, 0) % SEGMENT_SIZE_BYTES_MEAN < batch.length;

/** `folder` appears once it is synced. @throws RescueError, and errors of the client and the file system */
export function backUpCluster(
  cluster: Cluster,
  folder: string,
  warn: (message: string) => void,
): Promise<SavedBackup> {
  return buildDirectory(folder, { command: 'backup', mode: 0o700 }, async (staged) => {
    const createdMs = Date.now();
    const copies = new PartitionCopies(cluster, staged);
    const { brokers, cut } = await withoutCompaction(cluster, async (brokers) => {
      const cut = await chooseCut(cluster);
      const { compacted } = copies;
      for (const topic of brokers.flatMap(({ compactedTopics }) => compactedTopics)) compacted.add(topic);
      await copies.save(cut.partitions.filter(({ topic }) => isShortLived(topic) && !compacted.has(topic)));
      await copies.save(cut.partitions.filter(({ topic }) => compacted.has(topic)));
      return { brokers, cut };
    });
    await copies.save(cut.partitions.filter((partition) => !copies.saved.has(partition)));
    // Partitions are fetched by name, so those of a deleted topic may have the records of its successor.
    const { topicsById } = metadataOf(await cluster.retrying(() => newestMetadata(cluster))).image;
    const { clusterId, omittedSettings, voterIds } = cut.metadata;
    const kept = cut.partitions.filter(({ topicId }) => topicsById.has(topicId));
    const partitions = kept.map((partition) => copies.saved.get(partition)!);
    const problems = [
      ...kept.flatMap((partition) => copies.problems.get(partition)!),
      ...(await problemsOfDeletions(staged, kept, partitions, warn)),
    ];
    const records = [...cut.metadata.records];
    for (const { partition, topic, topicId } of cut.partitions) {
      if (topicsById.has(topicId)) continue;
      await removeTree(partitionFolder(staged, { topicId, partition }));
      if (partition > 0) continue;
      warn(`${topic} was deleted during the backup, and is left out`);
      records.push(encodeMetadataRecord({ kind: 'remove-topic', topicId }).toString('base64'));
    }
    if (!cut.hasWholeTransactions)
      problems.push('Transactions may be incomplete, because a coordinator or a partition was unavailable');
    if (omittedSettings.length > 0)
      warn(`These security settings are not saved: ${omittedSettings.join(', ')}`);
    const floors = highestFloors([copies.highest, ...brokers.map((broker) => broker.floors)]);
    await writeBackupManifest(staged, {
      version: 1,
      createdMs,
      clusterId,
      voterIds,
      floors,
      coordinatorEpochs: copies.coordinatorEpochs,
      records,
      omittedSettings,
      partitions,
      problems,
    });
    return { owner: `cluster ${clusterId}`, rewinds: rewindsOfBrokers(brokers), logs: partitions, problems };
  });
}

class PartitionCopies {
  readonly saved = new Map<CutPartition, SavedPartition>();
  readonly problems = new Map<CutPartition, readonly string[]>();
  /** The names of the compacted topics. */
  readonly compacted = new Set<string>();
  readonly highest = { ...NO_FLOORS };
  readonly coordinatorEpochs: Record<number, number> = {};

  constructor(
    private readonly cluster: Cluster,
    private readonly folder: string,
  ) {}

  async save(partitions: readonly CutPartition[]): Promise<void> {
    for (const topic of (await this.cluster.describe(null)).topics)
      for (const { index, leaderEpoch, leaderId } of topic.partitions) {
        this.#note('leaderEpoch', leaderEpoch);
        if (topic.name === CONSUMER_OFFSETS_TOPIC_NAME && leaderId >= 0)
          this.coordinatorEpochs[index] = leaderEpoch;
      }
    await inParallel(partitions, transfersAtOnce(), async (at) => {
      this.saved.set(at, await this.#copy(at, at.range?.startOffset ?? 0, at.range?.endOffset ?? 0));
    });
  }

  async #copy(
    at: CutPartition,
    startOffset: number,
    endOffset: number,
    attempt = 1,
    usesOneReplica = false,
  ): Promise<SavedPartition> {
    const { partition, topic, topicId } = at;
    const problems =
      at.range === null ? [`${partitionName(at)} is missing: it has no leader, or may not be described`] : [];
    this.problems.set(at, problems);
    const writer = new SegmentWriter(partitionFolder(this.folder, at), startOffset);
    const hash = createHash('sha256');
    let [offset, sizeBytes] = [startOffset, 0];
    let failure: Error | null = null;
    try {
      const range = { startOffset, endOffset };
      const onProblem = (text: string) => problems.push(text);
      for await (const batches of intactBatches(this.cluster, at, range, onProblem, {
        isCompacted: this.compacted.has(topic),
        usesOneReplica,
      })) {
        for (const run of splitBefore(batches, startsSegment)) {
          const bytes = run.length === 1 ? run[0]! : Buffer.concat(run);
          await writer.add(bytes, startsSegment(run[0]!));
          hash.update(bytes);
          sizeBytes += bytes.length;
          offset = nextOffsetOf(run.at(-1)!, 0);
          this.#note('leaderEpoch', leaderEpochOf(run.at(-1)!, 0));
          if (topic === SCHEMAS_TOPIC_NAME) this.#note('schemaId', schemaIdMaxOf(bytes));
        }
      }
    } catch (error) {
      if (!(error instanceof CopyError || error instanceof ResponseError)) throw error;
      failure = error;
    } finally {
      await writer.close();
    }
    const isUnsafeJoin = failure instanceof UnsafeJoinError;
    if (isUnsafeJoin || (failure instanceof ReplicaChangedError && attempt < REPLICA_ATTEMPTS_MAX)) {
      await removeTree(partitionFolder(this.folder, at));
      return this.#copy(at, startOffset, endOffset, attempt + 1, isUnsafeJoin);
    }
    if (failure !== null) {
      const earliest = await new PartitionReader(this.cluster, at)
        .offsetAt(earliestTimestamp)
        .catch(() => -1);
      if (earliest > offset) {
        // Retention has overtaken the copy.
        await removeTree(partitionFolder(this.folder, at));
        return this.#copy(at, Math.min(earliest, endOffset), endOffset);
      }
      problems.push(`${partitionName(at)} lacks offsets ${offset} to ${endOffset - 1}: ${failure.message}`);
    }
    return { topic, topicId, partition, startOffset, endOffset, sizeBytes, sha256: hash.digest('hex') };
  }

  #note(kind: 'leaderEpoch' | 'schemaId', value: number): void {
    this.highest[kind] = Math.max(this.highest[kind], value);
  }
}

function splitBefore<T>(items: readonly T[], isFirst: (item: T) => boolean): T[][] {
  const runs: T[][] = [];
  for (const item of items) {
    if (runs.length === 0 || isFirst(item)) runs.push([]);
    runs.at(-1)!.push(item);
  }
  return runs;
}
