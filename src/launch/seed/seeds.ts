/** Seed data for a new cluster: topics, records and group offsets, one JSON object per line. */
import { murmur2 } from '../../client/partitioner';
import type { ProducedRecord } from '../../client/producer';
import { recordOfJson } from '../../client/record-json';
import type { NewTopic } from '../../client/topics';

/** An invalid seed. The message begins with the file and the line. */
export class SeedError extends Error {
  override readonly name = 'SeedError';
  readonly code = 'SEED';
}

/** `orders.jsonl:7`, for messages. */
interface Placed {
  readonly where: string;
}

export type SeedTopic = NewTopic & Placed;
export type SeedRecord = ProducedRecord & Placed;

export interface SeedOffset extends Placed {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** The records of one topic in their order. */
export interface SeedRecords {
  readonly records: SeedRecord[];
  /** Checksum of all their lines; equal for equal records. */
  checksum: number;
}

export interface Seeds {
  readonly topics: Map<string, SeedTopic>;
  readonly records: Map<string, SeedRecords>;
  readonly offsets: SeedOffset[];
}

export const noSeeds = (): Seeds => ({ topics: new Map(), records: new Map(), offsets: [] });

/** Maximum number of invalid lines to report at once. */
const PROBLEMS_MAX = 10;

/**
 * Adds the lines of a file. Empty lines and those that begin with `#` are skipped.
 *
 * @param nowMs  Timestamp of records without one.
 * @throws SeedError  for the first invalid lines.
 */
export function readSeeds(seeds: Seeds, file: string, text: Buffer, nowMs: number): void {
  const problems: string[] = [];
  let line = 0;
  for (let from = 0; from < text.length && problems.length < PROBLEMS_MAX; ) {
    const newline = text.indexOf(0x0a, from);
    const end = newline < 0 ? text.length : newline;
    const bytes = text.subarray(from, end);
    from = end + 1;
    line += 1;
    const words = bytes
      .toString()
      .replace(/^\ufeff/, '')
      .trim();
    if (words === '' || words.startsWith('#')) continue;
    const where = `${file}:${line}`;
    try {
      add(seeds, words, bytes, where, nowMs);
    } catch (error) {
      problems.push(`${where}: ${(error as Error).message}`);
    }
  }
  if (problems.length > 0) throw new SeedError(problems.join('\n'));
}

/**
 * Adds objects in the same format as the lines of a file. Keys and values may also be bytes.
 * @throws SeedError  for the first invalid objects.
 */
export function readSeedObjects(seeds: Seeds, objects: readonly unknown[], nowMs: number): void {
  const problems: string[] = [];
  for (const [index, object] of objects.entries()) {
    const where = `seed[${index}]`;
    try {
      const words = JSON.stringify(withoutBytes(object)) ?? 'null';
      add(seeds, words, Buffer.from(words), where, nowMs);
    } catch (error) {
      problems.push(`${where}: ${(error as Error).message}`);
    }
  }
  if (problems.length > 0) throw new SeedError(problems.slice(0, PROBLEMS_MAX).join('\n'));
}

function withoutBytes(object: unknown): unknown {
  if (typeof object !== 'object' || object === null || Array.isArray(object)) return object;
  const fields = Object.entries(object).map(([name, value]) =>
    ArrayBuffer.isView(value)
      ? [`${name}Base64`, Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('base64')]
      : [name, value],
  );
  return Object.fromEntries(fields);
}

function add(seeds: Seeds, message: string, bytes: Buffer, where: string, nowMs: number): void {
  const json: unknown = JSON.parse(message);
  if (typeof json !== 'object' || json === null || Array.isArray(json)) throw new Error('expected an object');
  const object = json as Readonly<Record<string, unknown>>;
  const topic = nameIn(object, 'topic');
  if ('group' in object) {
    seeds.offsets.push({ ...offsetOf(object), topic, where });
  } else if ('value' in object || 'valueBase64' in object) {
    const list = seeds.records.get(topic) ?? { records: [], checksum: 0 };
    seeds.records.set(topic, list);
    const record = { ...object, key: textOf(object.key), value: textOf(object.value) };
    list.records.push({ ...recordOfJson(record, nowMs), where });
    list.checksum = (Math.imul(list.checksum, 31) + murmur2(bytes)) >>> 0;
  } else {
    const other = seeds.topics.get(topic);
    if (other !== undefined) throw new Error(`topic: ${topic} is already defined at ${other.where}`);
    seeds.topics.set(topic, { ...topicOf(object), name: topic, where });
  }
}

/** Values that are written as JSON are sent as JSON. */
const textOf = (value: unknown): unknown =>
  value === undefined || value === null || typeof value === 'string' ? value : JSON.stringify(value);

function topicOf(object: Readonly<Record<string, unknown>>): Omit<NewTopic, 'name'> {
  expectFields(object, ['topic', 'partitions', 'replicas', 'configs']);
  const { configs = {} } = object;
  if (typeof configs !== 'object' || configs === null || Array.isArray(configs))
    throw new Error('configs: expected an object such as {"cleanup.policy":"compact"}');
  return {
    partitions: 'partitions' in object ? countIn(object, 'partitions', 1) : -1,
    replicationFactor: 'replicas' in object ? countIn(object, 'replicas', 1) : -1,
    configs: Object.entries(configs).map(([key, value]) => {
      if (!['string', 'number', 'boolean'].includes(typeof value))
        throw new Error(`configs: ${key}: expected a string, a number or a boolean`);
      return [key, String(value)] as const;
    }),
  };
}

function offsetOf(object: Readonly<Record<string, unknown>>): Omit<SeedOffset, 'topic' | 'where'> {
  expectFields(object, ['group', 'topic', 'partition', 'offset']);
  return {
    group: nameIn(object, 'group'),
    partition: 'partition' in object ? countIn(object, 'partition', 0) : 0,
    offset: countIn(object, 'offset', 0),
  };
}

function nameIn(object: Readonly<Record<string, unknown>>, field: string): string {
  const value = object[field];
  if (typeof value === 'string' && value !== '') return value;
  throw new Error(`${field}: expected a name${value === undefined ? '' : `, not ${JSON.stringify(value)}`}`);
}

function countIn(object: Readonly<Record<string, unknown>>, field: string, least: number): number {
  const value = object[field];
  if (Number.isSafeInteger(value) && (value as number) >= least) return value as number;
  const found = value === undefined ? '' : `, not ${JSON.stringify(value)}`;
  throw new Error(`${field}: expected a whole number of at least ${least}${found}`);
}

function expectFields(object: Readonly<Record<string, unknown>>, known: readonly string[]): void {
  const unknown = Object.keys(object).find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`${unknown}: unknown field; expected ${known.join(', ')}`);
}

/**
 * Adds topics in the format of `KAFKA_CREATE_TOPICS`: `name:partitions:replicas:policy`, where only the name
 * is required.
 *
 * @param separators  Each of these characters ends a topic.
 * @throws SeedError
 */
export function readTopicSpecs(seeds: Seeds, variable: string, text: string, separators: string): void {
  // Compose files write a newline in shell syntax, as $'\n'.
  const ends = new Set(separators.replaceAll('\\n', '\n'));
  const words = Array.from(text, (char) => (ends.has(char) ? '\n' : char)).join('');
  for (const word of words.split('\n').map((part) => part.trim())) {
    if (word === '') continue;
    const [name = '', partitions = '', replicas = '', policy = ''] = word
      .split(':')
      .map((part) => part.trim());
    const count = (field: string, value: string): number => {
      if (value === '') return -1;
      if (/^[1-9]\d{0,8}$/.test(value)) return Number(value);
      throw new SeedError(
        `${variable}: ${word}: ${field}: expected a whole number of at least 1, not ${value}`,
      );
    };
    if (seeds.topics.has(name)) continue;
    seeds.topics.set(name, {
      name,
      partitions: count('partitions', partitions),
      replicationFactor: count('replicas', replicas),
      configs: policy === '' ? [] : [['cleanup.policy', policy]],
      where: variable,
    });
  }
}
