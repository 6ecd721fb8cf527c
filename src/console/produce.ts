/** Writes records that the user has typed or uploaded. */
import { CompressionCode } from '../../protocol/batch';
import { type ProducedRecord, Producer } from '../client/producer';
import { fieldsOf, recordOf } from '../client/record-json';
import { Budget } from '../schema/budget';
import { FIRST_MESSAGE, frame } from '../schema/framing';
import { counted } from '../text/counted';
import { InputError } from '../text/encoding';
import { JsonStream } from '../text/json-stream';
import type { Calls } from './api';
import { type Context, commandOf } from './context';
import { codecOf, PAYLOAD_STEPS, schemasOf } from './decoder';
import { ConsoleError, invalid } from './errors';
import { Input } from './input';
import { HEADERS_MAX } from './stored-record';

const LINES_SIZE_BYTES_MAX = 8 * 1024 * 1024;
const CHUNK_SIZE_BYTES = 64 * 1024;
const LISTED_MAX = 1_000;

async function bytesOf(
  value: unknown,
  what: string,
  topic: string,
  context: Context,
): Promise<Buffer | null> {
  if ((value ?? null) === null) return null;
  const input = new Input(value, what);
  if (input.has('base64')) {
    const text = input.text('base64').replace(/\s/g, '');
    const bytes = Buffer.from(text, 'base64');
    if (bytes.toString('base64').replace(/=+$/, '') !== text.replace(/={1,2}$/, ''))
      throw invalid(`${what}: expected base64`);
    return bytes;
  }
  if (!input.has('schema')) return Buffer.from(input.text('text'));
  const named = new Input(input.fields.schema, 'schema');
  const schemas = await schemasOf(context);
  const schema = await (named.has('id')
    ? schemas.byId(named.integer('id'), `${topic}-${what}`)
    : schemas.version(named.name('subject'), 'latest'));
  if (schema === null) throw new ConsoleError('not-found', `${what}: there is no such schema`);
  const budget = new Budget(PAYLOAD_STEPS, `encoding the ${what}`);
  // The codecs recognize the values of their own bundle's parser only.
  const json = (await context.loadApis()).parseJson(input.text('text'), budget);
  const payload = codecOf(schema, FIRST_MESSAGE).encode(json, 'readable', budget);
  return frame(schema.id, schema.parsed.type === 'PROTOBUF' ? FIRST_MESSAGE : null, payload);
}

async function typedRecord(input: Input, topic: string, context: Context): Promise<ProducedRecord> {
  const listed = input.list('headers', (value) => typeof value === 'object');
  if (listed.length > HEADERS_MAX) throw invalid(`headers: there are more than ${HEADERS_MAX}`);
  const headers = [];
  for (const header of listed.map((value) => new Input(value, 'A header')))
    headers.push({
      key: header.name('name'),
      value: await bytesOf(header.fields.value, 'header', topic, context),
    });
  return {
    timestamp: context.nowMs,
    partition: input.has('partition') ? input.integer('partition') : null,
    key: await bytesOf(input.fields.key, 'key', topic, context),
    value: await bytesOf(input.fields.value, 'value', topic, context),
    headers,
  };
}

async function uploadedRecords(lines: Buffer, context: Context): Promise<ProducedRecord[]> {
  if (lines.length > LINES_SIZE_BYTES_MAX)
    throw invalid(`lines: they exceed the limit of ${LINES_SIZE_BYTES_MAX} bytes`);
  const stream = new JsonStream();
  const records: ProducedRecord[] = [];
  for (let at = 0; at < lines.length; at += CHUNK_SIZE_BYTES) {
    for (const item of stream.add(
      lines.subarray(at, at + CHUNK_SIZE_BYTES),
      at + CHUNK_SIZE_BYTES >= lines.length,
    )) {
      if (item instanceof InputError) throw invalid(item.message);
      if (records.length === 100 * LISTED_MAX)
        throw invalid(`lines: there are more than ${records.length} records`);
      try {
        records.push(recordOf(fieldsOf(item.node), context.nowMs, () => {}));
      } catch (error) {
        throw invalid(`line ${item.line}: ${(error as Error).message}`);
      }
      if ((records.at(-1)!.headers?.length ?? 0) > HEADERS_MAX)
        throw invalid(`line ${item.line}: there are more than ${HEADERS_MAX} headers`);
    }
    await context.pause();
  }
  if (records.length === 0) throw invalid('lines: there are no records');
  return records;
}

export async function produce(input: Input, context: Context): Promise<Calls['produce']['response']> {
  const topic = input.name('topic');
  const records = input.has('lines')
    ? await uploadedRecords(Buffer.from(input.text('lines')), context)
    : [await typedRecord(input, topic, context)];
  const producer = new Producer(context.cluster, {
    topic,
    acks: -1,
    compression: CompressionCode.none,
    partition: null,
    allowAutoTopicCreation: false,
  });
  await producer.start();
  const misplaced = records.find(({ partition }) => (partition ?? 0) >= producer.partitionCount);
  if (misplaced !== undefined) throw invalid(`Topic ${topic} has no partition ${misplaced.partition}`);
  const addresses: Calls['produce']['response']['records'] = [];
  let sent = 0;
  try {
    for (; sent < records.length; sent += LISTED_MAX) {
      for (const { baseOffset, count, partition } of await producer.write(
        records.slice(sent, sent + LISTED_MAX),
      ))
        for (let at = 0; at < count && addresses.length < LISTED_MAX; at++)
          addresses.push({ topic, partition, offset: baseOffset + at });
    }
  } catch (error) {
    if (records.length > 1)
      context.changed(`write an upload to topic ${topic}, which failed after ${sent} or more records`, {
        topic,
      });
    throw error;
  }
  context.changed(`write ${counted(records.length, 'record')} to topic ${topic}`, { topic });
  return { command: `${commandOf('produce', topic, '--json')} < records.jsonl`, records: addresses };
}
