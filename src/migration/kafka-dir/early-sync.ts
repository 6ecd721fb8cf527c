/**
 * Syncs large files while they are written. Otherwise the device is idle until a partition is complete, and then the
 * long syncs of several partitions occupy all of libuv's threads and stall the next ones.
 */
import type { Disk, DiskError, DiskFile } from '../../../storage';

const SYNC_SIZE_BYTES = 16 << 20;

/** Runs one sync at a time, for all disks that it wraps. */
export class EarlySync {
  #running: { readonly file: DiskFile; readonly waiting: (() => void)[] } | null = null;
  /** The system reports a failed write only once, so every later sync must repeat it. */
  #error: DiskError | null = null;

  wrap(disk: Disk): Disk {
    const open: Disk['open'] = (path, options, done) =>
      disk.open(path, options, (error, file) => done(error, error === null ? this.#wrapFile(file) : file));
    return Object.assign(Object.create(disk), { open });
  }

  #wrapFile(file: DiskFile): DiskFile {
    let unsyncedSizeBytes = 0;
    return {
      path: file.path,
      read: (position, into, done) => file.read(position, into, done),
      truncate: (sizeBytes, done) => file.truncate(sizeBytes, done),
      size: (done) => file.size(done),
      write: (position, buffers, done) => {
        if (unsyncedSizeBytes >= SYNC_SIZE_BYTES && this.#maybeSync(file)) unsyncedSizeBytes = 0;
        for (const { length } of buffers) unsyncedSizeBytes += length;
        file.write(position, buffers, done);
      },
      sync: (done) => this.#whenIdle(file, () => file.sync((error) => done(error ?? this.#error))),
      close: (done) => this.#whenIdle(file, () => file.close(done)),
    };
  }

  #maybeSync(file: DiskFile): boolean {
    if (this.#running !== null) return false;
    const waiting: (() => void)[] = [];
    this.#running = { file, waiting };
    file.sync((error) => {
      this.#running = null;
      this.#error ??= error;
      for (const run of waiting) run();
    });
    return true;
  }

  #whenIdle(file: DiskFile, run: () => void): void {
    if (this.#running?.file === file) this.#running.waiting.push(run);
    else run();
  }
}
