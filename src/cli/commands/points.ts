/** Log positions as arguments: `start`, `end`, an offset, a record count from either end, or a time. */

import { logRanges } from '../../client/admin/offsets';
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

/** The offset of `point` in each partition, kept within its log. */
export async function offsetsWithin(
  cluster: Cluster,
  { name: topic }: Topic,
  point: Point,
  indexes: readonly number[],
): Promise<ReadonlyMap<number, number>> {
  const logs = await logRanges(
    cluster,
    indexes.map((partition) => ({ topic, partition })),
  );
  return new Map((await locate(cluster, logs, point)).map(({ offset, partition }) => [partition, offset]));
}
