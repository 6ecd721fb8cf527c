// The rules by which `npm run compat -- earlier-tests` chooses tests and accepts their failures.
import { readFileSync } from 'node:fs';
import { isBlackBox } from '../../compat-tests/earlier-tests/parts';
import {
  NEEDS_PODS,
  parseExplanations,
  problemsOf,
  resultsOfJest,
  resultsOfMetrics,
  resultsOfSuite,
} from '../../compat-tests/earlier-tests/results';
import { earlierReleases } from '../support/releases';

const ENTRY =
  '- { releases: abc, part: cli, test: prints, differs: colour, wording: The spelling is American. }';
const REWORDED = '- Expected  - 1\n+ Received  + 1\n\n- colour\n+ color\n  same\n';

test.each([
  ['an explained difference', 'it prints', REWORDED, []],
  ['an explained error', 'it prints', 'Error: no colour', []],
  ['a further difference', 'it prints', `${REWORDED}- exit 0\n+ exit 1\n`, [/exit 1/]],
  ['the same difference in another test', 'it lists', REWORDED, [/it lists/, /explains no failure/]],
  ['an entry for a test that passes', 'it prints', null, [/explains no failure/]],
])('the problems with %s', (_name, test, failure, expected) => {
  expect(problemsOf([{ test, failure }], parseExplanations(ENTRY))).toEqual(
    expected.map((one) => expect.stringMatching(one)),
  );
});

test('a part fails if it runs no test, cannot be loaded, or ends early', () => {
  const unloaded = { testResults: [{ status: 'failed', message: 'No module', assertionResults: [] }] };
  const ended = { code: 1, stdout: '  ok kit: starts\n', stderr: '' };
  for (const results of [[], resultsOfJest(JSON.stringify(unloaded)), resultsOfSuite(ended)])
    expect(problemsOf(results, [])).toHaveLength(1);
});

test('the failure of a suite has its reason', () => {
  expect(resultsOfSuite({ code: 1, stdout: '  not ok a\n      why\nlog\n  ok b\n', stderr: '' })).toEqual([
    { test: 'a', failure: '      why\n' },
    { test: 'b', failure: null },
  ]);
});

test('skipped tests and cases that need pods do not count as passed', () => {
  const pending = {
    testResults: [{ status: 'passed', assertionResults: [{ fullName: 'a', status: 'pending' }] }],
  };
  const stdout = `  skipped b\n  not ok c\n      Error: ${NEEDS_PODS}\n`;
  const results = [
    ...resultsOfJest(JSON.stringify(pending)),
    ...resultsOfSuite({ code: 1, stdout, stderr: '' }),
  ];
  expect(results).toEqual(['a', 'b', 'c'].map((test) => ({ test, failure: null, isSkipped: true })));
  expect(problemsOf(results, [])).toEqual(['No test has run.']);
});

test('metrics and labels may be added, but not removed', () => {
  const results = resultsOfMetrics('a{x="1",y="2"} 1\nb 1\n', 'a{x="3",z="2"} 2\nc 1\n');
  expect(results.filter(({ failure }) => failure !== null).map(({ test }) => test)).toEqual(['a{y}', 'b']);
});

test('a test counts as black-box if it reaches an entry point', () => {
  expect(isBlackBox('.', 'tests/src/embedded.slow.test.ts')).toBe(true);
  expect(isBlackBox('.', 'tests/src/base/descriptor-plan.test.ts')).toBe(false);
  expect(isBlackBox('.', 'tests/src/services/console/server/requests.slow.test.ts')).toBe(false);
});

test('each explained failure has a reason, and names releases of the table', () => {
  expect(() => parseExplanations(ENTRY.replace('wording', 'note'))).toThrow('one of corrected, wording');
  const entries = parseExplanations(readFileSync('compat-tests/earlier-tests/failures.yaml', 'utf8'));
  const commits = earlierReleases().map(({ commit }) => commit);
  expect(commits).toEqual(expect.arrayContaining(entries.flatMap(({ releases }) => releases)));
});
