/** Log positions as arguments: `start`, `end`, an offset, a record count from either end, or a time. */

import type { Cluster, Topic } from '../../client/cluster';
import { earliestTimestamp, latestTimestamp, listOffsets } from '../../client/offsets';
import { durationMs } from '../../text/duration';
import { ArgumentError } from './output';

export type Point =
  | { readonly kind: 'start'; readonly plus: number }
  | { readonly kind: 'end'; readonly minus: number }
  | { readonly kind: 'offset'; readonly offset: number }
  | { readonly kind: 'time'; readonly timestampMs: number };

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

function pointOf(word: string, nowMs: number): Point | null {
  if (/^(start|beginning|earliest|first)$/.test(word)) return { kind: 'start', plus: 0 };
  if (/^(end|latest|last)$/.test(word)) return { kind: 'end', minus: 0 };
  if (/^\+\d+$/.test(word)) return { kind: 'start', plus: Number(word) };
  if (/^-\d+$/.test(word)) return { kind: 'end', minus: -Number(word) };
  if (/^\d+$/.test(word)) return { kind: 'offset', offset: Number(word) };
  const time = /^s?@(.+)$/.exec(word)?.[1];
  const timestampMs = time === undefined ? null : parseTime(time, nowMs);
  return timestampMs === null ? null : { kind: 'time', timestampMs };
}

/** Smaller numbers are seconds: as seconds this is the year 5138, as milliseconds it is 1973. */
const MILLISECONDS_MIN = 1e11;

function parseTime(text: string, nowMs: number): number | null {
  if (/^\d+(?:\.\d+)?$/.test(text)) {
    const time = Number(text);
    return Math.floor(time < MILLISECONDS_MIN ? time * 1_000 : time);
  }
  if (text.startsWith('-')) {
    // A number alone could be seconds or milliseconds.
    const agoMs = /[a-z]/i.test(text) ? durationMs(text.slice(1)) : null;
    return agoMs === null ? null : Math.round(nowMs - agoMs);
  }
  const parsed = Date.parse(text);
  return Number.isNaN(parsed) ? null : parsed;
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
