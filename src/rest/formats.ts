/** Converts keys, values and headers between their bytes and the JSON of requests and responses. */
import { isUtf8 } from 'node:buffer';
import type { NewHeader } from '../../protocol/batch';
import type { ReadRecord } from '../client/reader';
import { BACKGROUND_STEPS, Budget, payloadBudget } from '../schema/budget';
import { LimitError, PayloadError } from '../schema/errors';
import type { ParsedSchema, PayloadCodec, SchemaType } from '../schema/format';
import {
  FIRST_MESSAGE,
  frame,
  GUID_FRAME_BYTES,
  ID_FRAME_BYTES,
  KEY_SCHEMA_HEADER,
  readMessageIndexes,
  readSchemaGuid,
  readSchemaId,
  VALUE_SCHEMA_HEADER,
} from '../schema/framing';
import { type JsonValue, printJson } from '../schema/json';
import type { RestSchema, RestSchemas } from './context';
import { badRequest, RestError, RestErrorCode } from './errors';
import { base64Of, type Fields, nameOf, utf8Of } from './fields';

/** v2 has a media type for each of these. */
export const V2_FORMATS = ['binary', 'json', 'avro', 'jsonschema', 'protobuf'] as const;
export const FORMATS = [...V2_FORMATS, 'string'] as const;
export type Format = (typeof FORMATS)[number];
export type Side = 'key' | 'value';

export const JSON_TYPE = 'application/json';
export const V2_JSON = 'application/vnd.kafka.v2+json';
export const mediaTypeFor = (format: Format): string => `application/vnd.kafka.${format}.v2+json`;

const schemaTypes: Readonly<Partial<Record<Format, SchemaType>>> = {
  avro: 'AVRO',
  jsonschema: 'JSON',
  protobuf: 'PROTOBUF',
};
/** null for a format without a schema. */
export const schemaTypeOf = (format: Format): SchemaType | null => schemaTypes[format] ?? null;
export const formatOf = (type: SchemaType): Format => FORMATS.find((format) => schemaTypes[format] === type)!;

/** A codec is built once for each schema, whose size the registry has limited. */
export const codecOf = (schema: ParsedSchema, indexes = FIRST_MESSAGE): PayloadCodec =>
  schema.codec(indexes, new Budget(BACKGROUND_STEPS, 'preparing the schema'));

/** Runs a call to the registry, and translates its errors. */
export async function withRegistry<T>(
  schemas: RestSchemas | null,
  call: (schemas: RestSchemas) => Promise<T>,
): Promise<T> {
  if (schemas === null)
    throw new RestError(
      RestErrorCode.SERIALIZATION_FAILED,
      'This format needs a schema registry, and none is set',
    );
  try {
    return await call(schemas);
  } catch (error) {
    const { errorCode, message } = error as { readonly errorCode?: unknown; readonly message: string };
    if (typeof errorCode !== 'number' || error instanceof RestError) throw error;
    const status = String(errorCode).slice(0, 3);
    let code: number = RestErrorCode.SERIALIZATION_FAILED;
    if (status === '401' || status === '403') code = RestErrorCode.FORBIDDEN;
    else if (status >= '500') code = RestErrorCode.KAFKA_RETRIABLE_ERROR;
    else if (errorCode === 42201) code = RestErrorCode.INVALID_SCHEMA;
    throw new RestError(code, `Schema registry: ${message}`);
  }
}

/**
 * null is a null key or value in every format.
 *
 * @param schema     null for a format without one.
 * @param sizeBytes  The size of the JSON that contains `data`.
 */
export function encode(
  format: Format,
  schema: RestSchema | null,
  data: JsonValue,
  sizeBytes: number,
  what: string,
): Buffer | null {
  if (data === null) return null;
  if (format === 'binary') return base64Of(data, what);
  if (format === 'string') return utf8Of(data, what);
  try {
    if (schema === null) return Buffer.from(printJson(data, payloadBudget(sizeBytes)));
    const payload = codecOf(schema.parsed).encode(data, 'wire', payloadBudget(sizeBytes));
    return frame(schema.id, schema.parsed.type === 'PROTOBUF' ? FIRST_MESSAGE : null, payload);
  } catch (error) {
    if (error instanceof PayloadError || error instanceof LimitError)
      throw badRequest(`${what}: ${error.message}`);
    throw error;
  }
}

/** A header's name may be called `key`, as in Kafka's own API. */
export function headersOf(record: Fields): readonly NewHeader[] {
  return (record.objects('headers', ['name', 'key', 'value']) ?? []).map((header) => {
    const name = header.text('name') ?? header.text('key') ?? header.missing('name');
    const value = header.value('value');
    return {
      key: nameOf(name, header.pathOf('name')),
      value: value === null ? null : base64Of(value, header.pathOf('value')),
    };
  });
}

export interface RecordShape {
  readonly key: Format;
  readonly value: Format;
  readonly hasHeaders: boolean;
  readonly hasTimestamp: boolean;
}

/** Prints the records of one response. */
export class RecordPrinter {
  readonly #known = new Map<string, RestSchema>();

  constructor(
    private readonly shape: RecordShape,
    /** Called only for a format with a schema, so that the others do not open the registry. */
    private readonly schemas: () => RestSchemas | null,
  ) {}

  /** Returns JSON on one line. @throws RestError */
  async print(record: ReadRecord): Promise<string> {
    const { headers, offset, partition, timestamp, topic } = record;
    const key = await this.#decode(record, 'key');
    const value = await this.#decode(record, 'value');
    let text = `{"topic":${JSON.stringify(topic)},"key":${key},"value":${value}`;
    text += `,"partition":${partition},"offset":${offset}`;
    if (this.shape.hasTimestamp) text += `,"timestamp":${timestamp}`;
    if (this.shape.hasHeaders) {
      const printed = headers.map((header) => ({
        name: header.key,
        value: header.value?.toString('base64') ?? null,
      }));
      text += `,"headers":${JSON.stringify(printed)}`;
    }
    return `${text}}`;
  }

  async #decode(record: ReadRecord, side: Side): Promise<string> {
    const bytes = record[side];
    const format = this.shape[side];
    if (bytes === null) return 'null';
    if (format === 'binary') return `"${bytes.toString('base64')}"`;
    try {
      if (format === 'string') return JSON.stringify(textOf(bytes));
      const json = format === 'json' ? checkedJson(textOf(bytes)) : await this.#decodeFramed(record, side);
      // In valid JSON a line break is always white space.
      return json.replace(/[\r\n]/g, ' ');
    } catch (error) {
      if (!(error instanceof PayloadError || error instanceof LimitError)) throw error;
      const where = `topic ${record.topic}, partition ${record.partition}, offset ${record.offset}`;
      const message = `Cannot read the ${side} at ${where} as ${format}: ${error.message}`;
      throw new RestError(RestErrorCode.UNDECODABLE_RECORD, message);
    }
  }

  async #decodeFramed(record: ReadRecord, side: Side): Promise<string> {
    const bytes = record[side]!;
    const headerName = side === 'key' ? KEY_SCHEMA_HEADER : VALUE_SCHEMA_HEADER;
    const header = record.headers.findLast(({ key }) => key === headerName)?.value ?? null;
    const framed = header ?? bytes;
    const reference = readSchemaId(framed) ?? readSchemaGuid(framed);
    if (reference === null) throw new PayloadError('it does not begin with a schema id');
    const { parsed } = await this.#schema(reference, `${record.topic}-${side}`);
    if (parsed.type !== schemaTypeOf(this.shape[side]))
      throw new PayloadError(`schema ${reference} has the type ${parsed.type}`);
    const start = typeof reference === 'number' ? ID_FRAME_BYTES : GUID_FRAME_BYTES;
    const { end, indexes } =
      parsed.type === 'PROTOBUF'
        ? readMessageIndexes(framed, start, framed.length)
        : { end: start, indexes: FIRST_MESSAGE };
    const payload = header === null ? bytes.subarray(end) : bytes;
    return codecOf(parsed, indexes).decode(payload, 'wire', payloadBudget(payload.length));
  }

  async #schema(reference: number | string, subject: string): Promise<RestSchema> {
    const key = `${reference} ${subject}`;
    const schema =
      this.#known.get(key) ??
      (await withRegistry(this.schemas(), (schemas) =>
        typeof reference === 'number' ? schemas.byId(reference, subject) : schemas.byGuid(reference),
      ));
    if (schema === null) throw new PayloadError(`schema ${reference} does not exist`);
    this.#known.set(key, schema);
    return schema;
  }
}

function textOf(bytes: Buffer): string {
  if (!isUtf8(bytes)) throw new PayloadError('it is not valid UTF-8');
  return bytes.toString();
}

/** The text is passed on as it is, so that its numbers stay exact. */
function checkedJson(text: string): string {
  try {
    JSON.parse(text);
    return text;
  } catch {
    throw new PayloadError('it is not valid JSON');
  }
}
