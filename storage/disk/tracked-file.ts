import type { DiskFile, Done } from './disk';

/** A file that knows whether it has buffered writes that no sync covers. */
export class TrackedFile implements DiskFile {
  unsyncedSizeBytes = 0;
  readonly path: string;
  readonly read: DiskFile['read'];
  readonly #file: DiskFile;

  constructor(file: DiskFile) {
    this.path = file.path;
    this.read = file.read.bind(file);
    this.#file = file;
  }

  write(position: number, buffers: readonly Uint8Array[], done: Done): void {
    this.#file.write(position, buffers, (error) => {
      for (const { length } of buffers) this.unsyncedSizeBytes += length;
      done(error);
    });
  }

  sync(done: Done): void {
    this.unsyncedSizeBytes = 0;
    this.#file.sync(done);
  }

  truncate(sizeBytes: number, done: Done): void {
    this.#file.truncate(sizeBytes, done);
  }

  size(done: Done<number>): void {
    this.#file.size(done);
  }

  close(done: Done): void {
    this.#file.close(done);
  }
}
