/** Ranges of offsets: what a page, a search or a download still has to read. */
import { ErrorCode, ListOffsetsRequest, ListOffsetsResponse } from '../../../../protocol';
import {
  logRanges as availableRanges,
  byTopic,
  partitionKey,
  partitionName,
  type TopicPartition,
} from '../../../client/admin/offsets';
import type { Point } from '../../../client/admin/points';
import { locate } from '../../../client/admin/points';
import { BrokerConnectionError, check } from '../../../client/errors';
import { Operation, Resource } from '../../../security/authorizer/actions';
import type { Context } from './context';
import { ConsoleError, invalid } from './errors';
import { type Input, isIndex, isName } from './input';

export interface Range extends TopicPartition {
  startOffset: number;
  endOffset: number;
}

const exchange = { request: ListOffsetsRequest, response: ListOffsetsResponse };

export const spanOf = (ranges: readonly Range[]): number =>
  ranges.reduce((sum, { endOffset, startOffset }) => sum + Math.max(0, endOffset - startOffset), 0);

/** Every Fetch is authorized as well; this reports a denial also for a topic without records. */
export function demandRead({ permissions, principal }: Context, topic: string): void {
  if (!permissions.may(Operation.read, Resource.topic, topic))
    throw new ConsoleError('forbidden', `${principal} has no Read permission on topic ${topic}`);
}

/** @throws if the topic or one of the partitions does not exist */
export async function partitionsOf(
  { cluster }: Context,
  topic: string,
  indexes: readonly number[] | null,
): Promise<TopicPartition[]> {
  const { errorCode, partitions } = (await cluster.describe([topic])).topics[0]!;
  check(errorCode, `Topic ${topic}`);
  const missing = indexes?.find((index) => index >= partitions.length);
  if (missing !== undefined)
    throw new ConsoleError('not-found', `Topic ${topic} has no partition ${missing}`);
  return (indexes ?? partitions.map(({ index }) => index)).map((partition) => ({ topic, partition }));
}

export function leaderOf({ broker }: Context, { partition, topic }: TopicPartition): number {
  const { metadata } = broker.services;
  const image = metadata.image.topicsByName.get(topic);
  return image?.partitions[partition] === undefined ? -1 : metadata.leadership(image.id, partition).leaderId;
}

/** By `partitionKey`, with one request to each leader. Omits partitions that are unavailable. */
async function offsetsAt(
  context: Context,
  partitions: readonly TopicPartition[],
  timestamp: number,
): Promise<Map<string, number>> {
  const byLeader = new Map<number, TopicPartition[]>();
  for (const one of partitions) {
    const leaderId = leaderOf(context, one);
    if (leaderId >= 0 && byLeader.get(leaderId)?.push(one) === undefined) byLeader.set(leaderId, [one]);
  }
  const offsets = new Map<string, number>();
  for (const [leaderId, led] of byLeader) {
    const topics = [...byTopic(led)].map(([name, list]) => ({
      name,
      partitions: list.map(({ partition }) => ({ partitionIndex: partition, timestamp })),
    }));
    try {
      const connection = await context.cluster.broker(leaderId);
      const response = await connection.send(exchange, {
        replicaId: -1,
        topics,
        timeoutMs: context.cluster.timeoutMs,
      });
      for (const { name: topic, partitions: results } of response.topics) {
        for (const { errorCode, offset, partitionIndex: partition } of results)
          if (errorCode === ErrorCode.NONE) offsets.set(partitionKey({ topic, partition }), offset);
      }
    } catch (error) {
      if (!(error instanceof BrokerConnectionError)) throw error;
    }
  }
  return offsets;
}

/** The whole logs. Partitions that are unavailable are added to `problems` instead. */
export async function logRanges(
  context: Context,
  partitions: readonly TopicPartition[],
  problems: string[] = [],
): Promise<Range[]> {
  const logs = await availableRanges(context.cluster, partitions, (_, all, timestamp) =>
    offsetsAt(context, all, timestamp),
  );
  const available = new Set(logs.map(partitionKey));
  for (const one of partitions)
    if (!available.has(partitionKey(one))) problems.push(`${partitionName(one)} has no available leader`);
  return logs;
}

/** The offset of a position in each log, kept within the log. */
export const offsetsOf = async (
  { cluster }: Context,
  logs: readonly Range[],
  point: Point,
): Promise<number[]> => (await locate(cluster, logs, point)).map(({ offset }) => offset);

/** A cursor is not signed: it holds only positions, and reading them is authorized again. */
export const cursorOf = (ranges: readonly Range[], totalSpan = 0, topicId = ''): string =>
  JSON.stringify([
    totalSpan,
    ranges.map(({ endOffset, partition, startOffset, topic }) => [topic, partition, startOffset, endOffset]),
    topicId,
  ]);

/** Tells a topic from an earlier one of the same name. Empty if there is none. */
export const topicIdOf = ({ broker }: Context, topic: string): string =>
  broker.services.metadata.image.topicsByName.get(topic)?.id ?? '';

interface Cursor {
  readonly ranges: Range[];
  readonly totalSpan: number;
  /** Only for `tail`. */
  readonly topicId: string;
}

export function parseCursor(input: Input, context: Context): Cursor {
  const cursor = cursorIn(input);
  // Otherwise the errors of a scan would tell whether a hidden topic or partition exists.
  for (const topic of new Set(cursor.ranges.map((range) => range.topic))) demandRead(context, topic);
  return cursor;
}

function cursorIn(input: Input): Cursor {
  const isOffset = (value: unknown): boolean => isIndex(value, Number.MAX_SAFE_INTEGER);
  try {
    const [totalSpan, rows, topicId = ''] = JSON.parse(input.text('cursor')) as [
      number,
      [string, number, number, number][],
      unknown,
    ];
    const ranges = rows.map(([topic, partition, startOffset, endOffset]) => ({
      topic,
      partition,
      startOffset,
      endOffset,
    }));
    const isValid = ranges.every(
      (one) =>
        isName(one.topic) && isIndex(one.partition) && isOffset(one.startOffset) && isOffset(one.endOffset),
    );
    if (isValid && isOffset(totalSpan)) return { ranges, totalSpan, topicId: String(topicId) };
  } catch {
    // Reported below.
  }
  throw invalid('cursor: expected a cursor from an earlier response');
}
