/** A broker in a child process. Every error from here includes its exit status and the end of its log. */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync, fstatSync, openSync, readSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { canConnect } from './ports';
import { WAIT_TIMEOUT_MS, waitUntil } from './wait';

export interface BrokerProcessOptions {
  /** The arguments after `command`. Pass `--admin-port 0` or `-1`: the default is a fixed port. */
  readonly args: readonly string[];
  /** Default: `node dist/pyralog.js start`. May be another server, such as Kafka's JVM. */
  readonly command?: readonly string[];
  /** Added to the environment of this process. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  readonly cwd?: string;
  /** Output is appended to this file. Default: a temporary file. */
  readonly logFile?: string;
  /** Opens a channel for `child.send`. */
  readonly ipc?: boolean;
  /** Identifies the process in errors. */
  readonly name?: string;
  /** The limit for each wait, and for a graceful stop. */
  readonly timeoutMs?: number;
}

export interface ExitStatus {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

const SERVES = /serves Kafka on \S*?:(\d+)[",\s]/;
const ADMIN = /Health and metrics on \S*?:(\d+)["\s]/;
const TAIL_LINES = 40;
const RECENT_MAX = 12;

const running = new Set<BrokerProcess>();
let recent: BrokerProcess[] = [];
let recorded: BrokerProcess[] | null = null;

process.once('exit', () => {
  for (const broker of running) broker.child.kill('SIGKILL');
});

export class BrokerProcess {
  readonly child: ChildProcess;
  readonly exited: Promise<ExitStatus>;
  readonly #name: string;
  readonly #timeoutMs: number;
  /** A file, not a pipe: the broker must not block on its log while this process is busy. */
  readonly #logFd: number;
  /** Output before this offset is from earlier processes. */
  readonly #logStart: number;
  #finalLog: string | null = null;
  #status: ExitStatus | null = null;
  #port: number | null = null;

  /** Spawns the process without waiting for it. */
  constructor(options: BrokerProcessOptions) {
    const [program, ...args] = options.command ?? [process.execPath, 'dist/pyralog.js', 'start'];
    const logFile = options.logFile ?? join(tmpdir(), `pyralog-${randomUUID()}.log`);
    this.#name = options.name ?? 'the broker';
    this.#timeoutMs = options.timeoutMs ?? WAIT_TIMEOUT_MS;
    this.#logFd = openSync(logFile, 'a+');
    this.#logStart = fstatSync(this.#logFd).size;
    if (options.logFile === undefined) rmSync(logFile);
    this.child = spawn(program!, [...args, ...options.args], {
      stdio: ['ignore', this.#logFd, this.#logFd, ...(options.ipc ? (['ipc'] as const) : [])],
      // Brokers in tests trust only the tests' certificates, and reading the machine's makes each start slower.
      env: { ...process.env, NODE_EXTRA_CA_CERTS: undefined, ...options.env },
      cwd: options.cwd,
    });
    running.add(this);
    recorded?.push(this);
    recent = [...recent.slice(1 - RECENT_MAX), this];
    this.exited = new Promise((resolve) => {
      const finish = (status: ExitStatus, spawnError = ''): void => {
        this.#finalLog = this.log() + spawnError;
        this.#status = status;
        closeSync(this.#logFd);
        running.delete(this);
        resolve(status);
      };
      this.child.once('exit', (code, signal) => finish({ code, signal }));
      if (this.child.pid === undefined)
        this.child.once('error', (error) => finish({ code: null, signal: null }, error.message));
    });
  }

  get isRunning(): boolean {
    return this.#status === null;
  }

  /** The client port, known after `serving` or `listening`. */
  get port(): number {
    if (this.#port === null) throw new Error(`the port of ${this.#name} is not known yet`);
    return this.#port;
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** Everything that this process has written to stdout and stderr. */
  log(): string {
    if (this.#finalLog !== null) return this.#finalLog;
    const bytes = Buffer.alloc(Math.max(0, fstatSync(this.#logFd).size - this.#logStart));
    return bytes.toString('utf8', 0, readSync(this.#logFd, bytes, 0, bytes.length, this.#logStart));
  }

  logTail(lines = TAIL_LINES): string {
    return this.log().trimEnd().split('\n').slice(-lines).join('\n');
  }

  /** The exit status and the end of the log, for the report of a failure. */
  describe(): string {
    const status = this.#status;
    const state = status === null ? 'running' : `exit code ${status.code}, signal ${status.signal}`;
    return `--- log of ${this.#name} (pid ${this.child.pid}, ${state}) ---\n${this.logTail()}`;
  }

  /** Like `waitUntil`, but fails as soon as the process has exited. */
  async waitUntil<T>(description: string, check: () => Promise<T | null | false> | T | null | false) {
    const outcome = await waitUntil(
      description,
      async () => {
        const hadExited = !this.isRunning;
        try {
          const value = await check();
          if (value !== null && value !== false) return { value };
        } catch (error) {
          if (!hadExited) throw error;
        }
        return hadExited && 'exited';
      },
      { timeoutMs: this.#timeoutMs, intervalMs: 5 },
    ).catch((error: Error) => this.#fail(error.message));
    if (typeof outcome === 'string') this.#fail(`${this.#name} exited while waiting for ${description}`);
    return outcome.value;
  }

  waitForLog(pattern: RegExp): Promise<RegExpExecArray> {
    return this.waitUntil(`${pattern} in the log`, () => pattern.exec(this.log()));
  }

  /** Waits until the broker has finished its start, and reads the port of its first listener from the log. */
  async serving(): Promise<void> {
    const port = Number((await this.waitForLog(SERVES))[1]);
    this.#port ??= port;
  }

  /** Waits until `port` accepts connections. A node of a cluster listens before it has a quorum. */
  async listening(port: number, host?: string): Promise<void> {
    await this.waitUntil(`port ${port} to accept connections`, () => canConnect(port, host));
    this.#port = port;
  }

  /** Waits until the admin server listens, and reads its port from the log. */
  async adminPort(): Promise<number> {
    return Number((await this.waitForLog(ADMIN))[1]);
  }

  /** Sends the signal, unless the process has exited, and waits for the exit. */
  kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<ExitStatus> {
    if (this.isRunning) this.child.kill(signal);
    return this.exited;
  }

  /** Stops gracefully. Fails if the process had already exited, hangs, or exits with another code. */
  async stop(expectedCodes: readonly number[] = [0]): Promise<void> {
    if (!this.isRunning) this.#fail(`${this.#name} exited before it was stopped`);
    const timer = setTimeout(() => this.child.kill('SIGKILL'), this.#timeoutMs);
    const { code } = await this.kill('SIGTERM');
    clearTimeout(timer);
    if (code === null || !expectedCodes.includes(code))
      this.#fail(`${this.#name} did not stop cleanly within ${this.#timeoutMs} ms of SIGTERM`);
  }

  #fail(message: string): never {
    throw new Error(`${message}\n${this.describe()}`);
  }
}

/**
 * Spawns a broker and waits until it serves clients; `--port 0` works. With `port`, waits only until that port
 * accepts connections, which suits nodes that wait for a quorum and servers other than Pyralog.
 */
export async function startBrokerProcess(
  options: BrokerProcessOptions & { readonly port?: number },
): Promise<BrokerProcess> {
  const broker = new BrokerProcess(options);
  try {
    await (options.port === undefined ? broker.serving() : broker.listening(options.port));
  } catch (error) {
    await broker.kill();
    throw error;
  }
  return broker;
}

/** The logs of all running brokers, and of the latest that were spawned since `forgetExitedBrokers`. */
export function brokerLogs(): string {
  return [...new Set([...recent, ...running])].map((broker) => broker.describe()).join('\n');
}

/** Ends the previous recording. The returned function ends this one, and returns the logs of the brokers spawned meanwhile. */
export function recordBrokerLogs(): () => string {
  const brokers: BrokerProcess[] = [];
  recorded = brokers;
  return () => {
    recorded = null;
    return brokers.map((broker) => broker.log()).join('');
  };
}

export function forgetExitedBrokers(): void {
  recent = [];
}

export async function killBrokers(): Promise<void> {
  await Promise.all([...running].map((broker) => broker.kill()));
}
