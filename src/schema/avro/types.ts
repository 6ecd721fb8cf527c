/** A parsed Avro schema. Named types may form cycles. */
import type { JsonObject, JsonValue } from '../json';

export type PrimitiveKind = 'null' | 'boolean' | 'int' | 'long' | 'float' | 'double' | 'bytes' | 'string';

/** A valid logical type. `precision` and `scale` are 0 except for `decimal`. */
export interface LogicalType {
  readonly name: string;
  readonly precision: number;
  readonly scale: number;
}

interface Annotated {
  /** The attributes that the specification does not define for this kind, and those of the logical type. */
  readonly properties: JsonObject;
  readonly logical: LogicalType | null;
}

export interface Name {
  readonly simple: string;
  readonly namespace: string | null;
  readonly full: string;
}

interface Named extends Annotated {
  readonly name: Name;
  readonly doc: string | null;
  readonly aliases: readonly Name[];
}

export interface PrimitiveType extends Annotated {
  readonly kind: PrimitiveKind;
}

export interface Field {
  readonly name: string;
  type: AvroType;
  readonly doc: string | null;
  readonly defaultValue: JsonValue | undefined;
  readonly order: string;
  readonly aliases: readonly string[];
  readonly properties: JsonObject;
}

export interface RecordType extends Named {
  readonly kind: 'record';
  /** Declared as `error`, a record in all other respects. */
  readonly isError: boolean;
  readonly fields: Field[];
  readonly fieldsByName: Map<string, Field>;
}

export interface EnumType extends Named {
  readonly kind: 'enum';
  readonly symbols: readonly string[];
  readonly indexes: ReadonlyMap<string, number>;
  readonly defaultSymbol: string | null;
}

export interface FixedType extends Named {
  readonly kind: 'fixed';
  readonly size: number;
}

export interface CollectionType extends Annotated {
  readonly kind: 'array' | 'map';
  /** The items of an array or the values of a map. */
  element: AvroType;
}

export interface UnionType extends Annotated {
  readonly kind: 'union';
  readonly branches: AvroType[];
  /** By `typeName`. */
  readonly indexes: ReadonlyMap<string, number>;
}

export type NamedType = RecordType | EnumType | FixedType;
export type AvroType = PrimitiveType | NamedType | CollectionType | UnionType;

export const isNamed = (type: AvroType): type is NamedType =>
  type.kind === 'record' || type.kind === 'enum' || type.kind === 'fixed';

/** The full name or the kind: what selects the branch of a union in Avro's JSON encoding. */
export const typeName = (type: AvroType): string => (isNamed(type) ? type.name.full : type.kind);

/** An alias as Java compares and sorts it: one without a namespace has a leading dot if its type has a namespace. */
export const qualifiedAlias = ({ name }: NamedType, alias: Name): string =>
  alias.namespace === null && name.namespace !== null ? `.${alias.full}` : alias.full;

/** Shortens users' text for a message. */
export const excerpt = (text: string): string => (text.length > 100 ? `${text.slice(0, 100)}...` : text);

/** Lists the first few of many names. */
export function listNames(names: Iterable<string>): string {
  const listed: string[] = [];
  for (const name of names) {
    if (listed.length === 10) return `${listed.join(', ')}, ...`;
    listed.push(excerpt(name));
  }
  return listed.join(', ');
}
