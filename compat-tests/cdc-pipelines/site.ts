/** The project of the Debezium tutorial on free ports: a broker, a worker, and the `pyralog` command. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, cpSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { FAST_JVM } from '../../src/testkits/java/build';
import { type BrokerProcess, startBrokerProcess } from '../../tests/support/broker-process';
import { freePorts } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import type { Config } from '../connect/worker';
import { type Finished, run, runOk } from '../process';

export const WAIT = { timeoutMs: 240_000, intervalMs: 1_000 };

export async function end(child: ChildProcess | null, signal: NodeJS.Signals): Promise<void> {
  if (child?.kill(signal)) await once(child, 'exit');
}

export class Site {
  readonly folder = mkdtempSync(join(tmpdir(), 'compat-cdc-pipelines-'));
  #broker: BrokerProcess | null = null;
  #worker: ChildProcess | null = null;

  private constructor(
    private readonly port: number,
    private readonly connectPort: number,
    private readonly environment: Config,
  ) {}

  static async create(environment: Config): Promise<Site> {
    const [port, connectPort] = await freePorts(2);
    return new Site(port!, connectPort!, environment);
  }

  get bootstrap(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** Replaces the manual's addresses. */
  localized(text: string): string {
    return text
      .replaceAll('localhost:9092', this.bootstrap)
      .replaceAll('localhost:8083', `127.0.0.1:${this.connectPort}`);
  }

  /** Changes the tutorial's project as docs/guides/cdc-databases.md says. */
  async install(database: string): Promise<void> {
    cpSync('docs/examples/debezium', this.folder, { recursive: true });
    const edit = (name: string, from: string, to: string): void => {
      const file = join(this.folder, name);
      writeFileSync(file, this.localized(readFileSync(file, 'utf8')).replace(from, to));
    };
    edit('pom.xml', 'debezium-connector-postgres', `debezium-connector-${database}`);
    edit('worker.properties', 'PG.*', database === 'postgres' ? 'PG.*' : 'DB_.*');
    await runOk('mvn', ['-q', '-B', 'dependency:copy-dependencies', '-DoutputDirectory=lib'], {
      cwd: this.folder,
      env: { MAVEN_OPTS: [process.env.MAVEN_OPTS ?? '', ...FAST_JVM].join(' ') },
      timeoutMs: 400_000,
    });
  }

  async startBroker(): Promise<void> {
    const args = ['--host', '127.0.0.1', '--port', `${this.port}`, '--admin-port', '-1'];
    this.#broker = await startBrokerProcess({ args: [...args, '--data-dir', join(this.folder, 'data')] });
  }

  async killBroker(): Promise<void> {
    await this.#broker?.kill();
  }

  async startWorker(): Promise<void> {
    const log = openSync(join(this.folder, 'connect.log'), 'a');
    const env = { ...process.env, ...this.environment };
    this.#worker = spawn('./connect.sh', { cwd: this.folder, env, stdio: ['ignore', log, log] });
    closeSync(log);
    await waitUntil(
      'the worker',
      async () => (await fetch(this.localized('http://localhost:8083/health'))).ok,
      WAIT,
    );
  }

  stopWorker(): Promise<void> {
    return end(this.#worker, 'SIGTERM');
  }

  /** Runs a command line as the user would paste it. */
  shell(line: string): Promise<Finished> {
    const pyralog = `pyralog() { "${process.execPath}" "${resolve('dist/pyralog.js')}" "$@"; }`;
    const env = {
      PYRALOG_BOOTSTRAP: this.bootstrap,
      PYRALOG_CONNECT_URL: this.localized('http://localhost:8083'),
    };
    return run('bash', ['-c', `${pyralog}; ${line}`], { cwd: this.folder, env, timeoutMs: WAIT.timeoutMs });
  }

  async shellOk(line: string): Promise<string> {
    const { code, stderr, stdout } = await this.shell(line);
    if (code !== 0) throw new Error(`${line}: exit ${code}\n${stdout}${stderr}`);
    return stdout;
  }

  save(file: string, settings: Config): void {
    writeFileSync(join(this.folder, file), this.localized(JSON.stringify(settings)));
  }

  apply(name: string, settings: Config, options = '--wait'): Promise<string> {
    this.save(`${name}.json`, settings);
    return this.shellOk(`pyralog connector apply ${name}.json --name ${name} ${options}`);
  }

  /** Resolves with the text of `explain --check` once it has the exit code and matches. */
  async untilExplained(code: number, pattern: RegExp): Promise<string> {
    let last: Finished | undefined;
    const isThere = async () => {
      last = await this.shell('pyralog explain --check');
      return last.code === code && pattern.test(last.stdout) && last.stdout;
    };
    return waitUntil(`${pattern} from explain`, isThere, { ...WAIT, intervalMs: 3_000, state: () => last });
  }

  /** @param keepsFiles  For the logs of a failed run. */
  async dispose(keepsFiles: boolean): Promise<void> {
    await Promise.all([end(this.#worker, 'SIGKILL'), this.killBroker()]);
    if (keepsFiles) console.log(`The files and logs are in ${this.folder}`);
    else rmSync(this.folder, { recursive: true });
  }
}
