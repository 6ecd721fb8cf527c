/** Guesses which setting an unknown key stands for, strictly enough that a start may fail because of the guess. */
import { differences, nearest } from '../text/suggest';
import { baseKeyOfListenerKey } from './listener-keys';
import { isRetentionKey, lossWarning, mayKeepMore } from './retention-settings';
import { isForeignKey } from './served-keys';
import { type Correction, corrected, didYouMean, withoutUnit } from './setting-units';

export interface MisspelledKey {
  /** The key or variable, as the user wrote it. */
  readonly written: string;
  /** The setting that was probably meant, with the prefix of its listener if it has one. */
  readonly meant: string;
  readonly text: string;
  readonly correction: Correction;
}

const TYPOS_MAX = 2;

/**
 * @param entries  Settings, and variables that match no setting.
 * @param keys  All broker keys.
 */
export function misspelledKeys(
  entries: Iterable<readonly [string, string]>,
  keys: ReadonlyMap<string, unknown>,
): MisspelledKey[] {
  return [...entries].flatMap(([written, text]) => {
    const base = baseKeyOfListenerKey(written);
    if (keys.has(base ?? written) || (base === null && isForeignKey(written))) return [];
    // The name of a listener may have dots.
    if (base !== null && [...keys.keys()].some((key) => base.endsWith(`.${key}`))) return [];
    const name = dotted(base ?? written);
    const key = keyLike(name, [...keys.keys()]);
    if (key === undefined) return [];
    const correction = corrected(name, text.trim(), key, keys.keys());
    const prefix = base === null ? '' : written.slice(0, -base.length);
    return [{ written, meant: prefix + correction.key, text: text.trim(), correction }];
  });
}

const dotted = (written: string): string =>
  written
    .toLowerCase()
    .replace(/[-_.]+/g, '.')
    .replace(/^kafka\.(?:cfg\.)?/, '');

/** A looser guess, for a message about an unknown key. null if there is none. */
export function suggestionFor(written: string, text: string, keys: readonly string[]): string | null {
  const name = dotted(written);
  const strict = keyLike(name, keys);
  // The value of a merely similar key, such as `log.retention.check.ms`, would delete records as a retention.
  const others = keys.filter((key) => !isRetentionKey(key));
  const guess = strict !== undefined && isRetentionKey(strict) ? strict : nearest(name, others);
  if (guess === null) return null;
  const question = didYouMean(text.trim(), corrected(name, text.trim(), guess, keys));
  return /^log\.dirs?$/.test(guess) ? `${question} If so, first move the broker's data there.` : question;
}

function keyLike(name: string, keys: readonly string[]): string | undefined {
  // Users also write the setting of a topic for that of the broker.
  const distance = (key: string): number =>
    Math.min(differences(name, key), key.startsWith('log.') ? differences(`log.${name}`, key) : Infinity);
  const [typo] = keys
    .filter((key) => Math.abs(key.length - name.length) <= TYPOS_MAX + 'log.'.length)
    .map((key) => ({ key, count: distance(key) }))
    .filter(({ count }) => count <= TYPOS_MAX)
    .sort((one, other) => one.count - other.count);
  if (typo !== undefined) return typo.key;
  if (/^(?:log\.)?retention(?:\.[a-z]+)?$/.test(name)) return 'log.retention.ms';
  const stem = withoutUnit(name).replace(/\.(?:m|size|time)$/, '');
  // The broker's defaults for these two topic settings belong to the cleaner.
  const stems = [stem, stem.replace(/^(?:log\.)?(?=delete\.|min\.)/, 'log.cleaner.')];
  const inOtherUnit = keys.find(
    (key) => isRetentionKey(key) && stems.some((one) => differences(one, withoutUnit(key)) <= TYPOS_MAX),
  );
  if (inOtherUnit !== undefined) return inOtherUnit;
  // A key that lacks its last words, or whose last word is written out.
  const [only, another] = keys.filter(
    (key) => key.startsWith(`${name}.`) || (name.startsWith(key) && !name.includes('.', key.length)),
  );
  return another === undefined ? only : undefined;
}

/** @param effect  What holds because the key is ignored. */
export const misspellingError = ({ meant, written }: MisspelledKey, effect: string): string =>
  `${written} is not a setting, so ${effect}. Rename it to ${meant}, or remove it if that is intended.`;

/** The errors for keys without which the broker would delete data that they keep. @param settings  Parsed, without defaults. */
export const misspelledRetention = (keys: readonly MisspelledKey[], settings: ReadonlyMap<string, string>) =>
  keys.flatMap(({ correction: { candidates, key, value }, meant, text, written }) => {
    if (!isRetentionKey(meant) || text === '' || !mayKeepMore(meant, value, settings)) return [];
    // Another line for the same setting could overrule the new one.
    const rivals = value === null ? [] : candidates.filter((one) => settings.has(one));
    const line = value === null ? `${candidates.join(' or ')} (converted to its unit)` : `${key}=${value}`;
    return `${written} is not a setting, so the broker might delete data that it should keep. Replace ${['it', ...rivals].join(' and ')} with ${line} or remove it, which changes nothing.${lossWarning(key, value)}`;
  });
