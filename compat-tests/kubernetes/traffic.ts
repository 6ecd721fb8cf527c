/** Java and librdkafka clients that write and read the topic `orders` while the cluster changes. */
import assert from 'node:assert/strict';
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { virtualMachine } from '../jvm';
import { sourceFolder } from '../suite';
import { type Release, until } from './release';

const INTERVAL_MS = 500;
/** kcat reads its input in blocks of this size. */
const LINE_LENGTH = 1024;

class Client {
  readonly read = new Set<string>();
  readonly delaysMs: number[] = [];
  /** The end of its other output. */
  log = '';

  constructor(readonly child: ChildProcessWithoutNullStreams) {
    // The count of records shows if it has exited.
    child.stdin.on('error', () => {});
    for (const input of [child.stdout, child.stderr])
      createInterface({ input }).on('line', (line) => {
        const [kind, value] = line.split(' ');
        if (kind === 'read') this.read.add(value!);
        else if (kind === 'acknowledged') this.delaysMs.push(Number(value));
        else this.log = `${this.log}\n${line}`.slice(-1_000);
      });
  }
}

export class Traffic {
  readonly #release: Release;
  /** The first has Java's defaults, and the second no DNS cache. */
  readonly #java: readonly Client[];
  readonly #kcatWriter: Client;
  readonly #kcatReader: Client;
  readonly #timer: NodeJS.Timeout;
  readonly #sent: string[] = [];
  #rounds = 0;

  /** @param settings  The security settings of each kind of client, as properties. */
  constructor(release: Release, settings = { java: '', kcat: '' }) {
    this.#release = release;
    for (const [name, text] of Object.entries(settings))
      release.write(`${name}.properties`, `bootstrap.servers=${release.bootstrap}\n${text}\n`);
    const program = [
      ...virtualMachine('java', 128),
      join(sourceFolder('kubernetes'), 'Traffic.java'),
      'java.properties',
    ];
    this.#java = [[], ['-Dsun.net.inetaddr.ttl=0', '-Dsun.net.inetaddr.negative.ttl=0']].map(
      (flags, index) => new Client(release.spawn('java', [...flags, ...program, `java-${index}`])),
    );
    const kcat = (...args: string[]) =>
      new Client(release.spawn('kcat', ['-F', 'kcat.properties', '-E', ...args]));
    this.#kcatWriter = kcat('-P', '-t', 'orders', '-X', 'enable.idempotence=true');
    this.#kcatReader = kcat(
      '-u',
      '-f',
      'read %s\\n',
      '-X',
      'auto.offset.reset=earliest',
      '-G',
      'kcat',
      'orders',
    );
    this.#timer = setInterval(() => this.#send(), INTERVAL_MS).unref();
  }

  #send(): void {
    this.#rounds++;
    for (const { child } of [...this.#java, this.#kcatWriter]) {
      const value = String(this.#sent.length);
      this.#sent.push(value);
      child.stdin.write(`${value.padEnd(LINE_LENGTH - 1)}\n`);
    }
  }

  #until(description: string, check: () => boolean): Promise<unknown> {
    const clients = [...this.#java, this.#kcatWriter, this.#kcatReader];
    return until(description, check, {
      intervalMs: 200,
      state: () => clients.map(({ log }) => log).join('\n'),
    });
  }

  /** Waits until the Java producers have written everything so far, and a few more records to each partition. */
  flows(): Promise<unknown> {
    const target = this.#rounds + 6;
    return this.#until('writes to succeed', () =>
      this.#java.every(({ delaysMs }) => delaysMs.length >= Math.max(target, this.#rounds)),
    );
  }

  /** Compares the longest delay of the default producer during the action with that of the producer without a DNS cache. */
  async assertNoStall(action: () => Promise<unknown>): Promise<void> {
    await this.flows();
    const start = this.#rounds;
    await action();
    await this.flows();
    const [cachedMs, controlMs] = this.#java.map(({ delaysMs }) => Math.max(...delaysMs.slice(start)));
    const result = `The longest delay was ${cachedMs} ms, and ${controlMs} ms without a DNS cache`;
    console.log(`    ${result}`);
    assert.ok(cachedMs! <= Math.max(2 * controlMs!, 2_000), result);
  }

  /** Ends the traffic. Every consumer must have read every record, and the topic must have each exactly once. */
  async assertExactCount(): Promise<void> {
    clearInterval(this.#timer);
    this.#kcatWriter.child.stdin.end();
    const readers = [...this.#java, this.#kcatReader];
    await this.#until('all acknowledgements', () =>
      this.#java.every(({ delaysMs }) => delaysMs.length === this.#rounds),
    );
    await this.#until('the consumers', () => readers.every(({ read }) => read.size === this.#sent.length));
    for (const { child } of readers) child.kill('SIGKILL');
    const stored = await this.#release.shell('kcat -F kcat.properties -C -t orders -e -q');
    assert.deepEqual(stored.trim().split(/\s+/).sort(), this.#sent.toSorted());
    console.log(`    All ${this.#sent.length} records were stored once`);
  }
}
