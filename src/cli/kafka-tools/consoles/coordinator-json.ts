/** The formatters of Kafka 4 for the topics of the coordinators: one JSON object per record, without line ends. */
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
} from '../../../../protocol';
import { uuidText } from '../../../client/cluster';
import type { ReadRecord } from '../../../client/consume/reader';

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

/** @param shown  Matches the names of the record types to print; others are skipped. */
const jsonFormat =
  (
    schemas: Readonly<Record<string, { readonly key: Message; readonly value: Message }>>,
    decode: (key: Buffer, value: Buffer | null) => { name: string; key: object; value: object | null } | null,
    shown = /^/,
  ) =>
  ({ key, value }: Pick<ReadRecord, 'key' | 'value'>): Buffer => {
    const record = key === null ? null : decode(key, value);
    if (record === null || !shown.test(record.name)) return Buffer.alloc(0);
    const schema = schemas[record.name]!;
    const keyJson = `{"type":${schema.key.apiKey},"data":${structJson(schema.key.fields, record.key, 0)}}`;
    const version = value?.readInt16BE() ?? 0;
    const valueJson =
      record.value === null
        ? 'null'
        : `{"version":${version},"data":${structJson(schema.value.fields, record.value, version)}}`;
    return Buffer.from(`{"key":${keyJson},"value":${valueJson}}`);
  };

export const jsonFormats = {
  OffsetsMessageFormatter: jsonFormat(groupRecords, decodeGroupRecord, /OffsetCommit$/),
  GroupMetadataMessageFormatter: jsonFormat(groupRecords, decodeGroupRecord, /^GroupMetadata$/),
  ShareGroupMessageFormatter: jsonFormat(groupRecords, decodeGroupRecord, /^ShareGroup/),
  TransactionLogMessageFormatter: jsonFormat(transactionRecords, decodeTransactionRecord),
  ShareGroupStateMessageFormatter: jsonFormat(shareStateRecords, decodeShareStateRecord),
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
