/** `npm run fuzz -- unauthenticated --frames 1000000 --seed 7 [--oracle]`; exits with 1 when something is wrong. See unauthenticated.ts. */
import { vectorSetOf } from '../oracle/generate';
import { runUnauthenticated, UNAUTHENTICATED_SIZE_BYTES_MAX } from './unauthenticated';

const after = (flag: string, otherwise: number): number => {
  const at = process.argv.indexOf(flag);
  return at < 0 ? otherwise : Number(process.argv[at + 1]);
};

async function main(): Promise<void> {
  const set = vectorSetOf(process.argv);
  const startedMs = performance.now();
  const report = await runUnauthenticated(after('--seed', 1), after('--frames', 1_000_000), set);
  const seconds = Math.round((performance.now() - startedMs) / 1000);
  console.log(JSON.stringify({ ...report, seconds }));
  if (report.problems.length > 0 || report.sizeBytesPerConnectionMax > UNAUTHENTICATED_SIZE_BYTES_MAX)
    process.exitCode = 1;
}

void main();
