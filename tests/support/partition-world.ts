/**
 * Partitions on one simulated machine: the real store on a simulated disk, the real Raft. Time
 * passes only when a test says so. Everything is synchronous: a test submits an operation, runs
 * events, and looks at the answer.
 */
import assert from 'node:assert/strict';
import { ErrorCode, errorName } from '../../protocol';
import { batchPositions, nextOffsetOf, recordsOf } from '../../protocol/batch';
import type { TopicConfig } from '../../src/config/topic-config';
import { PartitionRegistry, type RegistryOptions } from '../../src/partition/hosted/partitions';
import { PartitionDriver } from '../../src/partition/replica/driver';
import type { PartitionReplica } from '../../src/partition/replica/partition';
import type {
  AppendOutcome,
  AppendRequest,
  FetchOutcome,
  FetchRequest,
  Isolation,
  OffsetOutcome,
} from '../../src/partition/types';
import { ownedMemory } from '../../src/partition/types';
import { type LogStore, openLogStore } from '../../storage';
import { createWorld, SimulatedMachine } from '../sim/host';
import { lineLogger, replicasPerTurn, topicConfig } from './fixtures';

export const TOPIC_ID = '11111111-1111-4111-8111-111111111111';
export const OTHER_TOPIC_ID = '22222222-2222-4222-8222-222222222222';

/** An answer that may not have arrived yet. */
export class Reply<T> {
  value: T | null = null;
  readonly take = (value: T): void => {
    assert(this.value === null, 'answered twice');
    this.value = value;
  };
  get isThere(): boolean {
    return this.value !== null;
  }
}

/** Sends requests to partitions on simulated machines. */
export abstract class PartitionClient {
  /** Runs events until `isDone`. */
  abstract until(isDone: () => boolean): void;

  /** Submits an append and returns at once. A large batch is not in the log yet then. */
  request(
    partition: PartitionReplica,
    records: Buffer,
    request: Partial<AppendRequest> = {},
  ): Reply<AppendOutcome> {
    const response = new Reply<AppendOutcome>();
    partition.append({ ...defaultAppend, records, ...request }, { ordered() {}, done: response.take });
    return response;
  }

  /** Appends and runs events until the answer has arrived. */
  append(partition: PartitionReplica, records: Buffer, request: Partial<AppendRequest> = {}): AppendOutcome {
    const response = this.request(partition, records, request);
    this.until(() => response.isThere);
    return response.value!;
  }

  fetch(partition: PartitionReplica, offset: number, request: Partial<FetchRequest> = {}): FetchOutcome {
    const response = new Reply<FetchOutcome>();
    partition.fetch({ ...defaultFetch, offset, ...request }, response.take);
    this.until(() => response.isThere);
    return response.value!;
  }
}

export class PartitionWorld extends PartitionClient {
  readonly world;
  readonly machine;
  readonly lines: string[] = [];
  store!: LogStore;
  driver!: PartitionDriver;
  partitions!: PartitionRegistry;
  readonly #options: Partial<RegistryOptions>;

  constructor(options: Partial<RegistryOptions> = {}, seed = 7) {
    super();
    this.#options = options;
    this.world = createWorld(seed);
    this.machine = new SimulatedMachine(this.world);
    this.start();
  }

  get scheduler() {
    return this.world.scheduler;
  }

  get faults() {
    return this.machine.disk.faults;
  }

  /** Opens the store of the machine and its registry; replicas must be created afterwards. */
  start(): void {
    const { host } = this.machine;
    const driver = new PartitionDriver(host, replicasPerTurn);
    let opened: LogStore | null = null;
    openLogStore(
      host.disk,
      {
        ...driver.storeEvents,
        identityIfNew: { clusterId: 'cluster', nodeId: 1, incarnation: 'first' },
        timers: host.monotonic,
        journal: { fileSizeBytes: 1 << 20, bypassSizeBytesMin: 100 << 10, lazySizeBytesMax: 16 << 20 },
        onNotice: (level, message) => this.lines.push(`${level} ${message}`),
      },
      (error, store) => {
        if (error !== null) throw error;
        opened = store;
      },
    );
    this.until(() => opened !== null);
    this.store = opened!;
    this.driver = driver;
    const logger = lineLogger(this.lines);
    const { store } = this;
    this.partitions = new PartitionRegistry({
      host,
      store,
      driver,
      logger,
      replicasPerTurn,
      ...this.#options,
    });
  }

  /** Runs events until `isDone`. */
  until(isDone: () => boolean): void {
    if (!this.scheduler.runUntil(isDone, 100_000)) throw new Error('nothing more happens');
  }

  /** Runs what is due within `durationMs`. */
  pass(durationMs: number): void {
    this.scheduler.advance(durationMs);
  }

  create(index = 0, config: TopicConfig = topicConfig(), topicId = TOPIC_ID): PartitionReplica {
    const created = new Reply<{ error: Error | null }>();
    const spec = { topicId, topicName: 't', index, replicas: [1], config };
    this.partitions.create(spec, (error) => created.take({ error }));
    this.until(() => created.isThere);
    if (created.value!.error !== null) throw created.value!.error;
    return this.partitions.get(topicId, index)!;
  }

  /** Cuts the power (or kills the process) and starts again; replicas must be created again. */
  crash(kind: 'power' | 'process' = 'power'): void {
    this.machine.crash(kind);
    this.start();
  }

  /** Closes the store in order, then starts again. */
  restart(): void {
    let isClosed = false;
    this.partitions.close();
    this.store.close((error) => {
      if (error !== null) throw error;
      isClosed = true;
    });
    this.until(() => isClosed);
    this.machine.crash('process');
    this.start();
  }

  /** All readable records from `offset` on, from as many fetches as necessary. */
  records(partition: PartitionReplica, offset = 0): string {
    const words: string[] = [];
    for (let next = offset; next < partition.highWatermark;) {
      const outcome = this.fetch(partition, next);
      const last = outcome.buffers[outcome.buffers.length - 1];
      assert(last !== undefined, `nothing to read at ${next}: ${errorName(outcome.errorCode)}`);
      for (const at of batchPositions(last)) next = nextOffsetOf(last, at);
      words.push(recordsIn(outcome));
    }
    return words.join(' ');
  }

  listOffset(
    partition: PartitionReplica,
    timestamp: number,
    isolation: Isolation = 'read_uncommitted',
    currentLeaderEpoch = -1,
  ): OffsetOutcome {
    const response = new Reply<OffsetOutcome>();
    partition.listOffset({ timestamp, isolation, currentLeaderEpoch }, response.take);
    this.until(() => response.isThere);
    return response.value!;
  }
}

export const defaultAppend: Omit<AppendRequest, 'records'> = {
  lease: ownedMemory,
  acks: -1,
  timeoutMs: 30_000,
  apiVersion: 9,
  origin: 'client',
};

export const defaultFetch: Omit<FetchRequest, 'offset'> = {
  sizeBytesMax: 1 << 20,
  atLeastOne: true,
  isolation: 'read_uncommitted',
  currentLeaderEpoch: -1,
  lastFetchedEpoch: -1,
};

/** `NONE 3` or the name of the error. */
export function shown({ errorCode, baseOffset }: AppendOutcome): string {
  return errorCode === ErrorCode.NONE ? `NONE ${baseOffset}` : errorName(errorCode);
}

/** The result of a fetch as `offset:key=value` words, or the name of its error. Releases the memory. */
export function recordsIn(outcome: FetchOutcome): string {
  if (outcome.errorCode !== ErrorCode.NONE) return errorName(outcome.errorCode);
  const words: string[] = [];
  for (const buffer of outcome.buffers) {
    for (const at of batchPositions(buffer)) {
      for (const { offset, key, value } of recordsOf(buffer, at)) {
        words.push(`${offset}:${key === null ? '' : `${key}=`}${value}`);
      }
    }
  }
  outcome.release();
  return words.join(' ');
}

/** One partition, and the machine that leads it. */
export type PartitionHome = Pick<
  PartitionWorld,
  'create' | 'crash' | 'faults' | 'fetch' | 'machine' | 'pass' | 'scheduler'
>;

/** @param writtenMs  The time of the broker that wrote the record. */
type TextOfRecord = (key: Buffer, value: Buffer | null, writtenMs: number) => string;

/** Returns new records of a partition. */
export class RecordFeed {
  readonly #world: PartitionHome;
  readonly #textOf: TextOfRecord;
  #nextOffset = 0;

  constructor(world: PartitionHome, textOf: TextOfRecord) {
    this.#world = world;
    this.#textOf = textOf;
  }

  /** Records written since the last call, each as `+ text`. */
  take(): string[] {
    const partition = this.#world.create();
    const shown: string[] = [];
    while (this.#nextOffset < partition.highWatermark) {
      const outcome = this.#world.fetch(partition, this.#nextOffset);
      for (const buffer of outcome.buffers) {
        for (const at of batchPositions(buffer)) {
          for (const { offset, key, timestamp, value } of recordsOf(buffer, at)) {
            shown.push(`+ ${this.#textOf(key!, value, timestamp)}`);
            this.#nextOffset = offset + 1;
          }
        }
      }
      outcome.release();
    }
    return shown;
  }
}
