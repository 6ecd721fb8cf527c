/**
 * Continues one partition from its source, for one term of its leader here. The end of the log is the only
 * checkpoint. Records are read uncommitted and with their markers, so the log is always a prefix of the source's.
 */

import { ErrorCode, errorName } from '../../../../protocol';
import { baseOffsetOf, nextOffsetOf, producerIdOf, sizeBytesOf } from '../../../../protocol/batch';
import type { Host } from '../../../host/host';
import type { PartitionReplica } from '../../../partition/replica/partition';
import type { VerbatimWrite } from '../../../partition/replica/verbatim';
import { about } from '../../../telemetry/about';
import type { Logger } from '../../../telemetry/logger';
import { Continuation, checkedBatches } from '../../common/batches';
import { compareBatches } from '../../common/compare';
import type { PartitionStatus } from '../../common/status';
import { TransactionTracker } from '../../common/transaction-tracker';
import { FollowedTime } from './followed-time';
import { LostMarkers } from './lost-markers';
import { problemOf } from './problems';

/** The leader in the source. Each assignment is a new object, so that late responses can be recognized. */
export interface SourceLeader {
  readonly nodeId: number;
  readonly epoch: number;
  /** All zeros before Kafka 2.8. */
  readonly topicId: string;
}

export interface Position {
  readonly leader: SourceLeader;
  readonly offset: number;
  /** The last batch here, if the source is to confirm it. */
  readonly lastBatch: Buffer | null;
  readonly sentMs: number;
}

export interface Fetched {
  readonly records: Buffer;
  readonly logStartOffset: number;
  readonly highWatermark: number;
  /** No limit of the response can be the reason why it has no records for this partition. */
  readonly isConclusive: boolean;
}

/** A response that continues the copy. */
interface Received {
  readonly markers: LostMarkers;
  readonly sourceStartOffset: number;
  /** The source has deleted offsets that were not copied. */
  readonly isSkipping: boolean;
  readonly atMs: number;
}

const RETRY_MS_MIN = 50;
const RETRY_MS_MAX = 2_000;
/** A problem is logged when it has lasted this long; most pass with an election. */
const LOGGED_AFTER_MS = 5_000;
/** One write commits while the next is fetched. */
const WRITES_MAX = 2;
/** Kafka also returns nothing for a moment after an election. */
const EMPTY_FETCHES_MAX = 3;
/** The recorded time of the last fetch is up to ten seconds old. */
const BEHIND_MS_MIN = 30_000;

export class PartitionCopy {
  readonly leaderEpoch: number;
  /** null: it has to be looked up, at `retryAtMs`. */
  leader: SourceLeader | null = null;
  retryAtMs = 0;
  errorCount = 0;
  /** Why the copy can never continue. */
  stopReason: string | null = null;
  readonly followed: FollowedTime;
  /** Settles when the last write has. */
  written: Promise<void> = Promise.resolve();
  #writeCount = 0;
  /** Unlike the replica's, they include the writes in flight. */
  #transactions = new TransactionTracker();
  /** Waits while the leader that sent it is searched. */
  #held: Received | null = null;
  #isChecked = false;
  #wasTruncated = false;
  #sourceStartOffset = 0;
  #proposedStartOffset = 0;
  #sourceEndOffset = -1;
  #fetchedAtMs = -1;
  #emptyCount = 0;
  #problem: { text: string; isStop: boolean; readonly sinceMs: number; isLogged: boolean } | null = null;
  #retryMs = RETRY_MS_MIN;
  /** Raising `delete.retention.ms` does not keep the tombstones whose removal is already scheduled. */
  #deleteRetentionMsMin: number;
  /** In broker time, like `followed`: the end of the last interruption, and the last warning about tombstones. */
  #resumedAtMs = Number.NEGATIVE_INFINITY;
  #warnedAtMs = Number.NEGATIVE_INFINITY;

  constructor(
    readonly replica: PartitionReplica,
    private readonly host: Pick<Host, 'brokerTime' | 'monotonic'>,
    private readonly logger: Logger,
    followedMs: number | null,
  ) {
    this.leaderEpoch = replica.leaderEpoch;
    this.#deleteRetentionMsMin = replica.config.deleteRetentionMs;
    this.followed = new FollowedTime(followedMs ?? host.brokerTime.nowMs());
  }

  /** This broker still leads the partition in the same term, and the topic is still mirrored. */
  get isCurrent(): boolean {
    const { config, isLeader, leaderEpoch } = this.replica;
    return isLeader && leaderEpoch === this.leaderEpoch && config.mirrorName !== null;
  }

  /** Waits for its own writes. */
  get isBusy(): boolean {
    return this.#isChecked ? this.#writeCount >= WRITES_MAX : !this.#isSettled;
  }

  get #isSettled(): boolean {
    return this.#writeCount === 0 && this.replica.highWatermark === this.replica.endOffset;
  }

  get status(): PartitionStatus {
    const { highWatermark, lastStableOffset } = this.replica;
    const isStopped = this.stopReason !== null || this.#problem?.isStop === true;
    const reason = this.stopReason ?? this.#problem?.text ?? null;
    return {
      state: isStopped ? 'stopped' : reason === null ? 'copying' : 'waiting',
      reason,
      endOffset: highWatermark,
      sourceEndOffset: this.#sourceEndOffset,
      ageMs: this.#fetchedAtMs < 0 ? -1 : Math.ceil(this.host.monotonic.nowMs() - this.#fetchedAtMs),
      hasOpenTransaction: lastStableOffset < highWatermark,
    };
  }

  /** After any interruption the source may have another log, so its batch at our end is compared first. */
  follow(leader: SourceLeader): void {
    this.leader = leader;
    this.#resumedAtMs = this.host.brokerTime.nowMs();
    this.#held = null;
    this.#isChecked = false;
    this.#emptyCount = 0;
  }

  /** Where to fetch next; null if the log here cannot be read. */
  async position(): Promise<Position | null> {
    const { leader, replica } = this;
    const { endOffset, startOffset } = replica;
    if (leader === null) return null;
    const sentMs = this.host.monotonic.nowMs();
    if (this.#held !== null)
      return { leader, offset: this.#held.markers.searchOffset!, lastBatch: null, sentMs };
    if (this.#isChecked || endOffset === startOffset || this.#sourceStartOffset >= endOffset)
      return { leader, offset: Math.max(endOffset, this.#sourceStartOffset), lastBatch: null, sentMs };
    const last = await this.#lastBatch();
    if (typeof last !== 'number') return { leader, offset: endOffset - 1, lastBatch: last, sentMs };
    this.retry(`cannot read the log here: ${errorName(last)}`);
    return null;
  }

  #lastBatch(): Promise<Buffer | ErrorCode> {
    const { endOffset } = this.replica;
    const request = {
      offset: endOffset - 1,
      sizeBytesMax: 1,
      atLeastOne: true,
      isolation: 'read_uncommitted',
      currentLeaderEpoch: -1,
      lastFetchedEpoch: -1,
    } as const;
    return new Promise((resolve) => {
      this.replica.fetch(request, ({ buffers: [bytes], errorCode, release }) => {
        if (errorCode !== ErrorCode.NONE) resolve(errorCode);
        else if (bytes !== undefined) resolve(Buffer.from(bytes.subarray(0, sizeBytesOf(bytes, 0))));
        else {
          const compacted = new Continuation(endOffset - 1);
          compacted.skipTo(endOffset);
          resolve(compacted.batches[0]!);
        }
        release();
      });
    });
  }

  /** The source has rejected the position as out of range. */
  takeBounds({ offset }: Position, startOffset: number, endOffset: number): void {
    this.#held = null;
    if (endOffset < this.replica.endOffset) {
      this.#wasTruncated = true;
      return this.#endsEarlier(endOffset);
    }
    if (startOffset <= offset) return this.retry(`the source rejects offset ${offset} as out of range`);
    this.#sourceStartOffset = startOffset;
    this.#isChecked = false;
  }

  /** Returns whether the response had records. */
  take(position: Position, fetched: Fetched): boolean {
    const { highWatermark, logStartOffset } = fetched;
    const { endOffset } = this.replica;
    try {
      const batches = checkedBatches(fetched.records);
      const hasRecords = batches.length > 0;
      if (!hasRecords && highWatermark < endOffset) {
        this.#endsEarlier(highWatermark);
        return false;
      }
      const isHole = !hasRecords && this.#isHole(position, fetched);
      if (!hasRecords && !isHole && position.offset < highWatermark) return false;
      this.#emptyCount = 0;
      if (this.#held !== null) {
        this.#search(this.#held, batches, Math.max(position.offset, highWatermark), logStartOffset);
        return hasRecords;
      }
      if (!this.#isChecked && !this.#confirms(position, batches)) return false;
      this.#sourceEndOffset = highWatermark;
      this.#fetchedAtMs = position.sentMs;
      this.#continueWith(batches, logStartOffset, hasRecords ? -1 : highWatermark);
      return hasRecords;
    } catch (error) {
      this.retry(problemOf(error), true);
      return false;
    }
  }

  /** Whether compaction has removed all records from the position to the end. */
  #isHole({ offset }: Position, { highWatermark, isConclusive, records }: Fetched): boolean {
    const mayBe = offset < highWatermark && this.replica.config.cleanupPolicies.compact;
    return mayBe && isConclusive && records.length === 0 && ++this.#emptyCount >= EMPTY_FETCHES_MAX;
  }

  /** Removes the batch that is here already from `batches`, and stops the copy if the source has another one. */
  #confirms({ lastBatch }: Position, batches: Buffer[]): boolean {
    const { endOffset } = this.replica;
    const theirs =
      batches[0] !== undefined && baseOffsetOf(batches[0], 0) < endOffset ? batches.shift()! : null;
    const differs =
      theirs === null
        ? this.#wasTruncated
        : nextOffsetOf(theirs, 0) !== endOffset ||
          lastBatch === null ||
          compareBatches(lastBatch, theirs, this.replica.config?.maxDecompressedBatchSizeBytes) ===
            'different';
    if (differs) {
      this.#stop(
        `the source was truncated and written again: its records before offset ${endOffset} are not those that were copied`,
      );
      return false;
    }
    this.#wasTruncated = false;
    this.#isChecked = true;
    this.#transactions = new TransactionTracker(this.#openTransactions());
    return true;
  }

  /** @param emptyEndOffset  Without batches: the source has no record before this offset. */
  #continueWith(batches: readonly Buffer[], sourceStartOffset: number, emptyEndOffset: number): void {
    const { replica } = this;
    const baseOffset = replica.endOffset;
    const next = new Continuation(baseOffset);
    const firstOffset = batches[0] === undefined ? emptyEndOffset : baseOffsetOf(batches[0], 0);
    const hasOlderRecords = replica.startOffset < baseOffset;
    const isSkipping = sourceStartOffset > baseOffset && firstOffset > baseOffset;
    for (const batch of batches) next.add(batch);
    next.skipTo(emptyEndOffset);
    if (hasOlderRecords && sourceStartOffset < baseOffset && !this.#keepsTombstones(next)) return;
    const markers = new LostMarkers(this.#transactions.open, baseOffset, next, sourceStartOffset);
    this.#appendOrHold({ markers, sourceStartOffset, isSkipping, atMs: this.host.brokerTime.nowMs() });
  }

  #search(
    held: Received,
    batches: readonly Buffer[],
    emptyEndOffset: number,
    sourceStartOffset: number,
  ): void {
    const last = batches.at(-1);
    held.markers.note(batches, last === undefined ? emptyEndOffset : nextOffsetOf(last, 0));
    this.#appendOrHold(held);
    if (this.#held === null) return;
    // A further deletion frees more offsets, so the response is fetched again.
    if (sourceStartOffset > held.sourceStartOffset) this.#held = null;
    else if (last === undefined)
      this.#noteProblem(
        'the source deleted offsets before they were copied, and its open transactions must end to show which markers were among them',
        false,
      );
  }

  #appendOrHold(received: Received): void {
    const { atMs, isSkipping, markers, sourceStartOffset } = received;
    this.#held = markers.searchOffset === null ? null : received;
    if (this.#held !== null) return;
    const { replica } = this;
    const { baseOffset } = markers;
    const hasOlderRecords = replica.startOffset < baseOffset;
    const next = markers.repaired(atMs);
    if (next === null)
      return this.#stop(
        `the source has compacted several transactions that are open at offset ${baseOffset}, and their outcomes are unknown`,
      );
    const full = [...new Set(next.batches.map((batch) => producerIdOf(batch, 0)))]
      .filter((id) => id >= 0)
      .map((id) => replica.admitProducer(id))
      .find(Boolean);
    if (full) return this.retry(full);
    if (hasOlderRecords && sourceStartOffset >= baseOffset && this.#transactions.open.length > 0) {
      // The records go first, because the next marker of their producer may belong to another transaction.
      this.written = this.#write({
        baseOffset,
        batches: [],
        startOffset: baseOffset,
        rule: 'mirror',
        expiresProducers: false,
      }).then(() => {});
      if (this.leader === null) return;
    }
    for (const batch of next.batches) this.#transactions.add(batch);
    if (!hasOlderRecords) this.followed.restart(atMs);
    const sourceEndOffset = this.#sourceEndOffset;
    const finish = (): void => {
      // Records that are not committed here may have to be fetched again.
      this.followed.note(atMs, replica.highWatermark, sourceEndOffset);
      this.#recovered();
    };
    if (isSkipping && hasOlderRecords)
      about(this.logger, { topic: replica.topicName }).warn(
        `${replica.name}: the source deleted offsets ${baseOffset} to ${sourceStartOffset - 1} before they were copied`,
      );
    const startOffset = Math.min(sourceStartOffset, next.endOffset);
    const movesStart = startOffset > Math.max(replica.startOffset, this.#proposedStartOffset);
    if (movesStart) this.#proposedStartOffset = startOffset;
    if (!movesStart && next.batches.length === 0) return finish();
    const write: VerbatimWrite = {
      baseOffset,
      batches: next.batches,
      startOffset: movesStart ? startOffset : -1,
      rule: hasOlderRecords ? 'mirror' : null,
      expiresProducers: false,
    };
    this.written = this.#write(write).then((isDone) => (isDone ? finish() : undefined));
  }

  /**
   * The source removes a tombstone `delete.retention.ms` after the records that it deletes. If the copy is further
   * behind than that, a hole may have been the tombstone of a record here. The copy only warns if it cannot tell: after an
   * interruption, the source may have had another setting, or have a leader that compacted earlier than the last one.
   */
  #keepsTombstones({ hasHoles }: Continuation): boolean {
    const { cleanupPolicies, deleteRetentionMs } = this.replica.config;
    this.#deleteRetentionMsMin = Math.min(this.#deleteRetentionMsMin, deleteRetentionMs);
    if (!hasHoles || !cleanupPolicies.compact) return true;
    const behindMs = this.host.brokerTime.nowMs() - this.followed.ms;
    if (behindMs <= Math.max(deleteRetentionMs, BEHIND_MS_MIN)) {
      if (behindMs > this.#deleteRetentionMsMin || this.followed.ms < this.#resumedAtMs)
        this.#warnOfTombstones();
      return true;
    }
    this.#stop(
      `the mirror was ${behindMs} ms behind, more than delete.retention.ms (${deleteRetentionMs}), and the source has compacted records after offset ${this.replica.endOffset}: deletions may be missing`,
    );
    return false;
  }

  /** Warns once until the copy has caught up. */
  #warnOfTombstones(): void {
    if (this.followed.ms < this.#warnedAtMs) return;
    this.#warnedAtMs = this.host.brokerTime.nowMs();
    about(this.logger, { topic: this.replica.topicName }).warn(
      `${this.replica.name}: the source compacted records after offset ${this.replica.endOffset} before they were copied. ` +
        'When the mirror has caught up, run `pyralog mirror verify` to check that no deletion is missing',
    );
  }

  /** Aborts the open transactions and expires all producers. Returns the end of the copy; null: try again. */
  async seal(): Promise<number | null> {
    if (!this.#isSettled) return null;
    const baseOffset = this.replica.endOffset;
    const next = new Continuation(baseOffset);
    for (const producer of this.#openTransactions())
      next.endTransaction(producer, false, this.host.brokerTime.nowMs());
    const isDone = await this.#write({
      baseOffset,
      batches: next.batches,
      startOffset: -1,
      expiresProducers: true,
    });
    return isDone ? baseOffset : null;
  }

  #openTransactions() {
    return [...this.replica.describeProducers()].filter(
      ({ transactionStartOffset }) => transactionStartOffset >= 0,
    );
  }

  #write(write: VerbatimWrite): Promise<boolean> {
    this.#writeCount++;
    return new Promise((resolve) => {
      this.replica.writeVerbatim(write, -1, (errorCode) => {
        this.#writeCount--;
        if (errorCode !== ErrorCode.NONE) {
          this.#proposedStartOffset = 0;
          const cause = this.replica.fault ?? errorName(errorCode);
          this.retry(`cannot write here: ${cause}`);
        }
        resolve(errorCode === ErrorCode.NONE);
      });
    });
  }

  /** Not final, because a deposed leader of the source also has a shorter log. */
  #endsEarlier(sourceEndOffset: number): void {
    this.#sourceEndOffset = sourceEndOffset;
    this.retry(
      `the source was truncated: it ends at offset ${sourceEndOffset}, and the copy at ${this.replica.endOffset}`,
      true,
    );
  }

  /** @param isStop  The problem is unlikely to pass. */
  retry(text: string, isStop = false): void {
    const nowMs = this.host.monotonic.nowMs();
    this.leader = null;
    this.#held = null;
    this.#sourceStartOffset = 0;
    this.errorCount++;
    this.retryAtMs = nowMs + this.#retryMs;
    this.#retryMs = Math.min(2 * this.#retryMs, RETRY_MS_MAX);
    this.#noteProblem(text, isStop);
  }

  #noteProblem(text: string, isStop: boolean): void {
    const nowMs = this.host.monotonic.nowMs();
    this.#problem ??= { text, isStop, sinceMs: nowMs, isLogged: false };
    const problem = Object.assign(this.#problem, { text, isStop });
    if (problem.isLogged || nowMs - problem.sinceMs < LOGGED_AFTER_MS) return;
    problem.isLogged = true;
    about(this.logger, { topic: this.replica.topicName }).warn(
      `${this.replica.name} is not being copied: ${text}`,
    );
  }

  #recovered(): void {
    if (this.leader === null) return;
    if (this.#problem?.isLogged === true)
      about(this.logger, { topic: this.replica.topicName }).info(
        `${this.replica.name} is being copied again`,
      );
    this.#problem = null;
    this.#retryMs = RETRY_MS_MIN;
  }

  #stop(reason: string): void {
    this.leader = null;
    this.errorCount++;
    this.stopReason = reason;
    about(this.logger, { topic: this.replica.topicName }).warn(
      `${this.replica.name} is stopped: ${reason}. Deleting the topic here copies it again, but loses the records that the source no longer has, so save those first`,
    );
  }
}
