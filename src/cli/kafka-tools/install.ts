/** `pyralog tools install DIR`: links with the names of Kafka's tools, so that scripts find them. */
import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { ownProgram } from './program';

/** The one line that the installer writes on Windows. */
const WRAPPER = /^@(?:"[^"\n]*" )+[\w-]+ %\*\r\n$/;

/** A file that the installer did not create is in the way. */
export class OccupiedError extends Error {
  override readonly name = 'OccupiedError';
  readonly code = 'OCCUPIED';
}

/**
 * Creates the links in `directory`, each with and without `.sh`; on Windows, wrapper scripts instead.
 *
 * @returns The names.
 * @throws OccupiedError, system errors
 */
export function installTools(
  directory: string,
  names: readonly string[],
  program = ownProgram(),
  platform: NodeJS.Platform = process.platform,
): readonly string[] {
  mkdirSync(directory, { recursive: true });
  if (platform === 'win32') {
    const files = names.map((name) => `${name}.bat`);
    for (const path of files.map((file) => join(directory, file)))
      if (existsSync(path) && !WRAPPER.test(readFileSync(path, 'utf8')))
        throw new OccupiedError(`${path} exists and is not a wrapper of Pyralog: remove it first`);
    for (const [at, file] of files.entries())
      writeFileSync(
        join(directory, file),
        `@${program.map((word) => `"${word.replaceAll('%', '%%')}"`).join(' ')} ${names[at]} %*\r\n`,
      );
    return files;
  }
  const target = program.at(-1)!;
  // Only its owner may change the mode, and a package manager has already made it executable.
  if ((statSync(target).mode & 0o111) === 0) chmodSync(target, 0o755);
  const links = names.flatMap((name) => (name === 'cub' ? [name] : [name, `${name}.sh`]));
  for (const link of links) {
    const path = join(directory, link);
    const found = lstatSync(path, { throwIfNoEntry: false });
    if (found !== undefined && !(found.isSymbolicLink() && /pyralog/.test(readlinkSync(path))))
      throw new OccupiedError(`${path} exists and is not a link to Pyralog: remove it first`);
    if (found !== undefined) rmSync(path);
    symlinkSync(target, path);
  }
  return links;
}
