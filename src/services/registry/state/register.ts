/** Chooses the id and version of a schema that has been checked. */
import { type RecordBatch, sizeOf } from './batch';
import type { RegisterCommand, WriteResult } from './commands';
import { isSameContent } from './content';
import { checkUnreferenced } from './delete';
import { invalidSchema, notPermitted, RegistryError, RegistryErrorCode } from './errors';
import { guidOf } from './guid';
import { checkNewVersion, type RegistryLimits } from './limits';
import { contextOf, DEFAULT_CONTEXT, referencedSubject } from './names';
import { contextRecord, schemaRecord } from './records';
import { checkRegisterMode, configInScope, modeInScope } from './scopes';
import type { RegistryState } from './state';
import type { SchemaContent, SchemaReference, StoredSchema } from './types';
import type { RegistryView } from './view';

/** A schema's record must fit in a batch of the default `max.message.bytes`, with room for its companions. */
export const RECORD_SIZE_BYTES_MAX = 1024 * 1024 - 4096;

const INT32_MAX = 2 ** 31 - 1;

export const schemaTooLarge = (): RegistryError =>
  new RegistryError(
    RegistryErrorCode.SCHEMA_TOO_LARGE,
    `The schema is too large: its record exceeds the limit of ${RECORD_SIZE_BYTES_MAX} bytes`,
  );

/** Everything that the checks of a registration depend on. */
export function basisOf(
  state: RegistryView,
  subject: string,
  references: readonly SchemaReference[],
): string {
  const context = contextOf(subject);
  const referenced = references.map((each) =>
    state.version(referencedSubject(context, each.subject), each.version),
  );
  const versions = [...state.versions(subject), ...referenced].map(
    (each) => each && `${each.version} ${each.schema.id} ${each.isDeleted}`,
  );
  return JSON.stringify([modeInScope(state, subject), configInScope(state, subject), versions]);
}

/** Soft-deleted versions count. */
export const nextVersion = (state: RegistryView, subject: string): number =>
  (state.versions(subject).at(-1)?.version ?? 0) + 1;

/** Several ids can have one content after an import or a takeover. */
const schemasWithContent = (state: RegistryView, context: string, content: SchemaContent): StoredSchema[] =>
  state
    .schemasByGuid(guidOf(content))
    .filter((each) => each.context === context && isSameContent(each, content));

function chooseId(state: RegistryView, { subject, content, id }: RegisterCommand, idFloor: number): number {
  const context = contextOf(subject);
  if (id !== null) {
    const holder = state.schemaById(context, id);
    if (holder !== null && !isSameContent(holder, content))
      throw notPermitted(`Id ${id} belongs to another schema in context ${context}`);
    return id;
  }
  const chosen =
    schemasWithContent(state, context, content).at(-1)?.id ?? Math.max(state.maxId(context), idFloor) + 1;
  if (chosen > INT32_MAX) throw notPermitted(`Context ${context} has used the highest id, ${INT32_MAX}`);
  return chosen;
}

export interface WriterContext {
  readonly nowMs: number;
  /** A new id is above this one, which clients may have cached before the state was reset. */
  readonly idFloor: number;
  readonly limits: RegistryLimits;
}

export function register(
  state: RegistryState,
  command: RegisterCommand,
  batch: RecordBatch,
  { nowMs, idFloor, limits }: WriterContext,
): WriteResult {
  const { subject, content } = command;
  if (command.basis !== null && command.basis !== basisOf(state, subject, content.references))
    return { kind: 'stale' };
  if (!command.isImport) checkRegisterMode(state, subject, command.id !== null);
  const id = chooseId(state, command, idFloor);
  const holders = state.versions(subject).filter(({ schema }) => schema.id === id);
  const live = holders.findLast(
    (each) => !each.isDeleted && (command.version ?? each.version) === each.version,
  );
  if (live !== undefined) return { kind: 'registered', id, version: live.version };

  const version = command.version ?? nextVersion(state, subject);
  if (version > INT32_MAX)
    throw invalidSchema(`subject ${subject} has used the highest version, ${INT32_MAX}`);
  const replaced = state.version(subject, version);
  if (replaced !== null && replaced.schema.id !== id) {
    // IMPORT mode replaces a version, as in Confluent.
    if (command.isImport || command.id === null)
      throw notPermitted(`Version ${version} of subject ${subject} exists, with id ${replaced.schema.id}`);
    checkUnreferenced(replaced, state.referrers(subject, version));
    batch.removeVersion(replaced);
  }
  const context = contextOf(subject);
  if (context !== DEFAULT_CONTEXT && !state.hasContextRecord(context)) batch.put(contextRecord(context));
  const record = schemaRecord(subject, version, {
    id,
    content,
    guid: null,
    isDeleted: false,
    timestampMs: nowMs,
  });
  if (sizeOf(record) > RECORD_SIZE_BYTES_MAX) throw schemaTooLarge();
  checkNewVersion(state, limits, subject, { id, content });
  batch.put(record);
  for (const old of holders) {
    if (old.isDeleted && old.version < version && state.referrers(subject, old.version).length === 0)
      batch.removeVersion(old);
  }
  return { kind: 'registered', id, version };
}
