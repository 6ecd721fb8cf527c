/** ext4 on a loop device whose requests `volume.c` counts and delays. It needs root and a private mount namespace. */
import { spawn } from 'node:child_process';
import { closeSync, mkdirSync, openSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { createInterface } from 'node:readline';
import { runOk } from '../../../compat-tests/process';
import { cache, folder, restDisk } from '../brokers';
import { defer } from './cleanup';

export interface Limits {
  readonly iops: number;
  readonly mbPerS: number;
  readonly latencyMs: number;
}

export const VOLUMES: readonly Limits[] = [
  { iops: 3_000, mbPerS: 125, latencyMs: 1 },
  { iops: 500, mbPerS: 25, latencyMs: 3 },
  { iops: 120, mbPerS: 25, latencyMs: 3 },
];

export const UNLIMITED: Limits = { iops: 1e9, mbPerS: 1e9, latencyMs: 0 };

export interface Usage {
  readonly seconds: number;
  readonly reads: number;
  readonly readMb: number;
  readonly writes: number;
  readonly writtenMb: number;
  /** The writes that the limits delayed by more than two latencies. A busy machine does not add to them. */
  readonly queuedWrites: number;
}

const program = join(cache, 'volume');
/** The model has no write cache to flush, and ext4 must do no work of its own in the background. */
const MOUNT_OPTIONS = 'nobarrier,noinit_itable,no_prefetch_block_bitmaps';
let volumeCount = 0;

export const buildVolumeModel = (): Promise<string> =>
  runOk('gcc', ['-std=c23', '-O2', '-Wall', '-o', program, 'tests/bench/rented/volume.c', '-lm']);

export class Volume {
  readonly path: string;
  readonly #file = join(folder, `volume-${++volumeCount}`);
  readonly #model;
  readonly #responses: AsyncIterator<string>;
  #device = '';
  #limits = UNLIMITED;

  /** Mounts an empty volume without limits, until the end of the measurement. */
  static async create(path: string): Promise<Volume> {
    const volume = new Volume(path);
    await volume.#attach();
    const features = 'lazy_itable_init=1,lazy_journal_init=1,nodiscard';
    await runOk('mkfs.ext4', ['-q', '-E', features, volume.#device]);
    mkdirSync(path, { recursive: true });
    await volume.#mount();
    defer(() => volume.limit(UNLIMITED).then(() => runOk('umount', [path])));
    rmdirSync(join(path, 'lost+found'));
    return volume;
  }

  private constructor(path: string) {
    this.path = path;
    writeFileSync(this.#file, '');
    this.#model = spawn(program, [this.#file], { stdio: ['pipe', 'pipe', 'inherit'] });
    // The missing response reports that the model has exited.
    this.#model.stdin.on('error', () => {});
    this.#responses = createInterface(this.#model.stdout)[Symbol.asyncIterator]();
    defer(() => this.#model.stdin.end());
  }

  async limit(limits: Limits): Promise<void> {
    this.#limits = limits;
    await this.#totals();
  }

  /** The returned function reports the usage since this call. */
  async meter(): Promise<() => Promise<Usage>> {
    const [before, startMs] = [await this.#totals(), performance.now()];
    return async () => {
      const [reads, read, writes, written, queued] = (await this.#totals()).map(
        (total, at) => total - before[at]!,
      );
      const seconds = (performance.now() - startMs) / 1_000;
      return {
        seconds,
        reads: reads!,
        readMb: read! / 1e6,
        writes: writes!,
        writtenMb: written! / 1e6,
        queuedWrites: queued!,
      };
    };
  }

  sync(): Promise<void> {
    return restDisk(this.path);
  }

  /** Drops the contents of large files from the page cache, while the broker runs. */
  async evict(): Promise<void> {
    await this.sync();
    const drop = ['dd', 'if={}', 'iflag=nocache', 'count=0', 'status=none', ';'];
    await runOk('find', [
      this.path,
      '-ignore_readdir_race',
      '-type',
      'f',
      '-size',
      '+256k',
      '-exec',
      ...drop,
    ]);
  }

  /** Drops everything from the kernel's caches, as on another machine. The broker must be down. */
  async remount(): Promise<void> {
    await runOk('umount', [this.path]);
    await runOk('blockdev', ['--flushbufs', this.#device]);
    await this.#mount();
  }

  async #attach(): Promise<void> {
    await this.#totals();
    defer(() => runOk('umount', ['--lazy', this.#file]));
    this.#device = (await runOk('losetup', ['--find', '--show', '--direct-io=on', this.#file])).trim();
    // The kernel detaches a device that is in use after its last user, even if this process is killed.
    const descriptor = openSync(this.#device, 'r');
    defer(() => closeSync(descriptor));
    await runOk('losetup', ['--detach', this.#device]);
    const readAhead = `/sys/block/${basename(this.#device)}/queue/read_ahead_kb`;
    const before = readFileSync(readAhead);
    writeFileSync(readAhead, '128');
    defer(() => writeFileSync(readAhead, before));
  }

  async #mount(): Promise<void> {
    await runOk('mount', ['-t', 'ext4', '-o', MOUNT_OPTIONS, this.#device, this.path]);
  }

  async #totals(): Promise<number[]> {
    const { iops, latencyMs, mbPerS } = this.#limits;
    this.#model.stdin.write(`${iops} ${mbPerS * 1e6} ${latencyMs / 1_000}\n`);
    const response = await this.#responses.next();
    if (response.done === true) throw new Error('The model of the volume has exited.');
    return response.value.split(' ').map(Number);
  }
}
