/// <reference lib="esnext.disposable" preserve="true" />
/**
 * Pyralog inside a Node program: `import { Broker } from 'pyralog'`. Programs see only the declarations
 * generated from this file, so public ones must not refer to types of other files.
 */
import { addressText } from '../protocol';
import type { RunningBroker } from './broker/broker';
import { EmbeddedNodes, OptionMistakes } from './embedded/nodes';
import { adminTokenOf } from './http/auth';
import { type AdminServer, startAdmin } from './http/server';
import { TestControls } from './test-controls/controls';
import { say as sayTo } from './test-controls/door';

export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

export interface LogEntry {
  readonly level: LogLevel;
  readonly message: string;
  /** Further values by name; may be empty. */
  readonly fields: Readonly<Record<string, unknown>>;
}

/**
 * Where records are stored.
 *
 * `'memory'`: in this process, until the broker stops. No file is touched.
 * `{ memoryBytesMax }`: the same with another limit. At the limit, appends are refused (KAFKA_STORAGE_ERROR)
 * and reads go on, as on a full disk.
 * `{ directory }`: in that directory, created if missing; one broker at a time.
 */
export type BrokerStorage = 'memory' | { readonly memoryBytesMax: number } | { readonly directory: string };

/** A topic, a record, or the next offset of a group. What is there stays as it is. */
export type Seed = TopicSeed | RecordSeed | OffsetSeed;

export interface TopicSeed {
  readonly topic: string;
  readonly partitions?: number | undefined;
  readonly replicas?: number | undefined;
  readonly configs?: Readonly<Record<string, string | number | boolean>> | undefined;
}

/** Keys and values are texts or bytes; others are written as JSON. */
export interface RecordSeed {
  readonly topic: string;
  readonly key?: unknown;
  readonly value: unknown;
  readonly headers?: readonly { readonly name: string; readonly value: string | null }[] | undefined;
  /** By key, or in turns, without it. */
  readonly partition?: number | undefined;
  /** Unix milliseconds; by default the time of the start. */
  readonly timestamp?: number | undefined;
}

export interface OffsetSeed {
  readonly group: string;
  readonly topic: string;
  readonly partition?: number | undefined;
  /** Of the next record that the group reads. */
  readonly offset: number;
}

export interface BrokerOptions {
  /**
   * Number of brokers, all of one cluster; 1 by default. For tests of how a program takes the loss of a
   * broker. With a `port`, each node has the next one; with a directory, each has a subdirectory.
   */
  readonly nodes?: number | undefined;
  /** Port for clients; 0, the default, takes a free one. */
  readonly port?: number | undefined;
  /** Address to listen on; `'127.0.0.1'` by default. `''` listens on every address. */
  readonly host?: string | undefined;
  /** `'memory'` by default. */
  readonly storage?: BrokerStorage | undefined;
  /** Any key of a `server.properties` file, for instance `{ 'auto.create.topics.enable': false }`. */
  readonly config?: Readonly<Record<string, string | number | bigint | boolean>> | undefined;
  /**
   * Least severe level that is written to standard error, a function that takes every entry, or
   * `'silent'`. `'error'` by default.
   */
  readonly log?: LogLevel | 'silent' | ((entry: LogEntry) => void) | undefined;
  /** What is there when the first client comes; or a file with such objects, one a line, as for `--seed`. */
  readonly seed?: string | readonly Seed[] | undefined;
  /** Port for `/livez`, `/readyz`, `/metrics` and `/version`; 0 takes a free one. None by default. */
  readonly adminPort?: number | undefined;
  /** `POST /test/…` on the admin port does what `test` does here, for programs of this machine. */
  readonly testControls?: boolean | undefined;
}

/** An invalid option or configuration key. The message has one line for each, with the allowed values. */
export class BrokerOptionsError extends Error {
  override readonly name = 'BrokerOptionsError';
  readonly code = 'BROKER_OPTIONS';
}

/** What is to go wrong. See docs/testing.md. */
export interface FaultRule {
  /** Kafka's names, such as `Produce`; every API when left out. */
  readonly api?: string | readonly string[];
  readonly topic?: string;
  readonly partition?: number;
  readonly group?: string;
  readonly transaction?: string;
  readonly clientId?: string;
  readonly connection?: number;
  /** Only on this broker. */
  readonly node?: number;
  /** Not of requests: the disk has no free space, its operations fail, or they take `delay` longer. */
  readonly disk?: 'full' | 'failing' | 'slow';
  /** Not of requests: two of the `nodes` hear each other no more (`silence`) or later (`delay`). */
  readonly link?: readonly [number, number];
  /**
   * Name of an error that is answered, such as `NOT_LEADER_OR_FOLLOWER`; nothing is done. Of a Produce or Fetch, only
   * `topic` and `partition` are refused, when given.
   */
  readonly error?: string;
  /** The connection closes, and nothing is done. */
  readonly close?: boolean;
  /** No answer ever comes, and nothing is done. */
  readonly silence?: boolean;
  /** The work is done, and the connection closes instead of the answer. */
  readonly loseAnswer?: boolean;
  /** The request begins so much later: milliseconds, or such as `2s`. */
  readonly delay?: number | string;
  /** The answer says that the client was throttled for this long. */
  readonly throttle?: number | string;
  /** The first so many requests pass. */
  readonly skip?: number;
  /** So many requests are hit, then the rule is over; without it, all. */
  readonly times?: number;
  /** From 0 to 1, drawn from `seed`. */
  readonly probability?: number;
  readonly seed?: number;
}

export interface OrderedFault {
  readonly id: number;
  readonly rule: FaultRule;
  /** Requests, or operations of a disk, that the rule was for, hit or not. */
  readonly seen: number;
  readonly hits: number;
  /** It was hit `times` times. */
  readonly isOver: boolean;
}

/** Time, faults and state of a broker, at the order of a test. See docs/testing.md. */
export interface BrokerTest {
  /** The time as the broker sees it, in Unix milliseconds. */
  now(): number;
  /**
   * Everything that is due within this time happens at once, in order: retention, compaction, timeouts of members and
   * transactions, expiry of offsets. Milliseconds, or such as `30s`, `2h`, `7d`.
   */
  advance(duration: number | string): Promise<void>;
  /** Time stands still until `resume`; only `advance` moves it. */
  freeze(): void;
  resume(): void;
  /** Deletes what is too old or too much, of one topic or of all, without waiting for the next check. */
  applyRetention(topic?: string): Promise<void>;
  /** Compacts a topic up to its last committed record. */
  compact(topic: string): Promise<void>;
  /** Saves what all nodes have stored. Clients notice nothing. */
  snapshot(name: string): Promise<void>;
  snapshots(): Promise<readonly string[]>;
  /** Puts it back, and how far time was moved. Clients see a broker that has started again. */
  restore(name: string): Promise<void>;
  /** As after the first start: no topics, no groups, no faults, the real time. A directory is emptied. */
  reset(): Promise<void>;
  /** Writes down from now on what clients ask. */
  record(): void;
  /** Ends the recording, and returns it: values for JSON, which a test may keep in a file and change. */
  recorded(): readonly object[];
  /** Asks the same again: each request at its time when `timed`, else as soon as those before it are answered. */
  replay(
    recording: readonly object[],
    timed?: boolean,
  ): Promise<{ readonly requests: number; readonly differences: readonly string[] }>;
  /** What it waits for and what happened to it, or what takes the disk: one line for each fact. */
  explain(subject: {
    readonly group?: string;
    readonly topic?: string;
    readonly transaction?: string;
    readonly disk?: boolean;
  }): Promise<readonly string[]>;
  /** Returns a number by which `removeFault` knows it. */
  fault(rule: FaultRule): number;
  /** With what they hit. */
  faults(): readonly OrderedFault[];
  /** Without a number, all of them. */
  removeFault(id?: number): void;
}

/** One broker of a cluster in this process. */
export interface BrokerNode {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  /** Stops this broker alone, in order; the others go on. */
  stop(): Promise<void>;
}

/**
 * A running broker, or several of one cluster. A process may have any number of them; they share no state.
 */
export class Broker {
  readonly #nodes: EmbeddedNodes;
  readonly #admin: AdminServer | null;
  readonly test: BrokerTest;

  private constructor(nodes: EmbeddedNodes, admin: AdminServer | null, controls: TestControls) {
    this.#nodes = nodes;
    this.#admin = admin;
    this.test = controls;
  }

  /**
   * Starts a broker; when this resolves, clients can connect.
   *
   * Rejects with an error whose `code` tells the cause: `BROKER_OPTIONS`, `EADDRINUSE` and other codes of the
   * system, `DIRECTORY_LOCKED`, `DATA_DIRECTORY`, `SEED`. Everything is closed then.
   */
  static async start(options: BrokerOptions = {}): Promise<Broker> {
    const controls = new TestControls();
    const nodes = await EmbeddedNodes.start(options, controls).catch((error: Error) => {
      throw error instanceof OptionMistakes ? new BrokerOptionsError(error.message) : error;
    });
    if (options.adminPort === undefined) return new Broker(nodes, null, controls);
    try {
      const at = { host: options.host ?? '127.0.0.1', port: options.adminPort };
      const say = (word: string, values: unknown): Promise<unknown> => sayTo(controls, word, values);
      const door = options.testControls === true ? { isOpenToAll: false, run: say } : null;
      const token = adminTokenOf(nodes.brokers[0]!.services.config);
      return new Broker(nodes, await startAdmin(at, () => nodes.brokers, door, token), controls);
    } catch (error) {
      await nodes.stop();
      throw error;
    }
  }

  get #running(): readonly RunningBroker[] {
    return this.#nodes.brokers;
  }

  /** Value for `bootstrap.servers`: `host:port`, with several listeners or nodes separated by commas. */
  get bootstrapServers(): string {
    const addresses = this.#running.flatMap(({ listeners }) => listeners.map(addressText));
    return addresses.join(',');
  }

  get nodes(): readonly BrokerNode[] {
    return this.#running.map((running) => {
      const { host, port } = running.listeners[0]!;
      return { nodeId: running.nodeId, host, port, stop: () => running.stop() };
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

  /** null without an admin port. */
  get adminPort(): number | null {
    return this.#admin?.port ?? null;
  }

  /**
   * Gives pending answers a short time to leave, closes every connection and releases the storage.
   * Further calls return the same result.
   */
  async stop(): Promise<void> {
    await this.#admin?.close();
    await this.#nodes.stop();
  }

  /** `await using broker = await Broker.start()` stops it at the end of the block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

// Node before 20.4 and test runners with their own globals lack the symbol. Compiled `await
// using` then looks for this one.
if ((Symbol.asyncDispose as symbol | undefined) === undefined) {
  Object.defineProperty(Broker.prototype, Symbol.for('Symbol.asyncDispose'), {
    value: Broker.prototype.stop,
  });
}
