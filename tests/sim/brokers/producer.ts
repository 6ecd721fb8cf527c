/**
 * Producers: idempotent ones, which retry until they know the outcome, and plain
 * ones, which send everything once.
 */
import {
  ErrorCode,
  errorName,
  InitProducerIdRequest,
  InitProducerIdResponse,
  ProduceRequest,
  ProduceResponse,
} from '../../../protocol';
import { buildBatch } from '../../../protocol/batch';
import { check, Violation } from '../violation';
import { accept, ResponseError, SimulatedClient } from './client';
import { LostError, type SimulatedConnection } from './connection';
import type { PartitionLedger } from './ledger';
import type { Transaction } from './transactions';

/** A batch of this size bypasses the journal. */
const LARGE_SIZE_BYTES = 120_000;
/** Kafka's limit for batches of an idempotent producer in flight. */
const IN_FLIGHT_MAX = 5;
const PRODUCE_TIMEOUT_MS = 1_500;
/** From this version on topics have ids: a topic created again under its old name is another one. */
export const TOPIC_ID_VERSION = 13;

export interface Target {
  readonly topicName: string;
  readonly topicId: string;
  readonly index: number;
  readonly ledger: PartitionLedger;
}

export interface ProducerIdentity {
  readonly id: number;
  readonly epoch: number;
  readonly sequence: number;
  readonly transaction?: Transaction;
}

export interface Sending {
  readonly versionMin: number;
  readonly versionMax?: number;
  readonly transactionalId?: string | null;
  readonly timeoutMs?: number;
}

export interface Row {
  readonly key: string | null;
  readonly sizeBytes: number;
  readonly isTombstone: boolean;
}

export interface Batch {
  readonly values: readonly string[];
  readonly bytes: Buffer;
  readonly sequence: number;
}

export interface Outcome {
  readonly errorCode: number;
  readonly baseOffset: number;
}

const exchange = { request: ProduceRequest, response: ProduceResponse };
/** The outcome is unknown. */
export const LOST: Outcome = { errorCode: -1000, baseOffset: -1 };

const outcomeName = (outcome: Outcome): string =>
  outcome === LOST ? 'no answer' : errorName(outcome.errorCode);

export abstract class Producer extends SimulatedClient {
  #valueCount = 0;

  /**
   * A partition of an existing topic; null when the run is over.
   * @param isByName  The batch will name its topic, so it could land in a later topic of that name.
   */
  protected async target(isSteady = false, isByName = false): Promise<Target | null> {
    const { plan, ledger } = this.scene;
    const changing = plan.changingTopics?.filter(({ isDeleted }) => !(isDeleted && isByName)) ?? [];
    return this.insist(async () => {
      const isFleeting = !isSteady && plan.fleetingNames.length > 0 && this.random.chance(0.3);
      const topics: readonly { name: string }[] =
        changing.length > 0 && this.random.chance(0.4) ? changing : plan.topics;
      let topicName = isFleeting ? this.random.pick(plan.fleetingNames) : this.random.pick(topics).name;
      let view = await this.view(topicName);
      if (view === null && topics === changing) {
        topicName = this.random.pick(plan.topics).name;
        view = await this.view(topicName);
      }
      if (view === null) throw new LostError('it comes and goes');
      const index = this.random.below(view.leaders.length);
      const { topicId } = view;
      return { topicName, topicId, index, ledger: ledger.partition(topicName, { topicId, index }) };
    });
  }

  /** @throws LostError, ResponseError */
  protected async newIdentity(): Promise<ProducerIdentity> {
    const init = { request: InitProducerIdRequest, response: InitProducerIdResponse };
    const body = { transactionalId: null, transactionTimeoutMs: 60_000 };
    const response = await this.request(this.anyNode(), init, body);
    accept(response.errorCode, 'InitProducerId');
    return { id: response.producerId, epoch: response.producerEpoch, sequence: 0 };
  }

  protected batch(target: Target, producer: ProducerIdentity, ageMs = 0, sizeBytes?: number): Batch {
    const { random, scene } = this;
    const count = random.pick([1, 1, 2, 5]);
    const largeChance = scene.has('largeBatches') ? 0.04 : scene.plan.features === undefined ? 0.01 : 0;
    const firstSizeBytes =
      sizeBytes ??
      (scene.plan.recordSizesBytes && random.pick(scene.plan.recordSizesBytes)) ??
      (random.chance(largeChance) ? LARGE_SIZE_BYTES : random.chance(0.2) ? 4_000 : random.below(40));
    const drawKey = (): string | null => {
      // A few keys change all the time, and many stay in the compacted part.
      if (target.ledger.cleanup.mayCompact || scene.has('policyChanges'))
        return `k${random.below(random.pick([5, 200]))}`;
      return random.chance(0.5) ? null : `k${random.below(5)}`;
    };
    const rows = Array.from({ length: count }, (_, at) => ({
      key: drawKey(),
      sizeBytes: at === 0 ? firstSizeBytes : 0,
      isTombstone: scene.has('tombstones') && random.chance(0.15),
    }));
    return this.batchOf(target, producer, rows, ageMs);
  }

  protected batchOf({ ledger }: Target, producer: ProducerIdentity, rows: readonly Row[], ageMs = 0): Batch {
    const { id: producerId, epoch: producerEpoch, sequence, transaction = null } = producer;
    const values: string[] = [];
    const records = rows.map(({ isTombstone, key, sizeBytes }) => {
      const name = `${this.name}.${++this.#valueCount}`;
      // Timestamps are out of order, also within a batch.
      const timestamp = this.trueTimeMs - ageMs - ((this.#valueCount * 7) % 20);
      values.push(name);
      ledger.written({ name, key, timestamp, isTombstone, transaction, offset: null, mayRepeat: false });
      return {
        timestamp,
        key: key === null ? null : Buffer.from(key),
        value: isTombstone ? null : Buffer.from(`${name} ${'.'.repeat(sizeBytes)}`),
        headers: isTombstone ? [{ key: 'name', value: Buffer.from(name) }] : [],
      };
    });
    const isTransactional = transaction !== null;
    const bytes = buildBatch({ records, producerId, producerEpoch, baseSequence: sequence, isTransactional });
    return { values, bytes, sequence };
  }

  /** A connection to the leader; null when the topic is gone. @throws errors that `insist` retries */
  protected async leaderOf({ topicName, topicId, index }: Target): Promise<SimulatedConnection | null> {
    const view = await this.view(topicName);
    if (view === null || view.topicId !== topicId) return null;
    // A restore removes the partitions that were added after its backup.
    if (index >= view.leaders.length && this.scene.rewinds > 0) return null;
    const leader = view.leaders[index] ?? -1;
    if (leader < 0) throw new ResponseError(ErrorCode.LEADER_NOT_AVAILABLE, topicName);
    return this.connect(leader);
  }

  /** Returns the outcome, or `LOST` when it is unknown. */
  protected async send(
    connection: SimulatedConnection,
    target: Target,
    bytes: Buffer,
    acks: number,
    sending?: Sending,
  ): Promise<Outcome> {
    return (await this.sendAll(connection, [{ target, bytes }], acks, sending))[0]!;
  }

  /** The same for one request with batches for different partitions. */
  protected async sendAll(
    connection: SimulatedConnection,
    parts: readonly { readonly target: Target; readonly bytes: Buffer }[],
    acks: number,
    { transactionalId = null, timeoutMs = PRODUCE_TIMEOUT_MS, ...versions }: Sending = {
      versionMin: TOPIC_ID_VERSION,
    },
  ): Promise<Outcome[]> {
    const names = new Map(parts.map(({ target }) => [target.topicId, target.topicName]));
    const topicData = Array.from(names, ([topicId, name]) => ({
      name,
      topicId,
      partitionData: parts
        .filter(({ target }) => target.topicId === topicId)
        .map(({ bytes, target }) => ({ index: target.index, records: bytes })),
    }));
    const body = { transactionalId, acks, timeoutMs, topicData };
    try {
      if (acks === 0) {
        this.scene.operations++;
        connection.tell(ProduceRequest, this.versionOf(ProduceRequest, TOPIC_ID_VERSION), body);
        return parts.map(() => LOST);
      }
      const requesting = { ...versions, waitMs: timeoutMs };
      const { responses } = await this.sendOn(connection, exchange, body, requesting);
      return parts.map(
        ({ target }) =>
          responses
            .find(({ name, topicId }) => topicId === target.topicId || name === target.topicName)!
            .partitionResponses.find(({ index }) => index === target.index)!,
      );
    } catch (error) {
      if (error instanceof LostError) return parts.map(() => LOST);
      throw error;
    }
  }

  protected told(target: Target, { bytes, values }: Batch, { baseOffset }: Outcome): void {
    const { coverage, ledger } = this.scene;
    const { name, sent } = target.ledger;
    if (bytes.length > LARGE_SIZE_BYTES) coverage.acted('largeBatches', name);
    if (values.some((value) => sent.get(value)!.isTombstone)) coverage.acted('tombstones', name);
    ledger.acknowledged += values.length;
    target.ledger.promise(baseOffset, values, this.name);
    this.note(() => `${target.ledger.name} holds ${values[0]} +${values.length} from ${baseOffset} on`);
  }
}

/** Sends each record once, with drawn acks; records without an acknowledgement may exist or not. */
export class PlainProducer extends Producer {
  async play(): Promise<void> {
    const { scene, random } = this;
    const acks = random.pick([-1, -1, 1, 0]);
    while (scene.phase === 'storm') {
      const target = await this.target();
      if (target === null) return;
      await this.writeTo(target, acks, random.between(1, 4), scene.plan.restMs);
    }
  }

  /** Sends the batches without waiting for their responses in between. */
  async writeTo(target: Target, acks: number, batchCount: number, restMs: number): Promise<void> {
    const leader = await this.insist(() => this.leaderOf(target));
    if (leader === null) return;
    const sending: Promise<void>[] = [];
    for (let count = 0; count < batchCount; count++) {
      const batch = this.batch(target, { id: -1, epoch: -1, sequence: -1 });
      sending.push(
        this.send(leader, target, batch.bytes, acks).then((known) => {
          if (known.errorCode === ErrorCode.NONE) this.told(target, batch, known);
          else if (known !== LOST) this.refused(known.errorCode);
        }),
      );
      await this.scene.rest(restMs);
    }
    await Promise.all(sending);
  }

  private refused(errorCode: number): void {
    const refusal = new ResponseError(errorCode, 'Produce');
    check(refusal.mayHelpLater || errorCode === ErrorCode.UNKNOWN_TOPIC_ID, () => refusal.message);
  }
}

/**
 * Keeps up to five batches in flight to one partition and resends them, in order, until it knows the outcome.
 */
export class IdempotentProducer extends Producer {
  #id = -1;
  #epoch = -1;
  /** Next sequence by partition. */
  readonly #sequences = new Map<PartitionLedger, number>();

  async play(): Promise<void> {
    while (this.scene.phase === 'storm') {
      if (this.#id < 0 && (await this.insist(() => this.#introduce())) === null) return;
      const target = await this.target();
      if (target === null) return;
      const isKnown = await this.#writeTo(target, this.random.between(1, 30));
      // A batch with an unknown outcome would collide with its successors.
      if (!isKnown || this.random.chance(0.2)) this.#id = -1;
    }
  }

  async #introduce(): Promise<true> {
    ({ id: this.#id, epoch: this.#epoch } = await this.newIdentity());
    this.#sequences.clear();
    return true;
  }

  /** False: the outcome of some batches is unknown. */
  async #writeTo(target: Target, batchCount: number): Promise<boolean> {
    const { scene } = this;
    const unknown: Batch[] = [];
    let sequence = this.#sequences.get(target.ledger) ?? 0;
    // All batches in the order of their sequences, with the offsets of those that are acknowledged.
    const offsets = new Map<Batch, number | null>();
    let left = batchCount;
    while (left > 0 || unknown.length > 0) {
      const leader = await this.insist(() => this.leaderOf(target));
      if (leader === null) return false;
      if (scene.has('producerExpiry'))
        for (const value of unknown.flatMap(({ values }) => values))
          target.ledger.sent.get(value)!.mayRepeat = true;
      // Resends batches with an unknown outcome, then new ones, all in flight at once.
      const sending = unknown.map((batch) => this.send(leader, target, batch.bytes, -1));
      while (left > 0 && unknown.length < IN_FLIGHT_MAX && scene.phase === 'storm') {
        const batch = this.batch(target, { id: this.#id, epoch: this.#epoch, sequence });
        sequence += batch.values.length;
        left--;
        target.ledger.lastBatches.delete(this.#id);
        offsets.set(batch, null);
        unknown.push(batch);
        sending.push(this.send(leader, target, batch.bytes, -1));
        if (this.random.chance(0.5)) await scene.rest(scene.plan.restMs);
      }
      if (scene.phase !== 'storm') left = 0;
      const outcomes = await Promise.all(sending);
      if (!this.#settle(target, unknown, outcomes, offsets)) return false;
      if (unknown.length > 0) await scene.rest(20);
    }
    this.#sequences.set(target.ledger, sequence);
    return true;
  }

  /** Removes batches with a known outcome from `unknown`. False: the partition is gone. */
  #settle(
    target: Target,
    unknown: Batch[],
    outcomes: readonly Outcome[],
    offsets: Map<Batch, number | null>,
  ): boolean {
    const sent = unknown.splice(0);
    const lastKnown = outcomes.findLastIndex(({ errorCode }) => errorCode === ErrorCode.NONE);
    for (const [at, { baseOffset, errorCode }] of outcomes.entries())
      if (errorCode === ErrorCode.NONE) offsets.set(sent[at]!, baseOffset);
    const recent = [...offsets].slice(-IN_FLIGHT_MAX);
    if (recent.length > 0 && recent.at(-1)![1] !== null) {
      const stored = recent.flatMap(([{ bytes }, baseOffset]) =>
        baseOffset === null ? [] : { bytes, baseOffset },
      );
      target.ledger.lastBatches.set(this.#id, stored);
    }
    for (const [at, batch] of sent.entries()) {
      const outcome = outcomes[at]!;
      const { errorCode } = outcome;
      if (errorCode === ErrorCode.NONE) this.told(target, batch, outcome);
      else this.note(() => `${target.ledger.name} ${this.#id}/${batch.sequence}: ${outcomeName(outcome)}`);
      if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.DUPLICATE_SEQUENCE_NUMBER) continue;
      if (errorCode === ErrorCode.UNKNOWN_TOPIC_ID) return false;
      // The batch may have left the five that the partition remembers. `NewProducer` checks that it is stored.
      if (at < lastKnown && outcome !== LOST) return false;
      // After a batch with an unknown outcome the next ones are out of order.
      const isBehind = errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER && unknown.length > 0;
      const mayHelp = outcome === LOST || isBehind || new ResponseError(errorCode, '').mayHelpLater;
      // After its expiry, a producer's sequence continues from whichever batch arrives first.
      if (
        !mayHelp &&
        errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER &&
        this.scene.has('producerExpiry')
      )
        return false;
      if (!mayHelp) {
        throw new Violation(
          `once: ${target.ledger.name}: ${batch.values[0]}, sequence ${batch.sequence} of producer ${this.#id}: ${errorName(errorCode)}`,
        );
      }
      unknown.push(batch);
    }
    return true;
  }
}
