/** The age of a segment, for retention and compaction. */
import type { SegmentInfo } from '../../../storage';
import type { Host } from '../../host/host';

/** One moment of broker time, as a date and as elapsed time. */
export interface Moment {
  readonly nowMs: number;
  readonly elapsedMs: number;
}

export const momentOf = ({ brokerTime }: Pick<Host, 'brokerTime'>, aheadMs = 0): Moment => ({
  nowMs: brokerTime.nowMs() + aheadMs,
  elapsedMs: brokerTime.elapsedMs() + aheadMs,
});

/** The time since its largest timestamp. As in Kafka, a segment without timestamps counts from its last write. */
export const ageMsOf = ({ maxTimestamp, writtenMs }: SegmentInfo, { elapsedMs, nowMs }: Moment): number =>
  maxTimestamp >= 0 ? nowMs - maxTimestamp : elapsedMs - writtenMs;
