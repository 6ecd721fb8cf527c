/** The program that this process runs, to start it again or to link to it. */
import { realpathSync } from 'node:fs';

/** Node with the script, or the one executable that holds both. */
export function ownProgram(): readonly string[] {
  const [, script] = process.argv;
  const node = realpathSync(process.execPath);
  const file = script === undefined ? node : realpathOf(script);
  return file === null || file === node ? [node] : [node, file];
}

/** null: it is no file. */
function realpathOf(path: string): string | null {
  try {
    return realpathSync(path);
  } catch {
    return null;
  }
}
