/** The routes below `/subjects` and `/compatibility`. */
import { readBody } from '../routing/body';
import { type Call, RawBody } from '../routing/call';
import { authorizeReferences } from '../routing/permissions';
import { propertyOf } from '../state/content';
import {
  RegistryError,
  RegistryErrorCode,
  schemaNotFound,
  subjectNotFound,
  versionNotFound,
} from '../state/errors';
import { parseInt32 } from '../state/fields';
import { ALL_CONTEXTS, splitSubject } from '../state/names';
import type { SubjectVersion } from '../state/types';
import { namesakes } from '../subject-names';
import { contentJson, formatted, readSchemaInput, renderingOf, versionJson } from './bodies';

export const SCHEMAS_PAGE_MAX = 1000;

/** -1 for the latest. */
function versionParam(call: Call): number {
  const text = call.params.version!.trim();
  const version = text.toLowerCase() === 'latest' ? -1 : (parseInt32(text) ?? 0);
  if (version > 0 || version === -1) return version;
  const message = `Invalid version '${text}': expected a number from 1 to 2147483647, or "latest"`;
  throw new RegistryError(RegistryErrorCode.INVALID_VERSION, message);
}

const versionsOf = (call: Call, subject: string, includesDeleted: boolean): readonly SubjectVersion[] =>
  call.state.versions(subject).filter(({ isDeleted }) => includesDeleted || !isDeleted);

const missing = (
  call: Call,
  subject: string,
  includesDeleted: boolean,
  error: RegistryError,
): RegistryError =>
  versionsOf(call, subject, includesDeleted).length === 0 ? subjectNotFound(subject) : error;

/** Matches subjects with the `subjectPrefix` parameter. A prefix stays within its context, unless it starts with `:*:`. */
export function prefixFilter(call: Call, fallback: string): (subject: string) => boolean {
  const text = call.text('subjectPrefix') ?? (call.hasContext ? '' : fallback);
  if (text === ALL_CONTEXTS) return () => true;
  if (text.startsWith(ALL_CONTEXTS))
    return (subject) => splitSubject(subject).name.startsWith(text.slice(ALL_CONTEXTS.length));
  if (text.startsWith(':.') && !text.includes(':', 2))
    return (subject) => splitSubject(subject).context.startsWith(text.slice(1));
  const prefix = splitSubject(call.qualify(text));
  return (subject) => {
    const { context, name } = splitSubject(subject);
    return context === prefix.context && name.startsWith(prefix.name);
  };
}

export function listSubjects(call: Call): unknown {
  const { state, access } = call;
  const [deletedOnly, deleted] = [call.flag('deletedOnly'), call.flag('deleted')];
  const matches = prefixFilter(call, ALL_CONTEXTS);
  const subjects = state.sortedSubjects().filter((subject) => {
    if (!matches(subject)) return false;
    const isLive = state.latest(subject) !== null;
    return (deletedOnly ? !isLive : isLive || deleted) && access.sees('describe', subject);
  });
  return call.page(subjects);
}

export function listVersions(call: Call): unknown {
  const subject = call.subject('describe');
  const [deletedOnly, deleted] = [call.flag('deletedOnly'), call.flag('deleted')];
  const versions = versionsOf(call, subject, deleted || deletedOnly);
  if (versions.length === 0) throw subjectNotFound(subject);
  if (call.flag('deletedAsNegative'))
    return call.page(
      call.state.versions(subject).map(({ version, isDeleted }) => (isDeleted ? -version : version)),
    );
  return call.page(
    versions.filter(({ isDeleted }) => isDeleted || !deletedOnly).map(({ version }) => version),
  );
}

function findVersion(call: Call, includesDeleted: boolean): SubjectVersion {
  const subject = call.subject('read');
  const version = versionParam(call);
  // The latest version is unknown while the writer is unreachable.
  if (version === -1 && call.writerError !== null) throw call.writerError;
  for (const name of namesakes(call.state, subject)) {
    const found = version === -1 ? call.state.latest(name) : call.state.version(name, version);
    if (found === null || (found.isDeleted && !includesDeleted)) continue;
    if (name === subject || call.access.sees('read', name)) return found;
  }
  throw missing(call, subject, includesDeleted, versionNotFound(version));
}

export async function getVersion(call: Call): Promise<unknown> {
  const found = findVersion(call, call.flag('deleted'));
  return versionJson(found, await renderingOf(call, found.schema));
}

export async function getVersionText(call: Call): Promise<RawBody> {
  return new RawBody(await formatted(call, findVersion(call, call.flag('deleted')).schema));
}

export function listReferrers(call: Call): unknown {
  const { subject, version } = findVersion(call, true);
  const deleted = call.flag('deleted');
  const referrers = call.state
    .referrers(subject, version)
    .filter((each) => (deleted || !each.isDeleted) && call.access.sees('describe', each.subject));
  const ids = [...new Set(referrers.map(({ schema }) => schema))].map(({ id }) => id);
  return call.page(
    ids.sort((a, b) => a - b),
    SCHEMAS_PAGE_MAX,
  );
}

export async function getByMetadata(call: Call): Promise<unknown> {
  const subject = call.subject('read');
  const deleted = call.flag('deleted');
  const values = call.all('value');
  const wanted = [
    ...new Map(
      call
        .all('key')
        .slice(0, values.length)
        .map((key, index) => [key, values[index]]),
    ),
  ];
  const found = versionsOf(call, subject, deleted).findLast(
    ({ schema: { metadata } }) =>
      metadata !== null && wanted.every(([key, value]) => propertyOf(metadata, key) === value),
  );
  if (found === undefined) throw missing(call, subject, deleted, schemaNotFound());
  return versionJson(found, { text: await formatted(call, found.schema) });
}

export async function register(call: Call): Promise<unknown> {
  const subject = call.subject('register');
  const fields = await readBody(call);
  const input = readSchemaInput(fields);
  authorizeReferences(call, subject, input);
  const options = { normalize: call.flag('normalize'), onRejected: call.request.onRejected };
  const explain = (error: unknown): never => {
    const isInvalid = error instanceof RegistryError && error.errorCode === RegistryErrorCode.INVALID_SCHEMA;
    if (!isInvalid || typeof fields.schemaType === 'string') throw error;
    throw new RegistryError(error.errorCode, `${error.message} (without a schemaType, the type is AVRO)`);
  };
  const found =
    call.writerError === null
      ? await call.registry.registerAs(subject, input, options).catch(explain)
      : await call.registry.submit(subject, input, options).findRegistered();
  if (found === null) throw call.writerError;
  const { schema, version } = found;
  return { id: schema.id, version, ...contentJson(schema, { text: await formatted(call, schema) }) };
}

export async function lookUp(call: Call): Promise<unknown> {
  const { registry } = call;
  const subject = call.subject('read');
  const input = readSchemaInput(await readBody(call));
  authorizeReferences(call, subject, input);
  const deleted = call.flag('deleted');
  const work = registry.newWork();
  for (const name of namesakes(call.state, subject)) {
    const isOwn = name === subject;
    if (!isOwn && (call.state.versions(name).length === 0 || !call.access.sees('read', name))) continue;
    try {
      const match = await registry
        .submit(name, input, { normalize: call.flag('normalize') }, work)
        .lookUp(deleted);
      if (match === null) continue;
      const json = versionJson(match.version, { text: await formatted(call, match.version.schema) });
      // Confluent sends these fields only for a match that it had to search for.
      return match.isExact ? { ...json, ts: undefined, deleted: undefined } : json;
    } catch (error) {
      // Another context may lack the references.
      if (isOwn || !isInvalidSchema(error)) throw error;
    }
  }
  throw missing(call, subject, deleted, schemaNotFound());
}

const isInvalidSchema = (error: unknown): error is RegistryError =>
  error instanceof RegistryError && error.errorCode === RegistryErrorCode.INVALID_SCHEMA;

export async function testCompatibility(call: Call): Promise<unknown> {
  const subject = call.subject('read');
  const fields = await readBody(call);
  let previous = versionsOf(call, subject, false);
  if (call.params.version !== undefined) {
    const version = versionParam(call);
    previous = version === -1 ? previous.slice(-1) : previous.filter((each) => each.version === version);
    if (version !== -1 && previous.length === 0) throw versionNotFound(version);
  }
  const verbose = call.flag('verbose');
  let messages: readonly string[];
  try {
    const input = readSchemaInput(fields);
    authorizeReferences(call, subject, input);
    messages = await call.registry
      .submit(subject, input, { normalize: call.flag('normalize') })
      .test(previous);
  } catch (error) {
    if (!verbose || !isInvalidSchema(error)) throw error;
    messages = [error.message];
  }
  return { is_compatible: messages.length === 0, messages: verbose ? messages : undefined };
}

export async function deleteSubject(call: Call): Promise<readonly number[]> {
  const subject = call.subject('delete');
  const result = await call.registry.write({
    kind: 'delete-subject',
    subject,
    isPermanent: call.flag('permanent'),
  });
  return result.kind === 'deleted' ? result.versions : [];
}

export async function deleteVersion(call: Call): Promise<unknown> {
  const subject = call.subject('delete');
  const version = versionParam(call);
  const isPermanent = call.flag('permanent');
  const result = await call.registry.write({ kind: 'delete-version', subject, version, isPermanent });
  return result.kind === 'deleted' ? result.versions[0] : version;
}

export function editTags(call: Call): never {
  call.subject('register');
  const message = 'Editing tags is not supported; register a version that has them in its schema or metadata';
  throw new RegistryError(RegistryErrorCode.INVALID_REQUEST, message);
}
