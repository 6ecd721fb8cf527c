/**
 * A producer with the rules of KafkaJS 2.2.4 (`producer/sendMessages.js`). It keeps its metadata until a request fails. A retry
 * chooses the partitions again, and skips each broker that has responded. A failed request gives its sequence numbers back.
 */
import {
  InitProducerIdRequest,
  InitProducerIdResponse,
  ProduceRequest,
  ProduceResponse,
} from '../../../protocol';
import { buildBatch } from '../../../protocol/batch';
import { accept, ResponseError, SimulatedClient } from './client';
import { LostError, type SimulatedConnection } from './connection';
import type { Scene } from './scene';

export interface KafkaJsHabits {
  readonly hasKeys: boolean;
  readonly isIdempotent: boolean;
  readonly recordCount: number;
  /** Calls that overlap. */
  readonly callCount: number;
  readonly restMs: number;
  /** False: the next call does not wait for the last one. */
  readonly isAwaited: boolean;
}

const exchange = { request: ProduceRequest, response: ProduceResponse };
const TIMEOUT_MS = 30_000;
const ASKING = { versionMin: 7, versionMax: 7, waitMs: TIMEOUT_MS };
const RETRY_MS = 300;
const RETRIES_MAX = 5;

export class KafkaJsProducer extends SimulatedClient {
  /** The records of the calls that have succeeded. */
  readonly acknowledged: string[] = [];
  #leaders: readonly number[] = [];
  #producerId = -1;
  readonly #sequences = new Map<number, number>();
  /** An idempotent producer has one request in flight to each broker. */
  readonly #turns = new Map<number, Promise<unknown>>();
  #recordCount = 0;
  #roundRobin = 0;

  constructor(
    scene: Scene,
    name: string,
    readonly topic: string,
    readonly habits: KafkaJsHabits,
  ) {
    super(scene, name);
  }

  async play(isOver: () => boolean): Promise<void> {
    const { callCount, isAwaited, isIdempotent, restMs } = this.habits;
    await this.#refresh();
    if (isIdempotent) await this.insist(() => this.#introduce());
    const calls: Promise<void>[] = [];
    const loop = async (): Promise<void> => {
      while (!isOver()) {
        calls.push(this.#send());
        if (isAwaited) await calls.at(-1);
        if (restMs > 0) await this.scene.rest(restMs);
      }
    };
    await Promise.all(Array.from({ length: callCount }, loop));
    await Promise.all(calls);
    this.close();
  }

  async #introduce(): Promise<void> {
    const init = { request: InitProducerIdRequest, response: InitProducerIdResponse };
    const response = await this.request(this.anyNode(), init, {
      transactionalId: null,
      transactionTimeoutMs: 60_000,
    });
    accept(response.errorCode, 'InitProducerId');
    this.#producerId = response.producerId;
  }

  async #refresh(): Promise<void> {
    await this.insist(async () => {
      const { leaders } = await this.steadyView(this.topic);
      if (leaders.includes(-1)) throw new LostError(`a partition of ${this.topic} has no leader`);
      this.#leaders = leaders;
    });
  }

  async #send(): Promise<void> {
    const numbers = Array.from({ length: this.habits.recordCount }, () => this.#recordCount++);
    const respondedIds = new Set<number>();
    for (let retry = 0; retry <= RETRIES_MAX; retry++) {
      try {
        await this.#attempt(numbers, respondedIds);
        this.acknowledged.push(...numbers.map((number) => this.#nameOf(number)));
        return;
      } catch (error) {
        if (error instanceof ResponseError && !error.mayHelpLater) return;
        if (!(error instanceof ResponseError || error instanceof LostError)) throw error;
      }
      await this.#refresh();
      await this.scene.pause(RETRY_MS * 2 ** retry);
    }
  }

  /** Connects to all leaders before it sends anything, and fails with the first request that does. */
  async #attempt(numbers: readonly number[], respondedIds: Set<number>): Promise<void> {
    const leaders = this.#leaders;
    const byLeader = new Map<number, Map<number, number[]>>();
    for (const number of numbers) {
      const index = (this.habits.hasKeys ? number : this.#roundRobin++) % leaders.length;
      const batches = byLeader.get(leaders[index]!) ?? new Map<number, number[]>();
      byLeader.set(leaders[index]!, batches.set(index, [...(batches.get(index) ?? []), number]));
    }
    for (const nodeId of byLeader.keys()) await this.connect(nodeId);
    const sending = [...byLeader].filter(([nodeId]) => !respondedIds.has(nodeId));
    await Promise.all(
      sending.map(async ([nodeId, batches]) => {
        const produce = async (): Promise<void> => this.#produce(await this.connect(nodeId), batches);
        const produced = this.#turns.get(nodeId)?.then(produce, produce) ?? produce();
        if (this.habits.isIdempotent) this.#turns.set(nodeId, produced);
        await produced;
        respondedIds.add(nodeId);
      }),
    );
  }

  async #produce(
    connection: SimulatedConnection,
    batches: ReadonlyMap<number, readonly number[]>,
  ): Promise<void> {
    const advance = (sign: 1 | -1): void => {
      for (const [index, { length }] of batches)
        this.#sequences.set(index, (this.#sequences.get(index) ?? 0) + sign * length);
    };
    const partitionData = [...batches].map(([index, numbers]) => ({
      index,
      records: this.#batchOf(index, numbers),
    }));
    const body = {
      transactionalId: null,
      acks: -1,
      timeoutMs: TIMEOUT_MS,
      topicData: [{ name: this.topic, partitionData }],
    };
    advance(1);
    try {
      const { responses } = await this.sendOn(connection, exchange, body, ASKING);
      const failed = responses[0]!.partitionResponses.find(({ errorCode }) => errorCode !== 0);
      if (failed !== undefined) throw new ResponseError(failed.errorCode, 'Produce');
    } catch (error) {
      advance(-1);
      throw error;
    }
  }

  #batchOf(index: number, numbers: readonly number[]): Buffer {
    const { hasKeys, isIdempotent } = this.habits;
    return buildBatch({
      records: numbers.map((number) => ({
        timestamp: this.trueTimeMs,
        key: hasKeys ? Buffer.from(String(number)) : null,
        value: Buffer.from(this.#nameOf(number)),
      })),
      producerId: this.#producerId,
      producerEpoch: 0,
      leaderEpoch: 0,
      baseSequence: isIdempotent ? (this.#sequences.get(index) ?? 0) : 0,
    });
  }

  #nameOf(number: number): string {
    return `${this.name}.${number}`;
  }
}
