/**
 * A folder with the package installed in `node_modules/pyralog`, built by docker/build.mjs. It
 * lies inside the project, where the dependencies are found, and outside node_modules, which jest ignores.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const root = join(__dirname, '../..');

export interface PackageFolder {
  /** Programs in this folder can import `pyralog`. */
  readonly path: string;
  /** The command line of `pyralog`, without its own arguments. */
  readonly program: readonly string[];
  write(name: string, text: string): string;
  remove(): void;
}

export function makePackageFolder(options: { readonly types: boolean }): PackageFolder {
  mkdirSync(join(root, 'dist'), { recursive: true });
  const path = mkdtempSync(join(root, 'dist/test-package-'));
  const installed = join(path, 'node_modules/pyralog');
  const dist = join(installed, 'dist');
  mkdirSync(dist, { recursive: true });
  const steps = options.types ? ['code', 'types'] : ['code'];
  execFileSync(process.execPath, [join(root, 'docker/build.mjs'), ...steps, '--outdir', dist]);
  cpSync(join(root, 'package.json'), join(installed, 'package.json'));
  return {
    path,
    program: [process.execPath, join(dist, 'pyralog.js')],
    write(name, text) {
      const file = join(path, name);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, text);
      return file;
    },
    remove: () => rmSync(path, { recursive: true, force: true }),
  };
}

/** Runs a program in `folder`; throws with its output when it exits with an error. */
export function runIn(folder: PackageFolder, command: string, ...words: readonly string[]): string {
  try {
    return execFileSync(command, words, {
      cwd: folder.path,
      encoding: 'utf8',
      stdio: 'pipe',
      timeout: 60_000,
    });
  } catch (error) {
    const { stdout, stderr } = error as { readonly stdout: string; readonly stderr: string };
    throw new Error(`${command} ${words.join(' ')}\n${stdout}\n${stderr}`);
  }
}
