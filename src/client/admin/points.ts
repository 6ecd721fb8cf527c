/** Positions in a log: `start`, `end`, an offset, a record count from either end, or a time. */
import { ErrorCode } from '../../../protocol';
import { parseTime } from '../../text/time';
import type { Cluster } from '../cluster';
import { ResponseError } from '../errors';
import { type LogRange, type Offsets, offsetsForTimestamp, partitionKey } from './offsets';

export type Point =
  | { readonly kind: 'start'; readonly plus: number }
  | { readonly kind: 'end'; readonly minus: number }
  | { readonly kind: 'offset'; readonly offset: number }
  | { readonly kind: 'time'; readonly timestampMs: number };

export const POINT_HELP =
  'start, end, an offset, +N from the start, -N from the end, or @TIME: Unix seconds or milliseconds, an ISO time, or @-15m';

/** The position, or why the text is none. */
export function pointOf(text: string, nowMs: number): Point | { readonly problem: string } {
  const word = text.trim();
  if (/^(start|beginning|earliest|first)$/.test(word)) return { kind: 'start', plus: 0 };
  if (/^(end|latest|last)$/.test(word)) return { kind: 'end', minus: 0 };
  const [, sign, digits] = /^([+-]?)(\d+)$/.exec(word) ?? [];
  const number = Number(digits);
  if (Number.isSafeInteger(number)) {
    if (sign === '') return { kind: 'offset', offset: number };
    return sign === '+' ? { kind: 'start', plus: number } : { kind: 'end', minus: number };
  }
  const time = /^s?@(.+)$/.exec(word)?.[1];
  if (time === undefined) return { problem: `expected ${POINT_HELP}` };
  const timestampMs = parseTime(time, nowMs);
  return typeof timestampMs === 'number'
    ? { kind: 'time', timestampMs }
    : { problem: `expected a time, but ${timestampMs.problem}` };
}

/** One position for all partitions, or an offset for each. */
export type Target = Point | { readonly kind: 'offsets'; readonly offsets: Offsets };

export interface Located extends LogRange {
  /** Always within the log. */
  readonly offset: number;
  /** The offset that the target names, if it is outside the log. */
  readonly outsideOffset: number | null;
  /** The target is a time, and no record is that recent. */
  readonly isAfterLastRecord: boolean;
}

/** As Unix seconds, this is in 2001. */
const TIME_LIKE_OFFSET_MIN = 1e9;

/**
 * Finds a target in each log. The ends of the logs are known before a time is looked up, so a record that arrives in
 * between is neither skipped nor deleted.
 *
 * @throws ResponseError, BrokerConnectionError
 */
export async function locate(
  cluster: Cluster,
  logs: readonly LogRange[],
  target: Target,
): Promise<Located[]> {
  if (
    target.kind === 'offset' &&
    target.offset >= TIME_LIKE_OFFSET_MIN &&
    logs.every(({ endOffset }) => target.offset > endOffset)
  )
    throw new ResponseError(
      ErrorCode.OFFSET_OUT_OF_RANGE,
      `Offset ${target.offset}`,
      `there is no such offset; for a time, write @${target.offset}`,
    );
  // In ListOffsets, negative timestamps have other meanings, such as the end of the log.
  const byTime =
    target.kind === 'time' && target.timestampMs >= 0
      ? await offsetsForTimestamp(cluster, logs, target.timestampMs)
      : null;
  const wantedIn = (log: LogRange): number => {
    switch (target.kind) {
      case 'start':
        return log.startOffset + target.plus;
      case 'end':
        return log.endOffset - target.minus;
      case 'offset':
        return target.offset;
      case 'offsets':
        return target.offsets.get(partitionKey(log))!;
      case 'time':
        return byTime === null ? log.startOffset : byTime.get(partitionKey(log))!;
    }
  };
  const namesOffsets = target.kind === 'offset' || target.kind === 'offsets';
  return logs.map((log) => {
    const wanted = wantedIn(log);
    const isAfterLastRecord = target.kind === 'time' && wanted < 0;
    const offset = isAfterLastRecord
      ? log.endOffset
      : Math.max(log.startOffset, Math.min(wanted, log.endOffset));
    return {
      ...log,
      offset,
      outsideOffset: namesOffsets && offset !== wanted ? wanted : null,
      isAfterLastRecord,
    };
  });
}
