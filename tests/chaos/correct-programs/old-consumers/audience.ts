/**
 * A producer that never stops, and a process for each old library. Its arguments are the bootstrap servers, the topic and a name
 * for each consumer, which is also its group. It prints `read NAME VALUE` and `watermark OFFSET`, and exits at the end of its input.
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fetchJars, virtualMachine } from '../../../../compat-tests/jvm';
import { prepareEnvironment, pythonOf } from '../../../../compat-tests/python';
import { pause } from '../../../../src/client/cluster';
import { Producer } from '../../../../src/client/produce/producer';
import { clusterAt, persist } from '../../clients';
import { until } from '../../exactly-once/pipeline';

export const TOPIC = 'orders';
export const PARTITIONS = [0, 1, 2];

const FOLDER = 'tests/chaos/correct-programs/old-consumers';
const ROUND_INTERVAL_MS = 100;
/** They take longer than two refreshes of a consumer's metadata, which may give it a gateway. */
const CALM_ROUNDS = 25;
const STDERR_LINES = 20;

/** Java 2.0 shows a high watermark only in its log. */
const JAVA_LOG = '-Dorg.slf4j.simpleLogger.log.org.apache.kafka.clients.consumer.internals.Fetcher=debug';
const LOGGED_WATERMARK = /\(error=NONE, highWaterMark=(-?\d+)/;

export const prepareLibraries = (): Promise<unknown> =>
  Promise.all([fetchJars('kafka-2.0'), prepareEnvironment('old-clients')]);

/** The consumers of one library. */
class Consumers {
  readonly library: string;
  readonly watermarks = new Set<number>();
  /** Why they are no longer waited for. */
  failure: string | null = null;
  readonly end: () => Promise<void>;
  /** By consumer. */
  readonly #values: ReadonlyMap<string, Set<string>>;

  constructor(library: string, count: number, [program, ...args]: readonly string[]) {
    const names = Array.from({ length: count }, (_, at) => `${library.split(' ')[0]}-${at + 1}`);
    this.library = library;
    this.#values = new Map(names.map((name) => [name, new Set()]));
    const child = spawn(program!, [...args, ...names]);
    let tail: string[] = [];
    createInterface(child.stdout).on('line', (line) => {
      const [kind, first, second] = line.split(' ');
      if (kind === 'read') this.#values.get(first!)!.add(second!);
      else this.watermarks.add(Number(first));
    });
    createInterface(child.stderr).on('line', (line) => {
      tail = [...tail.slice(1 - STDERR_LINES), line];
      const watermark = LOGGED_WATERMARK.exec(line)?.[1];
      if (watermark !== undefined) this.watermarks.add(Number(watermark));
    });
    const closed = new Promise<void>((resolve) =>
      child.once('close', (code, signal) => {
        if (code !== 0) this.failure ??= `it has exited with ${signal ?? code}\n${tail.join('\n')}`;
        resolve();
      }),
    );
    this.end = () => {
      child.stdin.on('error', () => {}).end();
      return closed;
    };
  }

  /** Describes each consumer that lacks one of the values. */
  behind(values: readonly string[]): string[] {
    return [...this.#values].flatMap(([name, read]) => {
      const count = values.filter((value) => !read.has(value)).length;
      return count === 0 ? [] : [`${name} lacks ${count} of ${values.length} records`];
    });
  }

  get problems(): string[] {
    if (this.failure !== null) return [this.failure];
    if (this.watermarks.size === 0) return ['it has shown no high watermark'];
    return this.watermarks.has(-1) ? ['it got a high watermark of -1'] : [];
  }
}

export class Audience {
  readonly #all: readonly Consumers[];
  readonly #written: string[] = [];
  readonly #writing: Promise<void>;
  #isOver = false;

  constructor(bootstrap: string) {
    const java = ['java', JAVA_LOG, ...virtualMachine('kafka-2.0'), `${FOLDER}/OldConsumers.java`];
    const python = [pythonOf('old-clients'), '-B', `${FOLDER}/old_consumers.py`];
    this.#all = [
      // With six consumers, each broker is the gateway of at least one.
      new Consumers('Java 2.0', 6, [...java, bootstrap, TOPIC]),
      new Consumers('kafka-python 2.0', 2, [...python, bootstrap, TOPIC]),
    ];
    this.#writing = this.#write(bootstrap);
  }

  /** Waits for further records, and until every consumer has read all so far. */
  async catchUp(): Promise<void> {
    const count = this.#written.length + CALM_ROUNDS * PARTITIONS.length;
    await Promise.race([this.#writing, until('further records', () => this.#written.length >= count)]);
    const values = [...this.#written];
    await Promise.all(
      this.#all.map((one) =>
        until('the records', () => one.failure !== null || one.behind(values).length === 0).catch(() => {
          one.failure = one.behind(values).join('; ');
        }),
      ),
    );
  }

  forgetWatermarks(): void {
    for (const { watermarks } of this.#all) watermarks.clear();
  }

  async end(): Promise<readonly Pick<Consumers, 'library' | 'problems'>[]> {
    this.#isOver = true;
    await Promise.all([this.#writing, ...this.#all.map((one) => one.end())]);
    return this.#all;
  }

  async #write(bootstrap: string): Promise<void> {
    const cluster = clusterAt(bootstrap);
    const options = {
      topic: TOPIC,
      partition: null,
      acks: -1,
      compression: 0,
      allowAutoTopicCreation: false,
    } as const;
    const producer = new Producer(cluster, options);
    await persist(() => producer.start());
    while (!this.#isOver) {
      for (const partition of PARTITIONS) {
        const value = String(this.#written.length);
        const records = [{ partition, timestamp: Date.now(), key: null, value: Buffer.from(value) }];
        await persist(() => producer.write(records));
        this.#written.push(value);
      }
      await pause(ROUND_INTERVAL_MS);
    }
    await cluster.close();
  }
}
