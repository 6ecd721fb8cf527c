/** `npm run fuzz -- search`: random queries of the console against random records. Exits with 1 at the first problem. */
import assert from 'node:assert/strict';
import { buildBatch, RecordCursor } from '../../protocol/batch';
import { changeOf } from '../../src/services/console/server/changes';
import { ConsoleError } from '../../src/services/console/server/errors';
import { jsonAt } from '../../src/services/console/server/json-path';
import { Matcher } from '../../src/services/console/server/matcher';
import { parseQuery } from '../../src/services/console/server/query';
import { StoredRecord } from '../../src/services/console/server/stored-record';
import { unwrapJson } from '../../src/text/embedded-json';
import { readOptions } from '../support/options';

const values = readOptions({ count: 'number', seed: 'number' });
let state = (values.seed ?? 1) >>> 0;
function below(bound: number): number {
  state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
  return Math.floor((state / 2 ** 32) * bound);
}
const pick = <T>(items: readonly T[]): T => items[below(items.length)]!;
const several = <T>(max: number, make: () => T): T[] => Array.from({ length: below(max + 1) }, make);

const words = [
  'a',
  'B',
  'é',
  'É',
  'ß',
  '😀',
  '7',
  '7.0',
  '0.5',
  'a=',
  '-1',
  'null',
  'a b',
  'a/b',
  '"',
  '\\',
  '\n',
  '}',
  'op',
  'source',
  'ask',
  'A\u017f\u212a',
  'ς',
  'Σ',
  '41',
  '注文',
];
const syntax = [
  'key',
  'value',
  'header',
  'time',
  'offset',
  '.',
  ':',
  '~',
  '>',
  '<=',
  '/',
  '/i',
  '-',
  ' ',
  '(',
  '!=',
  "'",
  '0x37',
  '*',
  '{9}',
  '[',
  '\ud800',
];

function randomValue(depth: number): unknown {
  const kind = below(depth === 0 ? 3 : 6);
  if (below(40) === 0) return pick([{ $numberInt: '7' }, JSON.stringify({ [pick(words)]: pick(words) })]);
  if (kind < 3) return pick([pick(words), pick(words) + pick(words), 7, -1, 0.5, null, true]);
  if (kind === 3) return several(3, () => randomValue(depth - 1));
  return Object.fromEntries(several(4, () => [pick(words), randomValue(depth - 1)]));
}

/** As different producers write it: indented or not, with or without escapes. */
function jsonOf(value: unknown): Buffer {
  const text = JSON.stringify(value, null, below(2));
  const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  if (below(10) === 0) return Buffer.from(text.replace(/(?<!\\)[aBkop]/g, escaped));
  return Buffer.from(
    below(2) === 0 ? text : text.replace(/[=\u0080-\uffff]/g, escaped).replaceAll('/', '\\/'),
  );
}

/** An expression that is likely to match `text`, with parts that a match need not contain. */
function randomExpression(text: string, depth = 2): string {
  const other = (): string => pick(['zz', 'a', 'op', '7']);
  const literal = (character: string): string => character.replace(/[\\^$.*+?()[\]{}|/]/, '\\$&');
  const characters = [...text];
  let expression = '';
  while (characters.length > 0) {
    if (depth > 0 && below(6) === 0) {
      const inner = randomExpression(characters.splice(0, 1 + below(4)).join(''), depth - 1);
      const branches = pick([inner, `${inner}|${other()}`, `${other()}|${inner}`, `${other()}|.*`]);
      expression += `(${pick(['', '?:', '?i:', `?P<name${below(1e6)}>`])}${branches})${pick(['', '', '+'])}`;
      continue;
    }
    const character = characters.shift()!;
    const code = character.codePointAt(0)!;
    const forms = [
      '.',
      `[${literal(character)}${other()}]`,
      `[]${literal(character)}[:digit:]zz]`,
      `\\x{${code.toString(16)}}`,
      `\\x${code.toString(16)}`,
      `\\${code.toString(8).padStart(3, '0')}`,
      `\\Q${character}\\E`,
      `(?i)${literal(character.toUpperCase().toLowerCase())}`,
      `${literal(character)}${pick(['+', '{1}', '{1,2}', '*?'])}`,
    ];
    expression += below(4) === 0 ? pick(forms) : literal(character);
    const absent = pick(['z', '😀', '(zz)', '(z|y)', '\\Qz\\E', 'z(?i)', 'z\\Q\\E', 'z+(?i)', '\\pN', '\\.']);
    if (below(8) === 0) expression += absent + pick(['?', '*', '{0}', '{0,2}']);
  }
  return below(10) === 0 ? `${other()}|${expression}` : expression;
}

function patternQuery(value: unknown): string {
  const [name, member] = (typeof value === 'object' && pick(Object.entries(value ?? {}))) || ['0', value];
  const json = unwrapJson(JSON.stringify(member));
  const characters = [...(json.startsWith('"') ? JSON.parse(json) : json)];
  const text = characters.splice(below(characters.length), 1 + below(8)).join('');
  const field = pick(['', 'value:', 'key:', `value.${JSON.stringify(name)}:`, 'value.*~']);
  const isFolded = below(3) === 0;
  return `${field}/${randomExpression(isFolded ? text.toUpperCase().toLowerCase() : text)}/${isFolded ? 'i' : ''}`;
}

function randomQuery(value: unknown): string {
  if (below(3) === 0)
    return below(4) === 0 ? `${patternQuery(value)} ${randomQuery(value)}` : patternQuery(value);
  if (below(3) === 0) return several(10, () => pick(pick([words, syntax]))).join('');
  const operand = (): string => (below(2) === 0 ? pick(words) : JSON.stringify(pick(words)));
  const field = pick(['key', 'value', `value.${operand()}`, 'value.0', 'value.*', `header.${operand()}`]);
  return below(4) === 0 ? operand() : `${field}${pick([':', ':', '~', '>', '<='])}${operand()}`;
}

/** Returns whether the query is valid and matches. */
function check(query: string, value: unknown, bytes: Buffer): boolean {
  const name = pick(words);
  const expected =
    value !== null && typeof value === 'object' ? (value as Record<string, unknown>)[name] : undefined;
  const [found] = [...jsonAt(bytes, [name])].filter(Boolean);
  if (!Array.isArray(value) || /^\d+$/.test(name))
    assert.deepEqual(found === undefined ? undefined : JSON.parse(found), expected, `the value at ${name}`);
  const damaged = bytes.subarray(0, below(bytes.length));
  Array.from(jsonAt(damaged, [name, '0']));
  changeOf({ bytes: damaged }, { bytes }, { bytes: damaged }, 8);

  let matcher: Matcher;
  try {
    matcher = new Matcher(parseQuery(query), 0, false);
  } catch (error) {
    if (error instanceof ConsoleError) return false;
    throw error;
  }
  const headers = [{ key: pick(words), value: below(4) === 0 ? null : Buffer.from(pick(words)) }];
  const key = below(4) === 0 ? null : Buffer.from(pick(words));
  // The prefilter remembers where it has found something, so it first sees other records.
  const earlier = several(2, () => ({ timestamp: 0, key: null, value: Buffer.from(pick(words)) }));
  const batch = buildBatch({ records: [...earlier, { timestamp: 0, key, value: bytes, headers }] });
  const isCandidate = matcher.prefilter === undefined ? () => true : matcher.prefilter(batch);
  const cursor = new RecordCursor();
  cursor.open(batch, 0, Number.POSITIVE_INFINITY);
  let isKept = false;
  for (let at = 0; at <= earlier.length && cursor.next(); at++)
    isKept = isCandidate?.(cursor.startAt, cursor.endAt, cursor) ?? false;
  if (!matcher.matches(new StoredRecord({ topic: 't', partition: 0 }, 'record', batch, cursor))) return false;
  assert(isKept, 'the prefilter drops a matching record');
  return true;
}

const count = values.count ?? 100_000;
let matches = 0;
for (let at = 0; at < count; at++) {
  const value = randomValue(3);
  const query = randomQuery(value);
  const bytes = jsonOf(value);
  try {
    if (check(query, value, bytes)) matches++;
  } catch (error) {
    throw new Error(`Query ${JSON.stringify(query)} on ${bytes}`, { cause: error });
  }
}
console.log(JSON.stringify({ count, matches }));
