/** A misspelled retention setting fails the start, because the broker would delete data that its user meant to keep. */
import { type MisspelledKey, misspellingError } from './misspelled-keys';
import { defaultRetention, isRetentionKey, keepingMore, retentionIn } from './retention-settings';

type Settings = ReadonlyMap<string, string>;

/** @param settings  Parsed, without defaults. */
export const misspelledRetention = (misspelled: readonly MisspelledKey[], settings: Settings): string[] =>
  misspelled
    .filter((one) => isRetentionKey(one.meant) && one.text !== '' && mayKeepMore(one, settings))
    .map((one) => misspellingError(one, 'the broker might delete data that it should keep'));

function mayKeepMore({ meant, name, text }: MisspelledKey, settings: Settings): boolean {
  const lastWord = (key: string): string => key.replace(/^.*\.|s$/g, '');
  const isNumber = /^-?\d+$/.test(text);
  // The unit of a key such as `log.retention.days` is not that of the setting.
  if (isNumber ? lastWord(name) !== lastWord(meant) : !/^(?:true|false|delete|compact|[\s,])+$/.test(text))
    return true;
  const [key, wanted] = [...retentionIn(new Map([[meant, text]]))][0]!;
  const current = retentionIn(settings).get(key) ?? defaultRetention(key);
  return keepingMore(key, current, wanted) !== current;
}
