/** The Java programs start dozens of times, so they are compiled once instead of being run from their source. */
import { delimiter, join } from 'node:path';
import { fetchJars, jarFolder, virtualMachine } from '../../../compat-tests/jvm';
import { runOk } from '../../../compat-tests/process';
import { sourceFolder } from '../../../compat-tests/suite';

const PROGRAMS = ['PaymentTotals', 'ReadCommitted', 'Rivals'] as const;

export async function compileInto(folder: string): Promise<void> {
  await fetchJars('java');
  const sources = PROGRAMS.map((name) => join(sourceFolder('java'), `${name}.java`));
  await runOk('javac', [
    '-J-XX:TieredStopAtLevel=1',
    '-cp',
    join(jarFolder('java'), '*'),
    '-d',
    folder,
    ...sources,
  ]);
}

/** The arguments of `java`, up to the main class. */
export function compiled(folder: string, name: (typeof PROGRAMS)[number]): string[] {
  const flags = [...virtualMachine('java')];
  flags[flags.indexOf('-cp') + 1] += `${delimiter}${folder}`;
  // A killed JVM leaves its copy of RocksDB's library in the temporary directory.
  return [`-Djava.io.tmpdir=${folder}`, ...flags, name];
}
