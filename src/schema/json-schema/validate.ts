/**
 * Validates a value against a schema. It interprets the schema and charges every visit to a budget, so no nest of
 * `$ref` and `allOf` can block the caller. A compiling validator such as Ajv can be interrupted neither while it
 * compiles nor while it validates, and it sees numbers only as doubles.
 */
import { type Budget, checkDepth, DEPTH_MAX, lookUpSteps } from '../budget';
import { isJsonArray, type JsonArray, JsonNumber, type JsonObject, type JsonValue } from '../json';
import { type Layout, LayoutMap } from '../json-layout';
import {
  type ArrayRules,
  type Draft,
  FALSE_SCHEMA,
  type NumberRules,
  type ObjectRules,
  type Reference,
  type Resource,
  type SchemaNode,
  type StringRules,
  schemasOfProperty,
  TRUE_SCHEMA,
  type TypeName,
  type UnionIndex,
} from './node';
import { compareNumbers, isIntegral, isMultipleOf } from './numbers';
import { formatTest } from './string-formats';
import { clip, typeOf, type ValueType, valueKey } from './values';

/** One level of a value passes through several schemas: a property, a `oneOf`, a `$ref`. */
const SCHEMA_DEPTH_MAX = 6 * DEPTH_MAX;
const FAILURE_STEPS = 4;
const INDEXED_BRANCHES_MIN = 8;

type Key = string | number;
type Problem = string | (() => string);

/** The reason never quotes the value, which may be confidential. */
class Failure {
  /** From the value that failed up to the root. */
  readonly path: Key[] = [];

  constructor(
    private readonly problem: Problem,
    readonly isOfType = false,
  ) {}

  get reason(): string {
    return typeof this.problem === 'string' ? this.problem : this.problem();
  }

  at(key: Key): Failure {
    this.path.push(key);
    return this;
  }

  /** Of the branches of a union, the one that got furthest is most likely the one that was meant. */
  get progress(): number {
    return 2 * this.path.length + (this.isOfType ? 0 : 1);
  }
}

/** The properties or items that have been evaluated; null unless an `unevaluated*` keyword needs them. */
type Evaluated = Set<Key> | null;

/** Returns null for a valid value, or else the field and what is wrong with it. @throws LimitError */
export function validateValue(schema: SchemaNode, value: JsonValue, budget: Budget): string | null {
  const failure = new Validation(budget).check(schema, value, null);
  if (failure === null) return null;
  if (failure.path.length === 0) return failure.reason;
  const path = failure.path.reverse().map((key) => (typeof key === 'number' ? `[${key}]` : `.${clip(key)}`));
  return `field ${path.join('').replace(/^\./, '')}: ${failure.reason}`;
}

function countCodePoints(text: string): number {
  let count = 0;
  for (let at = 0; at < text.length; at += text.codePointAt(at)! > 0xffff ? 2 : 1) count++;
  return count;
}

function sizeProblem(
  size: number,
  min: number | undefined,
  max: number | undefined,
  unit: string,
): string | null {
  if (min !== undefined && size < min) return `must have at least ${min} ${unit}, but has ${size}`;
  return max !== undefined && size > max ? `must have at most ${max} ${unit}, but has ${size}` : null;
}

function indexOfUnion(branches: readonly SchemaNode[], budget: Budget): UnionIndex {
  const index: UnionIndex = { byConstant: new Map(), others: [] };
  for (const branch of branches) {
    const keys = branch.constKey === undefined ? branch.enumKeys : [branch.constKey];
    if (keys === undefined) index.others.push(branch);
    for (const key of keys ?? []) {
      budget.spend(3 + lookUpSteps(key, index.byConstant.size));
      if (!index.byConstant.has(key)) index.byConstant.set(key, []);
      index.byConstant.get(key)!.push(branch);
    }
  }
  return index;
}

const hasType = (types: readonly TypeName[], type: TypeName): boolean => types.some((one) => one === type);

/** Every optional field fails a branch of its union, so the message is written only if it is reported. */
const typeProblem = (types: readonly TypeName[], found: ValueType) => (): string =>
  `expected ${types.join(' or ')}, found ${found}`;

const hasRules = (node: SchemaNode): boolean =>
  (node.object ?? node.array ?? node.string ?? node.number) !== undefined;

const hasSubschemas = (node: SchemaNode): boolean =>
  node.references.length > 0 ||
  (node.allOf ?? node.anyOf ?? node.oneOf ?? node.not ?? node.condition) !== undefined;

/** The names of a layout have satisfied these rules. */
interface AcceptedNames {
  readonly rules: ObjectRules;
  /** The schema for each name. */
  readonly schemas: readonly (SchemaNode | undefined)[];
}

/** Returns null if a name is repeated, or may cause other work than the check of its value against one schema. */
function acceptedNamesOf(
  rules: ObjectRules,
  { indexes, names }: Layout,
  budget: Budget,
): AcceptedNames | null {
  const otherRuleCount =
    rules.patternProperties.length + rules.dependentRequired.size + rules.dependentSchemas.size;
  if (otherRuleCount > 0 || rules.propertyNames !== undefined || indexes.size < names.length) return null;
  return { rules, schemas: names.map((name) => schemasOfProperty(rules, name, budget)[0]) };
}

class Validation {
  /** The resources that evaluation has entered and that have dynamic anchors, outermost first. */
  readonly #scope: Resource[] = [];
  #depth = 0;

  constructor(private readonly budget: Budget) {}

  /** Adds to `outer` only if the value is valid. */
  check(node: SchemaNode, value: JsonValue, outer: Evaluated): Failure | null {
    this.budget.spend(3);
    if (node === TRUE_SCHEMA) return null;
    if (node === FALSE_SCHEMA) return this.#fail('is not allowed by the schema');
    checkDepth(++this.#depth, 'the evaluation of the schema', SCHEMA_DEPTH_MAX);
    const entersScope = node.resource.dynamicAnchors.size > 0 && this.#scope.at(-1) !== node.resource;
    if (entersScope) this.#scope.push(node.resource);
    const type = typeOf(value);
    const unevaluated =
      type === 'object' ? node.object?.unevaluated : type === 'array' ? node.array?.unevaluated : undefined;
    const evaluated = outer !== null || unevaluated !== undefined ? new Set<Key>() : null;
    const failure =
      this.#checkValue(node, value, type) ??
      (hasRules(node) ? this.#checkContents(node, value, evaluated) : null) ??
      (hasSubschemas(node) ? this.#checkSubschemas(node, value, evaluated) : null) ??
      (unevaluated === undefined
        ? null
        : this.#checkRest(unevaluated, value as JsonArray | JsonObject, evaluated!));
    if (evaluated !== null) this.budget.spend(3 + 2 * evaluated.size);
    if (failure === null && outer !== null)
      for (const key of evaluated!) outer.add(this.#charged(key, outer));
    if (entersScope) this.#scope.pop();
    this.#depth--;
    return failure;
  }

  #charged(key: Key, evaluated: ReadonlySet<Key>): Key {
    if (typeof key === 'string') this.budget.spend(lookUpSteps(key, evaluated.size));
    return key;
  }

  #fail(reason: Problem | null, isOfType = false): Failure | null {
    if (reason === null) return null;
    this.budget.spend(FAILURE_STEPS);
    return new Failure(reason, isOfType);
  }

  #checkValue(
    { constKey, enumKeys, resource, types }: SchemaNode,
    value: JsonValue,
    type: ValueType,
  ): Failure | null {
    if (types !== undefined && !hasType(types, type)) {
      const number = type === 'number' ? (value as JsonNumber) : null;
      const isInteger =
        number !== null &&
        hasType(types, 'integer') &&
        (resource.draft === 4 ? number.isInteger : isIntegral(number, this.budget));
      if (number !== null) this.budget.spend(number.text.length >> 4);
      if (!isInteger) return this.#fail(typeProblem(types, type), true);
    }
    if (constKey === undefined && enumKeys === undefined) return null;
    const key = valueKey(value, this.budget);
    this.budget.spend(lookUpSteps(key, enumKeys?.size ?? 0));
    if (constKey !== undefined && key !== constKey) return this.#fail('must equal the value of const', true);
    return enumKeys === undefined || enumKeys.has(key)
      ? null
      : this.#fail('must be one of the values of enum');
  }

  #checkContents(node: SchemaNode, value: JsonValue, evaluated: Evaluated): Failure | null {
    if (typeof value === 'string')
      return node.string ? this.#fail(this.#stringProblem(node.string, value, node.resource.draft)) : null;
    if (value === null || typeof value === 'boolean') return null;
    if (value instanceof JsonNumber)
      return node.number ? this.#fail(this.#numberProblem(node.number, value)) : null;
    if (isJsonArray(value)) return node.array ? this.#checkArray(node, node.array, value, evaluated) : null;
    if (node.object === undefined) return null;
    return value instanceof LayoutMap && evaluated === null
      ? this.#checkLayoutMap(node.object, value)
      : this.#checkObject(node.object, value, evaluated);
  }

  #stringProblem(
    { format, maxLength, minLength, pattern }: StringRules,
    text: string,
    draft: Draft,
  ): string | null {
    if (minLength !== undefined || maxLength !== undefined) {
      this.budget.spend(text.length >> 3);
      const problem = sizeProblem(countCodePoints(text), minLength, maxLength, 'characters');
      if (problem !== null) return problem;
    }
    if (pattern !== undefined && !pattern.test(text, this.budget))
      return `must match the pattern ${clip(pattern.source)}`;
    const test = format === undefined ? null : formatTest(format, draft);
    if (test === null) return null;
    this.budget.spend(20 + text.length);
    return test(text) ? null : `must have the format ${format}`;
  }

  #numberProblem(rules: NumberRules, number: JsonNumber): string | null {
    const { multipleOf } = rules;
    return (
      this.#boundProblem(number, rules.minimum, 1, rules.isMinimumExclusive) ??
      this.#boundProblem(number, rules.maximum, -1, rules.isMaximumExclusive) ??
      this.#boundProblem(number, rules.exclusiveMinimum, 1, true) ??
      this.#boundProblem(number, rules.exclusiveMaximum, -1, true) ??
      (multipleOf === undefined || isMultipleOf(number, multipleOf, this.budget)
        ? null
        : `must be a multiple of ${clip(multipleOf.text)}`)
    );
  }

  /** @param side  1 for a lower bound, -1 for an upper one. */
  #boundProblem(
    number: JsonNumber,
    bound: JsonNumber | undefined,
    side: 1 | -1,
    isExclusive: boolean,
  ): string | null {
    if (bound === undefined) return null;
    const order = side * compareNumbers(number, bound, this.budget);
    if (order > 0 || (order === 0 && !isExclusive)) return null;
    const relation = isExclusive ? ['greater than', 'less than'] : ['at least', 'at most'];
    return `must be ${relation[side === 1 ? 0 : 1]} ${clip(bound.text)}`;
  }

  #checkArray(node: SchemaNode, rules: ArrayRules, items: JsonArray, evaluated: Evaluated): Failure | null {
    const problem = sizeProblem(items.length, rules.minItems, rules.maxItems, 'items');
    if (problem !== null) return this.#fail(problem);
    for (let at = 0; at < items.length; at++) {
      const schema = rules.tuple[at] ?? rules.rest;
      if (schema === undefined) break;
      const failure = this.check(schema, items[at]!, null);
      if (failure !== null) return failure.at(at);
      evaluated?.add(at);
    }
    if (rules.isUnique) {
      const keys = new Set<string>();
      for (let at = 0; at < items.length; at++) {
        const key = valueKey(items[at]!, this.budget);
        this.budget.spend(4 + lookUpSteps(key, at));
        if (keys.add(key).size <= at)
          return this.#fail('repeats an earlier item, but items must be unique')!.at(at);
      }
    }
    if (rules.contains === undefined) return null;
    let count = 0;
    for (let at = 0; at < items.length; at++) {
      if (this.check(rules.contains, items[at]!, null) !== null) continue;
      count++;
      if (node.resource.draft === 2020) evaluated?.add(at);
    }
    return this.#fail(sizeProblem(count, rules.minContains, rules.maxContains, 'items that match contains'));
  }

  /** Checks only the values if the names have passed before. It charges the same steps as `#checkObject`. */
  #checkLayoutMap(rules: ObjectRules, members: LayoutMap<JsonValue>): Failure | null {
    const { items, layout } = members;
    const known = layout.memo as AcceptedNames | null;
    if (known?.rules !== rules) {
      const failure = this.#checkObject(rules, members, null);
      if (failure === null) layout.memo ??= acceptedNamesOf(rules, layout, this.budget);
      return failure;
    }
    const { schemas } = known;
    for (let at = 0; at < items.length; at++) {
      this.budget.spend(2);
      const schema = schemas[at];
      const failure = schema === undefined ? null : this.check(schema, items[at]!, null);
      if (failure !== null) return failure.at(layout.names[at]!);
    }
    this.budget.spend(rules.required.size);
    return null;
  }

  #checkObject(rules: ObjectRules, members: JsonObject, evaluated: Evaluated): Failure | null {
    const { dependentRequired, dependentSchemas, propertyNames } = rules;
    const problem = sizeProblem(members.size, rules.minProperties, rules.maxProperties, 'properties');
    if (problem !== null) return this.#fail(problem);
    const nameCount = rules.properties.size + dependentRequired.size + dependentSchemas.size + members.size;
    for (const name of members.keys()) {
      const value = members.get(name)!;
      this.budget.spend(2 + lookUpSteps(name, nameCount));
      for (const schema of schemasOfProperty(rules, name, this.budget)) {
        const failure = this.check(schema, value, null);
        if (failure !== null) return failure.at(name);
        evaluated?.add(name);
      }
      const wrongName = propertyNames === undefined ? null : this.check(propertyNames, name, null);
      if (wrongName !== null) return this.#fail(`has an invalid name: ${wrongName.reason}`)!.at(name);
      const dependency = dependentSchemas.get(name);
      const failure =
        this.#checkPresent(dependentRequired.get(name), members, name) ??
        (dependency === undefined ? null : this.check(dependency, members, evaluated));
      if (failure !== null) return failure;
    }
    return this.#checkPresent(rules.required, members, null);
  }

  #checkPresent(
    names: ReadonlySet<string> | undefined,
    members: JsonObject,
    cause: string | null,
  ): Failure | null {
    if (names === undefined) return null;
    for (const name of names) {
      this.budget.spend(1 + lookUpSteps(name, members.size));
      if (!members.has(name))
        return this.#fail(cause === null ? 'is required' : `is required when ${clip(cause)} is present`)!.at(
          name,
        );
    }
    return null;
  }

  #checkRest(schema: SchemaNode, value: JsonArray | JsonObject, evaluated: Set<Key>): Failure | null {
    for (const [key, member] of value.entries()) {
      if (evaluated.has(this.#charged(key, evaluated))) continue;
      const failure = this.check(schema, member, null);
      if (failure !== null) return failure.at(key);
      evaluated.add(key);
    }
    return null;
  }

  /** The keywords that apply other schemas to the same value. */
  #checkSubschemas(node: SchemaNode, value: JsonValue, evaluated: Evaluated): Failure | null {
    for (const reference of node.references) {
      const target = this.#targetOf(reference);
      if (target === null) return this.#fail(`the schema's $ref ${clip(reference.text)} cannot be resolved`);
      const failure = this.check(target, value, evaluated);
      if (failure !== null) return failure;
    }
    const { allOf, anyOf, condition, not, oneOf } = node;
    for (let at = 0; allOf !== undefined && at < allOf.length; at++) {
      const failure = this.check(allOf[at]!, value, evaluated);
      if (failure !== null) return failure;
    }
    const failure =
      (anyOf && this.#checkUnion('anyOf', node, value, evaluated)) ??
      (oneOf && this.#checkUnion('oneOf', node, value, evaluated));
    if (failure) return failure;
    if (not !== undefined && this.check(not, value, null) === null)
      return this.#fail('must not match the schema of not');
    if (condition?.test === undefined) return null;
    const branch =
      this.check(condition.test, value, evaluated) === null ? condition.whenTrue : condition.whenFalse;
    return branch === undefined ? null : this.check(branch, value, evaluated);
  }

  #targetOf({ dynamicAnchor, target }: Reference): SchemaNode | null {
    if (dynamicAnchor === null) return target;
    this.budget.spend(this.#scope.length);
    const outermost = this.#scope.find(({ dynamicAnchors }) => dynamicAnchors.has(dynamicAnchor));
    return outermost?.dynamicAnchors.get(dynamicAnchor) ?? target;
  }

  /** An enum whose values have titles is a union of constants, of which only the equal ones can match. */
  #candidates(node: SchemaNode, keyword: 'anyOf' | 'oneOf', value: JsonValue): readonly SchemaNode[] {
    const branches = node[keyword]!;
    if (branches.length < INDEXED_BRANCHES_MIN) return branches;
    node.unionIndexes ??= {};
    node.unionIndexes[keyword] ??= indexOfUnion(branches, this.budget);
    const { byConstant, others } = node.unionIndexes[keyword];
    if (byConstant.size === 0) return branches;
    const key = valueKey(value, this.budget);
    this.budget.spend(lookUpSteps(key, byConstant.size) + (others.length >> 3));
    return byConstant.get(key)?.concat(others) ?? branches;
  }

  #checkUnion(
    keyword: 'anyOf' | 'oneOf',
    node: SchemaNode,
    value: JsonValue,
    evaluated: Evaluated,
  ): Failure | null {
    let matchCount = 0;
    let best: Failure | null = null;
    for (const branch of this.#candidates(node, keyword, value)) {
      const failure = this.check(branch, value, evaluated);
      if (failure !== null) {
        if (best === null || failure.progress > best.progress) best = failure;
      } else if (keyword === 'anyOf' && evaluated === null) return null;
      else if (++matchCount > 1 && keyword === 'oneOf')
        return this.#fail('matches more than one schema of oneOf');
    }
    if (matchCount > 0) return null;
    if (best !== null && best.progress > 0) return best;
    return this.#fail(`${typeOf(value)} matches no schema of ${keyword}`, true);
  }
}
