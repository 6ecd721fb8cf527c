/** The routes below `/schemas`. */

import { heapBytesOf } from '../../../http/json';
import { type Call, RawBody } from '../routing/call';
import { readableAmong } from '../routing/permissions';
import { rulesOf } from '../state/content';
import { RegistryError, RegistryErrorCode, schemaNotFound } from '../state/errors';
import { parseInt32, unlessEmpty } from '../state/fields';
import { splitSubject } from '../state/names';
import { resolveAlias } from '../state/scopes';
import type { StoredSchema, SubjectVersion } from '../state/types';
import { schemaWithId } from '../subject-names';
import { contentJson, formatted, renderingOf, statusJson, versionJson } from './bodies';
import { prefixFilter, SCHEMAS_PAGE_MAX } from './subjects';

const holdersOf = (call: Call, { context, id }: StoredSchema) => call.state.versionsById(context, id);

/** A version that has the id, of the `subject` parameter if possible. */
function findId(call: Call): SubjectVersion {
  const id = parseInt32(call.params.id!);
  if (id === null) throw new RegistryError(RegistryErrorCode.NOT_FOUND, 'A schema id is a 32-bit integer');
  const subject = call.qualify(call.text('subject') ?? '');
  const schema = schemaWithId(call.state, id, subject);
  if (schema === null) throw schemaNotFound(id);
  const holders = holdersOf(call, schema);
  const { name } = splitSubject(resolveAlias(call.state, subject));
  const own = name === '' ? undefined : holders.findLast((each) => splitSubject(each.subject).name === name);
  return own !== undefined && call.access.sees('read', own.subject)
    ? own
    : readableAmong(call, holders, String(id));
}

export async function getById(call: Call): Promise<unknown> {
  const fetchesMaxId = call.flag('fetchMaxId');
  // Karapace's parameter.
  const includesSubjects = call.flag('includeSubjects');
  if (fetchesMaxId || includesSubjects) await call.registry.catchUp();
  const found = findId(call);
  const { subject, version, schema } = found;
  const maxId = fetchesMaxId ? call.state.maxId(schema.context) : undefined;
  const content = contentJson(schema, await renderingOf(call, schema));
  const subjects = includesSubjects ? [...usesOf(call, schema, false).keys()].sort() : undefined;
  // This list is printed in one piece.
  if (subjects !== undefined) call.request.memory?.chargeListing(heapBytesOf(subjects));
  return { subject, version, ...content, maxId, subjects, ...statusJson(found) };
}

export async function getTextById(call: Call): Promise<RawBody> {
  return new RawBody(await formatted(call, findId(call).schema));
}

/** The highest version of each subject that has the schema. */
function usesOf(call: Call, schema: StoredSchema, deleted: boolean): ReadonlyMap<string, number> {
  const versions = new Map<string, number>();
  for (const { subject, version, isDeleted } of holdersOf(call, schema)) {
    if ((deleted || !isDeleted) && call.access.sees('describe', subject))
      versions.set(subject, Math.max(version, versions.get(subject) ?? 0));
  }
  return versions;
}

function usesOfId(call: Call): readonly { subject: string; version: number }[] {
  const versions = usesOf(call, findId(call).schema, call.flag('deleted'));
  return call
    .page([...versions.keys()].sort())
    .map((subject) => ({ subject, version: versions.get(subject)! }));
}

export const listVersionsOfId = usesOfId;

export const listSubjectsOfId = (call: Call): unknown => usesOfId(call).map(({ subject }) => subject);

export async function getByGuid(call: Call): Promise<unknown> {
  const guid = call.params.guid!;
  const holders = call.registry.findGuid(guid).flatMap((schema) => holdersOf(call, schema));
  if (holders.length === 0) throw schemaNotFound(guid);
  const found = readableAmong(call, holders, guid);
  return {
    ...contentJson(found.schema, { text: await formatted(call, found.schema) }),
    ...statusJson(found),
  };
}

export function listIdsOfGuid(call: Call): unknown {
  return call.registry
    .findGuid(call.params.guid!)
    .filter((schema) => holdersOf(call, schema).some(({ subject }) => call.access.sees('read', subject)))
    .map(({ context, id }) => ({ context, id }));
}

/** By target: the aliases that match the prefix. */
function aliasesOf(
  call: Call,
  matches: (subject: string) => boolean,
): ReadonlyMap<string, readonly string[]> {
  const aliases = new Map<string, string[]>();
  for (const [scope, { alias }] of call.state.configs()) {
    if (scope === null || alias === undefined || !matches(scope) || !call.access.sees('describe', scope))
      continue;
    const target = resolveAlias(call.state, scope);
    const names = aliases.get(target) ?? [];
    names.push(scope);
    aliases.set(target, names);
  }
  return aliases;
}

export function listSchemas(call: Call): unknown {
  const { state, access } = call;
  const matches = prefixFilter(call, '');
  const aliases = call.flag('aliases') ? aliasesOf(call, matches) : null;
  const [deleted, latestOnly, ruleType] = [
    call.flag('deleted'),
    call.flag('latestOnly'),
    call.text('ruleType'),
  ];
  const versions = state
    .sortedSubjects()
    .filter((subject) => (matches(subject) || aliases?.has(subject)) && access.sees('read', subject))
    .flatMap((subject) => {
      const visible = state.versions(subject).filter(({ isDeleted }) => deleted || !isDeleted);
      return latestOnly ? visible.slice(-1) : visible;
    })
    .filter(({ schema }) => !ruleType || rulesOf(schema.ruleSet).some(({ type }) => type === ruleType));
  return call.page(versions, SCHEMAS_PAGE_MAX).map((each) => ({
    ...versionJson(each),
    aliases: unlessEmpty(aliases?.get(each.subject)?.toSorted() ?? []),
  }));
}
