/** v2: produces a list of records. Nothing is written unless all of them can be encoded. */

import type { Acknowledgement } from '../../../client/produce/batching-producer';
import type { ApiResponse } from '../../../http/api';
import type { Framing } from '../../../text/framing-names';
import { readPlainRecord } from '../compact-json';
import type { RestSchema } from '../context';
import { badRequest, RestError, RestErrorCode, restErrorFor, restErrorOf } from '../errors';
import { Fields } from '../fields';
import {
  encode,
  type Format,
  headersOf,
  JSON_TYPE,
  mediaTypeFor,
  NO_HEADERS,
  type Side,
  schemaTypeOf,
  V2_FORMATS,
  V2_JSON,
} from '../formats';
import { parseInTurns } from '../large-json';
import { Pacer } from '../pacer';
import { framingIn, RecordFramer } from '../routing/record-framer';
import { type Call, listPieces, type RestRoute, responseOf } from '../routing/route';
import { encodedBytesOf, readRecordList, type Write, writeAll } from '../routing/writes';
import { resolveSchema } from '../schema-choice';
import { partitionNotFound } from '../topic-info';

const BODY_FIELDS: readonly string[] = [
  'records',
  'key_schema',
  'key_schema_id',
  'value_schema',
  'value_schema_id',
  'key_framing',
  'value_framing',
];
const RECORD_FIELDS: readonly string[] = ['key', 'value', 'partition', 'headers', 'timestamp'];
const DATA_PATHS: readonly string[] = ['.key', '.value'];
/** Shorter responses are sent with a length. */
const RECORDS_IN_ONE_PIECE_MAX = 1_000;

export const produceRoutes: readonly RestRoute[] = [
  '/topics/:topic',
  '/topics/:topic/partitions/:partition',
].map((path) => ({
  method: 'POST',
  path,
  consumes: V2_FORMATS.map(mediaTypeFor),
  produces: [V2_JSON, JSON_TYPE],
  handle: produce,
}));

async function produce(call: Call): Promise<ApiResponse> {
  const format = V2_FORMATS.find((one) => mediaTypeFor(one) === call.contentType)!;
  const { elements, rest: body } = await readRecordList(
    call,
    'records',
    BODY_FIELDS,
    RestErrorCode.INVALID_REQUEST,
  );
  if (body.list('records', () => null)?.length)
    throw badRequest('Write the name of the field records without escapes');
  if (elements.length === 0) throw new RestError(RestErrorCode.INVALID_REQUEST, 'records must not be empty');
  const topic = call.params.topic!;
  const named = call.params.partition ?? null;
  if (named !== null && !/^\d{1,9}$/.test(named)) throw partitionNotFound(topic, named);
  const partition = named === null ? null : Number(named);
  return call.clients.use(call.caller, async ({ producer }) => {
    // Before a schema is registered for the topic.
    const partitions = await producer.partitions(topic, partition ?? 0).catch((error) => {
      const failure = restErrorOf(error);
      if (failure.errorCode === RestErrorCode.FORBIDDEN) return failure;
      if (failure.errorCode !== RestErrorCode.UNKNOWN_TOPIC_OR_PARTITION) throw failure;
      throw new RestError(RestErrorCode.TOPIC_NOT_FOUND, `Topic ${topic} does not exist`);
    });
    if (partitions instanceof Error)
      return responseFor(
        call,
        elements.map(() => partitions),
        { key: null, value: null },
      );
    if (partition !== null && partition >= partitions.length) throw partitionNotFound(topic, partition);
    const framings = { key: framingIn(body, 'key_framing'), value: framingIn(body, 'value_framing') };
    if (schemaTypeOf(format) === null && (framings.key ?? framings.value) !== null)
      throw badRequest('A framing needs a format that has a schema');
    const schemas = {
      key: await schemaOf(call, body, format, 'key'),
      value: await schemaOf(call, body, format, 'value'),
    };
    const writes = await encodeAll(
      elements,
      { format, schemas, framings, partition, nowMs: call.context.nowMs() },
      call,
    );
    return responseFor(call, await writeAll(producer, topic, writes, call.turns), schemas);
  });
}

type Schemas = Readonly<Record<Side, RestSchema | null>>;

async function schemaOf(call: Call, body: Fields, format: Format, side: Side): Promise<RestSchema | null> {
  const type = schemaTypeOf(format);
  const id = body.integer(`${side}_schema_id`);
  const text = body.text(`${side}_schema`);
  if (type === null || (id === null && text === null)) return null;
  if (id !== null && text !== null) throw badRequest(`Set either ${side}_schema or ${side}_schema_id`);
  return resolveSchema(call, {
    topic: call.params.topic!,
    side,
    type,
    id,
    text,
  });
}

interface Defaults {
  readonly format: Format;
  readonly schemas: Schemas;
  readonly framings: Readonly<Record<Side, Framing | null>>;
  readonly partition: number | null;
  readonly nowMs: number;
}

async function encodeAll(
  elements: readonly Buffer[],
  defaults: Defaults,
  call: Call,
): Promise<readonly Write[]> {
  const { context, params, request, turns } = call;
  const { format, framings, schemas } = defaults;
  const framer = new RecordFramer(call, params.topic!);
  const writes: Write[] = [];
  let encodedBytes = 0;
  const pacer = new Pacer(turns);
  for (const [index, element] of elements.entries()) {
    if (pacer.isDue) await pacer.pause();
    const plain = schemaTypeOf(format) === null ? readPlainRecord(element, 'data') : null;
    const fields = new Fields(
      plain ?? (await parseInTurns(element, DATA_PATHS, pacer, request.memory)),
      `records[${index}]`,
      RECORD_FIELDS,
    );
    const bytesOf = (side: Side): ReturnType<typeof encode> => {
      const data = fields.data(side);
      if (data !== null && schemas[side] === null && schemaTypeOf(format) !== null) {
        const errorCode =
          side === 'key' ? RestErrorCode.KEY_SCHEMA_MISSING : RestErrorCode.VALUE_SCHEMA_MISSING;
        throw new RestError(errorCode, `${fields.pathOf(side)} needs ${side}_schema or ${side}_schema_id`);
      }
      return encode(
        { format, schema: schemas[side], data, sizeBytes: element.length, path: fields.pathOf(side) },
        params.topic!,
        context.runTask,
      );
    };
    const timestamp = fields.timestamp('timestamp') ?? defaults.nowMs;
    // An ordinary record needs no await, which would cost much of its time.
    let key = bytesOf('key');
    if (key instanceof Promise) key = await key;
    let value = bytesOf('value');
    if (value instanceof Promise) value = await value;
    const headers = fields.value('headers') === null ? NO_HEADERS : await headersOf(fields, pacer);
    let record = { key, value, headers, timestamp };
    for (const side of ['key', 'value'] as const)
      if (schemas[side] !== null) record = await framer.frame(record, side, schemas[side], framings[side]);
    writes.push({ record, partition: fields.integer('partition') ?? defaults.partition });
    encodedBytes += encodedBytesOf(record, element.length);
    if (encodedBytes > 0) await request.memory.reserve('batch', encodedBytes);
  }
  return writes;
}

function responseFor(
  call: Call,
  results: readonly (Acknowledgement | Error)[],
  schemas: Schemas,
): ApiResponse {
  // The records of a failed batch share one error.
  const errors = new Set(results.filter((result) => result instanceof Error));
  const failures = new Map([...errors].map((error) => [error, restErrorFor(call.caller, error)]));
  const status =
    [...failures.values()].find((one) => one.status === 401 || one.status === 403)?.status ?? 200;
  const offsetJson = (result: Acknowledgement | Error): string => {
    if (!(result instanceof Error))
      return `{"partition":${result.partition},"offset":${result.offset},"error_code":null,"error":null}`;
    const failure = failures.get(result)!;
    const isKept = [401, 403, 500].includes(failure.status);
    const errorCode = isKept ? failure.errorCode : RestErrorCode.KAFKA_ERROR;
    return JSON.stringify({ partition: null, offset: null, error_code: errorCode, error: failure.message });
  };
  const ids = `,"key_schema_id":${schemas.key?.id ?? null},"value_schema_id":${schemas.value?.id ?? null}}`;
  const pieces = listPieces('{"offsets":', results, offsetJson, ids);
  return responseOf(
    status,
    call.accepted,
    results.length > RECORDS_IN_ONE_PIECE_MAX ? pieces : [[...pieces].join('')],
  );
}
