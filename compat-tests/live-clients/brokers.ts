/** The process under test: one or three brokers with test controls, which keep their ports through every restore. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, parseBootstrap } from '../../src/client/cluster';
import { BrokerProcess } from '../../tests/support/broker-process';
import { freePorts } from '../../tests/support/ports';
import { runOk } from '../process';

export interface Setup {
  readonly name: string;
  readonly nodeCount: number;
  /** Whether the brokers start with `--live-clients`. */
  readonly isLive: boolean;
}

export interface BrokersOptions extends Setup {
  readonly program: string;
  readonly folder: string;
  readonly seeds: readonly object[];
}

/** Only ends a run that hangs. */
const TIMEOUT_MS = 120_000;

export class Brokers {
  readonly nodeIds: readonly number[];
  readonly bootstrap: string;
  readonly dataDirectory: string;
  /** The snapshots that all nodes still have. */
  readonly snapshots = new Set<string>();
  readonly usedControls = new Set<string>();
  /** The warnings of the test controls, until the caller takes them. */
  readonly warnings: string[] = [];
  /** Some warnings are given only once. */
  readonly allWarnings: string[] = [];
  #process: BrokerProcess | null = null;

  /** A single broker begins in memory, as in the test kits. A cluster needs directories to recover from. */
  static async start(options: BrokersOptions): Promise<Brokers> {
    mkdirSync(options.folder);
    writeFileSync(join(options.folder, 'seeds.json'), JSON.stringify(options.seeds));
    const [adminPort, ...ports] = await freePorts(1 + 2 * options.nodeCount);
    const brokers = new Brokers(options, adminPort!, ports.slice(0, options.nodeCount));
    await brokers.start(options.nodeCount === 1);
    return brokers;
  }

  private constructor(
    readonly options: BrokersOptions,
    private readonly adminPort: number,
    private readonly ports: readonly number[],
  ) {
    this.nodeIds = ports.length === 1 ? [1] : [...ports.keys()];
    this.bootstrap = ports.map((port) => `127.0.0.1:${port}`).join();
    this.dataDirectory = join(options.folder, 'data');
  }

  async start(isInMemory = false): Promise<void> {
    const { folder, isLive, name, nodeCount, program } = this.options;
    this.#process = new BrokerProcess({
      name,
      command: [process.execPath, program, 'start'],
      args: [
        ['--test-controls', '--ready-json', '--host', '127.0.0.1'],
        ['--port', String(this.ports[0]), '--admin-port', String(this.adminPort)],
        ['--seed', join(folder, 'seeds.json')],
        isInMemory ? ['--memory'] : ['--data-dir', this.dataDirectory],
        isLive ? ['--live-clients'] : [],
        nodeCount > 1
          ? ['--nodes', String(nodeCount), '--override', `default.replication.factor=${nodeCount}`]
          : [],
      ].flat(),
      logFile: join(folder, 'broker.log'),
      timeoutMs: TIMEOUT_MS,
    });
    await this.#process.waitForLog(/"bootstrapServers"/);
  }

  async kill(): Promise<void> {
    await this.#process?.kill();
  }

  /** Deletes the data of one node, or of all. */
  wipe(nodeId?: number): void {
    this.snapshots.clear();
    rmSync(join(this.dataDirectory, String(nodeId ?? '')), { recursive: true, force: true });
  }

  async control<Result>(command: string, args: object = {}): Promise<Result> {
    this.usedControls.add(command);
    const response = await fetch(`http://127.0.0.1:${this.adminPort}/test/${command}`, {
      method: 'POST',
      body: JSON.stringify(args),
      // On a busy machine, the server may close an idle connection just as it is used again.
      headers: { connection: 'close' },
    });
    const result = (await response.json()) as Result & { error?: string; warnings?: string[] };
    if (!response.ok) throw new Error(`${command}: ${result.error}`);
    this.warnings.push(...(result.warnings ?? []));
    this.allWarnings.push(...(result.warnings ?? []));
    return result;
  }

  async snapshot(name: string): Promise<void> {
    await this.control('snapshot', { name });
    this.snapshots.add(name);
  }

  pyralog(...args: string[]): Promise<string> {
    return runOk(process.execPath, [this.options.program, ...args]);
  }

  /** Runs `work` with a new client, as a test would that has just begun. */
  async withClient<T>(work: (cluster: Cluster) => Promise<T>): Promise<T> {
    const cluster = new Cluster({
      bootstrap: parseBootstrap(this.bootstrap)!,
      clientId: 'test',
      timeoutMs: TIMEOUT_MS,
    });
    return work(cluster).finally(() => cluster.close());
  }
}
