/** Loads by ordinary clients: each takes a broker's address and a size, and returns figures. */
import { CompressionTypes, Kafka, logLevel } from 'kafkajs';
import { OffsetCommitRequest, OffsetCommitResponse } from '../../protocol';
import { commitOffsets, deleteGroup } from '../../src/client/admin/groups';
import { createTopics, deleteTopics, type Result } from '../../src/client/admin/topics';
import type { Cluster } from '../../src/client/cluster';
import { clusterAt, withTopic } from './group-load';

const SEND_RECORDS = 1_000;
const SENDS_AT_ONCE = 4;
const RECORD_SIZE_BYTES = 100;
const PARTITIONS = 4;

function checkAll(results: readonly Result[], count: number): void {
  const failed = results.find(({ error }) => error !== null);
  if (failed !== undefined) throw failed.error;
  if (results.length !== count) throw new Error(`${results.length} answers for ${count} topics`);
}

interface Timed {
  readonly ms: number;
  /** Share of the time in which this client's event loop was idle, and so waited for the broker. */
  readonly waitPercent: number;
}

async function timed(work: () => Promise<unknown>): Promise<Timed> {
  const [atMs, before] = [performance.now(), performance.eventLoopUtilization()];
  await work();
  const { idle } = performance.eventLoopUtilization(before);
  const ms = performance.now() - atMs;
  return { ms, waitPercent: (100 * idle) / ms };
}

const topicNamed = (name: string) => ({ name, partitions: 1, replicationFactor: 1, configs: [] });

const msOf = async (work: () => Promise<unknown>): Promise<number> => (await timed(work)).ms;

/**
 * Milliseconds for topics of one partition: one request for `count` of them, and a
 * request for each of `singles`.
 */
export async function topicsLoad(
  address: string,
  count: number,
  singles: number,
): Promise<Record<string, number>> {
  const cluster = clusterAt(address);
  const stamp = `${process.pid}-${Math.floor(performance.now())}`;
  const names = (kind: string, length: number) =>
    Array.from({ length }, (_, at) => `bench-${kind}-${stamp}-${at}`);
  try {
    const [together, single] = [names('together', count), names('single', singles)];
    return {
      create_together_ms: await msOf(async () =>
        checkAll(await createTopics(cluster, together.map(topicNamed)), count),
      ),
      delete_together_ms: await msOf(async () => checkAll(await deleteTopics(cluster, together), count)),
      create_single_ms: await msOf(async () => {
        for (const name of single) checkAll(await createTopics(cluster, [topicNamed(name)]), 1);
      }),
      delete_single_ms: await msOf(async () => {
        for (const name of single) checkAll(await deleteTopics(cluster, [name]), 1);
      }),
    };
  } finally {
    await cluster.close();
  }
}

/**
 * Records of 100 bytes through kafkajs: its producer with acks=all, then its
 * consumer in a group, joining included.
 */
export async function kafkajsLoad(address: string, records: number): Promise<Record<string, number>> {
  process.env.KAFKAJS_NO_PARTITIONER_WARNING = '1';
  const kafka = new Kafka({ clientId: 'bench', brokers: [address], logLevel: logLevel.ERROR });
  return withTopic(address, PARTITIONS, async (topic, cluster) => {
    const producer = kafka.producer();
    await producer.connect();
    const value = Buffer.alloc(RECORD_SIZE_BYTES, 'x');
    const messages = Array.from({ length: SEND_RECORDS }, () => ({ value }));
    const sendsPerLane = Math.ceil(records / SEND_RECORDS / SENDS_AT_ONCE);
    const total = sendsPerLane * SENDS_AT_ONCE * SEND_RECORDS;
    const sendInTurn = async (): Promise<void> => {
      for (let sent = 0; sent < sendsPerLane; sent++)
        await producer.send({ topic, messages, acks: -1, compression: CompressionTypes.None });
    };
    const produced = await timed(() => Promise.all(Array.from({ length: SENDS_AT_ONCE }, sendInTurn)));
    await producer.disconnect();

    const groupId = `${topic}-kafkajs`;
    const consumer = kafka.consumer({ groupId });
    await consumer.connect();
    await consumer.subscribe({ topic, fromBeginning: true });
    const consumed = await timed(() => readInOrder(consumer, total));
    await consumer.disconnect();
    await deleteGroup(cluster, groupId);
    return {
      produce_records_s: (total / produced.ms) * 1000,
      produce_wait_percent: produced.waitPercent,
      consume_records_s: (total / consumed.ms) * 1000,
      consume_wait_percent: consumed.waitPercent,
    };
  });
}

async function readInOrder(consumer: ReturnType<Kafka['consumer']>, total: number): Promise<void> {
  const next = new Array<number>(PARTITIONS).fill(0);
  let seen = 0;
  await new Promise<void>((resolve, reject) => {
    consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error));
    consumer
      .run({
        eachBatch: async ({ batch: { partition, messages } }) => {
          for (const { offset } of messages) {
            if (Number(offset) !== next[partition]) {
              reject(new Error(`partition ${partition}: offset ${offset} where ${next[partition]} was due`));
            }
            next[partition]!++;
          }
          seen += messages.length;
          if (seen >= total) resolve();
        },
      })
      .catch(reject);
  });
}

/**
 * OffsetCommits per second. Each commits one partition and is awaited before the next;
 * every connection has its own group.
 */
export async function commitsLoad(
  address: string,
  connections: number,
  durationMs: number,
): Promise<Record<string, number>> {
  return withTopic(address, 1, async (topic) => {
    const clusters = Array.from({ length: connections }, () => clusterAt(address));
    const groups = clusters.map((_, at) => `${topic}-commits-${at}`);
    // The first one waits for the coordinator.
    const first = [{ topic, partition: 0, offset: 0 }];
    await Promise.all(clusters.map((cluster, at) => commitOffsets(cluster, groups[at]!, first)));
    const startedAtMs = performance.now();
    const endsAtMs = startedAtMs + durationMs;
    const counts = await Promise.all(
      clusters.map((cluster, at) => commitUntil(cluster, groups[at]!, topic, endsAtMs)),
    );
    const seconds = (performance.now() - startedAtMs) / 1000;
    await Promise.all(
      clusters.map(async (cluster, at) => {
        await deleteGroup(cluster, groups[at]!);
        await cluster.close();
      }),
    );
    return { commits_s: counts.reduce((sum, count) => sum + count, 0) / seconds };
  });
}

async function commitUntil(
  cluster: Cluster,
  groupId: string,
  topic: string,
  endsAtMs: number,
): Promise<number> {
  const connection = await cluster.coordinator(groupId);
  let count = 0;
  for (; performance.now() < endsAtMs; count++) {
    const response = await connection.send(
      // From version 10 on topics are named by id.
      { request: OffsetCommitRequest, response: OffsetCommitResponse, versionMax: 9 },
      {
        groupId,
        generationIdOrMemberEpoch: -1,
        memberId: '',
        topics: [
          {
            name: topic,
            partitions: [{ partitionIndex: 0, committedOffset: count, committedMetadata: '' }],
          },
        ],
      },
    );
    const errorCode = response.topics[0]!.partitions[0]!.errorCode;
    if (errorCode !== 0) throw new Error(`OffsetCommit of ${groupId}: error ${errorCode}`);
  }
  return count;
}
