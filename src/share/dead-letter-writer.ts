/**
 * Writes the dead letters of all share groups of this broker (KIP-1191), at least once each. A write that may succeed
 * later is retried without a limit. If the settings or the topic rule a dead letter out, that is logged and the record is
 * archived without it, as in Kafka.
 */

import { ErrorCode, errorName } from '../../protocol';
import type { Host, Timer } from '../host/host';
import { SHARE_VERSION, SHARE_VERSION_LEVEL, supportsDeadLetters } from '../metadata/features';
import type { CreatableTopic } from '../metadata/types';
import type { Partition } from '../partition/types';
import { about } from '../telemetry/about';
import type { Logger } from '../telemetry/logger';
import { BATCH_SIZE_BYTES, buildLetters, type Letters, recordsFrom } from './dead-letter-batch';
import { type DeadLetterPartition, destinationOf, newDeadLetterTopic } from './dead-letter-topic';
import type { GivenUp } from './partition/types';
import { readBatches, type ShareBatch } from './read-batches';
import { copiesRecords, deadLetterTopicOf, type SettingsSource } from './settings';

/** Reaches the controller and the leaders of dead-letter partitions, on this broker or another one. */
export interface DeadLetterRoute {
  /** Takes over the memory of the batch. NONE: it is committed. */
  append(topicId: string, index: number, batch: Buffer, done: (errorCode: ErrorCode) => void): void;
  /** Once the controller has responded, the metadata of this broker is at least as new as its response. */
  createTopic(topic: CreatableTopic, validateOnly: boolean, done: (errorCode: ErrorCode) => void): void;
}

export interface DeadLetterWriterOptions extends SettingsSource {
  readonly host: Pick<Host, 'afterCall' | 'brokerTime' | 'monotonic'>;
  readonly logger: Logger;
  readonly route: DeadLetterRoute;
}

/** Bounds the memory: only an attempt in progress holds a batch. */
const ATTEMPTS_IN_PROGRESS_MAX = 16;
const BACKOFF_MS = 50;
const BACKOFF_MS_MAX = 2_000;
/** Fewer failures in a row are normal while a topic is created or its leader changes. */
const FAILURES_BEFORE_WARNING = 6;

/** The topic would reject the same batch again. */
const rejections: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.INVALID_RECORD,
]);

const withoutController: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.NOT_CONTROLLER,
]);

/** Ends an attempt. With a failure, the next one waits for a backoff. */
type Attempted = (failure: string | null) => void;

/** The dead letters for some records of one partition. Each attempt writes at most one batch. */
class Job {
  readonly #options: DeadLetterWriterOptions;
  readonly #groupId: string;
  readonly #log: Partition;
  #records: readonly GivenUp[];
  /** Halved when the topic rejects a batch, to find the dead letter that it objects to. */
  #countMax = Number.POSITIVE_INFINITY;
  /** The offset of a record whose key and value the topic has rejected. */
  #uncopiedOffset = -1;
  /** Each kind of problem is logged once. */
  readonly #logged = new Set<string>();
  failureCount = 0;
  backoff: Timer | null = null;

  constructor(
    options: DeadLetterWriterOptions,
    groupId: string,
    log: Partition,
    records: readonly GivenUp[],
    readonly done: () => void,
  ) {
    this.#options = options;
    this.#groupId = groupId;
    this.#log = log;
    this.#records = records;
  }

  get isDone(): boolean {
    return this.#records.length === 0;
  }

  get #offset(): number {
    return this.#records[0]!.firstOffset;
  }

  log(level: 'warn' | 'error', problem: string): void {
    if (this.#logged.has(problem)) return;
    this.#logged.add(problem);
    const { index, topicName } = this.#log;
    const offsets = `offsets ${this.#offset} to ${this.#records.at(-1)!.lastOffset}`;
    about(this.#options.logger, { group: this.#groupId, topic: topicName })[level](
      `Share group ${JSON.stringify(this.#groupId)}, ${topicName}-${index}, ${offsets}: ${problem}`,
    );
  }

  attempt(end: Attempted): void {
    const find = () => destinationOf(this.#options, this.#groupId, this.#log.index);
    const destination = find();
    if (destination.kind === 'partition') {
      this.#read(destination, end);
      return;
    }
    // The metadata of this broker may be behind, so it gives up only after a response of the controller.
    const { kind, topicName } = destination;
    this.#options.route.createTopic(newDeadLetterTopic(topicName), kind === 'invalid', (errorCode) => {
      const current = find();
      if (current.kind === 'partition' || current.kind !== kind || current.topicName !== topicName) end(null);
      else if (withoutController.has(errorCode))
        end(`the controller is unavailable (${errorName(errorCode)})`);
      else if (current.kind === 'invalid') this.#abandon(current.reason, end);
      else if (errorCode === ErrorCode.INVALID_TOPIC_EXCEPTION)
        this.#abandon(`${JSON.stringify(topicName)} is not a valid topic name`, end);
      else end(`${topicName} could not be created (${errorName(errorCode)})`);
    });
  }

  #abandon(reason: string, end: Attempted): void {
    this.log('error', `records are archived without dead letters, because ${reason}`);
    this.#records = [];
    end(null);
  }

  #read(destination: DeadLetterPartition, end: Attempted): void {
    const log = this.#log;
    const offset = this.#offset;
    if (!copiesRecords(this.#options, this.#groupId)) {
      this.#append(destination, this.#build(destination, [], this.#countMax), end);
      return;
    }
    // Until then a record may be above the high watermark.
    if (!log.isReady) {
      end('the leader of the records is not ready');
      return;
    }
    log.fetch(
      {
        offset: Math.max(offset, log.startOffset),
        sizeBytesMax: BATCH_SIZE_BYTES,
        atLeastOne: true,
        isolation: 'read_uncommitted',
        currentLeaderEpoch: -1,
        lastFetchedEpoch: -1,
      },
      (outcome) => {
        const { errorCode } = outcome;
        const isGone = errorCode === ErrorCode.OFFSET_OUT_OF_RANGE && offset >= log.endOffset;
        if (errorCode !== ErrorCode.NONE && !isGone) {
          outcome.release();
          end(`the records cannot be read (${errorName(errorCode)})`);
          return;
        }
        const isUncopied = offset === this.#uncopiedOffset;
        const read = isUncopied ? [] : readBatches(outcome.buffers);
        const letters = this.#build(destination, read, isUncopied || isGone ? 1 : this.#countMax);
        outcome.release();
        if (letters.copiedCount < letters.count)
          this.log(
            'warn',
            'some dead letters have only headers, because their records were deleted or are too large',
          );
        this.#append(destination, letters, end);
      },
    );
  }

  #build({ batchSizeBytesMax }: DeadLetterPartition, read: readonly ShareBatch[], countMax: number): Letters {
    return buildLetters({
      groupId: this.#groupId,
      topicName: this.#log.topicName,
      partition: this.#log.index,
      records: this.#records,
      read,
      countMax,
      sizeBytesMax: batchSizeBytesMax,
      nowMs: this.#options.host.brokerTime.nowMs(),
    });
  }

  #append({ index, topicId, topicName }: DeadLetterPartition, letters: Letters, end: Attempted): void {
    const { batch, copiedCount, count, nextOffset } = letters;
    this.#options.route.append(topicId, index, batch, (errorCode) => {
      const response = `${topicName}-${index} responds with ${errorName(errorCode)}`;
      if (errorCode !== ErrorCode.NONE && !rejections.has(errorCode)) {
        end(response);
        return;
      }
      if (errorCode === ErrorCode.NONE) this.#records = recordsFrom(this.#records, nextOffset);
      else if (count > 1) this.#countMax = count >> 1;
      else if (copiedCount > 0) this.#uncopiedOffset = this.#offset;
      else {
        this.log('error', `records are archived without dead letters where ${response}`);
        this.#records = recordsFrom(this.#records, nextOffset);
      }
      end(null);
    });
  }
}

export class DeadLetterWriter {
  readonly #options: DeadLetterWriterOptions;
  readonly #jobs = new Set<Job>();
  /** Jobs that wait for their next attempt, in order. */
  readonly #due = new Set<Job>();
  #inProgressCount = 0;
  #isClosed = false;
  #hasWarnedOfLevel = false;

  constructor(options: DeadLetterWriterOptions) {
    this.#options = options;
  }

  /** As in Kafka, a group may name its dead-letter topic before the cluster is upgraded. Warns once. */
  warnIfDisabled(groupId: string): void {
    if (this.#hasWarnedOfLevel || supportsDeadLetters(this.#options.image().features)) return;
    if (deadLetterTopicOf(this.#options, groupId) === '') return;
    this.#hasWarnedOfLevel = true;
    about(this.#options.logger, { group: groupId }).warn(
      `Share group ${JSON.stringify(groupId)} has a dead-letter topic, but nothing is written to it until ${SHARE_VERSION} is ${SHARE_VERSION_LEVEL}: run pyralog cluster upgrade`,
    );
  }

  /**
   * Calls `done` when the records may be archived, never from within this call.
   *
   * @param records  Of `log`. Ascending, and not empty.
   */
  write(groupId: string, log: Partition, records: readonly GivenUp[], done: () => void): { cancel(): void } {
    const job = new Job(this.#options, groupId, log, records, done);
    if (!this.#isClosed) {
      this.#jobs.add(job);
      this.#schedule(job);
    }
    return { cancel: () => this.#cancel(job) };
  }

  /** The records stay `archiving`, for the next leader. */
  close(): void {
    this.#isClosed = true;
    for (const job of this.#jobs) this.#cancel(job);
  }

  #cancel(job: Job): void {
    job.backoff?.cancel();
    this.#jobs.delete(job);
    this.#due.delete(job);
  }

  /** Through a timer, so that attempts which end at once do not block the event loop. */
  #schedule(job: Job): void {
    const { failureCount } = job;
    const delayMs = failureCount === 0 ? 0 : Math.min(BACKOFF_MS * 2 ** (failureCount - 1), BACKOFF_MS_MAX);
    job.backoff = this.#options.host.monotonic.after(delayMs, () => {
      this.#due.add(job);
      this.#startDue();
    });
  }

  #startDue(): void {
    for (const job of this.#due) {
      if (this.#inProgressCount === ATTEMPTS_IN_PROGRESS_MAX) return;
      this.#due.delete(job);
      this.#inProgressCount++;
      job.attempt((failure) => this.#options.host.afterCall(() => this.#onAttempted(job, failure)));
    }
  }

  #onAttempted(job: Job, failure: string | null): void {
    this.#inProgressCount--;
    this.#startDue();
    if (!this.#jobs.has(job)) return;
    if (job.isDone) {
      this.#jobs.delete(job);
      job.done();
      return;
    }
    job.failureCount = failure === null ? 0 : job.failureCount + 1;
    if (job.failureCount >= FAILURES_BEFORE_WARNING)
      job.log('warn', `dead letters are delayed and will be retried, because ${failure}`);
    this.#schedule(job);
  }
}
