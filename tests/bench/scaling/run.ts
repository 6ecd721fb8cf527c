/**
 * Checks that no request costs the broker more than its size explains, and that its memory limits hold.
 *
 * 1. Growth: every array of every request with N and 10 N elements (existing, unknown and repeated names), without
 *    and with an authorizer that denies every tenth name. Each line has the broker's CPU time and allocation for both
 *    sizes, and the first error of the larger response. `--size` is N, at most 1000.
 * 2. Amplification: small requests that ask for much, against a heap of 256 MiB.
 * 3. Tables: each is filled to its limit, which is compared with the live heap.
 *
 * `--only` takes parts (`growth`, `amplification`, `tables`), API names, or both.
 * Exits with 1 after clearly superlinear growth, an
 * API without a case, an exit of the broker, or a limit that does not hold.
 */
import { apis } from '../../../protocol';
import { readOptions } from '../../support/options';
import { measureAmplification } from './amplification';
import { measureGrowth } from './growth';
import { measureTables } from './tables';

const PARTS = ['growth', 'amplification', 'tables'];

async function main(): Promise<void> {
  const values = readOptions({ only: 'text', size: 'number' });
  const selected = values.only?.split(',') ?? PARTS;
  const unknown = selected.find((word) => !PARTS.includes(word) && !apis.some(({ name }) => name === word));
  if (unknown !== undefined)
    throw new Error(`--only: ${unknown} is neither an API nor one of ${PARTS.join(', ')}`);
  const size = values.size ?? 1_000;
  if (size < 1 || size > 1_000) throw new Error('--size must be between 1 and 1000');
  const parts = selected.filter((word) => PARTS.includes(word));
  const runs = (part: string): boolean => parts.length === 0 || parts.includes(part);
  const isSelected = (api: string): boolean => parts.length === selected.length || selected.includes(api);
  const failures = [
    ...(await measureGrowth(size, (api) => runs('growth') && isSelected(api))),
    ...(runs('amplification') ? await measureAmplification(isSelected) : []),
    ...(runs('tables') ? await measureTables(isSelected) : []),
  ];
  console.log(`\n${failures.length} failures${failures.map((line) => `\n${line}`).join('')}`);
  // Exit explicitly, so that a connection or timeout left by a failed case cannot keep the run alive.
  process.exit(failures.length === 0 ? 0 : 1);
}

main().catch((error: unknown) => {
  console.error(error);
  // An aborted case may have left connections open, which would keep the process alive.
  process.exit(1);
});
