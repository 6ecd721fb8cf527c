/** The Java kit as a user gets it: built, and unpacked from its zip file. */
import { join, resolve } from 'node:path';
import { archiveName } from '../../src/testkits/java/build';
import { version } from '../../src/version';
import { runOk } from '../process';

/** Returns the Maven repository in `folder`. `--no-build` takes the zip file that dist/testkits already has. */
export async function unpackKit(folder: string): Promise<string> {
  if (!process.argv.includes('--no-build'))
    await runOk('npm', ['run', '--silent', 'testkits', '--', 'java'], { timeoutMs: 600_000 });
  const archive = resolve('dist/testkits', archiveName(version));
  await runOk('jar', ['--extract', '--file', archive], { cwd: folder });
  return join(folder, 'pyralog-maven');
}
