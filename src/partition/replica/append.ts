/** Appends to one partition: validates a batch, assigns its offsets, and proposes it to the Raft group. */

import { ErrorCode } from '../../../protocol';
import {
  type BatchHeader,
  type BatchResult,
  headerOf,
  lastOffsetDeltaOf,
  markLogAppendTime,
  maxTimestampOf,
  stampBatch,
  type ValidateConfig,
  type ValidBatch,
  validateSmallBatch,
  withAppendTime,
} from '../../../protocol/batch';
import { EntryKind } from '../../../storage';
import type { MemoryClient } from '../../config/memory-limits';
import type { TopicConfig } from '../../config/topic-config';
import type { PartitionTraffic } from '../../telemetry/counters';
import type { ReplicaContext } from '../context';
import { Deadline } from '../deadlines';
import type { EntryLimits } from '../entry-limits';
import type { PartitionLog } from '../log/partition-log';
import { Awaiting, type OutcomeListener } from '../log/pending';
import { noteAppended } from '../log/recovery';
import { Verifications } from '../log/verification';
import { appended, notAppended } from '../outcomes';
import {
  type BatchInfo,
  type Comparisons,
  infoOf,
  NO_COMPARISONS,
  type ProducerResult,
  type RememberedBatch,
  type Reuse,
} from '../producers/producer-entry';
import {
  ABORTED_TRANSACTION_BYTES,
  PRODUCER_BYTES,
  type ProducerMemory,
  VERIFICATION_BYTES,
} from '../producers/producer-memory';
import type { RaftMembership } from '../raft/membership';
import type { SchemaChecker } from '../schema-check';
import { validationOf } from '../settings';
import type {
  AppendListener,
  AppendOutcome,
  AppendRequest,
  MachinePartition,
  ProposedTransaction,
  RecordError,
  TransactionalWriter,
} from '../types';
import type { PartitionDriver } from './driver';
import { isAborted, type RetryChecks } from './retries';
import { WaitingAppend } from './waiting-appends';

/** The part of the partition that appends use. */
export interface AppendSide {
  readonly topicName: string;
  readonly index: number;
  readonly config: TopicConfig;
  readonly traffic: PartitionTraffic;
}

export interface AppendContext extends ReplicaContext {
  readonly driver: Pick<
    PartitionDriver,
    'addUncommitted' | 'proposed' | 'uncommittedSizeBytes' | 'waitingAppends'
  >;
  readonly retryChecks: RetryChecks;
  readonly entryLimits: EntryLimits;
  readonly producerMemory?: ProducerMemory | undefined;
  /** Needed if a topic has schema validation. */
  readonly schemaChecker?: SchemaChecker | undefined;
  /** A client has sent a batch whose newest timestamp is already past the topic's retention. */
  readonly onExpiredBatch?:
    | ((side: AppendSide, timestamp: number, clientId: string | null) => void)
    | undefined;
}

/** Notified when an internal entry is applied here and replicated, or when that has failed. */
export interface AwaitedCommand {
  /** -1: no timeout. */
  readonly timeoutMs: number;
  readonly done: (errorCode: ErrorCode) => void;
}

/** A batch that must be compared with a stored one before anything is decided. */
interface Uncompared {
  readonly info: BatchInfo;
  readonly original: RememberedBatch;
}

/** Kafka returns these errors without the log start offset, because it has not looked at the log yet. */
const WITHOUT_LOG_START: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.KAFKA_STORAGE_ERROR,
]);

const NO_ROOM_MESSAGE = 'too much data is waiting to be committed';

/** A batch that is retained stays in its frame only if it fills at least 1/N of the frame's memory. */
const SHARED_PART_MIN = 5;

/** The topic's codec has made the batch several times as large as what its request is charged for. */
const isExpanded = (batch: Buffer, { records }: AppendRequest): boolean => batch.length > 4 * records.length;

/** Covers a transfer on a slow disk or a busy machine. Without a leader hint, franz-go would wait up to five seconds. */
const HELD_MS_MAX = 1_000;

/**
 * With acks=0, a refusal closes the connection and drops the records that follow. Kafka ignores the timeout of such a
 * request, so a short one must not cause that.
 */
const UNACKNOWLEDGED_WAIT_MS_MIN = 30_000;

/** An error response that is held until the next leader is known. */
class DelayedRejection extends Deadline {
  #tell: (() => void) | null;

  constructor(tell: () => void) {
    super();
    this.#tell = tell;
  }

  override onDeadline(): void {
    this.#tell?.();
    this.#tell = null;
  }
}

/** Passes on only the error code of an append. */
class ProposalResponse implements OutcomeListener {
  constructor(readonly tell: (errorCode: ErrorCode) => void) {}

  done({ errorCode }: AppendOutcome): void {
    this.tell(errorCode);
  }
}

/** The appends to one partition. */
export class Appends {
  readonly #context: AppendContext;
  readonly #side: AppendSide;
  readonly #log: PartitionLog;
  readonly #membership: RaftMembership;
  /** Created for the first transaction. */
  #verifications: Verifications | null = null;
  #validation: { readonly config: TopicConfig; readonly settings: ValidateConfig } | null = null;

  constructor(context: AppendContext, side: AppendSide, log: PartitionLog, membership: RaftMembership) {
    this.#context = context;
    this.#side = side;
    this.#log = log;
    this.#membership = membership;
  }

  /** See `Partition.append`. */
  append(request: AppendRequest, listener: AppendListener): void {
    this.#side.traffic.produceRequests++;
    const isMarker = request.origin === 'coordinator';
    const isAdmitted = isMarker
      ? this.#log.takesMarkers
      : this.#log.takesBatches && this.#context.fitness?.isMajorityFull(this.#membership.replicas) !== true;
    const refusal = this.#refusal(request.acks, isAdmitted);
    if (refusal !== ErrorCode.NONE) {
      this.#refuse(refusal, null, listener);
    } else if (isMarker) {
      if (this.#side.config.timestampType === 'LogAppendTime') markLogAppendTime(request.records);
      this.#appendValid(request, request.records, headerOf(request.records, 0), -1, listener, NO_COMPARISONS);
    } else if (typeof request.validated === 'object') {
      return this.#checkSchemas(request, request.validated, listener);
    } else {
      const { records, apiVersion } = request;
      const { validatedHereSizeBytesMax } = this.#context.host.codecs;
      const { config } = this.#side;
      const validation = this.#validationOf(request);
      if (request.validated === 'needs-thread') return this.#appendLarge(request, listener);
      const nowMs = this.#nowMs();
      const result = validateSmallBatch(records, validation, nowMs, apiVersion, validatedHereSizeBytesMax);
      if (result === null) return this.#appendLarge(request, listener);
      if (validation.reportsContents) return this.#checkSchemas(request, result, listener);
      return this.#appendValidated(request, result, config, nowMs, listener, NO_COMPARISONS);
    }
    listener.ordered();
  }

  #validateOnThread(request: AppendRequest, done: (result: BatchResult) => void): void {
    const { records, apiVersion } = request;
    const config = { ...this.#validationOf(request), reportsContents: false };
    this.#context.host.codecs.validate({ records, config, nowMs: this.#nowMs(), apiVersion }, done);
  }

  #appendLarge(request: AppendRequest, listener: AppendListener): void {
    this.#validateOnThread(request, (result) => this.#checkSchemas(request, result, listener));
  }

  /** Runs before the producer's sequence moves. Later requests of the connection wait until it is done. */
  #checkSchemas(request: AppendRequest, result: BatchResult, listener: AppendListener): void {
    const { config, topicName } = this.#side;
    const parts = config.schemaValidation;
    if (parts === null || result.errorCode !== 0) return this.#appendAfterWait(request, result, listener);
    const { records } = request;
    // A request is charged only its own size, so nothing much larger may stay in memory while the check waits.
    const { contents = null, ...rest } = result;
    let kept: BatchResult | null = rest;
    this.#context.schemaChecker!.check({ topicName, parts, records, contents }, (rejection) => {
      if (rejection === null) {
        if (kept !== null) return this.#appendAfterWait(request, kept, listener);
        return this.#validateOnThread(request, (again) => this.#appendAfterWait(request, again, listener));
      }
      listener.done(this.#refused(rejection.errorCode, rejection.errorMessage, rejection.recordErrors));
      listener.ordered();
    });
    if (isExpanded(rest.batch, request)) kept = null;
  }

  /** The leader may have changed meanwhile. */
  #appendAfterWait(
    request: AppendRequest,
    result: BatchResult,
    listener: AppendListener,
    comparisons = NO_COMPARISONS,
  ): void {
    const refusal = this.#refusal(request.acks);
    const nowMs = this.#nowMs();
    if (refusal === ErrorCode.NONE)
      return this.#appendValidated(
        request,
        withAppendTime(result, nowMs),
        this.#side.config,
        nowMs,
        listener,
        comparisons,
      );
    this.#refuse(refusal, null, listener);
    listener.ordered();
  }

  /**
   * A partition may have as many uncommitted bytes as are still free. So one that cannot commit leaves room for the
   * others. Nothing waits behind a stalled disk: such batches would hold their connections for as long as it hangs.
   */
  #lacksRoom(): boolean {
    const { driver, entryLimits, fitness } = this.#context;
    const freeBytes = entryLimits.waitSizeBytes - driver.uncommittedSizeBytes;
    const isFull = this.#log.acks.uncommittedSizeBytes >= freeBytes || fitness?.lacksRoom() === true;
    return isFull && fitness?.isOverrun() !== true;
  }

  /** Whether a batch waits for this replica's next epoch, because its producer would not retry. */
  #awaitsEpoch(acks: number): boolean {
    return acks === 0 && this.#membership.expectsToLeadAgain;
  }

  #mustWait({ acks }: AppendRequest): boolean {
    return this.#lacksRoom() || this.#awaitsEpoch(acks);
  }

  /**
   * A refusal would cost a producer with acks=0 its records.
   *
   * @param kept  null if the valid batch is too large to stay in memory meanwhile.
   */
  #waitForRoom(request: AppendRequest, kept: ValidBatch | null, listener: AppendListener): void {
    const { driver, fitness, host, wheel } = this.#context;
    const resume = (): void => {
      wheel.remove(waiting);
      const config = { ...this.#validationOf(request), reportsContents: false };
      const { validatedHereSizeBytesMax } = host.codecs;
      const result =
        kept ??
        validateSmallBatch(
          request.records,
          config,
          this.#nowMs(),
          request.apiVersion,
          validatedHereSizeBytesMax,
        );
      if (result !== null) this.#appendAfterWait(request, result, listener);
      else this.#validateOnThread(request, (again) => this.#appendAfterWait(request, again, listener));
    };
    let { highWatermark } = this.#log;
    const giveUp = (): void => {
      // Only a partition that cannot commit would block the producers of others. A slow link or disk is no reason.
      const isSlow = this.#log.highWatermark > highWatermark || fitness?.lacksRoom() === true;
      highWatermark = this.#log.highWatermark;
      if (request.acks === 0 && isSlow && !isDue()) return wheel.add(waiting, UNACKNOWLEDGED_WAIT_MS_MIN);
      driver.waitingAppends.remove(waiting);
      if (isDue()) return resume();
      this.#refuse(ErrorCode.NOT_ENOUGH_REPLICAS, NO_ROOM_MESSAGE, listener);
      listener.ordered();
    };
    const isDue = (): boolean => !this.#mustWait(request) || this.#refusal(request.acks) !== ErrorCode.NONE;
    const waiting = new WaitingAppend(isDue, resume, giveUp);
    driver.waitingAppends.add(waiting);
    wheel.add(waiting, Math.max(timeoutOf(request), request.acks === 0 ? UNACKNOWLEDGED_WAIT_MS_MIN : 0));
  }

  /** Starts the append again after the comparison, because the producer may have written on another connection meanwhile. */
  #compare(
    request: AppendRequest,
    result: ValidBatch,
    { info, original }: Uncompared,
    listener: AppendListener,
    comparisons: Comparisons,
  ): void {
    const { driver, retryChecks } = this.#context;
    const { batch } = result;
    const { leaderEpoch } = this.#membership;
    const isStillLeader = (): boolean =>
      this.#membership.leaderEpoch === leaderEpoch && this.#refusal(1, true) === ErrorCode.NONE;
    driver.addUncommitted(batch.length);
    retryChecks.check({ log: this.#log, batch, info, original, isStillLeader }, (isRetry) => {
      driver.addUncommitted(-batch.length);
      if (typeof isRetry === 'boolean' && isStillLeader())
        return this.#appendAfterWait(
          request,
          result,
          listener,
          new Map(comparisons).set(original.firstOffset, isRetry),
        );
      this.#refuse(
        isStillLeader() ? ErrorCode.KAFKA_STORAGE_ERROR : ErrorCode.NOT_LEADER_OR_FOLLOWER,
        null,
        listener,
      );
      listener.ordered();
    });
  }

  #appendValidated(
    request: AppendRequest,
    result: BatchResult,
    { cleanupPolicies, retentionMs }: TopicConfig,
    nowMs: number,
    listener: AppendListener,
    comparisons: Comparisons,
  ): void {
    if (result.errorCode === 0) {
      if (this.#mustWait(request))
        return this.#waitForRoom(request, isExpanded(result.batch, request) ? null : result, listener);
      const { maxTimestamp } = result;
      if (
        maxTimestamp >= 0 &&
        retentionMs >= 0 &&
        nowMs - maxTimestamp > retentionMs &&
        cleanupPolicies.delete
      )
        this.#context.onExpiredBatch?.(this.#side, maxTimestamp, request.client?.header.clientId ?? null);
      const uncompared = this.#appendValid(
        request,
        result.batch,
        result,
        result.logAppendTimeMs,
        listener,
        comparisons,
      );
      if (uncompared !== null) return this.#compare(request, result, uncompared, listener, comparisons);
    } else {
      const { errorCode, errorMessage, recordErrors, isOfRequest } = result;
      const outcome = this.#refused(errorCode as ErrorCode, errorMessage, recordErrors);
      listener.done(isOfRequest === true ? { ...outcome, logStartOffset: -1 } : outcome);
    }
    listener.ordered();
  }

  #appendValid(
    request: AppendRequest,
    valid: Buffer,
    header: Pick<BatchHeader, 'lastOffsetDelta' | 'maxTimestamp' | 'producerId' | 'recordCount'>,
    logAppendTimeMs: number,
    listener: AppendListener,
    comparisons: Comparisons,
  ): Uncompared | null {
    const log = this.#log;
    const { acks } = log;
    const { traffic } = this.#side;
    // If validation rewrote the records, they are in new memory. Views are compared first, because getting
    // their ArrayBuffer is slow in V8.
    const isConverted = valid !== request.records && valid.buffer !== request.records.buffer;
    const isReplicated = this.#membership.replicas.length > 1;
    const isKept = isReplicated || this.#side.config.writeCaching !== null;
    const batch = isKept && !isConverted ? detached(valid) : valid;
    const limit = this.#sizeRefusal(batch.length);
    if (limit !== ErrorCode.NONE) {
      this.#refuse(limit, NO_ROOM_MESSAGE, listener);
      return null;
    }

    const baseOffset = log.endOffset;
    const nextOffset = baseOffset + header.lastOffsetDelta + 1;
    stampBatch(batch, 0, baseOffset, this.#membership.leaderEpoch);
    const info = header.producerId < 0 ? null : infoOf(batch, 0, request.transactionVersion);
    if (info !== null) {
      const { sequenceReuse } = request;
      const reuse = sequenceReuse && { comparisons, isAfterError: sequenceReuse === 'after-error' };
      const check = this.#checkProducer(info, request, reuse);
      if (check.kind !== 'append') {
        const { original } = check;
        if (original !== undefined && reuse?.comparisons.has(original.firstOffset) === false)
          return { info, original };
        if (check.kind === 'refused')
          this.#refuseSequenced(
            info,
            this.#refused(check.errorCode as ErrorCode, check.errorMessage),
            listener,
          );
        else this.#respondToDuplicate(request, info, check.original, listener);
        return null;
      }
      const rejection = request.origin === 'coordinator' ? null : this.#admitFirst(info, request, listener);
      if (rejection !== null) {
        listener.done(rejection);
        return null;
      }
    }

    const member = this.#membership.member!;
    const entry = member.propose(EntryKind.batch, nextOffset, header.maxTimestamp, batch, logAppendTimeMs);
    if (info !== null) this.#noteProducer(entry.index, info);
    this.#context.driver.proposed(batch.length);
    traffic.messagesIn += header.recordCount;
    traffic.bytesIn += batch.length;
    if (isConverted) traffic.messagesConverted += nextOffset - baseOffset;
    if (batch === request.records || batch.buffer === request.records.buffer) {
      request.lease.retain();
      acks.hold(entry, request.lease);
    }
    acks.expect(entry, awaitingOf(request), timeoutOf(request), listenerOf(request, listener));
    return null;
  }

  /** A gap can be fatal to a producer, and the batches that fill it may be in the log of a successor. */
  #refuseSequenced({ baseSequence }: BatchInfo, refusal: AppendOutcome, listener: AppendListener): void {
    const isGap = refusal.errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER && baseSequence > 0;
    if (!isGap || !this.#membership.mayBeDeposed) return listener.done(refusal);
    this.#membership.confirmLeadership((isConfirmed) =>
      listener.done(isConfirmed ? refusal : notAppended(ErrorCode.NOT_LEADER_OR_FOLLOWER, -1)),
    );
  }

  #respondToDuplicate(
    request: AppendRequest,
    { producerId }: BatchInfo,
    { firstOffset, lastOffset, timestamp }: RememberedBatch,
    listener: AppendListener,
  ): void {
    const log = this.#log;
    if (this.#membership.holdsAppends) {
      // Until its first commit, this leader cannot tell where the original is stored.
      listener.done(this.#refused(ErrorCode.NOT_LEADER_OR_FOLLOWER, null));
    } else if (isAborted(log, producerId, firstOffset)) {
      listener.done(
        this.#refused(ErrorCode.INVALID_TXN_STATE, 'the batch repeats one of an aborted transaction'),
      );
    } else {
      const first = { offset: firstOffset, timestamp, isCommitted: lastOffset < log.highWatermark };
      log.acks.expectDuplicate(awaitingOf(request), first, timeoutOf(request), listenerOf(request, listener));
    }
  }

  /** Returns null, or why a batch that continues no sequence in this log is rejected. */
  #admitFirst(info: BatchInfo, { client }: AppendRequest, listener: AppendListener): AppendOutcome | null {
    const { producers } = this.#log;
    const followsRestore = this.#restoredEndOffset(info) >= 0 && producers.check(info).kind === 'refused';
    if (producers.epochOf(info.producerId) >= 0 && !followsRestore) return null;
    const full = this.admitProducer(info.producerId, client, hasWrittenBefore(info));
    if (full !== null) return this.#refused(ErrorCode.POLICY_VIOLATION, full);
    if (listener.mayBeginSequence?.(this.#membership.member!.ledForMs) !== false) return null;
    this.#verifications?.postponed(info);
    // Every client retries this error. OUT_OF_ORDER_SEQUENCE_NUMBER for its oldest batch would be fatal to librdkafka.
    return this.#refused(ErrorCode.NOT_ENOUGH_REPLICAS);
  }

  /** See `Partition.admitProducer`. */
  admitProducer(producerId: number, client?: MemoryClient, mayUseReserve = false): string | null {
    if (this.#log.producers.epochOf(producerId) >= 0) return null;
    return this.#context.producerMemory?.admit(PRODUCER_BYTES, mayUseReserve, client) ?? null;
  }

  get producerSizeBytes(): number {
    return this.#log.producerSizeBytes + (this.#verifications?.count ?? 0) * VERIFICATION_BYTES;
  }

  /** See `MachinePartition.propose`. */
  propose(
    batch: Buffer,
    done: (errorCode: ErrorCode) => void,
    transaction: ProposedTransaction = {},
  ): number {
    let refusal = this.#refusal(-1);
    if (refusal === ErrorCode.NONE) refusal = this.#sizeRefusal(batch.length);
    const baseOffset = this.#log.endOffset;
    const nextOffset = baseOffset + lastOffsetDeltaOf(batch, 0) + 1;
    stampBatch(batch, 0, baseOffset, this.#membership.leaderEpoch);
    const info = infoOf(batch, 0, transaction.transactionVersion);
    if (refusal === ErrorCode.NONE && info !== null) {
      const check = this.#checkProducer(info, transaction);
      if (check.kind === 'refused') refusal = check.errorCode as ErrorCode;
    }
    if (refusal !== ErrorCode.NONE) {
      done(refusal);
      return -1;
    }
    const member = this.#membership.member!;
    const entry = member.propose(EntryKind.batch, nextOffset, maxTimestampOf(batch, 0), batch);
    if (info !== null) this.#noteProducer(entry.index, info);
    this.#log.acks.expect(entry, Awaiting.committed, -1, new ProposalResponse(done));
    return baseOffset;
  }

  /** Proposes an internal entry, which has no offset. Returns NONE, or why it cannot be proposed. */
  proposeCommand(kind: EntryKind, bytes: Buffer, awaited: AwaitedCommand | null = null): ErrorCode {
    const { acks, endOffset, producers, takesCommands } = this.#log;
    // These are accepted on a full disk, because they free space.
    let refusal = this.#refusal(-1, takesCommands);
    if (refusal === ErrorCode.NONE) refusal = this.#sizeRefusal(bytes.length);
    if (refusal !== ErrorCode.NONE) return refusal;
    const entry = this.#membership.member!.propose(kind, endOffset, -1, bytes);
    noteAppended(producers, entry);
    if (awaited !== null) {
      acks.expect(entry, Awaiting.committed, awaited.timeoutMs, new ProposalResponse(awaited.done));
    }
    return ErrorCode.NONE;
  }

  /** See `Partition.verify`. */
  verify(writer: TransactionalWriter): ReturnType<MachinePartition['verify']> {
    const refusal = this.#refusal(-1);
    if (refusal !== ErrorCode.NONE) return { errorCode: refusal, verification: null };
    if (!this.#log.producers.hasOpenTransaction(writer.producerId)) {
      // A transaction that aborts stays in memory for as long as its records are in the log.
      const full =
        this.admitProducer(writer.producerId, writer.client, hasWrittenBefore(writer)) ??
        this.#context.producerMemory?.admit(ABORTED_TRANSACTION_BYTES, true);
      if (full) return { errorCode: ErrorCode.POLICY_VIOLATION, verification: null };
    }
    this.#verifications ??= new Verifications(this.#log);
    return this.#verifications.begin(writer, this.#membership.leaderEpoch, this.#nowMs());
  }

  /** See `Verifications.expire`. */
  expireVerifications(cutoffMs: number): void {
    this.#verifications?.expire(cutoffMs);
  }

  /** See `MachinePartition`. */
  get proposalSizeBytesMax(): number {
    if (this.#refusal(-1) !== ErrorCode.NONE) return 0;
    const { maxMessageSizeBytes } = this.#side.config;
    return this.#sizeRefusal(maxMessageSizeBytes) === ErrorCode.NONE ? maxMessageSizeBytes : 0;
  }

  /** False while the partition cannot answer a retry. A follower knows only whether there is a leader. */
  get isAvailable(): boolean {
    const { leaderId } = this.#membership;
    return leaderId === this.#context.self.nodeId ? this.#refusal(-1) === ErrorCode.NONE : leaderId >= 0;
  }

  /** NONE, or why this replica accepts no append now. */
  #refusal(acks: number, isAdmitted = this.#log.takesBatches): ErrorCode {
    const log = this.#log;
    if (log.isDeleted) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    if (!isAdmitted || log.isQuarantined) return ErrorCode.KAFKA_STORAGE_ERROR;
    const membership = this.#membership;
    if (membership.node?.state.role !== 'leader' && !this.#awaitsEpoch(acks))
      return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const hasCopies = acks !== -1 || membership.copyCount >= this.copiesMin;
    return hasCopies ? ErrorCode.NONE : ErrorCode.NOT_ENOUGH_REPLICAS;
  }

  /** NONE, or why an entry of this size cannot be proposed now. */
  #sizeRefusal(sizeBytes: number): ErrorCode {
    if (this.#membership.node?.proposalRefusal() !== null) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const { driver, entryLimits, fitness } = this.#context;
    if (fitness?.isOverrun() === true) return ErrorCode.NOT_ENOUGH_REPLICAS;
    const isOver = driver.uncommittedSizeBytes + sizeBytes > entryLimits.sizeBytesMax;
    return isOver && driver.uncommittedSizeBytes > 0 ? ErrorCode.NOT_ENOUGH_REPLICAS : ErrorCode.NONE;
  }

  /** min.insync.replicas, capped at the number of replicas, because otherwise no append could succeed (KIP-966). */
  get copiesMin(): number {
    return Math.min(this.#side.config.minInsyncReplicas, this.#membership.replicationFactor);
  }

  /** Created for the first batch, because most partitions are idle. */
  #validationOf({ allowsGaps }: AppendRequest): ValidateConfig {
    const { config } = this.#side;
    if (this.#validation?.config !== config) {
      const { topicName, index } = this.#side;
      this.#validation = { config, settings: validationOf(topicName, index, config) };
    }
    const { settings } = this.#validation;
    return allowsGaps ? { ...settings, allowsGaps } : settings;
  }

  #nowMs(): number {
    return this.#context.host.brokerTime.nowMs();
  }

  /** Checks a batch against the state of its producer and of its transaction. */
  #checkProducer(info: BatchInfo, { verification }: ProposedTransaction, reuse?: Reuse): ProducerResult {
    const check = this.#log.producers.check(info, this.#restoredEndOffset(info), reuse);
    if (!info.isTransactional || info.marker !== null || verification === undefined) return check;
    if (check.kind === 'duplicate') return check;
    this.#verifications ??= new Verifications(this.#log);
    const refusal = this.#verifications.check(info, verification, this.#membership.leaderEpoch);
    if (refusal === null) return check;
    return { kind: 'refused', errorCode: refusal.errorCode, errorMessage: refusal.message };
  }

  /** See `checkInfo`. -1 for a producer that started after the restore. */
  #restoredEndOffset({ producerId }: BatchInfo): number {
    const { idFloors } = this.#context.host;
    if (idFloors === undefined || producerId >= idFloors.producerId) return -1;
    const first = this.#log.stored.epochs.find(({ epoch }) => epoch > idFloors.leaderEpoch);
    return first?.startOffset ?? Number.POSITIVE_INFINITY;
  }

  #noteProducer(index: number, info: BatchInfo): void {
    this.#log.producers.append(index, info);
    if (info.isTransactional) this.#verifications?.appended(info);
  }

  #refused(
    errorCode: ErrorCode,
    errorMessage: string | null = null,
    recordErrors?: readonly RecordError[],
  ): AppendOutcome {
    this.#side.traffic.failedProduceRequests++;
    const logStartOffset = WITHOUT_LOG_START.has(errorCode) ? -1 : this.#log.startOffset;
    return notAppended(errorCode, logStartOffset, errorMessage, recordErrors);
  }

  /**
   * During a leadership transfer, the error is held until it can name the next leader: a client that is
   * rejected earlier would have to search for the leader.
   */
  #refuse(errorCode: ErrorCode, errorMessage: string | null, listener: AppendListener): void {
    const outcome = this.#refused(errorCode, errorMessage);
    if (errorCode !== ErrorCode.NOT_LEADER_OR_FOLLOWER || !this.#membership.isHandingOver) {
      listener.done(outcome);
      return;
    }
    listener.rejectionHeld?.(errorCode);
    const { wheel } = this.#context;
    const held = new DelayedRejection(() => listener.done(outcome));
    wheel.add(held, HELD_MS_MAX);
    this.#membership.whenLeaderKnown(() => {
      wheel.remove(held);
      held.onDeadline();
    });
  }
}

/**
 * Other replicas, and a later fsync, need the bytes after the response is sent. A small batch is then copied, because
 * it would otherwise retain the whole frame's memory.
 */
function detached(batch: Buffer): Buffer {
  return batch.length * SHARED_PART_MIN < batch.buffer.byteLength ? Buffer.from(batch) : batch;
}

/**
 * Even acks=1 waits for the commit: a record that only the leader has is lost in the next election. So does acks=0, whose
 * request thus counts in `queued.request.bytes` while its records are in memory, and slows its producer down.
 */
const awaitingOf = ({ acks }: AppendRequest): Awaiting =>
  acks === -1 ? Awaiting.committed : Awaiting.majority;

const timeoutOf = ({ timeoutMs }: AppendRequest): number => Math.max(timeoutMs, 0);

/** With acks=0, an appended batch times out without an error, which would drop the records that follow it. */
function listenerOf({ acks }: AppendRequest, listener: OutcomeListener): OutcomeListener {
  if (acks !== 0) return listener;
  return {
    done: (outcome) =>
      listener.done(
        outcome.errorCode === ErrorCode.REQUEST_TIMED_OUT
          ? appended(-1, -1, outcome.logStartOffset)
          : outcome,
      ),
  };
}

/** Such a producer is an existing client, even if its state has expired early to make room for others. */
const hasWrittenBefore = (batch: Pick<BatchInfo, 'baseSequence' | 'producerEpoch'>): boolean =>
  batch.baseSequence > 0 || batch.producerEpoch > 0;
