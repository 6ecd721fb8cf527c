/** The file operations of `node:fs/promises`, but they wait for a file that a virus scanner holds, as a `Disk` does. */
import fs from 'node:fs/promises';
import { HELD_HINT, heldPauseMs, mayBeHeld } from '../../../storage';

/** Repeats `attempt` while its file may be held, for a bounded time. */
export async function whenReleased<T>(
  operation: 'open' | 'rename' | 'remove',
  attempt: () => T | Promise<T>,
): Promise<T> {
  for (let waitedMs = 0; ;) {
    try {
      return await attempt();
    } catch (error) {
      if (!mayBeHeld((error as NodeJS.ErrnoException).code, operation)) throw error;
      const pauseMs = heldPauseMs(waitedMs);
      if (pauseMs === null) {
        (error as Error).message += ` (${HELD_HINT})`;
        throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
      waitedMs += pauseMs;
    }
  }
}

export const open: typeof fs.open = (...args) => whenReleased('open', () => fs.open(...args));
export const copyFile: typeof fs.copyFile = (...args) => whenReleased('open', () => fs.copyFile(...args));
export const writeFile: typeof fs.writeFile = (...args) => whenReleased('open', () => fs.writeFile(...args));
export const rename: typeof fs.rename = (...args) => whenReleased('rename', () => fs.rename(...args));
export const rm: typeof fs.rm = (...args) => whenReleased('remove', () => fs.rm(...args));
