/** Writes the data directories of a new cluster from the backup of a cluster. */

import { createHash } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { LogKey, LogStore } from '../../../storage';
import { DIRECTORY_MODE } from '../../base/file-modes';
import { partitionKey, partitionName } from '../../client/admin/offsets';
import { ResourceType } from '../../config/config-entry';
import { MIRROR_NAME } from '../../config/mirror-config';
import { offsetRecord } from '../../coordinator/group/offset-records';
import { RescueError } from '../../data-dir/errors';
import { inParallel } from '../../data-dir/files';
import { LogLoader } from '../../data-dir/log-loader';
import { markRewound } from '../../data-dir/rewind';
import { newRunId } from '../../data-dir/staging';
import { CONSUMER_OFFSETS_TOPIC_NAME } from '../../metadata/internal-topics';
import type { MetadataMachine } from '../../metadata/log/machine';
import { snapshotRecords } from '../../metadata/log/snapshot';
import { encodeMetadataRecord, type MetadataRecord } from '../../metadata/records';
import { originalSegmentLimits, restoredStatements } from '../../metadata/stated-retention';
import { randomUuid } from '../../metadata/topic-id';
import { METADATA_TOPIC_ID } from '../../metadata/topic-names';
import { targetOf } from '../../metadata/transitions';
import type { PartitionImage } from '../../metadata/types';
import type { MachineRecord } from '../../replicated/machine';
import { counted } from '../../text/counted';
import { version } from '../../version';
import { concerning } from '../kafka-dir/errors';
import { replayGroups, restoredEpochOf } from '../kafka-dir/groups';
import { withNewStores } from '../kafka-dir/new-stores';
import { batchesOf } from '../kafka-dir/record-batches';
import { TransactionOutcomes } from '../kafka-dir/transactions';
import { type Layout, type LayoutOptions, planLayout } from './layout';
import { type BackupManifest, metadataOf, type SavedPartition, savedBatches } from './manifest';

/** Logs that finish together share an fsync. */
const PARTITIONS_AT_ONCE = 16;
/** No producer is remembered: the batches do not show which ones had expired, or were those of a mirror's source. */
const NO_PRODUCERS_MS = 2 ** 63;

export interface RestoredCluster {
  readonly manifest: BackupManifest;
  readonly layout: Layout;
}

/**
 * @param to  An empty directory. It becomes the data directory of a single node, or else gets one for each node id.
 * @throws RescueError, KafkaDirectoryError, and errors of the file system
 */
export async function restoreCluster(
  folder: string,
  manifest: BackupManifest,
  to: string,
  options: LayoutOptions,
  warn: (message: string) => void,
): Promise<RestoredCluster> {
  const { clusterId, floors, omittedSettings, partitions, voterIds } = manifest;
  const metadata = metadataOf(manifest);
  const replicas = partitions.map((saved) => targetOf(imageOf(metadata, saved)));
  const wantedFactors = partitions.map((saved) => imageOf(metadata, saved).wantedFactor);
  const layout = planLayout(
    { brokers: [...metadata.image.brokers.values()], voterIds, replicas, wantedFactors },
    options,
  );
  const { only } = options;
  if (only !== undefined && !layout.nodeIds.includes(only.nodeId))
    throw new RescueError(
      `The restored cluster has no node ${only.nodeId}, only ${layout.nodeIds.join(', ')}`,
    );
  const incarnations = incarnationsOf({ manifest, layout }, only?.restoreId ?? newRunId());
  const nodes = layout.nodeIds.map((nodeId) => ({
    nodeId,
    path: directoryOf(nodeId, to, layout, options),
    incarnation: incarnations.get(nodeId)!,
    isVoter: layout.voterIds.includes(nodeId),
  }));
  const paths = nodes.flatMap(({ path }) => path ?? []);
  for (const path of paths) await mkdir(path, { recursive: true, mode: DIRECTORY_MODE });
  await withNewStores(clusterId, nodes, (stores) =>
    new ClusterLoad({ folder, incarnations, manifest, metadata, layout, stores, warn }).run(),
  );
  for (const path of paths) await markRewound(path, 'backup', floors);
  if (omittedSettings.length > 0)
    warn(`Set these security settings again, which no backup has: ${omittedSettings.join(', ')}`);
  return { manifest, layout };
}

/** null for a node that another run writes. */
export function directoryOf(
  nodeId: number,
  to: string,
  { nodeIds }: Layout,
  { only }: LayoutOptions,
): string | null {
  if (only !== undefined) return nodeId === only.nodeId ? to : null;
  return nodeIds.length === 1 ? to : join(to, String(nodeId));
}

/**
 * The incarnations of the voters identify a cluster. They derive from everything that determines the logs, so that nodes
 * from separate runs accept each other only if their logs are equal.
 */
function incarnationsOf(
  { layout, manifest }: RestoredCluster,
  restoreId: string,
): ReadonlyMap<number, string> {
  // The problems may name local paths.
  const inputs = createHash('sha256')
    .update(JSON.stringify([restoreId, version, layout, { ...manifest, problems: [] }]))
    .digest('hex');
  const hashOf = (nodeId: number): Buffer => createHash('sha256').update(`${inputs} ${nodeId}`).digest();
  return new Map(
    layout.nodeIds.map((id) => [id, randomUuid({ bytes: (sizeBytes) => hashOf(id).subarray(0, sizeBytes) })]),
  );
}

const imageOf = ({ image }: MetadataMachine, { partition, topicId }: LogKey): PartitionImage =>
  image.topicsById.get(topicId)!.partitions[partition]!;

/** In ascending order of leader epochs. See `batchesOf` for units. */
type UnitsByEpoch = readonly (readonly [leaderEpoch: number, units: readonly MachineRecord[][]])[];

interface LoadOptions extends RestoredCluster {
  readonly folder: string;
  readonly metadata: MetadataMachine;
  readonly incarnations: ReadonlyMap<number, string>;
  /** Only those of the nodes that this run writes. */
  readonly stores: ReadonlyMap<number, LogStore>;
  warn(message: string): void;
}

/** Reads no clock, because separate runs must write the same bytes. */
class ClusterLoad {
  readonly #options: LoadOptions;
  /** It knows no transaction, and so aborts all that are open. */
  readonly #outcomes: TransactionOutcomes;
  /** By `partitionKey`. */
  readonly #endOffsets: ReadonlyMap<string, number>;

  constructor(options: LoadOptions) {
    this.#options = options;
    this.#outcomes = new TransactionOutcomes(options.manifest.createdMs);
    this.#endOffsets = new Map(options.manifest.partitions.map((one) => [partitionKey(one), one.endOffset]));
  }

  async run(): Promise<void> {
    const { layout, manifest, stores, warn } = this.#options;
    const own = [...manifest.partitions.entries()].filter(([at]) =>
      layout.replicas[at]!.some((id) => stores.has(id)),
    );
    await inParallel(own, PARTITIONS_AT_ONCE, ([at, saved]) =>
      concerning(partitionName(saved), async () =>
        saved.topic === CONSUMER_OFFSETS_TOPIC_NAME
          ? this.#writeRecords(saved, layout.replicas[at]!, await this.#groupRecords(saved))
          : this.#copy(saved, layout.replicas[at]!),
      ),
    );
    const records = Array.from(this.#metadataRecords(), (record) => ({
      key: null,
      value: encodeMetadataRecord(record),
    }));
    // One batch, as for any snapshot.
    await this.#writeRecords({ topicId: METADATA_TOPIC_ID, partition: 0 }, layout.voterIds, [[1, [records]]]);
    const { size } = this.#outcomes.aborted;
    if (size > 0) warn(`Aborted ${counted(size, 'open transaction')}`);
  }

  #loader({ partition, topicId }: LogKey, nodeIds: readonly number[], startOffset: number): LogLoader {
    const stores = nodeIds.flatMap((id) => this.#options.stores.get(id) ?? []);
    const replicas = nodeIds.map((nodeId) => ({
      nodeId,
      incarnation: this.#options.incarnations.get(nodeId)!,
    }));
    const key = { topicId, partition };
    const limits = originalSegmentLimits(this.#options.metadata.image, key);
    return new LogLoader({ key, stores, replicas, startOffset, limits, producerCutoffMs: NO_PRODUCERS_MS });
  }

  async #copy(saved: SavedPartition, replicas: readonly number[]): Promise<void> {
    const { folder, metadata } = this.#options;
    const { endOffset, startOffset, topicId } = saved;
    const loader = this.#loader(saved, replicas, startOffset);
    for await (const { batches } of savedBatches(folder, saved)) await loader.add(batches);
    // A mirror gets the next offsets, and with them the markers, from its source.
    const markers = metadata.image.topicsById.get(topicId)!.configs.has(MIRROR_NAME)
      ? []
      : this.#outcomes.markers(saved, loader.producers.describe(), { endOffset, leaderEpoch: loader.term });
    await loader.add(Buffer.concat(markers));
    await loader.finish(endOffset + markers.length, Math.max(loader.term, 1) + 1);
  }

  async #groupRecords(saved: SavedPartition): Promise<UnitsByEpoch> {
    const { offsets, others } = await replayGroups(savedBatches(this.#options.folder, saved), () => false);
    // The first start removes the members among `others`: see `coordinator/group/rewound-members.ts`.
    const units = new Map([[1, others.map((record) => [record])]]);
    const { coordinatorEpochs, floors } = this.#options.manifest;
    const coordinatorEpoch = coordinatorEpochs?.[saved.partition] ?? floors.leaderEpoch;
    for (const stored of offsets) {
      const { committed, group, partition, topic } = stored;
      const endOffset = this.#endOffsets.get(partitionKey({ topic, partition }));
      if (endOffset === undefined) continue;
      const isBeyondEnd = committed.offset > endOffset;
      const offset = isBeyondEnd ? endOffset : committed.offset;
      if (isBeyondEnd)
        this.#options.warn(
          `Group ${group} had committed offset ${committed.offset} of ${partitionName({ topic, partition })}, which ends at ${endOffset}. It continues from there`,
        );
      const batchEpoch = restoredEpochOf(stored, coordinatorEpoch, floors.leaderEpoch);
      if (!units.has(batchEpoch)) units.set(batchEpoch, []);
      units.get(batchEpoch)!.push([offsetRecord(group, topic, partition, { ...committed, offset })]);
    }
    return [...units].sort(([left], [right]) => left - right);
  }

  async #writeRecords(key: LogKey, nodeIds: readonly number[], records: UnitsByEpoch): Promise<void> {
    const loader = this.#loader(key, nodeIds, 0);
    for (const [epoch, units] of records)
      for (const batch of batchesOf(units, this.#options.manifest.createdMs, epoch, loader.nextOffset))
        await loader.add(batch);
    await loader.finish(loader.nextOffset, Math.max(loader.term, 1) + 1);
  }

  /** The nodes register themselves when they start. */
  *#metadataRecords(): Generator<MetadataRecord> {
    const { incarnations, layout, manifest, metadata, warn } = this.#options;
    for (const record of snapshotRecords(metadata)) {
      if (record.kind === 'register-broker' || record.kind === 'voters' || record.kind === 'partition')
        continue;
      const isOfAbsentBroker =
        record.kind === 'resource-config' &&
        record.resourceType === ResourceType.broker &&
        /^\d+$/.test(record.resourceName) &&
        !incarnations.has(Number(record.resourceName));
      if (isOfAbsentBroker)
        warn(`Skipping ${record.name} of broker ${record.resourceName}, which is not restored`);
      else yield record;
    }
    yield* restoredStatements(metadata.image, layout.nodeIds);
    for (const [at, saved] of manifest.partitions.entries()) {
      const { epochFloor, index } = imageOf(metadata, saved);
      const replicas = layout.replicas[at]!;
      const directories = replicas.map((id) => incarnations.get(id)!);
      const wantedFactor = layout.wantedFactors[at];
      yield {
        kind: 'partition',
        topicId: saved.topicId,
        index,
        replicas,
        directories,
        epochFloor,
        wantedFactor,
      };
    }
  }
}
