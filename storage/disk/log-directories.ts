/**
 * Creates and removes the directories of logs. A replica that moves away and back has the same directory again, so a
 * removal must never overtake the creation that follows it.
 */
import type { Disk, Done } from './disk';

export class LogDirectories {
  readonly #disk: Disk;
  readonly #hasLog: (path: string) => boolean;
  /** For each directory, the number of pending deletions in it. */
  readonly #holds = new Map<string, number>();
  /** The directories that are being removed, and the creations that wait for that. */
  readonly #removing = new Map<string, (() => void)[]>();

  constructor(disk: Disk, hasLog: (path: string) => boolean) {
    this.#disk = disk;
    this.#hasLog = hasLog;
  }

  create(path: string, done: Done): void {
    const waiting = this.#removing.get(path);
    if (waiting === undefined) this.#disk.makeDirectory(path, done);
    else waiting.push(() => this.create(path, done));
  }

  isUsed(path: string): boolean {
    return this.#holds.has(path) || this.#hasLog(path);
  }

  /** Keeps the directory until `release`, even if its log is deleted. */
  hold(path: string): void {
    this.#holds.set(path, (this.#holds.get(path) ?? 0) + 1);
  }

  release(path: string, done: () => void): void {
    const count = this.#holds.get(path)! - 1;
    if (count === 0) this.#holds.delete(path);
    else this.#holds.set(path, count);
    this.removeIfUnused(path, done);
  }

  /** A directory that is not empty stays, and the next start tries again. */
  removeIfUnused(path: string, done: () => void): void {
    if (this.isUsed(path) || this.#removing.has(path)) return done();
    const waiting: (() => void)[] = [];
    this.#removing.set(path, waiting);
    this.#disk.remove(path, () => {
      this.#removing.delete(path);
      for (const create of waiting) create();
      done();
    });
  }
}
