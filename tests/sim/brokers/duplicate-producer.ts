/** Sends the last batches of idempotent producers again. Every leader must respond with their first offsets. */
import { check } from '../violation';
import { accept } from './client';
import { LostError } from './connection';
import type { PartitionLedger } from './ledger';
import { type Batch, LOST, Producer, type Target } from './producer';

/** A producer expires by its timestamps, and no clock of a run gets this far. */
const AHEAD_MS = 48 * 3_600_000;
const SAMPLES = 3;

export class DuplicateProducer extends Producer {
  readonly #own = new Map<PartitionLedger, { readonly batch: Batch; baseOffset?: number }>();

  /** Returns how many batches of other producers it has repeated. @throws errors that `insist` retries */
  async repeat(target: Target, nodeId: number): Promise<number> {
    const { ledger } = target;
    const send = async (bytes: Buffer, baseOffset: number | undefined) => {
      const outcome = await this.send(await this.connect(nodeId), target, bytes, -1);
      if (outcome === LOST) throw new LostError('Produce');
      const what = `once: ${ledger.name} on node ${nodeId}: a duplicate of the batch at ${baseOffset}`;
      accept(outcome.errorCode, what);
      check(
        outcome.baseOffset === (baseOffset ?? outcome.baseOffset),
        () => `${what} gets offset ${outcome.baseOffset}`,
      );
      return outcome;
    };
    const mayHaveExpired = this.scene.has('producerExpiry') || this.scene.plan.fullNodeIds !== undefined;
    const earlier = mayHaveExpired ? [] : [...ledger.lastBatches.values()];
    const count = Math.min(SAMPLES, earlier.length);
    for (let sent = 0; sent < count; sent++) {
      const { baseOffset, bytes } = earlier.splice(this.random.below(earlier.length), 1)[0]!;
      await send(bytes, baseOffset);
    }
    // Early expiry goes by the time of arrival, so no timestamp protects a producer from it.
    if (count > 0 || this.scene.plan.fullNodeIds !== undefined) return count;
    if (!this.#own.has(ledger)) {
      const rows = [{ key: this.name, sizeBytes: 0, isTombstone: false }];
      this.#own.set(ledger, { batch: this.batchOf(target, await this.newIdentity(), rows, -AHEAD_MS) });
    }
    const own = this.#own.get(ledger)!;
    own.baseOffset = (await send(own.batch.bytes, own.baseOffset)).baseOffset;
    ledger.promise(own.baseOffset, own.batch.values, this.name);
    return 0;
  }
}
