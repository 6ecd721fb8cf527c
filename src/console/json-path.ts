/** Finds one value in JSON without building the others. It does not validate what it skips. */

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const SPACE = 0x20;

function skipSpace(bytes: Buffer, from: number): number {
  let at = from;
  while (at < bytes.length && bytes[at]! <= SPACE) at++;
  return at;
}

function endOfValue(bytes: Buffer, from: number): number {
  let depth = 0;
  for (let at = from; at < bytes.length; at++) {
    const byte = bytes[at]!;
    if (byte === QUOTE) {
      for (at++; at < bytes.length && bytes[at] !== QUOTE; at++) if (bytes[at] === BACKSLASH) at++;
      if (depth === 0) return at + 1;
    } else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) depth++;
    else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) {
      if (--depth <= 0) return at + 1 + depth;
    } else if (depth === 0 && (byte === COMMA || byte <= SPACE)) return at;
  }
  return bytes.length;
}

/** The content of a JSON string; other JSON stays as it is. */
export function contentOf(json: string): string {
  if (!json.startsWith('"')) return json;
  try {
    return json.includes('\\') ? JSON.parse(json) : json.slice(1, -1);
  } catch {
    return json;
  }
}

/** Decodes the name only if it is not plain ASCII. */
function isName(bytes: Buffer, start: number, end: number, name: string): boolean {
  for (let at = start + 1; at < end - 1; at++) {
    const byte = bytes[at]!;
    if (byte >= 0x80 || byte === BACKSLASH) return contentOf(bytes.toString('utf8', start, end)) === name;
    if (byte !== name.charCodeAt(at - start - 1)) return false;
  }
  return end - start === name.length + 2;
}

/** Where the member or element begins; -1 if there is none. */
function childAt(bytes: Buffer, start: number, segment: string): number {
  const isObject = bytes[start] === OPEN_OBJECT;
  if (!isObject && bytes[start] !== OPEN_ARRAY) return -1;
  for (let at = start, index = 0; index === 0 || bytes[at] === COMMA; index++) {
    at = skipSpace(bytes, at + 1);
    if (isObject) {
      const end = endOfValue(bytes, at);
      const isFound = isName(bytes, at, end, segment);
      at = skipSpace(bytes, end);
      if (bytes[at] !== COLON) return -1;
      at = skipSpace(bytes, at + 1);
      if (isFound) return at;
    } else if (`${index}` === segment) return at;
    at = skipSpace(bytes, endOfValue(bytes, at));
  }
  return -1;
}

/** The JSON at the path; null if there is none. */
export function jsonAt(bytes: Buffer, path: readonly string[]): string | null {
  let at = skipSpace(bytes, 0);
  for (const segment of path) {
    at = childAt(bytes, at, segment);
    if (at < 0) return null;
  }
  return bytes.toString('utf8', at, endOfValue(bytes, at)) || null;
}
