/**
 * The transactional ids of one shard. Nearly all of them have no transaction in progress. Those are packed, and wait
 * for their expiry in one queue for each application, so that an application with many ids displaces only its own.
 */

import { flatStringBytes, MAP_SLOT_BYTES } from '../../config/memory-estimate';
import { namePatternOf } from '../../config/memory-limits';
import { NO_PARTITIONS, type Transaction } from './transaction';
import type { TransactionState } from './types';

const FINISHED_STATES: readonly TransactionState[] = ['Empty', 'CompleteCommit', 'CompleteAbort'];
const PATTERNS_MAX = 32;
/** Random names use up the patterns. Further ids are grouped by their length, which varies little in one application. */
const lengthKeyOf = (id: string): number => id.length % 64;
const QUEUE_BYTES = 400;
/** The packed value and its entry in a queue. */
const FINISHED_BYTES = 72 + MAP_SLOT_BYTES;
const IN_PROGRESS_BYTES = 500;

const isFinished = ({ state }: Transaction): boolean => FINISHED_STATES.includes(state);

/** Estimated memory use; 0 for undefined. */
export function transactionBytes(transaction: Transaction | undefined): number {
  if (transaction === undefined) return 0;
  if (isFinished(transaction)) return FINISHED_BYTES + flatStringBytes(transaction.transactionalId);
  let bytes = IN_PROGRESS_BYTES + 2 * transaction.transactionalId.length;
  for (const [topic, indexes] of transaction.partitions) bytes += 250 + 2 * topic.length + 40 * indexes.size;
  return bytes;
}

const scratch = Buffer.alloc(51);

/** One byte for each character: a string is the smallest value that V8 has for them. */
function pack(transaction: Transaction): string {
  scratch.writeDoubleLE(transaction.updatedMs, 0);
  scratch.writeDoubleLE(transaction.startMs, 8);
  scratch.writeDoubleLE(transaction.producerId, 16);
  scratch.writeDoubleLE(transaction.previousProducerId, 24);
  scratch.writeDoubleLE(transaction.nextProducerId, 32);
  scratch.writeInt32LE(transaction.timeoutMs, 40);
  scratch.writeInt16LE(transaction.producerEpoch, 44);
  scratch.writeInt16LE(transaction.lastProducerEpoch, 46);
  scratch.writeInt16LE(transaction.transactionVersion, 48);
  scratch[50] = FINISHED_STATES.indexOf(transaction.state);
  return scratch.toString('latin1');
}

function unpack(transactionalId: string, packed: string): Transaction {
  scratch.write(packed, 'latin1');
  return {
    transactionalId,
    producerId: scratch.readDoubleLE(16),
    producerEpoch: scratch.readInt16LE(44),
    previousProducerId: scratch.readDoubleLE(24),
    nextProducerId: scratch.readDoubleLE(32),
    lastProducerEpoch: scratch.readInt16LE(46),
    timeoutMs: scratch.readInt32LE(40),
    state: FINISHED_STATES[scratch[50]!]!,
    partitions: NO_PARTITIONS,
    startMs: scratch.readDoubleLE(8),
    updatedMs: scratch.readDoubleLE(0),
    transactionVersion: scratch.readInt16LE(48),
  };
}

function* unpackAll(ids: readonly string[], packed: readonly string[]): Generator<Transaction> {
  for (let at = 0; at < ids.length; at++) yield unpack(ids[at]!, packed[at]!);
}

/** Finished ids in the order of their last use. */
export class IdleQueue {
  #packed = new Map<string, string>();
  #newestMs = Number.NEGATIVE_INFINITY;
  /** False after the wall clock has gone back. */
  #isSorted = true;
  #sizeBytes = 0;

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get(id: string): Transaction | undefined {
    const packed = this.#packed.get(id);
    return packed === undefined ? undefined : unpack(id, packed);
  }

  /** The id must not be in the queue. */
  add(transaction: Transaction): void {
    this.#isSorted &&= transaction.updatedMs >= this.#newestMs;
    this.#newestMs = transaction.updatedMs;
    this.#packed.set(transaction.transactionalId, pack(transaction));
    this.#sizeBytes += transactionBytes(transaction);
  }

  /** Returns the bytes that it has freed. */
  delete(id: string): number {
    const bytes = this.#packed.delete(id) ? FINISHED_BYTES + flatStringBytes(id) : 0;
    this.#sizeBytes -= bytes;
    return bytes;
  }

  /** Later changes do not affect the result. */
  values(): Iterable<Transaction> {
    return unpackAll([...this.#packed.keys()], [...this.#packed.values()]);
  }

  /** The ids that have not been used after `cutoffMs`, oldest first. */
  *idleAt(cutoffMs: number): Generator<Transaction> {
    if (!this.#isSorted) this.#sort();
    for (const [id, packed] of this.#packed) {
      const transaction = unpack(id, packed);
      if (transaction.updatedMs > cutoffMs) return;
      yield transaction;
    }
  }

  #sort(): void {
    const ids = [...this.#packed.keys()];
    const times = ids.map((id) => this.get(id)!.updatedMs);
    const sorted = new Map<string, string>();
    for (const at of [...ids.keys()].sort((one, other) => times[one]! - times[other]!)) {
      sorted.set(ids[at]!, this.#packed.get(ids[at]!)!);
      this.#newestMs = times[at]!;
    }
    this.#packed = sorted;
    this.#isSorted = true;
  }
}

export class TransactionTable {
  readonly #inProgress = new Map<string, Transaction>();
  /** By the pattern of their ids, or by `lengthKeyOf`. None is empty. */
  readonly #queues = new Map<string | number, IdleQueue>();
  #entryBytes = 0;

  /** Estimated memory use. */
  get sizeBytes(): number {
    return this.#entryBytes + this.#queues.size * QUEUE_BYTES;
  }

  get(id: string): Transaction | undefined {
    return (
      this.#inProgress.get(id) ??
      this.#queues.get(namePatternOf(id))?.get(id) ??
      this.#queues.get(lengthKeyOf(id))?.get(id)
    );
  }

  set(transaction: Transaction): void {
    const id = transaction.transactionalId;
    this.delete(id);
    this.#entryBytes += transactionBytes(transaction);
    if (!isFinished(transaction)) {
      this.#inProgress.set(id, transaction);
      return;
    }
    const pattern = namePatternOf(id);
    const key = this.#queues.has(pattern) || this.#queues.size < PATTERNS_MAX ? pattern : lengthKeyOf(id);
    if (!this.#queues.has(key)) this.#queues.set(key, new IdleQueue());
    this.#queues.get(key)!.add(transaction);
  }

  delete(id: string): void {
    this.#entryBytes -= transactionBytes(this.#inProgress.get(id));
    if (this.#inProgress.delete(id)) return;
    for (const key of [namePatternOf(id), lengthKeyOf(id)]) {
      const queue = this.#queues.get(key);
      this.#entryBytes -= queue?.delete(id) ?? 0;
      if (queue?.sizeBytes === 0) this.#queues.delete(key);
    }
  }

  clear(): void {
    this.#inProgress.clear();
    this.#queues.clear();
    this.#entryBytes = 0;
  }

  /** The transactions that are open or prepared. */
  inProgress(): Iterable<Transaction> {
    return this.#inProgress.values();
  }

  queues(): Iterable<IdleQueue> {
    return this.#queues.values();
  }

  /** The finished ids that have not been used after `cutoffMs`. */
  *idleAt(cutoffMs: number): Generator<Transaction> {
    for (const queue of this.#queues.values()) yield* queue.idleAt(cutoffMs);
  }

  /**
   * The ids at the start of the iteration, whatever changes during it.
   *
   * @param states  If there are any, ids in other states may be left out.
   */
  *values(states: readonly string[] = []): Generator<Transaction> {
    const hasFinished = states.length === 0 || FINISHED_STATES.some((state) => states.includes(state));
    const finished = hasFinished ? Array.from(this.#queues.values(), (queue) => queue.values()) : [];
    yield* [...this.#inProgress.values()];
    for (const transactions of finished) yield* transactions;
  }
}
