/** Commands from a leader to all replicas of its partition: log entries that no client wrote. */

import { ErrorCode } from '../../../protocol';
import { EntryKind } from '../../../storage';
import { assert } from '../../base/assert';
import type { TopicConfig } from '../../config/topic-config';
import { type DeletionRule, encodeLogStart } from '../log/log-start';
import { encodeProducerExpiry } from '../producers/producer-snapshot';
import type { ProducerState } from '../producers/producer-state';
import type { DeleteRecordsOutcome, Partition } from '../types';
import type { Appends, AwaitedCommand } from './append';

/** The part of the partition that commands use. */
export interface CommandSide extends Partition {
  readonly config: TopicConfig;
  readonly producers: ProducerState;
  readonly isQuarantined: boolean;
  readonly appends: Pick<Appends, 'proposeCommand'>;
}

/**
 * Moves the start of the log on every replica, when the entry is committed. `startOffset` must not be above
 * the high watermark. Returns NONE, or why the entry cannot be proposed.
 *
 * @param rule  null: the entry deletes none of a user's records.
 */
export function proposeLogStart(
  partition: CommandSide,
  startOffset: number,
  awaited: AwaitedCommand | null = null,
  rule: DeletionRule | null = null,
): ErrorCode {
  assert(startOffset <= partition.highWatermark);
  return partition.appends.proposeCommand(EntryKind.logStart, encodeLogStart(startOffset, rule), awaited);
}

/** Minimum timeout: Kafka moves the log start in memory and can respond at once, but here an fsync comes first. */
const OWN_COPY_WAIT_MS = 1_000;
const TO_HIGH_WATERMARK = -1;

/** See `Partition.deleteRecords`. */
export function deleteRecords(
  partition: CommandSide,
  request: { readonly offset: number; readonly timeoutMs: number },
  done: (outcome: DeleteRecordsOutcome) => void,
): void {
  const refuse = (errorCode: ErrorCode): void => done({ errorCode, lowWatermark: -1 });
  const fenced = partition.checkLeader(-1);
  if (fenced !== ErrorCode.NONE) return refuse(fenced);
  const { cleanupPolicies, mirrorName } = partition.config;
  if (mirrorName !== null || (cleanupPolicies.compact && !cleanupPolicies.delete))
    return refuse(ErrorCode.POLICY_VIOLATION);
  const { highWatermark } = partition;
  const startOffset = request.offset === TO_HIGH_WATERMARK ? highWatermark : request.offset;
  if (startOffset < 0 || startOffset > highWatermark) return refuse(ErrorCode.OFFSET_OUT_OF_RANGE);
  if (startOffset <= partition.startOffset) {
    return done({ errorCode: ErrorCode.NONE, lowWatermark: partition.startOffset });
  }
  const awaited: AwaitedCommand = {
    timeoutMs: Math.max(request.timeoutMs, OWN_COPY_WAIT_MS),
    done: (errorCode) => {
      const isKnown = errorCode === ErrorCode.NONE || errorCode === ErrorCode.REQUEST_TIMED_OUT;
      done({ errorCode, lowWatermark: isKnown ? partition.startOffset : -1 });
    },
  };
  const refusal = proposeLogStart(partition, startOffset, awaited, 'request');
  if (refusal !== ErrorCode.NONE) refuse(refusal);
}

/**
 * Expires producers whose last batch is not newer than `cutoffMs`. All replicas do so at the same log
 * position, so that they validate later batches identically. Also returns NONE if this replica does not lead,
 * or no producer is that old; `awaited` is not notified then.
 */
export function expireProducers(
  partition: CommandSide,
  cutoffMs: number,
  awaited: AwaitedCommand | null = null,
): ErrorCode {
  if (!hasExpiredProducers(partition, cutoffMs)) return ErrorCode.NONE;
  return partition.appends.proposeCommand(EntryKind.producerExpiry, encodeProducerExpiry(cutoffMs), awaited);
}

export const hasExpiredProducers = (partition: CommandSide, cutoffMs: number): boolean =>
  partition.isReady && !partition.isQuarantined && partition.producers.hasExpired(cutoffMs);
