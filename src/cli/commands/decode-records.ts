/** Decodes the keys and values of `consume` that name a schema, by an id in front or a GUID in a header. */
import type { ReadRecord } from '../../client/consume/reader';
import { RegistryError } from '../../client/registry/registry-client';
import type { RegistrySchemas } from '../../client/registry/registry-schemas';
import { LimitError, PayloadError, SchemaError } from '../../schema/errors';
import type { JsonStyle, ParsedSchema } from '../../schema/format';
import {
  GUID_FRAME_BYTES,
  ID_FRAME_BYTES,
  KEY_SCHEMA_HEADER,
  readMessageIndexes,
  readSchemaGuid,
  readSchemaId,
  VALUE_SCHEMA_HEADER,
} from '../../schema/framing';
import type { ShownRecord } from './record-format';
import { commandBudget } from './registry-options';

type Side = 'key' | 'value';

/** Reports a key or value that is left as it is. */
export type OnUndecodable = (side: Side, message: string) => void;

const MISSES_MAX = 10_000;

const isNotFound = (error: unknown): boolean => error instanceof RegistryError && error.status === 404;

export class RecordDecoder {
  /** The schemas that could not be loaded, with the error, so that each is requested once. */
  readonly #misses = new Map<string, unknown>();

  constructor(
    private readonly schemas: RegistrySchemas,
    private readonly style: JsonStyle,
    private readonly onUndecodable: OnUndecodable,
  ) {}

  /** @throws RegistryError  if the registry is out of reach or denies access. */
  async decode(record: ReadRecord): Promise<ShownRecord> {
    const key = await this.#json(record, 'key');
    const value = await this.#json(record, 'value');
    return {
      ...record,
      key: key ?? record.key,
      value: value ?? record.value,
      isKeyJson: key !== null,
      isValueJson: value !== null,
    };
  }

  async #json(record: ReadRecord, side: Side): Promise<Buffer | null> {
    const { headers, offset, partition, topic, [side]: bytes } = record;
    if (bytes === null) return null;
    const name = side === 'key' ? KEY_SCHEMA_HEADER : VALUE_SCHEMA_HEADER;
    const header = headers.findLast(({ key }) => key === name)?.value ?? null;
    const prefix = header ?? bytes;
    const [id, guid] = [readSchemaId(prefix), header === null ? null : readSchemaGuid(header)];
    // Ids begin at 1. A small big-endian number looks like the id 0.
    if (guid === null && (id === null || id < 1)) return null;
    try {
      const schema = await (guid === null
        ? this.#byId(id!, `${topic}-${side}`)
        : this.#load(guid, () => this.schemas.byGuid(guid)));
      const start = guid === null ? ID_FRAME_BYTES : GUID_FRAME_BYTES;
      const { indexes, end } =
        schema.type === 'PROTOBUF'
          ? readMessageIndexes(prefix, start, prefix.length)
          : { indexes: [], end: start };
      const budget = commandBudget('decoding');
      const json = schema
        .codec(indexes, budget)
        .decode(header === null ? bytes.subarray(end) : bytes, this.style, budget);
      // In JSON a line break is white space.
      return Buffer.from(json.replace(/[\r\n]+/g, ' '));
    } catch (error) {
      if (!isPermanent(error)) throw error;
      const where = `${topic}-${partition} offset ${offset}`;
      this.onUndecodable(
        side,
        `${where}: cannot decode the ${side} with schema ${guid ?? id}: ${(error as Error).message}`,
      );
      return null;
    }
  }

  /** The topic's subject selects the context. With another naming strategy the id is not under that subject. */
  async #byId(id: number, subject: string): Promise<ParsedSchema> {
    try {
      return await this.#load(`${id} ${subject}`, () => this.schemas.byId(id, subject));
    } catch (error) {
      if (!isNotFound(error)) throw error;
      return this.#load(String(id), () => this.schemas.byId(id));
    }
  }

  async #load(key: string, load: () => Promise<ParsedSchema>): Promise<ParsedSchema> {
    if (this.#misses.has(key)) throw this.#misses.get(key);
    try {
      return await load();
    } catch (error) {
      if (this.#misses.size >= MISSES_MAX) this.#misses.clear();
      if (isPermanent(error)) this.#misses.set(key, error);
      throw error;
    }
  }
}

/** An error of the record or its schema, as opposed to one of the connection. */
const isPermanent = (error: unknown): boolean =>
  isNotFound(error) ||
  error instanceof PayloadError ||
  error instanceof SchemaError ||
  error instanceof LimitError;
