/** Writes a random history of producers and transactions to a partition, and knows what every replica must make of it. */
import assert from 'node:assert/strict';
import { ErrorCode } from '../../protocol';
import { buildEndMarker } from '../../protocol/batch';
import { SINGLE_BROKER_GUARD } from '../../src/base/deletion-guard';
import { defaultBrokerConfig } from '../../src/config/broker-config';
import type { Host } from '../../src/host/host';
import { expireProducers, proposeLogStart } from '../../src/partition/replica/commands';
import type { PartitionReplica } from '../../src/partition/replica/partition';
import { Cleaner } from '../../src/partition/upkeep/cleaner';
import { cleanerSettingsOf } from '../../src/partition/upkeep/cleaning';
import type { AbortedTransaction } from '../../storage';
import { SeededRandom } from '../sim/random';
import { CommittedReader } from './committed-reader';
import { lineLogger, textBatch, topicConfig } from './fixtures';
import type { PartitionClient } from './partition-world';

const FIRST_TIMESTAMP = 1_700_000_000_000;

/** Each segment has about three batches, and markers are removed as early as possible. */
export const RANDOM_LOG_CONFIG = topicConfig({
  'cleanup.policy': 'compact,delete',
  'segment.bytes': '250',
  'delete.retention.ms': '0',
});

export const endMarker = (
  producerId: number,
  isCommit: boolean,
  producerEpoch = 0,
  timestampMs = FIRST_TIMESTAMP,
): Buffer => buildEndMarker({ producerId, producerEpoch, isCommit, coordinatorEpoch: 1, timestampMs });

/** Compacts all but the last segment. */
export function compact(client: PartitionClient, host: Host, replica: PartitionReplica): void {
  let isDone = false;
  const settings = () => cleanerSettingsOf(defaultBrokerConfig());
  const cleaner = new Cleaner({
    guard: SINGLE_BROKER_GUARD,
    host,
    logger: lineLogger(),
    replicas: () => [replica],
    settings,
  });
  cleaner.clean(replica, () => {
    isDone = true;
  });
  client.until(() => isDone);
  cleaner.close();
}

/** The offsets of the records that a read_committed consumer gets. */
export function committedOffsets(
  client: PartitionClient,
  replica: PartitionReplica,
  sizeBytesMax = 1 << 20,
): number[] {
  const offsets: number[] = [];
  const request = { isolation: 'read_committed', readsFollowers: true, sizeBytesMax } as const;
  for (let next = replica.startOffset; next >= 0 && next < replica.lastStableOffset;) {
    const outcome = client.fetch(replica, next, request);
    assert.equal(outcome.errorCode, ErrorCode.NONE);
    next = new CommittedReader(({ offset }, isCommitted) => isCommitted && offsets.push(offset)).take(
      outcome,
    );
    outcome.release();
  }
  return offsets;
}

interface Written {
  readonly offset: number;
  readonly key: number;
}

interface Writer {
  readonly id: number;
  /** A coordinator's batches are transactional, and have no sequence. */
  readonly kind: 'idempotent' | 'transactional' | 'coordinator';
  epoch: number;
  sequence: number;
  open: Written[];
}

export class RandomLog {
  readonly random: SeededRandom;
  readonly #client: PartitionClient;
  readonly #writers: readonly Writer[];
  readonly #committed: Written[] = [];
  readonly #aborted: AbortedTransaction[] = [];
  #timestamp = FIRST_TIMESTAMP;

  constructor(client: PartitionClient, seed: number) {
    this.#client = client;
    this.random = new SeededRandom(seed);
    const kinds = ['idempotent', 'transactional', 'transactional', 'coordinator', 'coordinator'] as const;
    this.#writers = kinds.map((kind, id) => ({ id, kind, epoch: 0, sequence: 0, open: [] }));
  }

  /** Commits at most one entry. */
  step(leader: PartitionReplica): void {
    const { random } = this;
    const writer = random.pick(this.#writers);
    this.#timestamp++;
    if (random.chance(0.05)) expireProducers(leader, this.#timestamp - random.below(10));
    else if (random.chance(0.06))
      proposeLogStart(leader, random.between(leader.startOffset, leader.highWatermark));
    else if (writer.kind !== 'idempotent' && random.chance(writer.open.length > 0 ? 0.5 : 0.1))
      this.#end(leader, writer);
    else this.#write(leader, writer);
    this.#client.until(() => leader.membership.appliedIndex === leader.membership.node!.lastIndex);
  }

  /** Compares a replica that has applied everything with the history. */
  check(replica: PartitionReplica): void {
    const { highWatermark, lastStableOffset, startOffset } = replica;
    assert.equal(lastStableOffset, Math.max(startOffset, this.#firstUnstableOffset(highWatermark)));
    const isReadable = ({ offset }: Written): boolean => offset >= startOffset && offset < lastStableOffset;
    const committed = this.#committed.filter(isReadable).sort((one, other) => one.offset - other.offset);
    const lastOffsets = new Map(committed.map(({ key, offset }) => [key, offset]));
    const read = committedOffsets(this.#client, replica, this.random.pick([1, 1 << 20]));
    const kept = committed.filter(
      ({ key, offset }) => read.includes(offset) || lastOffsets.get(key) === offset,
    );
    assert.deepEqual(
      read,
      kept.map(({ offset }) => offset),
    );
    // librdkafka needs exactly one entry for each marker. Compaction drops the entries that have no records.
    const listed = replica.producers.abortedBetween(0, Number.POSITIVE_INFINITY);
    const shown = (list: readonly AbortedTransaction[]): string[] =>
      list.map(({ lastOffset, producerId }) => `${producerId} at ${lastOffset}`).sort();
    const isExpected = ({ lastOffset }: AbortedTransaction): boolean =>
      lastOffset >= startOffset && listed.some((each) => each.lastOffset === lastOffset);
    assert.deepEqual(shown(listed), shown(this.#aborted.filter(isExpected)));
  }

  #firstUnstableOffset(endOffset: number): number {
    return Math.min(...this.#writers.map(({ open }) => open[0]?.offset ?? endOffset));
  }

  #write(leader: PartitionReplica, writer: Writer): void {
    if (writer.open.length === 0) this.#maybeBumpEpoch(writer);
    const { epoch, id, kind } = writer;
    const key = this.random.below(12);
    const producer = `${id}/${epoch}/${kind === 'coordinator' ? -1 : writer.sequence++}`;
    const isTransactional = kind !== 'idempotent';
    const batch = textBatch(`${key}=v`, { producer, isTransactional, timestamp: this.#timestamp });
    (isTransactional ? writer.open : this.#committed).push({ key, offset: this.#append(leader, batch) });
  }

  #end(leader: PartitionReplica, writer: Writer): void {
    this.#maybeBumpEpoch(writer);
    const { epoch, id: producerId, open } = writer;
    // An expired producer is known again from this marker on, without its sequence.
    if (leader.producers.epochOf(producerId) < 0) writer.sequence = 0;
    const isCommit = this.random.chance(0.5);
    const lastOffset = this.#append(leader, endMarker(producerId, isCommit, epoch, this.#timestamp));
    writer.open = [];
    const lastStableOffset = this.#firstUnstableOffset(lastOffset + 1);
    if (isCommit) this.#committed.push(...open);
    else if (open.length > 0)
      this.#aborted.push({ producerId, firstOffset: open[0]!.offset, lastOffset, lastStableOffset });
  }

  #maybeBumpEpoch(writer: Writer): void {
    if (!this.random.chance(0.2)) return;
    writer.epoch++;
    writer.sequence = 0;
  }

  #append(leader: PartitionReplica, batch: Buffer): number {
    const { baseOffset, errorCode, errorMessage } = this.#client.append(leader, batch, {
      origin: 'coordinator',
    });
    assert.equal(errorCode, ErrorCode.NONE, `${errorCode}: ${errorMessage}`);
    return baseOffset;
  }
}
