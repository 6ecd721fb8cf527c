/** Writes records that the user has typed or uploaded. */
import { buildBatch, CompressionCode } from '../../../../protocol/batch';
import { type ProducedRecord, Producer } from '../../../client/produce/producer';
import { dataSizeOf, fieldsOf, recordOf } from '../../../client/produce/record-json';
import { type NumberedRecord, Upload } from '../../../client/produce/upload';
import { RECORD_BYTES, VALUE_BYTES } from '../../../http/memory';
import { Operation, Resource } from '../../../security/authorizer/actions';
import { bytesJson } from '../../../text/bytes-json';
import { commandLine, shellWords } from '../../../text/command-line';
import { counted } from '../../../text/counted';
import { InputError } from '../../../text/encoding';
import { JsonStream } from '../../../text/json-stream';
import { Ranges } from '../../../text/ranges';
import type { ProduceResult } from './api';
import { encodeConnectJson } from './connect-json';
import { type Context, connectionOptions } from './context';
import { encode } from './encoder';
import { ConsoleError, codeOf, invalid } from './errors';
import { expiredAmong } from './expired-records';
import { Input } from './input';
import { HEADERS_MAX } from './stored-record';
import { UploadCheck } from './upload-check';

const LINES_SIZE_BYTES_MAX = 8 * 1024 * 1024;
const CHUNK_SIZE_BYTES = 16 * 1024;
const CHUNK_FACTOR = 100;
/** Of one record: as many as a megabyte can hold. */
const VALUES_MAX = 512 * 1024;
const COMMAND_LENGTH_MAX = 10_000;
const LISTED_MAX = 1_000;
const SIDES = ['key', 'value'] as const;

function bytesOf(value: unknown, what: string): Buffer | null {
  if ((value ?? null) === null) return null;
  const input = new Input(value, what);
  if (input.has('base64')) {
    const text = input.text('base64').replace(/\s/g, '');
    const bytes = Buffer.from(text, 'base64');
    if (bytes.toString('base64').replace(/=+$/, '') !== text.replace(/={1,2}$/, ''))
      throw invalid(`${what}: expected base64`);
    return bytes;
  }
  return Buffer.from(input.text('text'));
}

function schemaIn(value: unknown, what: string): Input | null {
  const input = new Input(value ?? {}, what);
  return input.has('schema') && !input.has('base64') ? new Input(input.fields.schema, 'schema') : null;
}

/** A header can name its schema only in a prefix. */
async function headerValue(field: unknown, topic: string, context: Context): Promise<Buffer | null> {
  const [value, schema] = [bytesOf(field, 'header'), schemaIn(field, 'header')];
  if (schema === null) return value;
  const prefixed = new Input({ ...schema.fields, framing: 'confluent' });
  return (await encode({ timestamp: 0, key: null, value }, 'value', prefixed, topic, context)).value;
}

async function typedRecord(input: Input, topic: string, context: Context): Promise<ProducedRecord> {
  const listed = input.list('headers', (value) => typeof value === 'object');
  if (listed.length > HEADERS_MAX) throw invalid(`headers: there are more than ${HEADERS_MAX}`);
  const headers = [];
  for (const header of listed.map((value) => new Input(value, 'A header')))
    headers.push({ key: header.name('name'), value: await headerValue(header.fields.value, topic, context) });
  let record: ProducedRecord = {
    timestamp: context.nowMs,
    partition: input.has('partition') ? input.integer('partition') : null,
    key: bytesOf(input.fields.key, 'key'),
    value: bytesOf(input.fields.value, 'value'),
    headers,
  };
  for (const side of SIDES) {
    const [schema, typed] = [schemaIn(input.fields[side], side), new Input(input.fields[side] ?? {})];
    if (schema !== null) record = await encode(record, side, schema, topic, context);
    else if (typed.flag('isConnectJson')) {
      const original = bytesOf(typed.fields.original, `the original ${side}`);
      record = { ...record, [side]: await encodeConnectJson(record[side]!, original, side, topic, context) };
    }
  }
  return record;
}

async function uploadedRecords(lines: Buffer, topic: string, context: Context): Promise<NumberedRecord[]> {
  if (lines.length > LINES_SIZE_BYTES_MAX)
    throw invalid(`lines: they exceed the limit of ${LINES_SIZE_BYTES_MAX} bytes`);
  const { memory } = context;
  const stream = new JsonStream({ valuesMax: Math.min(memory.valuesMax, VALUES_MAX) });
  const upload = new UploadCheck(context, topic);
  let recordsBytes = 0;
  const records: NumberedRecord[] = [];
  for (let at = 0; at < lines.length; at += CHUNK_SIZE_BYTES) {
    // Room for what the densest chunk adds.
    const reservedBytes = recordsBytes + CHUNK_FACTOR * Math.min(CHUNK_SIZE_BYTES, lines.length - at);
    await memory.reserve('records', reservedBytes);
    for (const item of stream.items(
      lines.subarray(at, at + CHUNK_SIZE_BYTES),
      at + CHUNK_SIZE_BYTES >= lines.length,
    )) {
      if (item instanceof InputError) throw invalid(item.message);
      if (records.length === 100 * LISTED_MAX)
        throw invalid(`lines: there are more than ${records.length} records`);
      try {
        const fields = fieldsOf(item.node);
        records.push({
          ...recordOf(fields, context.nowMs, () => {}),
          line: item.line,
          position: records.length + 1,
        });
        for (const side of SIDES) await upload.check(fields, records.at(-1)!, side);
      } catch (error) {
        throw new ConsoleError(codeOf(error) ?? 'invalid', `line ${item.line}: ${(error as Error).message}`);
      }
      if ((records.at(-1)!.headers?.length ?? 0) > HEADERS_MAX)
        throw invalid(`line ${item.line}: there are more than ${HEADERS_MAX} headers`);
      recordsBytes += RECORD_BYTES + VALUE_BYTES * (records.at(-1)!.headers?.length ?? 0);
      // After a large record, the stream returns those of many chunks at once.
      if (recordsBytes > reservedBytes) await memory.reserve('records', recordsBytes);
    }
    await context.pause();
  }
  if (records.length === 0) throw invalid('lines: there are no records');
  return records;
}

/** A record that is too long for a command line is taken from a file, as an upload is. */
function produceCommand(
  topic: string,
  typed: ProducedRecord | null,
  only: Ranges | null,
  context: Context,
): string {
  const selection = only === null ? [] : ['--only', `${only}`];
  const command = commandLine('produce', [topic], ['--json', ...selection, ...connectionOptions(context)]);
  if (typed === null || dataSizeOf(typed) > COMMAND_LENGTH_MAX) return `${command} < FILE`;
  const line = JSON.stringify({
    partition: typed.partition ?? undefined,
    ...bytesJson('key', typed.key ?? null),
    ...bytesJson('value', typed.value ?? null),
    headers: typed.headers?.length
      ? typed.headers.map(({ key, value }) => ({ name: key, ...bytesJson('value', value) }))
      : undefined,
  });
  return line.length > COMMAND_LENGTH_MAX
    ? `${command} < FILE`
    : `${shellWords('printf', '%s', line)} | ${command}`;
}

function selectionOf(input: Input): Ranges | null {
  if (!input.has('only')) return null;
  const only = Ranges.parse(input.text('only'));
  if (only === null) throw invalid('only: expected the numbers of records, such as 1-3,7');
  return only;
}

/** Empty if the record is not too large. */
async function sizeRemedy(record: ProducedRecord, producer: Producer, context: Context): Promise<string> {
  const [{ batchSizeBytesMax, topic }, { length }] = [
    await producer.limits(),
    buildBatch({ records: [record] }),
  ];
  const options = ['--set', `max.message.bytes=${length}`, ...connectionOptions(context)];
  return length > batchSizeBytesMax
    ? ` To raise the limit: ${commandLine('topic alter', [topic], options)}`
    : '';
}

/** Everything that can be known before the first record is sent. */
async function prepared(input: Input, topic: string, only: Ranges | null, context: Context) {
  const isUpload = input.has('lines');
  const all = isUpload
    ? await uploadedRecords(Buffer.from(input.text('lines')), topic, context)
    : [{ ...(await typedRecord(input, topic, context)), line: 1, position: 1 }];
  const records = all.filter(({ position }) => only?.has(position) ?? true);
  if (only !== null && input.integer('total', { otherwise: all.length }) !== all.length)
    throw invalid(
      `The file now has ${counted(all.length, 'record')} instead of ${input.fields.total}, so it is not known which of them are written. Correct a record without removing it.`,
    );
  if (records.length === 0)
    throw invalid(`only: the file has ${counted(all.length, 'record')}, and none of these`);
  const producer = new Producer(context.cluster, {
    topic,
    acks: -1,
    compression: CompressionCode.none,
    partition: null,
    allowAutoTopicCreation: false,
  });
  await producer.start();
  const refusalOf = await producer.recordCheck();
  for (const [at, record] of records.entries()) {
    const refusal = refusalOf(record);
    if (refusal !== null) {
      const remedy = await sizeRemedy(record, producer, context);
      throw invalid(`${isUpload ? `line ${record.line}: ` : ''}${refusal}. Nothing is written.${remedy}`);
    }
    if ((record.partition ?? 0) >= producer.partitionCount) {
      if (!isUpload) throw invalid(`Topic ${topic} has no partition ${record.partition}`);
      // As in `pyralog produce`: a copy of a topic may have fewer partitions, and their records are partitioned by key.
      records[at] = { ...record, partition: null };
    }
    if (at % LISTED_MAX === 0 && context.isSliceOver()) await context.pause();
  }
  const expired = isUpload && !input.flag('mayExpire') ? await expiredAmong(records, topic, context) : null;
  return { expired, producer, records, total: all.length };
}

/** The page takes `unavailable` to mean that a change may have been made. */
const notWritten = (error: unknown): unknown =>
  codeOf(error) === 'unavailable'
    ? new ConsoleError('busy', `${(error as Error).message}. Nothing is written.`)
    : error;

/** One record is written or fails. An upload that has begun always returns, with the outcome of each record. */
export async function produce(input: Input, context: Context): Promise<ProduceResult> {
  const [topic, only] = [input.name('topic'), selectionOf(input)];
  if (!context.permissions.may(Operation.write, Resource.topic, topic))
    throw new ConsoleError('forbidden', `${context.principal} has no Write permission on topic ${topic}`);
  const { expired, producer, records, total } = await prepared(input, topic, only, context).catch(
    (error: unknown) => Promise.reject(notWritten(error)),
  );
  const typed = input.has('lines') ? null : records[0]!;
  const addresses: ProduceResult['records'] = [];
  const result = { command: produceCommand(topic, typed, only, context), count: 0, records: addresses };
  if (expired !== null) return { ...result, expired };
  const upload = new Upload(producer, {
    onWritten({ baseOffset, count, partition }) {
      for (let at = 0; at < count && addresses.length < LISTED_MAX; at++)
        addresses.push({ topic, partition, offset: baseOffset + at });
    },
  });
  for (let at = 0; at < records.length; at += LISTED_MAX) {
    await upload.add(records.slice(at, at + LISTED_MAX));
    if (context.isSliceOver()) await context.pause().catch((error: Error) => upload.fail(error));
  }
  const outcome = await upload.settled();
  const { failure, unknown, writtenCount: count } = outcome;
  const doubt = unknown.isEmpty ? '' : `, and perhaps ${unknown.count} more,`;
  if (count > 0 || !unknown.isEmpty)
    context.changed(`write ${counted(count, 'record')}${doubt} to topic ${topic}`, { topic });
  if (failure === null || count === records.length) return { ...result, count };
  const { error, line } = failure;
  if (typed !== null)
    throw unknown.isEmpty ? notWritten(error) : new ConsoleError('unavailable', error.message);
  const message = `${line === null ? '' : `Line ${line}: `}${error.message}`;
  return {
    ...result,
    count,
    failure: { message, notWritten: `${outcome.notWritten}`, unknown: `${unknown}`, total },
  };
}
