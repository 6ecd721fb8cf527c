/** Disk space of the package as npm would publish it, installed into an empty folder. */
import { mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runOk } from '../../compat-tests/process';
import { folder } from './brokers';
import type { Figures } from './turns';

export async function installedSize(): Promise<Figures> {
  const location = join(folder, 'install');
  mkdirSync(location);
  const packed = await runOk('npm', ['pack', '--json', '--ignore-scripts', '--pack-destination', location]);
  const [{ filename }] = JSON.parse(packed) as [{ filename: string }];
  writeFileSync(join(location, 'package.json'), '{ "name": "empty", "private": true }');
  const quiet = ['--omit=dev', '--no-audit', '--no-fund', '--prefer-offline'];
  await runOk('npm', ['install', ...quiet, join(location, filename)], { cwd: location, timeoutMs: 300_000 });
  return {
    installed_mb: sizeOf(join(location, 'node_modules')) / 1e6,
    own_mb: sizeOf(join(location, 'node_modules', 'pyralog')) / 1e6,
  };
}

function sizeOf(path: string): number {
  let sizeBytes = 0;
  for (const entry of readdirSync(path, { withFileTypes: true, recursive: true })) {
    if (entry.isFile()) sizeBytes += statSync(join(entry.parentPath, entry.name)).size;
  }
  return sizeBytes;
}
