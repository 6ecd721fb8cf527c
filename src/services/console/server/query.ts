/** The grammar of the search box. A query is data: nothing in it is run as code, and its regular expressions are RE2's. */
import { compilePattern, type Pattern } from '../../../text/regex/re2';
import { invalid } from './errors';
import { contentOf } from './json-path';

export type Operator = ':' | '~' | '>' | '>=' | '<' | '<=';

export interface Term {
  readonly isNegated: boolean;
  readonly field: 'any' | 'key' | 'value' | 'header' | 'offset' | 'partition' | 'time';
  /** Into the JSON of a key or value, or the name of a header. */
  readonly path: readonly string[];
  readonly operator: Operator;
  readonly text: string;
  /** A quoted `null` or number is only text. */
  readonly isQuoted: boolean;
  readonly pattern: Pattern | null;
}

const QUERY_LENGTH_MAX = 4_096;
const TERMS_MAX = 16;
/** Searching for a text takes time in proportion to its length at worst. */
const CONTAINED_LENGTH_MAX = 256;

const STRING = String.raw`"(?:[^"\\]|\\.)*"`;
const SEGMENT = String.raw`\.(?:${STRING}|[^\s".:~<>=![]+)|\[(?:\d+|\*)\]`;
const FIELD = new RegExp(
  `^(key|value|headers?|offset|partition|time)((?:${SEGMENT})*)(:|~|[<>!=]=|[<>=])`,
  'is',
);
const OPERAND = new RegExp(
  String.raw`^(?:(${STRING}|'[^']*'(?=\s|$))|/((?:[^/\\]|\\.)+)/(i?)(?=\s|$)|(\S*))`,
  's',
);

function unquoted(text: string): string {
  if (/^'.*'$/s.test(text)) return text.slice(1, -1);
  try {
    return text.startsWith('"') ? JSON.parse(text) : text;
  } catch {
    throw invalid(`query: ${text} is not a complete JSON string`);
  }
}

function patternOf(expression: string, flags: string): Pattern {
  const alone = compilePattern(expression);
  const pattern =
    typeof alone === 'string' ? alone : compilePattern(`(?s:.*)(?${flags}:${expression})(?s:.*)`);
  if (typeof pattern === 'string') throw invalid(`query: /${expression}/ is not valid: ${pattern}`);
  return pattern;
}

/** @throws ConsoleError */
export function parseQuery(query: string): Term[] {
  if (query.length > QUERY_LENGTH_MAX)
    throw invalid(`query: it is longer than ${QUERY_LENGTH_MAX} characters`);
  const terms: Term[] = [];
  for (let rest = query.trim(); rest !== ''; rest = rest.trimStart()) {
    const [conjunction, name] = /^(AND|&&|OR|\|\||NOT)\s+(?=\S)/.exec(rest) ?? [];
    if (name === 'OR' || name === '||')
      throw invalid('query: there is no OR; use a regular expression, as in key:/^(7|8)$/');
    if (name === 'NOT') throw invalid('query: to negate a term, write - before it, as in -key:7');
    rest = rest.slice(conjunction?.length ?? 0);
    if (terms.length === TERMS_MAX) throw invalid(`query: it has more than ${TERMS_MAX} terms`);
    const hasMinus = /^-[^\s\d]/.test(rest);
    if (hasMinus) rest = rest.slice(1);
    const [prefix = '', written = 'any', segments = '', sign = '~'] = FIELD.exec(rest) ?? [];
    const field = written.toLowerCase().replace(/s$/, '');
    const operator = ['=', '==', '!='].includes(sign) ? ':' : sign;
    const isNegated = hasMinus !== (sign === '!=');
    const [operand, quoted, expression, flags, word] = OPERAND.exec(rest.slice(prefix.length))!;
    rest = rest.slice(prefix.length + operand.length);
    if (operand === '') throw invalid(`query: a value is missing after ${prefix}`);
    const path = [...segments.matchAll(new RegExp(SEGMENT, 'gs'))].map(([segment]) =>
      unquoted(segment.startsWith('[') ? segment.slice(1, -1) : segment.slice(1)),
    );
    const isPosition = ['offset', 'partition', 'time'].includes(field);
    if (field === 'header' && path.length === 0)
      throw invalid('query: name the header, as in header.trace:abc');
    if (isPosition && (path.length > 0 || operator === '~' || expression !== undefined))
      throw invalid(`query: compare ${field} with :, <, <=, > or >=`);
    if (expression !== undefined && operator !== ':' && operator !== '~')
      throw invalid(`query: ${operator} takes no regular expression`);
    const text = expression ?? unquoted(quoted ?? word!);
    if (operator === '~' && expression === undefined && text.length > CONTAINED_LENGTH_MAX)
      throw invalid(`query: a text to look for may have ${CONTAINED_LENGTH_MAX} characters`);
    terms.push({
      isNegated,
      field: field as Term['field'],
      // Names of headers often contain dots.
      path: field === 'header' ? [path.join('.')] : path,
      operator: operator as Operator,
      text,
      isQuoted: quoted !== undefined,
      pattern: expression === undefined ? null : patternOf(expression, flags!),
    });
  }
  return terms;
}

/** The Changes view shows a key as `id=7`, so that word also stands for `key.id:7`. null for other terms. */
export function keyColumnOf(term: Term): Term | null {
  const [, name, value] =
    (term.field === 'any' && term.pattern === null && /^(\w+)=(.+?),?$/s.exec(term.text)) || [];
  if (name === undefined) return null;
  const isQuoted = /^".*"$/s.test(value!);
  return { ...term, field: 'key', path: [name], operator: ':', text: contentOf(value!), isQuoted };
}

const VERBS = { ':': 'is', '~': 'contains', '>': '>', '>=': '≥', '<': '<', '<=': '≤' } as const;

/** For a search without matches, whose user may have meant something else. */
export function meaningOf({ field, isNegated, isQuoted, operator, path, pattern, text }: Term): string {
  const subject = field === 'any' ? 'the key, the value or a header' : [field, ...path].join('.');
  const test = pattern === null ? `${VERBS[operator]} ${JSON.stringify(text)}` : `matches /${text}/`;
  const isBare = pattern === null && !isQuoted;
  const hint =
    isBare && field === 'any' && /^[a-z_][\w.]*(?:[:=<>]|!=)/i.test(text)
      ? `; for a field, write value.${text}${/[:=<>]$/.test(text) ? '… without a space' : ''}`
      : isBare && text.includes('*')
        ? '; * is not a wildcard, but ~ means "contains"'
        : pattern === null && operator === ':' && /[a-z]/i.test(text) && field !== 'time'
          ? ', in this case; ~ ignores case'
          : '';
  return `${isNegated ? 'not: ' : ''}${subject} ${test}${hint}`;
}
