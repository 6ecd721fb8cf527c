import { join } from 'node:path';
import {
  BatchKinds,
  baseOffsetOf,
  DECOMPRESSED_SIZE_BYTES_MAX,
  isControl,
  isTransactional,
  maxTimestampOf,
  nextOffsetOf,
  producerIdOf,
  recordCountOf,
} from '../../../protocol/batch';
import {
  earliestTimestamp,
  latestTimestamp,
  partitionName,
  type TopicPartition,
} from '../../client/admin/offsets';
import { isConfigTopic } from '../../client/cdc/connect-topics';
import type { Cluster, Topic } from '../../client/cluster';
import type { RegistryClient } from '../../client/registry/registry-client';
import { writeDurably } from '../../data-dir/files';
import { buildDirectory, removeTree } from '../../data-dir/staging';
import { isInternalTopicName } from '../../metadata/topic-names';
import { Continuation } from '../common/batches';
import { CopyError, REPLICA_ATTEMPTS_MAX, ReplicaChangedError } from '../common/errors';
import { readGroups } from '../common/groups';
import { type FetchedBatches, PartitionReader } from '../common/partition-reader';
import { matcherOf } from '../common/patterns';
import { describeSettings, isCompacted } from '../common/settings';
import { TransactionTracker } from '../common/transaction-tracker';
import { checkDistinctFolders } from '../kafka-dir/letter-case';
import { SegmentWriter } from '../kafka-dir/segment-writer';
import {
  type ClonedPartition,
  type ClonedTopic,
  MANIFEST_FILE,
  type Manifest,
  SCHEMAS_FILE,
} from './manifest';
import { NamedSchemas } from './schemas';

export interface CloneOptions {
  /** Patterns. */
  readonly topics: readonly string[];
  readonly groups: readonly string[];
  /** The wanted offsets of each partition, by index; null for all. The end is exclusive. */
  rangeOf(topic: Topic): Promise<{
    readonly from: ReadonlyMap<number, number>;
    readonly until: ReadonlyMap<number, number>;
  } | null>;
  readonly registry: RegistryClient | null;
  /** The memory of the container or machine. By default there is no limit. */
  readonly memoryBytes?: number;
  warn(message: string): void;
}

export interface CloneCounts {
  readonly topics: number;
  readonly records: number;
  readonly groups: number;
  readonly schemas: number;
}

/** `folder` appears once it is complete and synced. @throws CopyError, RescueError, and errors of the client and the file system */
export async function saveClone(
  source: Cluster,
  folder: string,
  options: CloneOptions,
): Promise<CloneCounts> {
  const topics = await selectedTopics(source, options.topics);
  return buildDirectory(folder, { command: 'clone' }, (staged) =>
    new CloneWriter(source, staged, options).write(topics),
  );
}

async function selectedTopics(source: Cluster, patterns: readonly string[]): Promise<readonly Topic[]> {
  const internal = patterns.find(isInternalTopicName);
  if (internal !== undefined) throw new CopyError(`${internal} is an internal topic, which cannot be cloned`);
  const all = (await source.describe(null)).topics.filter(
    ({ isInternal, name }) => !isInternal && !isInternalTopicName(name),
  );
  const missing = patterns.find((pattern) => !all.map(({ name }) => name).some(matcherOf([pattern])));
  if (missing !== undefined)
    throw new CopyError(`The source has no topic ${missing}, or does not allow describing it`);
  const selects = matcherOf(patterns);
  return all.filter(({ name }) => selects(name)).sort((left, right) => (left.name < right.name ? -1 : 1));
}

/** The share of the memory that a batch may take after its decompression. No broker's plan allows more. */
const BATCH_SHARE = 1 / 4;

class CloneWriter {
  readonly #schemas: NamedSchemas | null;
  #recordCount = 0;

  constructor(
    private readonly source: Cluster,
    private readonly folder: string,
    private readonly options: CloneOptions,
  ) {
    const batchBytes = Math.min(
      Math.floor((options.memoryBytes ?? Infinity) * BATCH_SHARE),
      DECOMPRESSED_SIZE_BYTES_MAX,
    );
    this.#schemas = options.registry && new NamedSchemas(options.registry, options.warn, batchBytes);
  }

  async write(selected: readonly Topic[]): Promise<CloneCounts> {
    const { folder, options, source } = this;
    const names = selected.map(({ name }) => name);
    await checkDistinctFolders(folder, names);
    // Before the records, so that no offset is beyond them.
    const { groups: found, problems } = await readGroups(source, options.groups, (name) =>
      names.includes(name),
    );
    for (const problem of problems) options.warn(problem);
    const described = await describeSettings(source, names);
    const topics = new Map<string, ClonedTopic>();
    for (const topic of selected) {
      const settings = described.get(topic.name)!;
      if (settings instanceof Error) throw settings;
      if (settings.skipped.length > 0)
        options.warn(`${topic.name}: these settings are not copied: ${settings.skipped.join(', ')}`);
      topics.set(topic.name, await this.#writeTopic(topic, settings.copied));
      if (
        isCompacted(settings.copied) &&
        (await source.retrying(() => isConfigTopic(source, topic, { known: new Map() })))
      )
        options.warn(
          `${topic.name} is the config topic of Kafka Connect, so the clone holds the passwords and other secrets of its connectors`,
        );
      const { id } = await source.topic(topic.name);
      if (id !== topic.id)
        throw new CopyError(
          `${topic.name} was created again while it was cloned: its id is ${id}, not ${topic.id}`,
        );
    }
    const groups = found.map(({ group, offsets }) => ({
      group,
      offsets: offsets.flatMap((one) => {
        const cloned = topics.get(one.topic)!.partitions[one.partition];
        return cloned === undefined
          ? []
          : [{ ...one, offset: Math.min(Math.max(one.offset, cloned.startOffset), cloned.endOffset) }];
      }),
    }));
    const seeds = (await this.#schemas?.seeds()) ?? [];
    if (seeds.length > 0)
      await writeDurably(
        join(folder, SCHEMAS_FILE),
        seeds.map((seed) => `${JSON.stringify(seed)}\n`).join(''),
      );
    const manifest: Manifest = { version: 1, topics: [...topics.values()], groups };
    await writeDurably(join(folder, MANIFEST_FILE), `${JSON.stringify(manifest, null, 2)}\n`);
    return { topics: topics.size, records: this.#recordCount, groups: groups.length, schemas: seeds.length };
  }

  async #writeTopic(topic: Topic, settings: ReadonlyMap<string, string>): Promise<ClonedTopic> {
    const { name } = topic;
    let range = await this.options.rangeOf(topic);
    if (range !== null && isCompacted(settings)) {
      this.options.warn(
        `${name} is compacted, so it is copied whole: a range would lack the values of older keys`,
      );
      range = null;
    }
    const partitions: ClonedPartition[] = [];
    for (const { index: partition } of topic.partitions) {
      const wanted = { from: range?.from.get(partition), until: range?.until.get(partition) };
      partitions.push(await this.#copyPartition({ topic: name, partition }, wanted, isCompacted(settings)));
    }
    return { name, configs: Object.fromEntries(settings), partitions };
  }

  async #copyPartition(
    at: TopicPartition,
    wanted: { readonly from: number | undefined; readonly until: number | undefined },
    mayHaveGaps: boolean,
    attempt = 1,
  ): Promise<ClonedPartition> {
    // Below the last stable offset, the outcome of every transaction is known.
    const reader = new PartitionReader(this.source, at, true);
    const [first, stable] = [
      await reader.offsetAt(earliestTimestamp),
      await reader.offsetAt(latestTimestamp),
    ];
    const within = (offset: number, least: number): number => Math.max(least, Math.min(offset, stable));
    const startOffset = within(wanted.from ?? first, first);
    const endOffset = within(wanted.until ?? stable, startOffset);
    const folder = join(this.folder, partitionName(at));
    const writer = new SegmentWriter(folder, startOffset);
    const batches = reader.read(startOffset, endOffset, {
      isComplete: !mayHaveGaps,
      needsOneReplica: mayHaveGaps,
    });
    try {
      return await this.#writePartition(at, batches, writer, startOffset, endOffset).finally(() =>
        writer.close(),
      );
    } catch (error) {
      const { message, syscall } = error as NodeJS.ErrnoException;
      // The errors of the source name the partition already.
      if (syscall !== undefined) throw new CopyError(`${partitionName(at)}: ${message}`);
      if (!(error instanceof ReplicaChangedError) || attempt === REPLICA_ATTEMPTS_MAX) throw error;
      await removeTree(folder);
      return this.#copyPartition(at, wanted, mayHaveGaps, attempt + 1);
    }
  }

  async #writePartition(
    at: TopicPartition,
    responses: AsyncIterable<FetchedBatches>,
    writer: SegmentWriter,
    startOffset: number,
    wantedEndOffset: number,
  ): Promise<ClonedPartition> {
    const transactions = new TransactionTracker();
    /** By producer id, for its latest transaction. */
    const outcomes = new Map<
      number,
      { isCommit: boolean; hasAbortedRecords: boolean; timestampMs: number }
    >();
    let [endOffset, sizeBytes, recordCount] = [wantedEndOffset, 0, 0];
    const add = (batches: readonly Buffer[]): Promise<void> => {
      const bytes = Buffer.concat(batches);
      sizeBytes += bytes.length;
      return writer.add(bytes);
    };
    for await (const { aborted, batches: fetched } of responses) {
      const batches = fetched.filter((batch) => baseOffsetOf(batch, 0) < wantedEndOffset);
      const kinds = new BatchKinds(aborted);
      for (const batch of batches) {
        const producerId = producerIdOf(batch, 0);
        endOffset = Math.max(endOffset, nextOffsetOf(batch, 0));
        const kind = kinds.of(batch, 0);
        const isCommit = kind === 'record' || kind === 'commit';
        const transaction = transactions.addCompacted(batch);
        const followsAborted = transaction !== null && outcomes.get(producerId)!.hasAbortedRecords;
        if (isCommit && followsAborted && transaction.spansGap)
          throw new ReplicaChangedError(
            `Compaction removed an abort marker of ${partitionName(at)} while it was read. Raise delete.retention.ms of the topic`,
          );
        if (isControl(batch, 0)) continue;
        const hasAbortedRecords = followsAborted || (!isCommit && recordCountOf(batch, 0) > 0);
        if (isTransactional(batch, 0))
          outcomes.set(producerId, { isCommit, hasAbortedRecords, timestampMs: maxTimestampOf(batch, 0) });
        recordCount += Math.max(
          0,
          recordCountOf(batch, 0) - Math.max(0, startOffset - baseOffsetOf(batch, 0)),
        );
        this.#schemas?.scan(at.topic, batch);
      }
      await add(batches);
    }
    // The markers of these transactions lie beyond the range.
    const markers = new Continuation(endOffset);
    for (const transaction of transactions.open) {
      const { isCommit, timestampMs } = outcomes.get(transaction.producerId)!;
      markers.endTransaction(transaction, isCommit, timestampMs);
    }
    await add(markers.batches);
    await writer.finish(markers.endOffset);
    this.#recordCount += recordCount;
    return { startOffset, endOffset: markers.endOffset, sizeBytes };
  }
}
