/** Shared by the parts of `npm run bench -- log`: topics, batches, sizes of logs. */
import { readFileSync, writeFileSync } from 'node:fs';
import {
  DescribeLogDirsRequest,
  DescribeLogDirsResponse,
  ErrorCode,
  ProduceRequest,
  ProduceResponse,
} from '../../../protocol';
import { createTopics } from '../../../src/client/admin/topics';
import type { Cluster } from '../../../src/client/cluster';
import type { ClientConnection } from '../../../src/client/connection';
import type { CheckResult } from '../verdicts';

const produceExchange = { request: ProduceRequest, response: ProduceResponse, versionMax: 12 };
const sizesExchange = { request: DescribeLogDirsRequest, response: DescribeLogDirsResponse };
const TIMEOUT_MS = 120_000;
const retriable: ReadonlySet<number> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.NOT_ENOUGH_REPLICAS,
]);

export interface PartOptions {
  readonly seconds: number;
  readonly gigabytes: number;
  /** Whether compaction is compared with Apache Kafka's. */
  readonly withKafka: boolean;
}

/** One part of the program; returns the rows of its table. */
export type Part = (options: PartOptions) => Promise<readonly CheckResult[]>;

export const pause = (durationMs: number): Promise<void> =>
  new Promise((over) => setTimeout(over, durationMs));

/** @param configs  `key=value` each. */
export async function createTopic(
  cluster: Cluster,
  name: string,
  partitions: number,
  configs: readonly string[],
): Promise<void> {
  const pairs = configs.map((pair) => pair.split('=') as [string, string]);
  const [created] = await createTopics(cluster, [{ name, partitions, replicationFactor: 1, configs: pairs }]);
  if (created!.error !== null) throw created!.error;
  await cluster.topic(name);
}

export interface Portion {
  readonly partition: number;
  readonly batch: Buffer;
}

/**
 * Sends one request; returns the batches that were refused with a retriable error. Other errors are thrown.
 */
async function offer(
  connection: ClientConnection,
  topic: string,
  portions: readonly Portion[],
): Promise<readonly Portion[]> {
  const response = await connection.send(produceExchange, {
    acks: -1,
    timeoutMs: TIMEOUT_MS,
    topicData: [
      {
        name: topic,
        partitionData: portions.map(({ partition: index, batch: records }) => ({ index, records })),
      },
    ],
  });
  const refused = new Set<number>();
  for (const { index, errorCode, errorMessage } of response.responses[0]!.partitionResponses) {
    if (retriable.has(errorCode)) refused.add(index);
    else if (errorCode !== 0) throw new Error(`partition ${index}: error ${errorCode} ${errorMessage ?? ''}`);
  }
  return portions.filter(({ partition }) => refused.has(partition));
}

/** Sends a request and retries after retriable errors. */
export async function produce(
  connection: ClientConnection,
  topic: string,
  portions: readonly Portion[],
): Promise<void> {
  let left = await offer(connection, topic, portions);
  for (const untilMs = performance.now() + TIMEOUT_MS; left.length > 0; ) {
    if (performance.now() > untilMs) throw new Error(`partition ${left[0]!.partition} takes nothing`);
    await pause(5);
    left = await offer(connection, topic, left);
  }
}

/** Bytes of all partitions of a topic, as reported by the broker. */
export async function sizeOf(cluster: Cluster, topic: string): Promise<number> {
  const { partitions } = await cluster.topic(topic);
  const connection = await cluster.any();
  const { results } = await connection.send(sizesExchange, {
    topics: [{ topic, partitions: partitions.map(({ index }) => index) }],
  });
  const sizes = results.flatMap(({ topics }) => topics.flatMap((each) => each.partitions));
  return sizes.reduce((sum, { partitionSize }) => sum + partitionSize, 0);
}

/** Largest resident memory of a process since `forgetPeak`. */
export function peakBytes(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  return Number(/^VmHWM:\s+(\d+) kB/m.exec(status)![1]) * 1024;
}

export const forgetPeak = (pid: number): void => writeFileSync(`/proc/${pid}/clear_refs`, '5');
