/** Turns stored records into what the page shows, with the schemas that the user may read. */
import { isUtf8 } from 'node:buffer';
import { producerIdOf } from '../../../../protocol/batch';
import { decodeFrames } from '../../../client/registry/framed-records';
import { SCHEMAS_TOPIC_NAME } from '../../../metadata/schemas-topic';
import { Budget, INLINE_STEPS } from '../../../schema/budget';
import type { MessageSelector, PayloadCodec } from '../../../schema/format';
import { contentOf, type Frame, readFrames, type SchemaName, type Side } from '../../../schema/framing';
import type { RestSchema, RestSchemas } from '../../rest/context';
import type { Payload, RecordRow } from './api';
import { changeOf, lacksEarlierState, type Part } from './changes';
import { type ConnectSchema, connectSchemaOf } from './connect-schema';
import type { Context } from './context';
import { ConsoleError, codeOf, invalid } from './errors';
import type { StoredRecord } from './stored-record';

/** A key or value, with its JSON in `bytes` if a schema has decoded it. */
export interface Decoded extends Part {
  readonly format?: Payload['format'];
  readonly schemaId?: number;
  readonly message?: string;
  readonly problem?: string;
}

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

const BASE64_SIZE_BYTES_MAX = 1024 * 1024;
/** Of all headers of a row together. JSON can take six characters for a byte. */
const HEADERS_SIZE_BYTES_MAX = 2 * 1024 * 1024;
/** Larger JSON is recognized by its brackets alone. */
const VALIDATED_SIZE_BYTES_MAX = 64 * 1024;
/** Parsed schemas that one request may hold. */
const SCHEMAS_MAX = 200;
export const PAYLOAD_STEPS = 5 * INLINE_STEPS;
const formats = { AVRO: 'avro', PROTOBUF: 'protobuf', JSON: 'json-schema' } as const;

/** Without its topic the registry is empty, and its code need not be loaded. */
export const hasSchemas = ({ broker }: Context): boolean =>
  broker.services.metadata.image.topicsByName.has(SCHEMAS_TOPIC_NAME);

export async function schemasOf(context: Context): Promise<RestSchemas> {
  if (!hasSchemas(context)) throw new ConsoleError('not-found', 'the schema registry has no schemas');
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

export function framesOf(record: StoredRecord, side: Side): readonly Frame[] {
  const bytes = record[side];
  return bytes === null ? [] : readFrames(bytes, record.headerCount === 0 ? [] : record.headers, side);
}

export class Decoder {
  readonly #schemas = new Map<string, Promise<RestSchema | null>>();
  readonly #connectSchemas = new Map<RestSchema, ConnectSchema | undefined>();
  #knownCount = 0;
  #registry: Promise<RestSchemas> | undefined;

  constructor(private readonly context: Context) {}

  /** Synchronous unless the record names a schema. */
  decode(record: StoredRecord, side: Side): Decoded | null | Promise<Decoded> {
    const bytes = record[side];
    if (bytes === null) return null;
    const frames = framesOf(record, side);
    return frames.length === 0 ? { bytes } : this.#withSchema(bytes, frames, record.topic, side);
  }

  async #withSchema(bytes: Buffer, frames: readonly Frame[], topic: string, side: Side): Promise<Decoded> {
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
    const { source, type } = schema.parsed;
    const { message, payload } = contentOf(bytes, frame, type);
    const codec = codecOf(schema, message);
    const budget = new Budget(PAYLOAD_STEPS, 'decoding', this.context.memory.textLengthMax);
    budget.checkTextLength(payload.length);
    const text = codec.decode(payload, 'readable', budget);
    budget.checkTextLength(text.length);
    if (type === 'AVRO' && !this.#connectSchemas.has(schema))
      this.#connectSchemas.set(schema, connectSchemaOf(source.text));
    return {
      bytes: Buffer.from(text),
      format: formats[type],
      schemaId: schema.id,
      connectSchema: this.#connectSchemas.get(schema),
      ...(type === 'PROTOBUF' ? { message: codec.recordName! } : {}),
    };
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
      decoded && payloadOf(decoded, stored!, length, limits === DETAIL);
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

function payloadOf(
  { bytes, format = formatOf(bytes), connectSchema: _, ...rest }: Decoded,
  stored: Buffer,
  length: number,
  hasBase64: boolean,
): Payload {
  // A character has at most three bytes for each of its UTF-16 units.
  const text =
    format === 'binary'
      ? bytes.toString('hex', 0, length / 2 + 1)
      : bytes.toString('utf8', 0, 3 * length + 3);
  const isTruncated = text.length > length;
  return {
    format,
    text: isTruncated ? text.slice(0, length).replace(/[\ud800-\udbff]$/, '') : text,
    isTruncated,
    sizeBytes: stored.length,
    ...rest,
    ...(hasBase64 && stored.length <= BASE64_SIZE_BYTES_MAX ? { base64: stored.toString('base64') } : {}),
  };
}

function formatOf(bytes: Buffer): Payload['format'] {
  if (bytes.includes(0) || !isUtf8(bytes)) return 'binary';
  if (!/^\s*[{[]/.test(bytes.toString('latin1', 0, 64))) return 'text';
  if (bytes.length > VALIDATED_SIZE_BYTES_MAX)
    return /[}\]]\s*$/.test(bytes.toString('latin1', bytes.length - 64)) ? 'json' : 'text';
  try {
    // Only as a check: the page gets the text, so that numbers stay exact.
    JSON.parse(bytes.toString());
    return 'json';
  } catch {
    return 'text';
  }
}
