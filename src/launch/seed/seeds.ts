/** Seed data for a new cluster: schemas, topics, records and group offsets, each a JSON object. */

import type { NewTopic } from '../../client/admin/topics';
import { murmur2 } from '../../client/produce/partitioner';
import {
  expectFields,
  type Fields,
  fieldsOf,
  isDecodedIn,
  type JsonRecord,
  numberOf,
  recordOf,
  subjectOf,
  textOf,
  unexpected,
  type Warn,
} from '../../client/produce/record-json';
import type { SchemaSeed } from '../../services/in-broker/schema-seeds';
import { InputError } from '../../text/encoding';
import { type JsonNode, jsonBytesOf } from '../../text/json-syntax';
import { SeedMemory } from './memory';
import { isSchemaSeed, schemaSeedOf } from './schemas';
import { SeedError, type SeedSource } from './sources';

/** `orders.jsonl:7`, for messages. */
interface Located {
  readonly where: string;
}

export type SeedTopic = NewTopic & Located;

export interface SeedRecord extends JsonRecord, Located {
  readonly topic: string;
}

export interface SeedOffset extends Located {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** What is known about the records of one topic without reading them again. `where` is the first of them. */
export interface RecordSummary extends Located {
  /** Checksum of their JSON; equal for equal records. */
  checksum: number;
  /** The offset after the last record of each partition; under null, of the records that name no partition. */
  readonly ends: Map<number | null, number>;
  /** Their offsets do not count up from 0 in steps of one. */
  hasGaps: boolean;
  /** The oldest of the timestamps that the records state. */
  oldest?: Located & { readonly timestamp: number };
}

export interface Seeds {
  readonly topics: Map<string, SeedTopic>;
  readonly records: Map<string, RecordSummary>;
  readonly offsets: SeedOffset[];
  readonly schemas: SchemaSeed[];
  readonly sources: SeedSource[];
  /** The timestamp of records without one. */
  readonly nowMs: number;
  readonly memory: SeedMemory;
}

export const noSeeds = (nowMs: number, memory = new SeedMemory()): Seeds => ({
  topics: new Map(),
  records: new Map(),
  offsets: [],
  schemas: [],
  sources: [],
  nowMs,
  memory,
});

/** Maximum number of invalid lines to report at once. */
const PROBLEMS_MAX = 10;
/** The objects of a topic, an offset or a schema, besides their text. */
const DEFINITION_BYTES = 200;

/**
 * Checks a source and adds it. Its records are only summarized; `recordsOf` reads them.
 *
 * @param warn  Called for the first line with each kind of warning.
 * @returns The number of its objects.
 * @throws SeedError  for the first invalid lines.
 */
export function readSeeds(seeds: Seeds, source: SeedSource, warn: (message: string) => void): number {
  let count = 0;
  const problems: string[] = [];
  const warned = new Set<string>();
  for (const item of source.items()) {
    const where = source.where(item.line);
    count++;
    try {
      if (item instanceof InputError) throw new Error(item.reason);
      add(seeds, item.node, where, (kind, message) => {
        if (!warned.has(kind)) warn(`${where}: ${message}`);
        warned.add(kind);
      });
    } catch (error) {
      if (error instanceof SeedError) throw error;
      if (problems.push(`${where}: ${(error as Error).message}`) === PROBLEMS_MAX) break;
    }
  }
  if (problems.length > 0) throw new SeedError(problems.join('\n'));
  seeds.sources.push(source);
  return count;
}

/** Reads the records of all sources in their order, each with the size of its JSON. @throws SeedError */
export function* recordsOf({ nowMs, sources }: Seeds): Generator<readonly [SeedRecord, sizeBytes: number]> {
  for (const source of sources) {
    for (const item of source.items()) {
      const where = source.where(item.line);
      if (item instanceof InputError) throw new SeedError(`${where}: ${item.reason}`);
      const fields = fieldsOf(item.node);
      if (isSchemaSeed(fields) || subjectOf(fields) !== 'record') continue;
      const record = Object.assign(
        recordOf(fields, nowMs, () => {}),
        { topic: nameIn(fields, 'topic'), where },
      );
      yield [record, item.node.end - item.node.start];
    }
  }
}

function add(seeds: Seeds, node: JsonNode, where: string, warn: Warn): void {
  const fields = fieldsOf(node);
  if (isSchemaSeed(fields)) {
    keep(seeds, node.end - node.start, where);
    return void seeds.schemas.push(schemaSeedOf(fields, where));
  }
  const topic = nameIn(fields, 'topic');
  const subject = subjectOf(fields);
  if (subject !== 'record') keep(seeds, node.end - node.start, where);
  if (subject === 'offset') {
    seeds.offsets.push({ ...offsetOf(fields), topic, where });
    if (!fields.has('partition') && (seeds.topics.get(topic)?.partitions ?? 1) > 1)
      warn('partition', `no partition is named, so the offset is committed only for partition 0 of ${topic}`);
  } else if (subject === 'record') {
    const record = recordOf(fields, seeds.nowMs, warn);
    const { offset, partition, timestamp } = record;
    if (isDecodedIn(fields, record, 'key') || isDecodedIn(fields, record, 'value'))
      warn(
        'decoded',
        'the record was decoded with a schema, but is stored as JSON; save it with consume --json --no-decode',
      );
    const summary: RecordSummary = seeds.records.get(topic) ?? {
      checksum: 0,
      ends: new Map(),
      hasGaps: false,
      where,
    };
    if (!summary.ends.has(partition)) keep(seeds, topic.length, where);
    seeds.records.set(topic, summary);
    summary.checksum = (Math.imul(summary.checksum, 31) + murmur2(jsonBytesOf(node))) >>> 0;
    const next = summary.ends.get(partition) ?? 0;
    summary.ends.set(partition, Math.max(next, offset ?? 0) + 1);
    summary.hasGaps ||= (offset ?? 0) > next;
    const isStated = timestamp !== seeds.nowMs && timestamp >= 0;
    if (isStated && timestamp < (summary.oldest?.timestamp ?? Number.POSITIVE_INFINITY))
      summary.oldest = { timestamp, where };
  } else {
    const defined = topicOf(fields);
    const other = seeds.topics.get(topic);
    if (other !== undefined) throw new Error(`topic: ${topic} is already defined at ${other.where}`);
    seeds.topics.set(topic, { ...defined, name: topic, where });
  }
}

/** @throws SeedError */
function keep({ memory }: Seeds, textBytes: number, where: string): void {
  if (!memory.definitions.maybeTake(DEFINITION_BYTES + textBytes))
    throw new SeedError(
      `${where}: the topics, offsets and schemas of the seed data need more than ${memory.definitions.bytesMax} bytes; give the broker more memory`,
    );
}

function topicOf(fields: Fields): Omit<NewTopic, 'name'> {
  try {
    expectFields(fields, ['topic', 'partitions', 'replicas', 'configs']);
  } catch (error) {
    throw new Error(`${(error as Error).message}. A record needs "key" or "value", and an offset "group"`);
  }
  const configs = fields.get('configs');
  if (configs !== undefined && configs.kind !== 'object')
    throw new Error('configs: expected an object such as {"cleanup.policy":"compact"}');
  return {
    partitions: fields.has('partitions') ? countIn(fields, 'partitions', 1) : -1,
    replicationFactor: fields.has('replicas') ? countIn(fields, 'replicas', 1) : -1,
    configs: [...(configs === undefined ? [] : fieldsOf(configs))].map(
      ([key, value]) => [key, settingOf(key, value)] as const,
    ),
  };
}

function settingOf(key: string, node: JsonNode): string {
  if (node.kind === 'string') return textOf(`configs: ${key}`, node);
  if (node.kind !== 'number' && node.kind !== 'boolean')
    throw new Error(`configs: ${key}: expected a string, a number or a boolean`);
  const text = jsonBytesOf(node).toString();
  // Integers keep all their digits. `6e4` and `1.0` become integers, as most settings require.
  return /^(?:-?\d+|true|false)$/.test(text) ? text : String(Number(text));
}

function offsetOf(fields: Fields): Omit<SeedOffset, 'topic' | 'where'> {
  expectFields(fields, ['group', 'topic', 'partition', 'offset']);
  return {
    group: nameIn(fields, 'group'),
    partition: fields.has('partition') ? countIn(fields, 'partition', 0) : 0,
    offset: countIn(fields, 'offset', 0),
  };
}

function nameIn(fields: Fields, field: string): string {
  const node = fields.get(field);
  const name =
    node?.kind === 'string'
      ? textOf(field, node)
      : node?.kind === 'number'
        ? jsonBytesOf(node).toString()
        : '';
  if (name === '') throw unexpected(field, 'a name', node);
  return name;
}

function countIn(fields: Fields, field: string, least: number): number {
  const node = fields.get(field);
  const count = node?.kind === 'number' ? numberOf(node) : Number.NaN;
  if (Number.isSafeInteger(count) && count >= least) return count;
  throw unexpected(field, `a whole number of at least ${least}`, node);
}

/**
 * Adds topics in the format of `KAFKA_CREATE_TOPICS`: `name:partitions:replicas:policy`, where only the name
 * is required. Topic settings may follow the policy as options of `kafka-topics`, to which wurstmeister's image passes them.
 *
 * @param separators  Each of these characters ends a topic.
 * @throws SeedError
 */
export function readTopicSpecs(seeds: Seeds, variable: string, text: string, separators: string): void {
  // Compose files write a newline in shell syntax, as $'\n'.
  const ends = new Set(separators.replaceAll('\\n', '\n'));
  const specs = Array.from(text, (char) => (ends.has(char) ? '\n' : char)).join('');
  for (const spec of specs.split('\n').map((part) => part.trim())) {
    if (spec === '') continue;
    const parts = spec.split(':', 4).map((part) => part.split(/(?:^|[\s\\]+)--config[=\s]\s*/));
    const [name = '', partitions = '', replicas = '', policy = ''] = parts.map(([value]) => value!.trim());
    const configs = new Map(policy === '' ? [] : [['cleanup.policy', policy]]);
    for (const option of parts.flatMap((part) => part.slice(1))) {
      const [, key, value] = /^([\w.]+)=([^\s\\]*)[\s\\]*$/.exec(option.replace(/["']/g, '')) ?? [];
      if (key === undefined)
        throw new SeedError(`${variable}: ${spec}: expected --config KEY=VALUE, not ${option}`);
      configs.set(key, value!);
    }
    const count = (field: string, value: string): number => {
      if (value === '') return -1;
      if (/^[1-9]\d{0,8}$/.test(value)) return Number(value);
      throw new SeedError(
        `${variable}: ${spec}: ${field}: expected a whole number of at least 1, not ${value}`,
      );
    };
    if (seeds.topics.has(name)) continue;
    seeds.topics.set(name, {
      name,
      partitions: count('partitions', partitions),
      replicationFactor: count('replicas', replicas),
      configs: [...configs],
      where: variable,
    });
  }
}
