/**
 * A lost batch may have been an abort marker. The producer's next commit marker would then commit the aborted records,
 * so a transaction that is open across a loss is saved as aborted.
 */
import {
  baseOffsetOf,
  buildEndMarker,
  isControl,
  isTransactional,
  leaderEpochOf,
  maxTimestampOf,
  producerEpochOf,
  producerIdOf,
  readEndMarker,
} from '../../../protocol/batch';

export class OpenTransactions {
  /** By producer id. */
  readonly #open = new Map<number, { readonly firstOffset: number; spansLoss: boolean }>();

  constructor(private readonly onProblem: (problem: string) => void) {}

  noteLoss(): void {
    for (const transaction of this.#open.values()) transaction.spansLoss = true;
  }

  /** Must be called for every batch of a partition, in order. Returns the batch to save in its place. */
  add(batch: Buffer): Buffer {
    if (!isTransactional(batch, 0)) return batch;
    const [producerId, baseOffset] = [producerIdOf(batch, 0), baseOffsetOf(batch, 0)];
    const transaction = this.#open.get(producerId) ?? { firstOffset: baseOffset, spansLoss: false };
    const marker = readEndMarker(batch, 0);
    if (isControl(batch, 0)) this.#open.delete(producerId);
    else this.#open.set(producerId, transaction);
    if (!marker?.isCommit || !transaction.spansLoss) return batch;
    this.onProblem(
      `the records of producer ${producerId} at offsets ${transaction.firstOffset} to ${baseOffset - 1} are saved as aborted, because an abort marker may have been lost`,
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
