/**
 * Small programs on four client libraries, one process for each library. Each line on its standard input starts a
 * program, and the process exits when that input closes. A line has an action and `name=value` fields, separated by tabs.
 * A name with a dot is a setting as Java's client names it; all other settings keep the library's defaults.
 *
 *   produce        topic [key] [size] [timestamp]    sends one record
 *   transact       topic [pauseMs]                   a transaction with one record, which is open for `pauseMs`
 *   consume        topic [pauseMs]                   subscribes, and takes `pauseMs` for each record
 *   seek           topic offset                      reads partition 0 from that offset, without a group
 *   commit         topic offset                      commits for partition 0, without joining the group
 *   create         topic [replicas] [config]         creates a topic; `config` is one `name=value`
 *   resize         topic partitions
 *   delete-group
 *
 * `user` and `password` are for SASL. A program ends at the first error that its library reports, unless it has the
 * field `restarts`: it then starts again after a second. Each library has only the actions that the cases need.
 */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { buildGo, programOf } from '../go';
import { fetchJars, virtualMachine } from '../jvm';
import { prepareEnvironment, pythonOf } from '../python';
import { sourceFolder } from '../suite';

export type Library = 'java' | 'librdkafka' | 'kafkajs' | 'franz-go';
export type Action =
  'produce' | 'transact' | 'consume' | 'seek' | 'commit' | 'create' | 'resize' | 'delete-group';
export type Fields = Readonly<Record<string, string | number | boolean>>;

const source = (file: string): string => join(sourceFolder('mistakes'), file);

const COMMANDS: Readonly<Record<Library, () => readonly string[]>> = {
  java: () => ['java', ...virtualMachine('java', 512), source('Programs.java')],
  librdkafka: () => [pythonOf('librdkafka'), source('programs.py')],
  kafkajs: () => [process.execPath, source('programs.cjs')],
  'franz-go': () => [programOf('mistakes'), 'mistakes'],
};

export async function installLibraries(): Promise<void> {
  await fetchJars('java');
  await prepareEnvironment('librdkafka');
  await buildGo('franz-go', programOf('mistakes'));
}

export class Programs {
  readonly #processes = new Map<Library, ChildProcessByStdio<Writable, null, Readable>>();
  readonly #exits: Promise<unknown>[] = [];
  readonly #errors: string[] = [];

  start(library: Library, action: Action, fields: Fields): void {
    const { stdin } = this.#processes.get(library) ?? this.#spawn(library);
    stdin.write(`${[action, ...Object.entries(fields).map((field) => field.join('='))].join('\t')}\n`);
  }

  /** The last lines that the programs have printed about this name. */
  errorsAbout(name: string): string[] {
    return this.#errors.filter((line) => line.includes(name)).slice(-5);
  }

  async stop(): Promise<void> {
    for (const { stdin } of this.#processes.values()) stdin.end();
    await Promise.all(this.#exits);
  }

  #spawn(library: Library): ChildProcessByStdio<Writable, null, Readable> {
    const [program, ...args] = COMMANDS[library]();
    const child = spawn(program!, args, { stdio: ['pipe', 'ignore', 'pipe'] });
    this.#processes.set(library, child);
    createInterface(child.stderr).on('line', (line) => this.#errors.push(line));
    child.stdin.on('error', (error) => console.log(`  ${library}: ${error.message}`));
    this.#exits.push(
      once(child, 'close').then(([code]) => {
        if (code !== 0)
          console.log(`  ${library} exited with ${code}:\n${this.#errors.slice(-20).join('\n')}`);
      }),
    );
    return child;
  }
}
