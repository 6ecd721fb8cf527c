/** Soft and permanent deletion. */
import type { RecordBatch } from './batch';
import { RegistryErrorCode as Code, RegistryError, subjectNotFound, versionNotFound } from './errors';
import { guidOf } from './guid';
import { deleteSubjectRecord, schemaRecord } from './records';
import { checkWritable } from './scopes';
import type { SubjectVersion } from './types';
import type { RegistryView } from './view';

const HOW_TO_ERASE = 'is already soft-deleted; permanent=true deletes it permanently';
const HOW_TO_START = 'must be soft-deleted before it can be deleted permanently';

/** The message gives no names, because the caller may lack the permission to see them. */
export function checkUnreferenced(
  { subject, version }: SubjectVersion,
  referrers: readonly SubjectVersion[],
): void {
  if (referrers.length === 0) return;
  const message = `Other schemas refer to version ${version} of subject '${subject}'`;
  throw new RegistryError(Code.REFERENCE_EXISTS, message);
}

/** Soft-deleted schemas are still read by id, so they keep what they refer to from being erased. */
const blockingReferrers = (state: RegistryView, { subject, version }: SubjectVersion, isPermanent: boolean) =>
  state.referrers(subject, version).filter(({ isDeleted }) => isPermanent || !isDeleted);

function removeSettings(state: RegistryView, subject: string, batch: RecordBatch): void {
  if (state.mode(subject) !== null) batch.remove({ keytype: 'MODE', subject });
  if (state.config(subject) !== null) batch.remove({ keytype: 'CONFIG', subject });
}

export function deleteVersion(
  state: RegistryView,
  command: { readonly subject: string; readonly version: number; readonly isPermanent: boolean },
  batch: RecordBatch,
): readonly number[] {
  const { subject, isPermanent } = command;
  const found = command.version === -1 ? state.latest(subject) : state.version(subject, command.version);
  const count = state.versions(subject).length;
  if (found === null) throw count === 0 ? subjectNotFound(subject) : versionNotFound(command.version);
  const { version, schema, isDeleted, timestampMs } = found;
  const name = `Version ${version} of subject '${subject}'`;
  if (isDeleted && !isPermanent)
    throw new RegistryError(Code.VERSION_SOFT_DELETED, `${name} ${HOW_TO_ERASE}`);
  checkWritable(state, subject);
  checkUnreferenced(found, blockingReferrers(state, found, isPermanent));
  if (!isPermanent) {
    const guid = schema.guid === guidOf(schema) ? null : schema.guid;
    batch.put(
      schemaRecord(subject, version, { id: schema.id, content: schema, guid, isDeleted: true, timestampMs }),
    );
    return [version];
  }
  if (!isDeleted) throw new RegistryError(Code.VERSION_NOT_SOFT_DELETED, `${name} ${HOW_TO_START}`);
  batch.removeVersion(found);
  if (count === 1) removeSettings(state, subject, batch);
  return [version];
}

export function deleteSubject(
  state: RegistryView,
  { subject, isPermanent }: { readonly subject: string; readonly isPermanent: boolean },
  batch: RecordBatch,
): readonly number[] {
  const all = state.versions(subject);
  if (all.length === 0) throw subjectNotFound(subject);
  const versions = all.filter(({ isDeleted }) => isPermanent || !isDeleted);
  if (versions.length === 0)
    throw new RegistryError(Code.SUBJECT_SOFT_DELETED, `Subject '${subject}' ${HOW_TO_ERASE}`);
  checkWritable(state, subject);
  for (const each of versions) {
    const others = blockingReferrers(state, each, isPermanent).filter((other) => other.subject !== subject);
    checkUnreferenced(each, others);
    if (isPermanent && !each.isDeleted)
      throw new RegistryError(Code.SUBJECT_NOT_SOFT_DELETED, `Subject '${subject}' ${HOW_TO_START}`);
  }
  if (isPermanent) {
    for (const each of versions) batch.removeVersion(each);
    removeSettings(state, subject, batch);
  } else {
    // Compaction replaces the previous record of this key, so this one must cover its versions too.
    batch.put(deleteSubjectRecord(subject, all.at(-1)!.version));
  }
  return versions.map(({ version }) => version);
}
