/** Guesses which setting an unknown key stands for, strictly enough that a start may fail because of the guess. */
import { differences } from '../text/suggest';
import { baseKeyOfListenerKey } from './listener-keys';
import { isForeignKey } from './served-keys';

export interface MisspelledKey {
  /** The key or variable, as the user wrote it. */
  readonly written: string;
  /** The same in lower case and with dots. */
  readonly name: string;
  /** The setting that was probably meant, with the prefix of its listener if it has one. */
  readonly meant: string;
  readonly text: string;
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
    const name = (base ?? written)
      .toLowerCase()
      .replace(/[-_.]+/g, '.')
      .replace(/^kafka\.(?:cfg\.)?/, '');
    const key = keyLike(name, [...keys.keys()]);
    const prefix = base === null ? '' : written.slice(0, -base.length);
    return key === undefined ? [] : [{ written, name, meant: prefix + key, text: text.trim() }];
  });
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
  // A key that lacks its last words, or whose last word is written out.
  const [only, another] = keys.filter(
    (key) => key.startsWith(`${name}.`) || (name.startsWith(key) && !name.includes('.', key.length)),
  );
  return another === undefined ? only : undefined;
}

/** @param effect  What holds because the key is ignored. */
export const misspellingError = ({ meant, written }: MisspelledKey, effect: string): string =>
  `${written} is not a setting, so ${effect}. Rename it to ${meant}, or remove it if that is intended.`;
