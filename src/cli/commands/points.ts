/** Log positions as arguments: `start`, `end`, an offset, a record count from either end, or a time. */

import { logRanges, offsetsForTimestamp } from '../../client/admin/offsets';
import { locate, type Point, pointOf } from '../../client/admin/points';
import type { Cluster, Topic } from '../../client/cluster';
import { ArgumentError, tell } from './output';

/** @throws ArgumentError  with the name of `option` and the cause. */
export function parsePoint(option: string, text: string, nowMs: number): Point {
  const point = pointOf(text, nowMs);
  if ('problem' in point) throw new ArgumentError(`${option} ${text}: ${point.problem}`);
  return point;
}

/** Parses `--to` of a command that changes something, and tells how a time was read. @throws ArgumentError */
export function parseTarget(text: string): Point {
  const nowMs = Date.now();
  const point = parsePoint('--to', text, nowMs);
  if (point.kind !== 'time') return point;
  const remark = point.timestampMs > nowMs ? ', which is in the future' : '';
  tell(`--to ${text} is ${new Date(point.timestampMs).toISOString()}${remark}\n`);
  return point;
}

/** The offset of `point` in each partition, kept within its log. Leaves out the partitions that `lookUp` omits. */
export async function offsetsWithin(
  cluster: Cluster,
  { name: topic }: Topic,
  point: Point,
  indexes: readonly number[],
  lookUp = offsetsForTimestamp,
): Promise<ReadonlyMap<number, number>> {
  const logs = await logRanges(
    cluster,
    indexes.map((partition) => ({ topic, partition })),
    lookUp,
  );
  return new Map((await locate(cluster, logs, point)).map(({ offset, partition }) => [partition, offset]));
}

/** Where a consumer starts. An explicit offset stays as it is, so that the fetch reports one that is after the end. */
export const offsetsAt: typeof offsetsWithin = async (cluster, topic, point, indexes, lookUp) =>
  point.kind === 'offset'
    ? new Map(indexes.map((index) => [index, point.offset]))
    : offsetsWithin(cluster, topic, point, indexes, lookUp);
