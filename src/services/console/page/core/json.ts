/**
 * Reads JSON as tokens, never with `JSON.parse`: numbers keep their digits, objects their order and repeated names, and
 * the beginning of a long value can be shown.
 */

export interface Token {
  readonly kind: 'name' | 'string' | 'number' | 'literal' | 'punctuation';
  readonly text: string;
}

export interface JsonLine {
  readonly depth: number;
  /** With its quotes. */
  readonly name: string | null;
  /** A scalar, a bracket, or an empty object or array. */
  readonly value: Token;
  hasComma: boolean;
  /** The number of the token that opens an object or array with content; null for other lines. */
  readonly container: number | null;
  /** The names, with their quotes, and indexes that lead to a scalar. null for others, and beyond `DEPTH_MAX`. */
  readonly path: readonly string[] | null;
}

export const DEPTH_MAX = 24;

function stringEnd(text: string, start: number): number {
  let at = start + 1;
  while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1;
  return at + 1;
}

export function* tokensOf(text: string): Generator<Token> {
  const next = /["{}[\]:,]|[^\s"{}[\]:,]+/g;
  const colon = /\s*:/y;
  for (let match = next.exec(text); match !== null; match = next.exec(text)) {
    const [found] = match;
    if (found === '"') {
      const end = stringEnd(text, match.index);
      next.lastIndex = colon.lastIndex = end;
      yield { kind: colon.test(text) ? 'name' : 'string', text: text.slice(match.index, end) };
    } else if ('{}[]:,'.includes(found)) yield { kind: 'punctuation', text: found };
    else yield { kind: /^[-\d]/.test(found) ? 'number' : 'literal', text: found };
  }
}

const opens = ({ text }: Token): boolean => text === '{' || text === '[';
const closes = ({ text }: Token): boolean => text === '}' || text === ']';

/** The first `countMax` lines of the indented form. @param folded  Containers that take one line. */
export function jsonLines(
  text: string,
  countMax: number,
  folded: readonly number[] = [],
): readonly JsonLine[] {
  const lines: JsonLine[] = [];
  /** For each open container, the current name or index. */
  const path: (string | number)[] = [];
  let name: string | null = null;
  let [number, foldedDepth] = [0, 0];
  for (const token of tokensOf(text)) {
    number++;
    if (foldedDepth > 0) foldedDepth += Number(opens(token)) - Number(closes(token));
    if (foldedDepth > 0) continue;
    const [last, position] = [lines.at(-1), path.at(-1)];
    if (token.kind === 'name') {
      name = token.text;
      if (position !== undefined) path[path.length - 1] = name;
    } else if (token.text === ',') {
      if (last !== undefined) last.hasComma = true;
      if (typeof position === 'number') path[path.length - 1] = position + 1;
    } else if (token.text !== ':') {
      if (closes(token)) path.pop();
      if (closes(token) && last !== undefined && opens(last.value)) {
        const container = folded.includes(last.container!) ? last.container : null;
        const both = `${last.value.text}${container === null ? '' : '…'}${token.text}`;
        lines[lines.length - 1] = { ...last, container, value: { ...token, text: both } };
        continue;
      }
      if (lines.length === countMax) break;
      const hasPath = token.kind !== 'punctuation' && path.length <= DEPTH_MAX;
      lines.push({
        depth: path.length,
        name,
        value: token,
        hasComma: false,
        container: opens(token) ? number : null,
        path: hasPath ? path.map(String) : null,
      });
      name = null;
      if (opens(token)) path.push(0);
      if (folded.includes(number)) foldedDepth = 1;
    }
  }
  return lines;
}

/** The members of an object as JSON, by their names without the quotes. Empty for other values. */
export function membersOf(text: string): ReadonlyMap<string, string> {
  const members = new Map<string, string>();
  let [depth, name] = [0, ''];
  for (const token of tokensOf(text)) {
    if (depth === 0 && token.text !== '{') break;
    if (closes(token)) depth--;
    if (depth === 1 && token.kind === 'name') {
      name = token.text.slice(1, -1);
      members.set(name, '');
    } else if (members.has(name) && (depth > 1 || (depth === 1 && token.text !== ':' && token.text !== ',')))
      members.set(name, members.get(name) + token.text);
    if (opens(token)) depth++;
  }
  return members;
}

export const indented = (text: string): string =>
  jsonLines(text, Number.POSITIVE_INFINITY)
    .map(({ depth, name, value, hasComma }) => {
      const indent = '  '.repeat(Math.min(depth, DEPTH_MAX));
      return `${indent}${name === null ? '' : `${name}: `}${value.text}${hasComma ? ',' : ''}`;
    })
    .join('\n');

/** The search term for a value. @param path  Names as JSON strings, and indexes. @param value  A JSON scalar. */
export function searchTerm(root: string, path: readonly string[], value: string): string {
  const segments = path.map((segment) => /^"([A-Za-z_][\w-]*)"$/.exec(segment)?.[1] ?? segment);
  return `${[root, ...segments].join('.')}:${value}`;
}
