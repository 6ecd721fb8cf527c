import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { runOk } from '../../compat-tests/process';

/** Release 0.1.0. */
export const LAST_RELEASE = '69c7f60';

/** Builds a commit of this repository with the packages that are installed now. Returns the path of its program. */
export async function buildOf(commit: string): Promise<string> {
  const folder = resolve('dist/builds', commit);
  const archive = join(folder, 'source.tar');
  mkdirSync(folder, { recursive: true });
  await runOk('git', [
    'archive',
    '--output',
    archive,
    commit,
    'package.json',
    'tsconfig.json',
    'src',
    'protocol',
    'storage',
    'raft',
    'docker',
  ]);
  await runOk('tar', ['-xf', archive, '-C', folder]);
  await runOk('npm', ['run', '--silent', '--prefix', folder, 'build:code'], { timeoutMs: 300_000 });
  return join(folder, 'dist/pyralog.js');
}
