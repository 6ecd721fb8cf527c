/** Converts keys, values and headers between their bytes and the JSON of requests and responses. */
import type { NewHeader } from '../../../protocol/batch';
import type { ReadRecord } from '../../client/consume/reader';
import { ResponseError } from '../../client/errors';
import { decodeFrames } from '../../client/registry/framed-records';
import { type MemoryAccount, TEXT_FACTOR } from '../../http/memory';
import { payloadBudget } from '../../schema/budget';
import { LimitError, PayloadError } from '../../schema/errors';
import type { SchemaType } from '../../schema/format';
import { type Content, contentOf, FIRST_MESSAGE, readFrames, type SchemaName } from '../../schema/framing';
import { type JsonValue, printJson } from '../../schema/json';
import { QUOTE, verbatimStringEnd } from '../../schema/json-tokens';
import type { LoadedSchema } from '../../schema/loaded-schema';
import {
  bufferOf,
  convertInline,
  decodeBase64,
  decodeValue,
  type Encoding,
  encodeValue,
  parsePayloadJson,
} from '../../schema/record-tasks';
import { printedLengthOf } from '../../text/json-size';
import type { RestSchema, RestSchemas, TaskRunner } from './context';
import { badRequest, RestError, RestErrorCode } from './errors';
import { base64Of, CompactJson, Fields, nameOf, parseBody, RawJson } from './fields';
import type { Pacer } from './pacer';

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

const encodingOf = (format: Format): Encoding => (format in schemaTypes ? 'schema' : (format as Encoding));

/** A thread that has failed or is busy is worth a retry, unless the task can never fit into its memory. */
export function throwThreadError(error: Error): never {
  if (!('errorCode' in error)) throw error;
  const isRetriable = String(error.errorCode).startsWith('5');
  throw new RestError(
    isRetriable ? RestErrorCode.KAFKA_RETRIABLE_ERROR : RestErrorCode.TOO_LARGE,
    error.message,
  );
}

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
    if (typeof errorCode !== 'number' || error instanceof RestError || error instanceof ResponseError)
      throw error;
    const status = String(errorCode).slice(0, 3);
    let code: number = RestErrorCode.SERIALIZATION_FAILED;
    if (status === '401' || status === '403') code = RestErrorCode.FORBIDDEN;
    else if (status >= '500') code = RestErrorCode.KAFKA_RETRIABLE_ERROR;
    else if (errorCode === 42201) code = RestErrorCode.INVALID_SCHEMA;
    throw new RestError(code, `Schema registry: ${message}`);
  }
}

export interface Datum {
  readonly format: Format;
  /** null for a format without one. */
  readonly schema: RestSchema | null;
  /** null is a null key or value in every format. */
  readonly data: JsonValue | RawJson | CompactJson;
  /** The size of the JSON that contains `data`. */
  readonly sizeBytes: number;
  /** For errors. */
  readonly path: string;
}

/** Returns the payload without its frame. */
export function encode(datum: Datum, topic: string, runTask: TaskRunner): Buffer | null | Promise<Buffer> {
  const { data, format } = datum;
  if (data === null) return null;
  if (!(data instanceof CompactJson)) return convert(data, datum, topic, runTask);
  return plainPayloadOf(data, format) ?? convert(parseBody(data.bytes), datum, topic, runTask);
}

/** null if the data needs more than a copy. */
function plainPayloadOf({ bytes }: CompactJson, format: Format): Buffer | null {
  if (format === 'json') return bytes;
  if (bytes[0] !== QUOTE || verbatimStringEnd(bytes, 1) < 0) return null;
  if (format === 'string') return bytes.subarray(1, -1);
  return format === 'binary' ? decodeBase64(bytes.toString('latin1', 1, bytes.length - 1)) : null;
}

async function convert(
  data: JsonValue | RawJson,
  { format, path, schema, sizeBytes }: Datum,
  topic: string,
  runTask: TaskRunner,
): Promise<Buffer> {
  const [encoding, indexes, parsed] = [encodingOf(format), FIRST_MESSAGE, schema?.parsed ?? null];
  try {
    let payload = convertInline(parsed, indexes, (codec, budget) =>
      encodeValue(
        encoding,
        codec,
        data instanceof RawJson ? parsePayloadJson(data.bytes, budget) : data,
        budget,
      ),
    );
    if (payload === null) {
      const bytes =
        data instanceof RawJson ? data.bytes : Buffer.from(printJson(data, payloadBudget(sizeBytes)));
      payload = bufferOf(
        await runTask(parsed, { kind: 'encode', encoding, message: indexes, bytes }, topic).catch(
          throwThreadError,
        ),
      );
    }
    return payload;
  } catch (error) {
    if (error instanceof PayloadError || error instanceof LimitError)
      throw badRequest(`${path}: ${error.message}`);
    throw error;
  }
}

export const NO_HEADERS: readonly NewHeader[] = [];

/** A header's name may be called `key`, as in Kafka's own API. */
export async function headersOf(record: Fields, pacer: Pacer): Promise<readonly NewHeader[]> {
  const headers: NewHeader[] = [];
  for (const [item, path] of record.list('headers', (...entry) => entry) ?? []) {
    if (pacer.isDue) await pacer.pause();
    const header = new Fields(item, path, ['name', 'key', 'value']);
    const name = header.text('name') ?? header.text('key') ?? header.missing('name');
    const value = header.value('value');
    headers.push({
      key: nameOf(name, header.pathOf('name')),
      value: value === null ? null : base64Of(value, header.pathOf('value')),
    });
  }
  return headers;
}

export interface RecordShape {
  readonly key: Format;
  readonly value: Format;
  readonly hasHeaders: boolean;
  readonly hasTimestamp: boolean;
}

/** The field names and numbers of a record, and the lines of its event. */
const ENVELOPE_LENGTH = 128;

const KEY_FORMAT_HINT =
  '. To read keys in another format, set key_format, or key.format of a consumer instance';

const unreadable = ({ offset, partition, topic }: ReadRecord, part: string, reason: string): RestError =>
  new RestError(
    RestErrorCode.UNDECODABLE_RECORD,
    `Cannot read the ${part} at topic ${topic}, partition ${partition}, offset ${offset} as ${reason}`,
  );

/** Prints the records of one response. */
export class RecordPrinter {
  /** Of all records so far. */
  #length = 0;
  readonly #known = new Map<string, RestSchema>();
  readonly #subjects = new Map<string, readonly string[]>();

  constructor(
    private readonly shape: RecordShape,
    /** Called only for a format with a schema, so that the others do not open the registry. */
    private readonly schemas: () => RestSchemas | null,
    private readonly runTask: TaskRunner,
    private readonly memory: MemoryAccount,
  ) {}

  /** Returns JSON on one line, and charges it to the memory. @throws RestError, RejectedRequestError */
  async print(record: ReadRecord): Promise<string> {
    const { headers, offset, partition, timestamp, topic } = record;
    const key = await this.#decode(record, 'key');
    this.#charge(key.length);
    const value = await this.#decode(record, 'value');
    this.#charge(value.length + topic.length + ENVELOPE_LENGTH);
    // A join makes one flat string. Concatenation would leave the copying to the turn that sends the whole page.
    const parts = [
      `{"topic":${JSON.stringify(topic)},"key":${key},"value":${value}`,
      `,"partition":${partition},"offset":${offset}`,
    ];
    if (this.shape.hasTimestamp) parts.push(`,"timestamp":${timestamp}`);
    if (this.shape.hasHeaders) {
      const length = headers.reduce(
        (sum, one) =>
          sum +
          24 +
          printedLengthOf(one.key, this.memory.textLengthMax) +
          Math.ceil((one.value?.length ?? 0) / 3) * 4,
        0,
      );
      if (length > this.memory.textLengthMax) throw unreadable(record, 'headers', `JSON: ${this.#tooLong()}`);
      this.#charge(length);
      const printed = headers.map((header) => ({
        name: header.key,
        value: header.value?.toString('base64') ?? null,
      }));
      parts.push(`,"headers":${JSON.stringify(printed)}`);
    }
    parts.push('}');
    return parts.join('');
  }

  #charge(length: number): void {
    this.#length += length;
    this.memory.charge('text', TEXT_FACTOR * this.#length);
  }

  #tooLong(): string {
    return `the size exceeds the limit of ${this.memory.textLengthMax} bytes, which follows from the server's memory`;
  }

  async #decode(record: ReadRecord, side: Side): Promise<string> {
    const bytes = record[side];
    const format = this.shape[side];
    if (bytes === null) return 'null';
    const encoding = encodingOf(format);
    try {
      if (bytes.length > this.memory.textLengthMax) throw new PayloadError(this.#tooLong());
      return await (encoding === 'schema'
        ? this.#decodeFramed(record, side)
        : this.#convert(encoding, null, { message: FIRST_MESSAGE, payload: bytes }, record.topic));
    } catch (error) {
      if (!(error instanceof PayloadError || error instanceof LimitError)) throw error;
      const hint = side === 'key' && format !== 'binary' ? KEY_FORMAT_HINT : '';
      throw unreadable(record, side, `${format}: ${error.message}${hint}`);
    }
  }

  async #decodeFramed(record: ReadRecord, side: Side): Promise<string> {
    const bytes = record[side]!;
    const { headers, topic } = record;
    const subject = `${topic}-${side}`;
    const result = await decodeFrames(
      readFrames(bytes, headers, side, true),
      { topic, side, expectsSchema: true },
      {
        subjectsOf: (name) => this.#subjectsOf(name, subject),
        decode: async (found) => {
          const { parsed } = await this.#schema(found.schema, subject);
          if (parsed.type !== schemaTypeOf(this.shape[side]))
            throw new PayloadError(`schema ${found.schema} has the type ${parsed.type}`);
          return this.#convert('schema', parsed, contentOf(bytes, found, parsed.type), topic);
        },
        isOfRecord: (error) => error instanceof PayloadError || error instanceof LimitError,
      },
    );
    if (result === null) throw new PayloadError('it does not begin with a schema id');
    if ('error' in result) throw result.error;
    return result.decoded;
  }

  #convert(
    encoding: Encoding,
    schema: LoadedSchema | null,
    { message, payload: bytes }: Content,
    topic: string,
  ): string | Promise<string> {
    return (
      convertInline(schema, message, (codec, budget) => decodeValue(encoding, codec, bytes, budget)) ??
      this.runTask(
        schema,
        { kind: 'decode', encoding, message, bytes, lengthMax: this.memory.textLengthMax },
        topic,
      ).catch(throwThreadError)
    );
  }

  async #subjectsOf(name: SchemaName, subject: string): Promise<readonly string[]> {
    const key = `${name} ${subject}`;
    if (!this.#subjects.has(key))
      this.#subjects.set(
        key,
        await withRegistry(this.schemas(), (schemas) => schemas.subjectsOf(name, subject)),
      );
    return this.#subjects.get(key)!;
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
