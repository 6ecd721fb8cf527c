/**
 * Folders from which the package can be imported. It is copied from dist/ once per jest run, inside the
 * project, where its dependencies are found.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { builtFiles } from './fresh-build.cjs';

const root = join(__dirname, '../..');

export interface PackageFolder {
  /** Programs in this folder can import `pyralog`. */
  readonly path: string;
  /** The command line of `pyralog`, without its own arguments. */
  readonly program: readonly string[];
  write(name: string, text: string): string;
  remove(): void;
}

function runFolder(): string {
  const folder = process.env.PYRALOG_TEST_RUN;
  if (folder === undefined) throw new Error('tests/support/jest/global-setup.cjs has not run');
  return folder;
}

/** Creates `target` unless it exists. The rename is atomic, so no worker sees another's unfinished build. */
function buildOnce(target: string, build: (staging: string) => string): void {
  if (existsSync(target)) return;
  const built = build(mkdtempSync(join(runFolder(), 'build-')));
  mkdirSync(dirname(target), { recursive: true });
  try {
    renameSync(built, target);
  } catch (error) {
    if (!existsSync(target)) throw error;
  }
}

function runBuild(outdir: string, ...steps: readonly string[]): void {
  execFileSync(process.execPath, [join(root, 'docker/build/build.mjs'), ...steps, '--outdir', outdir]);
}

export function makePackageFolder(options: { readonly types: boolean }): PackageFolder {
  const installed = join(runFolder(), 'node_modules/pyralog');
  const dist = join(installed, 'dist');
  buildOnce(installed, (staging) => {
    for (const file of ['package.json', ...builtFiles(root)]) cpSync(join(root, file), join(staging, file));
    return staging;
  });
  if (options.types) {
    buildOnce(join(dist, 'types'), (staging) => {
      runBuild(staging, 'types');
      return join(staging, 'types');
    });
  }
  const path = mkdtempSync(join(runFolder(), 'user-'));
  // Without a manifest of its own the folder belongs to the project, and `pyralog` resolves to the project's dist/.
  writeFileSync(join(path, 'package.json'), '{ "private": true }\n');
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
export function runIn(folder: PackageFolder, command: string, ...args: readonly string[]): string {
  try {
    return execFileSync(command, args, {
      cwd: folder.path,
      encoding: 'utf8',
      stdio: 'pipe',
      timeout: 110_000,
    });
  } catch (error) {
    const { stdout, stderr } = error as { readonly stdout: string; readonly stderr: string };
    throw new Error(`${command} ${args.join(' ')}\n${stdout}\n${stderr}`);
  }
}
