/** Access to the complete set of Kafka's test vectors, which `npm run oracle` generates (see README.md). */
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

/** `sample` is the committed subset; `oracle` is the complete set. */
export type VectorSet = 'sample' | 'oracle';

// Relative to the root of the checkout, where every test program starts: some run as one bundled file.
export const ORACLE_FOLDER = resolve('node_modules/.cache/pyralog/oracle');

/** Throws if the file is missing: a comparison must never pass for lack of data. */
export function readOracle(file: string): string {
  const path = join(ORACLE_FOLDER, file);
  if (!existsSync(path))
    throw new Error(`${path} is missing. Delete ${ORACLE_FOLDER} if it exists, then run \`npm run oracle\`.`);
  return readFileSync(path, 'utf8');
}

/** Set by run.ts. The presence of the cache decides nothing, so `npm test` is the same with and without it. */
const isOracleRun = (): boolean => process.env.ORACLE_RUN === '1';

/** For test files that run on the sample in `npm test` and on the complete set in `npm run oracle`. */
export const activeVectorSet = (): VectorSet => (isOracleRun() ? 'oracle' : 'sample');

/** A `describe` block that exists only in `npm run oracle`. */
export function describeOracle(name: string, body: () => void): void {
  if (isOracleRun()) describe(name, body);
}

/** A test that exists only in `npm run oracle`. */
export function testOracle(name: string, body: () => void): void {
  if (isOracleRun()) test(name, body);
}
