/** Kafka's classes as a judge of properties files: one virtual machine that answers line by line. */
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fetchJars, virtualMachine } from '../../../compat-tests/jvm';
import { isInstalled } from '../../../compat-tests/process';
import { NoPeerError } from '../peer';
import type { CheckResult, Values } from './compare';
import { environment } from './faults';

export interface Checker {
  /** Of all keys that Kafka knows. */
  readonly defaults: Values;
  check(file: Buffer): Promise<CheckResult>;
  close(): void;
}

/** `folder` gets a file with the only names that the judge can resolve: it asks no name server. */
export async function startChecker(folder: string): Promise<Checker> {
  for (const program of ['java', 'mvn']) {
    if (!isInstalled(program)) throw new NoPeerError(`${program} is not installed`);
  }
  await fetchJars('java').catch((error: unknown) => {
    throw new NoPeerError(`Maven cannot bring Kafka: ${error instanceof Error ? error.message : error}`);
  });
  const hosts = join(folder, 'hosts');
  writeFileSync(hosts, '127.0.0.1 localhost\n');
  const program = join(process.cwd(), 'tests/differential/configs/Judge.java');
  const options = [`-Djdk.net.hosts.file=${hosts}`, ...virtualMachine('java'), program];
  const env = { ...process.env, ...environment };
  const child = spawn('java', options, { env, stdio: ['pipe', 'pipe', 'ignore'] });
  // It also ends when its input does, should this program be killed.
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const next = async (): Promise<CheckResult> => {
    const { done, value } = await lines.next();
    if (done === true) throw new Error('the judge has ended');
    return JSON.parse(value) as CheckResult;
  };
  const { values: defaults } = await next();
  return {
    defaults: defaults!,
    check: (file) => {
      child.stdin.write(`${file.toString('base64')}\n`);
      return next();
    },
    close: () => void child.stdin.end(),
  };
}
