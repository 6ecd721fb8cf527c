/** A loaded schema. The keywords of all five drafts have one form here, and references are resolved. */
import type { Budget } from '../budget';
import type { JsonNumber, JsonValue } from '../json';
import type { Pattern } from './pattern';
import type { ValueType } from './values';

export type Draft = 4 | 6 | 7 | 2019 | 2020;
export type TypeName = ValueType | 'integer';

/** A document, or a part of one that has its own `$id`. */
export interface Resource {
  readonly uri: string;
  readonly draft: Draft;
  readonly json: JsonValue;
  readonly anchors: Map<string, JsonValue>;
  /** `$recursiveAnchor` has the empty name. */
  readonly dynamicAnchors: Map<string, SchemaNode>;
}

export interface NumberRules {
  readonly minimum: JsonNumber | undefined;
  readonly maximum: JsonNumber | undefined;
  readonly exclusiveMinimum: JsonNumber | undefined;
  readonly exclusiveMaximum: JsonNumber | undefined;
  /** Draft 4 makes `minimum` and `maximum` exclusive with a flag. */
  readonly isMinimumExclusive: boolean;
  readonly isMaximumExclusive: boolean;
  readonly multipleOf: JsonNumber | undefined;
}

export interface StringRules {
  readonly minLength: number | undefined;
  readonly maxLength: number | undefined;
  readonly pattern: Pattern | undefined;
  readonly format: string | undefined;
}

export interface ArrayRules {
  /** `prefixItems`, or an array in `items`. */
  readonly tuple: readonly SchemaNode[];
  /** Applies to the items after the tuple. */
  readonly rest: SchemaNode | undefined;
  /** `additionalItems` without `items`. It has no effect on values, but Confluent compares it. */
  readonly unusedAdditional: SchemaNode | undefined;
  /** `rest` is `additionalItems`, or follows `prefixItems`. */
  readonly hasTuple: boolean;
  readonly minItems: number | undefined;
  readonly maxItems: number | undefined;
  readonly isUnique: boolean;
  readonly contains: SchemaNode | undefined;
  readonly minContains: number;
  readonly maxContains: number;
  readonly unevaluated: SchemaNode | undefined;
}

export interface PatternProperty {
  readonly pattern: Pattern;
  readonly schema: SchemaNode;
}

export interface ObjectRules {
  readonly properties: ReadonlyMap<string, SchemaNode>;
  readonly patternProperties: readonly PatternProperty[];
  readonly additional: SchemaNode | undefined;
  readonly required: ReadonlySet<string>;
  readonly dependentRequired: ReadonlyMap<string, ReadonlySet<string>>;
  readonly dependentSchemas: ReadonlyMap<string, SchemaNode>;
  readonly propertyNames: SchemaNode | undefined;
  readonly minProperties: number | undefined;
  readonly maxProperties: number | undefined;
  readonly unevaluated: SchemaNode | undefined;
}

export const NO_ARRAY_RULES: ArrayRules = {
  tuple: [],
  rest: undefined,
  unusedAdditional: undefined,
  hasTuple: false,
  minItems: undefined,
  maxItems: undefined,
  isUnique: false,
  contains: undefined,
  minContains: 1,
  maxContains: Number.POSITIVE_INFINITY,
  unevaluated: undefined,
};

export const NO_OBJECT_RULES: ObjectRules = {
  properties: new Map(),
  patternProperties: [],
  additional: undefined,
  required: new Set(),
  dependentRequired: new Map(),
  dependentSchemas: new Map(),
  propertyNames: undefined,
  minProperties: undefined,
  maxProperties: undefined,
  unevaluated: undefined,
};

export interface Condition {
  readonly test: SchemaNode | undefined;
  readonly whenTrue: SchemaNode | undefined;
  readonly whenFalse: SchemaNode | undefined;
}

export interface Reference {
  /** As written. */
  readonly text: string;
  /** null: a stored schema refers to something that is not among its references. */
  target: SchemaNode | null;
  /** The dynamic anchor whose outermost definition replaces `target`. */
  dynamicAnchor: string | null;
}

/** The branches of a union, by the `valueKey` of each constant that they allow. */
export interface UnionIndex {
  readonly byConstant: Map<string, SchemaNode[]>;
  readonly others: SchemaNode[];
}

const NO_REFERENCES: readonly Reference[] = [];

/** A group of rules is undefined if the schema has none of its keywords. */
export class SchemaNode {
  references = NO_REFERENCES;
  types: readonly TypeName[] | undefined;
  /** The `valueKey` of each value. */
  enumKeys: ReadonlySet<string> | undefined;
  constKey: string | undefined;
  number: NumberRules | undefined;
  string: StringRules | undefined;
  array: ArrayRules | undefined;
  object: ObjectRules | undefined;
  allOf: readonly SchemaNode[] | undefined;
  anyOf: readonly SchemaNode[] | undefined;
  oneOf: readonly SchemaNode[] | undefined;
  /** Built by the first validation, for long unions. */
  unionIndexes: { anyOf?: UnionIndex; oneOf?: UnionIndex } | undefined;
  not: SchemaNode | undefined;
  condition: Condition | undefined;

  /** @param json  An object or a boolean. */
  constructor(
    readonly json: JsonValue,
    readonly resource: Resource,
  ) {}
}

export const newResource = (uri: string, draft: Draft, json: JsonValue): Resource => ({
  uri,
  draft,
  json,
  anchors: new Map(),
  dynamicAnchors: new Map(),
});

export const TRUE_SCHEMA: Readonly<SchemaNode> = new SchemaNode(true, newResource('', 7, true));
export const FALSE_SCHEMA: Readonly<SchemaNode> = new SchemaNode(false, newResource('', 7, false));

/** The schemas that an object's rules apply to the property `name`. @throws LimitError */
export function schemasOfProperty(rules: ObjectRules, name: string, budget: Budget): readonly SchemaNode[] {
  const declared = rules.properties.get(name);
  const schemas = declared === undefined ? [] : [declared];
  for (const { pattern, schema } of rules.patternProperties)
    if (pattern.test(name, budget)) schemas.push(schema);
  if (schemas.length === 0 && rules.additional !== undefined) schemas.push(rules.additional);
  return schemas;
}
