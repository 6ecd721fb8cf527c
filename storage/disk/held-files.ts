/**
 * Waits for files that another program holds. Windows refuses to rename, remove or open a file while a virus scanner, an
 * indexer or a backup has it open, and so do its folders inside WSL and containers. The retries run on every system.
 */
import { type Disk, DiskError, type Done } from './disk';

export const HELD_MS_MAX = 10_000;
const PAUSE_MS_MIN = 5;
const PAUSE_MS_MAX = 250;

/**
 * Whether a system error may mean that the file is held. EACCES at `open` is the ordinary lack of permission on Unix, and is
 * reported at once.
 */
export function mayBeHeld(code: string | undefined, operation: string): boolean {
  if (code === 'EBUSY' || code === 'EPERM') return operation === 'open' || changesName(operation);
  return code === 'EACCES' && changesName(operation);
}

const changesName = (operation: string): boolean => operation === 'rename' || operation === 'remove';

/** The pause before the next attempt, after pauses of `waitedMs` in total; null at the limit. */
export function heldPauseMs(waitedMs: number): number | null {
  return waitedMs >= HELD_MS_MAX ? null : Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS_MIN, waitedMs));
}

export const HELD_HINT = `another program has held the file for ${HELD_MS_MAX / 1000} s, or permission is missing`;

/** Repeats the operations of `disk` that fail with EBUSY. */
export function retryingHeldFiles(disk: Disk, after: (delayMs: number, run: () => void) => void): Disk {
  function retry<T>(submit: (done: Done<T>) => void, done: Done<T>, waitedMs = 0): void {
    submit((error, value) => {
      if (error?.code !== 'EBUSY') return done(error, value);
      const pauseMs = heldPauseMs(waitedMs);
      if (pauseMs !== null) return after(pauseMs, () => retry(submit, done, waitedMs + pauseMs));
      const detail = error.detail === '' ? HELD_HINT : `${error.detail}: ${HELD_HINT}`;
      done(new DiskError('EBUSY', error.operation, error.path, detail), value);
    });
  }
  const { alignmentBytes, borrowAligned, giveBack, location } = disk;
  return {
    alignmentBytes,
    location,
    get openFilesMax() {
      return disk.openFilesMax;
    },
    ...(borrowAligned &&
      giveBack && { borrowAligned: borrowAligned.bind(disk), giveBack: giveBack.bind(disk) }),
    allocateAligned: (sizeBytes) => disk.allocateAligned(sizeBytes),
    space: (done) => disk.space(done),
    list: (path, done) => disk.list(path, done),
    makeDirectory: (path, done) => disk.makeDirectory(path, done),
    syncDirectory: (path, done) => disk.syncDirectory(path, done),
    open: (path, options, done) => retry((ended) => disk.open(path, options, ended), done),
    rename: (from, to, done) => retry((ended) => disk.rename(from, to, ended), done),
    remove: (path, done) => retry((ended) => disk.remove(path, ended), done),
  };
}
