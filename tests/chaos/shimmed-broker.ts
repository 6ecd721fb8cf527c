/** A broker process behind disk-shim.c, which can simulate a power cut and disk errors. */
import { execFileSync } from 'node:child_process';
import {
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readSync,
  realpathSync,
  rmSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SeededRandom } from '../sim/random';
import { type BrokerProcess, startBrokerProcess } from '../support/broker-process';
import { freePort } from '../support/ports';
import { cutPower, type PowerCut } from './power-cut';

/** Fields of `struct control`, in order. */
const FIELDS = ['failingSyncs', 'isFull', 'shortWriteEvery'] as const;
type Field = (typeof FIELDS)[number];
const CONTROL_SIZE_BYTES = 4096;

export class ShimmedBroker {
  readonly folder: string;
  readonly #locations: { readonly data: string; readonly notes: string; readonly backup: string };
  readonly #control: number;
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
    this.#control = openSync(at('control'), 'w+');
    writeSync(this.#control, Buffer.alloc(CONTROL_SIZE_BYTES));
    const source = join(process.cwd(), 'tests/chaos/disk-shim.c');
    execFileSync('gcc', ['-shared', '-fPIC', '-O1', '-o', at('shim.so'), source, '-ldl', '-lpthread']);
  }

  get address(): { readonly host: string; readonly port: number } {
    return { host: '127.0.0.1', port: this.#port };
  }

  async start(): Promise<void> {
    if (this.#port === 0) this.#port = await freePort();
    const { data, notes, backup } = this.#locations;
    const args = ['--port', String(this.#port), '--data-dir', data];
    const shim = {
      // File operations through io_uring would bypass the shim.
      UV_USE_IO_URING: '0',
      LD_PRELOAD: join(this.folder, 'shim.so'),
      SHIM_DIR: data,
      SHIM_LOG: notes,
      SHIM_BACKUP: backup,
      SHIM_CONTROL: join(this.folder, 'control'),
    };
    this.#process = await startBrokerProcess({
      args: [...args, '--admin-port', '-1', ...this.#args],
      env: this.#hasShim ? shim : {},
      logFile: join(this.folder, 'log'),
      port: this.#port,
    });
  }

  set(field: Field, value: number): void {
    const bytes = Buffer.alloc(4);
    bytes.writeInt32LE(value);
    writeSync(this.#control, bytes, 0, 4, 4 * FIELDS.indexOf(field));
  }

  /** How often the fault has occurred. */
  count(field: Field): number {
    const bytes = Buffer.alloc(4);
    readSync(this.#control, bytes, 0, 4, 4 * (FIELDS.length + FIELDS.indexOf(field)));
    return bytes.readInt32LE();
  }

  /** Simulates a power cut: kills the process and undoes what was not synced. */
  async cutPower(): Promise<PowerCut> {
    await this.end('SIGKILL');
    if (!this.#hasShim) return { writes: 0, names: 0 };
    for (const field of FIELDS) this.set(field, 0);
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
    closeSync(this.#control);
    if (process.env.KEEP === undefined) rmSync(this.folder, { recursive: true, force: true });
  }
}
