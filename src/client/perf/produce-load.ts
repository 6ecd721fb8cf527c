/** Produces generated records at a given rate and measures how long their acknowledgements take. */
import { type Cluster, pause } from '../cluster';
import { partitionOf } from '../produce/partitioner';
import { type ProducedRecord, Producer, type ProducerOptions } from '../produce/producer';
import { type Measurement, Meter } from './meter';

export interface ProduceLoad
  extends Pick<ProducerOptions, 'topic' | 'acks' | 'compression' | 'transaction' | 'isIdempotent'> {
  readonly count: number;
  /** Infinity: as fast as the brokers acknowledge. */
  readonly recordsPerSecond: number;
  readonly keyAt: (index: number) => Buffer | null;
  readonly valueAt: (index: number) => Buffer;
  readonly batchSizeBytes?: number | undefined;
  /** Limit for unacknowledged records. By default two batches per partition, up to 32 MiB. */
  readonly bufferSizeBytes?: number | undefined;
  /** How long a batch that is not full waits for more records. */
  readonly lingerMs?: number;
  /** With `transaction`: the time after which each one is committed. */
  readonly transactionMs?: number;
  /** These first records are left out of the steady state. */
  readonly warmupCount?: number;
  readonly reportIntervalMs: number;
  readonly report: (window: Measurement, isSteady: boolean) => void;
}

export interface ProduceResult {
  readonly total: Measurement;
  /** null without a warm-up. */
  readonly steady: Measurement | null;
}

/** Larger than Java's default, because only one request per partition is in flight. */
const BATCH_SIZE_BYTES = 256 * 1024;
const BUFFER_SIZE_BYTES_MAX = 32 * 1024 * 1024;
/** Records without a key change their partition after this many bytes, as in Java's producer. */
const STICKY_SIZE_BYTES = 16 * 1024;
const RECORD_OVERHEAD_BYTES = 12;
/** Keeps timers within their range, and notices a failure during a long wait. */
const PAUSE_MS_MAX = 1_000;

interface Queued extends ProducedRecord {
  readonly value: Buffer;
  readonly index: number;
  readonly sizeBytes: number;
  readonly queuedAtMs: number;
}

interface PartitionQueue {
  /** Only the last batch still accepts records. */
  readonly batches: { readonly records: Queued[]; sizeBytes: number }[];
  isSending: boolean;
  /** Ends the wait for more records. */
  stopLingering: () => void;
}

/** Stops at the first record that cannot be written. @throws ResponseError, BrokerConnectionError */
export async function produceLoad(cluster: Cluster, load: ProduceLoad): Promise<ProduceResult> {
  const producer = new Producer(cluster, { ...load, partition: null, allowAutoTopicCreation: true });
  await producer.start();
  return new LoadRun(producer, load).run();
}

class LoadRun {
  readonly #producer: Producer;
  readonly #load: ProduceLoad;
  readonly #queues: readonly PartitionQueue[];
  readonly #batchSizeBytes: number;
  readonly #total = new Meter(performance.now());
  #window = new Meter(performance.now());
  #steady: Meter | null = null;
  #bufferedBytes = 0;
  readonly #keyless = { sizeBytes: 0, turn: -1, partition: 0 };
  /** The generator waits for acknowledgements, so lingering would gain nothing. */
  #isBlocked = false;
  #wake = (): void => {};
  #failure: unknown = null;

  constructor(producer: Producer, load: ProduceLoad) {
    this.#producer = producer;
    this.#load = load;
    this.#batchSizeBytes = load.batchSizeBytes ?? BATCH_SIZE_BYTES;
    this.#queues = Array.from({ length: producer.partitionCount }, () => ({
      batches: [],
      isSending: false,
      stopLingering: () => {},
    }));
  }

  async run(): Promise<ProduceResult> {
    const { count, recordsPerSecond, transaction, transactionMs = 0, warmupCount = 0 } = this.#load;
    const bufferSizeBytes =
      this.#load.bufferSizeBytes ??
      Math.min(
        2 * Math.max(this.#batchSizeBytes, BATCH_SIZE_BYTES) * this.#queues.length,
        BUFFER_SIZE_BYTES_MAX,
      );
    let commitAtMs = performance.now() + transactionMs;
    let unyieldedBytes = 0;
    for (let index = 0; index < count && this.#failure === null; index++) {
      const dueMs = this.#total.startMs + (1000 * index) / recordsPerSecond;
      while (performance.now() < dueMs && this.#failure === null)
        await pause(Math.min(dueMs - performance.now(), PAUSE_MS_MAX));
      if (index === warmupCount && index > 0) this.#steady = new Meter(performance.now());
      unyieldedBytes += this.#enqueue(index);
      if (this.#bufferedBytes > bufferSizeBytes) await this.#drainTo(bufferSizeBytes);
      if (unyieldedBytes >= BATCH_SIZE_BYTES) {
        unyieldedBytes = 0;
        await new Promise(setImmediate);
      }
      if (transaction !== undefined && performance.now() >= commitAtMs) {
        await this.#drainTo(0);
        await transaction.commit();
        commitAtMs = performance.now() + transactionMs;
      }
    }
    await this.#drainTo(0);
    await transaction?.commit();
    const nowMs = performance.now();
    return { total: this.#total.read(nowMs), steady: this.#steady?.read(nowMs) ?? null };
  }

  /** Returns the size of the record. */
  #enqueue(index: number): number {
    const [key, value] = [this.#load.keyAt(index), this.#load.valueAt(index)];
    const sizeBytes = RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + value.length;
    const partition = key === null ? this.#placeKeyless(sizeBytes) : partitionOf(key, this.#queues.length);
    const queue = this.#queues[partition]!;
    let batch = queue.batches.at(-1);
    if (batch === undefined || batch.sizeBytes + sizeBytes > this.#batchSizeBytes) {
      batch = { records: [], sizeBytes: 0 };
      queue.batches.push(batch);
      queue.stopLingering();
    }
    batch.records.push({
      key,
      value,
      partition,
      timestamp: Date.now(),
      index,
      sizeBytes,
      queuedAtMs: performance.now(),
    });
    batch.sizeBytes += sizeBytes;
    this.#bufferedBytes += sizeBytes;
    if (!queue.isSending) void this.#send(queue);
    return sizeBytes;
  }

  #placeKeyless(sizeBytes: number): number {
    const keyless = this.#keyless;
    const turn = Math.floor(keyless.sizeBytes / STICKY_SIZE_BYTES);
    // Partitions that were added since the start have no queue.
    if (turn > keyless.turn) keyless.partition = this.#producer.keylessPartition(turn) % this.#queues.length;
    keyless.turn = turn;
    keyless.sizeBytes += Math.min(sizeBytes, STICKY_SIZE_BYTES);
    return keyless.partition;
  }

  /** @throws  the error of a failed write */
  async #drainTo(sizeBytes: number): Promise<void> {
    this.#isBlocked = true;
    for (const queue of this.#queues) queue.stopLingering();
    while (this.#bufferedBytes > sizeBytes && this.#failure === null)
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    this.#isBlocked = false;
    if (this.#failure !== null) throw this.#failure;
  }

  async #send(queue: PartitionQueue): Promise<void> {
    queue.isSending = true;
    try {
      while (queue.batches.length > 0 && this.#failure === null) {
        await this.#linger(queue);
        const { records, sizeBytes } = queue.batches.shift()!;
        await this.#producer.write(records);
        this.#measure(records);
        this.#bufferedBytes -= sizeBytes;
        this.#wake();
      }
    } catch (error) {
      this.#failure ??= error;
      this.#wake();
    }
    queue.isSending = false;
  }

  async #linger(queue: PartitionQueue): Promise<void> {
    const waitMs = queue.batches[0]!.records[0]!.queuedAtMs + (this.#load.lingerMs ?? 0) - performance.now();
    if (waitMs <= 0 || queue.batches.length > 1 || this.#isBlocked) return;
    await new Promise<void>((resolve) => {
      // This delay is linger.ms: the batch waits for more records until its oldest one is that old.
      const timer = setTimeout(resolve, waitMs);
      queue.stopLingering = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  #measure(records: readonly Queued[]): void {
    const { report, reportIntervalMs, warmupCount = 0 } = this.#load;
    const nowMs = performance.now();
    for (const { index, queuedAtMs, value } of records) {
      this.#total.record(value.length, nowMs - queuedAtMs);
      this.#window.record(value.length, nowMs - queuedAtMs);
      if (index >= warmupCount) this.#steady?.record(value.length, nowMs - queuedAtMs);
    }
    if (nowMs - this.#window.startMs < reportIntervalMs) return;
    report(this.#window.read(nowMs), this.#steady !== null);
    this.#window = new Meter(nowMs);
  }
}
