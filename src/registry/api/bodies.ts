/** Request bodies, and the JSON of schemas in responses. */
import { isSchemaType } from '../../schema/formats';
import type { SchemaInput } from '../schemas';
import { readMetadata, readReferences, readRuleSet } from '../state/content';
import { invalidSchema, RegistryError, RegistryErrorCode } from '../state/errors';
import { type JsonFields, readInt32, readString, requireObject, unlessEmpty } from '../state/fields';
import { contextOf, referencedSubject } from '../state/names';
import type { SchemaReference, StoredSchema, SubjectVersion } from '../state/types';
import type { Call } from './call';

/** Outside of strings. The time that parsing takes depends on this number far more than on the size. */
const VALUES_MAX = 20_000;
const [QUOTE, BACKSLASH, COMMA, OPEN_ARRAY, OPEN_OBJECT] = Buffer.from('"\\,[{');

function checkValueCount(body: Buffer): void {
  let count = 0;
  for (let at = 0; at < body.length; at++) {
    const byte = body[at];
    if (byte === QUOTE) {
      for (at++; at < body.length && body[at] !== QUOTE; at++) if (body[at] === BACKSLASH) at++;
    } else if ((byte === COMMA || byte === OPEN_ARRAY || byte === OPEN_OBJECT) && ++count > VALUES_MAX) {
      const message = `The request body exceeds the limit of ${VALUES_MAX} JSON values`;
      throw new RegistryError(RegistryErrorCode.BODY_TOO_LARGE, message);
    }
  }
}

export function readText(body: Buffer): string {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(body);
  } catch {
    throw new RegistryError(RegistryErrorCode.BAD_REQUEST, 'The request body is not valid UTF-8');
  }
}

export function readBody({ request: { body } }: Call): JsonFields {
  if (body.length > VALUES_MAX) checkValueCount(body);
  const text = readText(body);
  let value: unknown;
  try {
    value = text.trim() === '' ? null : JSON.parse(text);
  } catch (error) {
    const message = `The request body is not valid JSON: ${(error as Error).message}`;
    throw new RegistryError(RegistryErrorCode.BAD_REQUEST, message);
  }
  if (value === null) throw new RegistryError(RegistryErrorCode.INVALID_REQUEST, 'The request needs a body');
  return requireObject(value, 'The request body');
}

export function readSchemaInput(fields: JsonFields): SchemaInput {
  const schemaType = readString(fields.schemaType, 'schemaType') ?? 'AVRO';
  const input = {
    schema: readString(fields.schema, 'schema') ?? '',
    references: readReferences(fields.references),
    metadata: readMetadata(fields.metadata) ?? undefined,
    ruleSet: readRuleSet(fields.ruleSet) ?? undefined,
    id: readInt32(fields.id, 'id'),
    version: readInt32(fields.version, 'version'),
  };
  if (!isSchemaType(schemaType))
    throw invalidSchema(`unknown schema type ${schemaType.slice(0, 100)}; expected AVRO, JSON or PROTOBUF`);
  for (const name of ['schemaTagsToAdd', 'schemaTagsToRemove', 'propagateSchemaTags']) {
    const value = fields[name];
    if (value === true || (Array.isArray(value) && value.length > 0))
      throw invalidSchema(`${name} is not supported; put the tags into the schema or its metadata`);
  }
  return { ...input, schemaType };
}

/** A response can reveal the referenced schemas, so the caller must be allowed to read them. */
export function authorizeReferences(call: Call, subject: string, { references = [] }: SchemaInput): void {
  const context = contextOf(subject);
  for (const name of new Set(references.map((each) => referencedSubject(context, each.subject))))
    call.require('read', name);
}

export interface Rendering {
  /** Instead of the stored text. */
  readonly text?: string;
  readonly qualifiesReferences?: boolean;
}

export function contentJson(schema: StoredSchema, { text, qualifiesReferences }: Rendering = {}) {
  const qualified = (each: SchemaReference) => ({
    ...each,
    subject: referencedSubject(schema.context, each.subject),
  });
  return {
    guid: schema.guid,
    schemaType: schema.schemaType,
    references: unlessEmpty(qualifiesReferences ? schema.references.map(qualified) : schema.references),
    metadata: schema.metadata ?? undefined,
    ruleSet: schema.ruleSet ?? undefined,
    schema: text ?? schema.schema,
  };
}

export const statusJson = ({ timestampMs, isDeleted }: SubjectVersion) => ({
  ts: timestampMs ?? undefined,
  deleted: isDeleted,
});

export function versionJson(found: SubjectVersion, rendering?: Rendering) {
  const { subject, version, schema } = found;
  return { subject, version, id: schema.id, ...contentJson(schema, rendering), ...statusJson(found) };
}

export const formatted = (call: Call, schema: StoredSchema): Promise<string> =>
  call.registry.print(schema, call.text('format')?.trim().toLowerCase() ?? '');

/** For the routes that take `format`, `referenceFormat` and `findTags`. */
export async function renderingOf(call: Call, schema: StoredSchema): Promise<Rendering> {
  if (call.all('findTags').length > 0)
    throw new RegistryError(RegistryErrorCode.INVALID_REQUEST, 'findTags is not supported');
  return {
    text: await formatted(call, schema),
    qualifiesReferences: call.text('referenceFormat') === 'qualified',
  };
}
