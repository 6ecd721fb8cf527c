/** Log positions as arguments: `start`, `end`, an offset, a record count from either end, or a time. */

import { earliestTimestamp, latestTimestamp, listOffsets } from '../../client/admin/offsets';
import { type Point, pointOf } from '../../client/admin/points';
import type { Cluster, Topic } from '../../client/cluster';
import { ArgumentError } from './output';

export const POINT_HELP =
  'start, end, an offset, +N from the start, -N from the end, or @TIME: Unix seconds or milliseconds, an ISO time, or @-15m';

/** @throws ArgumentError  with the name of `option` and the expected forms. */
export function parsePoint(option: string, text: string, nowMs: number): Point {
  const point = pointOf(text.trim(), nowMs);
  const number =
    point === null ? Number.NaN : Object.values(point).find((value) => typeof value === 'number');
  if (point !== null && Number.isSafeInteger(number)) return point;
  throw new ArgumentError(`${option} ${text}: expected ${POINT_HELP}`);
}

/** The offset of `point` in each partition. Always within the log, except for an explicit offset. */
export async function offsetsAt(
  cluster: Cluster,
  topic: Topic,
  point: Point,
  partitions: readonly number[],
): Promise<ReadonlyMap<number, number>> {
  switch (point.kind) {
    case 'offset':
      return new Map(partitions.map((index) => [index, point.offset]));
    case 'start': {
      const starts = await listOffsets(cluster, topic, earliestTimestamp, partitions);
      if (point.plus === 0) return starts;
      const ends = await listOffsets(cluster, topic, latestTimestamp, partitions);
      return map(starts, (start, index) => Math.min(start + point.plus, ends.get(index)!));
    }
    case 'end': {
      const ends = await listOffsets(cluster, topic, latestTimestamp, partitions);
      if (point.minus === 0) return ends;
      const starts = await listOffsets(cluster, topic, earliestTimestamp, partitions);
      return map(ends, (end, index) => Math.max(end - point.minus, starts.get(index)!));
    }
    case 'time': {
      const found = await listOffsets(cluster, topic, point.timestampMs, partitions);
      // No record is at or after that time, so use the end offset.
      const ends = await listOffsets(cluster, topic, latestTimestamp, partitions);
      return map(found, (offset, index) => (offset < 0 ? ends.get(index)! : offset));
    }
  }
}

function map(
  offsets: ReadonlyMap<number, number>,
  change: (offset: number, index: number) => number,
): ReadonlyMap<number, number> {
  return new Map([...offsets].map(([index, offset]) => [index, change(offset, index)]));
}
