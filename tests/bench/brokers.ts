/** Starts the measured brokers, each as its own process, and shares helpers of the measuring programs. */
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { runOk } from '../../compat-tests/process';
import { NoPeerError } from '../differential/peer';
import { BrokerProcess, killBrokers, startBrokerProcess } from '../support/broker-process';
import { installNode } from '../support/install-node';
import { freePorts } from '../support/ports';

export const cache = resolve('node_modules/.cache/pyralog');

/** All files of a run; removed at its end. */
export const folder = mkdtempSync(join(tmpdir(), 'pyralog-bench-'));
/** Running processes: also ended when the run fails. */
const children = new Set<ChildProcess>();

/** One broker, or several of one cluster. */
export interface Brokers {
  /** host:port, separated by commas. */
  readonly addresses: string;
  /** host:port of a TLS listener with the certificate of the tests. */
  readonly tlsAddress?: string;
  /** Empty for brokers on another machine or started elsewhere. */
  readonly pids: readonly number[];
  /** Stops them and removes their files. */
  stop(): Promise<void>;
  /** Kills them and keeps their data. */
  kill(): Promise<void>;
}

/** Where the nodes of a cluster run. */
export interface Machines {
  hostOf(id: number): string;
  /** The prefix of a command that runs there. */
  enter(id: number): readonly string[];
}

export const LOOPBACK: Machines = { hostOf: () => '127.0.0.1', enter: () => [] };

/** The build of the present source. */
export const PROGRAM = 'dist/pyralog.js';

let brokerNode = process.execPath;

/**
 * Runs all later brokers on that version of Node, while clients stay on this one. Returns its full version.
 *
 * @param version  Or the path of a `node`.
 */
export async function selectBrokerNode(version: string): Promise<string> {
  brokerNode = version.includes('/') ? resolve(version) : join(await installNode(version), 'node');
  return (await runOk(brokerNode, ['--version'])).trim();
}

export const startCommand = (
  port: number,
  data: string,
  more: readonly string[] = [],
  program = PROGRAM,
): readonly string[] => [
  brokerNode,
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
  /** Set it before the first start. */
  machines = LOOPBACK;
  /** Where the nodes dial each other, if not at their own hosts. Set it before the first start. */
  peerHost: string | null = null;
  readonly #data: string;
  readonly #ports: readonly number[];
  readonly #overrides: readonly string[];
  readonly #voterCount: number;
  readonly #program: string;
  readonly #processes = new Map<number, BrokerProcess>();

  /** @param data  Name of a folder for their data. */
  static async place(
    data: string,
    count: number,
    overrides: readonly string[] = [],
    voterCount = count,
    program = PROGRAM,
    ports?: readonly number[],
  ): Promise<Nodes> {
    return new Nodes(data, ports ?? (await freePorts(2 * count)), overrides, voterCount, program);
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
    this.#data = data;
    this.#program = program;
    this.#ports = ports;
    this.#overrides = overrides;
    this.#voterCount = voterCount;
  }

  get addresses(): string {
    return this.ids.map((id) => this.address(id)).join();
  }

  address(id: number): string {
    return `${this.machines.hostOf(id)}:${this.#ports[id - 1]}`;
  }

  /** Where the nodes listen for each other. */
  get linkAddresses(): string {
    return this.ids.map((id) => `${this.machines.hostOf(id)}:${this.#linkPort(id)}`).join();
  }

  #linkPort(id: number): number {
    return this.#ports[this.ids.length + id - 1]!;
  }

  folder(id: number): string {
    return join(folder, this.#data, String(id - 1));
  }

  pid(id: number): number {
    return this.#processes.get(id)!.child.pid!;
  }

  get pids(): readonly number[] {
    return this.ids.map((id) => this.pid(id));
  }

  #clusterSettings(id: number): readonly string[] {
    const { ids, machines } = this;
    if (ids.length === 1) return [];
    const hostOf = (voter: number): string => (voter === id ? null : this.peerHost) ?? machines.hostOf(voter);
    const voters = ids
      .slice(0, this.#voterCount)
      .map((voter) => `${voter}@${hostOf(voter)}:${this.#linkPort(voter)}`);
    const settings = [`node.id=${id}`, `controller.quorum.voters=${voters.join()}`];
    if (this.peerHost === null) return settings;
    // A listener on all interfaces would also take the port at `peerHost`.
    return [
      ...settings,
      `listeners=PLAINTEXT://${this.address(id)},CONTROLLER://${hostOf(id)}:${this.#linkPort(id)}`,
      'controller.listener.names=CONTROLLER',
    ];
  }

  /** Resolves when they serve clients. */
  async start(ids: readonly number[] = this.ids): Promise<void> {
    const started = ids.map((id) => {
      const port = this.#ports[id - 1]!;
      const host = this.machines.hostOf(id);
      const more = ['--admin-port', '0', ...(this.machines === LOOPBACK ? [] : ['--host', host])];
      const broker = new BrokerProcess({
        name: `node ${id} of ${this.#data}`,
        command: [
          ...this.machines.enter(id),
          ...startCommand(port, join(this.#data, String(id - 1)), more, this.#program),
        ],
        args: [...this.#clusterSettings(id), ...this.#overrides].flatMap((pair) => ['--override', pair]),
      });
      this.#processes.set(id, broker);
      return broker.listening(port, host);
    });
    await Promise.all(started);
  }

  /** Ignores those that do not run. */
  async end(signal: NodeJS.Signals, ids: readonly number[] = this.ids): Promise<void> {
    await Promise.all(ids.map((id) => this.#processes.get(id)?.kill(signal)));
  }

  /** Stops them in order and removes their files. */
  async remove(): Promise<void> {
    await this.end('SIGTERM');
    rmSync(join(folder, this.#data), { recursive: true, force: true });
  }
}

/** @param data  Name of a folder for the data. */
export async function startOurs(
  data: string,
  count: number,
  overrides: readonly string[] = [],
  program = PROGRAM,
  ports?: readonly number[],
): Promise<Brokers> {
  const nodes = await Nodes.place(data, count, overrides, count, program, ports);
  await nodes.start();
  return {
    addresses: nodes.addresses,
    pids: nodes.pids,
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
  const port = (await freePorts(count))[0]!;
  const more = [
    '--processes',
    String(count),
    ...['admin.port=-1', ...overrides].flatMap((one) => ['--override', one]),
  ];
  const broker = await startBrokerProcess({ command: startCommand(port, data), args: more, port });
  const pids = await broker.waitUntil(`${count} processes to serve clients`, () => {
    const lines = broker
      .log()
      .split('\n')
      .filter((line) => line.startsWith('{'));
    const entries = lines.map((line) => JSON.parse(line) as { nodeId?: number; pid?: number });
    const all = [broker.child.pid!, ...entries.flatMap(({ pid }) => pid ?? [])];
    return all.length === count && entries.some(({ nodeId }) => nodeId === 0) && all;
  });
  const stop = async (): Promise<void> => {
    await broker.kill('SIGTERM');
    rmSync(join(folder, data), { recursive: true, force: true });
  };
  return { addresses: `127.0.0.1:${port}`, pids, stop, kill: async () => void (await broker.kill()) };
}

/** The minimal durable broker of floor/server.ts. */
export async function startFloor(tlsPort?: number, directory = folder): Promise<Brokers> {
  const port = (await freePorts(1))[0]!;
  const journal = join(directory, 'floor-journal');
  const command = [brokerNode, 'tests/support/run.cjs', 'tests/bench/floor/server.ts'];
  const args = [String(port), journal, ...(tlsPort === undefined ? [] : [String(tlsPort)])];
  const floor = await startBrokerProcess({ name: 'the floor', command, args, port });
  const kill = async (): Promise<void> => void (await floor.kill());
  const stop = async (): Promise<void> => {
    await kill();
    rmSync(journal);
  };
  return { addresses: `127.0.0.1:${port}`, pids: [floor.child.pid!], stop, kill };
}

/** Ends the process with this program at the latest. */
export function watch(child: ChildProcess): void {
  children.add(child);
  child.once('exit', () => children.delete(child));
}

/** Fills the page cache in advance: memory that a virtual machine has never used is slow at first. */
export async function warmPageCache(sizeMb: number): Promise<void> {
  const file = join(folder, 'warm');
  await runOk('dd', ['if=/dev/zero', `of=${file}`, 'bs=1M', `count=${Math.ceil(sizeMb)}`], {
    timeoutMs: 300_000,
  });
  rmSync(file);
}

/**
 * Syncs the file system: otherwise a broker that never syncs would leave its pages to the next one's turn.
 * (Only this file system, since others may be busy.)
 */
export async function restDisk(path = folder): Promise<void> {
  await runOk('sync', ['-f', path], { timeoutMs: 300_000 });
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

export function commandArgs(): Words {
  const args = process.argv.slice(2);
  return {
    after: (flag, otherwise) => args[args.indexOf(flag) + 1 || args.length] ?? otherwise,
    has: (flag) => args.includes(flag),
  };
}

/** A wrong option or a missing tool. Printed without a stack trace. */
export class UsageError extends Error {}

/**
 * Runs a program, sets its exit code (2: it failed or was interrupted), and ends the processes it started.
 */
export function runProgram(main: () => Promise<number>, cleanUp?: () => Promise<void>): void {
  const told = new Promise<number>((tell) => {
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => tell(2));
  });
  Promise.race([main(), told])
    .catch((error: unknown) => {
      console.error(error instanceof UsageError || error instanceof NoPeerError ? error.message : error);
      return 2;
    })
    .then(async (code) => {
      await cleanUp?.();
      for (const child of children) child.kill('SIGKILL');
      await killBrokers();
      rmSync(folder, { recursive: true, force: true });
      process.exit(code);
    });
}
