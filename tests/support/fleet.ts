/** Brokers of one cluster as separate processes on one machine, connected through proxies. */
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { BrokerProcess } from './broker-process';
import { freePorts } from './ports';
import { Wires } from './wires';

export interface FleetOptions {
  readonly size: number;
  readonly folder: string;
  /** The first of `size * (size + 2)` consecutive ports, which `Fleet.create` reserves. */
  readonly port: number;
  readonly overrides: Readonly<Record<string, string>>;
  /** So many of the first nodes vote on metadata; by default all. Links to the others pass no proxy. */
  readonly voterCount?: number;
  /** Links pass no proxy, so that a stall of this process does not delay them. */
  readonly isDirect?: boolean;
  /** The build that a node starts with; by default this one. */
  readonly programOf?: (nodeId: number) => string;
  /** The port at which clients find a broker; by default its own. */
  readonly advertisedPort?: (nodeId: number) => number;
  /** Variables that are added to a node's environment. */
  readonly environmentOf?: (nodeId: number) => Readonly<Record<string, string>>;
}

export const OVERWRITE_RELEASED = './tests/support/overwrite-released-in-process.cjs';

export class Fleet {
  readonly nodeIds: readonly number[];
  readonly wires: Wires;
  readonly #options: FleetOptions;
  readonly #processes = new Map<number, BrokerProcess>();

  static async create(options: Omit<FleetOptions, 'port'>): Promise<Fleet> {
    const [port] = await freePorts(options.size * (options.size + 2));
    return new Fleet({ ...options, port: port! });
  }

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

  port(nodeId: number): number {
    return this.#options.port + nodeId - 1;
  }

  /** Address for clients of this broker. */
  address(nodeId: number): string {
    return `127.0.0.1:${this.port(nodeId)}`;
  }

  get addresses(): string {
    return this.nodeIds.map((nodeId) => this.address(nodeId)).join();
  }

  /** Of a running broker; resolves when it listens there. */
  adminPort(nodeId: number): Promise<number> {
    return this.#processes.get(nodeId)!.adminPort();
  }

  get pids(): number[] {
    return [...this.#processes.values()].flatMap(({ child }) => child.pid ?? []);
  }

  /** Resolves when their ports are open. Clients then wait until a broker has read its logs and has registered. */
  async start(nodeIds: readonly number[]): Promise<void> {
    await Promise.all(nodeIds.map((nodeId) => this.#start(nodeId)));
  }

  async #start(nodeId: number): Promise<void> {
    const { advertisedPort, environmentOf, folder, isDirect, overrides, programOf, voterCount } =
      this.#options;
    const clientPort = this.port(nodeId);
    const voters = this.nodeIds.slice(0, voterCount).map((other) => {
      const at = other === nodeId || isDirect ? this.wires.portOf(other) : this.wires.wirePort(nodeId, other);
      return `${other}@127.0.0.1:${at}`;
    });
    const configuration = {
      'node.id': String(nodeId),
      'controller.quorum.voters': voters.join(),
      'advertised.listeners': `PLAINTEXT://127.0.0.1:${advertisedPort?.(nodeId) ?? clientPort}`,
      listeners: `PLAINTEXT://127.0.0.1:${clientPort},PEERS://127.0.0.1:${this.wires.portOf(nodeId)}`,
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,PEERS:PLAINTEXT',
      'controller.listener.names': 'PEERS',
      'log.dirs': this.directory(nodeId),
      ...overrides,
    };
    mkdirSync(folder, { recursive: true });
    await this.wires.open(nodeId);
    const broker = new BrokerProcess({
      name: `broker ${nodeId}`,
      command: [
        process.execPath,
        '--require',
        OVERWRITE_RELEASED,
        programOf?.(nodeId) ?? 'dist/pyralog.js',
        'start',
      ],
      args: [
        '--admin-port',
        '0',
        ...Object.entries(configuration).flatMap(([key, value]) => ['--override', `${key}=${value}`]),
      ],
      env: environmentOf?.(nodeId) ?? {},
      logFile: this.#logFile(nodeId),
    });
    this.#processes.set(nodeId, broker);
    await broker.listening(clientPort);
  }

  /** Resolves when all that run have finished their start. @throws Error  when one takes a minute. */
  async serving(): Promise<void> {
    for (const [nodeId, broker] of this.#processes) {
      const isRemoved = (): boolean => this.#processes.get(nodeId) !== broker;
      await broker.waitUntil(
        'the end of its start',
        () => isRemoved() || broker.log().includes('serves Kafka on'),
      );
    }
  }

  /** `kill -9`; resolves when they are gone. */
  async kill(nodeIds: readonly number[]): Promise<void> {
    await this.#end(nodeIds, (broker) => broker.kill());
  }

  /** Stops them in order. @throws Error  when one exits with an error. */
  async stop(nodeIds: readonly number[]): Promise<void> {
    await this.#end(nodeIds, (broker) => broker.stop());
  }

  async #end(nodeIds: readonly number[], end: (broker: BrokerProcess) => Promise<unknown>): Promise<void> {
    await Promise.all(
      nodeIds.map(async (nodeId) => {
        const broker = this.#processes.get(nodeId);
        if (broker === undefined) return;
        this.#processes.delete(nodeId);
        if (!broker.isRunning) throw new Error(`broker ${nodeId} had exited by itself\n${broker.describe()}`);
        await end(broker);
        await this.wires.close(nodeId);
      }),
    );
  }

  pause(nodeId: number): void {
    this.#processes.get(nodeId)!.child.kill('SIGSTOP');
  }

  resume(nodeId: number): void {
    this.#processes.get(nodeId)!.child.kill('SIGCONT');
  }

  /** Deletes the data of a broker that is down. */
  wipe(nodeId: number): void {
    rmSync(this.directory(nodeId), { recursive: true });
  }

  /** How often the log of a broker has contained `message` since its first start. */
  countOf(message: string, nodeId: number): number {
    return readFileSync(this.#logFile(nodeId), 'utf8').split(message).length - 1;
  }

  logTail(nodeId: number, lines: number): string {
    return readFileSync(this.#logFile(nodeId), 'utf8').trimEnd().split('\n').slice(-lines).join('\n');
  }

  /** Ends all processes and proxies; the folder remains. */
  async end(): Promise<void> {
    const brokers = [...this.#processes.values()];
    this.#processes.clear();
    await Promise.all(brokers.map((broker) => broker.kill()));
    await Promise.all(this.nodeIds.map((nodeId) => this.wires.close(nodeId)));
  }

  directory(nodeId: number): string {
    return join(this.#options.folder, String(nodeId));
  }

  #logFile(nodeId: number): string {
    return join(this.#options.folder, `${nodeId}.log`);
  }
}
