/**
 * The turn of one partition in the background scan. A step reads a piece of the replica on this broker, or compares
 * that piece between all replicas. Either one finds damage, and starts its repair (`repair.ts`).
 */

import { OffsetOutOfRangeError } from '../../../storage';
import { about } from '../../telemetry/about';
import type { VerificationCounters } from '../../telemetry/counters';
import type { Logger } from '../../telemetry/logger';
import type { VerifyRange } from '../../telemetry/reports';
import { isDamage } from '../errors';
import type { PartitionReplica } from '../replica/partition';
import { READ_SIZE_BYTES } from './checksums';
import type { ScanCost } from './scan-pace';
import type { ReplicaVerifier } from './verifier';

/** A follower is often a moment behind at the end of the log. */
const RETRIES_MAX = 3;
const OPENING_STEPS_MAX = 200;

/** `read`: the replica was not compared. `damaged`: it has no other copy to be repaired from. */
export type ScanResult = keyof VerificationCounters['results'] | 'read' | 'damaged';

/** @param result  null: the partition needs another step. */
type StepDone = (result: ScanResult | null, sizeBytes?: number, replicaCount?: number) => void;

export interface PartitionScanOptions {
  readonly verifier: Pick<ReplicaVerifier, 'step'>;
  readonly logger: Logger;
}

export class PartitionScan {
  readonly replica: PartitionReplica;
  readonly #options: PartitionScanOptions;
  #range: VerifyRange;
  /** null until the first comparison. */
  #comparedFromIndex: number | null = null;
  /** Negative once a replica has been left out. */
  #retriesLeft = RETRIES_MAX;
  #openingSteps = 0;
  /** The base offset of the segment that the last step has read. */
  #segmentOffset = -1;

  constructor(
    options: PartitionScanOptions,
    replica: PartitionReplica,
    range: VerifyRange = { fromIndex: 1 },
  ) {
    this.#options = options;
    this.replica = replica;
    this.#range = range;
  }

  /** What is left. */
  get range(): VerifyRange {
    return this.#range;
  }

  /** A comparison that has begun continues, even if the leader changes. `done` may be called before this returns. */
  step(beginsComparison: boolean, done: (result: ScanResult | null, cost: ScanCost) => void): void {
    const { fromIndex } = this.#range;
    const { log } = this.replica;
    const segment =
      fromIndex > log.lastIndex ? undefined : log.segments[Math.max(0, log.segmentOfIndex(fromIndex))];
    const opensSegment =
      segment !== undefined && segment.sizeBytes > 0 && segment.baseOffset !== this.#segmentOffset;
    if (opensSegment) this.#segmentOffset = segment.baseOffset;
    const end: StepDone = (result, sizeBytes = 0, replicaCount = 1) =>
      done(result, { sizeBytes, replicaCount, opensSegment });
    if (beginsComparison) this.#comparedFromIndex ??= fromIndex;
    if (this.#comparedFromIndex === null) this.#read(end);
    else this.#compare(end);
  }

  #read(done: StepDone): void {
    const { log, membership } = this.replica;
    if (membership.isOpening && ++this.#openingSteps < OPENING_STEPS_MAX) return done(null);
    if (log.isDeleted) return done('read');
    if (membership.servesDamaged) return done('damaged');
    const fromIndex = Math.max(this.#range.fromIndex, log.firstIndex);
    const { endIndex = log.lastIndex + 1 } = this.#range;
    // A replica without a member is being repaired.
    if (membership.member === null || fromIndex >= endIndex) return done('read');
    log.closeFilesOf(fromIndex);
    // An only copy is not quarantined: nothing could repair it, and its clients may never need the damaged batch.
    log[membership.isAlone ? 'checkEntries' : 'readEntries'](fromIndex, READ_SIZE_BYTES, (error, entries) => {
      // Retention has overtaken the read.
      if (error instanceof OffsetOutOfRangeError && fromIndex < log.firstIndex) return done(null);
      if (error !== null) return done(this.#onError(error));
      const last = entries.at(-1);
      if (last === undefined) return done('read');
      this.#range = { fromIndex: last.index + 1, endIndex };
      const sizeBytes = entries.reduce((sum, { bytes }) => sum + bytes.length, 0);
      done(last.index + 1 < endIndex ? null : 'read', sizeBytes);
    });
  }

  #onError(error: Error): ScanResult {
    const { membership, name } = this.replica;
    membership.onUnreadable(error, null);
    if (!membership.isAlone || !isDamage(error)) return 'read';
    about(this.#options.logger, { topic: this.replica.topicName }).error(
      `${name} is damaged and has no other replica: ${error.message}. The partition stops when a client or ` +
        'compaction reads that batch. Restore it from a backup. Without one, delete the records up to the end of that ' +
        'segment, which also loses all intact records before it, so save those first',
    );
    return 'damaged';
  }

  #compare(done: StepDone): void {
    const { logger, verifier } = this.#options;
    const { log, name } = this.replica;
    verifier.step(log.key, this.#range, (step) => {
      const { findings, replicaCount, rest, unchecked = [] } = step;
      // The steps that compare the derived state do not report what they read.
      const sizeBytes = step.sizeBytes || replicaCount * Math.min(READ_SIZE_BYTES, this.replica.sizeBytes);
      const end = (result: ScanResult | null): void => done(result, sizeBytes, replicaCount);
      const differences = findings.filter(({ kind }) => kind === 'different');
      for (const { message } of differences)
        about(logger, { topic: this.replica.topicName }).error(
          `${name}: ${message}. See docs/operate/verifying-replicas.md`,
        );
      if (differences.length > 0) return end('different');
      if (findings.length > 0 && --this.#retriesLeft >= 0) return end(null);
      if (rest !== null) {
        this.#range = rest;
        return end(null);
      }
      const isComplete = this.#comparedFromIndex === 1 && this.#retriesLeft >= 0;
      end(isComplete && unchecked.length === 0 ? 'equal' : 'incomplete');
    });
  }
}
