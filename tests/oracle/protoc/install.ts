import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { runOk } from '../../../compat-tests/process';
import { cacheFolder } from '../../../compat-tests/suite';

/** The release that has `protoc` 35.1. */
const VERSION = '7.35.1';

/** Installs `protoc` from conda-forge, once, and returns its path. */
export async function installProtoc(): Promise<string> {
  const prefix = join(cacheFolder('protoc'), VERSION);
  const program = join(prefix, 'bin', 'protoc');
  if (!existsSync(program)) {
    const args = ['create', '-y', '-p', prefix, '-c', 'conda-forge', `libprotobuf=${VERSION}`];
    await runOk('micromamba', args, { timeoutMs: 600_000 });
  }
  return program;
}
