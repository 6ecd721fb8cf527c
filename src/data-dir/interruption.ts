/** Removes the unfinished files of a command when its process is interrupted, or exits before the command has ended. */
import { rmdirSync, rmSync } from 'node:fs';
import type { DirectoryLock } from '../host/node/directory-lock';

export interface Leftovers {
  /** Removed with their contents, in this order. */
  paths(): readonly string[];
  /** Removed after its lock, if it is empty then. */
  readonly directory: string | null;
}

const EXIT_CODES: Readonly<Record<string, number>> = { SIGINT: 130, SIGTERM: 143 };
/** Writes that were already submitted may create files during the removal. */
const REMOVAL_ATTEMPTS = 3;

function remove(lock: DirectoryLock, { directory, paths }: Leftovers): void {
  for (let attempt = 0; attempt < REMOVAL_ATTEMPTS; attempt++) {
    ignoringErrors(() => {
      for (const path of paths()) rmSync(path, { recursive: true, force: true });
    });
  }
  lock.release();
  if (directory !== null) ignoringErrors(() => rmdirSync(directory));
}

function ignoringErrors(run: () => void): void {
  try {
    run();
  } catch {
    // The next run of the command replaces whatever is left.
  }
}

function onSignal(signal: NodeJS.Signals): void {
  // The last listener decides whether the process exits. It may be one of the surrounding program.
  if (process.listenerCount(signal) > 0) return;
  // The parent must see that the signal ended the process. Only the first process of a container ignores it.
  process.once('exit', () => process.kill(process.pid, signal));
  // Exiting runs the listeners that remove unfinished files, which the signal alone would skip.
  process.exit(EXIT_CODES[signal]);
}

/** A command may lock the directories of any number of nodes. A limit of 0 is none. */
function allowListeners(count: number): void {
  if (process.getMaxListeners() > 0) process.setMaxListeners(process.getMaxListeners() + count);
}

/** Returns a lock to use in place of `lock`. Until it is released, an interruption removes the leftovers. */
export function removingIfInterrupted(lock: DirectoryLock, leftovers: Leftovers): DirectoryLock {
  const onExit = (): void => remove(lock, leftovers);
  allowListeners(1);
  process.on('exit', onExit).prependOnceListener('SIGINT', onSignal).prependOnceListener('SIGTERM', onSignal);
  return {
    release() {
      process.off('exit', onExit).off('SIGINT', onSignal).off('SIGTERM', onSignal);
      allowListeners(-1);
      lock.release();
    },
  };
}
