/** Fetches schemas with their references from a registry, parses them and caches the results. */
import { Budget, checkDepth } from '../../schema/budget';
import { LimitError } from '../../schema/errors';
import type { ParsedSchema, SchemaSource } from '../../schema/format';
import { loadFormat } from '../../schema/formats';
import { type RegistryClient, type SchemaContent, subjectOfReference } from './registry-client';

const CACHED_MAX = 1000;
/** The subject versions that one schema may refer to, directly or not. */
const REFERENCES_MAX = 1000;

/** Every method rejects with `RegistryError`, `SchemaError` or `LimitError`. Failures are not cached. */
export class RegistrySchemas {
  readonly #cache = new Map<string, Promise<ParsedSchema>>();

  /** @param parseSteps  The budget for parsing one schema. */
  constructor(
    readonly client: RegistryClient,
    private readonly parseSteps: number,
  ) {}

  /** @param subject  Selects the context of the id. */
  byId(id: number, subject?: string): Promise<ParsedSchema> {
    return this.#cached(`${id} ${subject ?? ''}`, () => this.client.schemaById(id, { subject }), subject);
  }

  byGuid(guid: string): Promise<ParsedSchema> {
    return this.#cached(guid, () => this.client.schemaByGuid(guid));
  }

  /** @param subject  Unqualified references are in the context of this subject. */
  async parse(content: SchemaContent, subject = ''): Promise<ParsedSchema> {
    const source = await this.sourceOf(content, subject);
    const format = await loadFormat(content.schemaType ?? 'AVRO');
    return format.parse(source, { isNew: false, budget: new Budget(this.parseSteps, 'parsing the schema') });
  }

  /** Fetches the references of the schema. */
  sourceOf(content: SchemaContent, subject = ''): Promise<SchemaSource> {
    return this.#sourceOf(content, subject, new Map(), 0);
  }

  #cached(key: string, fetch: () => Promise<SchemaContent>, subject?: string): Promise<ParsedSchema> {
    const known = this.#cache.get(key);
    if (known !== undefined) return known;
    if (this.#cache.size >= CACHED_MAX) this.#cache.delete(this.#cache.keys().next().value!);
    const parsed = fetch().then((content) => this.parse(content, subject));
    this.#cache.set(key, parsed);
    parsed.catch(() => this.#cache.delete(key));
    return parsed;
  }

  async #sourceOf(
    content: SchemaContent,
    parent: string,
    fetched: Map<string, SchemaSource>,
    depth: number,
  ): Promise<SchemaSource> {
    checkDepth(depth, 'the chain of references');
    const references: SchemaSource['references'][number][] = [];
    for (const reference of content.references ?? []) {
      const subject = subjectOfReference(parent, reference);
      const key = `${reference.version} ${subject}`;
      if (!fetched.has(key)) {
        if (fetched.size >= REFERENCES_MAX)
          throw new LimitError('size', `the schema exceeds the limit of ${REFERENCES_MAX} references`);
        const target = await this.client.version(subject, reference.version, { deleted: true });
        fetched.set(key, await this.#sourceOf(target, subject, fetched, depth + 1));
      }
      references.push({ name: reference.name, source: fetched.get(key)! });
    }
    return { text: content.schema, references };
  }
}
