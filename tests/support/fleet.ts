/** Brokers of one cluster as separate processes on one machine, connected through proxies. */
import { type ChildProcess, spawn } from 'node:child_process';
import {
  closeSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { untilConnectable } from '../../compat-tests/broker';
import { Wires } from './wires';

const START_WITHIN_MS = 60_000;
const SERVES = 'serves Kafka on';

export interface FleetOptions {
  readonly size: number;
  readonly folder: string;
  /** The first of `size * (size + 2)` ports. */
  readonly port: number;
  readonly overrides: Readonly<Record<string, string>>;
  /** So many of the first nodes vote on metadata; by default all. Links to the others pass no proxy. */
  readonly voterCount?: number;
  /** The build that a node starts with; by default this one. */
  readonly programOf?: (nodeId: number) => string;
  /** The port at which clients find a broker; by default its own. */
  readonly advertisedPort?: (nodeId: number) => number;
}

export class Fleet {
  readonly nodeIds: readonly number[];
  readonly wires: Wires;
  readonly #options: FleetOptions;
  readonly #processes = new Map<number, ChildProcess>();
  /** Brokers that were not seen to serve yet, with the number of their earlier processes that have served. */
  readonly #starting = new Map<number, number>();

  constructor(options: FleetOptions) {
    const { port, size } = options;
    this.#options = options;
    this.nodeIds = Array.from({ length: size }, (_, at) => at + 1);
    this.wires = new Wires(
      this.nodeIds,
      (nodeId) => port + size + nodeId - 1,
      (from, to) => port + size * (1 + from) + to - 1,
    );
  }

  /** Address for clients of this broker. */
  address(nodeId: number): string {
    return `127.0.0.1:${this.#options.port + nodeId - 1}`;
  }

  get addresses(): string {
    return this.nodeIds.map((nodeId) => this.address(nodeId)).join();
  }

  get pids(): number[] {
    return [...this.#processes.values()].flatMap(({ pid }) => pid ?? []);
  }

  /** Resolves when their ports are open. Clients then wait until a broker has read its logs and has registered. */
  async start(nodeIds: readonly number[]): Promise<void> {
    await Promise.all(nodeIds.map((nodeId) => this.#start(nodeId)));
  }

  async #start(nodeId: number): Promise<void> {
    const { advertisedPort, folder, overrides, port, programOf, voterCount } = this.#options;
    const clientPort = port + nodeId - 1;
    const voters = this.nodeIds.slice(0, voterCount).map((other) => {
      const at = other === nodeId ? this.wires.portOf(other) : this.wires.wirePort(nodeId, other);
      return `${other}@127.0.0.1:${at}`;
    });
    const configuration = {
      'node.id': String(nodeId),
      'controller.quorum.voters': voters.join(),
      'advertised.listeners': `PLAINTEXT://127.0.0.1:${advertisedPort?.(nodeId) ?? clientPort}`,
      listeners: `PLAINTEXT://127.0.0.1:${clientPort},PEERS://127.0.0.1:${this.wires.portOf(nodeId)}`,
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,PEERS:PLAINTEXT',
      'controller.listener.names': 'PEERS',
      'log.dirs': this.#directory(nodeId),
      ...overrides,
    };
    mkdirSync(folder, { recursive: true });
    await this.wires.open(nodeId);
    const log = openSync(this.#logFile(nodeId), 'a');
    this.#starting.set(nodeId, this.countOf(SERVES, nodeId));
    const child = spawn(
      process.execPath,
      [
        programOf?.(nodeId) ?? 'dist/pyralog.js',
        'start',
        '--admin-port',
        '0',
        ...Object.entries(configuration).flatMap(([key, value]) => ['--override', `${key}=${value}`]),
      ],
      { stdio: ['ignore', log, log] },
    );
    closeSync(log);
    this.#processes.set(nodeId, child);
    await untilConnectable(clientPort, child, START_WITHIN_MS).catch((error: Error) => {
      throw new Error(`${error.message}\n${this.logTail(nodeId, 10)}`);
    });
  }

  /** Resolves when all that run have finished their start. @throws Error  when one takes a minute. */
  async serving(): Promise<void> {
    const untilMs = performance.now() + START_WITHIN_MS;
    for (const [nodeId, count] of this.#starting) {
      while (this.#processes.has(nodeId) && this.countOf(SERVES, nodeId) === count) {
        if (performance.now() > untilMs) throw new Error(`broker ${nodeId} does not finish its start`);
        await delay(50);
      }
      this.#starting.delete(nodeId);
    }
  }

  /** `kill -9`; resolves when they are gone. */
  async kill(nodeIds: readonly number[]): Promise<void> {
    await this.#end(nodeIds, 'SIGKILL');
  }

  /** Stops them in order. @throws Error  when one exits with an error. */
  async stop(nodeIds: readonly number[]): Promise<void> {
    const codes = await this.#end(nodeIds, 'SIGTERM');
    if (codes.some((code) => code !== 0)) throw new Error(`a broker that was to stop ended with ${codes}`);
  }

  async #end(nodeIds: readonly number[], signal: NodeJS.Signals): Promise<(number | null)[]> {
    return Promise.all(
      nodeIds.map(async (nodeId) => {
        const child = this.#processes.get(nodeId);
        if (child === undefined) return 0;
        this.#processes.delete(nodeId);
        if (child.exitCode !== null || child.signalCode !== null)
          throw new Error(
            `broker ${nodeId} had ended by itself: exit ${child.exitCode}, ${child.signalCode}`,
          );
        const ended = new Promise<void>((fulfil) => child.once('exit', () => fulfil()));
        child.kill(signal);
        await ended;
        await this.wires.close(nodeId);
        return child.exitCode;
      }),
    );
  }

  pause(nodeId: number): void {
    this.#processes.get(nodeId)!.kill('SIGSTOP');
  }

  resume(nodeId: number): void {
    this.#processes.get(nodeId)!.kill('SIGCONT');
  }

  /** Deletes the data of a broker that is down. */
  wipe(nodeId: number): void {
    rmSync(this.#directory(nodeId), { recursive: true });
  }

  /** Changes a byte at the beginning of the largest segment of a stopped broker. */
  damage(nodeId: number): { readonly name: string; readonly allSizeBytes: number } {
    const logs = join(this.#directory(nodeId), 'logs');
    const files = readdirSync(logs, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.data'))
      .map((name) => ({ name, path: join(logs, name), sizeBytes: statSync(join(logs, name)).size }));
    const { name, path } = files.reduce((one, other) => (other.sizeBytes > one.sizeBytes ? other : one));
    const bytes = readFileSync(path);
    bytes[100]! ^= 0xff;
    writeFileSync(path, bytes);
    return { name, allSizeBytes: files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) };
  }

  /** How often the log of a broker has contained `words` since its first start. */
  countOf(words: string, nodeId: number): number {
    return readFileSync(this.#logFile(nodeId), 'utf8').split(words).length - 1;
  }

  logTail(nodeId: number, lines: number): string {
    return readFileSync(this.#logFile(nodeId), 'utf8').trimEnd().split('\n').slice(-lines).join('\n');
  }

  /** Ends all processes and proxies; the folder remains. */
  async end(): Promise<void> {
    for (const child of this.#processes.values()) child.kill('SIGKILL');
    this.#processes.clear();
    await Promise.all(this.nodeIds.map((nodeId) => this.wires.close(nodeId)));
  }

  #directory(nodeId: number): string {
    return join(this.#options.folder, String(nodeId));
  }

  #logFile(nodeId: number): string {
    return join(this.#options.folder, `${nodeId}.log`);
  }
}
