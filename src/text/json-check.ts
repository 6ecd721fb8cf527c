/** Checks JSON without building its values, which can take a hundred times the memory of its text. */

/** All but control characters, the quote and the backslash. */
const CHARACTERS = /[ !#-[\]-\uffff]*/y;
const ESCAPE = /\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})/y;
const SCALAR = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y;
const SPACE = /[ \t\r\n]*/y;
const DEPTH_MAX = 1_000;

/** Whether `JSON.parse` accepts the text, and it is nested at most 1,000 levels deep. */
export function isJsonText(text: string): boolean {
  let at = 0;
  const skip = (pattern: RegExp): boolean => {
    pattern.lastIndex = at;
    const isFound = pattern.test(text);
    if (isFound) at = pattern.lastIndex;
    return isFound;
  };
  const take = (character: string): boolean => {
    if (text.charCodeAt(at) <= 0x20) skip(SPACE);
    if (text[at] !== character) return false;
    at++;
    return true;
  };
  const restOfString = (): boolean => {
    while (skip(CHARACTERS) && skip(ESCAPE));
    return text[at++] === '"';
  };
  const value = (depth: number): boolean => {
    if (take('"')) return restOfString();
    const close = take('{') ? '}' : take('[') ? ']' : null;
    if (close === null) return skip(SCALAR);
    if (depth === DEPTH_MAX) return false;
    if (take(close)) return true;
    do {
      if (close === '}' && !(take('"') && restOfString() && take(':'))) return false;
      if (!value(depth + 1)) return false;
    } while (take(','));
    return take(close);
  };
  return value(0) && skip(SPACE) && at === text.length;
}
