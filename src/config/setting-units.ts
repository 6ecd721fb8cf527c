/** Converts the value of a mistaken key to the unit of a real one, so that a suggestion keeps its meaning. */
import { differences } from '../text/suggest';
import { lossWarning } from './retention-settings';

const DAY_MS = 86_400_000;

type Unit = readonly [words: RegExp, measure: 'time' | 'size', factor: number];

/** Where the size of a unit varies, this is the largest. `m` is missing because it has several meanings. */
const UNITS: readonly Unit[] = [
  [/^(?:ms|msecs?|millis|milliseconds?)$/, 'time', 1],
  [/^(?:s|secs?|seconds?)$/, 'time', 1_000],
  [/^(?:mins?|minutes?)$/, 'time', 60_000],
  [/^(?:h|hrs?|hours?)$/, 'time', 3_600_000],
  [/^(?:d|days?)$/, 'time', DAY_MS],
  [/^(?:w|weeks?)$/, 'time', 7 * DAY_MS],
  [/^months?$/, 'time', 31 * DAY_MS],
  [/^(?:y|years?)$/, 'time', 366 * DAY_MS],
  [/^bytes?$/, 'size', 1],
  [/^(?:ki?b|kbytes?|kilobytes?)$/, 'size', 2 ** 10],
  [/^(?:mi?b|mbytes?|megabytes?)$/, 'size', 2 ** 20],
  [/^(?:gi?b|gbytes?|gigabytes?)$/, 'size', 2 ** 30],
  [/^(?:ti?b|tbytes?|terabytes?)$/, 'size', 2 ** 40],
];

const unitNamed = (word: string): Unit | undefined => UNITS.find(([words]) => words.test(word));
const lastWord = (key: string): string => key.slice(key.lastIndexOf('.') + 1);
const unitOf = (key: string): Unit | undefined => unitNamed(lastWord(key));

export const withoutUnit = (key: string): string => (unitOf(key) ? key.replace(/\.[^.]*$/, '') : key);

export interface Correction {
  /** The keys that could state the setting, in their different units. */
  readonly candidates: readonly string[];
  readonly key: string;
  /** The value for `key`; null if the unit of the written value is unknown. */
  readonly value: string | null;
}

/**
 * States `name=text` with the key `guess`, or with one of `keys` that differs from it only in its unit.
 *
 * @param name  In lower case and with dots.
 */
export function corrected(name: string, text: string, guess: string, keys: Iterable<string>): Correction {
  if (unitOf(guess) === undefined) return { candidates: [guess], key: guess, value: text };
  const [, digits, suffix = ''] = /^(-?\d+(?:\.\d+)?) ?([a-z]*)$/.exec(text.toLowerCase()) ?? [];
  const word = lastWord(name);
  // A short word with one wrong letter might be any other unit.
  const isTypo = word.length > 3 && differences(word, lastWord(guess)) <= 1;
  const written = suffix === '' ? (unitOf(name) ?? (isTypo ? unitOf(guess) : undefined)) : unitNamed(suffix);
  const measure = written?.[1] ?? (word === 'size' ? 'size' : digits === '-1' ? unitOf(guess)![1] : null);
  const candidates = [...keys]
    .filter((key) => unitOf(key) && withoutUnit(key) === withoutUnit(guess))
    .filter((key) => measure === null || unitOf(key)![1] === measure)
    .sort((one, other) => unitOf(other)![2] - unitOf(one)![2]);
  const inOwnUnit = candidates.filter((key) => unitOf(key) === written);
  for (const key of [...inOwnUnit, ...candidates]) {
    if (text === '-1' || (/^-?\d+$/.test(text) && inOwnUnit.includes(key)))
      return { candidates, key, value: text };
    const value = (Number(digits) * (written?.[2] ?? Number.NaN)) / unitOf(key)![2];
    if (Number.isSafeInteger(value)) return { candidates, key, value: String(value) };
  }
  return {
    candidates: candidates.length > 0 ? candidates : [guess],
    key: candidates[0] ?? guess,
    value: null,
  };
}

/** The end of a message about an unknown key, such as `did you mean log.roll.hours=48?` */
export function didYouMean(text: string, { candidates, key, value }: Correction): string {
  const line = value === text ? key : `${key}=${value}`;
  const meant = value === null ? `${candidates.join(' or ')}, with the value converted to its unit` : line;
  return `did you mean ${meant}?${lossWarning(key, value)}`;
}
