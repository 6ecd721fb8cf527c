/** Finds the schemas that records name, and fetches them as seed data. */
import { headersOf, isControl, RecordCursor } from '../../../protocol/batch';
import { type RegistryClient, RegistryError } from '../../client/registry/registry-client';
import { KEY_SCHEMA_HEADER, readSchemaGuid, readSchemaId, VALUE_SCHEMA_HEADER } from '../../schema/framing';

/** Binary keys or values can begin like an id. More distinct ones than this are not ids. */
const IDS_MAX = 1_000;
const DECOMPRESSED_SIZE_BYTES_MAX = 256 << 20;

export class NamedSchemas {
  /** Ids and GUIDs, by `TOPIC keys` and `TOPIC values`. */
  readonly #named = new Map<string, Set<number | string>>();
  readonly #cursor = new RecordCursor();

  constructor(
    private readonly registry: RegistryClient,
    private readonly warn: (message: string) => void,
  ) {}

  /** @throws CompressionError, RecordFormatError */
  scan(topic: string, batch: Buffer): void {
    if (isControl(batch, 0)) return;
    const [keys, values] = [this.#setOf(`keys of ${topic}`), this.#setOf(`values of ${topic}`)];
    const add = (names: Set<number | string>, name: number | string | null): void => {
      if (name !== null && name !== 0 && names.size <= IDS_MAX) names.add(name);
    };
    const cursor = this.#cursor;
    cursor.open(batch, 0, Number.POSITIVE_INFINITY, DECOMPRESSED_SIZE_BYTES_MAX);
    while (cursor.next()) {
      const { bytes, headerCount, keyAt, keyLength, valueAt, valueLength } = cursor;
      add(keys, readSchemaId(bytes, keyAt, keyAt + keyLength));
      add(values, readSchemaId(bytes, valueAt, valueAt + valueLength));
      for (const { key, value } of headerCount === 0 ? [] : headersOf(cursor)) {
        if (value !== null && (key === KEY_SCHEMA_HEADER || key === VALUE_SCHEMA_HEADER))
          add(key === KEY_SCHEMA_HEADER ? keys : values, readSchemaGuid(value) ?? readSchemaId(value));
      }
    }
  }

  #setOf(part: string): Set<number | string> {
    if (!this.#named.has(part)) this.#named.set(part, new Set());
    return this.#named.get(part)!;
  }

  /** Every schema comes after those that it refers to. @throws RegistryError */
  async seeds(): Promise<readonly object[]> {
    const versions = new Map<string, { readonly subject: string; readonly version: number }>();
    for (const [part, names] of this.#named) {
      if (names.size > IDS_MAX) {
        this.warn(
          `The ${part} begin with more than ${IDS_MAX} different schema ids, so they are taken for other binary data`,
        );
        continue;
      }
      const unknown: (number | string)[] = [];
      for (const name of names) {
        const found = await this.#versionsOf(name);
        if (found.length === 0) unknown.push(name);
        for (const one of found) versions.set(`${one.version} ${one.subject}`, one);
      }
      if (unknown.length > 0)
        this.warn(
          `The ${part} seem to name schemas that the registry does not have: ${unknown.slice(0, 5).join(', ')}`,
        );
    }
    const fetched = new Map<string, { readonly id: number; readonly version: number } & object>();
    const visit = async (subject: string, version: number): Promise<void> => {
      const key = `${version} ${subject}`;
      if (fetched.has(key)) return;
      const {
        id,
        references = [],
        schema,
        schemaType,
      } = await this.registry.version(subject, version, { deleted: true });
      fetched.set(key, { id, version });
      for (const reference of references) await visit(reference.subject, reference.version);
      fetched.delete(key);
      fetched.set(key, Object.assign({ id, version }, { subject, schemaType, schema, references }));
    };
    for (const { subject, version } of [...versions.values()].sort(
      (left, right) => left.version - right.version,
    ))
      await visit(subject, version);
    return [...fetched.values()];
  }

  async #versionsOf(
    name: number | string,
  ): Promise<readonly { readonly subject: string; readonly version: number }[]> {
    const get = <T>(path: string, deleted?: true) =>
      this.registry.request<T[]>('GET', path, { deleted }, null, Array.isArray);
    try {
      const id =
        typeof name === 'number' ? name : (await get<{ id: number }>(`/schemas/guids/${name}/ids`))[0]?.id;
      return id === undefined || id < 0 ? [] : await get(`/schemas/ids/${id}/versions`, true);
    } catch (error) {
      if (error instanceof RegistryError && error.errorCode === 40403) return [];
      throw error;
    }
  }
}
