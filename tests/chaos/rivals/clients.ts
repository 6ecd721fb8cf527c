/**
 * One process for each real client, in which any number of producers and group members run. A process reads commands
 * from stdin and prints events. Each line begins with the name of an instance.
 *
 * - `produce TOPIC TRANSACTIONAL_ID` starts a producer that never pauses. Its transaction N writes the value `NAME/N` to
 *   each of three partitions. Every fifth is aborted, and the others print `committing N` and `committed N`. The first
 *   error ends the producer.
 * - `join TOPIC GROUP PROTOCOL [INSTANCE_ID]` starts a member, which prints `assigned` when it has the only partition. It
 *   then stops polling, so it never rejoins. It responds to `commit OFFSET` with `accepted` or `refused REASON`.
 * - `stop` ends an instance between two transactions or commits.
 *
 * The last event of an instance is `ended stopped` or `ended REASON`.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { createWriteStream } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { buildGo } from '../../../compat-tests/go';
import { prepareEnvironment, pythonOf } from '../../../compat-tests/python';
import type { Site } from '../exactly-once/applications';
import { compiled, compileInto } from '../exactly-once/java';
import { HANG_MS } from '../exactly-once/pipeline';

export const CLIENTS = ['franz-go', 'librdkafka', 'java'] as const;
export type Client = (typeof CLIENTS)[number];

/** The suite of franz-go may rebuild its own copy while this one runs. */
const FRANZ_GO = resolve('node_modules/.cache/pyralog/franz-go');

export async function buildClients(programFolder: string): Promise<void> {
  await Promise.all([
    buildGo('franz-go', FRANZ_GO),
    prepareEnvironment('librdkafka'),
    compileInto(programFolder),
  ]);
}

function commandOf(client: Client, programFolder: string): string[] {
  if (client === 'franz-go') return [FRANZ_GO, 'rivals'];
  if (client === 'java') return ['java', ...compiled(programFolder, 'Rivals')];
  return [pythonOf('librdkafka'), '-B', 'compat-tests/librdkafka/rivals.py'];
}

export interface ClientEvent {
  readonly kind: 'committing' | 'committed' | 'assigned' | 'accepted' | 'refused' | 'ended';
  readonly detail: string;
}

/** A producer or a member. It has one reader at a time. */
export class Instance {
  readonly #events: ClientEvent[] = [];
  #wake = (): void => {};

  constructor(
    readonly client: Client,
    readonly name: string,
    readonly send: (command: string) => void,
  ) {}

  receive(event: ClientEvent): void {
    this.#events.push(event);
    this.#wake();
  }

  async next(): Promise<ClientEvent> {
    if (this.#events.length === 0)
      await new Promise<void>((resolve, reject) => {
        const message = `${this.name} (${this.client}) has reported nothing for ${HANG_MS} ms`;
        const timer = setTimeout(() => reject(new Error(message)), HANG_MS);
        this.#wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    return this.#events.shift()!;
  }
}

export class Clients {
  readonly #processes = new Map<Client, ChildProcessWithoutNullStreams>();
  readonly #instances = new Map<string, Instance>();

  constructor(
    private readonly site: Site,
    private readonly programFolder: string,
  ) {}

  start(client: Client, name: string, command: string): Instance {
    const { stdin } = this.#processes.get(client) ?? this.#spawn(client);
    const instance = new Instance(client, name, (line) => stdin.write(`${name} ${line}\n`));
    this.#instances.set(name, instance);
    instance.send(command);
    return instance;
  }

  close(): void {
    for (const child of this.#processes.values()) child.removeAllListeners('exit').kill('SIGKILL');
  }

  #spawn(client: Client): ChildProcessWithoutNullStreams {
    const { bootstrap, fail, folder } = this.site;
    const [program, ...args] = commandOf(client, this.programFolder);
    const child = spawn(program!, [...args, bootstrap]);
    this.#processes.set(client, child);
    child.stderr.pipe(createWriteStream(join(folder, `${client}.log`)));
    child.on('error', fail);
    child.on('exit', (code, signal) => fail(new Error(`${client} has exited with ${signal ?? code}`)));
    // A write fails only after the exit, which is reported.
    child.stdin.on('error', () => {});
    createInterface(child.stdout).on('line', (line) => {
      const [name = '', kind, ...detail] = line.split(' ');
      const instance = this.#instances.get(name);
      if (instance === undefined) return fail(new Error(`${client} has printed "${line}"`));
      if (kind === 'ended') this.#instances.delete(name);
      instance.receive({ kind: kind as ClientEvent['kind'], detail: detail.join(' ') });
    });
    return child;
  }
}
