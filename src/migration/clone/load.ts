/** Loads a clone into a cluster. As with other seed data, existing state is kept and an interrupted load resumes. */
import { join } from 'node:path';
import { ErrorCode } from '../../../protocol';
import {
  baseOffsetOf,
  batchPositions,
  isControl,
  nextOffsetOf,
  recordCountOf,
  sizeBytesOf,
  stampBatch,
} from '../../../protocol/batch';
import { commitOffsets, committedOffsets } from '../../client/admin/groups';
import {
  earliestTimestamp,
  latestTimestamp,
  type Offsets,
  partitionKey,
  partitionName,
  type TopicPartition,
} from '../../client/admin/offsets';
import { createTopics, deleteTopics } from '../../client/admin/topics';
import type { Cluster } from '../../client/cluster';
import { check, ResponseError } from '../../client/errors';
import { sendBatch } from '../../client/produce/send-batch';
import { SCHEMAS_TOPIC_CONFIGS, SCHEMAS_TOPIC_NAME } from '../../metadata/schemas-topic';
import { encodeVerbatim } from '../../partition/replica/verbatim';
import { counted } from '../../text/counted';
import { Continuation, checkedBatches } from '../common/batches';
import { compareBatches } from '../common/compare';
import { CopyError } from '../common/errors';
import { PartitionReader } from '../common/partition-reader';
import { concerning } from '../kafka-dir/errors';
import { listSegments, readBatches, type SegmentFile } from '../kafka-dir/segments';
import { type ClonedPartition, type ClonedTopic, type Manifest, readManifest } from './manifest';

type Warn = (message: string) => void;

/** A clone's records are old, and must be there in every later test. */
const KEPT_FOR_EVER = { 'retention.ms': '-1', 'retention.bytes': '-1' } as const;
const ATTEMPTS = 5;

/**
 * @param cluster  Connected with the permissions of a broker.
 * @param hasClients  Keep new topics after a failure, since clients may already use them.
 * @param remains  After a test has emptied partitions: the offsets at which they continue, and the groups to leave alone.
 * @throws CopyError, KafkaDirectoryError, and errors of the client
 */
export async function loadClone(
  cluster: Cluster,
  folder: string,
  hasClients: boolean,
  warn: Warn,
  remains?: { readonly starts: Offsets; readonly liveGroupIds: ReadonlySet<string> },
) {
  const { groups, topics } = readManifest(folder);
  const created: string[] = [];
  const loaded = new Map<string, number>();
  let records = 0;
  try {
    for (const topic of topics) {
      if (await createIfMissing(cluster, topic)) created.push(topic.name);
      const { length } = (await cluster.topic(topic.name, true)).partitions;
      if (length < topic.partitions.length)
        throw new CopyError(
          `${folder}: ${topic.name} has ${counted(topic.partitions.length, 'partition')} in the clone, but ${length} here`,
        );
      for (const [partition, cloned] of topic.partitions.entries()) {
        const at = { topic: topic.name, partition };
        const shift = remains?.starts.get(partitionKey(at)) ?? 0;
        const path = join(folder, partitionName(at));
        const { isLoaded, recordCount } = await concerning(path, () =>
          new PartitionLoad(cluster, at, cloned, path, warn, shift).run(),
        );
        if (isLoaded) loaded.set(partitionKey(at), shift);
        records += recordCount;
      }
    }
  } catch (error) {
    if (!hasClients && created.length > 0) await deleteTopics(cluster, created);
    throw error;
  }
  const idle = groups.filter(({ group }) => remains?.liveGroupIds.has(group) !== true);
  return { topics: created.length, records, offsets: await commitMissing(cluster, idle, loaded) };
}

async function createIfMissing(
  cluster: Cluster,
  { configs, name, partitions }: ClonedTopic,
): Promise<boolean> {
  const required =
    name === SCHEMAS_TOPIC_NAME ? SCHEMAS_TOPIC_CONFIGS.map((one) => [one.name, one.value] as const) : [];
  const settings = new Map([...Object.entries({ ...configs, ...KEPT_FOR_EVER }), ...required]);
  const [result] = await createTopics(cluster, [
    { name, partitions: partitions.length, replicationFactor: -1, configs: [...settings] },
  ]);
  const { error } = result!;
  if (error !== null && error.errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS) throw error;
  return error === null;
}

/** @param loaded  The shift of each loaded partition. The offsets mean nothing in a partition with other records. */
async function commitMissing(cluster: Cluster, groups: Manifest['groups'], loaded: Offsets): Promise<number> {
  let count = 0;
  for (const { group, offsets } of groups) {
    const known = new Set((await committedOffsets(cluster, group)).map(partitionKey));
    const missing = offsets
      .filter((one) => loaded.has(partitionKey(one)) && !known.has(partitionKey(one)))
      .map((one) => ({ ...one, offset: one.offset + loaded.get(partitionKey(one))! }));
    if (missing.length > 0) await commitOffsets(cluster, group, missing);
    count += missing.length;
  }
  return count;
}

class PartitionLoad {
  readonly #reader: PartitionReader;
  #recordCount = 0;

  constructor(
    private readonly cluster: Cluster,
    private readonly at: TopicPartition,
    private readonly cloned: ClonedPartition,
    private readonly path: string,
    private readonly warn: Warn,
    /** Added to the clone's offsets. */
    private readonly shift: number,
  ) {
    this.#reader = new PartitionReader(cluster, at);
  }

  /** Returns whether the partition is known to hold the clone, and the number of records written. */
  async run(): Promise<{ readonly isLoaded: boolean; readonly recordCount: number }> {
    const segments = await listSegments(this.path);
    const sizeBytes = segments.reduce((sum, segment) => sum + segment.sizeBytes, 0);
    if (sizeBytes !== this.cloned.sizeBytes)
      throw new CopyError(`its files have ${sizeBytes} bytes, but ${this.cloned.sizeBytes} were cloned`);
    for (let attempt = 1; ; attempt++) {
      try {
        const isLoaded = await this.#continueAt(
          (await this.#reader.offsetAt(latestTimestamp)) - this.shift,
          segments,
        );
        return { isLoaded, recordCount: this.#recordCount };
      } catch (error) {
        // The log has moved: a response was lost, or another broker loads the same clone.
        const hasMoved = error instanceof ResponseError && error.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE;
        if (!hasMoved || attempt === ATTEMPTS) throw error;
      }
    }
  }

  async #continueAt(resumeOffset: number, segments: readonly SegmentFile[]): Promise<boolean> {
    const { cloned } = this;
    if (resumeOffset > cloned.endOffset) return false;
    if (cloned.endOffset === 0) return true;
    /** null once the log is known to hold a first part of this clone. */
    let lastHere = resumeOffset === 0 ? null : await this.#batchBefore(resumeOffset + this.shift);
    if (lastHere === undefined) return resumeOffset === cloned.endOffset;
    if (lastHere !== null) stampBatch(lastHere, 0, baseOffsetOf(lastHere, 0) - this.shift, 0);
    let next = new Continuation(0);
    let endOffset = resumeOffset;
    const flush = async (isLast: boolean): Promise<boolean> => {
      const theirs = next.batches.find((batch) => nextOffsetOf(batch, 0) === resumeOffset);
      if (lastHere && theirs !== undefined && compareBatches(lastHere, theirs) === 'equal') lastHere = null;
      const batches = next.batches.filter((batch) => nextOffsetOf(batch, 0) > endOffset);
      next = new Continuation(next.endOffset);
      if (batches.length === 0 && !isLast) return true;
      if (lastHere !== null) return false;
      await this.#send(endOffset, batches, Math.min(cloned.startOffset, next.endOffset), isLast);
      endOffset = next.endOffset;
      return true;
    };
    let isOurs = true;
    for await (const chunk of readBatches(segments)) {
      const { length } = [...batchPositions(chunk.batches)];
      // Copied, because the chunk is lent. A second call fails at the batch that ended the first.
      const bytes = Buffer.from(chunk.batches);
      const batches = checkedBatches(bytes);
      if (batches.length < length)
        checkedBatches(bytes.subarray(batches.reduce((sum, batch) => sum + sizeBytesOf(batch, 0), 0)));
      for (const batch of batches) next.add(batch);
      isOurs = await flush(false);
      if (!isOurs) break;
    }
    if (next.endOffset > cloned.endOffset)
      throw new CopyError(
        `its batches end at offset ${next.endOffset}, after the end of the clone, ${cloned.endOffset}`,
      );
    if (isOurs) next.skipTo(cloned.endOffset);
    if (isOurs && (await flush(true))) return true;
    this.warn(`${this.path} is not loaded: ${partitionName(this.at)} has other records, which are kept`);
    return false;
  }

  /** A copy, or undefined if the records have been deleted. */
  async #batchBefore(offset: number): Promise<Buffer | undefined> {
    if ((await this.#reader.offsetAt(earliestTimestamp)) >= offset) return undefined;
    for await (const { batches } of this.#reader.read(offset - 1, offset, { sizeBytes: 1 }))
      return batches[0] && Buffer.from(batches[0]);
    return undefined;
  }

  async #send(
    baseOffset: number,
    batches: readonly Buffer[],
    startOffset: number,
    expiresProducers: boolean,
  ): Promise<void> {
    const { at, cluster, shift } = this;
    if (shift > 0) for (const batch of batches) stampBatch(batch, 0, baseOffsetOf(batch, 0) + shift, 0);
    const records = encodeVerbatim({
      baseOffset: baseOffset + shift,
      batches,
      // A later start would put running consumers out of range.
      startOffset: shift === 0 && startOffset > baseOffset ? startOffset : -1,
      expiresProducers,
    });
    const { errorCode, errorMessage } = await sendBatch(cluster, { ...at, records });
    check(errorCode, `Offset ${baseOffset}`, errorMessage);
    for (const batch of batches) if (!isControl(batch, 0)) this.#recordCount += recordCountOf(batch, 0);
  }
}
