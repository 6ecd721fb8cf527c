/**
 * `pyralog start --processes N`: the main process runs the first broker and supervises a child process for
 * each of the others. They run the same command line, and only the main process receives signals.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { realpathSync } from 'node:fs';
import type { Logger } from '../../telemetry/logger';
import { UsageError } from './arguments';

/** Tells a process which of the brokers it is. */
const INDEX_VARIABLE = 'PYRALOG_PROCESS';
/** Keeps a crash-looping broker from occupying a core. */
const RESTART_MS = 500;

/** The index of this process's broker; 0 in the main process. */
export const ownIndex = (): number =>
  process.send === undefined ? 0 : Number(process.env[INDEX_VARIABLE] ?? 0);

/** Called in child processes only. */
export function obeyFirst(stop: () => void): void {
  process.on('message', stop);
  // The main process was killed, and the next command needs this port and directory at once. Synced records
  // survive, as after any crash.
  process.once('disconnect', () => process.exit(1));
  // The main process may have exited while this one was loading, in which case the event was missed.
  if (!process.connected) process.exit(1);
}

/** In a child process: reports that its broker is ready. */
export const reportServing = (): void => void process.send!('serving', () => {});

export class OtherProcesses {
  readonly #logger: Logger;
  readonly #sink: Logger;
  readonly #failed: (error: Error) => void;
  readonly #running = new Set<ChildProcess>();
  #isStopping = false;

  /**
   * @param sink    Receives the log lines of the other processes, which have applied their own log levels.
   * @param failed  Called when a broker exits before it is ready; restarting it would fail in the same way.
   */
  constructor(logger: Logger, sink: Logger, failed: (error: Error) => void) {
    this.#logger = logger;
    this.#sink = sink;
    this.#failed = failed;
  }

  /** Starts brokers 1 to `count` - 1. Resolves when all of them are ready. */
  async start(count: number): Promise<void> {
    const start = (_: unknown, at: number) => new Promise<void>((serving) => this.#start(at + 1, serving));
    await Promise.all(Array.from({ length: count - 1 }, start));
  }

  /** Resolves when all have exited. Rejects unless all shut down cleanly. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    const stop = (child: ChildProcess) =>
      new Promise<number | null>((ended) => {
        child.once('close', ended);
        // The process may have just exited.
        child.send('stop', () => {});
      });
    const codes = await Promise.all([...this.#running].map(stop));
    if (codes.some((code) => code !== 0)) throw new Error('not every process shut down gracefully');
  }

  #start(index: number, serving: () => void): void {
    if (this.#isStopping) return;
    const logger = this.#logger.child({ node: index });
    const sink = this.#sink.child({ node: index });
    const child = spawn(process.execPath, ownArguments(), {
      argv0: process.argv0,
      env: { ...process.env, [INDEX_VARIABLE]: String(index) },
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      // Ctrl-C and a terminal hangup go to the command's whole process group.
      detached: true,
      windowsHide: true,
    });
    let hasServed = false;
    this.#running.add(child);
    child.once('error', (error) =>
      this.#failed(new UsageError(`Cannot start node ${index}: ${error.message}`)),
    );
    // A single broker starts without this module.
    const { createInterface } = require('node:readline') as typeof import('node:readline');
    for (const input of [child.stdout, child.stderr])
      if (input) createInterface({ input }).on('line', (line) => passOn(line, sink));
    child.once('message', () => {
      hasServed = true;
      logger.info({ pid: child.pid }, `Node ${index} is process ${child.pid}`);
      serving();
    });
    child.once('close', (code, signal) => {
      this.#running.delete(child);
      if (this.#isStopping) return;
      const how = signal === null ? `with code ${code}` : `on ${signal}`;
      if (!hasServed) return this.#failed(new UsageError(`Node ${index} exited ${how} before it was ready`));
      logger.warn(`Node ${index} exited ${how}; restarting it`);
      setTimeout(() => this.#start(index, serving), RESTART_MS);
    });
  }
}

/**
 * The single executable has its own path in place of a script, and takes no Node options. Unlike
 * `ownProgram`, this keeps the name of a link, since `kafka-server-start` implies the `start` command.
 */
function ownArguments(): readonly string[] {
  const [node, script, ...args] = process.argv as [string, string];
  return isSameFile(node, script) ? args : [...process.execArgv, script, ...args];
}

function isSameFile(node: string, script: string): boolean {
  try {
    return realpathSync(node) === realpathSync(script);
  } catch {
    // The executable was found by its name in PATH.
    return true;
  }
}

/** All processes share one log and format. A line that is not JSON is a crash report from Node. */
function passOn(line: string, logger: Logger): void {
  let entry: { readonly level?: unknown; readonly time?: unknown; readonly msg?: unknown } | null = null;
  try {
    entry = JSON.parse(line);
  } catch {
    // It is passed on as text.
  }
  if (typeof entry?.level !== 'number') return logger.error(line);
  const { level, time: _time, msg, ...fields } = entry;
  const name = level >= 50 ? 'error' : level >= 40 ? 'warn' : level >= 30 ? 'info' : 'debug';
  logger[name](fields, String(msg));
}
