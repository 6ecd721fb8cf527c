/** Writes the data of a stopped cluster as the log directory of one Kafka node that is broker and controller. */

import { mkdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { encodeGroupRecord } from '../../../../protocol';
import { batchPositions, producerIdOf } from '../../../../protocol/batch';
import { readClusterId } from '../../../../storage';
import { DIRECTORY_MODE } from '../../../base/file-modes';
import { type OpenedDirectory, withDirectory } from '../../../data-dir/directory';
import { inParallel, syncDirectory, writeDurably } from '../../../data-dir/files';
import { modeOfCopy } from '../../../data-dir/staging';
import {
  CONSUMER_OFFSETS_TOPIC_NAME,
  SHARE_STATE_TOPIC_NAME,
  TRANSACTION_STATE_TOPIC_NAME,
} from '../../../metadata/internal-topics';
import { uuidToBase64 } from '../../../metadata/topic-id';
import { isInternalTopicName, METADATA_TOPIC_ID, METADATA_TOPIC_NAME } from '../../../metadata/topic-names';
import { originOf } from '../../../metadata/transitions';
import type { MetadataImage, TopicImage } from '../../../metadata/types';
import { highestIssuedId } from '../../../partition/producers/issued-ids';
import { infoOf } from '../../../partition/producers/producer-entry';
import { ProducerState } from '../../../partition/producers/producer-state';
import { withoutFillers } from '../../../partition/replica/fillers';
import type { MachineRecord } from '../../../replicated/machine';
import { counted, someOf } from '../../../text/counted';
import { concerning, KafkaDirectoryError } from '../errors';
import { checkSpace, sizeText } from '../files';
import { type GroupOffset, replayGroups } from '../groups';
import { outdatedImport } from '../import/later-changes';
import { checkDistinctFolders } from '../letter-case';
import {
  EXPORT_COMMENT,
  META_PROPERTIES,
  PARTITION_METADATA,
  partitionName,
  START_OFFSETS,
} from '../log-directory';
import { checkSource, checkTarget, isWithin } from '../paths';
import { batchesOf } from '../record-batches';
import type { Reporter } from '../reporter';
import { SegmentWriter } from '../segment-writer';
import { securityCounts } from '../summary';
import { TransactionOutcomes } from '../transactions';
import { withoutRecordsBelow } from './deleted-records';
import { kraftRecords, securityRecords } from './kraft-records';
import { exportedRetention, type OldRecords, withoutHolds } from './retention';
import { type ServedOffset, servedOffsets } from './served-offsets';
import { type ExportedReplica, StoredCluster } from './stored-cluster';
import { GROUP_OFFSETS, inNewDirectory } from './target';

export interface ExportOptions {
  /** The data directories of the nodes. */
  readonly directories: readonly string[];
  /** A new directory. */
  readonly to: string;
  /** Of the Kafka node. Defaults to the id of the only node here, or else to 1. */
  readonly nodeId?: number | undefined;
  /** Exports imported data even if Kafka has changed its own since. */
  readonly ignoresForeignData?: boolean | undefined;
  /** Needed if a topic has a hold. */
  readonly oldRecords?: OldRecords | undefined;
}

export interface Exported {
  readonly directory: string;
  readonly nodeId: number;
  /** What was exported, as a sentence. */
  readonly summary: string;
}

interface Task {
  readonly topic: TopicImage;
  readonly index: number;
  readonly name: string;
  readonly replica: ExportedReplica;
}

const PARTITIONS_AT_ONCE = 4;
/** The versions that Kafka has read since 2.3. */
const OFFSET_VERSION = 3;
const GROUP_VERSION = 3;

/** @throws KafkaDirectoryError, and the errors of `withDirectory` and of the file system */
export async function exportKafka(options: ExportOptions, reporter: Reporter): Promise<Exported> {
  const paths = [...new Set(options.directories.map((path) => resolve(path)))];
  for (const path of paths) {
    await checkSource('export', path);
    if (isWithin(options.to, path)) {
      throw new KafkaDirectoryError(
        `${path} has Pyralog's data, so the export cannot go there. Choose a directory outside of it, and exchange them afterwards`,
      );
    }
    const outdated = await outdatedImport(path);
    if (outdated === null) continue;
    const problem = `${outdated.what}, and an export does not have those changes`;
    if (options.ignoresForeignData === true) reporter.warn(problem);
    else throw new KafkaDirectoryError(`${problem}. To export without them, add --ignore-foreign-data`);
  }
  await checkTarget(options.to);
  const openFrom = (opened: readonly OpenedDirectory[]): Promise<Exported> =>
    opened.length < paths.length
      ? withDirectory(paths[opened.length]!, (next) => openFrom([...opened, next]))
      : exportOpened(opened, options, reporter);
  return openFrom([]);
}

async function exportOpened(
  opened: readonly OpenedDirectory[],
  options: ExportOptions,
  reporter: Reporter,
): Promise<Exported> {
  const cluster = new StoredCluster(opened);
  const clusterId = await commonClusterId(opened);
  const metadata = await cluster.metadata();
  const { image } = metadata;
  const tasks = tasksOf(image, cluster, reporter);
  const nodeId = options.nodeId ?? (opened.length === 1 ? opened[0]!.inspection.identity!.nodeId : 1);
  const directory = resolve(options.to);
  const served = servedOffsets(
    opened.map((one) => one.directory),
    new Map(tasks.map(({ name, replica }) => [name, replica.log])),
  );
  const epochs = new Map(tasks.map(({ name, replica }) => [name, replica.log.hardState.term + 1]));
  const topics = [...image.topicsById.values()]
    .filter(({ name }) => name === CONSUMER_OFFSETS_TOPIC_NAME || !isInternalTopicName(name))
    .map((topic) => ({
      topic: withoutHolds(image, topic, options.oldRecords),
      leaderEpochs: topic.partitions.map(({ index }) => epochs.get(partitionName(topic.name, index))!),
    }));
  const copy = new ExportCopy(directory, tasks, served, reporter);
  const metadataFolder = partitionName(METADATA_TOPIC_NAME, 0);
  const folders = [metadataFolder, ...tasks.map(({ name }) => name)];
  await inNewDirectory(directory, folders, await modeOfCopy(options.directories[0]!), async () => {
    await checkSpace(directory, copy.totalSizeBytes);
    await checkDistinctFolders(directory, new Set(tasks.map(({ topic }) => topic.name)));
    await copy.run();
    // Mirrored and cloned batches have the source's ids. Kafka would take a new producer with one of them for the old.
    const nextProducerId = Math.max(metadata.nextProducerId, copy.producerIdMax + 1);
    const defaults = exportedRetention(image, reporter.warn);
    const units = kraftRecords({ defaults, image, nextProducerId, nodeId, topics }, reporter.warn);
    const records = units.map((unit) => unit.map((value) => ({ key: null, value })));
    await copy.writeRecords(metadataFolder, METADATA_TOPIC_ID, records);
    await syncDirectory(directory);
    // Kafka does not start without this file, so it comes last.
    const escaped = clusterId.replace(
      /[^\w-]/g,
      (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
    );
    await writeDurably(
      join(directory, META_PROPERTIES),
      `${EXPORT_COMMENT}version=1\ncluster.id=${escaped}\nnode.id=${nodeId}\n`,
    );
  });
  const ofUsers = tasks.filter(({ topic }) => !topic.isInternal);
  const topicCount = new Set(ofUsers.map(({ topic }) => topic)).size;
  const parts = [
    `${counted(topicCount, 'topic')} with ${counted(ofUsers.length, 'partition')} (${sizeText(copy.totalSizeBytes)})`,
    counted(copy.groupCount, 'group'),
    ...securityCounts([...securityRecords(image)]),
  ];
  const summary = `Exported ${parts.join(', ')}.`;
  return { directory, nodeId, summary };
}

async function commonClusterId(opened: readonly OpenedDirectory[]): Promise<string> {
  const ids = await Promise.all(
    opened.map(
      ({ inspection }) =>
        new Promise<string>((done) => readClusterId(inspection.disk, inspection.identity!, done)),
    ),
  );
  const other = ids.findIndex((id) => id !== ids[0]);
  if (other < 0) return ids[0]!;
  throw new KafkaDirectoryError(
    `${opened[0]!.directory} belongs to cluster ${ids[0]}, and ${opened[other]!.directory} to cluster ${ids[other]}`,
  );
}

function tasksOf(image: MetadataImage, cluster: StoredCluster, { warn }: Reporter): readonly Task[] {
  const tasks: Task[] = [];
  const missing: string[] = [];
  const doubtful: string[] = [];
  for (const topic of image.topicsById.values()) {
    if (topic.name === SHARE_STATE_TOPIC_NAME) {
      warn('The positions of share groups are not exported');
      continue;
    }
    for (const partition of topic.partitions) {
      const { index } = partition;
      const name = partitionName(topic.name, index);
      const replicas = cluster.assignedReplicas(topic.id, partition);
      if (replicas.length === 0) missing.push(name);
      else tasks.push({ topic, index, name, replica: replicas[0]! });
      if (replicas.length * 2 <= originOf(partition).length) doubtful.push(name);
    }
  }
  if (missing.length > 0)
    throw new KafkaDirectoryError(
      `there is no replica of ${someOf(missing)}. Name the directories of all nodes`,
    );
  if (doubtful.length > 0)
    warn(`The directories have no majority of ${someOf(doubtful)}, so the latest records may be missing`);
  return tasks;
}

class ExportCopy {
  readonly totalSizeBytes: number;
  /** -1 if no batch has a producer. */
  producerIdMax = -1;
  readonly #directory: string;
  readonly #tasks: readonly Task[];
  readonly #served: ServedOffset;
  readonly #reporter: Reporter;
  readonly #nowMs = Date.now();
  readonly #outcomes = new TransactionOutcomes(this.#nowMs);
  readonly #offsets: GroupOffset[] = [];
  readonly #startOffsets: string[] = [];
  #doneSizeBytes = 0;

  constructor(directory: string, tasks: readonly Task[], served: ServedOffset, reporter: Reporter) {
    this.#directory = directory;
    this.#tasks = tasks;
    this.#served = served;
    this.#reporter = reporter;
    this.totalSizeBytes = tasks.reduce(
      (sum, { replica, topic }) => sum + (topic.isInternal ? 0 : replica.log.sizeBytes),
      0,
    );
  }

  get groupCount(): number {
    return new Set(this.#offsets.map(({ group }) => group)).size;
  }

  async run(): Promise<void> {
    const each = (
      which: (topic: TopicImage) => boolean,
      work: (task: Task) => Promise<unknown>,
    ): Promise<void> =>
      inParallel(
        this.#tasks.filter(({ topic }) => which(topic)),
        PARTITIONS_AT_ONCE,
        (task) => concerning(task.name, () => work(task)),
      );
    this.#reporter.progress(0, this.totalSizeBytes);
    await each(
      ({ name }) => name === TRANSACTION_STATE_TOPIC_NAME,
      ({ replica }) => this.#outcomes.replay(replica.chunks()),
    );
    await each(
      ({ isInternal }) => !isInternal,
      (task) => this.#copyPartition(task),
    );
    await each(
      ({ name }) => name === CONSUMER_OFFSETS_TOPIC_NAME,
      (task) => this.#copyGroups(task),
    );
    const starts = ['0', this.#startOffsets.length, ...this.#startOffsets.sort()];
    await writeDurably(join(this.#directory, START_OFFSETS), `${starts.join('\n')}\n`);
    const quoted = (text: string): string =>
      /^[\w.-]+$/.test(text) ? text : `"${text.replaceAll('"', '""')}"`;
    const rows = this.#offsets.map(
      (one) => `${quoted(one.group)},${one.topic},${one.partition},${one.committed.offset}\n`,
    );
    await writeDurably(join(this.#directory, GROUP_OFFSETS), rows.sort().join(''));
    const { aborted } = this.#outcomes;
    if (aborted.size > 0)
      this.#reporter.warn(`Aborted ${counted(aborted.size, 'open transaction')} in the export`);
  }

  #copyPartition({ index, name, replica, topic }: Task): Promise<void> {
    const { endOffset, lastTerm, startOffset } = replica.log;
    return this.#writeFolder(name, topic.id, startOffset, async (writer) => {
      const producers = new ProducerState();
      let count = 0;
      for await (const { batches, startsSegment } of replica.chunks()) {
        for (const at of batchPositions(batches)) {
          this.producerIdMax = highestIssuedId(this.producerIdMax, producerIdOf(batches, at));
          const info = infoOf(batches, at);
          if (info?.isTransactional !== true) continue;
          producers.append(++count, info);
          producers.applyTo(count);
        }
        const parts = withoutFillers([withoutRecordsBelow(startOffset, batches)]);
        await writer.add(parts.length === 1 ? parts[0]! : Buffer.concat(parts), startsSegment);
        this.#doneSizeBytes += batches.length;
        this.#reporter.progress(this.#doneSizeBytes, this.totalSizeBytes);
      }
      const end = { endOffset, leaderEpoch: lastTerm };
      const markers = this.#outcomes.markers(
        { topic: topic.name, partition: index },
        producers.describe(),
        end,
      );
      await writer.add(Buffer.concat(markers));
      if (replica.startOffset > 0) this.#startOffsets.push(`${topic.name} ${index} ${replica.startOffset}`);
      return endOffset + markers.length;
    });
  }

  /** Every group becomes an empty classic one, which a consumer of any protocol may join. */
  async #copyGroups({ index, name, replica, topic }: Task): Promise<void> {
    const { offsets } = await replayGroups(replica.chunks(), (producerId) =>
      this.#outcomes.isCommitted(producerId, { topic: topic.name, partition: index }),
    );
    // The retention of the offsets counts from this time.
    const empty = { protocolType: 'consumer', generation: 1, protocol: null, leader: null, members: [] };
    const records = [...new Set(offsets.map(({ group }) => group))].map((group) => [
      encodeGroupRecord(
        'GroupMetadata',
        { group },
        { ...empty, currentStateTimestamp: this.#nowMs },
        GROUP_VERSION,
      ),
    ]);
    for (const stored of offsets) {
      const one = this.#served(stored, replica.log);
      const { committed, ...key } = one;
      const { commitTimestampMs: commitTimestamp, metadata, offset } = committed;
      records.push([
        encodeGroupRecord('OffsetCommit', key, { offset, metadata, commitTimestamp }, OFFSET_VERSION),
      ]);
      this.#offsets.push(one);
    }
    await this.writeRecords(name, topic.id, records);
  }

  writeRecords(name: string, topicId: string, units: readonly (readonly MachineRecord[])[]): Promise<void> {
    return this.#writeFolder(name, topicId, 0, async (writer) => {
      for (const batch of batchesOf(units, this.#nowMs, 1)) await writer.add(batch);
      return 0;
    });
  }

  /** @param fill  Returns the end offset, if that lies beyond its last batch. */
  async #writeFolder(
    name: string,
    topicId: string,
    startOffset: number,
    fill: (writer: SegmentWriter) => Promise<number>,
  ): Promise<void> {
    const folder = join(this.#directory, name);
    await mkdir(folder, DIRECTORY_MODE);
    await writeDurably(join(folder, PARTITION_METADATA), `version: 0\ntopic_id: ${uuidToBase64(topicId)}`);
    const writer = new SegmentWriter(folder, startOffset);
    try {
      await writer.finish(await fill(writer));
    } finally {
      await writer.close();
    }
  }
}
