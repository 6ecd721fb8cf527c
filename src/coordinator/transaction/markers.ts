/** Writes the markers of a decided transaction, retrying until every partition has one. */

import { ErrorCode, type WriteTxnMarkersRequest } from '../../../protocol';
import type { MonotonicClock, Timer } from '../../host/host';
import type { RespondWhen } from '../../replicated/machine';
import { about } from '../../telemetry/about';
import type { Logger } from '../../telemetry/logger';
import type { TransactionBrokers } from './brokers';
import { eachPartition, type Transaction } from './transaction';
import type { TopicPartition } from './types';

const PAUSE_MS_MAX = 1_000;

export interface MarkersContext {
  readonly brokers: TransactionBrokers;
  readonly clock: MonotonicClock;
  readonly logger: Logger;
  /** Backoff before the first retry; it doubles with each further retry. */
  readonly retryMs: number;
  readonly respondWhen: RespondWhen;
}

/** Does this response end the work for its partition? */
function isFinal(errorCode: number): boolean {
  switch (errorCode) {
    case ErrorCode.NONE:
    // The partition has a newer epoch: the marker was written, and the response was lost.
    case ErrorCode.INVALID_PRODUCER_EPOCH:
    case ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT:
      return true;
    default:
      return false;
  }
}

/** The markers of one transaction. */
export class Markers {
  readonly #transaction: Transaction;
  readonly #coordinatorEpoch: number;
  readonly #context: MarkersContext;
  readonly #written: () => void;
  /** Partitions without a marker, by topic. Contains no empty sets. */
  readonly #missing: Map<string, Set<number>>;
  #underWay = 0;
  #timer: Timer | null = null;
  #isOver = false;
  #isFencingTold = false;
  #pauseMs: number;

  /** @param written  Called once, possibly before `send` returns. */
  constructor(
    transaction: Transaction,
    coordinatorEpoch: number,
    context: MarkersContext,
    written: () => void,
  ) {
    this.#transaction = transaction;
    this.#coordinatorEpoch = coordinatorEpoch;
    this.#context = context;
    this.#written = written;
    this.#pauseMs = context.retryMs;
    this.#missing = new Map([...transaction.partitions].map(([topic, indexes]) => [topic, new Set(indexes)]));
  }

  get missing(): ReadonlyMap<string, ReadonlySet<number>> {
    return this.#missing;
  }

  send(): void {
    this.#timer = null;
    const byLeader = new Map<number, TopicPartition[]>();
    const unknown: TopicPartition[] = [];
    for (const partition of eachPartition(this.#missing)) {
      const leaderId = this.#context.brokers.leaderOf(partition);
      if (leaderId === null) unknown.push(partition);
      else if (leaderId >= 0) byLeader.set(leaderId, [...(byLeader.get(leaderId) ?? []), partition]);
    }
    this.#underWay = byLeader.size + 1;
    for (const [leaderId, partitions] of byLeader) this.#request(leaderId, partitions);
    if (unknown.length === 0) return this.#responded();
    this.#context.brokers.findDeleted(unknown, (deleted) => this.#omit(deleted));
  }

  /** Another coordinator continues, or this one starts again. */
  cancel(): void {
    this.#isOver = true;
    this.#timer?.cancel();
  }

  #request(leaderId: number, partitions: readonly TopicPartition[]): void {
    const { producerEpoch, producerId, state, transactionVersion } = this.#transaction;
    const topics = new Map<string, number[]>();
    for (const { topic, partition } of partitions)
      topics.set(topic, [...(topics.get(topic) ?? []), partition]);
    const request: WriteTxnMarkersRequest = {
      markers: [
        {
          producerId,
          producerEpoch,
          transactionResult: state === 'PrepareCommit',
          topics: [...topics].map(([name, partitionIndexes]) => ({ name, partitionIndexes })),
          coordinatorEpoch: this.#coordinatorEpoch,
          transactionVersion,
        },
      ],
    };
    const { respondWhen, brokers } = this.#context;
    brokers.writeTxnMarkers(leaderId, request, respondWhen, (response) => {
      if (this.#isOver) return;
      const readOnly: TopicPartition[] = [];
      for (const { name: topic, partitions: results } of response?.markers[0]?.topics ?? []) {
        for (const { partitionIndex: partition, errorCode } of results) {
          if (isFinal(errorCode)) this.#done({ topic, partition });
          else if (errorCode === ErrorCode.TRANSACTION_COORDINATOR_FENCED) this.#fenced(topic, partition);
          else if (errorCode === ErrorCode.POLICY_VIOLATION) readOnly.push({ topic, partition });
        }
      }
      if (readOnly.length === 0) return this.#responded();
      // A mirror has an open transaction with this producer id. It is the source's, unless the leader has missed a promotion.
      brokers.findMirrored(readOnly, (mirrored) => this.#omit(mirrored));
    });
  }

  #omit(partitions: readonly TopicPartition[]): void {
    for (const partition of partitions) this.#done(partition);
    this.#responded();
  }

  /** A newer coordinator has taken over; this one stops when it loses its log. */
  #fenced(topic: string, partition: number): void {
    if (this.#isFencingTold) return;
    this.#isFencingTold = true;
    const { transactionalId } = this.#transaction;
    about(this.#context.logger, { topic, transaction: transactionalId }).warn(
      `${topic}-${partition} knows a newer coordinator of transactional id ${JSON.stringify(transactionalId)}`,
    );
  }

  #done({ topic, partition }: TopicPartition): void {
    const indexes = this.#missing.get(topic);
    indexes?.delete(partition);
    if (indexes?.size === 0) this.#missing.delete(topic);
  }

  #responded(): void {
    this.#underWay--;
    if (this.#underWay > 0 || this.#isOver) return;
    if (this.#missing.size === 0) {
      this.#isOver = true;
      this.#written();
      return;
    }
    const retry = (): void => {
      if (!this.#isOver) this.send();
    };
    this.#timer = this.#context.clock.after(this.#pauseMs, () => {
      const partitions = [...eachPartition(this.#missing)];
      if (this.#context.brokers.maybeAwaitElections?.(partitions, retry) !== true) retry();
    });
    this.#pauseMs = Math.min(this.#pauseMs * 2, PAUSE_MS_MAX);
  }
}
