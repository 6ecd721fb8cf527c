/** Types of configuration keys, and the parser of their values. Values stay text, so that int64 is exact. */
import { choiceOf, exceededBound, type Rule } from './rules';

export type ConfigType =
  'BOOLEAN' | 'STRING' | 'INT' | 'SHORT' | 'LONG' | 'DOUBLE' | 'LIST' | 'CLASS' | 'PASSWORD';

export type UpdateMode = 'read-only' | 'cluster-wide' | 'per-broker';

export interface ConfigKey {
  readonly name: string;
  readonly type: ConfigType;
  readonly defaultValue: string | null;
  readonly rule: Rule;
  readonly updateMode: UpdateMode;
}

export type BrokerKeyRow = readonly [
  name: string,
  type: ConfigType,
  defaultValue: string | null,
  rule: Rule,
  updateMode: UpdateMode,
];

/** ConfigType numbers of DescribeConfigs. */
export const configTypeCode: Record<ConfigType, number> = {
  BOOLEAN: 1,
  STRING: 2,
  INT: 3,
  SHORT: 4,
  LONG: 5,
  DOUBLE: 6,
  LIST: 7,
  CLASS: 8,
  PASSWORD: 9,
};

const integerBounds: Partial<Record<ConfigType, readonly [bigint, bigint]>> = {
  SHORT: [-(2n ** 15n), 2n ** 15n - 1n],
  INT: [-(2n ** 31n), 2n ** 31n - 1n],
  LONG: [-(2n ** 63n), 2n ** 63n - 1n],
};

/** Elements of a LIST value, trimmed; the empty text is the empty list. */
export function listElements(value: string): string[] {
  const trimmed = value.trim();
  return trimmed === '' ? [] : trimmed.split(',').map((element) => element.trim());
}

export type ParsedValue =
  | { readonly value: string; readonly problem?: undefined }
  | { readonly value?: undefined; readonly problem: string };

/** The one spelling of a value that the rest of the code sees, or a message with value, key and reason. */
export function parseValue({ name, rule, type }: ConfigKey, text: string): ParsedValue {
  const invalid = (reason: string): ParsedValue => ({
    problem: `Invalid value ${text} for configuration ${name}: ${reason}`,
  });
  const inRange = (number: bigint | number, value: string): ParsedValue => {
    const bound = exceededBound(rule, number);
    if (bound === null) return { value };
    return invalid(`Value must be ${number < bound ? 'at least' : 'no more than'} ${bound}`);
  };
  const trimmed = text.trim();
  switch (type) {
    case 'PASSWORD':
      return { value: text };
    case 'BOOLEAN':
      return /^(true|false)$/i.test(trimmed)
        ? { value: trimmed.toLowerCase() }
        : invalid('Expected value to be either true or false');
    case 'SHORT':
    case 'INT':
    case 'LONG': {
      const [low, high] = integerBounds[type]!;
      const number = /^[+-]?\d+$/.test(trimmed) ? BigInt(trimmed) : null;
      if (number === null || number < low || number > high) return invalid(`Not a number of type ${type}`);
      return inRange(number, String(number));
    }
    case 'DOUBLE':
      if (trimmed === '' || Number.isNaN(Number(trimmed))) return invalid('Not a number of type DOUBLE');
      return inRange(Number(trimmed), trimmed.replace('e', 'E'));
    default: {
      if (rule.kind === 'non-empty' && trimmed === '') return invalid('String must be non-empty');
      const elements = type === 'LIST' ? listElements(text) : [trimmed];
      if (rule.kind !== 'choice') return { value: elements.join() };
      const chosen = elements.map((element) => choiceOf(rule, element));
      const wrong = elements[chosen.indexOf(null)];
      if (wrong === undefined) return { value: chosen.join() };
      const isGap = type === 'LIST' && wrong === '';
      return invalid(isGap ? 'An element is empty' : `String must be one of: ${rule.choices.join(', ')}`);
    }
  }
}

/** null if `value` is valid for `key`, else a message with value, key and reason. */
export const checkValue = (key: ConfigKey, value: string): string | null =>
  parseValue(key, value).problem ?? null;

/** Parses a value from the metadata, which keeps the original text. It was checked by the release that stored it. */
export const storedValue = (key: ConfigKey | undefined, text: string): string =>
  key === undefined ? text : (parseValue(key, text).value ?? text.trim());

/**
 * A valid value in the normalized form that Kafka returns in DescribeConfigs. CreateTopics and the file keep
 * the original text.
 */
export function shownValue({ type }: ConfigKey, value: string): string {
  switch (type) {
    case 'BOOLEAN':
      return value.trim().toLowerCase();
    case 'SHORT':
    case 'INT':
    case 'LONG':
      return String(BigInt(value.trim().replace(/^\+/, '')));
    case 'DOUBLE':
      return doubleText(Number(value.trim()));
    case 'LIST':
      return [...new Set(listElements(value))].join(',');
    default:
      return type === 'PASSWORD' ? value : value.trim();
  }
}

/** Java's format: `0.5`, `1.0`, `1.0E10`. */
function doubleText(number: number): string {
  const size = Math.abs(number);
  const isPlain = number === 0 || (size >= 1e-3 && size < 1e7);
  const [digits, exponent] = (isPlain ? String(number) : number.toExponential()).split('e');
  const mantissa = digits!.includes('.') ? digits! : `${digits}.0`;
  return exponent === undefined ? mantissa : `${mantissa}E${exponent.replace('+', '')}`;
}

/** A valid integer as a number, limited to +/-(2^53 - 1), which is enough for all durations and sizes. */
export function integerValue(value: string): number {
  const number = BigInt(value.trim().replace(/^\+/, ''));
  if (number > BigInt(Number.MAX_SAFE_INTEGER)) return Number.MAX_SAFE_INTEGER;
  if (number < BigInt(Number.MIN_SAFE_INTEGER)) return Number.MIN_SAFE_INTEGER;
  return Number(number);
}

export function booleanValue(value: string): boolean {
  return value.trim().toLowerCase() === 'true';
}
