/**
 * Writes a new log from batches that keep their offsets, into the stores of stopped nodes. All replicas get the same
 * entries: the membership, the batches, and an empty entry that begins a term above all their leader epochs.
 */
import {
  baseOffsetOf,
  buildBatch,
  leaderEpochOf,
  maxTimestampOf,
  nextOffsetOf,
  setLeaderEpoch,
  sizeBytesOf,
} from '../../protocol/batch';
import { bootstrapMembership, encodeMembership, type Membership, type ReplicaId } from '../../raft';
import {
  EntryKind,
  type LeaderEpoch,
  type LogConfig,
  type LogEntry,
  type LogKey,
  type LogRebuild,
  type LogStore,
} from '../../storage';
import { encodeSavedState } from '../partition/log/saved-state';
import { highestIssuedId } from '../partition/producers/issued-ids';
import { infoOf } from '../partition/producers/producer-entry';
import { encodeProducerExpiry } from '../partition/producers/producer-snapshot';
import { ProducerState } from '../partition/producers/producer-state';
import { promised } from './offline-store';

/** The broker applies the settings of the topic when it opens the log. */
const LOG_CONFIG: LogConfig = { segmentSizeBytesMax: 1 << 30, segmentAgeMsMax: Number.MAX_SAFE_INTEGER };
/** Idle producers are expired whenever their state has grown by this much. */
const PRODUCERS_SIZE_BYTES = 4 << 20;

export interface LoadedLog {
  readonly key: LogKey;
  readonly stores: readonly LogStore[];
  /** All replicas, if some of them are written elsewhere. Default: those of `stores`. */
  readonly replicas?: readonly ReplicaId[];
  /** May lie inside the first batch, or in a gap before it. Batches that end below it are skipped. */
  readonly startOffset: number;
  /** Producers that have been idle since this time are forgotten. */
  readonly producerCutoffMs: number;
  /** Retention deletes whole segments, so they must end where a broker would have ended them. */
  readonly limits?: LogConfig | undefined;
}

export class LogLoader {
  readonly producers = new ProducerState();
  /** The highest producer id that a broker can have issued; -1 if none. */
  producerIdMax = -1;
  /** Offsets between batches that no batch has. */
  gapCount = 0;
  readonly #log: LoadedLog;
  readonly #membership: Membership;
  readonly #epochs: LeaderEpoch[] = [];
  #rebuilds: readonly LogRebuild[] = [];
  #entries: LogEntry[] = [];
  #index = 0;
  #term = 0;
  #nextOffset: number;
  #compactedIndex = 0;
  #expireAtSizeBytes = PRODUCERS_SIZE_BYTES;

  constructor(log: LoadedLog) {
    this.#log = log;
    this.#nextOffset = log.startOffset;
    this.#membership = bootstrapMembership(
      log.replicas ?? log.stores.map(({ identity: { nodeId, incarnation } }) => ({ nodeId, incarnation })),
    );
  }

  get nextOffset(): number {
    return this.#nextOffset;
  }

  /** The leader epoch of the last batch. */
  get term(): number {
    return this.#term;
  }

  /**
   * @param batches  Whole batches with ascending offsets, perhaps with gaps. A leader epoch is raised in place if it is
   *   below the previous one, or below 1: term 0 has no leader.
   */
  async add(batches: Buffer, startsSegment = false): Promise<void> {
    if (startsSegment) for (const rebuild of this.#rebuilds) rebuild.roll();
    const { segmentAgeMsMax } = this.#log.limits ?? LOG_CONFIG;
    let firstTimestamp = -1;
    for (let at = 0; at < batches.length; at += sizeBytesOf(batches, at)) {
      const nextOffset = nextOffsetOf(batches, at);
      if (nextOffset <= this.#log.startOffset) continue;
      const baseOffset = baseOffsetOf(batches, at);
      const term = Math.max(leaderEpochOf(batches, at), this.#term, 1);
      setLeaderEpoch(batches, at, term);
      const bytes = batches.subarray(at, at + sizeBytesOf(batches, at));
      // The store begins a segment only between two writes.
      const isLate = firstTimestamp >= 0 && maxTimestampOf(bytes, 0) - firstTimestamp > segmentAgeMsMax;
      if (isLate) await this.#write();
      if (isLate || firstTimestamp < 0) firstTimestamp = maxTimestampOf(bytes, 0);
      this.#push(EntryKind.batch, term, baseOffset, nextOffset, bytes);
      const info = infoOf(batches, at);
      if (info === null) continue;
      this.producerIdMax = highestIssuedId(this.producerIdMax, info.producerId);
      this.producers.append(this.#index, info);
      this.producers.applyTo(this.#index);
    }
    if (this.producers.sizeBytes > this.#expireAtSizeBytes) {
      this.#expireProducers();
      this.#expireAtSizeBytes = 2 * this.producers.sizeBytes + PRODUCERS_SIZE_BYTES;
    }
    await this.#write();
  }

  /**
   * The log is durable when this resolves. One that never had a record is left to the broker to create.
   *
   * @param term  Above the leader epoch of every batch.
   */
  async finish(endOffset: number, term: number): Promise<void> {
    if (endOffset === 0) return;
    const { key, startOffset, stores } = this.#log;
    // A consumer crosses a gap only towards a batch, so without one it would never reach the end.
    if (endOffset > this.#nextOffset)
      await this.add(buildBatch({ baseOffset: endOffset - 1, lastOffsetDelta: 0, records: [] }));
    this.#expireProducers();
    this.#push(EntryKind.noop, term, endOffset, endOffset, Buffer.alloc(0));
    await this.#write();
    this.producers.advanceStart(startOffset);
    const memberships = [{ index: 1, membership: this.#membership }];
    const edge = {
      index: this.#index,
      term,
      nextOffset: endOffset,
      startOffset,
      epochs: this.#epochs,
      state: encodeSavedState({ highWatermark: endOffset, memberships, producers: this.producers }),
      stateIndex: this.#index,
      isStateChecked: true,
      compactedIndex: this.#compactedIndex,
    };
    for (const store of stores) {
      store.log(key)!.saveHardState({ term, votedFor: -1, votedForIncarnation: '' });
      store.flush();
    }
    await this.#onAll((rebuild) => promised((done) => rebuild.finish(edge, done)));
  }

  /** Removes what was written, so that another loader can write the log. */
  discard(): void {
    for (const rebuild of this.#rebuilds) rebuild.abort();
    for (const store of this.#log.stores) {
      store.delete(this.#log.key);
      store.flush();
    }
  }

  #expireProducers(): void {
    const cutoffMs = this.#log.producerCutoffMs;
    if (!this.producers.hasExpired(cutoffMs)) return;
    const offset = this.#nextOffset;
    this.#push(EntryKind.producerExpiry, this.#term, offset, offset, encodeProducerExpiry(cutoffMs));
    this.producers.appendExpiry(this.#index, cutoffMs);
    this.producers.applyTo(this.#index);
  }

  #push(kind: EntryKind, term: number, baseOffset: number, nextOffset: number, bytes: Buffer): void {
    if (this.#index === 0 && kind !== EntryKind.membership) this.#begin(baseOffset);
    if (baseOffset > this.#nextOffset) {
      // As after compaction here, a gap in the offsets is a missing entry.
      this.#compactedIndex = ++this.#index;
      this.gapCount += baseOffset - this.#nextOffset;
    }
    const index = ++this.#index;
    if (this.#epochs.at(-1)?.epoch !== term)
      this.#epochs.push({ epoch: term, startOffset: baseOffset, startIndex: index });
    const maxTimestamp = kind === EntryKind.batch ? maxTimestampOf(bytes, 0) : -1;
    this.#entries.push({ index, term, kind, baseOffset, nextOffset, maxTimestamp, bytes });
    this.#term = term;
    this.#nextOffset = nextOffset;
  }

  #begin(firstOffset: number): void {
    const { key, limits = LOG_CONFIG, startOffset, stores } = this.#log;
    const offset = Math.min(startOffset, firstOffset);
    this.#rebuilds = stores.map((store) =>
      store.create(key, limits).rebuild({ index: 1, offset, previousTerm: 0 }),
    );
    this.#push(EntryKind.membership, 0, offset, offset, Buffer.from(encodeMembership(this.#membership)));
  }

  #write(): Promise<void> {
    const entries = this.#entries;
    this.#entries = [];
    return this.#onAll((rebuild) => promised((done) => rebuild.add(entries, done)));
  }

  /** Waits for all replicas even if one fails, because they borrow the same bytes. */
  async #onAll(work: (rebuild: LogRebuild) => Promise<void>): Promise<void> {
    for (const result of await Promise.allSettled(this.#rebuilds.map(work)))
      if (result.status === 'rejected') throw result.reason;
  }
}
