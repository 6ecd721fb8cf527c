import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import { virtualMachine } from '../jvm';

export type Config = Readonly<Record<string, string>>;

interface Status {
  readonly connector: { readonly state: string };
  readonly tasks: readonly { readonly state: string; readonly trace?: string }[];
}

const CHANGE_WITHIN_MS = 90_000;

/** A distributed worker of Kafka Connect, which can be stopped or killed and started again. */
export class Worker {
  /** Of its three topics. */
  replicationFactor = 1;
  readonly #folder = mkdtempSync(join(tmpdir(), 'compat-connect-'));
  readonly #logFile = join(this.#folder, 'worker.log');
  #child: ChildProcess | null = null;
  #url = '';

  /**
   * @param name     Name of the workers' group, and prefix of its three topics.
   * @param plugins  Other suites, whose jars are added to the class path.
   * @param runtime  The suite that has the jars of Connect itself.
   */
  constructor(
    readonly bootstrap: string,
    readonly name: string,
    private readonly plugins: readonly string[] = [],
    private readonly runtime = 'connect',
  ) {}

  /** Resolves when it accepts requests. */
  async start(restPort?: number): Promise<void> {
    const port = restPort ?? (await freePort());
    this.#url = `http://127.0.0.1:${port}`;
    const settings = join(this.#folder, 'worker.properties');
    const properties = { ...this.#properties(), listeners: this.#url };
    writeFileSync(
      settings,
      Object.entries(properties)
        .map(([key, value]) => `${key}=${value}\n`)
        .join(''),
    );
    const log = openSync(this.#logFile, 'a');
    const main = 'org.apache.kafka.connect.cli.ConnectDistributed';
    const child = spawn('java', [...virtualMachine(this.runtime, 512, this.plugins), main, settings], {
      stdio: ['ignore', log, log],
    });
    closeSync(log);
    this.#child = child;
    await this.#until('the REST API of the worker', async () => {
      const response = await fetch(`${this.#url}/connectors`).catch(() => null);
      return response?.ok === true;
    });
  }

  /** Creates or changes a connector; resolves when the connector and its tasks run. */
  async connect(name: string, config: Config): Promise<void> {
    const response = await fetch(`${this.#url}/connectors/${name}/config`, {
      method: 'PUT',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(config),
    });
    if (!response.ok)
      throw new Error(`${name}: ${response.status} ${await response.text()}\n${this.#logTail()}`);
    await this.untilRunning(name);
  }

  /** Restarts the failed tasks of a connector. The worker refuses that while it rebalances. */
  async restart(name: string): Promise<void> {
    const url = `${this.#url}/connectors/${name}/restart?includeTasks=true&onlyFailed=true`;
    await this.#until(`${name} to restart`, async () => (await fetch(url, { method: 'POST' })).ok);
  }

  async untilRunning(name: string): Promise<void> {
    await this.#until(`${name} to run`, async () => {
      const response = await fetch(`${this.#url}/connectors/${name}/status`);
      if (!response.ok) return false;
      const { connector, tasks } = (await response.json()) as Status;
      const failed = tasks.find(({ state }) => state === 'FAILED');
      if (failed !== undefined) return new Error(`${name} failed: ${failed.trace}`);
      return [connector, ...tasks].every(({ state }) => state === 'RUNNING') && tasks.length > 0;
    });
  }

  /** Stops in order: it commits its work and leaves its group. */
  stop(): Promise<void> {
    return this.#end('SIGTERM');
  }

  kill(): Promise<void> {
    return this.#end('SIGKILL');
  }

  async dispose(): Promise<void> {
    await this.kill();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    // The child stays known, so that `kill` ends a worker whose stop hangs. Connect's REST server sometimes does.
    const child = this.#child;
    if (child === null || child.exitCode !== null || child.signalCode !== null) return;
    const ended = once(child, 'exit');
    child.kill(signal);
    await ended;
  }

  /** An error that `holds` throws is retried; one that it returns ends the wait. */
  async #until(what: string, holds: () => Promise<boolean | Error>): Promise<void> {
    const check = () =>
      this.#child?.exitCode === null && this.#child.signalCode === null
        ? holds()
        : new Error('the worker has ended');
    const options = { timeoutMs: CHANGE_WITHIN_MS, intervalMs: 50 };
    const outcome = await waitUntil<boolean | Error>(what, check, options).catch((error: Error) => error);
    if (outcome instanceof Error) throw new Error(`${outcome.message}\n${this.#logTail()}`);
  }

  #logTail(): string {
    return readFileSync(this.#logFile, 'utf8').slice(-3_000);
  }

  #properties(): Config {
    const topics = ['config', 'offset', 'status'].flatMap((purpose) => [
      [`${purpose}.storage.topic`, `${this.name}-${purpose}`],
      [`${purpose}.storage.replication.factor`, String(this.replicationFactor)],
    ]);
    return {
      ...Object.fromEntries(topics),
      'bootstrap.servers': this.bootstrap,
      'group.id': this.name,
      'exactly.once.source.support': 'enabled',
      'key.converter': 'org.apache.kafka.connect.storage.StringConverter',
      'value.converter': 'org.apache.kafka.connect.storage.StringConverter',
      'plugin.discovery': 'service_load',
      'offset.flush.interval.ms': '1000',
      // After this time the connectors of a killed worker are reassigned; the default takes minutes.
      'session.timeout.ms': '6000',
      'heartbeat.interval.ms': '1000',
      'scheduled.rebalance.max.delay.ms': '0',
    };
  }
}
