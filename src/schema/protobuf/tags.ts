/** Finds tags in a Protobuf file. A path is a full name without the package. */
import type { TagSearch } from '../tags';
import { fromByteString } from './literals';
import type { Option, Scope, Value } from './model';

function stringsOf(value: Value | undefined): readonly string[] {
  if (value?.kind === 'list') return value.items.flatMap(stringsOf);
  return value?.kind === 'string' ? [fromByteString(value.bytes)] : [];
}

/** Reads both `(extension).tags = "a"` and `(extension) = { tags: ["a"] }`. */
function tagsOf(options: readonly Option[], extension: string): readonly string[] {
  return options.flatMap(({ path: [first, second], value }) => {
    if (first!.name !== extension && first!.name !== `.${extension}`) return [];
    if (second !== undefined) return second.name === 'tags' ? stringsOf(value) : [];
    return value.kind === 'message' ? stringsOf(value.entries.get('tags')) : [];
  });
}

export function findTags(scope: Scope, search: TagSearch, prefix = ''): void {
  for (const message of scope.messages) {
    const path = prefix + message.name;
    search.visit('record', path, tagsOf(message.options, 'confluent.message_meta'));
    for (const { name, options } of message.fields)
      search.visit('field', `${path}.${name}`, tagsOf(options, 'confluent.field_meta'));
    findTags(message, search, `${path}.`);
  }
}
