/** Acknowledges and releases acquired records. */
import { ErrorCode } from '../../../protocol';
import type { InFlightBatch, Range, RecordState } from './in-flight';
import { type SharePartition, stateOf, type Transition } from './share-partition';
import { type AcknowledgedBatch, AcknowledgeType, ShareError, type ShareLimits } from './types';

const nextStates: Readonly<Record<number, RecordState>> = {
  [AcknowledgeType.gap]: 'archived',
  [AcknowledgeType.accept]: 'acknowledged',
  [AcknowledgeType.release]: 'available',
  [AcknowledgeType.reject]: 'archiving',
};

const invalidState = (message: string): ShareError => new ShareError(ErrorCode.INVALID_RECORD_STATE, message);

/** Applies all batches of a request or none: on an error, nothing has changed. */
export function acknowledge(
  partition: SharePartition,
  memberId: string,
  batches: readonly AcknowledgedBatch[],
  limits: ShareLimits,
  nowMs: number,
): Transition | ShareError {
  const ranges: Range[] = [];
  for (const batch of batches) {
    if (batch.lastOffset < partition.startOffset) continue;
    const refusal =
      whereWrong(partition, batch) ?? acknowledgeOne(partition, memberId, batch, limits, nowMs, ranges);
    if (refusal === null) continue;
    partition.settle({ ranges, batches: [] }, false, limits, nowMs);
    return refusal;
  }
  return { ranges, batches: ranges.map(stateOf) };
}

function whereWrong(partition: SharePartition, batch: AcknowledgedBatch): ShareError | null {
  const { firstOffset, lastOffset } = batch;
  const { batches, startOffset } = partition;
  const known = partition.between(firstOffset, lastOffset);
  const isAcrossStart = firstOffset < startOffset && lastOffset >= startOffset;
  const [first] = batches;
  if (first === undefined || (firstOffset < first.firstOffset && !isAcrossStart)) {
    return invalidState('Batch record not found. The request batch offsets are not found in the cache.');
  }
  const past = (which: string): ShareError =>
    new ShareError(
      ErrorCode.INVALID_REQUEST,
      `Batch record not found. The ${which} offset in request is past acquired records.`,
    );
  if (known.length === 0) return past('first');
  return lastOffset > known[known.length - 1]!.lastOffset ? past('last') : null;
}

function acknowledgeOne(
  partition: SharePartition,
  memberId: string,
  acknowledged: AcknowledgedBatch,
  limits: ShareLimits,
  nowMs: number,
  ranges: Range[],
): ShareError | null {
  const { acknowledgeTypes: types, firstOffset, lastOffset } = acknowledged;
  for (const batch of partition.between(firstOffset, lastOffset)) {
    if (batch.lastOffset < partition.startOffset) continue;
    const refusal = batch.whole === null ? null : notHeld(batch.whole, memberId, 'batch');
    if (refusal !== null) return refusal;
    const isWhole = batch.firstOffset >= firstOffset && batch.lastOffset <= lastOffset;
    if (!isWhole || types.length > 1 || batch.firstOffset < partition.startOffset) batch.part();
    for (const range of batch.flights(Math.max(firstOffset, partition.startOffset), lastOffset)) {
      const { flight } = range;
      const wrong = notHeld(flight, memberId, batch.whole === null ? 'offset' : 'batch');
      if (wrong !== null) return wrong;
      const type = types.length > 1 ? types[range.firstOffset - firstOffset]! : types[0]!;
      if (type !== AcknowledgeType.renew) {
        flight.change(nextStates[type]!, limits);
        ranges.push(range);
      } else if (limits.canRenew) {
        flight.renew(nowMs + limits.lockMs);
        partition.locked(nowMs + limits.lockMs);
      } else return invalidState('Renewing acquisition locks is not enabled for the group.');
    }
  }
  return null;
}

function notHeld(inFlight: Range['flight'], memberId: string, what: 'batch' | 'offset'): ShareError | null {
  if (inFlight.state !== 'acquired') {
    return invalidState(
      what === 'batch'
        ? 'The batch cannot be acknowledged. The batch is not in the acquired state.'
        : 'The offset cannot be acknowledged. The offset is not acquired.',
    );
  }
  if (inFlight.memberId === memberId) return null;
  return invalidState(
    what === 'batch' ? 'Member is not the owner of batch record' : 'Member is not the owner of offset',
  );
}

/** Releases the records of a member that has left. */
export function release(partition: SharePartition, memberId: string, limits: ShareLimits): Transition {
  const ranges: Range[] = [];
  const isHeld = ({ flight }: Range): boolean =>
    flight.memberId === memberId && flight.state === 'acquired' && !flight.isChanging;
  const giveUp = (batch: InFlightBatch): void => {
    for (const range of batch.flights()) {
      if (!isHeld(range)) continue;
      const isGone = range.firstOffset < partition.startOffset;
      range.flight.change(isGone ? 'archived' : 'available', limits);
      ranges.push(range);
    }
  };
  for (const batch of partition.batches) {
    partition.partAtStart(batch);
    giveUp(batch);
  }
  return { ranges, batches: ranges.map(stateOf) };
}
