/** v3: produces one record, a stream of records, or a batch. Each record has its own result. */

import type { Acknowledgement } from '../../../client/produce/batching-producer';
import type { ApiResponse } from '../../../http/api';
import { SMALL_BODY_BYTES } from '../../../http/api-exchange';
import { TEXT_FACTOR } from '../../../http/memory';
import type { JsonValue } from '../../../schema/json';
import type { Framing } from '../../../text/framing-names';
import { readPlainRecord } from '../compact-json';
import type { RestSchemaVersion } from '../context';
import { writeDenial } from '../denials';
import { badRequest, RestError, RestErrorCode, restErrorFor, restErrorOf } from '../errors';
import { Fields, INT32_MAX } from '../fields';
import {
  encode,
  FORMATS,
  type Format,
  formatOf,
  headersOf,
  JSON_TYPE,
  NO_HEADERS,
  type Side,
  schemaTypeOf,
} from '../formats';
import { ObjectStream } from '../json-split';
import { parseInTurns } from '../large-json';
import { Pacer } from '../pacer';
import { framingIn, RecordFramer } from '../routing/record-framer';
import { type Call, type RestRoute, respond, responseOf } from '../routing/route';
import { encodedBytesOf, readRecordList, type Write, writeAll } from '../routing/writes';
import { resolveSchema, type SchemaChoice, STRATEGIES } from '../schema-choice';
import { CLUSTER_PATH, checkClusterId } from './resources';

const RECORD_FIELDS: readonly string[] = ['partition_id', 'headers', 'key', 'value', 'timestamp'];
const SCHEMA_FIELDS: readonly string[] = [
  'subject',
  'subject_name_strategy',
  'schema_id',
  'schema_version',
  'schema',
  'framing',
];
const DATA_FIELDS: readonly string[] = ['type', 'data', ...SCHEMA_FIELDS];
const DATA_PATHS: readonly string[] = ['.key.data', '.value.data'];
/** The records of a stream that are in flight at a time. */
const WINDOW_RECORDS = 512;
const BATCH_ENTRIES_MAX = 1_000;

interface Encoded extends Write {
  /** What the result says about the key and the value. */
  readonly info: string;
}

interface EncodedSide {
  readonly payload: Buffer | null;
  readonly format: Format;
  readonly schema: RestSchemaVersion | null;
  readonly framing: Framing | null;
}

const TYPE_NAMES: ReadonlyMap<Format, string> = new Map(
  FORMATS.map((format) => [format, format.toUpperCase()]),
);

/** A member of a result, with a comma before it. */
function infoOf(side: Side, encoded: EncodedSide | null, stored: Buffer | null): string {
  if (encoded === null) return '';
  const { format, schema } = encoded;
  const ofSchema = schema && {
    subject: schema.subject,
    schema_id: schema.id,
    schema_version: schema.version,
  };
  const members = ofSchema === null ? '' : `,${JSON.stringify(ofSchema).slice(1, -1)}`;
  return `,"${side}":{"type":"${TYPE_NAMES.get(format)}"${members},"size":${stored?.length ?? 0}}`;
}

/** Encodes and writes records that arrived together. They share their schema look-ups. */
class Window {
  readonly #schemas = new Map<string, Promise<RestSchemaVersion>>();
  readonly #writes: (Encoded | RestError)[] = [];
  readonly #pacer: Pacer;
  readonly #framer: RecordFramer;
  #encodedBytes = 0;

  constructor(private readonly call: Call) {
    this.#pacer = new Pacer(call.turns);
    this.#framer = new RecordFramer(call, call.params.topic_name!);
  }

  parse(json: Buffer, path: string, known: readonly string[]): Fields | Promise<Fields> {
    const value =
      readPlainRecord(json, 'typed') ?? parseInTurns(json, DATA_PATHS, this.#pacer, this.call.request.memory);
    const fieldsOf = (parsed: JsonValue): Fields => new Fields(parsed, path, known);
    return value instanceof Promise ? value.then(fieldsOf) : fieldsOf(value);
  }

  /** An exception of `parse` is the record's result. An ordinary record needs no await, which would cost much of its time. */
  async add(sizeBytes: number, parse: () => Fields | Promise<Fields>): Promise<void> {
    if (this.#pacer.isDue) await this.#pacer.pause();
    try {
      let fields = parse();
      if (fields instanceof Promise) fields = await fields;
      const timestamp = fields.timestamp('timestamp') ?? this.call.context.nowMs();
      const partition = fields.integer('partition_id', -INT32_MAX);
      const headers = fields.value('headers') === null ? NO_HEADERS : await headersOf(fields, this.#pacer);
      let key = this.#encode(fields, 'key', sizeBytes);
      if (key instanceof Promise) key = await key;
      let value = this.#encode(fields, 'value', sizeBytes);
      if (value instanceof Promise) value = await value;
      let record = { key: key?.payload ?? null, value: value?.payload ?? null, headers, timestamp };
      if (key?.schema) record = await this.#framer.frame(record, 'key', key.schema, key.framing);
      if (value?.schema) record = await this.#framer.frame(record, 'value', value.schema, value.framing);
      const encodedBytes = this.#encodedBytes + encodedBytesOf(record, sizeBytes);
      if (encodedBytes > 0) await this.call.request.memory.reserve('batch', encodedBytes);
      this.#encodedBytes = encodedBytes;
      const info = infoOf('key', key, record.key) + infoOf('value', value, record.value);
      this.#writes.push({ record, partition, info });
    } catch (error) {
      this.#writes.push(restErrorOf(error));
    }
  }

  /** In the order of the records. A success is the JSON of its members, without braces. */
  async write(): Promise<readonly (string | RestError)[]> {
    const { caller, clients, params } = this.call;
    const writes = this.#writes;
    const results: readonly (Acknowledgement | Error)[] = await clients
      .use(caller, ({ producer }) => writeAll(producer, params.topic_name!, writes, this.call.turns))
      .catch((error) => writes.map((write) => (write instanceof Error ? write : error)));
    const names = JSON.stringify({ cluster_id: params.cluster_id, topic_name: params.topic_name }).slice(
      1,
      -1,
    );
    let [timeMs, time] = [Number.NaN, ''];
    return results.map((result, index) => {
      if (result instanceof Error) return recordErrorOf(this.call, result);
      const { offset, partition, timestamp } = result;
      if (timestamp !== timeMs)
        [timeMs, time] = [timestamp, new Date(timestamp).toISOString().replace('.000Z', 'Z')];
      const { info } = writes[index] as Encoded;
      return `${names},"partition_id":${partition},"offset":${offset},"timestamp":"${time}"${info}`;
    });
  }

  #encode(record: Fields, side: Side, sizeBytes: number): EncodedSide | Promise<EncodedSide> | null {
    const fields = record.object(side, DATA_FIELDS);
    if (fields === null) return null;
    const type = fields.choice('type', FORMATS);
    const hasSchema = type === null || schemaTypeOf(type) !== null;
    const unused = hasSchema ? undefined : SCHEMA_FIELDS.find((name) => fields.value(name) !== null);
    if (unused !== undefined) throw badRequest(`${fields.pathOf(unused)} needs a type that has a schema`);
    const framing = framingIn(fields, 'framing');
    const encodeWith = (schema: RestSchemaVersion | null): EncodedSide | Promise<EncodedSide> => {
      const format = type ?? formatOf(schema!.parsed.type);
      const datum = { format, schema, data: fields.data('data'), sizeBytes, path: fields.pathOf('data') };
      const payload = encode(datum, this.call.params.topic_name!, this.call.context.runTask);
      return payload instanceof Promise
        ? payload.then((bytes) => ({ payload: bytes, format, schema, framing }))
        : { payload, format, schema, framing };
    };
    if (!hasSchema) return encodeWith(null);
    return this.#schema(this.#choiceOf(fields, side, type && schemaTypeOf(type))).then(encodeWith);
  }

  #choiceOf(fields: Fields, side: Side, type: SchemaChoice['type']): SchemaChoice {
    const choice = {
      topic: this.call.params.topic_name!,
      side,
      type,
      id: fields.integer('schema_id'),
      version: fields.integer('schema_version', 1),
      text: fields.text('schema'),
      subject: fields.text('subject'),
      strategy: fields.choice('subject_name_strategy', STRATEGIES),
    };
    if ([choice.id, choice.version, choice.text].filter((one) => one !== null).length > 1)
      throw badRequest(`${side}: set only one of schema_id, schema_version and schema`);
    if (choice.subject !== null && choice.strategy !== null)
      throw badRequest(`${side}: set either subject or subject_name_strategy`);
    if (choice.text !== null && type === null) throw badRequest(`${side}: a schema needs a type`);
    return choice;
  }

  #schema(choice: SchemaChoice): Promise<RestSchemaVersion> {
    const key = JSON.stringify(choice);
    if (!this.#schemas.has(key)) this.#schemas.set(key, resolveSchema(this.call, choice));
    return this.#schemas.get(key)!;
  }
}

/** In a record's result, REST Proxy has 400 for a field that it does not know, and no finer code than 422. */
function recordErrorOf({ caller }: Call, error: unknown): RestError {
  const failure = restErrorFor(caller, error);
  if (failure.status !== 422) return failure;
  return new RestError(failure.errorCode === 422 ? 400 : 422, failure.message);
}

const lineOf = (result: string | RestError): string =>
  result instanceof RestError ? `${JSON.stringify(result)}\r\n` : `{"error_code":200,${result}}\r\n`;

/** The next chunk is read when the client has taken the results of this one. */
async function* resultLines(call: Call): AsyncGenerator<string> {
  const { context, request } = call;
  const { memory } = request;
  const denial = writeDenial(call.permissions, call.params.topic_name!);
  const sizeBytesMax = denial === null ? Math.floor(memory.bytesMax / TEXT_FACTOR) : SMALL_BODY_BYTES;
  const stream = new ObjectStream(Math.min(context.settings.bodySizeBytesMax, sizeBytesMax), denial);
  const objects: Buffer[] = [];
  const flush = async (): Promise<string> => {
    const window = new Window(call);
    for (const object of objects.splice(0))
      await window.add(object.length, () => window.parse(object, '', RECORD_FIELDS));
    return (await window.write()).map(lineOf).join('');
  };
  try {
    for await (const chunk of request.chunks()) {
      await call.checkCredentials();
      await memory.reserve('body', TEXT_FACTOR * (stream.heldBytes + chunk.length));
      for (const object of stream.add(chunk))
        if (objects.push(object) === WINDOW_RECORDS) yield await flush();
      if (objects.length > 0) yield await flush();
      memory.release('members', 'values', 'batch');
      if (stream.heldBytes <= chunk.length) memory.release('body');
    }
    stream.end();
  } catch (error) {
    yield (await flush()) + lineOf(recordErrorOf(call, error));
  }
}

async function produceStream(call: Call): Promise<ApiResponse> {
  const { headers } = call.request;
  if (!('transfer-encoding' in headers) && !(Number(headers['content-length']) > 0))
    throw new RestError(RestErrorCode.INVALID_PAYLOAD, 'The request needs a body');
  return responseOf(200, JSON_TYPE, resultLines(call));
}

async function produceBatch(call: Call): Promise<ApiResponse> {
  const invalid = (message: string): RestError => new RestError(RestErrorCode.INVALID_BATCH, message);
  const { elements } = await readRecordList(call, 'entries', ['entries'], RestErrorCode.INVALID_BATCH);
  if (elements.length === 0 || elements.length > BATCH_ENTRIES_MAX)
    throw invalid(`A batch has 1 to ${BATCH_ENTRIES_MAX} entries`);
  const ids = new Set<string>();
  const window = new Window(call);
  for (const [index, element] of elements.entries()) {
    const fields = await window.parse(element, `entries[${index}]`, ['id', ...RECORD_FIELDS]);
    const id = fields.value('id');
    if (typeof id !== 'string' || !/^[\w-]{1,80}$/.test(id))
      throw invalid(
        `${fields.pathOf('id')} must be a string of 1 to 80 letters, digits, hyphens or underscores`,
      );
    if (ids.has(id)) throw invalid(`The id ${id} occurs twice`);
    ids.add(id);
    await window.add(element.length, () => fields);
  }
  const results = await window.write();
  const successes: object[] = [];
  const failures: object[] = [];
  for (const [index, id] of [...ids].entries()) {
    const result = results[index]!;
    if (result instanceof RestError) failures.push({ id, ...result.toJSON() });
    else successes.push({ id, ...JSON.parse(`{${result}}`) });
  }
  return respond(call, { successes, failures }, 207);
}

const post = (path: string, produce: (call: Call) => Promise<ApiResponse>): RestRoute => ({
  method: 'POST',
  path: `${CLUSTER_PATH}/topics/:topic_name/${path}`,
  consumes: [JSON_TYPE],
  produces: [JSON_TYPE],
  async handle(call) {
    await call.clients.use(call.caller, ({ cluster }) => checkClusterId(call, cluster));
    return produce(call);
  },
});

export const recordRoutes: readonly RestRoute[] = [
  post('records', produceStream),
  post('records:batch', produceBatch),
];
