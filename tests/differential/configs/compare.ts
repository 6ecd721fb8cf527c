/**
 * Differences between two verdicts, one text each, and `allowed.txt`, which lists those that are intended:
 *
 *     refused there: MESSAGE     Kafka refuses a file that is taken here
 *     refused here: MESSAGE      the other way round, one for each message
 *     KEY: VALUE -> VALUE        both take it, with another value: Kafka's first
 *
 * In `allowed.txt` a line stands below its reason, and `*` stands for anything. A long run fails if nothing
 * needs a line, unless the line ends with `sometimes`.
 */
import type { OurResult } from './ours';

/** What became of a file: refused with a reason, or taken with these values. */
export type CheckResult =
  | { readonly refused: string; readonly values?: undefined }
  | { readonly refused?: undefined; readonly values: Values };

/** Values by key; in parentheses what Kafka computes from several keys. */
export type Values = Readonly<Record<string, string | null>>;

/** @param defaults  Of all keys that Kafka knows. `theirs` has only values that differ from them. */
export function differencesOf(theirs: CheckResult, ours: OurResult, defaults: Values): readonly string[] {
  if (theirs.refused !== undefined) {
    return ours.values === undefined ? [] : [`refused there: ${theirs.refused.replaceAll('\n', ' ')}`];
  }
  if (ours.values === undefined) return ours.refused.map((message) => `refused here: ${message}`);
  const expected: Values = { ...defaults, ...theirs.values };
  return Object.entries(expected).flatMap(([key, value]) => {
    const own = ours.values[key] ?? null;
    return own === value ? [] : [`${key}: ${value} -> ${own}`];
  });
}

export interface Allowance {
  readonly text: string;
  readonly pattern: RegExp;
  readonly isSometimes: boolean;
}

export function parseAllowed(text: string): readonly Allowance[] {
  const lines = text.split('\n').map((line) => line.trim());
  if (lines.find((line) => line !== '')?.startsWith('#') !== true)
    throw new Error('the first line has no reason');
  return lines
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => {
      const words = line.replace(/ sometimes$/, '');
      const escaped = words.replace(/[.+?^${}()|[\]\\]/g, '\\$&').replaceAll('*', '.*');
      return { text: line, pattern: new RegExp(`^${escaped}$`, 's'), isSometimes: words !== line };
    });
}
