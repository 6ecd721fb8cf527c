/** `npm run fuzz -- unauthenticated --frames 1000000 --seed 7 [--oracle]`; exits with 1 when something is wrong. See unauthenticated.ts. */
import { vectorSetOf } from '../oracle/generate';
import { readOptions } from '../support/options';
import { runUnauthenticated, UNAUTHENTICATED_SIZE_BYTES_MAX } from './unauthenticated';

const options = readOptions({ frames: 'number', seed: 'number', oracle: 'flag' });

async function main(): Promise<void> {
  const set = vectorSetOf(options);
  const startedMs = performance.now();
  const report = await runUnauthenticated(options.seed ?? 1, options.frames ?? 1_000_000, set);
  const seconds = Math.round((performance.now() - startedMs) / 1000);
  console.log(JSON.stringify({ ...report, seconds }));
  if (report.problems.length > 0 || report.sizeBytesPerConnectionMax > UNAUTHENTICATED_SIZE_BYTES_MAX)
    process.exitCode = 1;
}

void main();
