/** Writes records that the user has typed or uploaded. */
import { CompressionCode } from '../../../../protocol/batch';
import { type ProducedRecord, Producer } from '../../../client/produce/producer';
import { dataSizeOf, fieldsOf, recordOf } from '../../../client/produce/record-json';
import { RECORD_BYTES, VALUE_BYTES } from '../../../http/memory';
import { Operation, Resource } from '../../../security/authorizer/actions';
import { bytesJson } from '../../../text/bytes-json';
import { commandLine, shellWords } from '../../../text/command-line';
import { counted } from '../../../text/counted';
import { InputError } from '../../../text/encoding';
import { JsonStream } from '../../../text/json-stream';
import type { Calls } from './api';
import { encodeConnectJson } from './connect-json';
import { type Context, connectionOptions } from './context';
import { encode } from './encoder';
import { ConsoleError, codeOf, invalid } from './errors';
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
    const schema = schemaIn(input.fields[side], side);
    if (schema !== null) record = await encode(record, side, schema, topic, context);
    else if (new Input(input.fields[side] ?? {}).flag('isConnectJson'))
      record = { ...record, [side]: await encodeConnectJson(record[side]!, side, topic, context) };
  }
  return record;
}

async function uploadedRecords(lines: Buffer, topic: string, context: Context): Promise<ProducedRecord[]> {
  if (lines.length > LINES_SIZE_BYTES_MAX)
    throw invalid(`lines: they exceed the limit of ${LINES_SIZE_BYTES_MAX} bytes`);
  const { memory } = context;
  const stream = new JsonStream({ valuesMax: Math.min(memory.valuesMax, VALUES_MAX) });
  const upload = new UploadCheck(context, topic);
  let recordsBytes = 0;
  const records: ProducedRecord[] = [];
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
        records.push(recordOf(fields, context.nowMs, () => {}));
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
function produceCommand(topic: string, typed: ProducedRecord | null, context: Context): string {
  const command = commandLine('produce', [topic], ['--json', ...connectionOptions(context)]);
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

export async function produce(input: Input, context: Context): Promise<Calls['produce']['response']> {
  const topic = input.name('topic');
  if (!context.permissions.may(Operation.write, Resource.topic, topic))
    throw new ConsoleError('forbidden', `${context.principal} has no Write permission on topic ${topic}`);
  const records = input.has('lines')
    ? await uploadedRecords(Buffer.from(input.text('lines')), topic, context)
    : [await typedRecord(input, topic, context)];
  const producer = new Producer(context.cluster, {
    topic,
    acks: -1,
    compression: CompressionCode.none,
    partition: null,
    allowAutoTopicCreation: false,
  });
  await producer.start();
  const isMisplaced = ({ partition }: ProducedRecord): boolean => (partition ?? 0) >= producer.partitionCount;
  if (!input.has('lines') && isMisplaced(records[0]!))
    throw invalid(`Topic ${topic} has no partition ${records[0]!.partition}`);
  // As in `pyralog produce`: a copy of a topic may have fewer partitions, and their records are partitioned by key.
  const placed = records.map((record) => (isMisplaced(record) ? { ...record, partition: null } : record));
  const addresses: Calls['produce']['response']['records'] = [];
  let sent = 0;
  try {
    for (; sent < records.length; sent += LISTED_MAX) {
      for (const { baseOffset, count, partition } of await producer.write(
        placed.slice(sent, sent + LISTED_MAX),
      ))
        for (let at = 0; at < count && addresses.length < LISTED_MAX; at++)
          addresses.push({ topic, partition, offset: baseOffset + at });
    }
  } catch (error) {
    const code = codeOf(error);
    if (records.length === 1) throw error;
    const progress = `${sent} or more of ${records.length} records`;
    context.changed(`write an upload to topic ${topic}, which failed after ${progress}`, { topic });
    throw code === null
      ? error
      : new ConsoleError(code, `${(error as Error).message} (after ${progress} were written)`);
  }
  context.changed(`write ${counted(records.length, 'record')} to topic ${topic}`, { topic });
  return {
    command: produceCommand(topic, input.has('lines') ? null : records[0]!, context),
    count: records.length,
    records: addresses,
  };
}
