/** The JSON of schemas in requests and responses. */
import { isSchemaType } from '../../../schema/formats';
import type { TaggedEntity } from '../../../schema/tags';
import type { Call } from '../routing/call';
import type { SchemaInput } from '../schemas';
import { readMetadata, readReferences, readRuleSet } from '../state/content';
import { invalidSchema } from '../state/errors';
import { type JsonFields, readInt32, readString, unlessEmpty } from '../state/fields';
import { referencedSubject } from '../state/names';
import type { SchemaReference, StoredSchema, SubjectVersion } from '../state/types';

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

export interface Rendering {
  /** Instead of the stored text. */
  readonly text?: string;
  readonly qualifiesReferences?: boolean;
  readonly tagged?: readonly TaggedEntity[] | undefined;
}

const taggedJson = ({ kind, path, tags }: TaggedEntity) => ({
  schemaEntity: { entityPath: path, entityType: `sr_${kind}` },
  tags,
});

export function contentJson(schema: StoredSchema, { text, qualifiesReferences, tagged }: Rendering = {}) {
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
    schemaTags: tagged && unlessEmpty(tagged.map(taggedJson)),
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
  const tags = call.all('findTags');
  return {
    text: await formatted(call, schema),
    qualifiesReferences: call.text('referenceFormat') === 'qualified',
    tagged: tags.length > 0 ? await call.registry.findTags(schema, tags) : undefined,
  };
}
