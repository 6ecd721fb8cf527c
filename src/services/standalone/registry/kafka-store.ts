/** The registry's store on any Kafka broker. */
import { ErrorCode } from '../../../../protocol';
import { type Cluster, pause } from '../../../client/cluster';
import { AuthenticationError, BrokerConnectionError, ResponseError } from '../../../client/errors';
import { randomOctets } from '../../../client/random';
import type { Logger } from '../../../telemetry/logger';
import type { WriteCommand, WriteResult } from '../../registry/state/commands';
import { decide } from '../../registry/state/decide';
import { RegistryError, RegistryErrorCode } from '../../registry/state/errors';
import type { RegistryLimits } from '../../registry/state/limits';
import type { RegistryView } from '../../registry/state/view';
import type { SchemaStore } from '../../registry/store';
import { awaitKafka } from '../common/kafka-connection';
import { SchemasLog } from './schemas-log';
import { ensureTopic, type TopicOptions } from './topic';

/** A hit by id is served without catching up, so this bounds how long a permanently deleted schema is still served. */
const REFRESH_MS = 1_000;
const CONFLICT_PAUSE_MS_MAX = 10;

export class KafkaStore implements SchemaStore {
  /** Known after `load`. */
  clusterId = '';
  readonly #log: SchemasLog;
  #writing: Promise<unknown> = Promise.resolve();
  #refreshTimer: NodeJS.Timeout | undefined;
  #isClosed = false;
  #problem: string | null = null;

  /** @param checkMayWrite  Rejects with a RegistryError if this registry must not write. */
  constructor(
    private readonly cluster: Cluster,
    private readonly options: TopicOptions & { readonly limits: RegistryLimits },
    private readonly checkMayWrite: () => Promise<void>,
    private readonly logger: Logger,
  ) {
    this.#log = new SchemasLog(cluster, options.topic);
  }

  get state(): RegistryView {
    return this.#log.state;
  }

  /** Waits for the broker, and reads the whole topic. @throws ResponseError, AuthenticationError, RefusedSettingError */
  async load(): Promise<void> {
    await awaitKafka(this.logger, async () => {
      await ensureTopic(this.cluster, this.options, this.logger);
      await this.#log.catchUp();
      this.clusterId = (await this.cluster.describeOnce([this.options.topic])).clusterId ?? '';
    });
    const { skippedRecords } = this.#log.state;
    if (skippedRecords > 0)
      this.logger.warn(`Skipped ${skippedRecords} unreadable records of ${this.options.topic}`);
    this.#scheduleRefresh();
  }

  catchUp(): Promise<void> {
    return this.#log.catchUp().catch(throwAsRegistryError);
  }

  async write(command: WriteCommand): Promise<WriteResult> {
    await this.checkMayWrite();
    const deadlineMs = performance.now() + this.cluster.timeoutMs;
    const result = this.#writing.then(() => this.#write(command, deadlineMs).catch(throwAsRegistryError));
    this.#writing = result.catch(() => {});
    return result;
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#refreshTimer);
    this.cluster.destroy();
  }

  async #write(command: WriteCommand, deadlineMs: number): Promise<WriteResult> {
    const log = this.#log;
    while (performance.now() < deadlineMs) {
      await log.catchUp();
      if (command.kind === 'register') await log.raiseIdFloor();
      const { records, result } = decide(log.state, command, {
        nowMs: Date.now(),
        idFloor: log.idFloor,
        limits: this.options.limits,
      });
      if (records.length === 0 || (await log.append(records))) return result;
      // Without jitter one writer could lose every time.
      await pause((CONFLICT_PAUSE_MS_MAX * randomOctets(1)[0]!) / 256);
    }
    const message = `The write could not be made within ${this.cluster.timeoutMs} ms, because of other writes`;
    throw new RegistryError(RegistryErrorCode.TIMEOUT, message);
  }

  #scheduleRefresh(): void {
    // Each refresh schedules the next, so that slow ones do not overlap.
    if (!this.#isClosed) this.#refreshTimer = setTimeout(() => void this.#refresh(), REFRESH_MS);
  }

  /** Also notices a broker that has come back without its data. */
  async #refresh(): Promise<void> {
    const { cluster, logger, options } = this;
    try {
      const { clusterId, topics } = await cluster.describe([options.topic]);
      this.clusterId = clusterId ?? '';
      if (topics[0]!.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
        await ensureTopic(cluster, options, logger);
        logger.warn(`Topic ${options.topic} had disappeared and was created again: its schemas are lost`);
      }
      await this.#log.catchUp();
      if (this.#problem !== null) logger.info(`Reading ${options.topic} again`);
      this.#problem = null;
    } catch (error) {
      const { message } = error as Error;
      if (this.#problem === null && !this.#isClosed) logger.warn(`Cannot read ${options.topic}: ${message}`);
      this.#problem = message;
    }
    this.#scheduleRefresh();
  }
}

function throwAsRegistryError(error: unknown): never {
  const isOfKafka = [ResponseError, BrokerConnectionError, AuthenticationError].some(
    (type) => error instanceof type,
  );
  if (!isOfKafka) throw error;
  const { code, message } = error as ResponseError;
  if (/^(?:MESSAGE|RECORD_LIST)_TOO_LARGE$/.test(code))
    throw new RegistryError(RegistryErrorCode.SCHEMA_TOO_LARGE, message);
  throw new RegistryError(
    /TIMED_OUT$/.test(code) ? RegistryErrorCode.TIMEOUT : RegistryErrorCode.STORE_ERROR,
    message,
  );
}
