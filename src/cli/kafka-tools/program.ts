/** Locates the running program, to spawn it again or link to it. */
import { realpathSync } from 'node:fs';

/** Node and the script, or the single executable that contains both. */
export function ownProgram(): readonly string[] {
  const [, script] = process.argv;
  const node = realpathSync(process.execPath);
  const file = script === undefined ? node : realpathOf(script);
  return file === null || file === node ? [node] : [node, file];
}

/** null: the path is not a file. */
function realpathOf(path: string): string | null {
  try {
    return realpathSync(path);
  } catch {
    return null;
  }
}
