/** Finds tags in an Avro schema and its references. A path is a record's full name, and then a field's name. */
import { type TagSearch, tagsIn } from '../tags';
import type { AvroType } from './types';

export function findTags(root: AvroType, search: TagSearch): void {
  const types = new Set([root]);
  for (const type of types) {
    search.budget.spend(4);
    if (type.kind === 'union') for (const branch of type.branches) types.add(branch);
    if (type.kind === 'array' || type.kind === 'map') types.add(type.element);
    if (type.kind !== 'record') continue;
    search.visit('record', type.name.full, tagsIn(type.properties));
    for (const field of type.fields) {
      search.visit('field', `${type.name.full}.${field.name}`, tagsIn(field.properties));
      types.add(field.type);
    }
  }
}
