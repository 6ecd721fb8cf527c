/** `auto.offset.reset`: where the console consumer starts without a committed offset. */

import { committedOffsets } from '../../../client/admin/groups';
import type { Point } from '../../../client/admin/points';
import type { Cluster } from '../../../client/cluster';
import { JavaError } from '../java/errors';
import { durationOf } from '../java/time';
import { CONFIG_EXCEPTION } from '../shell/connect';

export const START: Point = { kind: 'start', plus: 0 };
export const END: Point = { kind: 'end', minus: 0 };

/** With `none` the result is never used: see `missingOffsets`. @throws JavaError */
export function resetPoint(strategy: string, nowMs: number): Point {
  if (strategy === 'earliest') return START;
  if (strategy === 'latest' || strategy === 'none') return END;
  const ageMs = strategy.startsWith(BY_DURATION) ? ageOf(strategy.slice(BY_DURATION.length)) : -1;
  // Negative timestamps have special meanings in ListOffsets.
  if (ageMs >= 0) return { kind: 'time', timestampMs: Math.max(0, nowMs - ageMs) };
  throw new JavaError(
    CONFIG_EXCEPTION,
    `Invalid value \`${strategy}\` for configuration auto.offset.reset. The value must be either 'earliest', 'latest', 'none' or of the format 'by_duration:<PnDTnHnMn.nS.>'.`,
  );
}

const BY_DURATION = 'by_duration:';

function ageOf(text: string): number {
  try {
    return durationOf(text);
  } catch {
    return -1;
  }
}

/** The error of a consumer with the strategy `none`; null if the group has an offset for every partition. */
export async function missingOffsets(
  cluster: Cluster,
  group: string | null,
  topics: readonly string[],
): Promise<string | null> {
  const committed = group === null ? [] : await committedOffsets(cluster, group);
  const known = new Set(committed.map(({ partition, topic }) => `${topic}-${partition}`));
  const missing = (await cluster.describe(topics)).topics
    .flatMap(({ name, partitions }) => partitions.map((_, index) => `${name}-${index}`))
    .filter((name) => !known.has(name));
  if (missing.length === 0) return null;
  return `org.apache.kafka.clients.consumer.NoOffsetForPartitionException: Undefined offset with no reset policy for partitions: [${missing.join(', ')}]`;
}
