/**
 * `npm run oracle -- [JEST ARGUMENT...]`: generates Kafka's test vectors, then runs the test files that
 * compare Pyralog with the complete set. With UPDATE=1 it first rewrites the committed samples.
 */
import { readFileSync } from 'node:fs';
import { buildArgv, runCLI } from 'jest';
import { listFiles } from '../tidy/source';
import { ensureVectors } from './generate';
import { writeSamples } from './samples';

function filesWithOracleTests(): string[] {
  return listFiles(['tests'], ['.test.ts']).filter((path) =>
    /\b(?:describeOracle|testOracle|activeVectorSet)\(/.test(readFileSync(path, 'utf8')),
  );
}

async function main(): Promise<void> {
  const options = await buildArgv(process.argv.slice(2));
  ensureVectors();
  if (process.env.UPDATE === '1') writeSamples();
  process.env.ORACLE_RUN = '1';
  // As testMatch, so that a path among the arguments narrows the list instead of adding to it.
  const testMatch = filesWithOracleTests().map((path) => `<rootDir>/${path}`);
  const { results } = await runCLI({ ...options, testMatch }, [process.cwd()]);
  // A file that fails to load, as it does when a vector file is missing, reports no failed test.
  const failed = results.numFailedTests + results.numRuntimeErrorTestSuites;
  console.log(
    `oracle: ${results.numPassedTests} passed, ${failed} failed, ${results.numPendingTests} skipped`,
  );
  process.exitCode = results.success && results.numPassedTests > 0 ? 0 : 1;
}

main().catch((error: unknown) => {
  console.error(`oracle: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
});
