/**
 * The topic `_schemas` on any Kafka broker, with an append that succeeds only if nothing was written since the last read.
 *
 * Kafka has no conditional append, but its idempotence provides one. All registries write with the same producer id, and
 * continue the sequence of the last batch that they have read. If another batch came first, the broker rejects the new
 * one as out of order, or drops it as a duplicate. So two registries that both believe they are the writer never decide
 * on the same state. Transactions could fence too, but many small clusters cannot create their topic.
 *
 * The broker forgets a producer after `producer.id.expiration.ms` (a day), so a request must not be delayed that long.
 */
import { ErrorCode } from '../../../../protocol';
import {
  batchPositions,
  buildBatch,
  crcOf,
  isControl,
  lastSequenceOf,
  nextOffsetOf,
  producerEpochOf,
  producerIdOf,
  recordsOf,
} from '../../../../protocol/batch';
import { REGISTRY_PRODUCER_ID } from '../../../base/registry-producer';
import { earliestTimestamp, latestTimestamp, listOffsets } from '../../../client/admin/offsets';
import { gatherReports } from '../../../client/admin/reports';
import type { Cluster, Topic } from '../../../client/cluster';
import type { ClientConnection } from '../../../client/connection';
import { type FetchedPartition, fetchPartition } from '../../../client/consume/fetch-batches';
import { check, ResponseError } from '../../../client/errors';
import { sendBatch } from '../../../client/produce/send-batch';
import { randomOctets } from '../../../client/random';
import { DEFAULT_CONTEXT } from '../../registry/state/names';
import { RegistryState } from '../../registry/state/state';
import type { SchemasRecord } from '../../registry/state/types';

const EPOCH_MAX = 2 ** 15 - 2;
/** On the first record of a batch: a random value by which its writer recognizes it. */
const WRITE_HEADER = 'pyralog.write';
/** A record that every registry skips. */
const EPOCH_KEY = Buffer.from('{"keytype":"NOOP","subject":"pyralog.epoch","magic":0}');
const FETCH_SIZE_BYTES = 1024 * 1024;
/** A reader that has been away for longer may have missed a tombstone that compaction has removed since. */
const ABSENCE_MS_MAX = 3_600_000;

/** The broker has not appended the batch, because its sequence or epoch is not the next one. */
const conflictCodes: ReadonlySet<number> = new Set<number>([
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.DUPLICATE_SEQUENCE_NUMBER,
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.UNKNOWN_PRODUCER_ID,
]);

/** What the next batch must carry. Another object after every batch of a registry. */
interface Turn {
  readonly epoch: number;
  readonly sequence: number;
}

/** The result of reading a topic from its start up to `nextOffset`. */
interface Replica {
  readonly topicId: string;
  readonly state: RegistryState;
  nextOffset: number;
  /** Checksum of the batch before `nextOffset`. */
  lastCrc: number | null;
  /** The leader whose log is known to contain that batch. */
  source: { readonly connection: ClientConnection; readonly leaderEpoch: number } | null;
  turn: Turn;
  readAtMs: number;
}

const emptyReplica = (topicId: string): Replica => ({
  topicId,
  state: new RegistryState(),
  nextOffset: 0,
  lastCrc: null,
  source: null,
  turn: { epoch: 0, sequence: 0 },
  readAtMs: Date.now(),
});

/** The methods throw the errors of the client. Only one `append` may run at a time. */
export class SchemasLog {
  /** Clients may have cached ids up to this one, although the topic has lost them. */
  idFloor = 0;
  readonly #cluster: Cluster;
  readonly #topic: string;
  #replica = emptyReplica('');
  /** Replaces `#replica` once it has caught up. */
  #rebuilt: Replica | null = null;
  #reading: Promise<unknown> = Promise.resolve();
  /** The read that starts after the current one; callers share it. */
  #nextRead: Promise<void> | null = null;
  #ownWrite: { readonly id: Buffer; isInLog: boolean } | null = null;

  constructor(cluster: Cluster, topic: string) {
    this.#cluster = cluster;
    this.#topic = topic;
  }

  get state(): RegistryState {
    return this.#replica.state;
  }

  /** Resolves when `state` has every record that was committed before the call. */
  catchUp(): Promise<void> {
    if (this.#nextRead === null) {
      this.#nextRead = this.#reading.then(() => {
        this.#nextRead = null;
        return this.#onLeader((topic) => this.#readToEnd(topic));
      });
      this.#reading = this.#nextRead.catch(() => {});
    }
    return this.#nextRead;
  }

  /** Pyralog's brokers know which ids to skip after a restore, which may leave no trace in the topic. */
  async raiseIdFloor(): Promise<void> {
    const { reports } = await gatherReports(this.#cluster, 'schema-id-floor', {});
    this.idFloor = Math.max(this.idFloor, ...reports.values());
  }

  /**
   * Call it in the same turn of the event loop in which the records were derived from `state`.
   *
   * @returns  false if they were not appended because `state` was outdated. Either way `state` is current afterwards.
   */
  async append(records: readonly SchemasRecord[]): Promise<boolean> {
    const { turn } = this.#replica;
    const write = { id: randomOctets(16), isInLog: false };
    this.#ownWrite = write;
    const conflict = await this.#produce(records, turn, write.id);
    await this.catchUp();
    if (write.isInLog) return true;
    if (this.#replica.turn === turn) await this.#startEpoch(turn.epoch + 1, conflict);
    return false;
  }

  /**
   * The broker expects a sequence that the log does not show, for instance after compaction. A new epoch starts at 0
   * whatever came before, so its first batch must not decide anything.
   */
  async #startEpoch(epoch: number, cause: ResponseError | null): Promise<void> {
    if (epoch > EPOCH_MAX)
      throw cause ?? new ResponseError(ErrorCode.INVALID_PRODUCER_EPOCH, `Topic ${this.#topic}`);
    const record = { key: EPOCH_KEY, value: null };
    const { turn } = this.#replica;
    const conflict = await this.#produce([record], { epoch, sequence: 0 }, randomOctets(16));
    await this.catchUp();
    // The log does not show the broker's epoch either.
    if (conflict?.errorCode === ErrorCode.INVALID_PRODUCER_EPOCH && this.#replica.turn === turn)
      await this.#startEpoch(epoch + 1, conflict);
  }

  /** Returns the error if it is a conflict. A retry is safe, because the broker drops duplicates. */
  async #produce(
    records: readonly SchemasRecord[],
    turn: Turn,
    writeId: Buffer,
  ): Promise<ResponseError | null> {
    const timestamp = Date.now();
    const batch = buildBatch({
      records: records.map(({ key, value }, index) => ({
        key,
        value,
        timestamp,
        headers: index === 0 ? [{ key: WRITE_HEADER, value: writeId }] : [],
      })),
      producerId: REGISTRY_PRODUCER_ID,
      producerEpoch: turn.epoch,
      baseSequence: turn.sequence,
    });
    const topic = this.#topic;
    const { errorCode, errorMessage } = await sendBatch(this.#cluster, {
      topic,
      partition: 0,
      records: batch,
    });
    if (conflictCodes.has(errorCode)) return new ResponseError(errorCode, `Topic ${topic}`, errorMessage);
    check(errorCode, `Topic ${topic}`, errorMessage);
    return null;
  }

  #onLeader<T>(operation: (topic: Topic) => Promise<T>): Promise<T> {
    const cluster = this.#cluster;
    return cluster.retrying(
      async () => {
        try {
          const topic = (await cluster.describeOnce([this.#topic])).topics.find(
            ({ name }) => name === this.#topic,
          )!;
          check(topic.errorCode, `Topic ${topic.name}`);
          if (topic.partitions[0]!.leaderId < 0) check(ErrorCode.LEADER_NOT_AVAILABLE, `Topic ${topic.name}`);
          return await operation(topic);
        } catch (error) {
          cluster.forget();
          throw error;
        }
      },
      () => true,
    );
  }

  async #readToEnd(topic: Topic): Promise<void> {
    // Unlike a fetch, ListOffsets never reports the lower high watermark of a new leader (KIP-207).
    const endOffset = (await listOffsets(this.#cluster, topic, latestTimestamp, [0])).get(0)!;
    const { nextOffset, readAtMs, topicId } = this.#rebuilt ?? this.#replica;
    if (
      topicId !== topic.id ||
      nextOffset > endOffset ||
      Date.now() - readAtMs > ABSENCE_MS_MAX ||
      !(await this.#isInLog(topic, this.#rebuilt ?? this.#replica))
    )
      this.#rebuilt = emptyReplica(topic.id);
    const replica = this.#rebuilt ?? this.#replica;
    while (replica.nextOffset < endOffset) await this.#fetch(topic, replica, endOffset);
    replica.readAtMs = Date.now();
    if (this.#rebuilt === null) return;
    this.idFloor = Math.max(this.idFloor, this.state.maxId(DEFAULT_CONTEXT));
    [this.#replica, this.#rebuilt] = [replica, null];
  }

  /** After an election or a new connection the log may be another history, even with the same offsets and epochs. */
  async #isInLog(topic: Topic, replica: Replica): Promise<boolean> {
    const { leaderEpoch, leaderId } = topic.partitions[0]!;
    const connection = await this.#cluster.broker(leaderId);
    const { lastCrc, nextOffset, source } = replica;
    if (lastCrc === null || (source?.connection === connection && source.leaderEpoch === leaderEpoch))
      return true;
    const { records } = await this.#fetchAt(topic, nextOffset - 1, 1);
    const isSame =
      records.length > 0 && nextOffsetOf(records, 0) === nextOffset && crcOf(records, 0) === lastCrc;
    if (isSame) replica.source = { connection, leaderEpoch };
    return isSame;
  }

  async #fetchAt(topic: Topic, offset: number, sizeBytesMax: number): Promise<FetchedPartition> {
    const data = await fetchPartition(
      await this.#cluster.broker(topic.partitions[0]!.leaderId),
      { topic: topic.name, partition: 0, offset },
      { isCommittedOnly: false, waitMs: 0, sizeBytesMax },
    );
    if (data !== 'throttled') return data;
    // The caller retries OFFSET_NOT_AVAILABLE.
    throw new ResponseError(
      ErrorCode.OFFSET_NOT_AVAILABLE,
      `Topic ${topic.name}, offset ${offset}`,
      'a quota throttles the reads',
    );
  }

  async #fetch(topic: Topic, replica: Replica, endOffset: number): Promise<void> {
    const fetchOffset = replica.nextOffset;
    const data = await this.#fetchAt(topic, fetchOffset, FETCH_SIZE_BYTES);
    const about = `Topic ${topic.name}, offset ${fetchOffset}`;
    if (data.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
      const startOffset = (await listOffsets(this.#cluster, topic, earliestTimestamp, [0])).get(0)!;
      replica.nextOffset = Math.max(fetchOffset, startOffset);
    }
    for (const at of batchPositions(data.records)) this.#apply(replica, data.records, at);
    if (replica.nextOffset === fetchOffset)
      check(
        ErrorCode.OFFSET_NOT_AVAILABLE,
        about,
        `the broker sent no records, although its log ends at ${endOffset}`,
      );
  }

  #apply(replica: Replica, batches: Buffer, at: number): void {
    if (nextOffsetOf(batches, at) <= replica.nextOffset) return;
    const own = this.#ownWrite;
    for (const record of isControl(batches, at) ? [] : recordsOf(batches, at)) {
      if (record.offset < replica.nextOffset || record.key?.equals(EPOCH_KEY)) continue;
      replica.state.apply(record, record.offset, record.timestamp);
      if (own !== null && record.headers.some(({ value }) => value?.equals(own.id))) own.isInLog = true;
    }
    replica.nextOffset = nextOffsetOf(batches, at);
    replica.lastCrc = crcOf(batches, at);
    if (producerIdOf(batches, at) === REGISTRY_PRODUCER_ID)
      replica.turn = {
        epoch: producerEpochOf(batches, at),
        sequence: (lastSequenceOf(batches, at) + 1) % 2 ** 31,
      };
  }
}
