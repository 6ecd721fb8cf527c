/** A short run of `npm run fuzz`, and a check that it finds planted bugs. */
import { spawnSync } from 'node:child_process';
import { activeVectorSet } from '../oracle/vectors';
import { valueSizeBytes } from './checker';
import { loadCorpus } from './corpus';
import { injectedFaults } from './injected-faults';
import { allKinds, type FuzzOptions, runFuzz } from './run';
import { checkedFrames } from './verdicts';

const corpus = loadCorpus(activeVectorSet());
const checked = checkedFrames(activeVectorSet());
const options: FuzzOptions = {
  checked,
  seed: 1,
  first: 0,
  count: 10_000,
  kinds: allKinds,
  problemsMax: 3,
};

test('mutated frames, records, streams and batches are read or refused', () => {
  const report = runFuzz(corpus, options);
  expect(report.problems).toEqual([]);
  expect(report.checked).toBe(checked.length);
  expect(checked.length).toBeGreaterThan(500);
  for (const kind of allKinds) {
    const { cases, refused } = report.kinds[kind]!;
    // Mutations that are always refused reach little code, and those that never are change little.
    expect(refused).toBeGreaterThan(0.05 * cases);
    expect(refused).toBeLessThan(0.99 * cases);
  }
});

test('equal seeds make equal cases', () => {
  const run = (seed: number) => {
    const seen: string[] = [];
    const inject = (read: (typeof corpus.request)[number]['read']) => (bytes: Buffer, chance: number) => {
      seen.push(`${chance} ${bytes.toString('hex')}`);
      return read(bytes, chance);
    };
    runFuzz(corpus, { ...options, seed, first: 5, count: 30, inject });
    return new Set(seen);
  };
  expect(run(7)).toEqual(run(7));
  expect(run(7)).not.toEqual(run(8));
});

test.each([
  ['throws', /threw RangeError/],
  ['allocates', /allocated \d{7} bytes/],
  ['dawdles', /took \d+\.\d ms/],
  ['accepts', /Apache refuses it/],
  ['refuses', /Apache takes it|is refused as it is/],
  ['forgets', /does not come back: Error: another value/],
] as const)('a planted fault is found: %s', (fault, message) => {
  const { problems } = runFuzz(corpus, {
    ...options,
    kinds: ['request'],
    problemsMax: 1,
    inject: injectedFaults[fault],
  });
  expect(problems).toHaveLength(1);
  expect(problems[0]!.problem).toMatch(message);
});

test('a planted fault is found: hangs', () => {
  const run = spawnSync(
    process.execPath,
    [
      'tests/support/run.cjs',
      'tests/fuzz/fuzz.ts',
      '--count',
      '20000',
      '--plant',
      'hangs',
      '--hang-ms',
      '500',
    ],
    { encoding: 'utf8', timeout: 60_000 },
  );
  expect(run.stderr).toBe('');
  expect(run.stdout).toMatch(/^case -?\d+ of seed 1 hangs\n$/);
  expect(run.status).toBe(1);
});

test('valueSizeBytes estimates the memory of nested values', () => {
  expect(valueSizeBytes(null)).toBe(0);
  expect(valueSizeBytes([1, 'ab', null])).toBe(24 + 3 * 8 + 8 + 28);
  expect(valueSizeBytes({ a: 1n, b: Buffer.alloc(1000) })).toBe(24 + 2 * 8 + 24 + 100);
});
