/** Turns stored records into what the page shows, with the schemas that the user may read. */
import { producerIdOf } from '../../../../protocol/batch';
import {
  type ConnectSchema,
  connectSchemaOf,
  fromProtobuf,
  isDebeziumMessage,
} from '../../../client/cdc/connect-schema';
import { ConnectJson, mayBeEnvelope } from '../../../client/cdc/logical-values';
import { coordinatorJson, isCoordinatorTopic } from '../../../client/consume/coordinator-json';
import { decodeFrames } from '../../../client/registry/framed-records';
import { SCHEMAS_TOPIC_NAME } from '../../../metadata/schemas-topic';
import { Budget, INLINE_STEPS } from '../../../schema/budget';
import type { JsonStyle, MessageSelector, PayloadCodec } from '../../../schema/format';
import { framingOf } from '../../../schema/frame-writer';
import { contentOf, type Frame, readFrames, type SchemaName, type Side } from '../../../schema/framing';
import type { RestSchema, RestSchemas } from '../../rest/context';
import type { Payload, RecordRow } from './api';
import { changeOf, lacksEarlierState } from './changes';
import type { Decoding } from './common-api';
import type { SchemaContext } from './context';
import { ConsoleError, codeOf, invalid } from './errors';
import type { Input } from './input';
import { BASE64_SIZE_BYTES_MAX, chosenForm, DECODINGS, type Decoded, payloadOf } from './payloads';
import type { StoredRecord } from './stored-record';

interface Limits {
  readonly length: number;
  readonly headers: number;
  readonly headerLength: number;
  readonly changedFields: number;
}

export const LIST: Limits = { length: 1_000, headers: 20, headerLength: 200, changedFields: 8 };
export const HISTORY: Limits = { length: 1_000, headers: 20, headerLength: 200, changedFields: 100 };
export const DETAIL: Limits = {
  length: 1_000_000,
  headers: 10_000,
  headerLength: 100_000,
  changedFields: 1_000,
};

/** Of all headers of a row together. JSON can take six characters for a byte. */
const HEADERS_SIZE_BYTES_MAX = 2 * 1024 * 1024;
/** JSON is parsed in one turn of the event loop. */
export const PARSED_SIZE_BYTES_MAX = 1024 * 1024;
export const PARSED_VALUES_MAX = 50_000;
/** Parsed schemas that one request may hold. */
const SCHEMAS_MAX = 200;
export const PAYLOAD_STEPS = 5 * INLINE_STEPS;
const UNCONVERTED = "it is too large for Connect's dates and decimals to be converted";
const formats = { AVRO: 'avro', PROTOBUF: 'protobuf', JSON: 'json-schema' } as const;

/** Without its topic the registry is empty, and its code need not be loaded. */
export const hasSchemas = ({ broker }: SchemaContext): boolean =>
  broker.services.metadata.image.topicsByName.has(SCHEMAS_TOPIC_NAME);

export async function schemasOf(context: SchemaContext): Promise<RestSchemas> {
  if (!hasSchemas(context)) throw new ConsoleError('not-found', 'the schema registry has no schemas');
  return openSchemas(context);
}

export async function openSchemas(context: SchemaContext): Promise<RestSchemas> {
  const { registryOf, restSchemasOf, subjectAccessOf } = await context.loadApis();
  return restSchemasOf(registryOf(context.broker.services), subjectAccessOf(context.permissions));
}

export function codecOf({ id, parsed }: RestSchema, message: MessageSelector): PayloadCodec {
  const codec: PayloadCodec | null = parsed.codecWithoutThread(
    message,
    new Budget(PAYLOAD_STEPS, 'preparing the schema'),
  );
  if (codec === null) throw invalid(`schema ${id} is too large for the console`);
  return codec;
}

/** undefined unless one of Connect's converters has registered the schema. */
export const connectSchemaIn = ({ parsed }: RestSchema): ConnectSchema | undefined =>
  parsed.type === 'PROTOBUF' ? undefined : connectSchemaOf(parsed.source.text);

export function framesOf(record: StoredRecord, side: Side): readonly Frame[] {
  const bytes = record[side];
  return bytes === null ? [] : readFrames(bytes, record.headerCount === 0 ? [] : record.headers, side);
}

export class Decoder {
  readonly #schemas = new Map<string, Promise<RestSchema | null>>();
  readonly #connectSchemas = new Map<RestSchema, ConnectSchema | undefined>();
  #knownCount = 0;
  #registry: Promise<RestSchemas> | undefined;

  readonly #connect = new ConnectJson(PARSED_VALUES_MAX);
  readonly #decodings: Record<Side, Decoding> = { key: 'auto', value: 'auto' };

  /**
   * @param input    May choose a decoding for keys or values.
   * @param isTable  Decodes every Protobuf message as a row, and not only Debezium's.
   */
  constructor(
    private readonly context: SchemaContext,
    input?: Input,
    private readonly isTable = false,
  ) {
    for (const side of ['key', 'value'] as const)
      this.#decodings[side] = input?.choice(`${side}As`, DECODINGS) ?? 'auto';
  }

  /** Whether any record of the topic may be shown as text that its bytes do not contain. */
  transformsAll(topic: string): boolean {
    return isCoordinatorTopic(topic) || this.#decodings.key !== 'auto' || this.#decodings.value !== 'auto';
  }

  /** false if `decode` returns both the key and the value as they are stored. */
  mayTransform(record: StoredRecord, hasSchemas: boolean): boolean {
    const isEncoded = (side: Side): boolean => {
      const bytes = record[side];
      return bytes !== null && (mayBeEnvelope(bytes) || (hasSchemas && framesOf(record, side).length > 0));
    };
    return this.transformsAll(record.topic) || isEncoded('value') || isEncoded('key');
  }

  /** What lists show, searches read and downloads contain. Synchronous unless the record names a schema. */
  decode(record: StoredRecord, side: Side): Decoded | null | Promise<Decoded> {
    const [bytes, decoding] = [record[side], this.#decodings[side]];
    if (bytes === null) return null;
    if (decoding !== 'auto') return chosenForm(bytes, decoding);
    if (isCoordinatorTopic(record.topic)) return ofCoordinator(record, side);
    const frames = framesOf(record, side);
    return frames.length === 0 ? this.#unwrapped(bytes) : this.withSchema(bytes, frames, record.topic, side);
  }

  /** Connect's schema for the latest result of `decode`, if it has one. */
  schemaOf({ bytes }: Decoded): ConnectSchema | undefined {
    return this.#connect.schemaOf(bytes);
  }

  #unwrapped(bytes: Buffer): Decoded {
    if (bytes.length > PARSED_SIZE_BYTES_MAX)
      return mayBeEnvelope(bytes) ? { bytes, problem: UNCONVERTED } : { bytes };
    const payload = this.#connect.unwrap(bytes);
    if (payload !== null) return { bytes: payload, format: 'connect-json', source: bytes };
    return this.#connect.exceedsLimit(bytes) ? { bytes, problem: UNCONVERTED } : { bytes };
  }

  async withSchema(bytes: Buffer, frames: readonly Frame[], topic: string, side: Side): Promise<Decoded> {
    const subject = `${topic}-${side}`;
    const result = await decodeFrames(
      frames,
      { topic, side },
      {
        subjectsOf: async (name) =>
          hasSchemas(this.context) ? (await this.#open()).subjectsOf(name, subject) : [],
        decode: async (frame) => this.#decodeFrame(bytes, frame, await this.#schema(frame.schema, subject)),
        isOfRecord: (error) => codeOf(error) !== null,
      },
    );
    if (result === null) return { bytes };
    if ('decoded' in result) return result.decoded;
    const { error, schema } = result;
    return { bytes, problem: error.message, ...(typeof schema === 'number' ? { schemaId: schema } : {}) };
  }

  #open(): Promise<RestSchemas> {
    this.#registry ??= schemasOf(this.context);
    return this.#registry;
  }

  async #schema(name: SchemaName, subject: string): Promise<RestSchema> {
    const key = `${name} ${subject}`;
    const all = await this.#open();
    if (!this.#schemas.has(key)) {
      const isKnown = (await all.subjectsOf(name, subject)).length > 0;
      if (isKnown && ++this.#knownCount > SCHEMAS_MAX)
        throw invalid(`these records name more than ${SCHEMAS_MAX} schemas`);
      // Binary data can look like any number of unknown ids, which must leave room for the known ones.
      if (isKnown || this.#schemas.size < SCHEMAS_MAX)
        this.#schemas.set(
          key,
          typeof name === 'string'
            ? all.byGuid(name)
            : all.byId(name, subject).then((found) => found ?? all.byId(name, '')),
        );
    }
    const schema = await this.#schemas.get(key);
    if (!schema) throw invalid(`there is no schema ${name}`);
    return schema;
  }

  #decodeFrame(bytes: Buffer, frame: Frame, schema: RestSchema): Decoded {
    const { type } = schema.parsed;
    const { message, payload } = contentOf(bytes, frame, type);
    const codec = codecOf(schema, message);
    const decodeAs = (style: JsonStyle): Buffer => {
      const budget = new Budget(PAYLOAD_STEPS, 'decoding', this.context.memory.textLengthMax);
      budget.checkTextLength(payload.length);
      const text = codec.decode(payload, style, budget);
      budget.checkTextLength(text.length);
      return Buffer.from(text);
    };
    const isProtobuf = type === 'PROTOBUF';
    const json = decodeAs(this.isTable ? 'row' : 'readable');
    const decoded = {
      bytes: json,
      format: formats[type],
      schemaId: schema.id,
      framing: framingOf(bytes, frame, type, codec),
      ...(isProtobuf ? { message: codec.recordName! } : {}),
    };
    if (isProtobuf && !this.isTable)
      return isDebeziumMessage(codec.recordName!)
        ? { ...decoded, bytes: decodeAs('row'), source: json }
        : decoded;
    if (!this.#connectSchemas.has(schema))
      this.#connectSchemas.set(
        schema,
        isProtobuf ? fromProtobuf(schema.parsed.source.text) : connectSchemaIn(schema),
      );
    const known = this.#connectSchemas.get(schema);
    if (known === undefined) return decoded;
    const connectSchema = isProtobuf ? { ...known, name: codec.recordName! } : known;
    const readable = json.length > PARSED_SIZE_BYTES_MAX ? null : this.#connect.convert(json, connectSchema);
    return readable === null
      ? { ...decoded, problem: UNCONVERTED }
      : { ...decoded, bytes: readable, source: json };
  }

  /** @param previous  Finds the key's previous record, for a change event without `before`. */
  async row(
    record: StoredRecord,
    limits = LIST,
    previous?: () => Promise<StoredRecord | null>,
  ): Promise<RecordRow> {
    const { headerCount, kind, offset, partition, timestamp: timestampMs, topic } = record;
    const [key, value] = [await this.decode(record, 'key'), await this.decode(record, 'value')];
    let change = value && changeOf(key, value, null, limits.changedFields);
    if (change && lacksEarlierState(change) && previous !== undefined) {
      const earlier = await previous();
      const before = earlier && (await this.decode(earlier, 'value'));
      if (before) change = changeOf(key, value!, before, limits.changedFields);
    }
    const view = (decoded: Decoded | null, stored: Buffer | null, length: number): Payload | null =>
      decoded &&
      payloadOf(decoded, stored!, { length, isDetail: limits === DETAIL, hasMembers: decoded === value });
    const headers: RecordRow['headers'] = [];
    const valueSizeBytesMax = limits === DETAIL ? BASE64_SIZE_BYTES_MAX : limits.headerLength;
    let headersBytes = 0;
    for (const header of record.headers.slice(0, limits.headers)) {
      // Copied, because a slice would keep the whole name in memory.
      const name = Buffer.from(header.key.slice(0, limits.headerLength));
      headersBytes += name.length + Math.min(header.value?.length ?? 0, valueSizeBytesMax);
      if (headersBytes > HEADERS_SIZE_BYTES_MAX) break;
      headers.push({
        name: name.toString(),
        value: view(header.value && { bytes: header.value }, header.value, limits.headerLength),
      });
    }
    return {
      topic,
      partition,
      offset,
      timestampMs,
      kind,
      ...(kind === 'open' ? { producerId: producerIdOf(record.batch, 0) } : {}),
      key: view(key, record.key, limits.length),
      value: view(value, record.value, limits.length),
      headers,
      headerCount,
      ...(change ? { change } : {}),
    };
  }
}

function ofCoordinator(record: StoredRecord, side: Side): Decoded {
  const bytes = record[side]!;
  if (record.sizeBytes > PARSED_SIZE_BYTES_MAX)
    return {
      bytes,
      problem: `the console decodes internal records only up to ${PARSED_SIZE_BYTES_MAX} bytes`,
    };
  try {
    const json = coordinatorJson(record, side);
    if (json === null) return { bytes, problem: 'this type of record is unknown' };
    return { bytes: Buffer.from(json), format: 'internal' };
  } catch (error) {
    return { bytes, problem: (error as Error).message };
  }
}
