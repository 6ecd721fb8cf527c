/** Converts machine records to record batches (magic 2) and back. */
import {
  buildBatch,
  buildEndMarker,
  isControl,
  leaderEpochOf,
  producerIdOf,
  readEndMarker,
  recordsOf,
} from '../../protocol/batch';
import type { Machine, Outcome } from './machine';

/**
 * One uncompressed batch with the records of an operation, in new memory; the partition sets base offset and
 * leader epoch.
 */
export function encodeMachineBatch(outcome: Omit<Outcome<unknown>, 'response'>, nowMs: number): Buffer {
  const { end, records, transaction } = outcome;
  if (end !== undefined) return buildEndMarker({ ...end, timestampMs: nowMs });
  return buildBatch({
    records: records.map(({ key, value }) => ({ timestamp: nowMs, key, value })),
    ...(transaction === undefined
      ? {}
      : {
          isTransactional: true,
          producerId: transaction.producerId,
          producerEpoch: transaction.producerEpoch,
        }),
  });
}

/** Replays one whole batch of the log into a machine. Of control batches, only transaction ends matter. */
export function replayBatch(machine: Machine, batch: Buffer, nextOffset: number): void {
  const producerId = producerIdOf(batch, 0);
  machine.beginBatch?.(leaderEpochOf(batch, 0));
  if (!isControl(batch, 0)) {
    for (const record of recordsOf(batch)) machine.replay(record, record.offset, producerId);
  } else if (machine.endTransaction !== undefined) {
    const marker = readEndMarker(batch, 0);
    if (marker !== null) machine.endTransaction(producerId, marker.isCommit);
  }
  machine.endBatch?.(nextOffset);
}
