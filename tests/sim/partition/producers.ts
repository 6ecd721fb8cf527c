/**
 * Idempotent producers of replicated partitions. Each has one batch in flight and
 * retries until it has an answer.
 */
import assert from 'node:assert/strict';
import { ErrorCode, errorName } from '../../../protocol';
import type { AppendOutcome } from '../../../src/partition/types';
import { textBatch } from '../../support/fixtures';
import type { PartitionCluster } from '../../support/partition-cluster';
import { defaultAppend, TOPIC_ID } from '../../support/partition-world';
import type { SeededRandom } from '../random';
import type { PartitionLedger } from './ledger';

interface Batch {
  readonly firstNumber: number;
  readonly words: readonly string[];
  requestedMs: number;
  /** Counts the attempts: answers to older ones are ignored. */
  attempt: number;
}

export interface Producer {
  readonly id: number;
  readonly partition: number;
  nextNumber: number;
  batch: Batch | null;
}

/** After this time a client retries: its connection may be gone. */
const CLIENT_TIMEOUT_MS = 2_000;
/** The same while there are no faults. */
const CALM_TIMEOUT_MS = 1_500;

export class PartitionProducers {
  acknowledgedCount = 0;
  refusedCount = 0;
  readonly all: readonly Producer[];
  readonly #cluster: PartitionCluster;
  readonly #ledger: PartitionLedger;
  readonly #random: SeededRandom;

  constructor(
    cluster: PartitionCluster,
    ledger: PartitionLedger,
    random: SeededRandom,
    partitionCount: number,
  ) {
    this.#cluster = cluster;
    this.#ledger = ledger;
    this.#random = random;
    this.all = Array.from({ length: random.between(1, 6) }, (_, at) => {
      return { id: at + 1, partition: random.below(partitionCount), nextNumber: 0, batch: null };
    });
  }

  /** No producer waits for an answer. */
  get areDone(): boolean {
    return this.all.every(({ batch }) => batch === null);
  }

  /** Some idle producers begin a batch. */
  produce(): void {
    for (const producer of this.all) {
      if (producer.batch !== null) this.#sendAgain(producer, producer.batch, CLIENT_TIMEOUT_MS);
      else if (this.#random.chance(0.5)) this.begin(producer);
    }
  }

  /** No producer begins a batch; those with one in flight retry until it is answered. */
  finish(): void {
    for (const producer of this.all) {
      if (producer.batch !== null) this.#sendAgain(producer, producer.batch, CALM_TIMEOUT_MS);
    }
  }

  begin(producer: Producer): void {
    const words = Array.from(
      { length: this.#random.between(1, 3) },
      (_, at) => `${producer.id}.${producer.nextNumber + at}`,
    );
    const batch = { firstNumber: producer.nextNumber, words, requestedMs: -1, attempt: 0 };
    producer.batch = batch;
    producer.nextNumber += words.length;
    this.#send(producer, batch);
  }

  #sendAgain(producer: Producer, batch: Batch, timeoutMs: number): void {
    const { nowMs } = this.#cluster.scheduler;
    if (batch.requestedMs < 0 || nowMs - batch.requestedMs >= timeoutMs) this.#send(producer, batch);
  }

  /** Sends to the node that seems to lead. */
  #send(producer: Producer, batch: Batch): void {
    const replicaOn = (id: number) =>
      this.#cluster.nodes[id - 1]?.partitions?.get(TOPIC_ID, producer.partition);
    const running = this.#cluster.nodes.filter(({ isRunning }) => isRunning);
    const leaders = running.filter(({ id }) => replicaOn(id)?.isLeader === true);
    // Sometimes a client has stale metadata.
    const target = leaders.length > 0 && this.#random.chance(0.95) ? this.#random.pick(leaders) : undefined;
    const replica = replicaOn((target ?? running[0])?.id ?? -1);
    if (replica === undefined) return;
    batch.requestedMs = this.#cluster.scheduler.nowMs;
    const attempt = ++batch.attempt;
    const records = textBatch(batch.words.join(' '), { producer: `${producer.id}/0/${batch.firstNumber}` });
    const done = (outcome: AppendOutcome): void => {
      if (producer.batch !== batch || batch.attempt !== attempt) return;
      this.#responded(producer, batch, outcome);
    };
    replica.append({ ...defaultAppend, records, timeoutMs: 1_000 }, { ordered() {}, done });
  }

  #responded(producer: Producer, batch: Batch, { errorCode, baseOffset }: AppendOutcome): void {
    if (errorCode !== ErrorCode.NONE) {
      assert(RETRIABLE.has(errorCode), `${errorName(errorCode)} for ${batch.words}`);
      this.refusedCount++;
      batch.requestedMs = -1;
      return;
    }
    producer.batch = null;
    this.acknowledgedCount++;
    this.#ledger.acknowledge(producer.partition, baseOffset, batch.words);
  }
}

/** Errors after which a client retries. */
const RETRIABLE: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
  ErrorCode.REQUEST_TIMED_OUT,
  // A damaged leader, until another one leads.
  ErrorCode.KAFKA_STORAGE_ERROR,
]);
