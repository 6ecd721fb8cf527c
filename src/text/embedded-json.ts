/**
 * Unwraps the JSON that Debezium sends inside strings: MongoDB's documents and keys, the payloads of outbox events, and
 * JSON columns. The console's server and its page share this, so that a search finds what the page shows.
 */

/** Its groups are the content, the closing quote, and the colon after a name. The text may end within an escape. */
const STRING = /"([^"\\]*(?:\\(?:u[\da-f]{4}|[^u])[^"\\]*)*)(?:(")(\s*:)?|\\[\da-fu]{0,4}$)?/gi;
const CONTAINER_START = /^(?: |\\[nrt]){0,64}[{[]/;
/** The key of a MongoDB document, as JSON or as the console abbreviates it, has a string id in two pairs of quotes. */
const STRING_ID = /^(?:\{\s*"id"\s*:\s*|id=)(?="\\")/;
const WRAPPER =
  /\{\s*"\$(?:oid"\s*:\s*("[\da-f]{24}")|number(?:Int|Long|Double|Decimal)"\s*:\s*"(-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)")\s*\}/g;
/** Longer JSON is recognized by its ends alone. */
const VALIDATED_LENGTH_MAX = 64 * 1024;
/** Exceptions are slow, so after this many strings that only look like JSON the others stay as they are. */
const FAILURES_MAX = 32;

/** A quick test before `unwrapJson`. */
export const mayEmbedJson = (text: string): boolean =>
  /"(?:(?: |\\[nrt]){0,64}[{[]|\\"|\$(?:oid|number))/.test(text);

/**
 * Replaces each string that holds an object or array with its content, once, and MongoDB's wrappers of ObjectIds and
 * numbers with their values. Numbers keep their digits.
 *
 * @param text  JSON, or its beginning.
 */
export function unwrapJson(text: string): string {
  const idAt = STRING_ID.exec(text)?.[0].length;
  let failures = 0;
  const unwrap = (token: string, escaped: string, quote: unknown, colon: unknown, at: number): string => {
    if (colon || failures === FAILURES_MAX || !(at === idAt || CONTAINER_START.test(escaped))) return token;
    try {
      const content: string = JSON.parse(`"${escaped}"`);
      if (quote && !/["}\]]/.test(content.trimEnd().slice(-1))) return token;
      if (!quote || content.length > VALIDATED_LENGTH_MAX)
        return /^[\s[]*(?:\{\s*)?"/.test(content) ? content : token;
      JSON.parse(content);
      return content;
    } catch {
      failures++;
      return token;
    }
  };
  return text.replace(STRING, unwrap).replace(WRAPPER, '$1$2');
}

/** The columns `(key)` and `(value)` quote the whole text of a record's key or value, which may be a JSON string already. */
export function unwrapCell(column: string, json: string): string {
  const isQuotedTwice = (column === '(key)' || column === '(value)') && json.startsWith('"\\"');
  return unwrapJson(isQuotedTwice ? unwrapJson(`id=${json}`).slice('id='.length) : json);
}
