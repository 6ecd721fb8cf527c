/** Reads the report of `jest --json`. */
import { stripVTControlCharacters } from 'node:util';

interface Result {
  readonly test: string;
  /** null if the test has passed or was skipped. */
  readonly failure: string | null;
  readonly isSkipped?: boolean;
}

interface JestFile {
  readonly status: string;
  readonly message: string;
  readonly assertionResults: readonly { fullName: string; status: string; failureMessages: string[] }[];
}

export function resultsOfJest(json: string): readonly Result[] {
  return (JSON.parse(json).testResults as JestFile[]).flatMap(({ assertionResults, message, status }) => {
    const results = assertionResults.map(({ failureMessages, fullName: test, status }): Result => {
      if (status === 'failed') return { test, failure: stripVTControlCharacters(failureMessages.join('\n')) };
      return { test, failure: null, isSkipped: status !== 'passed' };
    });
    const failsOutsideTests = status === 'failed' && results.every(({ failure }) => failure === null);
    return failsOutsideTests ? [...results, { test: '(all)', failure: message }] : results;
  });
}
