/** Finds tags in a JSON Schema. A path names every level, as in `object.lines.array.object.price`. */
import { isJsonArray, isJsonObject, type JsonObject, type JsonValue } from '../json';
import { type TagSearch, tagsIn } from '../tags';

/** The keywords that hold one schema or a list of them, with their names in a path. */
const SEGMENTS = [
  ['items', 'array'],
  ['allOf', 'allof'],
  ['anyOf', 'anyof'],
  ['oneOf', 'oneof'],
  ['not', 'not'],
  ['if', 'conditional.if'],
  ['then', 'conditional.then'],
  ['else', 'conditional.else'],
] as const;

function membersOf(schema: JsonObject, keyword: string): Iterable<[string, JsonValue]> {
  const members = schema.get(keyword);
  return isJsonObject(members) ? members : [];
}

/** Does not follow `$ref`. The tags of a property belong to the field, even if its type is an object. */
export function findTags(
  schema: JsonValue | undefined,
  search: TagSearch,
  prefix = '',
  isProperty = false,
): void {
  if (!isJsonObject(schema)) return;
  search.budget.spend(2 * SEGMENTS.length);
  const path = `${prefix}object`;
  if (!isProperty && (schema.get('type') === 'object' || schema.has('properties')))
    search.visit('record', path, tagsIn(schema));
  for (const [name, property] of membersOf(schema, 'properties')) {
    search.visit('field', `${path}.${name}`, tagsIn(property));
    findTags(property, search, `${path}.${name}.`, true);
  }
  for (const keyword of ['definitions', '$defs']) {
    for (const [name, definition] of membersOf(schema, keyword))
      findTags(definition, search, `${path}.${keyword}.${name}.`);
  }
  for (const [keyword, segment] of SEGMENTS) {
    const value = schema.get(keyword);
    if (!isJsonArray(value)) findTags(value, search, `${prefix}${segment}.`);
    else for (const [index, part] of value.entries()) findTags(part, search, `${prefix}${segment}.${index}.`);
  }
}
