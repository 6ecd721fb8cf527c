/**
 * Applies seed data to a cluster. Existing state is kept: a topic keeps its settings and records, a group its
 * offsets. The same seeds can therefore be applied on every start, and by several brokers at once.
 */
import { ErrorCode } from '../../../protocol';
import { commitOffsets, committedOffsets } from '../../client/admin/groups';
import { availableEndOffsets, partitionKey, partitionName } from '../../client/admin/offsets';
import { createTopics, deleteTopics, fittedTo } from '../../client/admin/topics';
import { type Cluster, pause } from '../../client/cluster';
import { ResponseError } from '../../client/errors';
import { maybeKeepOldRecord } from '../../client/produce/old-records';
import { SeedBatches } from './batches';
import type { SeedOffset, Seeds, SeedTopic } from './seeds';
import { SeedError } from './sources';
import { TopicWriter } from './topic-writer';

type Warn = (message: string) => void;
type Writers = ReadonlyMap<string, TopicWriter>;

export interface SeedCounts {
  readonly topics: number;
  readonly records: number;
  readonly offsets: number;
}

/**
 * @param hasClients  Keep topics after a failure, since clients may already use them. Otherwise new topics
 *   are deleted, so that corrected seeds start from scratch.
 * @throws SeedError  for a seed that the cluster rejects.
 */
export async function applySeeds(
  cluster: Cluster,
  seeds: Seeds,
  hasClients: boolean,
  warn: Warn,
  allowsGaps: boolean,
): Promise<SeedCounts> {
  const { offsets, records, topics } = seeds;
  const wanted = new Map<string, SeedTopic>(topics);
  // Records may name an undeclared topic. It gets the partitions that they name, and otherwise the broker's
  // defaults.
  for (const [name, { ends, where }] of records) {
    if (wanted.has(name)) continue;
    const partitions = [...ends.keys()].reduce<number>(
      (most, partition) => Math.max(most, (partition ?? -2) + 1),
      -1,
    );
    wanted.set(name, { name, partitions, replicationFactor: -1, configs: [], where });
  }
  const created: string[] = [];
  try {
    await createMissing(cluster, [...wanted.values()], created);
    const writers = new Map<string, TopicWriter>();
    for (const [name, summary] of records) writers.set(name, await TopicWriter.open(cluster, name, summary));
    for (const [topic, { oldest }] of records) {
      if (oldest === undefined || !writers.get(topic)!.lacksRecords) continue;
      const record = { topic, ageMs: seeds.nowMs - oldest.timestamp, isTopicNew: async () => true };
      await maybeKeepOldRecord(cluster, record, (message) => warn(`${oldest.where}: ${message}`));
    }
    const written = await writeMissing(seeds, writers, warn, allowsGaps);
    return {
      topics: created.length,
      records: written,
      offsets: await setMissing(cluster, offsets, writers, warn),
    };
  } catch (error) {
    if (error instanceof SeedError && !hasClients && created.length > 0) await deleteTopics(cluster, created);
    throw error;
  }
}

/** @param created  Receives the names of new topics. */
async function createMissing(
  cluster: Cluster,
  wanted: readonly SeedTopic[],
  created: string[],
): Promise<void> {
  if (wanted.length === 0) return;
  const { brokers, topics } = await cluster.describe(wanted.map(({ name }) => name));
  const missing = wanted.filter(
    ({ name }) => !topics.some((topic) => topic.name === name && topic.errorCode === ErrorCode.NONE),
  );
  // A file written for three brokers must also work with one.
  const possible = missing.map((topic) => fittedTo(brokers.length, topic));
  const results = possible.length === 0 ? [] : await createTopics(cluster, possible);
  created.push(...results.filter(({ error }) => error === null).map(({ name }) => name));
  for (const { error, name } of results) {
    // Another broker may have the same seeds.
    if (error === null || error.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) continue;
    throw new SeedError(`${wanted.find((topic) => topic.name === name)!.where}: ${error.message}`);
  }
}

/** Returns the number of records written. */
async function writeMissing(
  seeds: Seeds,
  writers: Writers,
  warn: Warn,
  allowsGaps: boolean,
): Promise<number> {
  const lacking = new Set([...writers.keys()].filter((name) => writers.get(name)!.lacksRecords));
  if (lacking.size === 0) return 0;
  const counts = new Map([...lacking].map((name) => [name, writers.get(name)!.partitionCount]));
  const batches = new SeedBatches(seeds, counts, warn, allowsGaps);
  const writtenCount = (): number => [...writers.values()].reduce((sum, one) => sum + one.writtenCount, 0);
  for (const round of batches.rounds()) {
    const before = writtenCount();
    for (const name of new Set(round.map((batch) => batch[0]!.topic)))
      await writers.get(name)!.write(round.filter((batch) => batch[0]!.topic === name).flat());
    // Skipping a large part of a file must not block the event loop.
    if (writtenCount() === before) await pause(0);
  }
  for (const name of lacking) {
    const writer = writers.get(name)!;
    if (writer.writtenCount > 0) await writer.startAt(startsOf(name, batches, seeds.offsets, warn));
  }
  return writtenCount();
}

/** A log starts at its first record, or at an earlier offset of a group, which would otherwise be out of range. */
function startsOf(
  topic: string,
  batches: SeedBatches,
  offsets: readonly SeedOffset[],
  warn: Warn,
): ReadonlyMap<number, number> {
  const starts = new Map<number, number>();
  for (const [partition, { firstOffset }] of batches.layoutOf(topic).entries()) {
    if (firstOffset === null) continue;
    const earlier = offsets.filter(
      (one) => one.topic === topic && one.partition === partition && one.offset < firstOffset,
    );
    for (const seed of earlier.filter(({ offset }) => offset > 0))
      warn(
        `${seed.where}: offset ${seed.offset} is before the first record of ${partitionName(seed)}, so the group starts at offset ${firstOffset}`,
      );
    const start = earlier.reduce((least, { offset }) => Math.min(least, offset), firstOffset);
    if (start > 0) starts.set(partition, start);
  }
  return starts;
}

async function setMissing(
  cluster: Cluster,
  offsets: readonly SeedOffset[],
  writers: Writers,
  warn: Warn,
): Promise<number> {
  let count = 0;
  for (const group of new Set(offsets.map((seed) => seed.group))) {
    const known = await committedOffsets(cluster, group);
    const missing = offsets.filter(
      ({ group: other, partition, topic }) =>
        other === group && !known.some((one) => one.topic === topic && one.partition === partition),
    );
    if (missing.length === 0) continue;
    try {
      await commitOffsets(cluster, group, missing);
    } catch (error) {
      if (error instanceof ResponseError) throw new SeedError(`${missing[0]!.where}: ${error.message}`);
      throw error;
    }
    count += missing.length;
    // Only warnings depend on this, and the leader of a new partition may not be ready.
    const ends = await availableEndOffsets(cluster, missing).catch(() => new Map<string, number>());
    for (const seed of missing) {
      const [about, end] = [`${seed.where}: offset ${seed.offset}`, ends.get(partitionKey(seed))];
      if (end !== undefined && seed.offset > end)
        warn(
          `${about} is after the end of ${partitionName(seed)}, ${end}, so consumers will apply auto.offset.reset`,
        );
      else if (writers.get(seed.topic)?.isForeign(seed.partition))
        warn(
          `${about} may refer to another record: ${partitionName(seed)} already had records, which were kept`,
        );
    }
  }
  return count;
}
