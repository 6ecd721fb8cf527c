/** Derives requests from the schemas: one array has many elements, and every other one has a single element. */
import type { Api, Fields } from '../../../protocol';
import { times } from './target';

type Shape = Extract<Fields[string], { readonly shape: unknown }>['shape'];

export interface ArrayField {
  readonly api: Api;
  /** The highest supported version that has the field. */
  readonly version: number;
  /** Such as `topics.partitions`. */
  readonly path: string;
}

export interface Leaf {
  readonly name: string;
  readonly kind: Shape['kind'];
  /** The index of the element of the large array that has this field; null outside that array. */
  readonly at: number | null;
  /** It is in a further array inside that element. */
  readonly isNested: boolean;
}

function fieldsIn(fields: Fields, version: number): [name: string, shape: Shape][] {
  return Object.entries(fields).flatMap(([name, field]): [string, Shape][] => {
    if ('shape' in field) return [[name, field.shape]];
    return version >= field.since && version <= field.until ? [[name, field.type.shape]] : [];
  });
}

const child = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`);

function arrayPaths(shape: Shape, version: number, path: string): string[] {
  if (shape.kind === 'nullable') return arrayPaths(shape.of.shape, version, path);
  if (shape.kind === 'array') return [path, ...arrayPaths(shape.element.shape, version, path)];
  if (shape.kind !== 'struct') return [];
  return fieldsIn(shape.fields, version).flatMap(([name, field]) =>
    arrayPaths(field, version, child(path, name)),
  );
}

export function arrayFields(api: Api): ArrayField[] {
  const versions = new Map<string, number>();
  for (let version = api.served[0]; version <= api.served[1]; version++)
    for (const path of arrayPaths({ kind: 'struct', fields: api.request.fields }, version, ''))
      versions.set(path, version);
  return [...versions].map(([path, version]) => ({ api, version, path }));
}

/**
 * @param fixed   Values by path. They do not apply to the large array, nor to what contains it.
 * @param leafOf  The value of every other number, string, id and byte array.
 */
export function buildRequest(
  { api, path: large, version }: ArrayField,
  count: number,
  fixed: Readonly<Record<string, unknown>>,
  leafOf: (leaf: Leaf) => unknown,
): object {
  const build = (shape: Shape, path: string, name: string, at: number | null, isNested = false): unknown => {
    if (path in fixed && !`${large}.`.startsWith(`${path}.`)) return fixed[path];
    switch (shape.kind) {
      case 'nullable':
        return build(shape.of.shape, path, name, at, isNested);
      case 'array':
        if (path === large) return times(count, (index) => build(shape.element.shape, path, name, index));
        return [build(shape.element.shape, path, name, at, true)];
      case 'struct':
        return Object.fromEntries(
          fieldsIn(shape.fields, version).map(([key, field]) => [
            key,
            build(field, child(path, key), key, at, isNested),
          ]),
        );
      default:
        return leafOf({ name, kind: shape.kind, at, isNested });
    }
  };
  return build({ kind: 'struct', fields: api.request.fields }, '', '', null) as object;
}
