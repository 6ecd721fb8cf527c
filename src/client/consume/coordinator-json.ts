/** The records of the coordinators' topics as JSON, for the console and as Kafka 4's formatters print them. */
import {
  type AnyField,
  type AnyType,
  decodeGroupRecord,
  decodeShareStateRecord,
  decodeTransactionRecord,
  type Fields,
  groupRecords,
  type Message,
  shareStateRecords,
  transactionRecords,
  zeroUuid,
} from '../../../protocol';
import { uuidText } from '../cluster';
import type { ReadRecord } from './reader';

type Values = Readonly<Record<string, unknown>>;

/** By the number in the transaction log. */
export const transactionStates: readonly string[] = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
  'Dead',
  'PrepareEpochFence',
];

interface RecordTypes {
  readonly schemas: Readonly<Record<string, { readonly key: Message; readonly value: Message }>>;
  decode(key: Buffer, value: Buffer | null): { name: string; key: object; value: object | null } | null;
}

const GROUPS: RecordTypes = { schemas: groupRecords, decode: decodeGroupRecord };
const TRANSACTIONS: RecordTypes = { schemas: transactionRecords, decode: decodeTransactionRecord };
const SHARE_STATES: RecordTypes = { schemas: shareStateRecords, decode: decodeShareStateRecord };

const TYPES_BY_TOPIC: ReadonlyMap<string, RecordTypes> = new Map([
  ['__consumer_offsets', GROUPS],
  ['__transaction_state', TRANSACTIONS],
  ['__share_group_state', SHARE_STATES],
]);

export const isCoordinatorTopic = (topic: string): boolean => TYPES_BY_TOPIC.has(topic);

type Stored = Pick<ReadRecord, 'key' | 'value'>;

/** null for a record of an unknown type. */
function partsOf({ decode, schemas }: RecordTypes, { key, value }: Stored) {
  const record = key === null ? null : decode(key, value);
  if (record === null) return null;
  const schema = schemas[record.name]!;
  const version = value?.readInt16BE() ?? 0;
  return {
    name: record.name,
    type: schema.key.apiKey,
    version,
    key: structJson(schema.key.fields, record.key, 0),
    value: record.value && structJson(schema.value.fields, record.value, version),
  };
}

/** The key, with the name of its type, or the value as JSON. null if the record is of an unknown type. */
export function coordinatorJson(
  record: Stored & { readonly topic: string },
  side: 'key' | 'value',
): string | null {
  const parts = partsOf(TYPES_BY_TOPIC.get(record.topic)!, record);
  return parts && (side === 'key' ? `{"type":"${parts.name}",${parts.key.slice(1)}` : parts.value);
}

/** @param shown  Matches the names of the record types to print; others are skipped. */
const jsonFormat =
  (types: RecordTypes, shown = /^/) =>
  (record: Stored): Buffer => {
    const parts = partsOf(types, record);
    if (parts === null || !shown.test(parts.name)) return Buffer.alloc(0);
    const { key, type, value, version } = parts;
    const valueJson = value === null ? 'null' : `{"version":${version},"data":${value}}`;
    return Buffer.from(`{"key":{"type":${type},"data":${key}},"value":${valueJson}}`);
  };

export const jsonFormats = {
  OffsetsMessageFormatter: jsonFormat(GROUPS, /OffsetCommit$/),
  GroupMetadataMessageFormatter: jsonFormat(GROUPS, /^GroupMetadata$/),
  ShareGroupMessageFormatter: jsonFormat(GROUPS, /^ShareGroup/),
  TransactionLogMessageFormatter: jsonFormat(TRANSACTIONS),
  ShareGroupStateMessageFormatter: jsonFormat(SHARE_STATES),
} as const;

/** The fields of that version, in their order. `JSON.stringify` cannot write all 64-bit integers. */
function structJson(fields: Fields, values: object, version: number): string {
  const members = Object.entries(fields).flatMap(([name, field]) => {
    const value = (values as Values)[name];
    if ('type' in field && isOmitted(field, value, version)) return [];
    const json =
      name === 'transactionStatus'
        ? `"${transactionStates[value as number] ?? value}"`
        : valueJson('type' in field ? field.type : field, value, version);
    return [`"${name}":${json}`];
  });
  return `{${members.join()}}`;
}

/** A tagged field is left out while it has its default value. */
function isOmitted(field: AnyField, value: unknown, version: number): boolean {
  if (version < field.since || version > field.until) return true;
  return field.tag !== null && (value === field.default || value === zeroUuid);
}

function valueJson({ shape }: AnyType, value: unknown, version: number): string {
  if (value === null) return 'null';
  switch (shape.kind) {
    case 'nullable':
      return valueJson(shape.of, value, version);
    case 'array':
      return `[${(value as unknown[]).map((element) => valueJson(shape.element, element, version)).join()}]`;
    case 'struct':
      return structJson(shape.fields, value as object, version);
    case 'uuid':
      return `"${uuidText(value as string)}"`;
    case 'bytes':
      return `"${(value as Buffer).toString('base64')}"`;
    case 'string':
      return JSON.stringify(value);
    default:
      return String(value);
  }
}
