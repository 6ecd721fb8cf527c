/** `auto.offset.reset`: where the console consumer starts without a committed offset. */

import { partitionName } from '../../../client/admin/offsets';
import type { Point } from '../../../client/admin/points';
import type { NoOffsetError } from '../../../client/consume/consumer-errors';
import { JavaError } from '../java/errors';
import { durationOf } from '../java/time';
import { CONFIG_EXCEPTION } from '../shell/connect';

export const START: Point = { kind: 'start', plus: 0 };
export const END: Point = { kind: 'end', minus: 0 };

/** @throws JavaError */
export function resetPoint(strategy: string, nowMs: number): Point | 'none' {
  if (strategy === 'earliest') return START;
  if (strategy === 'latest') return END;
  if (strategy === 'none') return strategy;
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

/** The error of Kafka's consumer with the strategy `none`. */
export const noOffsetText = ({ partitions }: NoOffsetError): string =>
  `org.apache.kafka.clients.consumer.NoOffsetForPartitionException: Undefined offset with no reset policy for partitions: [${partitions.map(partitionName).join(', ')}]`;
