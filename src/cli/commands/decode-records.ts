/** Decodes the keys and values of `consume` that name a schema. */
import { type ConnectSchema, connectSchemaOf, fromProtobuf } from '../../client/cdc/connect-schema';
import { unambiguousJson } from '../../client/cdc/either-form';
import type { ConnectJson } from '../../client/cdc/logical-values';
import type { ReadRecord } from '../../client/consume/reader';
import { decodeFrames } from '../../client/registry/framed-records';
import { RegistryError } from '../../client/registry/registry-client';
import type { RegistrySchemas } from '../../client/registry/registry-schemas';
import { isConnectSchema } from '../../schema/connect-keyword';
import { LimitError, PayloadError, SchemaError } from '../../schema/errors';
import type { JsonStyle, ParsedSchema } from '../../schema/format';
import { framingOf } from '../../schema/frame-writer';
import {
  contentOf,
  FIRST_MESSAGE,
  type Frame,
  readFrames,
  type SchemaName,
  type Side,
} from '../../schema/framing';
import type { Framing } from '../../text/framing-names';
import type { ShownRecord } from './record-format';
import { commandBudget } from './registry-options';

/** Reports a key or value that is left as it is. */
export type OnUndecodable = (side: Side, message: string) => void;

interface Decoded {
  readonly json: Buffer;
  readonly framing: Framing;
  /** Unless it is the first of its Protobuf schema. */
  readonly message?: string;
}

const REMEMBERED_MAX = 10_000;

const isNotFound = (error: unknown): boolean => error instanceof RegistryError && error.status === 404;

export class RecordDecoder {
  /** The schemas that could not be loaded, with the error, so that each is requested once. */
  readonly #misses = new Map<string, unknown>();
  readonly #connectSchemas = new WeakMap<ParsedSchema, ConnectSchema | undefined>();
  readonly #subjects = new Map<string, readonly string[]>();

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
      key: key?.json ?? record.key,
      value: value?.json ?? record.value,
      isKeyJson: key !== null,
      isValueJson: value !== null,
      keyFraming: key?.framing,
      valueFraming: value?.framing,
      keyMessage: key?.message,
      valueMessage: value?.message,
    };
  }

  /** As JSON, with the dates and decimals of Connect's converters. null if it names no schema, or after a report. */
  async readable(record: ReadRecord, side: Side, connect: ConnectJson): Promise<Buffer | null> {
    return (await this.#json(record, side, connect))?.json ?? null;
  }

  async #json(record: ReadRecord, side: Side, connect?: ConnectJson): Promise<Decoded | null> {
    const { headers, offset, partition, topic, [side]: bytes } = record;
    if (bytes === null) return null;
    const subject = `${topic}-${side}`;
    const result = await decodeFrames(
      readFrames(bytes, headers, side),
      { topic, side },
      {
        subjectsOf: (schema) => this.#subjectsOf(schema, subject),
        decode: (frame) => this.#decodeFrame(bytes, frame, subject, connect),
        isOfRecord: isPermanent,
      },
    );
    if (result === null) return null;
    if ('decoded' in result) return result.decoded;
    const where = `${topic}-${partition} offset ${offset}`;
    this.onUndecodable(
      side,
      `${where}: cannot decode the ${side} with schema ${result.schema}: ${result.error.message}`,
    );
    return null;
  }

  async #decodeFrame(bytes: Buffer, frame: Frame, subject: string, connect?: ConnectJson): Promise<Decoded> {
    const name = frame.schema;
    const schema = await (typeof name === 'number'
      ? this.#byId(name, subject)
      : this.#load(name, () => this.schemas.byGuid(name)));
    const { message, payload } = contentOf(bytes, frame, schema.type);
    const budget = commandBudget('decoding');
    const codec = schema.codec(message, budget);
    const framing = framingOf(bytes, frame, schema.type, codec);
    const isProtobuf = schema.type === 'PROTOBUF';
    const json = codec.decode(payload, isProtobuf && connect ? 'row' : this.style, budget);
    // In JSON a line break is white space.
    const line = Buffer.from(json.replace(/[\r\n]+/g, ' '));
    if (connect === undefined && schema.type !== 'JSON') {
      const isOther = isProtobuf && codec.recordName !== schema.codec(FIRST_MESSAGE, budget).recordName;
      return isOther ? { json: line, framing, message: codec.recordName! } : { json: line, framing };
    }
    if (!this.#connectSchemas.has(schema)) {
      const text = schema.print('resolved', budget);
      const isConverted = connect !== undefined || isConnectSchema(text);
      this.#connectSchemas.set(
        schema,
        isProtobuf ? fromProtobuf(text) : isConverted ? connectSchemaOf(text) : undefined,
      );
    }
    const known = this.#connectSchemas.get(schema);
    if (known === undefined) return { json: line, framing };
    const connectSchema = isProtobuf ? { ...known, name: codec.recordName! } : known;
    const shown = connect ? connect.convert(line, connectSchema) : unambiguousJson(line, connectSchema);
    return { json: shown ?? line, framing };
  }

  async #subjectsOf(schema: SchemaName, subject: string): Promise<readonly string[]> {
    const key = `${schema} ${subject}`;
    if (!this.#subjects.has(key)) {
      const versions = await this.schemas.client.versionsWith(schema, subject).catch((error: unknown) => {
        // A numeric key may look like the id of a schema that the user may not read.
        if (subject.endsWith('-key') && error instanceof RegistryError && error.status === 403) return [];
        throw error;
      });
      if (this.#subjects.size >= REMEMBERED_MAX) this.#subjects.clear();
      this.#subjects.set(
        key,
        versions.map((version) => version.subject),
      );
    }
    return this.#subjects.get(key)!;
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
      if (this.#misses.size >= REMEMBERED_MAX) this.#misses.clear();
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
