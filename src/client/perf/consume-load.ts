/** Consumes records as fast as possible and counts them. */

import { type Cluster, pause } from '../cluster';
import type { TopicFilter } from '../consume/managed-consumer';
import { PollingConsumer } from '../consume/polling-consumer';
import type { ReaderOptions, ReadRecord } from '../consume/reader';
import { BrokerConnectionError } from '../errors';
import { type Throughput, throughputOf } from './meter';

export interface ConsumeLoad extends Pick<ReaderOptions, 'isolation' | 'partitionSizeBytesMax'> {
  /** A filter needs a count. */
  readonly topics: readonly string[] | TopicFilter;
  /** Reading ends with the poll that reaches this count. null: at the present end of the topics. */
  readonly count: number | null;
  /** null: reads all partitions, without a group. */
  readonly group: string | null;
  readonly commits: boolean;
  /** Where a partition without a committed offset is read from. */
  readonly from: 'earliest' | 'latest';
  /** Reading also ends after this long without a record. */
  readonly idleMs: number;
  readonly reportIntervalMs: number;
  readonly report: (window: Consumed, total: Consumed) => void;
}

export interface Consumed extends Throughput {
  /** The part of `elapsedMs` that was spent joining the group. */
  readonly rebalanceMs: number;
}

const POLL_MS = 100;

/** @throws ResponseError, BrokerConnectionError */
export async function consumeLoad(cluster: Cluster, load: ConsumeLoad): Promise<Consumed> {
  const { count, group, idleMs, topics } = load;
  const sum = { records: 0, bytes: 0, rebalanceMs: 0 };
  const mark = () => ({ ...sum, atMs: performance.now() });
  const since = ({ atMs, bytes, rebalanceMs, records }: ReturnType<typeof mark>): Consumed => ({
    ...throughputOf(sum.records - records, sum.bytes - bytes, performance.now() - atMs),
    rebalanceMs: sum.rebalanceMs - rebalanceMs,
  });
  const start = mark();
  let window = start;
  let lastRecordMs = start.atMs;
  const consumer = await PollingConsumer.open(cluster, {
    topics:
      typeof topics === 'function'
        ? topics
        : await Promise.all(topics.map((name) => cluster.topic(name, false, []))),
    group,
    isAutoCommit: load.commits,
    offsetReset: load.from,
    endsAtEnd: count === null,
    reader: { ...load, waitMs: POLL_MS },
    onPositions: (durationMs, hasJoined) => {
      if (hasJoined) sum.rebalanceMs += durationMs;
      lastRecordMs += durationMs;
    },
  });
  // The time for joining and for finding the positions does not count as idle.
  lastRecordMs = performance.now();
  const isComplete = (): boolean => (count === null ? consumer.isAtEnd : sum.records >= count);
  const close = () => consumer.close(cluster.timeoutMs + POLL_MS);
  let loss: Error | null = null;
  // Another broker may take over before the idle timeout.
  const poll = async (): Promise<readonly ReadRecord[]> => {
    try {
      const records = await consumer.poll();
      consumer.advance(records);
      loss = null;
      return records;
    } catch (error) {
      if (!cluster.isReplaceable(error)) throw error;
      loss = error as Error;
      await pause(POLL_MS);
      return [];
    }
  };
  try {
    while (!isComplete() && performance.now() - lastRecordMs <= idleMs) {
      const records = await poll();
      if (records.length === 0) continue;
      lastRecordMs = performance.now();
      sum.records += records.length;
      for (const { key, value } of records) sum.bytes += (key?.length ?? 0) + (value?.length ?? 0);
      if (lastRecordMs - window.atMs < load.reportIntervalMs) continue;
      load.report(since(window), since(start));
      window = mark();
    }
    if (loss !== null) throw loss;
    const result = since(start);
    const { outage } = consumer;
    if (!isComplete() && count === null)
      throw (
        outage ?? new BrokerConnectionError('TIMED_OUT', `No record arrived for ${idleMs} ms before the end`)
      );
    const failure = (sum.records === 0 && !isComplete() ? outage : null) ?? (await close());
    if (failure !== null) throw failure;
    return result;
  } finally {
    await close();
  }
}
