/** Jest's own features work with this project's transform and runtime. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const SUBJECT = 'raft/quorum.ts';
const TEST = join('tests', 'raft', 'quorum.test.ts');

const runJest = (...args: readonly string[]): string =>
  execFileSync(process.execPath, ['node_modules/jest/bin/jest.js', ...args], {
    encoding: 'utf8',
    stdio: 'pipe',
  });

test('coverage is measured after a run without it', () => {
  const cache = mkdtempSync(join(tmpdir(), 'pyralog-'));
  try {
    const args = ['--runTestsByPath', TEST, `--cacheDirectory=${cache}`];
    runJest(...args);
    expect(runJest(...args, '--coverage', '--coverageReporters=text')).toMatch(/quorum\.ts +\| +[1-9]/);
  } finally {
    rmSync(cache, { recursive: true });
  }
});

test('jest knows the source files, so that watch mode finds the tests of a change', () => {
  expect(runJest('--listTests', '--findRelatedTests', SUBJECT)).toContain(TEST);
});
