/** Consumes records as fast as possible and counts them. */

import { committedOffsets } from '../admin/groups';
import { endOffsets, firstReadOffsets, partitionKey } from '../admin/offsets';
import { type Cluster, pause } from '../cluster';
import { type Assigned, GroupMember, HEARTBEAT_INTERVAL_MS } from '../consume/group-member';
import { type Position, Reader, type ReaderOptions } from '../consume/reader';
import { BrokerConnectionError } from '../errors';
import { type Throughput, throughputOf } from './meter';

export interface ConsumeLoad extends Pick<ReaderOptions, 'isolation' | 'partitionSizeBytesMax'> {
  readonly topics: readonly string[];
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
  const member = group === null ? null : new GroupMember(cluster, group, topics);
  const sum = { records: 0, bytes: 0, rebalanceMs: 0 };
  const mark = () => ({ ...sum, atMs: performance.now() });
  const since = ({ atMs, bytes, rebalanceMs, records }: ReturnType<typeof mark>): Consumed => ({
    ...throughputOf(sum.records - records, sum.bytes - bytes, performance.now() - atMs),
    rebalanceMs: sum.rebalanceMs - rebalanceMs,
  });
  const start = mark();
  let window = start;
  let lastRecordMs = start.atMs;
  const isDone = (reader: Reader): boolean =>
    (count === null ? reader.isAtEnd : sum.records >= count) || performance.now() - lastRecordMs > idleMs;
  try {
    for (;;) {
      const joinStartMs = performance.now();
      const assigned = (await member?.join()) ?? (await allPartitions(cluster, topics));
      const joinMs = member === null ? 0 : performance.now() - joinStartMs;
      sum.rebalanceMs += joinMs;
      const reader = new Reader(cluster, await positionsOf(cluster, load, assigned), {
        ...load,
        waitMs: POLL_MS,
      });
      // The time for joining and for finding the positions does not count as idle.
      lastRecordMs += performance.now() - joinStartMs;
      for (let heartbeatAtMs = performance.now() + HEARTBEAT_INTERVAL_MS; !isDone(reader); ) {
        if (reader.positions.length === 0) await pause(POLL_MS);
        const records = await reader.poll();
        const nowMs = performance.now();
        sum.records += records.length;
        for (const { key, value } of records) sum.bytes += (key?.length ?? 0) + (value?.length ?? 0);
        if (records.length > 0) lastRecordMs = nowMs;
        if (records.length > 0 && nowMs - window.atMs >= load.reportIntervalMs) {
          load.report(since(window), since(start));
          window = mark();
        }
        if (member === null || nowMs < heartbeatAtMs) continue;
        heartbeatAtMs = nowMs + HEARTBEAT_INTERVAL_MS;
        if (!(await member.heartbeat())) break;
      }
      const result = isDone(reader) ? since(start) : null;
      if (load.commits) await member?.commit(reader.positions);
      if (count === null && result !== null && !reader.isAtEnd)
        throw (
          reader.outage ??
          new BrokerConnectionError('TIMED_OUT', `No record arrived for ${idleMs} ms before the end`)
        );
      if (result !== null) return result;
    }
  } finally {
    await member?.leave();
  }
}

async function allPartitions(cluster: Cluster, topics: readonly string[]): Promise<readonly Assigned[]> {
  const described = await Promise.all(topics.map((name) => cluster.topic(name, false, [])));
  return described.map(({ name, partitions }) => ({
    topic: name,
    partitions: partitions.map(({ index }) => index),
  }));
}

async function positionsOf(
  cluster: Cluster,
  { count, from, group }: ConsumeLoad,
  assigned: readonly Assigned[],
): Promise<readonly Position[]> {
  const all = assigned.flatMap(({ partitions, topic }) =>
    partitions.map((partition) => ({ topic, partition })),
  );
  const committed = group === null ? [] : await committedOffsets(cluster, group);
  const needsEnds = count === null || from === 'latest';
  const ends = needsEnds ? await endOffsets(cluster, all) : new Map<string, number>();
  const offsets = new Map([
    ...(from === 'latest' ? ends : await firstReadOffsets(cluster, all)),
    ...committed.map((one) => [partitionKey(one), one.offset] as const),
  ]);
  return all.map((one) => ({
    ...one,
    offset: offsets.get(partitionKey(one))!,
    endOffset: count === null ? ends.get(partitionKey(one))! : null,
  }));
}
