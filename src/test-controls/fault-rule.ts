/**
 * Parses fault rules given in an option, in JSON or in YAML. A rule selects requests, and says what happens
 * to them and how often.
 */

import { apis, type ErrorCode, errorCodes } from '../../protocol';
import { durationMs } from '../text/duration';
import { nearest } from '../text/suggest';

export interface FaultRule {
  /** Kafka's names, such as `Produce`; every API when left out. */
  readonly api?: string | readonly string[];
  readonly topic?: string;
  readonly partition?: number;
  readonly group?: string;
  readonly transaction?: string;
  readonly clientId?: string;
  /** Number of a connection, as a recording shows it. */
  readonly connection?: number;
  /** Only on this broker. */
  readonly node?: number;
  /** Disk fault: the disk has no free space, its operations fail, or they take `delay` longer. */
  readonly disk?: 'full' | 'failing' | 'slow';
  /** Network fault: drops (`silence`) or delays (`delay`) traffic between two brokers of this process. */
  readonly link?: readonly [number, number];

  /** Name of the error to return instead of processing the request. */
  readonly error?: string;
  /** Close the connection without processing the request. */
  readonly close?: boolean;
  /** Neither process the request nor respond. */
  readonly silence?: boolean;
  /** Process the request, then close the connection instead of responding. */
  readonly loseAnswer?: boolean;
  /** Delay before the request is processed: milliseconds, or a duration such as `2s`. */
  readonly delay?: number | string;
  /** The throttle time to report in the response. */
  readonly throttle?: number | string;

  /** Number of matching requests to let through first. */
  readonly skip?: number;
  /** Number of requests to affect before the rule expires; unlimited by default. */
  readonly times?: number;
  /** From 0 to 1, drawn from `seed`. */
  readonly probability?: number;
  readonly seed?: number;
}

export type FaultAction = 'error' | 'close' | 'silence' | 'loseAnswer' | 'none';

/** A parsed and validated rule. */
export interface Fault {
  readonly subject: 'request' | 'disk' | 'link';
  /** null: every API. */
  readonly apiKeys: ReadonlySet<number> | null;
  readonly rule: FaultRule;
  readonly action: FaultAction;
  readonly errorCode: ErrorCode;
  readonly delayMs: number;
  readonly throttleMs: number;
}

const texts = ['topic', 'group', 'transaction', 'clientId'] as const;
const counts = ['partition', 'connection', 'node', 'skip', 'times', 'seed'] as const;
const actions = ['error', 'close', 'silence', 'loseAnswer'] as const;
const often: readonly string[] = ['skip', 'times', 'probability', 'seed'];
const names: readonly string[] = [
  'api',
  ...texts,
  ...counts,
  'probability',
  'disk',
  'link',
  ...actions,
  'delay',
  'throttle',
];
/** The fields that are allowed in disk and network faults. */
const namesOf = {
  disk: ['disk', 'node', 'delay', ...often],
  link: ['link', 'silence', 'delay'],
} as const;
const diskFaults: readonly unknown[] = ['full', 'failing', 'slow'];

/** Returns the fault, or one line per error. */
export function readFault(rule: unknown): Fault | readonly string[] {
  if (typeof rule !== 'object' || rule === null || Array.isArray(rule))
    return ["a fault is an object, such as { api: 'Produce', error: 'NOT_LEADER_OR_FOLLOWER' }"];
  const given = rule as Readonly<Record<string, unknown>>;
  const problems: string[] = [];
  const wrong = (name: string, expected: string): void => {
    problems.push(`${name}: ${JSON.stringify(given[name])}: expected ${expected}`);
  };
  for (const name of Object.keys(given))
    if (!names.includes(name)) problems.push(`${name}: unknown field${hint(name, names)}`);
  for (const name of texts)
    if (given[name] !== undefined && typeof given[name] !== 'string') wrong(name, 'text');
  for (const name of counts) {
    const value = given[name];
    if (value !== undefined && !(Number.isInteger(value) && (value as number) >= 0))
      wrong(name, 'a whole number of at least 0');
  }
  const { probability } = given;
  if (probability !== undefined && !(typeof probability === 'number' && probability >= 0 && probability <= 1))
    wrong('probability', 'a number from 0 to 1');
  for (const name of ['close', 'silence', 'loseAnswer'])
    if (given[name] !== undefined && typeof given[name] !== 'boolean') wrong(name, 'true or false');

  const subject = given.disk !== undefined ? 'disk' : given.link !== undefined ? 'link' : 'request';
  if (subject !== 'request') {
    const allowed: readonly string[] = namesOf[subject];
    for (const name of Object.keys(given))
      if (names.includes(name) && !allowed.includes(name))
        problems.push(`${name}: cannot be combined with ${subject}`);
  }
  if (subject === 'disk' && !diskFaults.includes(given.disk)) wrong('disk', 'full, failing or slow');
  if (subject === 'link' && !isPair(given.link)) wrong('link', 'the ids of two brokers, such as [0, 1]');

  const ordered = actions.filter((name) => given[name] !== undefined && given[name] !== false);
  const delayMs = durationMs(given.delay ?? 0);
  const throttleMs = durationMs(given.throttle ?? 0);
  if (delayMs === null) wrong('delay', 'milliseconds, or a duration such as 200ms, 5s, 2m');
  if (throttleMs === null) wrong('throttle', 'milliseconds, or a duration such as 200ms, 5s, 2m');
  if (ordered.length > 1)
    problems.push(`${ordered.join(' and ')}: a fault can have only one of these actions`);
  const isDone = ordered.length > 0 || delayMs !== 0 || throttleMs !== 0;
  if (subject === 'request' && !isDone)
    problems.push(`the fault has no action: add one of ${[...actions, 'delay', 'throttle'].join(', ')}`);
  if (subject === 'link' && !isDone) problems.push('the fault has no action: add silence or delay');
  if (given.disk === 'slow' && delayMs === 0) problems.push('disk: slow: add a delay');
  if (given.disk === 'full') problems.push(...fullDiskProblems(given));
  const error = errorCodes.find(({ name, code }) => code !== 0 && name === given.error);
  if (given.error === 'NONE') problems.push('error: NONE is not an error; leave the field out');
  else if (given.error !== undefined && error === undefined)
    wrong('error', `the name of a Kafka error${hint(given.error, errorCodes.map(nameOf))}`);
  const apiKeys = apiKeysOf(given.api, problems);
  if (problems.length > 0) return problems;
  return {
    subject,
    apiKeys,
    rule: given as FaultRule,
    action: ordered[0] ?? 'none',
    errorCode: error?.code ?? 0,
    delayMs: delayMs!,
    throttleMs: throttleMs!,
  };
}

/** These fields count disk operations, most of which need no new space, so a client would rarely see a hit. */
function fullDiskProblems(given: Readonly<Record<string, unknown>>): readonly string[] {
  return Object.entries({ skip: 0, times: undefined, probability: 1 })
    .filter(([name, neutral]) => given[name] !== undefined && given[name] !== neutral)
    .map(
      ([name]) =>
        `${name}: cannot be combined with disk: full, because most writes go to space that is already allocated. ` +
        `Remove the fault to free the disk, or use ${name} with api: Produce and error: KAFKA_STORAGE_ERROR`,
    );
}

const isPair = (value: unknown): boolean =>
  Array.isArray(value) && value.length === 2 && value.every((each) => Number.isInteger(each) && each >= 0);

function apiKeysOf(given: unknown, problems: string[]): ReadonlySet<number> | null {
  if (given === undefined) return null;
  const keys = new Set<number>();
  for (const name of Array.isArray(given) ? given : [given]) {
    const api = apis.find((one) => one.name.toLowerCase() === String(name).toLowerCase());
    if (api !== undefined) keys.add(api.key);
    else problems.push(`api: there is no ${String(name)}${hint(name, apis.map(nameOf))}`);
  }
  return keys;
}

const nameOf = ({ name }: { readonly name: string }): string => name;

function hint(wrong: unknown, known: readonly string[]): string {
  const meant = nearest(String(wrong), known);
  return meant === null ? '' : `; did you mean ${meant}?`;
}
