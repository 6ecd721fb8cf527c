/** A compacted partition whose rows kafkajs updates in transactions, of which it aborts a fifth. */
import assert from 'node:assert/strict';
import { Kafka, KafkaJSError, logLevel, Partitioners, type Producer } from 'kafkajs';
import { latestTimestamp, listOffsets } from '../../src/client/admin/offsets';
import { type Cluster, pause } from '../../src/client/cluster';
import { Reader } from '../../src/client/consume/reader';
import { persist } from './clients';

export const TABLE = 'table';
export const TABLE_CONFIGS = [
  ['cleanup.policy', 'compact'],
  ['segment.bytes', '1048576'],
  ['min.cleanable.dirty.ratio', '0.05'],
] as const;

const ROWS_PER_TRANSACTION = 8;
const LARGE_ROW_SIZE_BYTES = 64 << 10;
const TRANSACTIONS_PER_MIB = (1 << 20) / (ROWS_PER_TRANSACTION * LARGE_ROW_SIZE_BYTES);
const INTERVAL_MS = 50;

const endOffsetOf = (cluster: Cluster): Promise<number> =>
  persist(async () => (await listOffsets(cluster, await cluster.topic(TABLE), latestTimestamp)).get(0)!);

export class TableLoad {
  readonly counts = { committed: 0, aborted: 0, failed: 0 };
  readonly #kafka: Kafka;
  readonly #blockCount: number;
  /** The last committed version of each row. */
  readonly #versions = new Map<string, number>();
  readonly #producers = new Map<string, Producer>();
  #version = 0;
  #nextBlock = 0;

  constructor(bootstrap: string, sizeMiB: number) {
    this.#kafka = new Kafka({ brokers: bootstrap.split(','), logLevel: logLevel.NOTHING });
    this.#blockCount = sizeMiB * TRANSACTIONS_PER_MIB;
  }

  /** Writes the next large rows, and starts again at the first when the table has its size. */
  async update(sizeMiB: number): Promise<void> {
    for (let count = 0; count < sizeMiB * TRANSACTIONS_PER_MIB; count++)
      await this.#commit('large', this.#nextBlock++ % this.#blockCount, LARGE_ROW_SIZE_BYTES);
  }

  /** Keeps updating a few small rows. */
  async run(isOver: () => boolean): Promise<void> {
    for (let block = 0; !isOver(); block++) {
      await this.#commit('small', block % 10, 4);
      await pause(INTERVAL_MS);
    }
  }

  /** Repeats the transaction until it is known to be committed. A new producer ends one whose outcome is unknown. */
  async #commit(transactionalId: string, block: number, sizeBytes: number): Promise<void> {
    const keys = Array.from(
      { length: ROWS_PER_TRANSACTION },
      (_, row) => `${transactionalId}/${block}/${row}`,
    );
    for (;;) {
      const version = ++this.#version;
      const value = Buffer.alloc(sizeBytes);
      value.writeUInt32BE(version);
      try {
        const transaction = await (await this.#producer(transactionalId)).transaction();
        await transaction.send({ topic: TABLE, messages: keys.map((key) => ({ key, value })) });
        await (isAborted(version) ? transaction.abort() : transaction.commit());
        this.counts[isAborted(version) ? 'aborted' : 'committed']++;
        if (isAborted(version)) continue;
        for (const key of keys) this.#versions.set(key, version);
        return;
      } catch (error) {
        if (!(error instanceof KafkaJSError)) throw error;
        this.counts.failed++;
        await this.#producers.get(transactionalId)?.disconnect();
        this.#producers.delete(transactionalId);
        await pause(INTERVAL_MS);
      }
    }
  }

  async #producer(transactionalId: string): Promise<Producer> {
    const known = this.#producers.get(transactionalId);
    if (known !== undefined) return known;
    const producer = this.#kafka.producer({
      transactionalId,
      idempotent: true,
      maxInFlightRequests: 1,
      createPartitioner: Partitioners.DefaultPartitioner,
      retry: { retries: 5, initialRetryTime: 20 },
    });
    this.#producers.set(transactionalId, producer);
    await producer.connect();
    return producer;
  }

  /** Ends the load. Readers must get the last committed version of every row, and no aborted one. */
  async check(cluster: Cluster): Promise<void> {
    for (const producer of this.#producers.values()) await producer.disconnect();
    const position = { topic: TABLE, partition: 0, offset: 0, endOffset: await endOffsetOf(cluster) };
    const reader = new Reader(cluster, [position], { isolation: 'read_committed', waitMs: INTERVAL_MS });
    const found = new Map<string, number>();
    while (!reader.isAtEnd) {
      for (const { key, value } of await persist(() => reader.poll())) {
        assert(!isAborted(value!.readUInt32BE()), `an aborted version of row ${key} is visible`);
        found.set(`${key}`, value!.readUInt32BE());
      }
    }
    assert.deepEqual(found, this.#versions);
  }
}

const isAborted = (version: number): boolean => version % 5 === 0;
