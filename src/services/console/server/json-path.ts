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
const MINUS = 0x2d;
const POINT = 0x2e;
const ZERO = 0x30;

function skipSpace(bytes: Buffer, from: number, end: number): number {
  let at = from;
  while (at < end && bytes[at]! <= SPACE) at++;
  return at;
}

function endOfValue(bytes: Buffer, from: number, end: number): number {
  let depth = 0;
  for (let at = from; at < end; at++) {
    const byte = bytes[at]!;
    if (byte === QUOTE) {
      for (at++; at < end && bytes[at] !== QUOTE; at++) if (bytes[at] === BACKSLASH) at++;
      if (depth === 0) return at + 1;
    } else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) depth++;
    else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) {
      if (--depth <= 0) return at + 1 + depth;
    } else if (depth === 0 && (byte === COMMA || byte <= SPACE)) return at;
  }
  return end;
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
function childAt(bytes: Buffer, start: number, end: number, segment: string): number {
  const isObject = bytes[start] === OPEN_OBJECT;
  if (!isObject && bytes[start] !== OPEN_ARRAY) return -1;
  for (let at = start, index = 0; at < end && (index === 0 || bytes[at] === COMMA); index++) {
    at = skipSpace(bytes, at + 1, end);
    if (isObject) {
      const nameEnd = endOfValue(bytes, at, end);
      const isFound = isName(bytes, at, nameEnd, segment);
      at = skipSpace(bytes, nameEnd, end);
      if (at >= end || bytes[at] !== COLON) return -1;
      at = skipSpace(bytes, at + 1, end);
      if (isFound) return at;
    } else if (`${index}` === segment) return at;
    at = skipSpace(bytes, endOfValue(bytes, at, end), end);
  }
  return -1;
}

/** The first members of an object, as the JSON of each name and value. Empty for other JSON. */
export function membersIn(bytes: Buffer, countMax: number): [name: Buffer, value: Buffer][] {
  const members: [Buffer, Buffer][] = [];
  const { length } = bytes;
  let at = skipSpace(bytes, 0, length);
  while (members.length < countMax && bytes[at] === (members.length === 0 ? OPEN_OBJECT : COMMA)) {
    const nameAt = skipSpace(bytes, at + 1, length);
    const nameEnd = endOfValue(bytes, nameAt, length);
    const colonAt = skipSpace(bytes, nameEnd, length);
    if (bytes[colonAt] !== COLON) break;
    const valueAt = skipSpace(bytes, colonAt + 1, length);
    const valueEnd = endOfValue(bytes, valueAt, length);
    members.push([bytes.subarray(nameAt, nameEnd), bytes.subarray(valueAt, valueEnd)]);
    at = skipSpace(bytes, valueEnd, length);
  }
  return members;
}

/** Each level reads its elements twice. */
const ARRAYS_MAX = 4;

const isIndex = (segment: string): boolean => /^\d+$/.test(segment);

/** The JSON at the path. In an array, `*` is each element, and a name is that member of each element. Skip empty texts. */
export function* jsonAt(bytes: Buffer, path: readonly string[], start = 0, arrays = 0): Generator<string> {
  const { length } = bytes;
  let at = skipSpace(bytes, start, length);
  for (const [depth, segment] of path.entries()) {
    if (bytes[at] === OPEN_ARRAY && !isIndex(segment)) {
      const rest = path.slice(segment === '*' ? depth + 1 : depth);
      for (let isFirst = true; arrays < ARRAYS_MAX && (isFirst || bytes[at] === COMMA); isFirst = false) {
        at = skipSpace(bytes, at + 1, length);
        // Lets the caller count the elements that have no value.
        yield '';
        yield* jsonAt(bytes, rest, at, arrays + 1);
        at = skipSpace(bytes, endOfValue(bytes, at, length), length);
      }
      return;
    }
    at = childAt(bytes, at, length, segment);
    if (at < 0) return;
  }
  yield bytes.toString('utf8', at, endOfValue(bytes, at, length));
}

/** A number of up to 15 digits without an exponent, which one division gives exactly; NaN for other JSON. */
export function shortNumberAt(bytes: Buffer, start: number, end: number): number {
  const sign = bytes[start] === MINUS ? -1 : 1;
  let digits = 0;
  let count = 0;
  let divisor = 0;
  for (let at = sign < 0 ? start + 1 : start; at < end; at++) {
    const byte = bytes[at]!;
    if (byte >= ZERO && byte <= ZERO + 9 && count++ < 15) {
      digits = 10 * digits + byte - ZERO;
      divisor *= 10;
    } else if (byte === POINT && divisor === 0) divisor = 1;
    else if (byte === COMMA || byte === CLOSE_OBJECT || byte === CLOSE_ARRAY || byte <= SPACE) break;
    else return Number.NaN;
  }
  return count === 0 ? Number.NaN : (sign * digits) / (divisor || 1);
}
