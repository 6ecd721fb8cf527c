/**
 * The compatibility of objects and arrays, by Confluent's rules. Both have declared members and a content model for
 * the others: open (anything goes), closed, or partially open (a schema applies).
 */
import { isSubset } from './compare-scalars';
import {
  type ArrayRules,
  FALSE_SCHEMA,
  NO_ARRAY_RULES,
  NO_OBJECT_RULES,
  type ObjectRules,
  type SchemaNode,
  TRUE_SCHEMA,
} from './node';
import type { Pair } from './pair';
import { hasDefault } from './shape';

type ContentModel = 'open' | 'closed' | SchemaNode;

const modelOf = (schema: SchemaNode | undefined): ContentModel => {
  if (schema === undefined || schema === TRUE_SCHEMA) return 'open';
  return schema === FALSE_SCHEMA ? 'closed' : schema;
};

/** `unevaluated*` decides if the keyword for additional members does not. */
function contentModel(
  pair: Pair,
  additional: SchemaNode | undefined,
  unevaluated: SchemaNode | undefined,
): ContentModel {
  const model = modelOf(additional);
  return model !== 'open' || unevaluated === undefined || pair.isAny(unevaluated)
    ? model
    : modelOf(unevaluated);
}

function propertyModel(pair: Pair, rules: ObjectRules, name: string): ContentModel {
  const matching = rules.patternProperties.find(({ pattern }) => pattern.test(name, pair.comparison.budget));
  if (matching !== undefined) return matching.schema;
  const model = contentModel(pair, rules.additional, rules.unevaluated);
  // Confluent treats an object with any pattern as closed to the names that match none.
  return model === 'open' && rules.patternProperties.length > 0 ? 'closed' : model;
}

function compareRemoved(
  pair: Pair,
  member: 'PROPERTY' | 'ITEM',
  writer: SchemaNode,
  reader: ContentModel,
  path: string,
): void {
  if (reader === 'closed') {
    if (writer !== FALSE_SCHEMA) pair.report(`${member}_REMOVED_FROM_CLOSED_CONTENT_MODEL`, path);
  } else if (reader !== 'open' && !pair.include(writer, reader, path)) {
    pair.report(`${member}_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL`, path);
  }
}

function compareAdditional(
  pair: Pair,
  members: 'PROPERTIES' | 'ITEMS',
  writerSchema: SchemaNode | undefined,
  readerSchema: SchemaNode | undefined,
): void {
  const path = members === 'ITEMS' ? 'additionalItems' : 'additionalProperties';
  const [writer, reader] = [modelOf(writerSchema), modelOf(readerSchema)];
  if (writer === 'closed' || reader === 'open') return;
  if (reader === 'closed') pair.report(`ADDITIONAL_${members}_REMOVED`, path);
  else if (writer === 'open') pair.report(`ADDITIONAL_${members}_NARROWED`, path);
  else pair.include(writer, reader, path);
}

function compareUnevaluated(
  pair: Pair,
  members: 'PROPERTIES' | 'ITEMS',
  writer: SchemaNode | undefined,
  reader: SchemaNode | undefined,
): void {
  const path = members === 'ITEMS' ? 'unevaluatedItems' : 'unevaluatedProperties';
  if (reader === undefined || writer === FALSE_SCHEMA) return;
  if (reader === FALSE_SCHEMA) pair.report(`UNEVALUATED_${members}_REMOVED`, path);
  else if (writer === undefined || (pair.isAny(writer) && !pair.isAny(reader)))
    pair.report(`UNEVALUATED_${members}_NARROWED`, path);
  else pair.include(writer, reader, path);
}

export function compareObjects(pair: Pair, writerNode: SchemaNode, readerNode: SchemaNode): void {
  const [writer, reader] = [writerNode.object ?? NO_OBJECT_RULES, readerNode.object ?? NO_OBJECT_RULES];
  pair.comparison.budget.spend(4 * (writer.properties.size + reader.properties.size + reader.required.size));
  for (const name of reader.required) {
    const schema = reader.properties.get(name);
    // A property that only the reader declares is judged below, as an added one.
    const isUnfilled = schema === undefined || (writer.properties.has(name) && !hasDefault(schema));
    if (isUnfilled && !writer.required.has(name)) pair.report('REQUIRED_ATTRIBUTE_ADDED', `required/${name}`);
  }
  for (const [name, schema] of writer.properties) {
    const read = reader.properties.get(name);
    if (read !== undefined) pair.include(schema, read, `properties/${name}`);
    else compareRemoved(pair, 'PROPERTY', schema, propertyModel(pair, reader, name), `properties/${name}`);
  }
  for (const [name, schema] of reader.properties) {
    if (writer.properties.has(name)) continue;
    const [model, isRequired] = [propertyModel(pair, writer, name), reader.required.has(name)];
    const addsNothing = model === 'open' && pair.isAny(schema) && (!isRequired || writer.required.has(name));
    if (!addsNothing) compareAddedProperty(pair, model, schema, isRequired, `properties/${name}`);
  }
  compareDependencies(pair, writer, reader);
  compareAdditional(pair, 'PROPERTIES', writer.additional, reader.additional);
  compareUnevaluated(pair, 'PROPERTIES', writer.unevaluated, reader.unevaluated);
  pair.compareBound('MAX_PROPERTIES', 'maxProperties', writer.maxProperties, reader.maxProperties);
  pair.compareBound('MIN_PROPERTIES', 'minProperties', writer.minProperties, reader.minProperties);
}

function compareAddedProperty(
  pair: Pair,
  writer: ContentModel,
  reader: SchemaNode,
  isRequired: boolean,
  path: string,
): void {
  if (writer === 'open') {
    const property = hasDefault(reader) ? 'REQUIRED_PROPERTY_WITH_DEFAULT' : 'REQUIRED_PROPERTY';
    pair.report(`${isRequired ? property : 'OPTIONAL_PROPERTY'}_ADDED_TO_OPEN_CONTENT_MODEL`, path);
    return;
  }
  if (writer !== 'closed' && !pair.include(writer, reader, path))
    pair.report('PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL', path);
  if (isRequired && !hasDefault(reader)) pair.report('REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL', path);
}

export function compareDependencies(pair: Pair, writer: ObjectRules, reader: ObjectRules): void {
  pair.comparison.budget.spend(4 * (reader.dependentRequired.size + reader.dependentSchemas.size));
  for (const [name, read] of reader.dependentRequired) {
    const written = writer.dependentRequired.get(name);
    if (read.size === 0 || (written !== undefined && isSubset(pair, read, written))) continue;
    if (written === undefined || written.size === 0)
      pair.report('DEPENDENCY_ARRAY_ADDED', `dependencies/${name}`);
    else
      pair.report(
        `DEPENDENCY_ARRAY_${isSubset(pair, written, read) ? 'EXTENDED' : 'CHANGED'}`,
        `dependencies/${name}`,
      );
  }
  for (const [name, read] of reader.dependentSchemas) {
    const written = writer.dependentSchemas.get(name);
    if (written === undefined) pair.report('DEPENDENCY_SCHEMA_ADDED', `dependencies/${name}`);
    else pair.include(written, read, `dependencies/${name}`);
  }
}

/** The schema of all items, and that of the items after a tuple, as Confluent tells them apart. */
function itemsOf({ resource }: SchemaNode, { hasTuple, rest, unusedAdditional }: ArrayRules) {
  const isAdditional = hasTuple || (resource.draft >= 2019 && typeof rest?.json === 'boolean');
  return isAdditional ? { all: undefined, additional: rest } : { all: rest, additional: unusedAdditional };
}

export function compareArrays(pair: Pair, writerNode: SchemaNode, readerNode: SchemaNode): void {
  const [writer, reader] = [writerNode.array ?? NO_ARRAY_RULES, readerNode.array ?? NO_ARRAY_RULES];
  const [written, read] = [itemsOf(writerNode, writer), itemsOf(readerNode, reader)];
  if (read.all !== undefined) {
    if (written.all === undefined) pair.report('SCHEMA_ADDED', 'items');
    else pair.include(written.all, read.all, 'items');
  }
  const writerModel = contentModel(pair, written.additional, writer.unevaluated);
  const readerModel = contentModel(pair, read.additional, reader.unevaluated);
  for (let at = 0; at < Math.max(writer.tuple.length, reader.tuple.length); at++) {
    pair.comparison.budget.spend(4);
    const [writerItem, readerItem, path] = [writer.tuple[at], reader.tuple[at], `items/${at}`];
    if (readerItem === undefined) compareRemoved(pair, 'ITEM', writerItem!, readerModel, path);
    else if (writerItem !== undefined) pair.include(writerItem, readerItem, path);
    else if (writerModel === 'open') {
      if (!pair.isAny(readerItem)) pair.report('ITEM_ADDED_TO_OPEN_CONTENT_MODEL', path);
    } else if (writerModel !== 'closed' && !pair.include(writerModel, readerItem, path)) {
      pair.report('ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL', path);
    }
  }
  compareAdditional(pair, 'ITEMS', written.additional, read.additional);
  compareUnevaluated(pair, 'ITEMS', writer.unevaluated, reader.unevaluated);
  compareArraySizes(pair, writer, reader);
  const [writerCounts, readerCounts] = [containsCounts(writerNode), containsCounts(readerNode)];
  pair.compareBound('MAX_CONTAINS', 'maxContains', writerCounts.max, readerCounts.max);
  pair.compareBound('MIN_CONTAINS', 'minContains', writerCounts.min, readerCounts.min);
}

export function compareArraySizes(pair: Pair, writer: ArrayRules, reader: ArrayRules): void {
  pair.compareBound('MAX_ITEMS', 'maxItems', writer.maxItems, reader.maxItems);
  pair.compareBound('MIN_ITEMS', 'minItems', writer.minItems, reader.minItems);
  if (reader.isUnique && !writer.isUnique) pair.report('UNIQUE_ITEMS_ADDED', 'uniqueItems');
}

function containsCounts({ array, resource }: SchemaNode): { min?: number; max?: number } {
  if (array?.contains === undefined || resource.draft < 2019) return {};
  return Number.isFinite(array.maxContains)
    ? { min: array.minContains, max: array.maxContains }
    : { min: array.minContains };
}
