/**
 * Processes that each run many clients of one library. A process exits when its standard input closes, from which it reads:
 *
 *   NAME consume BOOTSTRAP PROTOCOL TOPIC     from the beginning, in the group NAME
 *   NAME produce BOOTSTRAP PROTOCOL TOPIC
 *   NAME send FIRST_KEY COUNT SIZE            records with consecutive numbers as keys
 *
 * It prints these events:
 *
 *   NAME ready
 *   NAME handled COUNT CHECKSUM               further records were received or acknowledged; the sum of keys and sizes
 *   NAME failed REASON                        any error, also a lost connection from which the client recovers
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fetchJars, virtualMachine } from '../../../compat-tests/jvm';
import { prepareEnvironment, pythonOf } from '../../../compat-tests/python';
import { certificatePath } from '../../support/certificates';

export const LIBRARIES = ['java', 'librdkafka', 'kafkajs'] as const;
export type Library = (typeof LIBRARIES)[number];

const SOURCES = 'tests/soak/crowd';

const COMMANDS: Record<Library, () => readonly string[]> = {
  java: () => [
    'java',
    // Only the optimizing compiler uses the processor's instructions for TLS.
    ...virtualMachine('java', 4096).filter((flag) => !flag.includes('TieredStopAtLevel')),
    `-Dlog4j2.configurationFile=${SOURCES}/log4j2.properties`,
    `${SOURCES}/Crowd.java`,
  ],
  librdkafka: () => [pythonOf('librdkafka'), `${SOURCES}/crowd.py`],
  kafkajs: () => [process.execPath, `${SOURCES}/crowd.cjs`],
};

export const installClients = (): Promise<unknown> =>
  Promise.all([fetchJars('java'), prepareEnvironment('librdkafka')]);

export interface Tally {
  count: number;
  checksum: number;
}

export interface Client {
  readonly name: string;
  readonly handled: Tally;
  isReady: boolean;
  command(line: string): void;
}

export class ClientProcess {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #clients = new Map<string, Client>();

  constructor(
    library: Library,
    logFile: string,
    private readonly fail: (reason: string) => void,
  ) {
    const [program, ...args] = COMMANDS[library]();
    // Linux divides the cores among sessions, so that the threads of one library do not starve KafkaJS or the broker.
    this.#child = spawn(program!, [...args, certificatePath('ca')], { detached: true });
    this.#child.stderr.on('data', (chunk) => appendFileSync(logFile, chunk));
    this.#child.stdin.on('error', (error) => fail(`${library}: ${error.message}`));
    this.#child.on('exit', (code, signal) => fail(`the ${library} clients exited with ${code ?? signal}`));
    createInterface(this.#child.stdout).on('line', (line) => this.#onEvent(line));
    // A stopped process does not notice the end of its input.
    process.once('exit', this.kill);
  }

  add(name: string): Client {
    const command = (line: string): void => void this.#child.stdin.write(`${name} ${line}\n`);
    const client = { name, handled: { count: 0, checksum: 0 }, isReady: false, command };
    this.#clients.set(name, client);
    return client;
  }

  /** Stops all threads, as a debugger does at a breakpoint. */
  pause(): void {
    this.#child.kill('SIGSTOP');
  }

  resume(): void {
    this.#child.kill('SIGCONT');
  }

  readonly kill = (): void => {
    process.off('exit', this.kill);
    this.#child.kill('SIGKILL');
  };

  #onEvent(line: string): void {
    const [name = '', event, count, checksum] = line.split(' ');
    const client = this.#clients.get(name);
    if (client === undefined || event === 'failed') this.fail(line);
    else if (event === 'ready') client.isReady = true;
    else {
      client.handled.count += Number(count);
      client.handled.checksum += Number(checksum);
    }
  }
}
