import {
  baseOffsetOf,
  baseTimestampOf,
  emptyBatch,
  hasDeleteHorizon,
  RecordCursor,
  recordsOf,
  sizeBytesOf,
  thinBatch,
} from '../../../../protocol/batch';

/**
 * Removes the deleted records of a first batch that the log's start offset lies in. Kafka knows such an offset only
 * from its checkpoint, and empties that file if a start fails before the logs are loaded.
 */
export function withoutRecordsBelow(startOffset: number, batches: Buffer): Buffer {
  if (baseOffsetOf(batches, 0) >= startOffset) return batches;
  const first = batches.subarray(0, sizeBytesOf(batches, 0));
  const isKept = Uint8Array.from(recordsOf(first, 0), ({ offset }) => Number(offset >= startOffset));
  const rest = batches.subarray(first.length);
  if (!isKept.includes(1)) return Buffer.concat([emptyBatch(first), rest]);
  const cursor = new RecordCursor();
  cursor.open(first, 0, Number.POSITIVE_INFINITY);
  const deleteHorizonMs = hasDeleteHorizon(first, 0) ? baseTimestampOf(first, 0) : -1;
  const steps = thinBatch(cursor, first, isKept, deleteHorizonMs, null);
  for (let step = steps.next(); ; step = steps.next())
    if (step.done) return Buffer.concat([step.value, rest]);
}
