/**
 * One subtask of a CDC pipeline. Like Flink's sink, it takes a new transactional id for each checkpoint. It inserts, updates
 * and deletes rows in its partition of a compacted topic, so keys come and go while the table keeps its size.
 */
import assert from 'node:assert/strict';
import type { AgingBroker } from './broker';
import { type Client, type Producer, range } from './client';

export const CDC_TOPIC = 'changes';
const ABORT_INTERVAL = 20;
/** Checkpoints overlap so that they share fsyncs, which would otherwise take most of a run. */
const PENDING_MAX = 15;

type Change = readonly [key: string, value: string | null];

interface Transaction {
  readonly producer: Producer;
  readonly isCommit: boolean;
  readonly offset: number;
  readonly changes: readonly Change[];
}

export interface CdcRates {
  /** The size of this subtask's table. */
  readonly rows: number;
  /** Updates in each checkpoint, besides one insert and one delete. */
  readonly updates: number;
}

function apply(table: Map<string, string>, [key, value]: Change): void {
  if (value === null) table.delete(key);
  else table.set(key, value);
}

export class Subtask {
  checkpointCount = 0;
  readonly #name: string;
  readonly #table = new Map<string, string>();
  #firstRow = 0;
  #lastCommitted: Producer | null = null;
  /** Committed changes that the consumer has not read yet. */
  #unread: Change[] = [];
  #position = 0;

  constructor(
    private readonly broker: AgingBroker,
    private readonly partition: number,
    private readonly rates: CdcRates,
  ) {
    this.#name = `orders-pipeline-${partition}`;
  }

  get lastId(): string | null {
    return this.#lastCommitted?.transactionalId ?? null;
  }

  async run(checkpoints: number): Promise<void> {
    const checkpoint = async (index: number): Promise<Transaction> => {
      const client = await this.broker.client(this.#name, index);
      const transaction = await this.#begin(client, (this.checkpointCount + 1) % ABORT_INTERVAL !== 0);
      await client.endTransaction(transaction.producer, transaction.isCommit);
      return transaction;
    };
    for (let left = checkpoints; left > 0; left -= PENDING_MAX) {
      const ended = await Promise.all(range(Math.min(left, PENDING_MAX)).map(checkpoint));
      for (const transaction of ended.sort((one, other) => one.offset - other.offset))
        this.#ended(transaction);
    }
    await this.#consume(await this.broker.client(this.#name));
  }

  /** Leaves a transaction open. Returns the recovery, which repeats the previous commit and then commits this one. */
  async interrupt(): Promise<() => Promise<void>> {
    const open = await this.broker.withClient(this.#name, (client) => this.#begin(client, true));
    return () =>
      this.broker.withClient(this.#name, async (client) => {
        if (this.#lastCommitted !== null) {
          await client.endTransaction(this.#lastCommitted, true);
          assert.equal(
            await client.committed(this.#name, CDC_TOPIC),
            this.#position,
            `The group ${this.#name} has lost its offset`,
          );
        }
        await client.endTransaction(open.producer, true);
        this.#ended(open);
        await this.#consume(client);
      });
  }

  /** A new consumer must arrive at the same table, whatever compaction has removed. */
  async verify(): Promise<void> {
    const table = new Map<string, string>();
    await this.broker.withClient(this.#name, (client) =>
      this.#read(client, 0, (change) => apply(table, change)),
    );
    assert.deepEqual(table, this.#table, `${CDC_TOPIC}-${this.partition} does not have the committed rows`);
  }

  async #begin(client: Client, isCommit: boolean): Promise<Transaction> {
    const { rows, updates } = this.rates;
    const checkpoint = this.checkpointCount++;
    const row = (index: number): Change => {
      const id = this.#firstRow + index;
      return [
        `row-${id}`,
        index === 0 ? null : `{"id":${id},"checkpoint":${checkpoint},"note":"${'.'.repeat(150)}"}`,
      ];
    };
    // Updates leave out the rows that overlapping checkpoints delete.
    const changes = [
      row(0),
      row(PENDING_MAX + rows),
      ...range(updates).map((index) => row(PENDING_MAX + ((checkpoint * updates + index) % rows))),
    ];
    if (isCommit) this.#firstRow++;
    const timestamp = this.broker.nowMs;
    const records = changes.map(([key, value]) => ({
      timestamp,
      key: Buffer.from(key),
      value: value === null ? null : Buffer.from(value),
    }));
    const producer = await client.newProducer(`${this.#name}-${checkpoint}`);
    const offset = await client.produce(producer, CDC_TOPIC, [this.partition], records);
    return { producer, isCommit, offset, changes };
  }

  #ended({ changes, isCommit, producer }: Transaction): void {
    if (!isCommit) return;
    this.#lastCommitted = producer;
    for (const change of changes) {
      apply(this.#table, change);
      this.#unread.push(change);
    }
  }

  async #consume(client: Client): Promise<void> {
    const changes: Change[] = [];
    this.#position = await this.#read(client, this.#position, (change) => changes.push(change));
    assert.deepEqual(
      changes,
      this.#unread,
      `The consumer of ${CDC_TOPIC}-${this.partition} did not get each committed change once`,
    );
    this.#unread = [];
    await client.commit(this.#name, CDC_TOPIC, this.#position);
  }

  #read(client: Client, offset: number, take: (change: Change) => void): Promise<number> {
    return client.read(CDC_TOPIC, this.partition, offset, ({ key, value }) =>
      take([String(key), value?.toString() ?? null]),
    );
  }
}
