/**
 * The strict rules. They report a change unless they can prove that the reader accepts every value of the writer,
 * including the keywords that Confluent's rules do not compare.
 */
import { compareArraySizes, compareDependencies } from './compare-contents';
import { isSubset } from './compare-scalars';
import {
  FALSE_SCHEMA,
  NO_ARRAY_RULES,
  NO_OBJECT_RULES,
  type ObjectRules,
  type SchemaNode,
  schemasOfProperty,
  TRUE_SCHEMA,
} from './node';
import type { Pair } from './pair';
import { hasDefault } from './shape';

const isEquivalent = (pair: Pair, one: SchemaNode, other: SchemaNode): boolean =>
  pair.accepts(one, other) && pair.accepts(other, one);

/** The schemas that apply to the same value as `node`, always or under some condition. */
function appliedSchemas(node: SchemaNode): { always: SchemaNode[]; sometimes: SchemaNode[] } {
  const { allOf = [], anyOf = [], condition, object, oneOf = [], references } = node;
  const conditional = [condition?.test, condition?.whenTrue, condition?.whenFalse].filter(
    (one) => one !== undefined,
  );
  return {
    always: [...allOf, ...references.flatMap(({ target }) => target ?? [])],
    sometimes: [...anyOf, ...oneOf, ...conditional, ...(object?.dependentSchemas.values() ?? [])],
  };
}

/**
 * Describes which members `root` evaluates before its `unevaluated*` applies. For conditional subschemas that depends
 * on the value, so their whole text is the description.
 */
function evaluatedBy(pair: Pair, root: SchemaNode, type: 'object' | 'array'): Set<string> {
  const { budget, shapes } = pair.comparison;
  const facts = new Set<string>();
  // The sets grow while they are iterated.
  const always = new Set([root]);
  const sometimes = new Set<SchemaNode>();
  for (const node of always) {
    const applied = appliedSchemas(node);
    const [object, array] = [node.object ?? NO_OBJECT_RULES, node.array ?? NO_ARRAY_RULES];
    budget.spend(
      20 +
        4 *
          (applied.always.length +
            object.properties.size +
            object.patternProperties.length +
            array.tuple.length),
    );
    for (const one of applied.always) always.add(one);
    for (const one of applied.sometimes) sometimes.add(one);
    if (applied.sometimes.length > 0) facts.add(`when ${conditionsOf(pair, node)}`);
    if (node !== root && node[type]?.unevaluated !== undefined) facts.add('all');
    if (type === 'object') {
      for (const name of object.properties.keys()) facts.add(`property ${name}`);
      for (const { pattern } of object.patternProperties) facts.add(`pattern ${pattern.source}`);
      if (object.additional !== undefined) facts.add('all');
    } else {
      for (const at of array.tuple.keys()) facts.add(`item ${at}`);
      if (array.rest !== undefined) facts.add('all');
      if (array.contains !== undefined)
        facts.add(`contains ${node.resource.draft} ${shapes.keyOf(array.contains)}`);
    }
  }
  for (const node of sometimes) {
    facts.add(`schema ${shapes.keyOf(node)}`);
    for (const one of Object.values(appliedSchemas(node)).flat()) sometimes.add(one);
  }
  return facts;
}

function conditionsOf(pair: Pair, node: SchemaNode): string {
  const { anyOf, condition, object, oneOf } = node;
  const keyOf = (one: SchemaNode | undefined) => one && pair.comparison.shapes.keyOf(one);
  return JSON.stringify([
    anyOf?.map(keyOf),
    oneOf?.map(keyOf),
    [condition?.test, condition?.whenTrue, condition?.whenFalse].map(keyOf),
    [...(object?.dependentSchemas ?? [])].map(([name, schema]) => [name, keyOf(schema)]),
  ]);
}

function compareUnevaluated(
  pair: Pair,
  writer: SchemaNode,
  reader: SchemaNode,
  type: 'object' | 'array',
): void {
  const [written, read] = [writer[type]?.unevaluated ?? TRUE_SCHEMA, reader[type]?.unevaluated];
  if (read === undefined || pair.isAny(read)) return;
  const evaluated = evaluatedBy(pair, reader, type);
  if (evaluated.has('all')) return;
  if (pair.accepts(written, read) && isSubset(pair, evaluatedBy(pair, writer, type), evaluated)) return;
  if (type === 'object') pair.report('UNEVALUATED_PROPERTIES_NARROWED', 'unevaluatedProperties');
  else pair.report('UNEVALUATED_ITEMS_NARROWED', 'unevaluatedItems');
}

/** What the writer allows in members that it does not declare. */
function undeclared(node: SchemaNode, type: 'object' | 'array'): SchemaNode {
  const additional = type === 'object' ? node.object?.additional : node.array?.rest;
  const { always, sometimes } = appliedSchemas(node);
  const isAlone =
    always.length + sometimes.length === 0 && (type === 'object' || node.array?.contains === undefined);
  return additional ?? (isAlone ? node[type]?.unevaluated : undefined) ?? TRUE_SCHEMA;
}

export function compareObjectsStrictly(pair: Pair, writerNode: SchemaNode, readerNode: SchemaNode): void {
  const { budget, isLenient } = pair.comparison;
  const [writer, reader] = [writerNode.object ?? NO_OBJECT_RULES, readerNode.object ?? NO_OBJECT_RULES];
  budget.spend(4 * (writer.properties.size + reader.properties.size + reader.required.size));
  for (const name of reader.required) {
    const isWaived = isLenient && hasDefault(reader.properties.get(name) ?? TRUE_SCHEMA);
    if (!writer.required.has(name) && !isWaived) pair.report('REQUIRED_ATTRIBUTE_ADDED', `required/${name}`);
  }
  const others = undeclared(writerNode, 'object');
  for (const name of new Set([...writer.properties.keys(), ...reader.properties.keys()])) {
    // LENIENT lets properties come and go.
    if (isLenient && writer.properties.has(name) !== reader.properties.has(name)) continue;
    const [first = others, ...more] = schemasOfProperty(writer, name, budget);
    for (const read of schemasOfProperty(reader, name, budget))
      if (!more.some((written) => pair.accepts(written, read)))
        pair.include(first, read, `properties/${name}`);
  }
  if (!isLenient) comparePatterns(pair, writer, others, reader);
  if (
    reader.propertyNames !== undefined &&
    !pair.accepts(writer.propertyNames ?? TRUE_SCHEMA, reader.propertyNames)
  )
    pair.report('PROPERTY_NAMES_NARROWED', 'propertyNames');
  compareDependencies(pair, writer, reader);
  compareUnevaluated(pair, writerNode, readerNode, 'object');
  pair.compareBound('MAX_PROPERTIES', 'maxProperties', writer.maxProperties, reader.maxProperties);
  pair.compareBound('MIN_PROPERTIES', 'minProperties', writer.minProperties, reader.minProperties);
}

/** The properties that neither side declares. Two different patterns are assumed to overlap. */
function comparePatterns(pair: Pair, writer: ObjectRules, others: SchemaNode, reader: ObjectRules): void {
  pair.comparison.budget.spend(4 * (writer.patternProperties.length + reader.patternProperties.length));
  const written = new Map(writer.patternProperties.map(({ pattern, schema }) => [pattern.source, schema]));
  for (const { pattern, schema } of reader.patternProperties) {
    const [same, path] = [written.get(pattern.source), `patternProperties/${pattern.source}`];
    if (same !== undefined) pair.include(same, schema, path);
    else if (![others, ...written.values()].every((one) => pair.accepts(one, schema)))
      pair.report('PATTERN_PROPERTIES_NARROWED', path);
  }
  if (reader.additional === undefined) return;
  pair.include(others, reader.additional, 'additionalProperties');
  for (const { pattern } of reader.patternProperties) written.delete(pattern.source);
  for (const [source, schema] of written)
    if (!pair.accepts(schema, reader.additional))
      pair.report('PATTERN_PROPERTIES_NARROWED', `patternProperties/${source}`);
}

export function compareArraysStrictly(pair: Pair, writerNode: SchemaNode, readerNode: SchemaNode): void {
  const [writer, reader] = [writerNode.array ?? NO_ARRAY_RULES, readerNode.array ?? NO_ARRAY_RULES];
  const [written, read] = [undeclared(writerNode, 'array'), reader.rest ?? TRUE_SCHEMA];
  for (let at = 0; at < Math.max(writer.tuple.length, reader.tuple.length); at++)
    pair.include(writer.tuple[at] ?? written, reader.tuple[at] ?? read, `items/${at}`);
  pair.include(written, read, 'items');
  compareUnevaluated(pair, writerNode, readerNode, 'array');
  compareArraySizes(pair, writer, reader);
  if (reader.contains === undefined) return;
  const [matching, isBounded] = [writer.contains ?? FALSE_SCHEMA, Number.isFinite(reader.maxContains)];
  const hasEnough =
    reader.minContains <= 0 ||
    (writer.contains !== undefined &&
      writer.minContains >= reader.minContains &&
      pair.accepts(matching, reader.contains));
  const hasFewEnough =
    !isBounded ||
    (writer.contains !== undefined &&
      writer.maxContains <= reader.maxContains &&
      pair.accepts(reader.contains, matching));
  if (!hasEnough || !hasFewEnough) pair.report('CONTAINS_NARROWED', 'contains');
}

export function compareConditions(
  pair: Pair,
  { condition: writer }: SchemaNode,
  { condition: reader }: SchemaNode,
): void {
  if (reader?.test === undefined) return;
  if (writer?.test === undefined || !isEquivalent(pair, writer.test, reader.test)) {
    pair.report('CONDITION_CHANGED', 'if');
    return;
  }
  pair.include(writer.whenTrue ?? TRUE_SCHEMA, reader.whenTrue ?? TRUE_SCHEMA, 'then');
  pair.include(writer.whenFalse ?? TRUE_SCHEMA, reader.whenFalse ?? TRUE_SCHEMA, 'else');
}

/** Whether a value that matches one of the reader's alternatives is sure to match no other. */
export function isOneOfSafe(
  pair: Pair,
  writer: readonly SchemaNode[] | undefined,
  reader: readonly SchemaNode[],
): boolean {
  // Alternatives that are as they were are still told apart as they were.
  const isKept = reader.map(
    (branch, at) => writer?.[at] !== undefined && isEquivalent(pair, writer[at], branch),
  );
  const isFromWriter = writer !== undefined && writer.length <= reader.length;
  const isAllKept = isFromWriter && isKept.slice(0, writer.length).every(Boolean);
  for (let at = isAllKept ? writer.length : 0; at < reader.length; at++)
    for (let other = 0; other < at; other++)
      if (!isDisjoint(pair, reader[at]!, reader[other]!, 0)) return false;
  return true;
}

const DISJOINT_DEPTH_MAX = 6;

/** True only if no value matches both: their types or values differ, or those of a required property. */
function isDisjoint(pair: Pair, one: SchemaNode, other: SchemaNode, depth: number): boolean {
  pair.comparison.budget.spend(20);
  if (one === FALSE_SCHEMA || other === FALSE_SCHEMA) return true;
  const typesOf = ({ types }: SchemaNode) => types?.map((type) => (type === 'integer' ? 'number' : type));
  const [types, otherTypes] = [typesOf(one), typesOf(other)];
  const shared =
    types && otherTypes ? types.filter((type) => otherTypes.includes(type)) : (types ?? otherTypes);
  if (shared?.length === 0 || hasDisjointValues(pair, one, other)) return true;
  if (depth === DISJOINT_DEPTH_MAX) return false;
  const isObject = shared?.every((type) => type === 'object') === true;
  const excludes = (first: SchemaNode, second: SchemaNode): boolean =>
    appliedSchemas(first).always.some((part) => isDisjoint(pair, part, second, depth + 1)) ||
    (isObject && hasDiscriminator(pair, first, second, depth + 1));
  return excludes(one, other) || excludes(other, one);
}

function hasDisjointValues(pair: Pair, one: SchemaNode, other: SchemaNode): boolean {
  const valuesOf = ({ constKey, enumKeys }: SchemaNode) =>
    constKey === undefined ? enumKeys : new Set([constKey]);
  const [values, otherValues] = [valuesOf(one), valuesOf(other)];
  if (values === undefined || otherValues === undefined) return false;
  pair.comparison.budget.spend(values.size);
  return ![...values].some((key) => otherValues.has(key));
}

function hasDiscriminator(
  pair: Pair,
  { object: one }: SchemaNode,
  { object: other }: SchemaNode,
  depth: number,
): boolean {
  if (one === undefined || other === undefined) return false;
  const { budget } = pair.comparison;
  budget.spend(4 * one.required.size);
  return [...one.required].some((name) => {
    const own = one.properties.get(name) ?? TRUE_SCHEMA;
    return schemasOfProperty(other, name, budget).some((schema) => isDisjoint(pair, own, schema, depth));
  });
}
