/**
 * Compacts all logs of a broker one after another, dirtiest first, then pauses in broker time. `cleaning.ts`
 * decides which logs are due.
 */

import { ErrorCode } from '../../../protocol';
import type { CompactionResult } from '../../../storage';
import { CompactionEndedError, DiskError, OffsetOutOfRangeError } from '../../../storage';
import type { DeletionGuard } from '../../base/deletion-guard';
import type { TopicConfig } from '../../config/topic-config';
import type { Host, Timer } from '../../host/host';
import { about } from '../../telemetry/about';
import type { Logger } from '../../telemetry/logger';
import { hasCheckedState } from '../log/saved-state';
import { proposeLogStart } from '../replica/commands';
import type { PartitionReplica } from '../replica/partition';
import {
  type CleanerSettings,
  type CleaningPlan,
  type CleaningPolicy,
  isEarlyRollDue,
  isStale,
  planCleaning,
} from './cleaning';
import { momentOf } from './segment-age';

/** How far other replicas let this broker compact: see `CompactionBounds`. */
export interface CleanerBounds {
  /** Requests the bounds from the leaders, and measures the free space. `done` may be called synchronously. */
  refresh(done: () => void): void;
  /** The last index that may be compacted. */
  of(replica: PartitionReplica): number;
}

export interface CleanerOptions {
  /** A single broker has none. */
  readonly bounds?: CleanerBounds | null;
  readonly guard: DeletionGuard;
  readonly host: Pick<Host, 'brokerTime' | 'endOfTurn'>;
  /** The current replicas of this broker; none while compaction is suspended. */
  replicas(): Iterable<PartitionReplica>;
  /** Limit on replicas that are checked in one turn of the event loop. Default: 500. */
  readonly replicasPerTurn?: number | undefined;
  /** The current settings. */
  settings(): CleanerSettings;
  /** Whether a coordinator replays the logs of this topic at every start: see `isEarlyRollDue`. */
  readonly isReplayed?: (topicName: string) => boolean;
  readonly logger: Logger;
}

const REPLICAS_PER_TURN = 500;

const ALL_THERE_IS: CleaningPolicy = {
  minCleanableRatio: -1,
  minCompactionLagMs: 0,
  maxCompactionLagMs: Number.POSITIVE_INFINITY,
};

interface Candidate {
  readonly replica: PartitionReplica;
  readonly plan: CleaningPlan;
}

export class Cleaner {
  readonly #options: CleanerOptions;
  /** Replicas with corrupt files. They are retried after each broker restart. */
  readonly #uncleanable = new WeakSet<PartitionReplica>();
  /** Replicas cleaned in this round, which are checked again after the pause. */
  readonly #resting = new Set<PartitionReplica>();
  /** Replicas whose saved state still has aborted transactions that compaction has removed. */
  readonly #withOldState = new WeakSet<PartitionReplica>();
  /** When the last compaction of each replica began, or when it was first seen, in elapsed broker time. */
  readonly #cleanedMs = new WeakMap<PartitionReplica, number>();
  /** Replicas to clean regardless of their settings, each with its callback. */
  readonly #wanted = new Map<PartitionReplica, () => void>();
  /** Some were added since the last scan began. */
  #isWantedAgain = false;
  /** A scan or a compaction is running. */
  #isAtWork = false;
  #pause: Timer | null = null;
  /** Elapsed broker time. */
  #nextRoundMs = 0;
  #isClosed = false;

  constructor(options: CleanerOptions) {
    this.#options = options;
  }

  get isAtWork(): boolean {
    return this.#isAtWork && !this.#isClosed;
  }

  start(): void {
    if (this.#options.settings().isEnabled) this.#rest();
  }

  /** The store ends a compaction that is in progress. */
  close(): void {
    this.#isClosed = true;
    this.#pause?.cancel();
  }

  /** Cleans all but the last segment of a replica now; `done` is called when nothing is left to clean. */
  clean(replica: PartitionReplica, done: () => void): void {
    this.#wanted.set(replica, done);
    this.#isWantedAgain = true;
    if (!this.#isAtWork) this.#look();
  }

  #rest(): void {
    this.#resting.clear();
    const { brokerTime } = this.#options.host;
    const intervalMs = Math.max(1, this.#options.settings().backoffMs);
    const hasWorkIn = (aheadMs: number): boolean =>
      [...this.#options.replicas()].some(
        (replica) => this.#isRollDue(replica, aheadMs) || this.#planOf(replica, aheadMs) !== null,
      );
    this.#pause = brokerTime.after(intervalMs, () => this.#look(), { intervalMs, hasWorkIn });
  }

  #isStale(replica: PartitionReplica, aheadMs: number): boolean {
    const elapsedMs = this.#options.host.brokerTime.elapsedMs();
    if (!this.#cleanedMs.has(replica)) this.#cleanedMs.set(replica, elapsedMs);
    return isStale(
      replica.log.sizeBytes,
      elapsedMs + aheadMs - this.#cleanedMs.get(replica)!,
      replica.config,
    );
  }

  #isRollDue(replica: PartitionReplica, aheadMs = 0): boolean {
    const { log, topicName } = replica;
    if (!this.#isCleanable(replica) || this.#options.isReplayed?.(topicName) !== true) return false;
    return (
      isEarlyRollDue(log, this.#isStale(replica, aheadMs)) &&
      (replica.isLeader || log.segments.at(-1)?.isSealed !== true)
    );
  }

  /**
   * Each replica ends its own segment, and the next entry begins a new one. If the log is idle until the next call,
   * the leader appends an entry that changes nothing.
   */
  #roll(replica: PartitionReplica): void {
    if (replica.log.segments.at(-1)?.isSealed === true) proposeLogStart(replica, replica.startOffset);
    else replica.log.roll();
  }

  /** Rolls and refreshes at most once for each backoff: compacting the ended segments takes a checkpoint. */
  #look(): void {
    if (this.#isClosed) return;
    const { bounds, host } = this.#options;
    const elapsedMs = host.brokerTime.elapsedMs();
    const isNewRound = elapsedMs >= this.#nextRoundMs;
    const needsBounds = isNewRound || this.#isWantedAgain;
    this.#pause?.cancel();
    this.#isAtWork = true;
    this.#isWantedAgain = false;
    if (isNewRound) {
      this.#nextRoundMs = elapsedMs + this.#options.settings().backoffMs;
      for (const replica of this.#options.replicas()) if (this.#isRollDue(replica)) this.#roll(replica);
    }
    const scan = (): void => this.#lookOn(this.#options.replicas()[Symbol.iterator](), null);
    if (bounds && needsBounds) bounds.refresh(scan);
    else scan();
  }

  /** Checks a part of the replicas in each turn, so that ten thousand of them do not block the event loop. */
  #lookOn(replicas: Iterator<PartitionReplica>, dirtiest: Candidate | null): void {
    if (this.#isClosed) return;
    let found = dirtiest;
    const { replicasPerTurn = REPLICAS_PER_TURN } = this.#options;
    for (let count = 0; count < replicasPerTurn; count++) {
      const { done, value: replica } = replicas.next();
      if (done === true) {
        if (found !== null) this.#clean(found.replica);
        else if (this.#isWantedAgain) this.#look();
        else this.#allClean();
        return;
      }
      const plan = this.#planOf(replica);
      if (plan !== null && (found === null || plan.ratio > found.plan.ratio)) found = { replica, plan };
    }
    this.#options.host.endOfTurn(() => this.#lookOn(replicas, found));
  }

  #allClean(): void {
    const waiting = [...this.#wanted.values()];
    this.#wanted.clear();
    this.#isAtWork = false;
    if (this.#options.settings().isEnabled) this.#rest();
    for (const done of waiting) done();
  }

  #isCleanable(replica: PartitionReplica): boolean {
    if (!replica.config.cleanupPolicies.compact || replica.checkReplica(-1) !== ErrorCode.NONE) return false;
    return !replica.isQuarantined && hasCheckedState(replica.log) && !this.#uncleanable.has(replica);
  }

  #planOf(replica: PartitionReplica, aheadMs = 0): CleaningPlan | null {
    if (!this.#isCleanable(replica) || this.#resting.has(replica) || !this.#options.guard.mayDelete)
      return null;
    const { config, log } = replica;
    const { segments, startOffset, cleanedOffset } = log;
    if (segments.length < 2) return null;
    const boundIndex = this.#options.bounds?.of(replica) ?? Number.POSITIVE_INFINITY;
    const replicated = segments.findLast(({ nextIndex }) => nextIndex - 1 <= boundIndex);
    const lastStableOffset = Math.min(replica.lastStableOffset, replicated?.nextOffset ?? 0);
    const info = {
      segments,
      startOffset,
      cleanedOffset,
      lastStableOffset,
      isStale: this.#isStale(replica, aheadMs),
    };
    return planCleaning(
      info,
      this.#wanted.has(replica) ? ALL_THERE_IS : config,
      momentOf(this.#options.host, aheadMs),
    );
  }

  #clean(replica: PartitionReplica): void {
    // The scan takes several turns, in which the replica may have changed or a backup may have begun.
    const plan = [...this.#options.replicas()].includes(replica) ? this.#planOf(replica) : null;
    if (plan === null) return this.#options.host.endOfTurn(() => this.#look());
    const { log, config, producers } = replica;
    const isStateNew = this.#withOldState.has(replica);
    const { firstDirtyOffset, endOffset } = plan;
    this.#cleanedMs.set(replica, this.#options.host.brokerTime.elapsedMs());
    log.compact(
      {
        firstDirtyOffset,
        endOffset,
        nowMs: this.#options.host.brokerTime.nowMs(),
        deleteRetentionMs: config.deleteRetentionMs,
        aborted: producers.abortedBetween(0, endOffset),
        lastOfProducers: producers.lastOfProducers(),
        isStateNew,
        segmentSizeBytesMax: config.segmentSizeBytes,
        limits: this.#options.settings().limits,
        isCancelled: () => keepsMore(replica.config, config),
      },
      (error, result) => {
        if (error === null) this.#cleaned(replica, plan, result);
        else this.#failed(replica, error);
        if (!this.#isClosed) this.#options.host.endOfTurn(() => this.#look());
      },
    );
  }

  #cleaned(replica: PartitionReplica, { firstDirtyOffset }: CleaningPlan, result: CompactionResult): void {
    const { readSizeBytes, writtenSizeBytes, keyCount, emptied } = result;
    if (result.hasCleaned) this.#withOldState.delete(replica);
    if (emptied.length > 0) {
      replica.forgetAborted(emptied);
      this.#withOldState.add(replica);
    }
    const { cleanedOffset } = replica.log;
    if (!result.hasCleaned || cleanedOffset <= firstDirtyOffset) this.#resting.add(replica);
    if (!result.hasCleaned) return;
    this.#options.logger.debug(
      `${nameOf(replica)} is compacted up to offset ${cleanedOffset}: ${readSizeBytes} bytes read, ${writtenSizeBytes} written, ${keyCount} keys`,
    );
  }

  #failed(replica: PartitionReplica, error: Error): void {
    this.#resting.add(replica);
    if (error instanceof CompactionEndedError || error instanceof OffsetOutOfRangeError) return;
    about(this.#options.logger, { topic: replica.topicName }).warn(
      `${nameOf(replica)} cannot be compacted: ${error.message}`,
    );
    // An error of the disk, such as a full one, may go away. A quarantine ends with a new copy of the log.
    if (!(error instanceof DiskError) && !replica.isQuarantined) this.#uncleanable.add(replica);
  }
}

/** Whether the current settings keep records that a compaction with the planned ones may remove. */
const keepsMore = (current: TopicConfig, planned: TopicConfig): boolean =>
  !current.cleanupPolicies.compact ||
  current.minCompactionLagMs > planned.minCompactionLagMs ||
  current.deleteRetentionMs > planned.deleteRetentionMs;

const nameOf = ({ topicName, index }: PartitionReplica): string => `${topicName}-${index}`;
