/**
 * The processes that run the applications, one for each language. An application is a consumer and a producer of one
 * library. Its name is also its group and its topic. A process reads commands from its standard input,
 * and exits when that closes:
 *
 *   NAME start CLIENT BOOTSTRAP
 *   NAME send VALUE
 *   NAME resume                   the handler blocks on each new value that begins with "pause" until this command
 *
 * It prints events, and logs to standard error:
 *
 *   NAME received VALUE
 *   NAME failed REASON            the consumer has stopped for good, or the producer has given up a record
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { franzGoSuite } from '../franz-go/suite';
import { programOf } from '../go';
import { fetchJars, virtualMachine } from '../jvm';
import { installClient } from '../kafka-javascript/install';
import { installPlatformatic, platformaticFolder } from '../platformatic/install';
import { prepareEnvironment, pythonOf } from '../python';
import { cacheFolder, sourceFolder } from '../suite';
import type { Client, RuntimeName } from './clients';

const SUITE = 'live-clients';
const source = (file: string): string => join(sourceFolder(SUITE), file);

const RUNTIMES: Record<RuntimeName, { prepare?(): Promise<void>; command(folder: string): string[] }> = {
  java: {
    prepare: () => fetchJars(SUITE),
    // Kafka Streams keeps its state in the temporary directory.
    command: (folder) => [
      'java',
      '-Dlog.level=info',
      `-Djava.io.tmpdir=${folder}`,
      ...virtualMachine(SUITE, 768),
      source('Applications.java'),
    ],
  },
  python: {
    prepare: () => prepareEnvironment(SUITE),
    command: () => [pythonOf(SUITE), source('applications.py')],
  },
  node: { command: () => [process.execPath, source('applications.cjs')] },
  platformatic: {
    prepare: installPlatformatic,
    command: () => [process.execPath, source('applications.cjs'), 'platformatic', platformaticFolder()],
  },
  'confluent-javascript': {
    prepare: installClient,
    command: () => [
      process.execPath,
      source('applications.cjs'),
      'confluent',
      cacheFolder('kafka-javascript'),
    ],
  },
  go: { prepare: franzGoSuite.prepare, command: () => [programOf('franz-go'), 'applications'] },
};

export async function installClients(clients: readonly Client[]): Promise<void> {
  await Promise.all(
    [...new Set(clients.map(({ runtime }) => runtime))].map((name) => RUNTIMES[name].prepare?.()),
  );
}

export class Application {
  /** How often the consumer has received each value. */
  readonly received = new Map<string, number>();
  failure: string | null = null;

  constructor(
    readonly name: string,
    readonly client: Client,
    readonly command: (line: string) => void,
  ) {}
}

export class Runtimes {
  readonly #processes = new Map<RuntimeName, ChildProcessWithoutNullStreams>();
  readonly #exits: Promise<unknown>[] = [];
  readonly #applications = new Map<string, Application>();

  /** @param folder  Receives clients.log, and the state of Kafka Streams. */
  constructor(readonly folder: string) {}

  start(name: string, client: Client, bootstrap: string): Application {
    const { stdin } = this.#processes.get(client.runtime) ?? this.#spawn(client.runtime);
    const application = new Application(name, client, (line) => stdin.write(`${name} ${line}\n`));
    this.#applications.set(name, application);
    application.command(`start ${client.name} ${bootstrap}`);
    return application;
  }

  log(line: string): void {
    appendFileSync(join(this.folder, 'clients.log'), `${new Date().toISOString()} ${line}\n`);
  }

  async stop(): Promise<void> {
    for (const { stdin } of this.#processes.values()) stdin.end();
    await Promise.all(this.#exits);
  }

  #spawn(runtime: RuntimeName): ChildProcessWithoutNullStreams {
    const [program, ...args] = RUNTIMES[runtime].command(this.folder);
    const child = spawn(program!, args);
    this.#processes.set(runtime, child);
    createInterface(child.stderr).on('line', (line) => this.log(line));
    createInterface(child.stdout).on('line', (line) => this.#onEvent(line));
    child.stdin.on('error', (error) => this.log(`${runtime}: ${error.message}`));
    child.on('exit', (code, signal) => {
      for (const application of this.#applications.values())
        if (application.client.runtime === runtime)
          application.failure ??= `its process exited with ${code ?? signal}`;
    });
    this.#exits.push(new Promise((resolve) => child.on('close', resolve)));
    return child;
  }

  #onEvent(line: string): void {
    this.log(line);
    const [name = '', event, ...rest] = line.split(' ');
    const application = this.#applications.get(name);
    if (application === undefined) return;
    const text = rest.join(' ');
    if (event === 'failed') application.failure ??= text;
    else application.received.set(text, (application.received.get(text) ?? 0) + 1);
  }
}
