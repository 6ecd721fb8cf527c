import { ACCOUNTS } from '../exactly-once/pipeline';
import { totalProblems } from './streams-check';

const ROUNDS = 3;

/** The other accounts have their exact totals. */
function problemsOf(totalsOfAccount1: readonly number[], more: readonly [string, number][] = []): string[] {
  const totals = Array.from({ length: ACCOUNTS }, (_, account) =>
    (account === 1 ? totalsOfAccount1 : [account, 2 * account + ACCOUNTS, 3 * account + 3 * ACCOUNTS]).map(
      (total): [string, number] => [`${account}`, total],
    ),
  );
  const records = [...totals.flat(), ...more].map(([key, total], offset) => ({
    partition: 0,
    offset,
    key,
    value: `${total}`,
  }));
  return totalProblems(ROUNDS * ACCOUNTS, records);
}

test('exact totals have no problems', () => {
  expect(problemsOf([1, 42, 123])).toEqual([]);
});

test.each([
  ['a payment that counts twice', [1, 42, 83, 164], 'account 1 has 83 instead of 123 after 2 payments'],
  [
    'the output of an aborted transaction',
    [1, 42, 42, 123],
    'account 1 has 42 instead of 123 after 2 payments',
  ],
  ['a lost payment', [1, 82], 'account 1 has 82 instead of 42 after 1 payments'],
  ['a lost output', [1, 123], 'account 1 has 123 instead of 42 after 1 payments'],
  ['a repeated last output', [1, 42, 123, 123], 'account 1 has 123 instead of nothing after 3 payments'],
  ['a lost last output', [1, 42], 'account 1 ends at 42 instead of 123'],
  ['an account without output', [], 'account 1 ends at nothing instead of 123'],
])('reports %s', (_, totals, problem) => {
  expect(problemsOf(totals)).toEqual([problem]);
});

test('reports an account without payments', () => {
  expect(problemsOf([1, 42, 123], [['40', 40]])).toEqual([
    'account 40 has 40 instead of nothing after 0 payments',
  ]);
});
