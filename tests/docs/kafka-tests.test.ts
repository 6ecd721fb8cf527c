/** The list of Kafka's tests that fail, and what the manual says about it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { mismatch, parseFailures, type Result } from '../../compat-tests/kafka-tests/failures';

const read = (path: string): string => readFileSync(join(__dirname, '../..', path), 'utf8');
const entries = [...parseFailures(read('compat-tests/kafka-tests/failures.txt')).values()];
const page = read('docs/reference/differences.md');

test('each difference that explains a failure is a row of the manual', () => {
  const rows = new Set(
    entries.filter(({ reason }) => reason === 'difference').map(({ explanation }) => explanation),
  );
  expect(rows.size).toBeGreaterThan(0);
  expect([...rows].filter((row) => !page.includes(`\n| ${row} |`))).toEqual([]);
});

test.each([
  ['plugin', 'needs a Java plugin in the broker'],
  ['difference', 'meets a difference on this page'],
  ['internals', "reads the internals of Kafka's broker"],
  ['wording', 'compares the wording of an error'],
  ['outside', 'names a host outside the machine, and is not run'],
])('the manual has the number of tests with the reason %s', (reason, row) => {
  const count = entries.filter((entry) => entry.reason === reason).length;
  expect(page.split('\n').find((line) => line.startsWith(`| ${row} |`))).toBe(`| ${row} | ${count} |`);
});

const LIST =
  'wording: a\nmessage: one\nmessage: two\n  A#listed\n\nkafka: b\nintermittent\nmessage: one\n  A#racing\n';

test.each<[string, Result['status'], string, boolean]>([
  ['A#other', 'passed', '', true],
  ['A#other', 'failed', 'one', false],
  ['A#listed', 'failed', 'number two', true],
  ['A#listed', 'failed', 'three', false],
  ['A#listed', 'passed', '', false],
  ['A#listed', 'skipped', '', false],
  ['A#racing', 'passed', '', true],
  ['A#racing', 'failed', 'two', false],
])('%s %s with "%s" agrees with the list: %s', (test, status, failure, agrees) => {
  const result = { test, status, failure, durationMs: 0 };
  expect(mismatch(result, parseFailures(LIST).get(test)) === null).toBe(agrees);
});

test.each([
  ['  A#a', 'expected a reason'],
  ['wording: a\n  A#a', 'expected a message'],
  [`${LIST}slow: c`, 'expected a reason, a message or a test'],
  [`${LIST}  A#listed`, 'listed twice'],
])('a malformed list is rejected: %#', (text, problem) => {
  expect(() => parseFailures(text)).toThrow(problem);
});
