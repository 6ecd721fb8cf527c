/**
 * Sends the last five batches of idempotent producers again. Every leader must respond with their first offsets, and reject a
 * batch that skips a sequence.
 */
import { ErrorCode } from '../../../protocol';
import { lastSequenceOf, producerEpochOf, producerIdOf } from '../../../protocol/batch';
import { check, Violation } from '../violation';
import { accept } from './client';
import { LostError } from './connection';
import type { PartitionLedger } from './ledger';
import { type Batch, LOST, Producer, type Target } from './producer';
import { mayForgetProducers } from './producer-states';

/** A producer expires by its timestamps, and no clock of a run gets this far. */
const AHEAD_MS = 48 * 3_600_000;
const SAMPLES = 3;

export class DuplicateProducer extends Producer {
  readonly #own = new Map<PartitionLedger, { readonly batch: Batch; baseOffset?: number }>();

  /** Returns how many batches of other producers it has repeated. @throws errors that `insist` retries */
  async repeat(target: Target, nodeId: number, producerIdFloor = 0): Promise<number> {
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
    const earlier = mayForgetProducers(this.scene) ? [] : [...ledger.lastBatches.values()];
    const count = Math.min(SAMPLES, earlier.length);
    for (let sent = 0; sent < count; sent++) {
      const stored = earlier.splice(this.random.below(earlier.length), 1)[0]!;
      const { baseOffset, bytes } = this.random.pick(stored);
      await send(bytes, baseOffset);
      if (sent === 0) await this.#skipSequence(target, nodeId, stored.at(-1)!.bytes, producerIdFloor);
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

  async #skipSequence(target: Target, nodeId: number, last: Buffer, producerIdFloor: number): Promise<void> {
    const [id, epoch] = [producerIdOf(last, 0), producerEpochOf(last, 0)];
    // A restore has lost the later batches of its producers, so they may skip.
    if (id < producerIdFloor) return;
    const rows = [{ key: `${this.name}.skipped`, sizeBytes: 0, isTombstone: false }];
    const { bytes } = this.batchOf(target, { id, epoch, sequence: lastSequenceOf(last, 0) + 2 }, rows);
    const outcome = await this.send(await this.connect(nodeId), target, bytes, -1);
    if (outcome === LOST) throw new LostError('Produce');
    if (outcome.errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER) return;
    const what = `once: ${target.ledger.name} on node ${nodeId}: a gap in the sequence of producer ${id}`;
    accept(outcome.errorCode, what);
    throw new Violation(`${what} is accepted`);
  }
}
