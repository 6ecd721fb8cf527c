/** `npm run fuzz -- search`: random queries of the console against random records. Exits with 1 at the first problem. */
import assert from 'node:assert/strict';
import { buildBatch, RecordCursor } from '../../protocol/batch';
import { changeOf } from '../../src/services/console/server/changes';
import { ConsoleError } from '../../src/services/console/server/errors';
import { jsonAt } from '../../src/services/console/server/json-path';
import { Matcher } from '../../src/services/console/server/matcher';
import { parseQuery } from '../../src/services/console/server/query';
import { StoredRecord } from '../../src/services/console/server/stored-record';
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
  if (kind < 3) return pick([pick(words), pick(words) + pick(words), 7, -1, 0.5, null, true]);
  if (kind === 3) return several(3, () => randomValue(depth - 1));
  return Object.fromEntries(several(4, () => [pick(words), randomValue(depth - 1)]));
}

/** As different producers write it: indented or not, with or without escapes. */
function jsonOf(value: unknown): Buffer {
  const text = JSON.stringify(value, null, below(2));
  const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return Buffer.from(
    below(2) === 0 ? text : text.replace(/[=\u0080-\uffff]/g, escaped).replaceAll('/', '\\/'),
  );
}

function randomQuery(): string {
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
  const batch = buildBatch({
    records: [{ timestamp: 0, key: below(4) === 0 ? null : Buffer.from(pick(words)), value: bytes, headers }],
  });
  const cursor = new RecordCursor();
  cursor.open(batch, 0, Number.POSITIVE_INFINITY);
  cursor.next();
  if (!matcher.matches(new StoredRecord({ topic: 't', partition: 0 }, 'record', batch, cursor))) return false;
  const isKept =
    matcher.prefilter === undefined || matcher.prefilter(batch)?.(cursor.startAt, cursor.endAt, cursor);
  assert(isKept, 'the prefilter drops a matching record');
  return true;
}

const count = values.count ?? 100_000;
let matches = 0;
for (let at = 0; at < count; at++) {
  const [query, value] = [randomQuery(), randomValue(3)];
  const bytes = jsonOf(value);
  try {
    if (check(query, value, bytes)) matches++;
  } catch (error) {
    throw new Error(`Query ${JSON.stringify(query)} on ${bytes}`, { cause: error });
  }
}
console.log(JSON.stringify({ count, matches }));
