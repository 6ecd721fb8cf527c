/** A broker process behind disk-shim.c, which can simulate a power cut and disk errors. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SeededRandom } from '../sim/random';
import { type BrokerProcess, startBrokerProcess } from '../support/broker-process';
import { freePort } from '../support/ports';
import { DiskShim } from './disk-shim';
import { cutPower, type PowerCut } from './power-cut';

export class ShimmedBroker {
  readonly folder: string;
  readonly #locations: { readonly data: string; readonly notes: string; readonly backup: string };
  readonly disk: DiskShim;
  readonly #args: readonly string[];
  readonly #hasShim: boolean;
  #port = 0;
  #process: BrokerProcess | null = null;

  /** @param volume  Folder for the data, without the shim; null: the temporary folder, behind the shim. */
  constructor(
    args: readonly string[],
    volume: string | null,
    readonly random: SeededRandom,
  ) {
    this.#args = args;
    this.#hasShim = volume === null;
    this.folder = realpathSync(mkdtempSync(join(tmpdir(), 'pyralog-chaos-')));
    const at = (name: string): string => join(this.folder, name);
    this.#locations = { data: volume ?? at('data'), notes: at('notes'), backup: at('backup') };
    mkdirSync(this.#locations.data, { recursive: true });
    mkdirSync(this.#locations.backup);
    this.disk = new DiskShim(this.folder);
  }

  get address(): { readonly host: string; readonly port: number } {
    return { host: '127.0.0.1', port: this.#port };
  }

  async start(): Promise<void> {
    if (this.#port === 0) this.#port = await freePort();
    const { data, notes, backup } = this.#locations;
    const args = ['--port', String(this.#port), '--data-dir', data];
    this.#process = await startBrokerProcess({
      args: [...args, '--admin-port', '-1', ...this.#args],
      env: this.#hasShim ? this.disk.environment(data, notes, backup) : {},
      logFile: join(this.folder, 'log'),
      port: this.#port,
    });
  }

  /** Simulates a power cut: kills the process and undoes what was not synced. */
  async cutPower(): Promise<PowerCut> {
    await this.end('SIGKILL');
    if (!this.#hasShim) return { writes: 0, names: 0 };
    this.disk.repair();
    // A generator of its own: the number of unsynced writes depends on timing, and must not shift later choices.
    const survival = new SeededRandom(this.random.below(2 ** 31));
    const survivalRate = this.random.chance(0.5) ? 0 : 0.5;
    return cutPower(this.#locations, () => survival.chance(survivalRate));
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    await this.#process?.kill(signal);
  }

  async remove(): Promise<void> {
    await this.end('SIGKILL');
    this.disk.close();
    if (process.env.KEEP === undefined) rmSync(this.folder, { recursive: true, force: true });
  }
}
