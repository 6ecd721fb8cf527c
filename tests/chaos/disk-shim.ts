/** Builds disk-shim.c and controls the faults that it injects into one broker. */
import { execFileSync } from 'node:child_process';
import { closeSync, openSync, readSync, writeSync } from 'node:fs';
import { join } from 'node:path';

/** Fields of `struct control`, in order. */
const FIELDS = [
  'failingSyncs',
  'isFull',
  'shortWriteEvery',
  'isFailed',
  'isStalled',
  'syncMs',
  'reportsFull',
] as const;
export type DiskFault = (typeof FIELDS)[number];
const CONTROL_SIZE_BYTES = 4096;

export class DiskShim {
  readonly #folder: string;
  readonly #control: number;

  constructor(folder: string) {
    this.#folder = folder;
    this.#control = openSync(join(folder, 'control'), 'w+');
    writeSync(this.#control, Buffer.alloc(CONTROL_SIZE_BYTES));
    const source = join(process.cwd(), 'tests/chaos/disk-shim.c');
    execFileSync('gcc', ['-std=c23', '-shared', '-fPIC', '-O1', '-o', join(folder, 'shim.so'), source]);
  }

  /** The variables that load the shim. Without `notes` and `backup`, it keeps nothing for a power cut. */
  environment(data: string, notes = '/dev/null', backup = '/dev/null'): Record<string, string> {
    return {
      // File operations through io_uring would bypass the shim.
      UV_USE_IO_URING: '0',
      LD_PRELOAD: join(this.#folder, 'shim.so'),
      SHIM_DIR: data,
      SHIM_LOG: notes,
      SHIM_BACKUP: backup,
      SHIM_CONTROL: join(this.#folder, 'control'),
    };
  }

  set(field: DiskFault, value: number): void {
    const bytes = Buffer.alloc(4);
    bytes.writeInt32LE(value);
    writeSync(this.#control, bytes, 0, 4, 4 * FIELDS.indexOf(field));
  }

  /** How often the fault has occurred. */
  count(field: DiskFault): number {
    const bytes = Buffer.alloc(4);
    readSync(this.#control, bytes, 0, 4, 4 * (FIELDS.length + FIELDS.indexOf(field)));
    return bytes.readInt32LE();
  }

  repair(): void {
    for (const field of FIELDS) this.set(field, 0);
  }

  close(): void {
    closeSync(this.#control);
  }
}
