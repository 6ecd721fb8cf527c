/**
 * A lost batch may have been an abort marker. The producer's next commit marker would then commit the aborted records,
 * so a transaction that is open across a loss is saved as aborted.
 */
import {
  baseOffsetOf,
  buildEndMarker,
  leaderEpochOf,
  maxTimestampOf,
  producerEpochOf,
  readEndMarker,
} from '../../../protocol/batch';
import { TransactionTracker } from '../common/transaction-tracker';

export class OpenTransactions {
  readonly #tracker = new TransactionTracker();

  constructor(private readonly onProblem: (problem: string) => void) {}

  noteLoss(): void {
    this.#tracker.noteGap();
  }

  /** Must be called for every batch of a partition, in order. Returns the batch to save in its place. */
  add(batch: Buffer): Buffer {
    const transaction = this.#tracker.add(batch);
    const marker = transaction?.spansGap ? readEndMarker(batch, 0) : null;
    if (transaction === null || !marker?.isCommit) return batch;
    const { producerId, transactionStartOffset } = transaction;
    const baseOffset = baseOffsetOf(batch, 0);
    this.onProblem(
      `the records of producer ${producerId} at offsets ${transactionStartOffset} to ${baseOffset - 1} are saved as aborted, because an abort marker may have been lost`,
    );
    return buildEndMarker({
      isCommit: false,
      producerId,
      producerEpoch: producerEpochOf(batch, 0),
      coordinatorEpoch: marker.coordinatorEpoch,
      timestampMs: maxTimestampOf(batch, 0),
      baseOffset,
      leaderEpoch: leaderEpochOf(batch, 0),
    });
  }
}
