/** Clients of a cluster with faults: producers that retry forever, and a group that reads their records. */

import { committedOffsets } from '../../src/client/admin/groups';
import { latestTimestamp, listOffsets } from '../../src/client/admin/offsets';
import { createTopics } from '../../src/client/admin/topics';
import { Cluster, parseBootstrap, pause } from '../../src/client/cluster';
import { GroupMember } from '../../src/client/consume/group-member';
import { Reader } from '../../src/client/consume/reader';
import { BrokerConnectionError, ResponseError } from '../../src/client/errors';
import { Producer } from '../../src/client/produce/producer';
import { type Ledger, VALUE_SIZE_BYTES } from './ledger';

/** Limit for the wait for one answer. */
const TIMEOUT_MS = 2_000;
const RETRY_MS = 20;
const TEND_INTERVAL_MS = 300;
const POLL_WAIT_MS = 100;

export interface LoadOptions {
  readonly bootstrap: string;
  readonly topic: string;
  readonly ledger: Ledger;
  isOver(): boolean;
}

export const clusterAt = (bootstrap: string): Cluster =>
  new Cluster({ bootstrap: parseBootstrap(bootstrap)!, clientId: 'chaos', timeoutMs: TIMEOUT_MS });

/** Broken connections and retriable errors, which faults cause; any other error is a finding. */
function isTrouble(error: unknown): boolean {
  return error instanceof BrokerConnectionError || (error instanceof ResponseError && error.isRetriable);
}

/** Repeats `work` while it fails with such errors. */
export async function persist<T>(work: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!isTrouble(error)) throw error;
      await pause(RETRY_MS);
    }
  }
}

/** Can be repeated with `persist`: a request that timed out may have created the topic. */
export async function createTopic(
  cluster: Cluster,
  name: string,
  partitions: number,
  replicationFactor = 3,
): Promise<void> {
  for (const { error } of await createTopics(cluster, [{ name, partitions, replicationFactor, configs: [] }]))
    if (error !== null && error.code !== 'TOPIC_ALREADY_EXISTS') throw error;
}

/** The only producer of its partition; one batch in flight, resent until it is acknowledged. */
export async function write(
  { bootstrap, isOver, ledger, topic }: LoadOptions,
  partition: number,
  { acks, batchRecords, recordsPerS }: { acks: -1 | 0; batchRecords: number; recordsPerS: number },
): Promise<void> {
  const cluster = clusterAt(bootstrap);
  const producer = new Producer(cluster, {
    topic,
    partition,
    acks,
    compression: 0,
    allowAutoTopicCreation: false,
  });
  await persist(() => producer.start());
  const intervalMs = (batchRecords / recordsPerS) * 1000;
  while (!isOver()) {
    const nextAtMs = performance.now() + intervalMs;
    const records = ledger
      .values(partition, batchRecords, VALUE_SIZE_BYTES)
      .map((value) => ({ timestamp: Date.now(), key: null, value }));
    await persist(() => producer.write(records));
    ledger.acknowledge(partition, batchRecords);
    await pause(Math.max(0, nextAtMs - performance.now()));
  }
  await cluster.close();
}

/** Reads the assigned partitions and commits; rejoins after errors. */
export async function runMember(options: LoadOptions, group: string): Promise<void> {
  const cluster = clusterAt(options.bootstrap);
  const member = new GroupMember(cluster, group, [options.topic]);
  while (!options.isOver()) {
    try {
      const assigned = await member.join();
      await read(
        cluster,
        member,
        group,
        assigned.flatMap(({ partitions }) => partitions),
        options,
      );
    } catch (error) {
      if (!isTrouble(error)) throw error;
      await pause(RETRY_MS);
    }
  }
  await persist(() => member.leave());
  await cluster.close();
}

/** Returns when the member has to rejoin or leave. */
async function read(
  cluster: Cluster,
  member: GroupMember,
  group: string,
  partitions: readonly number[],
  { isOver, ledger, topic }: LoadOptions,
): Promise<void> {
  const next = new Map<number, number>();
  const least = [...ledger.committed];
  const stored = new Map(
    (await committedOffsets(cluster, group)).map(({ partition, offset }) => [partition, offset]),
  );
  for (const partition of partitions) {
    next.set(partition, stored.get(partition) ?? 0);
    ledger.checkCommitted(partition, next.get(partition)!, least[partition]!);
  }
  const positions = partitions.map((partition) => ({
    topic,
    partition,
    offset: next.get(partition)!,
    endOffset: null,
  }));
  const reader = new Reader(cluster, positions, { isolation: 'read_uncommitted', waitMs: POLL_WAIT_MS });
  let tendAtMs = 0;
  while (!isOver()) {
    if (partitions.length === 0) await pause(POLL_WAIT_MS);
    for (const { partition, offset } of await reader.poll()) {
      if (offset !== next.get(partition))
        ledger.violate(`partition ${partition}: the group read ${offset}, ${next.get(partition)} was due`);
      next.set(partition, offset + 1);
      ledger.read[partition] = Math.max(ledger.read[partition]!, offset + 1);
    }
    if (performance.now() < tendAtMs) continue;
    tendAtMs = performance.now() + TEND_INTERVAL_MS;
    const offsets = [...next].map(([partition, offset]) => ({ topic, partition, offset }));
    if (!(await member.heartbeat()) || !(await member.commit(offsets))) return;
    for (const { partition, offset } of offsets)
      ledger.committed[partition] = Math.max(ledger.committed[partition]!, offset);
  }
}

/** The numbers in the log at present, by partition. */
export async function readBack(options: LoadOptions): Promise<number[][]> {
  const found: number[][] = options.ledger.acknowledged.map(() => []);
  await readEach(options, (partition, number) => found[partition]!.push(number));
  return found;
}

/** Passes each number in the log to `take`, in the order of its partition. */
export async function readEach(
  { bootstrap, ledger, topic }: LoadOptions,
  take: (partition: number, number: number) => void,
): Promise<void> {
  const cluster = clusterAt(bootstrap);
  const ends = await persist(async () => listOffsets(cluster, await cluster.topic(topic), latestTimestamp));
  const positions = ledger.acknowledged.map((_, partition) => ({
    topic,
    partition,
    offset: 0,
    endOffset: ends.get(partition)!,
  }));
  const reader = new Reader(cluster, positions, { isolation: 'read_uncommitted', waitMs: POLL_WAIT_MS });
  while (!reader.isAtEnd)
    for (const { partition, value } of await persist(() => reader.poll()))
      take(partition, ledger.numberOf(partition, value));
  await cluster.close();
}
