import { existsSync, mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { runOk } from '../../compat-tests/process';

/** Installs a version of Node from the package registry, once. Returns the folder with the program. */
export async function installNode(version: string): Promise<string> {
  const folder = resolve('node_modules/.cache/pyralog', `node-${version}`);
  const name = `node-${process.platform === 'win32' ? 'win' : process.platform}-${process.arch}`;
  const bin = join(folder, 'node_modules', name, 'bin');
  if (existsSync(bin)) return bin;
  mkdirSync(folder, { recursive: true });
  const args = ['install', '--prefix', folder, '--no-save', '--no-audit', '--no-fund', `${name}@${version}`];
  await runOk('npm', args, { timeoutMs: 1_200_000 });
  return bin;
}
