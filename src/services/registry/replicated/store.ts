/**
 * The registry's storage in `_schemas-0`. Every broker decides its own writes on the committed state, and the leader
 * appends a write only if the log still ends where that state does. So each decision has seen all records before its
 * own, and no id is issued twice.
 */
import { baseOffsetOf, buildBatch } from '../../../../protocol/batch';
import { SCHEMAS_TOPIC_NAME } from '../../../metadata/schemas-topic';
import type { RegistryMetrics } from '../../../replicated/schema-log/schema-log';
import type { Decision, WriteCommand, WriteResult } from '../state/commands';
import { decide } from '../state/decide';
import { RegistryError, RegistryErrorCode } from '../state/errors';
import type { RegistryLimits } from '../state/limits';
import type { RegistryView } from '../state/view';
import type { SchemaStore } from '../store';
import { Follower, REQUEST_TIMEOUT_MS, requestAt } from './follower';
import { IdFloor } from './id-floor';
import { LogClient, type StoreServices, storeError, TransientError } from './log-client';
import type { LogState } from './log-state';
import { SchemasTopic } from './topic';

/** How long a read or a write is retried. It covers several elections. */
const READ_TIMEOUT_MS = 5_000;
const WRITE_TIMEOUT_MS = 10_000;
const RETRY_MS_MIN = 2;
const RETRY_MS_MAX = 100;
/** The interval of the background reader while there is no topic or no leader. */
const IDLE_MS = 500;

/** A batch is the same after its append from here on: before, the leader sets the offset and its epoch. */
const CRC_AT = 17;

/** A batch that was sent, and may be committed even if no response says so. */
interface Attempt {
  readonly base: LogState;
  readonly offset: number;
  readonly batch: Buffer;
  readonly result: WriteResult;
  isCommitted: boolean;
}

const limitsOf = (services: StoreServices, usedBytes: () => number): RegistryLimits => ({
  get subjectsMax() {
    return services.config.int('registry.subjects.max');
  },
  get contextsMax() {
    return services.config.int('registry.contexts.max');
  },
  memory: services.memory.table('max.registry.memory.bytes', usedBytes),
});

export class ReplicatedStore implements SchemaStore {
  readonly #services: StoreServices;
  readonly #client: LogClient;
  readonly #topic: SchemasTopic;
  readonly #follower: Follower;
  readonly #idFloor: IdFloor;
  readonly #limits: RegistryLimits;
  /** The read that has not started yet, which all callers until then share. */
  #nextRead: Promise<void> | null = null;
  #lastRead: Promise<unknown> = Promise.resolve();
  #lastWrite: Promise<unknown> = Promise.resolve();
  #isUp = false;
  #isClosed = false;
  #writes = 0;
  #failedWrites = 0;
  #reportedSkips = 0;

  constructor(services: StoreServices) {
    this.#services = services;
    this.#limits = limitsOf(services, () => (this.#isClosed ? 0 : this.state.sizeBytes));
    this.#client = new LogClient(services);
    this.#idFloor = new IdFloor(services, this.#client);
    this.#topic = new SchemasTopic(services, this.#client);
    this.#follower = new Follower(this.#client, this.#topic, (current) => this.#onChange(current));
    if (services.schemaLog.isClosed) this.close();
    else void this.#follow();
  }

  get state(): RegistryView {
    return this.#follower.current.state;
  }

  catchUp(): Promise<void> {
    if (this.#nextRead !== null) return this.#nextRead;
    const deadlineMs = this.#client.nowMs + READ_TIMEOUT_MS;
    const read = this.#lastRead.then(async () => {
      this.#nextRead = null;
      await this.#retry(deadlineMs, () => this.#follower.read('read'));
    });
    this.#nextRead = read;
    this.#lastRead = read.catch(() => {});
    return read;
  }

  /** @param ownIdFloor  Replaces the floor that keeps new ids above those that clients got before the data was replaced. */
  write(command: WriteCommand, ownIdFloor?: number): Promise<WriteResult> {
    const { brokerTime } = this.#services.host;
    const decideAbove = (idFloor: number): Decision =>
      decide(this.#follower.current.state, command, {
        nowMs: brokerTime.nowMs(),
        idFloor,
        limits: this.#limits,
      });
    const deadlineMs = this.#client.nowMs + WRITE_TIMEOUT_MS;
    const write = this.#lastWrite.then(async () => {
      const idFloor = ownIdFloor ?? (command.kind === 'register' ? await this.#idFloor.find() : 0);
      return this.#write(() => decideAbove(idFloor), deadlineMs);
    });
    this.#lastWrite = write.catch(() => this.#failedWrites++);
    return write;
  }

  metrics(): RegistryMetrics {
    const { offset, state } = this.#follower.current;
    const { skippedRecords } = state;
    return {
      ...state.counts,
      isUp: this.#isUp,
      offset,
      skippedRecords,
      writes: this.#writes,
      failedWrites: this.#failedWrites,
    };
  }

  close(): void {
    this.#isClosed = true;
    this.#isUp = false;
    this.#client.close();
  }

  async #write(decideNow: () => Decision, deadlineMs: number): Promise<WriteResult> {
    if (this.#client.nowMs >= deadlineMs)
      throw new RegistryError(
        RegistryErrorCode.TIMEOUT,
        `Earlier writes took more than ${WRITE_TIMEOUT_MS} ms`,
      );
    let attempt: Attempt | null = null;
    try {
      return await this.#retry(deadlineMs, async () => {
        const leaderEpoch = await this.#takeTurn(decideNow);
        if (attempt?.isCommitted) return this.#pass(leaderEpoch, attempt.result);
        const base = this.#follower.current;
        // Deciding again could delete a second version.
        if (attempt !== null && attempt.base !== base)
          throw storeError('The write was interrupted, and may or may not have taken effect');
        // A batch that may still arrive is sent again as it is. Its condition admits only one copy.
        if (attempt?.offset !== base.offset) {
          const { records, result } = decideNow();
          if (records.length === 0) return this.#pass(leaderEpoch, result);
          attempt = this.#prepare(base, records, result);
        }
        return this.#append(attempt, leaderEpoch);
      });
    } finally {
      this.#follower.current.onBatch = null;
    }
  }

  /** Returns the leader's epoch; null if there is no topic and the command needs none. */
  async #takeTurn(decideNow: () => Decision): Promise<number | null> {
    this.#topic.checkIsOn();
    if (this.#topic.image === undefined && decideNow().records.length > 0) await this.#topic.create();
    if (this.#topic.image !== undefined) {
      await this.#topic.checkIsOnlyRegistry();
      await this.#topic.secure();
    }
    return this.#follower.read('take-turn');
  }

  #prepare(base: LogState, records: Decision['records'], result: WriteResult): Attempt {
    const timestamp = this.#services.host.brokerTime.nowMs();
    const batch = buildBatch({ records: records.map(({ key, value }) => ({ timestamp, key, value })) });
    const { batchSizeBytesMax, mirrorName } = this.#topic;
    if (mirrorName !== undefined) {
      this.#pass(0, result);
      const message = `Schemas are read-only while mirror ${mirrorName} copies ${SCHEMAS_TOPIC_NAME}: write to the source's registry. To end the copying for good, run pyralog mirror promote ${mirrorName}`;
      throw new RegistryError(RegistryErrorCode.OPERATION_NOT_PERMITTED, message);
    }
    if (batch.length > batchSizeBytesMax) {
      this.#pass(0, result);
      const message = `The write needs ${batch.length} bytes, and max.message.bytes of ${SCHEMAS_TOPIC_NAME} is ${batchSizeBytesMax}`;
      throw new RegistryError(RegistryErrorCode.SCHEMA_TOO_LARGE, message);
    }
    const attempt = { base, offset: base.offset, batch, result, isCommitted: false };
    base.onBatch = (committed) => {
      if (baseOffsetOf(committed, 0) === attempt.offset)
        attempt.isCommitted = committed.subarray(CRC_AT).equals(batch.subarray(CRC_AT));
    };
    return attempt;
  }

  async #append(attempt: Attempt, leaderEpoch: number | null): Promise<WriteResult> {
    const { base, batch, offset } = attempt;
    if (leaderEpoch !== null) {
      const request = { ...requestAt(base, 'append'), offset, leaderEpoch, batches: Buffer.from(batch) };
      this.#follower.take(base, await this.#client.send(request, REQUEST_TIMEOUT_MS));
    }
    if (!attempt.isCommitted)
      throw new TransientError(RegistryErrorCode.STORE_ERROR, 'The write is not confirmed');
    this.#writes++;
    return attempt.result;
  }

  #pass(leaderEpoch: number | null, result: WriteResult): WriteResult {
    const { current } = this.#follower;
    // If this fails, the turn expires.
    if (leaderEpoch !== null && current.topicId !== null)
      this.#client.send(requestAt(current, 'pass'), REQUEST_TIMEOUT_MS).catch(() => {});
    return result;
  }

  async #retry<T>(deadlineMs: number, run: () => Promise<T>): Promise<T> {
    for (let pauseMs = RETRY_MS_MIN; ; pauseMs = Math.min(2 * pauseMs, RETRY_MS_MAX)) {
      try {
        return await run();
      } catch (error) {
        if (!(error instanceof TransientError) || this.#client.nowMs >= deadlineMs) throw error;
      }
      await this.#client.pause(pauseMs);
    }
  }

  /** Applies the writes of other brokers without a request, so that a deleted id is not served for long. */
  async #follow(): Promise<void> {
    const { config, logger } = this.#services;
    const isOn = config.int('registry.port') >= 0;
    let reported: string | null = null;
    while (!this.#isClosed) {
      const startedMs = this.#client.nowMs;
      const { current } = this.#follower;
      const { offset } = current;
      try {
        const hasTopic = this.#topic.image !== undefined;
        // First, because retention may be about to delete schemas.
        if (hasTopic && isOn && (await this.#topic.find()) !== null) await this.#topic.secure();
        if (hasTopic || current.topicId !== null) await this.#follower.read(this.#isUp ? 'poll' : 'read');
        this.#isUp = !this.#isClosed;
        if (hasTopic && isOn) await this.#topic.checkIsOnlyRegistry();
        reported = null;
      } catch (error) {
        this.#isUp = false;
        const { message } = error as Error;
        const isNews = !(error instanceof TransientError) && !this.#isClosed && message !== reported;
        if (isNews) logger.error(`Schema registry: ${message}`);
        if (isNews) reported = message;
      }
      const hasProgress = this.#isUp && (this.#follower.current !== current || current.offset > offset);
      const pauseMs = startedMs + IDLE_MS - this.#client.nowMs;
      if (!hasProgress && pauseMs > 0) await this.#client.pause(pauseMs).catch(() => {});
    }
  }

  #onChange({ state }: LogState): void {
    const { host, logger } = this.#services;
    if (host.issuedIds !== undefined)
      for (const context of state.contexts()) host.issuedIds.note('schemaId', state.maxId(context));
    if (state.skippedRecords <= this.#reportedSkips) return;
    this.#reportedSkips = state.skippedRecords;
    logger.warn(
      `Schema registry: ${state.skippedRecords} records of ${SCHEMAS_TOPIC_NAME} are unreadable and were skipped`,
    );
  }
}
