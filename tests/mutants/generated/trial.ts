/** Decides whether the tests kill a mutant. */
import { type JestProcess, TIMED_OUT } from './jest-process';
import type { TestCoverage } from './worker';

export interface FileCoverage {
  readonly file: string;
  readonly setup: TestCoverage;
  readonly tests: readonly TestCoverage[];
}

interface Selection {
  readonly file: string;
  readonly tests: readonly number[];
  readonly durationMs: number;
}

/** A survivor in code that every test reaches would otherwise run the whole suite. */
const FILES_MAX = 25;

const timeoutFor = (durationMs: number): number => 10_000 + 3 * durationMs;

function select({ file, setup, tests }: FileCoverage, positions: readonly number[]): Selection {
  const durationMs = positions.reduce((sum, at) => sum + tests[at]!.durationMs, setup.durationMs);
  return { file, tests: positions, durationMs };
}

/**
 * A failure counts only if the same tests then pass without the mutant, and fail in the same way with it once more.
 * The second time limit follows the run without the mutant, so a busy machine kills nothing.
 */
async function confirmedFailure(
  jest: Pick<JestProcess, 'run'>,
  mutantId: string,
  { durationMs, file, tests: selected }: Selection,
): Promise<{ failure: string | null; isConclusive: boolean }> {
  const first = await jest.run({ file, tests: selected, mutantId }, timeoutFor(durationMs));
  if (first.failure === null) return { failure: null, isConclusive: true };
  const tests = selected.filter((at) => at <= (first.failedAt ?? at));
  const startedMs = performance.now();
  const control = await jest.run({ file, tests, mutantId: null }, 3 * timeoutFor(durationMs));
  if (control.failure !== null) return { failure: null, isConclusive: false };
  const { failure } = await jest.run({ file, tests, mutantId }, timeoutFor(performance.now() - startedMs));
  const isRepeated = failure === first.failure || (first.failure === TIMED_OUT && failure !== null);
  return { failure: isRepeated ? failure : null, isConclusive: isRepeated || failure === null };
}

/** Runs only tests in which the mutant makes a difference, cheapest file first. Returns what failed, or null. */
export async function findKiller(
  jest: Pick<JestProcess, 'run'>,
  mutantId: string,
  coverage: readonly FileCoverage[],
): Promise<string | null> {
  const candidates = coverage.flatMap((file) => {
    const all = [...file.tests.keys()];
    const some = file.setup.triggered.includes(mutantId)
      ? all
      : all.filter((at) => file.tests[at]!.triggered.includes(mutantId));
    // The second selection is for tests that depend on earlier ones.
    return some.length === 0 ? [] : [[select(file, some), select(file, all.slice(0, some.at(-1)! + 1))]];
  });
  candidates.sort(([left], [right]) => left!.durationMs - right!.durationMs);
  for (const selections of candidates.slice(0, FILES_MAX)) {
    for (const selection of selections) {
      const { failure, isConclusive } = await confirmedFailure(jest, mutantId, selection);
      if (failure !== null) return `${selection.file}: ${failure}`;
      if (isConclusive) break;
    }
  }
  return null;
}
