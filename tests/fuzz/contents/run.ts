/**
 * Fuzzes the parsers of what is inside requests, such as tokens and SASL messages; targets.ts lists them.
 * Each runs in a process of its own with a heap of 256 MB. A run fails if a parser throws anything but its declared
 * rejection, takes too long for one input or ends the process, or if too few inputs get past its first check.
 * `--count` is the number of inputs for each parser, and `--first` the index of the first one.
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readOptions } from '../../support/options';
import { type Job, runJob } from './child';
import { TARGETS } from './targets';

const HEAP_MB = 256;
/** Wall time without progress. It only ends an endless loop; slow inputs are found by their CPU time. */
const HANG_MS = 120_000;

/** -1: no input is running. */
const progressOf = ({ progressFile }: Job): number => readFileSync(progressFile).readDoubleLE();

/** @returns How the process ended, or null if it succeeded. */
function runChild(job: Job): Promise<string | null> {
  const args = [`--max-old-space-size=${HEAP_MB}`, __filename, '--job', JSON.stringify(job)];
  const child = spawn(process.execPath, args, { stdio: 'inherit' });
  let seen: number | null = null;
  const watchdog = setInterval(() => {
    if (progressOf(job) === seen) child.kill('SIGKILL');
    seen = progressOf(job);
  }, HANG_MS);
  return new Promise((resolve) =>
    child.once('exit', (code, signal) => {
      clearInterval(watchdog);
      resolve(code === 0 ? null : child.killed ? 'no progress' : (signal ?? `exit code ${code}`));
    }),
  );
}

async function fuzz(job: Job): Promise<void> {
  writeFileSync(job.progressFile, Float64Array.of(-1));
  const failure = await runChild(job);
  if (failure === null) return;
  process.exitCode = 1;
  console.error(`FAILED: ${job.name} (${failure})`);
  const index = progressOf(job);
  if (index < 0) return;
  console.error(`npm run fuzz -- contents --only ${job.name} --seed ${job.seed} --first ${index} --count 1`);
  await runChild({ ...job, first: index, isPrinting: true });
}

async function main(): Promise<void> {
  const values = readOptions({ only: 'text', count: 'number', first: 'number', seed: 'number', job: 'text' });
  if (values.job !== undefined) {
    process.setSourceMapsEnabled(true);
    return runJob(JSON.parse(values.job));
  }
  const names = values.only?.split(',') ?? Object.keys(TARGETS);
  const unknown = names.find((name) => !Object.hasOwn(TARGETS, name));
  if (unknown !== undefined) {
    console.error(`Unknown parser "${unknown}". The parsers are: ${Object.keys(TARGETS).join(', ')}.`);
    // A usage error: nothing has been started yet.
    process.exit(2);
  }
  const directory = mkdtempSync(join(tmpdir(), 'pyralog-fuzz-'));
  try {
    for (const name of names) {
      await fuzz({
        name,
        seed: values.seed ?? 1,
        first: values.first ?? 0,
        count: values.count ?? 10_000,
        progressFile: join(directory, name),
        isPrinting: false,
      });
    }
  } finally {
    rmSync(directory, { recursive: true });
  }
}

main().catch((error) => {
  console.error(error);
  // Do not wait for the remaining targets after an error in the fuzzer itself.
  process.exit(1);
});
