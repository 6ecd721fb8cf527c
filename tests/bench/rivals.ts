/** Starts the measured brokers, each as its own process, and shares helpers of the measuring programs. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { freePort, untilConnectable } from '../../compat-tests/broker';
import { runOk } from '../../compat-tests/process';

export const cache = resolve('node_modules/.cache/pyralog');
const kafka = resolve('../shared/peers/kafka/kafka');

/** All files of a run; removed at its end. */
export const folder = mkdtempSync(join(tmpdir(), 'pyralog-bench-'));
/** Running processes: also ended when the run fails. */
const children = new Set<ChildProcess>();
const kafkas = new Set<string>();

/** One broker, or several of one cluster. */
export interface Brokers {
  /** host:port, separated by commas. */
  readonly addresses: string;
  /** Empty for brokers on another machine or started elsewhere. */
  readonly pids: readonly number[];
  /** Stops them in order and removes their files. */
  stop(): Promise<void>;
  /** Kills them and keeps their data. */
  kill(): Promise<void>;
}

/** The build of the present source. */
export const PROGRAM = 'dist/pyralog.js';

export const startCommand = (
  port: number,
  data: string,
  more: readonly string[] = [],
  program = PROGRAM,
): readonly string[] => [
  process.execPath,
  program,
  'start',
  '--port',
  String(port),
  '--data-dir',
  join(folder, data),
  ...more,
];

/**
 * Processes of this broker, alone or as a cluster, that can be ended and started one by one. Numbered from 1.
 */
export class Nodes {
  readonly ids: readonly number[];
  readonly #data: string;
  readonly #ports: readonly number[];
  readonly #more: readonly string[];
  readonly #program: string;
  readonly #children = new Map<number, ChildProcess>();

  /** @param data  Name of a folder for their data. */
  static async place(
    data: string,
    count: number,
    overrides: readonly string[] = [],
    voterCount = count,
    program = PROGRAM,
  ): Promise<Nodes> {
    const ports = await Promise.all(Array.from({ length: 2 * count }, freePort));
    return new Nodes(data, ports, overrides, voterCount, program);
  }

  private constructor(
    data: string,
    ports: readonly number[],
    overrides: readonly string[],
    voterCount: number,
    program: string,
  ) {
    const count = ports.length / 2;
    this.ids = Array.from({ length: count }, (_, at) => at + 1);
    const voters = this.ids
      .slice(0, voterCount)
      .map((id) => `${id}@127.0.0.1:${ports[count + id - 1]}`)
      .join();
    const settings = count === 1 ? overrides : [`controller.quorum.voters=${voters}`, ...overrides];
    this.#data = data;
    this.#program = program;
    this.#ports = ports;
    this.#more = ['--admin-port', '0', ...settings.flatMap((pair) => ['--override', pair])];
  }

  get addresses(): string {
    return this.ids.map((id) => this.address(id)).join();
  }

  address(id: number): string {
    return `127.0.0.1:${this.#ports[id - 1]}`;
  }

  folder(id: number): string {
    return join(folder, this.#data, String(id - 1));
  }

  pid(id: number): number {
    return this.#children.get(id)!.pid!;
  }

  /** Resolves when they serve clients. */
  async start(ids: readonly number[] = this.ids): Promise<void> {
    const started = ids.map((id) => {
      const port = this.#ports[id - 1]!;
      const number = this.ids.length === 1 ? [] : ['--override', `node.id=${id}`];
      const words = [...number, ...this.#more];
      const [command = '', ...rest] = startCommand(
        port,
        join(this.#data, String(id - 1)),
        words,
        this.#program,
      );
      const log = openSync(join(folder, `${this.#data}-${id}.log`), 'a');
      const child = spawn(command, rest, { stdio: ['ignore', log, log] });
      closeSync(log);
      watch(child);
      this.#children.set(id, child);
      return { port, child };
    });
    await Promise.all(started.map(({ port, child }) => untilConnectable(port, child, 60_000)));
  }

  /** Ignores those that do not run. */
  async end(signal: NodeJS.Signals, ids: readonly number[] = this.ids): Promise<void> {
    const children = ids.flatMap((id) => this.#children.get(id) ?? []);
    await Promise.all(children.filter(isRunning).map((child) => end(child, signal)));
  }

  /** Stops them in order and removes their files. */
  async remove(): Promise<void> {
    await this.end('SIGTERM');
    rmSync(join(folder, this.#data), { recursive: true, force: true });
  }
}

const isRunning = ({ exitCode, signalCode }: ChildProcess): boolean =>
  exitCode === null && signalCode === null;

/** @param data  Name of a folder for the data. */
export async function startOurs(
  data: string,
  count: number,
  overrides: readonly string[] = [],
  program = PROGRAM,
): Promise<Brokers> {
  const nodes = await Nodes.place(data, count, overrides, count, program);
  await nodes.start();
  return {
    addresses: nodes.addresses,
    pids: nodes.ids.map((id) => nodes.pid(id)),
    stop: () => nodes.remove(),
    kill: () => nodes.end('SIGKILL'),
  };
}

/** Brokers of one command: `pyralog start --processes`. */
export async function startProcesses(
  data: string,
  count: number,
  overrides: readonly string[],
): Promise<Brokers> {
  const port = await freePorts(1);
  const more = [
    '--processes',
    String(count),
    ...['admin.port=-1', ...overrides].flatMap((one) => ['--override', one]),
  ];
  const [command = '', ...words] = startCommand(port, data, more);
  const child = spawn(command, words, { stdio: ['ignore', 'pipe', 'inherit'] });
  watch(child);
  const pids = [child.pid!];
  await new Promise<void>((serve, fail) => {
    child.once('exit', () => fail(new Error('the processes have not started')));
    createInterface({ input: child.stdout }).on('line', (line) => {
      const { nodeId, pid } = JSON.parse(line) as { nodeId?: number; pid?: number };
      if (pid !== undefined) pids.push(pid);
      if (nodeId === 0 && pids.length === count) serve();
    });
  });
  const stop = async (): Promise<void> => {
    await end(child, 'SIGTERM');
    rmSync(join(folder, data), { recursive: true, force: true });
  };
  return { addresses: `127.0.0.1:${port}`, pids, stop, kill: () => end(child, 'SIGKILL') };
}

/** Ends the process with this program at the latest. */
export function watch(child: ChildProcess): void {
  children.add(child);
  child.once('exit', () => children.delete(child));
}

export async function end(child: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  const ended = new Promise<void>((done) => child.once('exit', () => done()));
  child.kill(signal);
  await ended;
}

export const hasKafka = (): boolean => existsSync(kafka);

/** With the version that `startKafka` runs, as its own tools tell it. */
export async function nameOfKafka(): Promise<string> {
  const told = await runOk(kafka, ['tool', 'kafka-topics', '--version'], { timeoutMs: 400_000 });
  return `Kafka ${/^\d[\w.-]*/m.exec(told)![0]}`;
}

/**
 * Apache Kafka with its default settings. `readyMs` is the time from the start to the first answer about all
 * of its brokers. Brokers started with the folder of killed ones continue with their data.
 */
export async function startKafka(
  data: string,
  count: number,
  conf: readonly string[],
  firstPort?: number,
): Promise<Brokers & { readonly readyMs: number }> {
  const dir = join(folder, data);
  const settings = conf.flatMap((pair) => ['--conf', pair]);
  const isNew = !existsSync(dir);
  const places = isNew
    ? ['--port', String(firstPort ?? (await freePorts(count))), '--nodes', String(count)]
    : [];
  kafkas.add(dir);
  const words = ['start', '--dir', dir, ...places, ...settings];
  const told = await runOk(kafka, words, { timeoutMs: 120_000 });
  return {
    addresses: /^bootstrap (\S+)/m.exec(told)![1]!,
    pids: [...told.matchAll(/^node \d+ pid (\d+)/gm)].map((match) => Number(match[1])),
    readyMs: Math.max(...[...told.matchAll(/ready_ms=(\d+)/g)].map((match) => Number(match[1]))),
    stop: () => stopKafka(dir),
    kill: async () => {
      for (let node = 1; node <= count; node++)
        await runOk(kafka, ['kill', '--node', String(node), '--dir', dir]);
    },
  };
}

async function stopKafka(dir: string): Promise<void> {
  await runOk(kafka, ['stop', '--dir', dir]);
  kafkas.delete(dir);
  rmSync(dir, { recursive: true, force: true });
}

/**
 * Kafka's script uses the ports `first`, `first + 10` and so on, and the one after each:
 * below the system's ephemeral ports.
 */
async function freePorts(count: number): Promise<number> {
  const drawn = 27_500 + Math.floor(Math.random() * 400) * 10;
  const first = Number(commandWords().after('--kafka-port', String(drawn)));
  for (let port = first; port < first + 1_000; port += 10 * count) {
    const wanted = Array.from({ length: count }, (_, node) => [
      port + 10 * node,
      port + 10 * node + 1,
    ]).flat();
    if ((await Promise.all(wanted.map(isFree))).every((free) => free)) return port;
  }
  throw new Error('no free ports for Kafka');
}

const isFree = (port: number): Promise<boolean> =>
  new Promise((tell) => {
    const server = createServer();
    server.once('error', () => tell(false));
    server.listen(port, '127.0.0.1', () => server.close(() => tell(true)));
  });

/** Fills the page cache in advance: memory that a virtual machine has never used is slow at first. */
export async function warmPageCache(sizeMb: number): Promise<void> {
  const file = join(folder, 'warm');
  await runOk('dd', ['if=/dev/zero', `of=${file}`, 'bs=1M', `count=${sizeMb}`], { timeoutMs: 300_000 });
  rmSync(file);
}

/**
 * Syncs the file system: otherwise a broker that never syncs would leave its pages to the next one's turn.
 * (Only this file system, since others may be busy.)
 */
export async function restDisk(): Promise<void> {
  await runOk('sync', ['-f', folder], { timeoutMs: 300_000 });
}

/** Replaces the text between the marks `mark` in a page. */
export function writeBetween(path: string, mark: string, text: string): void {
  const page = readFileSync(path, 'utf8');
  const between = new RegExp(`(<!-- ${mark} -->)[\\s\\S]*(<!-- /${mark} -->)`);
  if (!between.test(page)) throw new Error(`${path} has no marks <!-- ${mark} -->`);
  writeFileSync(
    path,
    page.replace(between, (_, open, close) => `${open}\n${text}\n${close}`),
  );
}

export interface Words {
  /** The argument after a flag. */
  after(flag: string, otherwise: string): string;
  has(flag: string): boolean;
}

export function commandWords(): Words {
  const words = process.argv.slice(2);
  return {
    after: (flag, otherwise) => words[words.indexOf(flag) + 1 || words.length] ?? otherwise,
    has: (flag) => words.includes(flag),
  };
}

/**
 * Runs a program, sets its exit code (2: it failed or was interrupted), and ends the processes it started.
 */
export function runProgram(main: () => Promise<number>): void {
  const told = new Promise<number>((tell) => {
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => tell(2));
  });
  Promise.race([main(), told])
    .catch((error: unknown) => {
      console.error(error);
      return 2;
    })
    .then(async (code) => {
      for (const child of children) child.kill('SIGKILL');
      for (const dir of kafkas) await stopKafka(dir).catch((error: unknown) => console.error(error));
      rmSync(folder, { recursive: true, force: true });
      process.exit(code);
    });
}
