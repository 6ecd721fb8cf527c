/** Reads failures.txt, and compares results with it. The file explains its format. */

export const REASONS = ['internals', 'plugin', 'wording', 'kafka', 'difference', 'outside'] as const;
export type Reason = (typeof REASONS)[number];

export interface Entry {
  readonly reason: Reason;
  /** For a `difference`, the first cell of its row in the manual. */
  readonly explanation: string;
  /** The failure contains one of these. */
  readonly messages: string[];
  /** The tests race with the broker, and may also pass. */
  isIntermittent: boolean;
}

export interface Result {
  /** `CLASS#METHOD`, with all its parameters. */
  readonly test: string;
  /** `skipped`: Kafka has disabled the test, or it started no node. */
  readonly status: 'passed' | 'failed' | 'skipped';
  /** Of the first set of parameters that failed; empty if none did. */
  readonly failure: string;
  readonly durationMs: number;
}

/** Returns the entry of each test. */
export function parseFailures(text: string): ReadonlyMap<string, Entry> {
  const entries = new Map<string, Entry>();
  let entry: Entry | undefined;
  for (const [index, line] of text.split('\n').entries()) {
    if (/^\s*(#|$)/.test(line)) continue;
    const invalid = (problem: string) => new Error(`failures.txt:${index + 1}: ${problem}`);
    const [, key, value = ''] = /^([a-z]+): (.+)$/.exec(line) ?? [];
    const reason = REASONS.find((each) => each === key);
    const test = /^ {2}(\S+#\S+)$/.exec(line)?.[1];
    if (reason !== undefined) entry = { reason, explanation: value, messages: [], isIntermittent: false };
    else if (entry === undefined) throw invalid('expected a reason');
    else if (key === 'message') entry.messages.push(value);
    else if (line === 'intermittent') entry.isIntermittent = true;
    else if (test === undefined) throw invalid('expected a reason, a message or a test');
    else if (entries.has(test)) throw invalid(`${test} is listed twice`);
    else if (entry.messages.length === 0 && entry.reason !== 'outside') throw invalid('expected a message');
    else entries.set(test, entry);
  }
  return entries;
}

/** Returns how the result contradicts the list, or null if it does not. */
export function mismatch({ failure, status }: Result, entry: Entry | undefined): string | null {
  if (entry === undefined) return status === 'failed' ? `It is not in failures.txt.\n${failure}` : null;
  if (status !== 'failed') return entry.isIntermittent ? null : `It is in failures.txt, but it ${status}.`;
  if (entry.messages.some((message) => failure.includes(message))) return null;
  return `It fails with another message than failures.txt expects.\n${failure}`;
}
