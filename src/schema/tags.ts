/** The tags that a schema's text puts on records and fields. Clients' rules select fields by them. */
import type { Budget } from './budget';
import { LimitError } from './errors';
import { isJsonArray, isJsonObject, type JsonValue } from './json';

/** Every path repeats the names above it, so a result can be much larger than its schema. */
const RESULT_LENGTH_MAX = 512 * 1024;
/** The approximate length of an entry's JSON, without its path and tags. */
const ENTRY_LENGTH = 70;
const ENTITY_STEPS = 10;

export interface TaggedEntity {
  readonly kind: 'record' | 'field';
  readonly path: string;
  readonly tags: readonly string[];
}

/** Collects the records and fields that have one of the wanted tags; `*` stands for any. */
export class TagSearch {
  readonly found: TaggedEntity[] = [];
  readonly #wanted: ReadonlySet<string>;
  #length = 0;

  constructor(
    wanted: readonly string[],
    readonly budget: Budget,
  ) {
    this.#wanted = new Set(wanted);
  }

  /** @throws LimitError */
  visit(kind: TaggedEntity['kind'], path: string, tags: readonly string[]): void {
    this.budget.spend(ENTITY_STEPS + tags.length);
    if (!tags.some((tag) => this.#wanted.has(tag) || this.#wanted.has('*'))) return;
    this.#length += ENTRY_LENGTH + path.length + JSON.stringify(tags).length;
    if (this.#length > RESULT_LENGTH_MAX)
      throw new LimitError('size', `the list of tags exceeds the limit of ${RESULT_LENGTH_MAX} characters`);
    this.found.push({ kind, path, tags: [...new Set(tags)] });
  }
}

/** Reads the tags among the attributes of an Avro type or field, or of a JSON Schema. */
export function tagsIn(attributes: JsonValue): readonly string[] {
  const tags = isJsonObject(attributes) ? attributes.get('confluent:tags') : undefined;
  return isJsonArray(tags) ? tags.filter((tag) => typeof tag === 'string') : [];
}
