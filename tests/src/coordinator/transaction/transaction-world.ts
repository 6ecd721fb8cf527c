/**
 * A transaction coordinator over one real partition on a simulated disk. The transcript defines the other
 * brokers, their partitions and responses; the requests to them are printed.
 */
import assert from 'node:assert/strict';
import { decodeTransactionRecord, ErrorCode, encodeTransactionRecord, errorName } from '../../../../protocol';
import { buildBatch } from '../../../../protocol/batch';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import type { TransactionBrokers } from '../../../../src/coordinator/transaction/brokers';
import { LocalTransactionCoordinator } from '../../../../src/coordinator/transaction/coordinator';
import type { InitialisedProducer, TopicPartition } from '../../../../src/coordinator/transaction/types';
import { lineLogger, topicConfig } from '../../../support/fixtures';
import { testBudget } from '../../../support/memory-budget';
import { type PartitionHome, PartitionWorld, RecordFeed } from '../../../support/partition-world';

/** Enough for every synced write, too short for any timeout. */
const SETTLE_MS = 10;

const states = ['Empty', 'Ongoing', 'PrepareCommit', 'PrepareAbort', 'CompleteCommit', 'CompleteAbort'];

/** An id whose last transaction is over. */
const idle = {
  nextProducerId: -1,
  transactionTimeoutMs: 60_000,
  transactionStatus: states.indexOf('Empty'),
  transactionPartitions: null,
  transactionLastUpdateTimestampMs: 0,
  transactionStartTimestampMs: -1,
};

type Write = Parameters<TransactionBrokers['writeTxnMarkers']>;

export class TransactionWorld {
  readonly partitions: PartitionHome;
  coordinator!: LocalTransactionCoordinator;
  /** Lines since the last call of `take`. */
  readonly lines: string[] = [];
  /** Level of `transaction.version`. */
  level = 2;
  nextProducerId = 5;
  /** How long it takes to get a producer id. */
  allocationMs = 0;
  /** Node ids by `topic-partition`; -1: no leader, null: deleted. Broker 0 leads all others. */
  readonly leaders = new Map<string, number | null>();
  /** Responses of brokers to markers: an error, or none. */
  readonly moods = new Map<number, ErrorCode | 'silent' | 'lost'>();
  /** The producer id and epoch of each client. */
  readonly producers = new Map<string, { producerId: number; producerEpoch: number }>();
  #overrides: Readonly<Record<string, string>>;
  readonly #feed: RecordFeed;

  constructor(
    overrides: Readonly<Record<string, string>> = {},
    partitions: PartitionHome = new PartitionWorld(),
  ) {
    this.#overrides = overrides;
    this.partitions = partitions;
    this.#feed = new RecordFeed(this.partitions, recordText);
    this.#start();
  }

  #start(): void {
    const { host } = this.partitions.machine;
    this.coordinator = new LocalTransactionCoordinator({
      memory: testBudget(),
      host,
      config: defaultBrokerConfig(this.#overrides),
      logger: lineLogger(this.lines),
      brokers: this.#brokers(),
      allocateProducerId: (done) => {
        const allocate = () => done({ errorCode: ErrorCode.NONE, producerId: this.nextProducerId++ });
        if (this.allocationMs === 0) allocate();
        else host.monotonic.after(this.allocationMs, allocate);
      },
      transactionVersion: () => this.level,
      onInherited: () => {},
    });
    this.coordinator.attach(0, 1, this.partitions.create(0, topicConfig()), () => 1 << 20);
  }

  /** Writes the record of an id with this epoch, as after that many starts of its client. */
  knowEpoch(transactionalId: string, producerEpoch: number): void {
    const { coordinator, nextProducerId: producerId } = this;
    this.nextProducerId++;
    coordinator.detach();
    const value = { ...idle, producerId, producerEpoch, previousProducerId: producerId };
    const record = encodeTransactionRecord('TransactionLog', { transactionalId }, value);
    const batch = buildBatch({ records: [{ ...record, timestamp: 0 }] });
    this.partitions.create().propose(batch, () => {});
    this.settle();
    this.#start();
  }

  restart(kind: 'power' | 'process'): void {
    this.partitions.crash(kind);
    this.#start();
  }

  settle(): void {
    this.partitions.pass(SETTLE_MS);
  }

  #brokers(): TransactionBrokers {
    return {
      leaderOf: ({ topic, partition }: TopicPartition) => {
        const leaderId = this.leaders.get(`${topic}-${partition}`);
        return leaderId === undefined ? 0 : leaderId;
      },
      findDeleted: (partitions, done) => done(partitions),
      findMirrored: (_partitions, done) => done([]),
      isOnlyHere: () => false,
      partitionCountOf: () => 1,
      writeTxnMarkers: (nodeId, request, _answersWhen, done) => this.#write(nodeId, request, done),
      addPartitionsToTxn: () => assert.fail('a coordinator asks no coordinator'),
    };
  }

  /** Other brokers respond after a moment, as over a network. */
  #write(nodeId: Write[0], { markers }: Write[1], done: Write[3]): void {
    const mood = this.moods.get(nodeId) ?? ErrorCode.NONE;
    const [marker] = markers;
    assert(marker !== undefined && markers.length === 1);
    const { coordinatorEpoch, producerEpoch, producerId, topics, transactionResult, transactionVersion } =
      marker;
    const topicPartitions = topics.flatMap(({ name, partitionIndexes }) =>
      partitionIndexes.map((at) => `${name}-${at}`),
    );
    this.lines.push(
      `> broker ${nodeId}: ${transactionResult ? 'commit' : 'abort'} ${producerId}/${producerEpoch} ` +
        `v${transactionVersion} of coordinator ${coordinatorEpoch} in ${topicPartitions.join(' ')}`,
    );
    if (mood === 'silent') return;
    const { host } = this.partitions.machine;
    host.monotonic.after(1, () => {
      if (mood === 'lost') return done(null);
      done({
        markers: [
          {
            producerId: Number(producerId),
            topics: topics.map(({ name, partitionIndexes }) => ({
              name,
              partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode: mood })),
            })),
          },
        ],
      });
    });
  }

  /** Prints the response when it comes, and keeps the producer's id and epoch from it. */
  told(transactionalId: string, what: string, { errorCode, ...producer }: InitialisedProducer): void {
    const isKnown = errorCode === ErrorCode.NONE && producer.producerId >= 0;
    if (isKnown) this.producers.set(transactionalId, producer);
    const has = isKnown ? ` has ${producer.producerId}/${producer.producerEpoch}` : '';
    this.lines.push(`${transactionalId} ${what}: ${errorName(errorCode)}${has}`);
  }

  /** Records that were written since the last call. */
  newRecords(): string[] {
    return this.#feed.take();
  }

  takeLines(): string[] {
    return this.lines.splice(0);
  }
}

/** Times are those at the moment of the record, where they are not that moment. */
function recordText(key: Buffer, value: Buffer | null, writtenMs: number): string {
  const record = decodeTransactionRecord(key, value)!;
  const { transactionalId } = record.key;
  if (record.value === null) return `${transactionalId} deleted`;
  const kept = record.value;
  const topicPartitions = (kept.transactionPartitions ?? []).flatMap(({ topic, partitionIds }) =>
    partitionIds.map((at) => `${topic}-${at}`),
  );
  const next = kept.nextProducerId === -1 ? '' : ` next ${kept.nextProducerId}`;
  const state = states[kept.transactionStatus];
  const endsMs = kept.transactionStartTimestampMs + kept.transactionTimeoutMs;
  const words = [
    `${kept.producerId}/${kept.producerEpoch}${next}`,
    state,
    ...topicPartitions,
    ...(state === 'Ongoing' ? [`for ${Math.round((endsMs - writtenMs) / 1000)} s`] : []),
    ...(kept.transactionLastUpdateTimestampMs === writtenMs
      ? []
      : [`changed at ${kept.transactionLastUpdateTimestampMs - writtenMs} ms`]),
  ];
  return `${transactionalId} v${value!.readInt16BE(0)} ${words.join(' ')}`;
}
