/** The broker of the soak test: a separate process with a probe inside. */
import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { folder, startCommand } from '../bench/brokers';
import { type BrokerProcess, startBrokerProcess } from '../support/broker-process';
import { freePort } from '../support/ports';
import type { ProbeReading, ProbeRequest } from './probe';

const RESPONSE_TIMEOUT_MS = 60_000;

export class SoakBroker {
  private constructor(
    private readonly broker: BrokerProcess,
    /** Time from the start of its process until it accepted connections. */
    readonly readyMs: number,
  ) {}

  get address(): string {
    return this.broker.address;
  }

  get child(): ChildProcess {
    return this.broker.child;
  }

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
    const [command = '', ...args] = startCommand(port, data, [
      '--admin-port',
      String(adminPort),
      ...overrides.flatMap((pair) => ['--override', pair]),
    ]);
    const startedAtMs = performance.now();
    const broker = await startBrokerProcess({
      command: [command, '--expose-gc', '--require', probe],
      args: args,
      logFile: logFile(data),
      ipc: true,
      port,
    });
    return new SoakBroker(broker, performance.now() - startedAtMs);
  }

  reset(): void {
    this.#send('reset');
  }

  /** Reads the present values. */
  look(): Promise<ProbeReading> {
    return this.#request('look');
  }

  /** Reads the values after a garbage collection. */
  settle(): Promise<ProbeReading> {
    return this.#request('settle');
  }

  #request(request: ProbeRequest): Promise<ProbeReading> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error('the probe is silent')), RESPONSE_TIMEOUT_MS);
      const died = (): void => reject(new Error(`the broker has exited\n${this.broker.describe()}`));
      this.child.once('exit', died);
      this.child.once('message', (reading) => {
        clearTimeout(timer);
        this.child.off('exit', died);
        resolve(reading as ProbeReading);
      });
      this.#send(request);
    });
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    await this.broker.kill(signal);
  }

  #send(request: ProbeRequest): void {
    this.child.send(request);
  }
}

const logFile = (data: string): string => join(folder, `${data}.log`);

export const logTail = (data: string): string =>
  readFileSync(logFile(data), 'utf8').split('\n').slice(-30).join('\n');
