/** A value with every property. It follows types, constants, examples, patterns and lower bounds, but not conditions. */
import { type Budget, checkDepth } from '../budget';
import { isJsonArray, isJsonObject, JsonNumber, type JsonValue } from '../json';
import type { SchemaNode } from './node';

const REPEATS_MAX = 100;
const FORMATS: ReadonlyMap<string | undefined, string> = new Map([
  ['date-time', '2026-05-01T12:00:00Z'],
  ['date', '2026-05-01'],
  ['time', '12:00:00Z'],
  ['email', 'name@example.com'],
  ['uri', 'https://example.com/'],
  ['uuid', '00000000-0000-0000-0000-000000000000'],
]);

function givenValue({ json }: SchemaNode): JsonValue | undefined {
  if (!isJsonObject(json)) return undefined;
  const [first] = ['examples', 'enum'].flatMap((name) => {
    const list = json.get(name);
    return isJsonArray(list) ? list.slice(0, 1) : [];
  });
  return json.has('const') ? json.get('const') : (json.get('default') ?? first);
}

/** undefined for a schema that contains itself. */
export function exampleValue(
  node: SchemaNode,
  budget: Budget,
  open: readonly SchemaNode[] = [],
): JsonValue | undefined {
  budget.spend(20 + open.length);
  checkDepth(open.length, 'the example');
  if (open.includes(node)) return undefined;
  const given = givenValue(node);
  if (given !== undefined) return given;
  const of = (inner: SchemaNode): JsonValue | undefined => exampleValue(inner, budget, [...open, node]);
  const branches = node.oneOf ?? node.anyOf ?? [];
  const branch = branches.find(({ types }) => types?.[0] !== 'null') ?? branches[0];
  const parts = [...node.references.map(({ target }) => target), ...(node.allOf ?? []), branch].flatMap(
    (part) => part ?? [],
  );
  const own = ownValue(node, of, budget);
  const values = [own, ...parts.map(of)].filter((value) => value !== undefined);
  if (values.length === 0) return parts.length === 0 ? null : undefined;
  return values.every(isJsonObject) ? new Map(values.flatMap((value) => [...value])) : values.at(-1);
}

function ownValue(
  { array, number, object, string, types }: SchemaNode,
  of: (inner: SchemaNode) => JsonValue | undefined,
  budget: Budget,
): JsonValue | undefined {
  const repeats = (count = 0): number => Math.min(count, REPEATS_MAX);
  switch (
    types?.find((type) => type !== 'null') ??
    types?.[0] ??
    (object ? 'object' : array ? 'array' : '')
  ) {
    case 'object':
      return new Map(
        [...(object?.properties ?? [])].flatMap(([name, inner]) => {
          const value = inner.json === false ? undefined : of(inner);
          return value === undefined ? [] : [[name, value] as const];
        }),
      );
    case 'array': {
      const tuple = (array?.tuple ?? []).map((inner) => of(inner) ?? null);
      const item = array?.rest === undefined || array.rest.json === false ? undefined : of(array.rest);
      const count = item === undefined ? 0 : repeats(Math.max(0, (array?.minItems ?? 1) - tuple.length));
      budget.spend(count);
      return [...tuple, ...Array.from({ length: count }, () => item!)];
    }
    case 'string': {
      const lengthMin = repeats(string?.minLength);
      const plain = FORMATS.get(string?.format) ?? 'x'.repeat(lengthMin);
      const pattern = string?.pattern;
      if (pattern === undefined || pattern.problem !== null || pattern.test(plain, budget)) return plain;
      return pattern.example(lengthMin, budget) ?? plain;
    }
    case 'number':
    case 'integer': {
      const below = number?.exclusiveMinimum ?? (number?.isMinimumExclusive ? number.minimum : undefined);
      if (below !== undefined && Math.abs(below.value) < 2 ** 53)
        return new JsonNumber(`${Math.floor(below.value) + 1}`);
      return (
        number?.minimum ??
        (number?.maximum && number.maximum.value < 0 ? number.maximum : new JsonNumber('0'))
      );
    }
    case 'boolean':
      return false;
    case 'null':
      return null;
    default:
      return undefined;
  }
}
