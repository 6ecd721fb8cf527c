import { generate } from './generate';
import { TIMED_OUT } from './jest-process';
import { Probes } from './probes';
import { findKiller } from './trial';

const SOURCE = `function f(a, b) {
  const LIMIT = 2 * 2;
  const list = [];
  if (a > 0 && (b ?? 1) <= LIMIT) list.push(a - 1);
  return [{ a }, list, list.slice(1), list.some((x) => !x || a === b), Math.min(a, 1), 'x' + a, true];
}`;
const { instrumented, mutants } = generate('f.ts', SOURCE);
const compile = (code: string, probes?: Probes) => new Function('mutantProbes', `${code}; return f;`)(probes);

test('each condition, boundary, statement and operation gets its mutants', () => {
  expect(
    mutants.map(({ original, replacement }) => `${original.slice(0, 12)} -> ${replacement.slice(0, 18)}`),
  ).toEqual([
    'a > 0 && (b  -> false',
    'a > 0 -> (a) >= (0)',
    'a > 0 -> true',
    '(b ?? 1) <=  -> (b ?? 1) < (LIMIT)',
    '(b ?? 1) <=  -> true',
    'b ?? 1 -> b',
    'list.push(a  -> undefined',
    'a - 1 -> (a) + (1)',
    'list.slice(1 -> (list)',
    'list.some((x -> (list).every((x) =',
    '!x || a ===  -> true',
    '!x -> false',
    'a === b -> false',
    'Math.min(a,  -> (Math).max(a, 1)',
    'true -> false',
  ]);
});

test('instrumented code behaves as the original, and a mutant differs only where it is triggered', () => {
  const differing = new Set<string>();
  for (const a of [-1, 0, 1, 2, Number.NaN]) {
    for (const b of [undefined, 2, 4, 5]) {
      const resultWith = (probes: Probes): string => JSON.stringify(compile(instrumented, probes)(a, b));
      const [probes, expected] = [new Probes(null), JSON.stringify(compile(SOURCE)(a, b))];
      expect(resultWith(probes)).toBe(expected);
      for (const { id } of mutants.filter((mutant) => resultWith(new Probes(mutant.id)) !== expected)) {
        expect(probes.triggered).toContain(id);
        differing.add(id);
      }
    }
  }
  expect(differing.size).toBe(mutants.length);
});

// The runs are: with the mutant, without it, and with it again.
test.each<[string, (string | null)[], boolean]>([
  ['a failure that repeats', ['a', null, 'a'], true],
  ['a hang that repeats', [TIMED_OUT, null, TIMED_OUT], true],
  ['no failure', [null], false],
  ['one timeout', [TIMED_OUT, null, null], false],
  ['different failures', ['a', null, 'b', null], false],
  ['a failure without the mutant too', ['a', 'a', 'a', 'a'], false],
  ['a failure of a test that needs the earlier ones', ['a', 'a', 'a', null, 'a'], true],
])('a trial judges %s', async (_title, failures, isKilled) => {
  const tests = [[], ['m']].map((triggered) => ({ durationMs: 1, triggered }));
  const killer = await findKiller({ run: async () => ({ failure: failures.shift()! }) }, 'm', [
    { file: 'f', setup: tests[0]!, tests },
  ]);
  expect([killer !== null, failures]).toEqual([isKilled, []]);
});
