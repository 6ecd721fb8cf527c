/** Reads the results of a release's tests, and compares them with the list of explained failures. */
import { stripVTControlCharacters } from 'node:util';
import { parse } from 'yaml';
import type { Finished } from '../process';

export interface Result {
  readonly test: string;
  /** Null if the test has passed or was skipped. */
  readonly failure: string | null;
  readonly isSkipped?: true;
}

/** The name under which a failure outside any test is reported. */
export const WHOLE_PART = '(all)';

/** The error with which a case of the chart ends early. The case counts as skipped. */
export const NEEDS_PODS = 'The rest of this case needs pods.';

const skipped = (test: string): Result => ({ test, failure: null, isSkipped: true });

const KINDS = ['corrected', 'wording', 'added', 'internal', 'conflict'] as const;

/** An entry of failures.yaml, whose header describes the fields. */
export interface Explanation {
  readonly releases: readonly string[];
  readonly part: string;
  readonly test: string;
  readonly differs: RegExp;
}

export function parseExplanations(text: string): readonly Explanation[] {
  return (parse(text, { schema: 'failsafe' }) as Record<string, string>[]).map((entry) => {
    const { differs, part, releases, test } = entry;
    if (!differs || !part || !releases || !test || KINDS.filter((kind) => entry[kind]).length !== 1)
      throw new Error(
        `An entry needs releases, part, test, differs and one of ${KINDS.join(', ')}: ${JSON.stringify(entry)}`,
      );
    return { releases: releases.split(' '), part, test, differs: new RegExp(differs) };
  });
}

/** The runs of changed lines in a failure's diff, or else its message without the stack frames of libraries. */
function differencesOf(failure: string): readonly string[] {
  const diff = failure.split(/^\+ Received .*\n/m)[1];
  return (
    diff?.match(/(?:^[-+](?: .*)?\n)+/gm) ?? [failure.replace(/^ +at .*(?:node_modules|node:).*\n?/gm, '')]
  );
}

/**
 * Each difference needs an entry, so that one for a reworded line does not excuse the rest of a long transcript.
 *
 * @param explanations  Those of the release and the part.
 */
export function problemsOf(
  results: readonly Result[],
  explanations: readonly Explanation[],
): readonly string[] {
  if (results.every(({ isSkipped }) => isSkipped)) return ['No test has run.'];
  const unused = new Set(explanations);
  const problems: string[] = [];
  for (const { failure, test } of results) {
    if (failure === null) continue;
    const unexplained = differencesOf(failure).filter((difference) => {
      const matching = explanations.filter((one) => test.includes(one.test) && one.differs.test(difference));
      for (const one of matching) unused.delete(one);
      return matching.length === 0;
    });
    if (unexplained.length > 0) problems.push(`${test}\n${unexplained.join('...\n')}`);
  }
  return [
    ...problems,
    ...[...unused].map(({ differs, test }) => `${test}\nThe entry ${differs} explains no failure.`),
  ];
}

interface JestFile {
  readonly status: string;
  readonly message: string;
  readonly assertionResults: readonly { fullName: string; status: string; failureMessages: string[] }[];
}

export function resultsOfJest(json: string): readonly Result[] {
  return (JSON.parse(json).testResults as JestFile[]).flatMap(({ assertionResults, message, status }) => {
    const results = assertionResults.map(({ failureMessages, fullName: test, status }) => {
      if (status === 'failed') return { test, failure: stripVTControlCharacters(failureMessages.join('\n')) };
      return status === 'passed' ? { test, failure: null } : skipped(test);
    });
    return withOutcome(results, status === 'failed' ? message : null);
  });
}

/** Reads what compat-tests/report.ts prints. */
export function resultsOfSuite({ code, stderr, stdout }: Finished): readonly Result[] {
  const results = [...stdout.matchAll(/^ {2}(ok|not ok|skipped) (.*)\n((?: {6}.*\n)*)/gm)].map(
    ([, outcome, test, reason]) =>
      outcome === 'skipped' ? skipped(test!) : { test: test!, failure: outcome === 'ok' ? null : reason! },
  );
  const failure = code === 0 ? null : `Exit code ${code}\n${(stdout + stderr).slice(-4_000)}`;
  return withOutcome(results, failure).map((one) =>
    one.failure?.includes(NEEDS_PODS) ? skipped(one.test) : one,
  );
}

/** Adds the failure of a whole run, unless one of its tests accounts for it. */
const withOutcome = (results: readonly Result[], failure: string | null): readonly Result[] =>
  failure === null || results.some((one) => one.failure !== null)
    ? results
    : [...results, { test: WHOLE_PART, failure }];

/** Each earlier metric must still exist with all its labels. */
export function resultsOfMetrics(earlier: string, today: string): readonly Result[] {
  const namesIn = (text: string): ReadonlySet<string> =>
    new Set(
      [...text.matchAll(/^(\w+)(.*)$/gm)].flatMap(([, name, rest]) => [
        name!,
        ...(rest!.match(/\w+(?==")/g) ?? []).map((label) => `${name}{${label}}`),
      ]),
    );
  const exported = namesIn(today);
  return [...namesIn(earlier)].map((test) => ({
    test,
    failure: exported.has(test) ? null : 'It is no longer exported.',
  }));
}
