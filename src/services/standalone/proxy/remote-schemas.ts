/** The schemas of the HTTP API, from any registry with Confluent's API. */

import {
  type RegistryClient,
  RegistryError,
  type SchemaContent,
  type SubjectVersion,
} from '../../../client/registry/registry-client';
import { RegistrySchemas } from '../../../client/registry/registry-schemas';
import { nextTurn } from '../../../http/next-turn';
import { INLINE_STEPS } from '../../../schema/budget';
import { LimitError, SchemaError } from '../../../schema/errors';
import type { SchemaType } from '../../../schema/format';
import { SchemaLoader } from '../../../schema/formats/loader';
import { PARSED_BYTES_PER_STEP } from '../../../schema/loaded-schema';
import { BoundedCache } from '../../registry/cache';
import { invalidSchema } from '../../registry/state/errors';
import { contextOf, DEFAULT_CONTEXT } from '../../registry/state/names';
import type { RestSchema, RestSchemas, RestSchemaVersion } from '../../rest/context';

const ENTRY_BYTES = 1_000;

type Loaded = Omit<RestSchema, 'id'>;

/** As in Confluent's clients, what an id or a registration resolves to is cached, whereas a version is not. */
export class RemoteSchemas implements RestSchemas {
  readonly #client: RegistryClient;
  readonly #schemas: RegistrySchemas;
  readonly #loader = new SchemaLoader(nextTurn);
  readonly #loaded: BoundedCache<string, Loaded>;
  readonly #loading = new Map<string, Promise<Loaded>>();
  readonly #versions: BoundedCache<string, number>;
  readonly #registered: BoundedCache<string, number>;

  constructor(client: RegistryClient, cacheBytes: number) {
    this.#loaded = new BoundedCache(cacheBytes);
    this.#versions = new BoundedCache(cacheBytes);
    this.#registered = new BoundedCache(cacheBytes);
    this.#client = client;
    this.#schemas = new RegistrySchemas(client, INLINE_STEPS);
  }

  async byId(id: number, subject: string): Promise<RestSchema | null> {
    // A registry may respond with 404 if the subject does not have the schema, so it is passed only for its context.
    const scope = contextOf(subject) === DEFAULT_CONTEXT ? undefined : subject;
    const fetch = () => this.#client.schemaById(id, { subject: scope });
    const loaded = await orNull(this.#load(`${id} ${scope ?? ''}`, fetch, scope));
    return loaded && { id, ...loaded };
  }

  async byGuid(guid: string): Promise<RestSchema | null> {
    const loaded = await orNull(this.#load(guid, () => this.#client.schemaByGuid(guid)));
    // The response has no id, and decoding needs none.
    return loaded && { id: -1, ...loaded };
  }

  async subjectsOf(schema: number | string, subject: string): Promise<readonly string[]> {
    const versions = await this.#client.versionsWith(schema, subject).catch(rethrow);
    return versions.map((version) => version.subject);
  }

  async #load(key: string, fetch: () => Promise<SchemaContent>, subject?: string): Promise<Loaded> {
    const known = this.#loaded.get(key) ?? this.#loading.get(key);
    if (known !== undefined) return known;
    const loading = fetch().then(async (content) => {
      const type = content.schemaType ?? 'AVRO';
      const source = await this.#schemas.sourceOf(content, subject);
      const loaded = { guid: content.guid, parsed: await this.#loader.load(type, source) };
      this.#loaded.set(
        key,
        loaded,
        ENTRY_BYTES + source.text.length + PARSED_BYTES_PER_STEP * loaded.parsed.steps,
      );
      return loaded;
    });
    this.#loading.set(key, loading);
    return loading.finally(() => this.#loading.delete(key));
  }

  async version(subject: string, version: number | 'latest'): Promise<RestSchemaVersion | null> {
    const found = await orNull(this.#client.version(subject, version));
    const schema = found && (await this.byId(found.id, subject));
    return schema && { ...schema, subject, version: found.version };
  }

  async versionOf(subject: string, id: number): Promise<number | null> {
    const key = `${id} ${subject}`;
    const cached = this.#versions.get(key);
    if (cached !== undefined) return cached;
    type Holder = Pick<SubjectVersion, 'subject' | 'version'> | null;
    const path = `/schemas/ids/${id}/versions`;
    const holders = await orNull(
      this.#client.request<Holder[]>('GET', path, { subject }, null, Array.isArray),
    );
    const version = holders?.findLast((holder) => holder?.subject === subject)?.version ?? null;
    if (version !== null) this.#versions.set(key, version, ENTRY_BYTES);
    return version;
  }

  async register(subject: string, type: SchemaType, text: string): Promise<RestSchemaVersion> {
    const key = JSON.stringify([subject, type, text]);
    let id = this.#registered.get(key);
    if (id === undefined) {
      ({ id } = await this.#client.register(subject, { schema: text, schemaType: type }).catch(rethrow));
      this.#registered.set(key, id, ENTRY_BYTES + key.length);
    }
    const [schema, version] = await Promise.all([this.byId(id, subject), this.versionOf(subject, id)]);
    if (schema !== null && version !== null) return { ...schema, subject, version };
    throw new RegistryError(`Schema ${id} is registered, but subject ${subject} does not have it`, 500);
  }
}

const orNull = <T>(request: Promise<T>): Promise<T | null> =>
  request.catch((error) => (error instanceof RegistryError && error.status === 404 ? null : rethrow(error)));

function rethrow(error: unknown): never {
  // A registry that cannot be reached is worth a retry.
  if (error instanceof RegistryError && error.status === 0) throw new RegistryError(error.message, 503);
  throw error instanceof SchemaError || error instanceof LimitError ? invalidSchema(error.message) : error;
}
