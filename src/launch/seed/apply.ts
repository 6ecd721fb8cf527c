/**
 * Applies seed data to a cluster. Existing state is kept: a topic keeps its settings and records, a group its
 * offsets. The same seeds can therefore be applied on every start, and by several brokers at once.
 */
import { DescribeProducersRequest, DescribeProducersResponse, ErrorCode } from '../../../protocol';
import { CompressionCode } from '../../../protocol/batch';
import { type Cluster, pause, type Topic } from '../../client/cluster';
import { check, ResponseError } from '../../client/errors';
import { commitOffsets, committedOffsets } from '../../client/groups';
import { latestTimestamp, listOffsets } from '../../client/offsets';
import { partitionOf } from '../../client/partitioner';
import { Producer, RecordTooLargeError } from '../../client/producer';
import { createTopics, deleteTopics } from '../../client/topics';
import {
  SeedError,
  type SeedOffset,
  type SeedRecord,
  type SeedRecords,
  type Seeds,
  type SeedTopic,
} from './seeds';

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
  { offsets, records, topics }: Seeds,
  hasClients: boolean,
): Promise<SeedCounts> {
  const wanted = new Map<string, SeedTopic>(topics);
  // Records may name an undeclared topic. It gets the partitions that they name, and otherwise the broker's
  // defaults.
  for (const [name, { records: list }] of records) {
    if (wanted.has(name)) continue;
    const partitions = list.reduce((most, { partition }) => Math.max(most, (partition ?? -2) + 1), -1);
    wanted.set(name, { name, partitions, replicationFactor: -1, configs: [], where: list[0]!.where });
  }
  const created: string[] = [];
  try {
    await createMissing(cluster, [...wanted.values()], created);
    let written = 0;
    for (const [topic, list] of records) written += await writeMissing(cluster, topic, list);
    return { topics: created.length, records: written, offsets: await setMissing(cluster, offsets) };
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
  const possible = missing.map((topic) => ({
    ...topic,
    replicationFactor: Math.min(topic.replicationFactor, brokers.length),
  }));
  const results = possible.length === 0 ? [] : await createTopics(cluster, possible);
  created.push(...results.filter(({ error }) => error === null).map(({ name }) => name));
  for (const { error, name } of results) {
    // Another broker may have the same seeds.
    if (error === null || error.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) continue;
    throw new SeedError(`${wanted.find((topic) => topic.name === name)!.where}: ${error.message}`);
  }
}

/** Broker-assigned ids start at 0 and never reach this range. */
const PRODUCER_IDS_FROM = 2 ** 52;
const BATCH_SIZE_BYTES_MAX = 256 * 1024;
const BATCH_RECORDS_MAX = 10_000;
const ATTEMPTS = 20;
const ATTEMPT_PAUSE_MS = 100;

/** Another broker has written the same records meanwhile. */
const aheadCodes: ReadonlySet<number> = new Set<number>([
  ErrorCode.DUPLICATE_SEQUENCE_NUMBER,
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
]);

async function writeMissing(cluster: Cluster, name: string, seeds: SeedRecords): Promise<number> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await writeOnce(cluster, name, seeds);
    } catch (error) {
      if (error instanceof RecordTooLargeError)
        throw new SeedError(`${(error.record as SeedRecord).where}: ${error.message}`);
      if (!(error instanceof ResponseError)) throw error;
      if (!aheadCodes.has(error.errorCode) || attempt === ATTEMPTS)
        throw new SeedError(`${seeds.records[0]!.where}: ${error.message}`);
      await pause(ATTEMPT_PAUSE_MS);
    }
  }
}

/**
 * Writes to a topic that never had records, or resumes where an earlier start stopped: the records of one
 * file always use the same producer id, so each partition's sequence shows how many it has.
 */
async function writeOnce(
  cluster: Cluster,
  name: string,
  { checksum, records }: SeedRecords,
): Promise<number> {
  const producerId = PRODUCER_IDS_FROM + checksum;
  const { ends, sequences, topic } = await cluster.retrying(async () => {
    const found = await cluster.topic(name, true);
    return {
      topic: found,
      ends: await listOffsets(cluster, found, latestTimestamp),
      sequences: await sequencesOf(cluster, found, producerId),
    };
  });
  const own = (index: number): number => sequences.get(index) ?? 0;
  const count = topic.partitions.length;
  const there = topic.partitions.reduce((sum, { index }) => sum + own(index), 0);
  const isOfOthers = topic.partitions.some(({ index }) => ends.get(index) !== own(index));
  if (isOfOthers || there >= records.length) return 0;
  const left = placed(records, name, count).map((list, index) => list.slice(own(index)));
  const producer = new Producer(cluster, {
    topic: name,
    acks: -1,
    compression: CompressionCode.none,
    partition: null,
    allowAutoTopicCreation: false,
    identity: { producerId, sequences },
  });
  await producer.start();
  while (left.some((list) => list.length > 0)) await producer.write(left.flatMap(takeBatch));
  return records.length - there;
}

/** Assigns records to partitions: by explicit partition, by key, or round robin. */
function placed(records: readonly SeedRecord[], topic: string, count: number): readonly SeedRecord[][] {
  const lists: SeedRecord[][] = Array.from({ length: count }, () => []);
  let turn = 0;
  for (const record of records) {
    const partition =
      record.partition ?? (record.key === null ? turn++ % count : partitionOf(record.key, count));
    if (partition >= count) {
      const message = `partition: ${topic} has no partition ${partition}, only 0 to ${count - 1}`;
      throw new SeedError(`${record.where}: ${message}`);
    }
    lists[partition]!.push({ ...record, partition });
  }
  return lists;
}

/**
 * Takes the next batch from a list. Its boundary depends only on the records, so that the same batch from
 * another broker is recognized as a duplicate.
 */
function takeBatch(list: SeedRecord[]): SeedRecord[] {
  let sizeBytes = 0;
  const end = list.findIndex(({ key, value }, at) => {
    sizeBytes += (key?.length ?? 0) + (value?.length ?? 0);
    return at > 0 && (at === BATCH_RECORDS_MAX || sizeBytes > BATCH_SIZE_BYTES_MAX);
  });
  return list.splice(0, end < 0 ? list.length : end);
}

/** The next sequence of a producer in each partition that knows it. */
async function sequencesOf(
  cluster: Cluster,
  topic: Topic,
  producerId: number,
): Promise<ReadonlyMap<number, number>> {
  const sequences = new Map<number, number>();
  for (const { index, leaderId } of topic.partitions) {
    const connection = await cluster.broker(leaderId);
    const response = await connection.send(
      { request: DescribeProducersRequest, response: DescribeProducersResponse },
      { topics: [{ name: topic.name, partitionIndexes: [index] }] },
    );
    const { activeProducers, errorCode, errorMessage } = response.topics[0]!.partitions[0]!;
    check(errorCode, `Topic ${topic.name}, partition ${index}`, errorMessage);
    const own = activeProducers.find((producer) => producer.producerId === producerId);
    if (own !== undefined) sequences.set(index, own.lastSequence + 1);
  }
  return sequences;
}

async function setMissing(cluster: Cluster, offsets: readonly SeedOffset[]): Promise<number> {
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
  }
  return count;
}
