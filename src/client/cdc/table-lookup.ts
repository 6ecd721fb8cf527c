/** Matches the keys of a change topic against what a user has typed. */
import { columnsOf } from './change-event';
import { parseOrNull } from './json-fields';
import { keyColumnsOf } from './table-records';

const hasValue = (json: string, text: string): boolean =>
  json === text || (json.startsWith('"') && JSON.parse(json) === text);

/**
 * @param query  The key's JSON, or terms separated by commas, all of which must match. A term is `column=value`, or
 * the value of any column of the key.
 */
export function keyMatcher(query: string, valuesMax?: number): (key: Buffer) => boolean {
  const members = columnsOf(parseOrNull(Buffer.from(query), valuesMax));
  const terms =
    members === null
      ? query.split(',').map((term) => term.trim())
      : [...members].map((member) => member.join('='));
  return (key) => {
    const columns = [...keyColumnsOf(key, valuesMax)];
    const matches = (term: string): boolean => {
      const at = term.indexOf('=');
      const [column, value] = at < 0 ? [null, ''] : [term.slice(0, at).trim(), term.slice(at + 1).trim()];
      return columns.some(
        ([name, json]) => hasValue(json, term) || (name === column && hasValue(json, value)),
      );
    };
    // A value may contain commas, and a key that is a JSON string has its quotes in its bytes.
    return terms.every(matches) || matches(query) || matches(JSON.stringify(query));
  };
}
