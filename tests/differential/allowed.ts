/**
 * Parses `allowed.txt`, the intended differences: below a heading that quotes a row of docs/reference/differences.md,
 * lines of the form
 *
 *     API VERSIONS PATH: KAFKA -> OURS [in SCENARIO...] [sometimes]
 *
 * Brackets in PATH name an element of a list; empty ones match any element. `*` in PATH, KAFKA and OURS
 * matches anything, and `<own key>` the name of any setting that Kafka lacks. The path `(outcome)`, which `*`
 * does not match, is for the outcome of the whole request. An unused line fails the run, unless it has
 * `sometimes`: for differences that depend on chance, such as the order of a hash table.
 */
import { ownKeys } from '../../src/config/own-keys';
import { ownTopicKeys } from '../../src/config/topic-keys';
import { type Difference, OUTCOME } from './compare';

export interface Allowance {
  readonly line: number;
  /** Words of the row of docs/reference/differences.md that explains it. */
  readonly row: string;
  readonly text: string;
  readonly isSometimes: boolean;
  readonly scenarios: readonly string[];
  matches(location: Location, difference: Difference): boolean;
}

export interface Location {
  readonly scenario: string;
  readonly api: string;
  readonly version: number;
}

export function parseAllowed(text: string): readonly Allowance[] {
  const allowances: Allowance[] = [];
  let row = '';
  for (const [index, raw] of text.split('\n').entries()) {
    const line = raw.replace(/^#.*$/, '').trim();
    if (line === '') continue;
    const heading = /^\[(.+)\]$/.exec(line);
    if (heading !== null) row = heading[1]!;
    else if (row === '')
      throw new Error(`allowed.txt:${index + 1}: no row of docs/reference/differences.md above it`);
    else allowances.push(parseAllowance(line, index + 1, row));
  }
  return allowances;
}

const ALLOWANCE = /^(\S+) (\S+) (.+?): (.+?) -> (.+?)(?: in ([\w -]+?))?( sometimes)?$/;

function parseAllowance(text: string, line: number, row: string): Allowance {
  const parts = ALLOWANCE.exec(text);
  if (parts === null) throw new Error(`allowed.txt:${line}: cannot read ${text}`);
  const [, api, versions, path, kafka, ours, scenarios, sometimes] = parts;
  const [low, high] = rangeOf(versions!);
  const [isPath, isKafka, isOurs] = [pathPatternOf(path!), patternOf(kafka!), patternOf(ours!)];
  const only = scenarios === undefined ? [] : scenarios.split(' ');
  return {
    line,
    row,
    text,
    isSometimes: sometimes !== undefined,
    scenarios: only,
    matches: (location, difference) =>
      (api === '*' || location.api === api) &&
      location.version >= low &&
      location.version <= high &&
      (only.length === 0 || only.includes(location.scenario)) &&
      (path !== '*' || difference.path !== OUTCOME) &&
      isPath.test(difference.path) &&
      isKafka.test(difference.kafka) &&
      isOurs.test(difference.ours),
  };
}

/** `v4`, `v4-9`, `v4+` or `*`. */
function rangeOf(text: string): readonly [number, number] {
  if (text === '*') return [-1, Number.POSITIVE_INFINITY];
  const parts = /^v(\d+)(?:-(\d+)|(\+))?$/.exec(text);
  if (parts === null) throw new Error(`allowed.txt: ${text} names no versions`);
  const low = Number(parts[1]);
  return [low, parts[3] !== undefined ? Number.POSITIVE_INFINITY : Number(parts[2] ?? low)];
}

const patternOf = (text: string): RegExp => new RegExp(`^${escaped(text)}$`, 's');

/** Empty brackets take any element. */
const pathPatternOf = (text: string): RegExp =>
  new RegExp(`^${text.split('[]').map(escaped).join('\\[[^\\]]*\\]')}$`, 's');

const quoted = (text: string): string => text.replace(/[.+?^${}()|[\]\\]/g, '\\$&');

/** Our own settings by name, so that a new one needs no line in allowed.txt. */
const OWN_KEY = `(?:${[...ownKeys.map(([name]) => name), ...ownTopicKeys].map(quoted).join('|')})`;

const escaped = (text: string): string => quoted(text).replaceAll('*', '.*').replaceAll('<own key>', OWN_KEY);
