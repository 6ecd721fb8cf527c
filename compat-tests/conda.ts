import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { runOk } from './process';
import { cacheFolder } from './suite';

/** Installs the packages from conda-forge unless they are cached, and resolves with the path of one of their programs. */
export async function condaProgram(name: string, packages: readonly string[]): Promise<string> {
  const prefix = join(cacheFolder('conda'), packages.join('_').replaceAll('=', '-'));
  const program = join(prefix, 'bin', name);
  if (!existsSync(program))
    await runOk('micromamba', ['create', '-y', '-q', '-p', prefix, '-c', 'conda-forge', ...packages], {
      timeoutMs: 900_000,
    });
  return program;
}
