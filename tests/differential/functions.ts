/**
 * Functions for scenarios, such as `batch(k=v x | codec=gzip)` or `hex(00ff)`.
 * Each makes one value from a text.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  buildBatch,
  CompressionCode,
  compressionCodeOf,
  type NewRecord,
  setProducer,
  stampCrc,
} from '../../protocol/batch';
import { oldMessage, wrapped } from '../support/message-sets';
import { ScenarioSyntaxError } from './values';

/** Default timestamp of a scenario's first record. */
export const FIRST_TIMESTAMP = 1_700_000_000_000;

const codecs = ['none', 'uncompressed', 'gzip', 'snappy', 'lz4', 'zstd'] as const;

/**
 * `key=value`, `value`, `key=<null>` for a tombstone, `x*300` for 300 of x, `^name=value` after a record for
 * a header. Options after `|`: codec, ts (also `now`), step, pid, epoch, seq, transactional, control. Options
 * that make a batch invalid: base, leader, magic, count, delta, attributes, crc.
 */
export function batch(text: string): Buffer {
  const { codec, isSet, number, options, records } = parseRecords(text);
  const bytes = buildBatch({
    records,
    compression: codec,
    baseOffset: number('base', 0),
    leaderEpoch: number('leader', -1),
    isTransactional: isSet('transactional'),
    isControl: isSet('control'),
  });
  setProducer(bytes, 0, number('pid', -1), number('epoch', -1), number('seq', -1));
  if (options.has('attributes')) bytes.writeInt16BE(number('attributes', 0), 21);
  if (options.has('delta')) bytes.writeInt32BE(number('delta', 0), 23);
  if (options.has('count')) bytes.writeInt32BE(number('count', 0), 57);
  stampCrc(bytes, 0);
  if (options.has('magic')) bytes.writeInt8(number('magic', 2), 16);
  if (options.has('crc')) bytes.writeUInt32BE(number('crc', 0), 17);
  for (const name of options.keys()) throw new ScenarioSyntaxError(`a batch has no option ${name}`);
  return bytes;
}

/**
 * A message set in record format 0 or 1, with records as for `batch`. Options: magic (default 1), codec, ts, step;
 * attributes and offset of the outer messages; inner and innerMagic for the offset and magic of all inner ones.
 */
export function messages(text: string): Buffer {
  const { codec, number, options, records } = parseRecords(text);
  const magic = number('magic', 1);
  const outer = { magic, attributes: number('attributes', 0), offset: number('offset', records.length - 1) };
  const [innerOffset, innerMagic] = [number('inner', -1), number('innerMagic', magic)];
  for (const name of options.keys()) throw new ScenarioSyntaxError(`a message set has no option ${name}`);
  if (codec === CompressionCode.none)
    return Buffer.concat(records.map((one) => oldMessage({ ...one, ...outer })));
  const inner = records.map((one, at) =>
    oldMessage({ ...one, magic: innerMagic, offset: innerOffset < 0 ? at : innerOffset }),
  );
  return wrapped(codec, Buffer.concat(inner), { ...outer, timestamp: records.at(-1)?.timestamp ?? -1 });
}

/** `number` and `isSet` remove the option that they read. */
function parseRecords(text: string) {
  const [list = '', tail = ''] = text.split('|');
  const options = new Map(
    words(tail).map((word) => {
      const [name = '', value = 'true'] = word.split('=');
      return [name, value] as const;
    }),
  );
  const number = (name: string, otherwise: number): number => {
    const value = options.get(name);
    options.delete(name);
    return value === undefined ? otherwise : Number(value);
  };
  const isSet = (name: string): boolean => options.delete(name);
  const codec = options.get('codec') ?? 'none';
  options.delete('codec');
  const known = codecs.find((one) => one === codec);
  if (known === undefined) throw new ScenarioSyntaxError(`unknown codec ${codec}`);
  const firstTimestamp = number('ts', FIRST_TIMESTAMP);
  const step = number('step', 10);
  const records = words(list).map((word, index) => recordOf(word, firstTimestamp + index * step));
  return { codec: compressionCodeOf(known), isSet, number, options, records };
}

function recordOf(word: string, timestamp: number): NewRecord {
  const [record = '', ...headers] = word.split('^');
  const equals = record.indexOf('=');
  return {
    timestamp,
    key: equals < 0 ? null : contentOf(record.slice(0, equals)),
    value: contentOf(record.slice(equals + 1)),
    headers: headers.map((header) => {
      const at = header.indexOf('=');
      return { key: header.slice(0, at), value: contentOf(header.slice(at + 1)) };
    }),
  };
}

function contentOf(text: string): Buffer | null {
  if (text === '<null>') return null;
  const repeated = /^(.)\*(\d+)$/.exec(text);
  return Buffer.from(repeated === null ? text : repeated[1]!.repeat(Number(repeated[2])));
}

export function words(text: string): readonly string[] {
  return text.split(/\s+/).filter((word) => word !== '');
}

/** A consumer's subscription: `subscription(topic topic)`. */
export function subscription(text: string): Buffer {
  const topics = words(text);
  return Buffer.concat([int16(0), int32(topics.length), ...topics.map(shortString), int32(-1)]);
}

/** The same of a consumer that still has partitions of these topics: `owning(topic/0,1 topic/2)`. */
export function owning(text: string): Buffer {
  const topics = words(text).map((word) => shortString(word.split('/')[0]!));
  return Buffer.concat([int16(1), int32(topics.length), ...topics, int32(-1), partitionsOf(text)]);
}

/** A consumer's assignment: `assignment(topic/0,1 topic/2)`. */
export function assignment(text: string): Buffer {
  return Buffer.concat([int16(0), partitionsOf(text), int32(-1)]);
}

function partitionsOf(text: string): Buffer {
  const parts = words(text).map((word) => {
    const [topic = '', list = ''] = word.split('/');
    const partitions = list.split(',').map(Number);
    return Buffer.concat([shortString(topic), int32(partitions.length), ...partitions.map(int32)]);
  });
  return Buffer.concat([int32(parts.length), ...parts]);
}

/** `request(key version)`: a frame with a header of version 1, correlation id 7 and the client id `raw`. */
export function request(text: string, body: Buffer): Buffer {
  const [key = '', version = ''] = words(text);
  return frame(
    Buffer.concat([int16(Number(key)), int16(Number(version)), int32(7), shortString('raw'), body]),
  );
}

export function frame(payload: Buffer): Buffer {
  return Buffer.concat([int32(payload.length), payload]);
}

function int16(value: number): Buffer {
  const bytes = Buffer.alloc(2);
  bytes.writeInt16BE(value);
  return bytes;
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

function shortString(text: string): Buffer {
  const bytes = Buffer.from(text);
  return Buffer.concat([int16(bytes.length), bytes]);
}

/** Recorded bytes with the verdict of Kafka's own classes; only the bytes are used here. */
export interface Sample {
  readonly case: string;
  readonly hex: string;
  readonly topicConfig?: Readonly<Record<string, string>>;
}

const sampleFiles: Readonly<Record<string, string>> = {
  bad: 'protocol/batch/testdata/batches-bad.jsonl',
  odd: 'protocol/batch/testdata/batches-odd.jsonl',
  refusals: 'protocol/testdata/refusals.jsonl',
};

/** The samples of a file by the names of their cases; the names of requests begin with API and version. */
export function samplesOf(file: string): ReadonlyMap<string, Sample> {
  const path = sampleFiles[file];
  if (path === undefined) throw new ScenarioSyntaxError(`there are no samples ${file}`);
  const lines = readFileSync(join(process.cwd(), 'tests', path), 'utf8').split('\n');
  const samples = lines
    .filter((line) => line !== '')
    .map((line): Sample & { api?: string; version?: number } => {
      return JSON.parse(line);
    });
  return new Map(
    samples.map((one) => [one.api === undefined ? one.case : `${one.api} v${one.version} ${one.case}`, one]),
  );
}
