/**
 * The records of `_schemas`. Reading accepts what Confluent, Karapace and Redpanda write; writing uses Confluent's
 * spelling, because compaction compares the bytes of keys.
 */
import { readConfig, readMetadata, readReferences, readRuleSet } from './content';
import { isInt32, isObject, type JsonFields } from './fields';
import { normalizeGuid } from './guid';
import { contextOf, DEFAULT_CONTEXT, normalizeSubject } from './names';
import type { SchemaContent, SchemasRecord, SubjectConfig } from './types';

export type RecordKey =
  | { readonly keytype: 'SCHEMA'; readonly subject: string; readonly version: number }
  | { readonly keytype: 'CONFIG' | 'MODE' | 'CLEAR_SUBJECT'; readonly subject: string | null }
  | { readonly keytype: 'DELETE_SUBJECT'; readonly subject: string }
  | { readonly keytype: 'CONTEXT' | 'NOOP'; readonly context: string };

export interface SchemaValue {
  readonly id: number;
  readonly content: SchemaContent;
  /** Confluent records the GUID where it cannot be computed, because sensitive properties are encrypted. */
  readonly guid: string | null;
  readonly isDeleted: boolean;
  readonly timestampMs: number | null;
}

const TENANT = 'default';

export function printKey(key: RecordKey): string {
  const { keytype } = key;
  switch (keytype) {
    case 'SCHEMA':
      return JSON.stringify({ keytype, subject: key.subject, version: key.version, magic: 1 });
    case 'CONTEXT':
      return JSON.stringify({ keytype, tenant: TENANT, context: key.context, magic: 0 });
    case 'NOOP':
      return JSON.stringify({
        keytype,
        context: key.context === DEFAULT_CONTEXT ? undefined : key.context,
        magic: 0,
      });
    default:
      return JSON.stringify({ keytype, subject: key.subject ?? undefined, magic: 0 });
  }
}

const record = (key: RecordKey, value: object): SchemasRecord => ({
  key: Buffer.from(printKey(key)),
  value: Buffer.from(JSON.stringify(value)),
});

export const tombstone = (key: string): SchemasRecord => ({ key: Buffer.from(key), value: null });

export function schemaRecord(subject: string, version: number, value: SchemaValue): SchemasRecord {
  const { schemaType, references, metadata, ruleSet, schema } = value.content;
  return record(
    { keytype: 'SCHEMA', subject, version },
    {
      subject,
      version,
      id: value.id,
      md5:
        value.guid === null
          ? undefined
          : Buffer.from(value.guid.replaceAll('-', ''), 'hex').toString('base64'),
      schemaType: schemaType === 'AVRO' ? undefined : schemaType,
      references: references.length === 0 ? undefined : references,
      metadata: metadata ?? undefined,
      ruleSet: ruleSet ?? undefined,
      schema,
      deleted: value.isDeleted,
      ts: value.timestampMs ?? undefined,
    },
  );
}

export const configRecord = (subject: string | null, config: SubjectConfig): SchemasRecord =>
  record({ keytype: 'CONFIG', subject }, { subject: subject ?? undefined, ...config });

export const modeRecord = (subject: string | null, mode: string): SchemasRecord =>
  record({ keytype: 'MODE', subject }, { subject: subject ?? undefined, mode });

export const deleteSubjectRecord = (subject: string, version: number): SchemasRecord =>
  record({ keytype: 'DELETE_SUBJECT', subject }, { subject, version });

export const contextRecord = (context: string): SchemasRecord =>
  record({ keytype: 'CONTEXT', context }, { tenant: TENANT, context });

/** Keeps a context's highest id when its own records are compacted away. Other registries skip this record. */
export const maxIdRecord = (context: string, id: number): SchemasRecord =>
  record({ keytype: 'NOOP', context }, { maxIds: { [context]: id } });

/** The readers below throw if a record is malformed. */
export function parseFields(text: string): JsonFields {
  const value: unknown = JSON.parse(text);
  check(isObject(value));
  return value;
}

function check(condition: boolean): asserts condition {
  if (!condition) throw new TypeError('malformed record');
}

/** null for a key type that does not concern this registry. */
export function readKey({ keytype, subject = null, version, context }: JsonFields): RecordKey | null {
  check(typeof keytype === 'string' && (subject === null || typeof subject === 'string'));
  const name = subject === null ? null : normalizeSubject(subject);
  switch (keytype) {
    case 'SCHEMA':
      check(name !== null && isInt32(version) && version > 0);
      return { keytype, subject: name, version };
    case 'DELETE_SUBJECT':
      check(name !== null);
      return { keytype, subject: name };
    case 'CONFIG':
    case 'MODE':
    case 'CLEAR_SUBJECT':
      return { keytype, subject: name === '' ? null : name };
    case 'CONTEXT':
      check(typeof context === 'string' && contextOf(`:${context}:`) === context);
      return { keytype, context };
    case 'NOOP':
      return { keytype, context: typeof context === 'string' ? context : DEFAULT_CONTEXT };
    default:
      return null;
  }
}

export function readSchemaValue(fields: JsonFields): SchemaValue {
  const { id, schema, ts, md5 } = fields;
  const schemaType = fields.schemaType ?? 'AVRO';
  check(isInt32(id) && id >= 0 && typeof schema === 'string');
  check(schemaType === 'AVRO' || schemaType === 'JSON' || schemaType === 'PROTOBUF');
  return {
    id,
    content: {
      schemaType,
      schema,
      references: readReferences(fields.references),
      metadata: readMetadata(fields.metadata),
      ruleSet: readRuleSet(fields.ruleSet),
    },
    guid: typeof md5 === 'string' ? normalizeGuid(Buffer.from(md5, 'base64').toString('hex')) : null,
    isDeleted: fields.deleted === true,
    timestampMs: Number.isSafeInteger(ts) ? (ts as number) : null,
  };
}

export const readConfigValue = (fields: JsonFields): SubjectConfig =>
  readConfig(fields, 'compatibilityLevel');

export function readModeValue({ mode }: JsonFields): string {
  check(typeof mode === 'string');
  return mode;
}

export function readDeleteSubjectValue({ version }: JsonFields): number {
  check(isInt32(version));
  return version;
}

/** 0 if the record has none. */
export function readMaxId({ maxIds }: JsonFields, context: string): number {
  const id = isObject(maxIds) ? maxIds[context] : null;
  return isInt32(id) ? id : 0;
}
