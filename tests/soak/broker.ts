/** The broker of the soak test: a separate process with a probe inside. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { freePort, untilConnectable } from '../../compat-tests/broker';
import { folder, startCommand, watch } from '../bench/rivals';
import type { ProbeReading, ProbeRequest } from './probe';

const ANSWER_WITHIN_MS = 60_000;

export class SoakBroker {
  private constructor(
    readonly address: string,
    readonly child: ChildProcess,
    /** Time from the start of its process until it accepted connections. */
    readonly readyMs: number,
  ) {}

  /**
   * @param data       Folder of the data; an existing one is continued.
   * @param overrides  Settings, `key=value` each.
   */
  static async start(data: string, adminPort = 0, overrides: readonly string[] = []): Promise<SoakBroker> {
    const port = await freePort();
    const probe = join(folder, 'soak-probe.cjs');
    buildSync({
      entryPoints: ['tests/soak/probe.ts'],
      outfile: probe,
      bundle: true,
      platform: 'node',
      target: 'node20',
      format: 'cjs',
      logLevel: 'warning',
    });
    const [command = '', ...words] = startCommand(port, data, [
      '--admin-port',
      String(adminPort),
      ...overrides.flatMap((pair) => ['--override', pair]),
    ]);
    const log = openSync(logFile(data), 'a');
    const startedAtMs = performance.now();
    const child = spawn(command, ['--expose-gc', '--require', probe, ...words], {
      stdio: ['ignore', log, log, 'ipc'],
    });
    closeSync(log);
    watch(child);
    await untilConnectable(port, child, 60_000).catch((error: Error) => {
      throw new Error(`${error.message}\n${logTail(data)}`);
    });
    return new SoakBroker(`127.0.0.1:${port}`, child, performance.now() - startedAtMs);
  }

  reset(): void {
    this.#send('reset');
  }

  /** Reads the present values. */
  look(): Promise<ProbeReading> {
    return this.#ask('look');
  }

  /** Reads the values after a garbage collection. */
  settle(): Promise<ProbeReading> {
    return this.#ask('settle');
  }

  #ask(request: ProbeRequest): Promise<ProbeReading> {
    return new Promise((fulfil, reject) => {
      const timer = setTimeout(() => reject(new Error('the probe is silent')), ANSWER_WITHIN_MS);
      const died = (): void => reject(new Error('the broker has ended'));
      this.child.once('exit', died);
      this.child.once('message', (reading) => {
        clearTimeout(timer);
        this.child.off('exit', died);
        fulfil(reading as ProbeReading);
      });
      this.#send(request);
    });
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    if (this.child.exitCode !== null || this.child.signalCode !== null) return;
    const ended = new Promise<void>((done) => this.child.once('exit', () => done()));
    this.child.kill(signal);
    await ended;
  }

  #send(request: ProbeRequest): void {
    this.child.send(request);
  }
}

const logFile = (data: string): string => join(folder, `${data}.log`);

export const logTail = (data: string): string =>
  readFileSync(logFile(data), 'utf8').split('\n').slice(-30).join('\n');
