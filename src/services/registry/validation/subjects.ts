/** Decides whether a schema is registered under the subject that a topic expects. */
import type { PartValidation } from '../../../config/schema-validation';
import type { SchemaName } from '../../../schema/framing';
import { qualify } from '../state/names';
import { resolveAlias } from '../state/scopes';
import type { StoredSchema } from '../state/types';
import type { RegistryView } from '../state/view';

export const describeSchema = (name: SchemaName): string =>
  typeof name === 'number' ? `schema id ${name}` : `schema GUID ${name}`;

/** Each context has its own ids, and a record does not say which context it means. The default one comes first. */
export function schemasNamed(state: RegistryView, name: SchemaName): readonly StoredSchema[] {
  if (typeof name === 'string') return state.schemasByGuid(name);
  return state.contexts().flatMap((context) => state.schemaById(context, name) ?? []);
}

/** @param recordName  Not used by TopicNameStrategy. */
export function subjectOf(topicName: string, { part, strategy }: PartValidation, recordName: string): string {
  if (strategy === 'TopicNameStrategy') return `${topicName}-${part}`;
  return strategy === 'RecordNameStrategy' ? recordName : `${topicName}-${recordName}`;
}

/** A soft-deleted version counts, because consumers can still read its schema. */
export function isUnderSubject(state: RegistryView, { context, id }: StoredSchema, subject: string): boolean {
  const subjects = [resolveAlias(state, qualify(context, subject)), resolveAlias(state, subject)];
  return state.versionsById(context, id).some((version) => subjects.includes(version.subject));
}
