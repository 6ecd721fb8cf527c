/** The size of a real volume. */
import { execFile } from 'node:child_process';
import fs, { type StatsFs } from 'node:fs';

/** A block of this size is a real disk block; a larger one may be only the preferred transfer size. */
const PAGE_SIZE_BYTES = 4096;
const COMMAND_MS_MAX = 5_000;

/**
 * A volume's blocks are counted in fragments, which may be smaller than the reported block size: 256 times
 * smaller on folders shared by Docker Desktop. If the runtime does not report both sizes,
 * Linux's `stat` program is used.
 */
export class Volume {
  #fragmentSizeBytes: number | null = null;

  constructor(readonly root: string) {}

  space(done: (error: NodeJS.ErrnoException | null, totalBytes: number, usableBytes: number) => void): void {
    fs.statfs(this.root, (error, found) => {
      if (error !== null) return done(error, -1, -1);
      this.#withFragmentSize(found, (sizeBytes) =>
        done(null, found.blocks * sizeBytes, found.bavail * sizeBytes),
      );
    });
  }

  #withFragmentSize(found: StatsFs & { readonly frsize?: number }, use: (sizeBytes: number) => void): void {
    const { bsize, frsize } = found;
    if (frsize !== undefined && frsize > 0) return use(frsize);
    if (bsize <= PAGE_SIZE_BYTES || process.platform !== 'linux') return use(bsize);
    if (this.#fragmentSizeBytes !== null) return use(this.#fragmentSizeBytes);
    execFile('stat', ['-f', '-c', '%S', this.root], { timeout: COMMAND_MS_MAX }, (error, output) => {
      const sizeBytes = error === null ? Number(output) : 0;
      this.#fragmentSizeBytes = sizeBytes > 0 ? sizeBytes : bsize;
      use(this.#fragmentSizeBytes);
    });
  }
}
