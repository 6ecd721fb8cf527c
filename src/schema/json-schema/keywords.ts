/** Reads the keywords of one schema object into the form that all drafts share. */
import type { Budget } from '../budget';
import { isJsonArray, isJsonObject, JsonNumber, type JsonObject, type JsonValue } from '../json';
import type { ArrayRules, Draft, NumberRules, ObjectRules, SchemaNode, StringRules, TypeName } from './node';
import { isIntegral, isZero } from './numbers';
import type { Pattern } from './pattern';
import { valueKey } from './values';

export interface KeywordContext {
  readonly budget: Budget;
  /** The node of a subschema at `path` below this schema. Its keywords are read later. */
  subschema(json: JsonObject | boolean, path: string): SchemaNode;
  pattern(source: string): Pattern;
  /** Throws for a new schema. A stored one loads without the keyword. */
  invalid(path: string, problem: string): undefined;
}

const TYPE_NAMES: readonly JsonValue[] = [
  'null',
  'boolean',
  'string',
  'integer',
  'number',
  'array',
  'object',
];

/** The group of each keyword that applies to one type, and the first and last draft that have it. */
const GROUPS: ReadonlyMap<string, readonly [group: string, first: Draft, last?: Draft]> = new Map([
  ['minimum', ['number', 4]],
  ['maximum', ['number', 4]],
  ['exclusiveMinimum', ['number', 4]],
  ['exclusiveMaximum', ['number', 4]],
  ['multipleOf', ['number', 4]],
  ['minLength', ['string', 4]],
  ['maxLength', ['string', 4]],
  ['pattern', ['string', 4]],
  ['format', ['string', 4]],
  ['items', ['array', 4]],
  ['additionalItems', ['array', 4, 2019]],
  ['prefixItems', ['array', 2019]],
  ['minItems', ['array', 4]],
  ['maxItems', ['array', 4]],
  ['uniqueItems', ['array', 4]],
  ['contains', ['array', 6]],
  ['minContains', ['contains', 2019]],
  ['maxContains', ['contains', 2019]],
  ['unevaluatedItems', ['array', 2019]],
  ['properties', ['object', 4]],
  ['patternProperties', ['object', 4]],
  ['additionalProperties', ['object', 4]],
  ['required', ['object', 4]],
  ['dependencies', ['object', 4, 7]],
  ['dependentRequired', ['object', 2019]],
  ['dependentSchemas', ['object', 2019]],
  ['propertyNames', ['object', 6]],
  ['minProperties', ['object', 4]],
  ['maxProperties', ['object', 4]],
  ['unevaluatedProperties', ['object', 2019]],
  ['const', ['const', 6]],
  ['if', ['condition', 7]],
  ['then', ['condition', 7]],
  ['else', ['condition', 7]],
]);

const NO_ENTRIES: ReadonlyMap<string, never> = new Map<string, never>();
const NO_NAMES: ReadonlySet<string> = new Set();

/** Fills in `node`, whose JSON is `json`. Unknown keywords, such as those of Kafka Connect, are ignored. */
export function readKeywords(node: SchemaNode, json: JsonObject, context: KeywordContext): void {
  const { draft } = node.resource;
  const reader = new KeywordReader(json, draft, context);
  const referenceKeywords =
    draft < 2019 ? ['$ref'] : ['$ref', '$dynamicRef', ...(draft === 2019 ? ['$recursiveRef'] : [])];
  for (const keyword of referenceKeywords) {
    const text = reader.string(keyword);
    if (text === undefined) continue;
    // The loader replaces this with the anchor's name, or with null if the target is not a dynamic anchor.
    const dynamicAnchor = keyword === '$ref' ? null : '';
    node.references = [...node.references, { text, target: null, dynamicAnchor }];
  }
  for (const keyword of ['title', 'description', draft === 4 ? 'id' : '$id']) reader.string(keyword);
  if (draft < 2019 && node.references.length > 0) return;
  const groups = new Set<string>();
  for (const keyword of json.keys())
    if (reader.get(keyword) !== undefined) groups.add(GROUPS.get(keyword)?.[0] ?? '');
  node.types = reader.types();
  const values = reader.array('enum');
  node.enumKeys = values && new Set(values.map((value) => valueKey(value, context.budget)));
  if (groups.has('const')) node.constKey = valueKey(json.get('const')!, context.budget);
  if (groups.has('number')) node.number = reader.numberRules();
  if (groups.has('string')) node.string = reader.stringRules();
  if (groups.has('array')) node.array = reader.arrayRules();
  if (groups.has('object')) node.object = reader.objectRules();
  node.allOf = reader.schemaList('allOf');
  node.anyOf = reader.schemaList('anyOf');
  node.oneOf = reader.schemaList('oneOf');
  node.not = reader.schema('not');
  if (groups.has('condition'))
    node.condition = {
      test: reader.schema('if'),
      whenTrue: reader.schema('then'),
      whenFalse: reader.schema('else'),
    };
  // Like Confluent, earlier drafts check a definition only if something refers to it.
  if (draft >= 2019) reader.schemaMap('$defs');
}

class KeywordReader {
  constructor(
    private readonly json: JsonObject,
    private readonly draft: Draft,
    private readonly context: KeywordContext,
  ) {}

  /** undefined also if the draft does not have the keyword. */
  get(keyword: string): JsonValue | undefined {
    const value = this.json.get(keyword);
    if (value === undefined) return undefined;
    this.context.budget.spend(3);
    const [, first = 4, last = 2020] = GROUPS.get(keyword) ?? [];
    return this.draft >= first && this.draft <= last ? value : undefined;
  }

  string(keyword: string): string | undefined {
    const value = this.get(keyword);
    return value === undefined || typeof value === 'string'
      ? value
      : this.context.invalid(keyword, 'must be a string');
  }

  array(keyword: string): readonly JsonValue[] | undefined {
    const value = this.get(keyword);
    return value === undefined || isJsonArray(value)
      ? value
      : this.context.invalid(keyword, 'must be an array');
  }

  schema(keyword: string): SchemaNode | undefined {
    const value = this.get(keyword);
    return value === undefined ? undefined : this.#subschema(value, keyword);
  }

  schemaList(keyword: string): readonly SchemaNode[] | undefined {
    return this.array(keyword)?.map((value, at) => this.#subschema(value, `${keyword}/${at}`));
  }

  schemaMap(keyword: string): ReadonlyMap<string, SchemaNode> {
    const members = this.#members(keyword);
    if (members.size === 0) return NO_ENTRIES;
    const schemas = new Map<string, SchemaNode>();
    for (const [name, value] of members) schemas.set(name, this.#subschema(value, `${keyword}/${name}`));
    return schemas;
  }

  types(): readonly TypeName[] | undefined {
    const value = this.get('type');
    if (value === undefined) return undefined;
    const names = [...new Set(isJsonArray(value) ? value : [value])];
    if (names.every((name) => TYPE_NAMES.includes(name)))
      // The constants compare faster than equal strings from the schema's text.
      return names.map((name) => TYPE_NAMES[TYPE_NAMES.indexOf(name)] as TypeName);
    return this.context.invalid('type', `must be one or more of ${TYPE_NAMES.join(', ')}`);
  }

  numberRules(): NumberRules {
    const hasFlags = this.draft === 4;
    let multipleOf = this.#number('multipleOf');
    if (multipleOf !== undefined && isZero(multipleOf, this.context.budget))
      multipleOf = this.context.invalid('multipleOf', 'must not be 0');
    return {
      minimum: this.#number('minimum'),
      maximum: this.#number('maximum'),
      exclusiveMinimum: hasFlags ? undefined : this.#number('exclusiveMinimum'),
      exclusiveMaximum: hasFlags ? undefined : this.#number('exclusiveMaximum'),
      isMinimumExclusive: hasFlags && this.#flag('exclusiveMinimum'),
      isMaximumExclusive: hasFlags && this.#flag('exclusiveMaximum'),
      multipleOf,
    };
  }

  stringRules(): StringRules {
    const source = this.string('pattern');
    return {
      minLength: this.#count('minLength'),
      maxLength: this.#count('maxLength'),
      pattern: source === undefined ? undefined : this.#pattern(source, 'pattern'),
      format: this.string('format'),
    };
  }

  arrayRules(): ArrayRules {
    const hasItemsArray = this.draft < 2020 && isJsonArray(this.get('items'));
    const tuple = this.schemaList(hasItemsArray ? 'items' : 'prefixItems');
    return {
      tuple: tuple ?? [],
      rest: this.schema(hasItemsArray ? 'additionalItems' : 'items'),
      unusedAdditional:
        this.json.has('items') || this.draft >= 2019 ? undefined : this.schema('additionalItems'),
      hasTuple: tuple !== undefined,
      minItems: this.#count('minItems'),
      maxItems: this.#count('maxItems'),
      isUnique: this.#flag('uniqueItems'),
      contains: this.schema('contains'),
      minContains: this.#count('minContains') ?? 1,
      maxContains: this.#count('maxContains') ?? Number.POSITIVE_INFINITY,
      unevaluated: this.schema('unevaluatedItems'),
    };
  }

  objectRules(): ObjectRules {
    this.context.budget.spend(60);
    const dependentRequired = new Map<string, ReadonlySet<string>>();
    const dependentSchemas = new Map(this.schemaMap('dependentSchemas'));
    for (const [name, value] of this.#members('dependentRequired'))
      dependentRequired.set(name, this.#names(value, `dependentRequired/${name}`));
    for (const [name, value] of this.#members('dependencies')) {
      if (isJsonArray(value)) dependentRequired.set(name, this.#names(value, `dependencies/${name}`));
      else dependentSchemas.set(name, this.#subschema(value, `dependencies/${name}`));
    }
    return {
      properties: this.schemaMap('properties'),
      patternProperties: Array.from(this.schemaMap('patternProperties'), ([source, schema]) => ({
        pattern: this.#pattern(source, `patternProperties/${source}`),
        schema,
      })),
      additional: this.schema('additionalProperties'),
      required: this.#names(this.get('required'), 'required'),
      dependentRequired: dependentRequired.size > 0 ? dependentRequired : NO_ENTRIES,
      dependentSchemas: dependentSchemas.size > 0 ? dependentSchemas : NO_ENTRIES,
      propertyNames: this.schema('propertyNames'),
      minProperties: this.#count('minProperties'),
      maxProperties: this.#count('maxProperties'),
      unevaluated: this.schema('unevaluatedProperties'),
    };
  }

  #subschema(value: JsonValue, path: string): SchemaNode {
    if (typeof value === 'boolean' || isJsonObject(value)) return this.context.subschema(value, path);
    this.context.invalid(path, 'must be a schema: an object or a boolean');
    return this.context.subschema(true, path);
  }

  #members(keyword: string): JsonObject {
    const value = this.get(keyword);
    if (value === undefined || isJsonObject(value)) return value ?? NO_ENTRIES;
    return this.context.invalid(keyword, 'must be an object') ?? NO_ENTRIES;
  }

  #names(value: JsonValue | undefined, path: string): ReadonlySet<string> {
    if (value === undefined) return NO_NAMES;
    if (isJsonArray(value) && value.every((name) => typeof name === 'string')) return new Set(value);
    return this.context.invalid(path, 'must be an array of strings') ?? NO_NAMES;
  }

  #number(keyword: string): JsonNumber | undefined {
    const value = this.get(keyword);
    if (value === undefined || value instanceof JsonNumber) return value;
    return this.context.invalid(keyword, 'must be a number');
  }

  #count(keyword: string): number | undefined {
    const value = this.get(keyword);
    if (value === undefined) return undefined;
    if (value instanceof JsonNumber && isIntegral(value, this.context.budget)) return value.value;
    return this.context.invalid(keyword, 'must be an integer');
  }

  #flag(keyword: string): boolean {
    const value = this.get(keyword);
    if (value !== undefined && typeof value !== 'boolean')
      this.context.invalid(keyword, 'must be true or false');
    return value === true;
  }

  #pattern(source: string, path: string): Pattern {
    const pattern = this.context.pattern(source);
    if (pattern.problem !== null) this.context.invalid(path, pattern.problem);
    return pattern;
  }
}
