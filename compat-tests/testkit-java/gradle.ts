import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { runOk } from '../process';
import { cacheFolder } from '../suite';

const PACKAGE = 'gradle=9.3';

/** Installs Gradle unless it is cached. It runs on the machine's JDK, so conda's is left out. */
export async function gradleProgram(): Promise<string> {
  const prefix = join(cacheFolder('testkit-java'), PACKAGE.replace('=', '-'));
  const program = join(prefix, 'bin', 'gradle');
  if (!existsSync(program)) {
    const args = ['create', '-y', '-q', '-p', prefix, '-c', 'conda-forge', '--no-deps', PACKAGE];
    await runOk('micromamba', args, { timeoutMs: 600_000 });
  }
  return program;
}

/** With these, a build leaves no process behind, and nothing in the user's home. */
export const gradleOptions = (): readonly string[] => [
  '--no-daemon',
  '--gradle-user-home',
  join(cacheFolder('testkit-java'), 'gradle-home'),
];
