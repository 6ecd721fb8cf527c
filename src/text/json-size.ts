/** Measures JSON before it is parsed or printed: its memory depends on the number of values far more than on its size. */

const [QUOTE, BACKSLASH, COMMA, OPEN_ARRAY, OPEN_OBJECT, CLOSE_ARRAY, CLOSE_OBJECT] = Buffer.from('"\\,[{]}');

/** Does not validate. An empty object or array counts twice. Counting stops above `valuesMax`. */
export function measureJson(
  bytes: Uint8Array,
  valuesMax = Number.POSITIVE_INFINITY,
): { readonly values: number; readonly depth: number } {
  let [values, level, depth] = [0, 0, 0];
  for (let at = 0; at < bytes.length && values <= valuesMax; at++) {
    const byte = bytes[at];
    if (byte === QUOTE) {
      for (at++; at < bytes.length && bytes[at] !== QUOTE; at++) if (bytes[at] === BACKSLASH) at++;
    } else if (byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) level--;
    else if (byte === COMMA) values++;
    else if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) {
      values++;
      depth = Math.max(depth, ++level);
    }
  }
  return { values, depth };
}

/** About the length of plain data as JSON, and exactly that of a string. Counting stops above `lengthMax`. */
export function printedLengthOf(value: unknown, lengthMax: number): number {
  if (typeof value === 'string') return quotedLengthOf(value, lengthMax);
  if (typeof value !== 'object' || value === null) return 1;
  let length = 1;
  for (const members of Array.isArray(value) ? [value] : [Object.keys(value), Object.values(value)]) {
    for (let at = 0; at < members.length && length <= lengthMax; at++)
      length += 1 + printedLengthOf(members[at], lengthMax - length);
  }
  return length;
}

function quotedLengthOf(text: string, lengthMax: number): number {
  let length = text.length + 2;
  for (let at = 0; at < text.length && length <= lengthMax; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE || code === BACKSLASH || (code >= 0x08 && code <= 0x0d && code !== 0x0b)) length++;
    else if (code < 0x20) length += 5;
  }
  return length;
}
