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
  readonly isTransactional?: boolean;
}

export interface Sending {
  readonly versionMin: number;
  readonly versionMax?: number;
  readonly transactionalId?: string | null;
  readonly timeoutMs?: number;
}

interface Batch {
  readonly values: readonly string[];
  readonly bytes: Buffer;
  readonly sequence: number;
}

interface Outcome {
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

  /** A partition of an existing topic; null when the run is over. */
  protected async target(isSteady = false): Promise<Target | null> {
    const { plan, ledger } = this.scene;
    return this.insist(async () => {
      const isFleeting = !isSteady && plan.fleetingNames.length > 0 && this.random.chance(0.3);
      const topicName = isFleeting
        ? this.random.pick(plan.fleetingNames)
        : this.random.pick(plan.topics).name;
      const view = await this.view(topicName);
      if (view === null) throw new LostError('it comes and goes');
      const index = this.random.below(view.leaders.length);
      const { topicId } = view;
      return { topicName, topicId, index, ledger: ledger.partition(topicName, { topicId, index }) };
    });
  }

  protected batch(target: Target, producer: ProducerIdentity, ageMs = 0, sizeBytes?: number): Batch {
    const { random } = this;
    const count = random.pick([1, 1, 2, 5]);
    const fillSizeBytes =
      sizeBytes ?? (random.chance(0.01) ? 120_000 : random.chance(0.2) ? 4_000 : random.below(40));
    const { plan, world } = this.scene;
    // Early expiry can tell producers apart only by their timestamps.
    const timestamp = 1_767_225_600_000 + (plan.fullNodeIds ? Math.floor(world.scheduler.nowMs) - ageMs : 0);
    const values = Array.from({ length: count }, () => `${this.name}.${++this.#valueCount}`);
    for (const value of values) this.scene.ledger.written(value, target);
    const records = values.map((value, at) => ({
      timestamp,
      key: random.chance(0.5) ? null : Buffer.from(`k${random.below(5)}`),
      value: Buffer.from(at === 0 ? `${value} ${'.'.repeat(fillSizeBytes)}` : value),
    }));
    const { id: producerId, epoch: producerEpoch, sequence, isTransactional = false } = producer;
    const bytes = buildBatch({ records, producerId, producerEpoch, baseSequence: sequence, isTransactional });
    return { values, bytes, sequence };
  }

  /** A connection to the leader; null when the topic is gone. @throws errors that `insist` retries */
  protected async leaderOf({ topicName, topicId, index }: Target): Promise<SimulatedConnection | null> {
    const view = await this.view(topicName);
    if (view === null || view.topicId !== topicId) return null;
    const leader = view.leaders[index]!;
    if (leader < 0) throw new ResponseError(ErrorCode.LEADER_NOT_AVAILABLE, topicName);
    return this.connect(leader);
  }

  /** Returns the outcome, or `LOST` when it is unknown. */
  protected async send(
    connection: SimulatedConnection,
    target: Target,
    bytes: Buffer,
    acks: number,
    { transactionalId = null, timeoutMs = PRODUCE_TIMEOUT_MS, ...versions }: Sending = {
      versionMin: TOPIC_ID_VERSION,
    },
  ): Promise<Outcome> {
    const { topicName: name, topicId, index } = target;
    const body = {
      transactionalId,
      acks,
      timeoutMs,
      topicData: [{ name, topicId, partitionData: [{ index, records: bytes }] }],
    };
    try {
      if (acks === 0) {
        this.scene.operations++;
        connection.tell(ProduceRequest, this.versionOf(ProduceRequest, TOPIC_ID_VERSION), body);
        return LOST;
      }
      const requesting = { ...versions, waitMs: timeoutMs };
      const { responses } = await this.sendOn(connection, exchange, body, requesting);
      return responses[0]!.partitionResponses[0]!;
    } catch (error) {
      if (error instanceof LostError) return LOST;
      throw error;
    }
  }

  protected told(target: Target, { values }: Batch, { baseOffset }: Outcome): void {
    const { ledger } = this.scene;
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
    const isPromise = acks !== 0;
    while (scene.phase === 'storm') {
      const target = await this.target();
      if (target === null) return;
      const leader = await this.insist(() => this.leaderOf(target));
      if (leader === null) continue;
      const sending: Promise<void>[] = [];
      for (let count = random.between(1, 4); count > 0; count--) {
        const batch = this.batch(target, { id: -1, epoch: -1, sequence: -1 });
        const outcome = this.send(leader, target, batch.bytes, acks);
        sending.push(
          outcome.then((known) => {
            if (known.errorCode === ErrorCode.NONE && isPromise) this.told(target, batch, known);
            else if (known !== LOST && known.errorCode !== ErrorCode.NONE) this.refused(known.errorCode);
          }),
        );
        await scene.rest(scene.plan.restMs);
      }
      await Promise.all(sending);
    }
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
    const init = { request: InitProducerIdRequest, response: InitProducerIdResponse };
    const body = { transactionalId: null, transactionTimeoutMs: 60_000 };
    const response = await this.request(this.anyNode(), init, body);
    accept(response.errorCode, 'InitProducerId');
    this.#id = response.producerId;
    this.#epoch = response.producerEpoch;
    this.#sequences.clear();
    return true;
  }

  /** False: the outcome of some batches is unknown. */
  async #writeTo(target: Target, batchCount: number): Promise<boolean> {
    const { scene } = this;
    const unknown: Batch[] = [];
    let sequence = this.#sequences.get(target.ledger) ?? 0;
    let left = batchCount;
    while (left > 0 || unknown.length > 0) {
      const leader = await this.insist(() => this.leaderOf(target));
      if (leader === null) return false;
      // Resends batches with an unknown outcome, then new ones, all in flight at once.
      const sending = unknown.map((batch) => this.send(leader, target, batch.bytes, -1));
      while (left > 0 && unknown.length < IN_FLIGHT_MAX && scene.phase === 'storm') {
        const batch = this.batch(target, { id: this.#id, epoch: this.#epoch, sequence });
        sequence += batch.values.length;
        left--;
        unknown.push(batch);
        sending.push(this.send(leader, target, batch.bytes, -1));
        if (this.random.chance(0.5)) await scene.rest(scene.plan.restMs);
      }
      if (scene.phase !== 'storm') left = 0;
      const outcomes = await Promise.all(sending);
      if (!this.#settle(target, unknown, outcomes)) return false;
      if (unknown.length > 0) await scene.rest(20);
    }
    this.#sequences.set(target.ledger, sequence);
    return true;
  }

  /** Removes batches with a known outcome from `unknown`. False: the partition is gone. */
  #settle(target: Target, unknown: Batch[], outcomes: readonly Outcome[]): boolean {
    const sent = unknown.splice(0);
    const lastKnown = outcomes.findLastIndex(({ errorCode }) => errorCode === ErrorCode.NONE);
    for (const [at, batch] of sent.entries()) {
      const outcome = outcomes[at]!;
      const { errorCode } = outcome;
      if (errorCode === ErrorCode.NONE) this.told(target, batch, outcome);
      else this.note(() => `${target.ledger.name} ${this.#id}/${batch.sequence}: ${outcomeName(outcome)}`);
      if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.DUPLICATE_SEQUENCE_NUMBER) continue;
      if (errorCode === ErrorCode.UNKNOWN_TOPIC_ID) return false;
      // Kafka takes any first sequence from an unknown producer: a batch refused before is then too late.
      if (at < lastKnown && outcome !== LOST) return false;
      // After a batch with an unknown outcome the next ones are out of order.
      const isBehind = errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER && unknown.length > 0;
      const mayHelp = outcome === LOST || isBehind || new ResponseError(errorCode, '').mayHelpLater;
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
