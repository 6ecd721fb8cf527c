/**
 * The same properties files to Kafka's own classes and to ours: taken or refused alike, with the same values.
 *
 *     npm run differential -- configs [--seed NUMBER --count NUMBER --sample]
 *
 * Each file has a seed of its own, and the first is 1 unless one is given. `--sample` writes
 * the files that `npm test` checks without Java: the shortest one for each verdict.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Checker, startChecker } from './checker';
import { type Allowance, type CheckResult, differencesOf, parseAllowed } from './compare';
import { generateFile, singleKeys } from './generate';
import { ourResult } from './ours';
import { Sample } from './sample';

const COUNT = 3_000;
/** Files that are on their way to the judge at a time. */
const AT_ONCE = 100;
/** Further differences are counted, but not printed. */
const SHOWN_MAX = 30;
const HERE = 'tests/differential/configs';

export async function compareConfigs(args: readonly string[]): Promise<number> {
  const after = (name: string): number | null => {
    const at = args.indexOf(name);
    return at < 0 ? null : Number(args[at + 1]);
  };
  const first = after('--seed') ?? 1;
  const count = after('--count') ?? COUNT;
  const allowed = parseAllowed(readFileSync(join(process.cwd(), HERE, 'allowed.txt'), 'utf8'));
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-configs-'));
  const check = await startChecker(folder);
  try {
    const comparison = new Comparison(check, allowed);
    for (let seed = first; seed < first + count; seed += AT_ONCE) {
      await comparison.compare(seed, Math.min(AT_ONCE, first + count - seed));
    }
    if (args.includes('--sample')) {
      writeFileSync(
        join(process.cwd(), 'tests/src/config/testdata/judged-by-kafka.jsonl'),
        comparison.sample.text,
      );
    }
    return comparison.finish(first, count >= COUNT);
  } finally {
    check.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

class Comparison {
  readonly sample: Sample;
  readonly #check: Checker;
  readonly #allowed: readonly Allowance[];
  readonly #needed = new Set<Allowance>();
  readonly #keys: ReturnType<typeof singleKeys>;
  #taken = 0;
  #compared = 0;
  #different = 0;

  constructor(check: Checker, allowed: readonly Allowance[]) {
    this.#check = check;
    this.#allowed = allowed;
    this.#keys = singleKeys((name) => name in check.defaults);
    this.sample = new Sample(check.defaults);
  }

  async compare(first: number, count: number): Promise<void> {
    const files = Array.from({ length: count }, (_, at) =>
      Buffer.from(generateFile(first + at, this.#keys), 'latin1'),
    );
    const results = await Promise.all(files.map((file) => this.#check.check(file)));
    for (const [at, file] of files.entries()) this.#compareOne(first + at, file, results[at]!);
  }

  #compareOne(seed: number, file: Buffer, theirs: CheckResult): void {
    const ours = ourResult(file);
    this.#compared++;
    if (theirs.values !== undefined && ours.values !== undefined) this.#taken++;
    const differences = differencesOf(theirs, ours, this.#check.defaults);
    this.sample.add(file, theirs, differences);
    const left = differences.filter((difference) => {
      const allowance = this.#allowed.find(({ pattern }) => pattern.test(difference));
      if (allowance !== undefined) this.#needed.add(allowance);
      return allowance === undefined;
    });
    if (left.length === 0) return;
    this.#different++;
    if (this.#different <= SHOWN_MAX) console.log(`seed ${seed}\n  ${left.join('\n  ')}`);
  }

  /** Returns the exit code. In a long run every intended difference must have shown. */
  finish(first: number, isLong: boolean): number {
    const unneeded = this.#allowed.filter(
      (allowance) => isLong && !allowance.isSometimes && !this.#needed.has(allowance),
    );
    for (const { text } of unneeded) console.log(`allowed.txt: nothing needs ${text}`);
    const failed = this.#different + unneeded.length;
    console.log(`files from seed ${first} on; ${this.#taken} are taken by both`);
    console.log(`configs: ${this.#compared - this.#different} passed, ${failed} failed`);
    return failed === 0 ? 0 : 1;
  }
}
