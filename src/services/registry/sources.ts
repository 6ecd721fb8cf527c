/** Resolves references. Nothing is ever fetched from outside the registry. */
import { DEPTH_MAX } from '../../schema/budget';
import type { SchemaSource } from '../../schema/format';
import { invalidSchema } from './state/errors';
import { referencedSubject } from './state/names';
import type { SchemaContent, SchemaReference, StoredSchema, SubjectVersion } from './state/types';
import type { RegistryView } from './state/view';

/** Of one schema, direct and indirect. */
const REFERENCES_MAX = 10_000;

function target(state: RegistryView, context: string, { subject, version }: SchemaReference): SubjectVersion {
  const name = referencedSubject(context, subject);
  const found = version === -1 ? state.latest(name) : state.version(name, version);
  if (found === null)
    throw invalidSchema(`the referenced version ${version} of subject '${name}' does not exist`);
  return found;
}

/** Replaces version -1 with the latest version. */
export const pinReferences = (state: RegistryView, context: string, references: readonly SchemaReference[]) =>
  references.map((each) => ({
    name: each.name,
    subject: each.subject,
    version: target(state, context, each).version,
  }));

/** A new schema may not refer to soft-deleted versions. @throws RegistryError  INVALID_SCHEMA */
export function resolveSource(
  state: RegistryView,
  context: string,
  content: SchemaContent,
  isNew = false,
): SchemaSource {
  const resolved = new Map<StoredSchema, { readonly source: SchemaSource; readonly height: number }>();
  let count = 0;
  const tooDeep = () => invalidSchema(`references are nested deeper than the limit of ${DEPTH_MAX} levels`);
  const resolve = (parentContext: string, parent: SchemaContent, depth: number) => {
    if (depth > DEPTH_MAX) throw tooDeep();
    let height = 0;
    const references = parent.references.map((reference) => {
      if (++count > REFERENCES_MAX)
        throw invalidSchema(`it exceeds the limit of ${REFERENCES_MAX} references`);
      const { subject, version, schema, isDeleted } = target(state, parentContext, reference);
      if (isNew && isDeleted)
        throw invalidSchema(`the referenced version ${version} of subject '${subject}' is deleted`);
      const child = resolved.get(schema) ?? resolve(schema.context, schema, depth + 1);
      resolved.set(schema, child);
      height = Math.max(height, child.height + 1);
      return { name: reference.name, source: child.source };
    });
    if (height > DEPTH_MAX) throw tooDeep();
    const source: SchemaSource = { text: parent.schema, references };
    return { source, height };
  };
  return resolve(context, content, 0).source;
}
