/// <reference lib="esnext.disposable" preserve="true" />
/**
 * Pyralog inside a Node program: `import { Broker } from 'pyralog'`. Programs see only the declarations
 * generated from this file, so public ones must not refer to types of other files.
 */

import { addressText } from '../protocol';
import { EmbeddedNodes, InvalidOptionsError } from './embedded/nodes';
import { EmbeddedControls } from './embedded/test-api';
import { isolateTests } from './embedded/test-hooks';
import { loadConsole, loadRecordSchemas } from './launch/console';
import { type AdminServer, startAdmin } from './services/admin/server';
import { say as sayTo } from './test-controls/dispatch';

export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

export interface LogEntry {
  readonly level: LogLevel;
  readonly message: string;
  /** Structured fields of the entry; may be empty. */
  readonly fields: Readonly<Record<string, unknown>>;
}

/**
 * Where records are stored.
 *
 * - `'memory'`: in this process, until the broker stops. No data file is written.
 * - `{ memoryBytesMax }`: in memory, with a custom limit. At the limit, appends fail with KAFKA_STORAGE_ERROR
 *   and reads still work, as on a full disk.
 * - `{ directory }`: in that directory, which is created if missing. Only one broker can use it at a time.
 */
export type BrokerStorage = 'memory' | { readonly memoryBytesMax: number } | { readonly directory: string };

/** A topic, a record, a group's committed offset, or a schema. Existing data is never overwritten. */
export type Seed = TopicSeed | RecordSeed | OffsetSeed | SchemaSeed;

/** Needs the option `registry`. */
export interface SchemaSeed {
  readonly subject: string;
  /** The text of the schema, or its JSON. */
  readonly schema: string | object;
  /** Defaults to `'AVRO'`. */
  readonly schemaType?: 'AVRO' | 'JSON' | 'PROTOBUF' | undefined;
  /** Defaults to the next id. With an id, compatibility is not checked. */
  readonly id?: number | undefined;
  readonly version?: number | undefined;
  /** The version is soft-deleted. Needs `id` and `version`. */
  readonly deleted?: boolean | undefined;
  readonly references?:
    | readonly { readonly name: string; readonly subject: string; readonly version: number }[]
    | undefined;
}

export interface TopicSeed {
  readonly topic: string;
  readonly partitions?: number | undefined;
  readonly replicas?: number | undefined;
  readonly configs?: Readonly<Record<string, string | number | boolean>> | undefined;
}

/** Keys and values are strings or bytes; anything else is serialized as JSON. */
export interface RecordSeed {
  readonly topic: string;
  readonly key?: unknown;
  readonly value: unknown;
  readonly headers?:
    | Readonly<Record<string, string | Uint8Array | null>>
    | readonly { readonly name: string; readonly value: string | Uint8Array | null }[]
    | undefined;
  /** Defaults to the next offset of the partition. */
  readonly offset?: number | undefined;
  /** Defaults to the key's partition, or round-robin for records without a key. */
  readonly partition?: number | undefined;
  /** Unix milliseconds. Defaults to the broker's start time. */
  readonly timestamp?: number | undefined;
}

export interface OffsetSeed {
  readonly group: string;
  readonly topic: string;
  readonly partition?: number | undefined;
  /** The offset of the next record that the group will read. */
  readonly offset: number;
}

export interface BrokerOptions {
  /**
   * Number of brokers in the cluster; defaults to 1. Use several to test failover. With `port`, the brokers
   * listen on consecutive ports; with a directory, each gets a subdirectory.
   */
  readonly nodes?: number | undefined;
  /** Client port. The default, 0, picks a free one. */
  readonly port?: number | undefined;
  /** Address to listen on; defaults to `'127.0.0.1'`. `''` listens on all interfaces. */
  readonly host?: string | undefined;
  /** Defaults to `'memory'`. */
  readonly storage?: BrokerStorage | undefined;
  /** Any `server.properties` setting, for example `{ 'auto.create.topics.enable': false }`. */
  readonly config?: Readonly<Record<string, string | number | bigint | boolean>> | undefined;
  /**
   * The minimum level to write to standard error, a callback that receives every entry, or `'silent'`.
   * Defaults to `'error'`.
   */
  readonly log?: LogLevel | 'silent' | ((entry: LogEntry) => void) | undefined;
  /** Data to load before the first client connects, or the path of a JSON Lines file as for `--seed`. */
  readonly seed?: string | readonly Seed[] | undefined;
  /**
   * Port for the web console, `/livez`, `/readyz`, `/syncz`, `/metrics` and `/version`; 0 picks a free one. Off by default.
   */
  readonly adminPort?: number | undefined;
  /** Serves the schema registry at `registryUrl`. `true` picks a free port. Off by default. */
  readonly registry?: boolean | { readonly port: number } | undefined;
  /** Serves the HTTP API for producing and consuming at `restUrl`. `true` picks a free port. Off by default. */
  readonly rest?: boolean | { readonly port: number } | undefined;
  /** Exposes the methods of `test` as `POST /test/…` on the admin port, to localhost only. */
  readonly testControls?: boolean | undefined;
  /**
   * For tests whose application stays connected: `test.reset` deletes the data without a restart, so offsets continue
   * in topics that are in use, and `test.advance` keeps the sessions of running group members.
   */
  readonly liveClients?: boolean | undefined;
}

/** Invalid options or settings. The message has one line for each, with the allowed values. */
export class BrokerOptionsError extends Error {
  override readonly name = 'BrokerOptionsError';
  readonly code = 'BROKER_OPTIONS';
}

/** A fault to inject. See docs/guides/test-faults.md. */
export interface FaultRule {
  /** Kafka API names, such as `Produce`. Defaults to every API. */
  readonly api?: string | readonly string[];
  readonly topic?: string;
  readonly partition?: number;
  readonly group?: string;
  readonly transaction?: string;
  readonly clientId?: string;
  readonly connection?: number;
  /** Limits the fault to this broker. */
  readonly node?: number;
  /** Disk fault: the disk is full, its operations fail, or each takes `delay` longer. */
  readonly disk?: 'full' | 'failing' | 'slow';
  /** Network fault: drops (`silence`) or delays (`delay`) traffic between two brokers. */
  readonly link?: readonly [number, number];
  /**
   * Rejects the request with this error, such as `NOT_LEADER_OR_FOLLOWER`, without handling it. For Produce
   * and Fetch, `topic` and `partition` limit the error to those partitions.
   */
  readonly error?: string;
  /** Closes the connection without handling the request. */
  readonly close?: boolean;
  /** Drops the request: it is not handled and gets no response. */
  readonly silence?: boolean;
  /** Handles the request, then closes the connection instead of sending the response. */
  readonly loseAnswer?: boolean;
  /** Waits before handling the request: milliseconds, or a duration such as `2s`. */
  readonly delay?: number | string;
  /** Sets `throttle_time_ms` in the response. */
  readonly throttle?: number | string;
  /** Number of matching requests to let through first. */
  readonly skip?: number;
  /** Number of requests to affect before the rule expires. Unlimited by default. */
  readonly times?: number;
  /** Chance, from 0 to 1, that a matching request is affected. `seed` makes the choice repeatable. */
  readonly probability?: number;
  readonly seed?: number;
}

export interface OrderedFault {
  readonly id: number;
  readonly rule: FaultRule;
  /** Number of requests or disk operations that matched the rule, affected or not. */
  readonly seen: number;
  readonly hits: number;
  /** The rule has expired: it affected `times` requests. */
  readonly isOver: boolean;
}

/**
 * A wait resolves with a description of the state that it found. After the timeout it rejects with the last state and
 * the code `WAIT_TIMEOUT`.
 */
export interface WaitOptions {
  /** Real time, also while the broker's clock is frozen: milliseconds, or a duration such as `5s`. Defaults to 30 s. */
  readonly timeout?: number | string | undefined;
}

/** A subject, whose latest version is meant, or the id of a schema, or the details. */
export type RecordSchema =
  | string
  | number
  | {
      /** Defaults to `TOPIC-key` or `TOPIC-value`. */
      readonly subject?: string | undefined;
      readonly id?: number | undefined;
      /** The text of a schema to register, or its JSON. */
      readonly schema?: string | object | undefined;
      /** Defaults to `'AVRO'`. */
      readonly schemaType?: 'AVRO' | 'JSON' | 'PROTOBUF' | undefined;
      /** Defaults to the first message of a Protobuf schema. */
      readonly message?: string | undefined;
      /** As for `pyralog produce`. Defaults to that of the topic's records, or else to Confluent's. */
      readonly framing?: string | undefined;
    };

/** Keys and values are strings or bytes; anything else is serialized as JSON, or encoded with its schema. */
export interface RecordToSend {
  readonly key?: unknown;
  readonly value: unknown;
  /** An array repeats the header. */
  readonly headers?:
    | Readonly<Record<string, string | Uint8Array | null | readonly (string | Uint8Array)[]>>
    | undefined;
  /** Defaults to the key's partition, or to 0 without a key. */
  readonly partition?: number | undefined;
  /** A number is in Unix milliseconds. Defaults to the broker's time. */
  readonly timestamp?: Date | number | undefined;
  readonly keySchema?: RecordSchema | undefined;
  readonly valueSchema?: RecordSchema | undefined;
}

export interface RecordPosition {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** Data with a schema is decoded to the text of its JSON. Other data is a string if it is UTF-8, and otherwise bytes. */
export interface ReceivedRecord<Json = unknown> extends RecordPosition {
  readonly timestamp: number;
  readonly key: string | Uint8Array | null;
  readonly value: string | Uint8Array | null;
  /** The parsed value; undefined if it is not JSON. */
  readonly json: Json;
  /** The last value of each name. */
  readonly headers: Readonly<Record<string, string | Uint8Array | null>>;
}

/** A record must meet all conditions that are set. */
export interface RecordWaitOptions<Json = unknown> extends WaitOptions {
  /** Waits for at least this many records; defaults to 1. With 0, the call returns what is there. */
  readonly count?: number | undefined;
  readonly key?: string | undefined;
  /** A part of the decoded value. */
  readonly contains?: string | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly where?: ((record: ReceivedRecord<Json>) => boolean) | undefined;
}

/** Records, fake time, fault injection and snapshots for tests. See docs/guides/test-controls.md. */
export interface BrokerTest {
  /** Writes a record, and resolves when it is committed. Injected request faults do not affect it. */
  send(topic: string, record: RecordToSend): Promise<RecordPosition>;
  /** Waits for committed records, and returns all that match since the last reset, by timestamp. It needs no group. */
  waitForRecords<Json = unknown>(
    topic: string,
    options?: RecordWaitOptions<Json>,
  ): Promise<ReceivedRecord<Json>[]>;
  /** Call when the application has started: its topics and consumers outlive resets, unlike those of tests. */
  endSetup(): Promise<void>;
  /**
   * Call before an application starts between tests. A new broker is in a setup already. `name` is for `releaseSetup`,
   * and `afterFailure` says that the last test failed.
   */
  beginSetup(options?: { readonly name?: string; readonly afterFailure?: boolean }): Promise<void>;
  /** Call when the application of a named setup has stopped: its topics then no longer outlive resets. */
  releaseSetup(name: string): Promise<void>;
  /** Ends the setup or the last test. Call it before the first reset of every test, or use `Broker.isolateTests`. */
  beginTest(): Promise<void>;
  /** The broker's current time, in Unix milliseconds. */
  now(): number;
  /**
   * Moves the clock forward and runs everything that becomes due, in order: retention, compaction, member and
   * transaction timeouts, offset expiry. Takes milliseconds, or a duration such as `30s`, `2h` or `7d`.
   */
  advance(duration: number | string): Promise<void>;
  /** Stops the clock until `resume`; only `advance` moves it. */
  freeze(): void;
  resume(): void;
  /** Applies retention to one topic, or to all, without waiting for the next check. */
  applyRetention(topic?: string): Promise<void>;
  /** Compacts a topic up to its last committed record. Logs an error if its `cleanup.policy` lacks `compact`. */
  compact(topic: string): Promise<void>;
  /** Saves the data of all nodes under a name. Clients are not affected. */
  snapshot(name: string): Promise<void>;
  snapshots(): Promise<readonly string[]>;
  /** Restores a snapshot, including its clock offset. To clients this looks like a broker restart. */
  restore(name: string): Promise<void>;
  /**
   * Deletes all records but the seeds, removes all faults, and returns to real time. The topics of running consumers
   * stay, and with `liveClients` also those of the application. The reset first waits until that has caught up.
   */
  reset(options?: { readonly afterFailure?: boolean | undefined }): Promise<void>;
  /** Starts recording client requests. */
  record(): void;
  /** Stops recording and returns the requests as JSON values, which a test can store and edit. */
  recorded(): readonly object[];
  /**
   * Sends recorded requests again: with their original timing if `timed` (or `true`), otherwise each as soon as the
   * previous ones have their responses. Lists the responses that differ, or with `strict` rejects if there are any.
   */
  replay(
    recording: readonly object[],
    options?: boolean | { readonly timed?: boolean | undefined; readonly strict?: boolean | undefined },
  ): Promise<{ readonly requests: number; readonly differences: readonly string[] }>;
  /**
   * Explains what the subject is waiting for and what happened to it, or what uses the disk; one line each. Without a
   * subject it covers all groups, open transactions, rejected records and faults.
   */
  explain(subject?: {
    readonly group?: string;
    readonly topic?: string;
    readonly transaction?: string;
    readonly disk?: boolean;
  }): Promise<readonly string[]>;
  /** Injects a fault and returns its id for `removeFault`. Throws if the fault could never hit. */
  fault(rule: FaultRule): number;
  /** Lists the injected faults with their counters. */
  faults(): readonly OrderedFault[];
  /** Removes one fault, or all of them if no id is passed. After a full disk, await it: the broker takes a moment to notice the space. */
  removeFault(id?: number): Promise<void>;
  /** Waits until a fault has hit once, or `hits` times. */
  waitForFault(id: number, options?: WaitOptions & { readonly hits?: number | undefined }): Promise<string>;
  /** Waits until a group of any type has members, or exactly `members`, and will get the next record. */
  waitForStableGroup(
    group: string,
    options?: WaitOptions & { readonly members?: number | undefined },
  ): Promise<string>;
  /** Waits until a group has committed or acknowledged every record of its topics, or of `topic`. */
  waitForZeroLag(
    group: string,
    options?: WaitOptions & { readonly topic?: string | undefined },
  ): Promise<string>;
}

/** The hooks of jest, vitest, Mocha or `node:test`. */
export interface TestHooks {
  beforeEach(hook: () => Promise<void>): unknown;
  afterEach(hook: () => Promise<void>): unknown;
  /** With these two, or with `before` and `after`, what the current block has set up ends with it. */
  beforeAll?(hook: () => Promise<void>): unknown;
  afterAll?(hook: () => Promise<void>): unknown;
  before?(hook: () => Promise<void>): unknown;
  after?(hook: () => Promise<void>): unknown;
}

/** One broker of a cluster in this process. */
export interface BrokerNode {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  /** null if the schema registry is off. Every node serves all schemas. */
  readonly registryUrl: string | null;
  /** null if the HTTP API is off. */
  readonly restUrl: string | null;
  /** Shuts this broker down gracefully; the others keep running. */
  stop(): Promise<void>;
  /**
   * Starts this broker again after `stop`, on the same port and data. Resolves when it serves clients, or at once if
   * that needs a majority of nodes that are still stopped.
   */
  start(): Promise<void>;
}

/** A running broker, or a cluster of several. A process can run any number of them; they share no state. */
export class Broker {
  readonly #nodes: EmbeddedNodes;
  readonly #admin: AdminServer | null;
  readonly #controls: EmbeddedControls;
  readonly test: BrokerTest;

  private constructor(nodes: EmbeddedNodes, admin: AdminServer | null, controls: EmbeddedControls) {
    this.#nodes = nodes;
    this.#admin = admin;
    this.#controls = controls;
    // Warnings reach a program through its log, so the declared results are empty.
    this.test = controls as Omit<
      BrokerTest,
      'advance' | 'reset' | 'restore' | 'waitForRecords'
    > as BrokerTest;
  }

  /**
   * Starts a broker. When the promise resolves, clients can connect.
   *
   * On failure it releases all resources and rejects with an error whose `code` names the cause:
   * `BROKER_OPTIONS`, `DIRECTORY_LOCKED`, `DATA_DIRECTORY`, `REFUSED_SETTING`, `SEED`, or a system code such as `EADDRINUSE`.
   */
  static async start(options: BrokerOptions = {}): Promise<Broker> {
    // By default only errors are logged, and a control that has no effect must not go unseen.
    const controls = new EmbeddedControls(
      (message) => nodes.brokers[0]!.services.logger.error(message),
      options?.liveClients === true,
      loadRecordSchemas,
    );
    const nodes: EmbeddedNodes = await EmbeddedNodes.start(options, controls).catch((error: Error) => {
      throw error instanceof InvalidOptionsError ? new BrokerOptionsError(error.message) : error;
    });
    if (options.adminPort === undefined) return new Broker(nodes, null, controls);
    try {
      const at = { host: options.host ?? '127.0.0.1', port: options.adminPort };
      const say = (word: string, values: unknown): Promise<unknown> => sayTo(controls, word, values);
      const endpoint = options.testControls === true ? { isOpenToAll: false, run: say } : null;
      const { config, logger } = nodes.brokers[0]!.services;
      return new Broker(
        nodes,
        await startAdmin(at, () => nodes.brokers, { config, logger, tests: endpoint, loadConsole }),
        controls,
      );
    } catch (error) {
      await nodes.stop();
      throw error;
    }
  }

  /**
   * Resets the broker before each test of this file or group. What is created outside the tests belongs to the
   * application, and what a failed test leaves behind is kept from the next. Call it before your own `beforeEach`.
   *
   * @param hooks  Needed only if the test runner's hooks are not global.
   */
  static isolateTests(broker: () => Broker, hooks?: TestHooks): void {
    isolateTests(broker, hooks ?? globalThis);
  }

  get #running(): EmbeddedNodes['brokers'] {
    return this.#nodes.brokers;
  }

  /** The value for `bootstrap.servers`: a comma-separated list of `host:port`. */
  get bootstrapServers(): string {
    const addresses = this.#running.flatMap(({ listeners }) => listeners.map(addressText));
    return addresses.join(',');
  }

  get nodes(): readonly BrokerNode[] {
    return this.#running.map((running) => {
      const { apis, listeners, nodeId } = running;
      const { host, port } = listeners[0]!;
      const stop = async (): Promise<void> => void (await this.#controls.stopNode(nodeId));
      const [registryUrl, restUrl] = [apis.registry?.url ?? null, apis.rest?.url ?? null];
      return {
        nodeId,
        host,
        port,
        registryUrl,
        restUrl,
        stop,
        start: () => this.#controls.startNode(nodeId),
      };
    });
  }

  get host(): string {
    return this.listeners[0]!.host;
  }

  get port(): number {
    return this.listeners[0]!.port;
  }

  /** Listeners of the first node. */
  get listeners(): readonly { readonly name: string; readonly host: string; readonly port: number }[] {
    return this.#running[0]!.listeners;
  }

  get clusterId(): string {
    return this.#running[0]!.clusterId;
  }

  get nodeId(): number {
    return this.#running[0]!.nodeId;
  }

  /** The schema registry of the first node, such as `http://127.0.0.1:8081`; null if it is off. */
  get registryUrl(): string | null {
    return this.nodes[0]!.registryUrl;
  }

  /** The HTTP API of the first node; null if it is off. */
  get restUrl(): string | null {
    return this.nodes[0]!.restUrl;
  }

  /** null if the admin port is off. */
  get adminPort(): number | null {
    return this.#admin?.port ?? null;
  }

  /**
   * Shuts down gracefully: waits briefly for pending responses, closes all connections and releases the
   * storage. Safe to call more than once.
   */
  async stop(): Promise<void> {
    await this.#controls.close();
    await this.#admin?.close();
    await this.#controls.stopBrokers();
  }

  /** `await using broker = await Broker.start()` stops the broker at the end of the block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
