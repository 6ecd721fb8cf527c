/** The broker settings that decide which data is deleted, and which of two values keeps more. */
import { HELD_RETENTION } from '../base/held-retention';
import { brokerKeyRows } from './broker-keys';
import { booleanValue, integerValue, listElements } from './keys';

type Settings = ReadonlyMap<string, string>;

export const RETENTION_TIME = 'log.retention.ms';
export const CLEANUP_POLICY = 'log.cleanup.policy';
const CLEANER = 'log.cleaner.enable';

/** The settings that state the retention time, in the order of their precedence, and their units. */
export const retentionTimeUnitsMs: ReadonlyMap<string, number> = new Map([
  [RETENTION_TIME, 1],
  ['log.retention.minutes', 60_000],
  ['log.retention.hours', 3_600_000],
]);

/**
 * A hold is a topic setting that protects old records, and gives way to any value that is written for the broker. Only its
 * spelling tells it from the user's own setting, so Kafka and earlier releases also keep the records.
 */
export const HOLDS: Readonly<Record<string, string>> = {
  'retention.ms': HELD_RETENTION,
  'cleanup.policy': '\t',
};

export const isHold = (name: string, text: string | null | undefined): boolean =>
  typeof text === 'string' && HOLDS[name] === text;

/** In DescribeConfigs, this begins the name of the synonym that stands in for an absent setting. */
export const KEPT = 'kept.';

/** A negative limit means that there is none. */
const KEYS: readonly string[] = [
  RETENTION_TIME,
  CLEANUP_POLICY,
  CLEANER,
  'log.retention.bytes',
  'log.total.retention.bytes',
  'log.cleaner.delete.retention.ms',
  'log.cleaner.min.compaction.lag.ms',
  'offsets.retention.minutes',
];

export const isRetentionKey = (name: string): boolean =>
  KEYS.includes(name) || retentionTimeUnitsMs.has(name);

/** The retention settings among valid settings. A time in any unit becomes `log.retention.ms`. */
export function retentionIn(settings: Settings): Map<string, string> {
  const found = new Map(KEYS.flatMap((key) => (settings.has(key) ? [[key, settings.get(key)!.trim()]] : [])));
  const [key, unitMs = 1] = [...retentionTimeUnitsMs].find(([name]) => settings.has(name)) ?? [];
  if (key !== undefined && key !== RETENTION_TIME)
    found.set(RETENTION_TIME, String(Math.max(-1, integerValue(settings.get(key)!) * unitMs)));
  return found;
}

export const retentionDefaults: Settings = retentionIn(
  new Map([
    ['log.total.retention.bytes', '-1'],
    ...brokerKeyRows.flatMap(([name, , value]): [string, string][] =>
      value !== null && isRetentionKey(name) ? [[name, value]] : [],
    ),
  ]),
);

/** @param key  One that `retentionIn` returns. */
export const defaultRetention = (key: string): string => retentionDefaults.get(key)!;

export const isOlderThanDefault = (timestamp: number, nowMs: number): boolean =>
  timestamp >= 0 && nowMs - timestamp > Number(defaultRetention(RETENTION_TIME));

/**
 * The value that deletes nothing which either of the two keeps; `one` if that does. For the policies `compact` and `delete`,
 * it is the empty policy.
 */
export function keepingMore(key: string, one: string, other: string): string {
  if (key === CLEANER) return booleanValue(one) && !booleanValue(other) ? other : one;
  if (key === CLEANUP_POLICY) {
    const common = listElements(one).filter((policy) => listElements(other).includes(policy));
    return common.length === listElements(one).length ? one : common.join();
  }
  const limitOf = (text: string): number =>
    integerValue(text) < 0 ? Number.POSITIVE_INFINITY : integerValue(text);
  return limitOf(other) > limitOf(one) ? other : one;
}

const keepingAll = (key: string): string => (key === CLEANUP_POLICY ? '' : key === CLEANER ? 'false' : '-1');

/** Whether the line `name=value` keeps data that `settings` delete. An unknown or invalid value may mean any other. */
export function mayKeepMore(name: string, value: string | null, settings: Settings): boolean {
  const form = [CLEANUP_POLICY, CLEANER].includes(name)
    ? /^(?:true|false|delete|compact|[\s,])+$/
    : /^-?\d+$/;
  const [line] = retentionIn(new Map([[name, form.test(value ?? '') ? value! : keepingAll(name)]]));
  const [[key, wanted], current] = [line!, new Map([...retentionDefaults, ...retentionIn(settings)])];
  // Without a limit, the policy `delete` deletes nothing.
  const hasLimit = [RETENTION_TIME, 'log.retention.bytes'].some((limit) => Number(current.get(limit)) >= 0);
  const applied = hasLimit ? current.get(key)! : current.get(key)!.replace('delete', '');
  return keepingMore(key, applied, wanted) !== applied;
}

/** Follows advice to write a broker's or topic's setting. It ignores the current value, because a written one also ends holds. */
export function lossWarning(key: string, value: string | null): string {
  if (![key, `log.${key}`].some(isRetentionKey) || value?.trim() === keepingAll(key)) return '';
  return /compact|true/i.test(value ?? '')
    ? ` (Setting ${key} can begin compaction, which deletes all but the last record of each key, and rejects records without a key.)`
    : ` (Setting ${key} can shorten the retention, which deletes data that has been kept so far.)`;
}
