/**
 * Apicurio's artifacts as subjects. An artifact of the default group is the subject of its name, any other the
 * subject `group:name`. A schema's id serves as both its global id and its content id.
 */
import { CONNECT_KEYWORD, connectTextIn } from '../../../schema/connect-keyword';
import type { RegistryAction } from '../access';
import { type Call, RawBody } from '../routing/call';
import { authorizeReferences, readableAmong } from '../routing/permissions';
import type { SchemaInput } from '../schemas';
import {
  invalidSchema,
  RegistryError,
  RegistryErrorCode,
  schemaNotFound,
  subjectNotFound,
  versionNotFound,
} from '../state/errors';
import { parseInt32, readList, readString, requireObject, requireString } from '../state/fields';
import { contextOf, DEFAULT_CONTEXT, referencedSubject } from '../state/names';
import { nextVersion } from '../state/register';
import type { SchemaReference, StoredSchema, SubjectVersion } from '../state/types';

export const ARTIFACT_EXISTS = 409;

/** A look-up without references tries those of this many versions. */
const REFERENCE_LISTS_MAX = 20;

export interface Artifact {
  readonly groupId: string;
  readonly artifactId: string;
  readonly subject: string;
}

export const badRequest = (message: string): RegistryError =>
  new RegistryError(RegistryErrorCode.BAD_REQUEST, message);

/** Version 2 of the Java client sends a missing group as `null`. */
const isDefaultGroup = (groupId: string): boolean =>
  groupId === 'default' || groupId === 'null' || groupId === '';

const subjectOf = (groupId: string, artifactId: string): string =>
  isDefaultGroup(groupId) ? artifactId : `${groupId}:${artifactId}`;

export function artifactOf(
  call: Call,
  action: RegistryAction,
  groupId = call.params.group ?? 'default',
  artifactId = call.params.artifact,
): Artifact {
  if (!artifactId) throw badRequest('The request needs an artifact id');
  return { groupId, artifactId, subject: call.subject(action, subjectOf(groupId, artifactId)) };
}

/** Apicurio's ids are global, so they can stand for the ids of only one context. */
export function checkDefaultContext({ subject }: Artifact): void {
  if (contextOf(subject) !== DEFAULT_CONTEXT)
    throw badRequest(`Subject '${subject}' is outside the default context`);
}

function parseVersion(text: string): number {
  if (text === 'latest' || text === 'branch=latest') return -1;
  const version = parseInt32(text) ?? 0;
  if (version > 0) return version;
  throw new RegistryError(
    RegistryErrorCode.VERSION_NOT_FOUND,
    `Version ${text} not found: versions count from 1.`,
  );
}

/** Soft-deleted versions are read only as content, which the schemas that refer to them need. */
export function findVersion(call: Call, { subject }: Artifact, includesDeleted = false): SubjectVersion {
  const version = parseVersion(call.params.version ?? 'latest');
  if (version === -1 && call.writerError !== null) throw call.writerError;
  const found = version === -1 ? call.state.latest(subject) : call.state.version(subject, version);
  if (found !== null && (includesDeleted || !found.isDeleted)) return found;
  throw call.state.latest(subject) === null ? subjectNotFound(subject) : versionNotFound(version);
}

export const schemaOfVersion = (call: Call): StoredSchema =>
  findVersion(call, artifactOf(call, 'read'), true).schema;

export function schemaOfId(call: Call): StoredSchema {
  const id = call.params.id!;
  const holders = call.state.versionsById(DEFAULT_CONTEXT, parseInt32(id) ?? -1);
  if (holders.length === 0) throw schemaNotFound(id);
  return readableAmong(call, holders, id).schema;
}

const connectSchemaOf = ({ schemaType, schema }: StoredSchema): string | null =>
  schemaType === 'JSON' ? connectTextIn(schema) : null;

export const typeOf = (schema: StoredSchema): string =>
  connectSchemaOf(schema) === null ? schema.schemaType : 'KCONNECT';

export async function contentOf(call: Call, schema: StoredSchema, dereferences: boolean): Promise<RawBody> {
  const { schemaType, references } = schema;
  if (dereferences && references.length > 0 && schemaType !== 'AVRO')
    throw badRequest('Only Avro schemas can be dereferenced');
  const text =
    connectSchemaOf(schema) ?? (dereferences ? await call.registry.print(schema, 'resolved') : schema.schema);
  return new RawBody(text, {
    'content-type': schemaType === 'PROTOBUF' ? 'application/x-protobuf' : 'application/json',
    'x-registry-artifacttype': typeOf(schema),
  });
}

/** Every subject is an artifact of the default group, whichever group it was created in. */
export const referencesOf = ({ context, references }: StoredSchema): readonly object[] =>
  references.map(({ name, subject, version }) => ({
    groupId: 'default',
    artifactId: referencedSubject(context, subject),
    version: String(version),
    name,
  }));

/** Sorted, because clients send them in the order of a hash set, and the order is part of a schema's identity. */
export function readReferences(value: unknown): readonly SchemaReference[] {
  const references = readList(value, 'references', (item, path) => {
    const fields = requireObject(item, path);
    const groupId = readString(fields.groupId, `${path}.groupId`) ?? '';
    return {
      name: requireString(fields.name, `${path}.name`),
      subject: subjectOf(groupId, requireString(fields.artifactId, `${path}.artifactId`)),
      version: parseVersion(readString(fields.version, `${path}.version`) ?? 'latest'),
    };
  });
  const unique = new Map(references.map((each) => [JSON.stringify(each), each]));
  return [...unique.keys()].sort().map((key) => unique.get(key)!);
}

export interface Content {
  readonly text: string;
  /** If absent, the artifact's type, or a guess from the text. */
  readonly type: string | undefined;
  readonly references: readonly SchemaReference[];
  readonly isCanonical: boolean;
}

function inputOf(call: Call, { subject }: Artifact, { text, type, references }: Content): SchemaInput {
  const latest = call.state.latest(subject)?.schema;
  const guess = () => (!/^\s*[{["]/.test(text) ? 'PROTOBUF' : text.includes('"$schema"') ? 'JSON' : 'AVRO');
  const schemaType = type ?? (latest === undefined ? guess() : typeOf(latest));
  if (text.trim() === '') throw invalidSchema('the content is empty');
  if (schemaType === 'KCONNECT')
    return { schemaType: 'JSON', schema: JSON.stringify({ [CONNECT_KEYWORD]: text }) };
  if (schemaType !== 'AVRO' && schemaType !== 'JSON' && schemaType !== 'PROTOBUF')
    throw badRequest(
      `The artifact type ${schemaType.slice(0, 100)} is not supported; use AVRO, JSON, PROTOBUF or KCONNECT`,
    );
  const input: SchemaInput = { schemaType, schema: text, references };
  authorizeReferences(call, subject, input);
  return input;
}

/** Apicurio's clients search by text alone, even for a schema with imports. */
export async function findContent(
  call: Call,
  artifact: Artifact,
  content: Content,
): Promise<SubjectVersion | null> {
  const { registry } = call;
  const live = call.state.versions(artifact.subject).filter(({ isDeleted }) => !isDeleted);
  if (live.length === 0) return null;
  const input = inputOf(call, artifact, content);
  const stored =
    content.references.length > 0 ? [] : live.toReversed().map(({ schema }) => schema.references);
  const lists = new Map([content.references, ...stored].map((list) => [JSON.stringify(list), list]));
  const work = registry.newWork();
  for (const references of [...lists.values()].slice(0, REFERENCE_LISTS_MAX)) {
    for (const normalize of content.isCanonical ? [false, true] : [false]) {
      try {
        const match = await registry
          .submit(artifact.subject, { ...input, references }, { normalize }, work)
          .lookUp(false);
        if (match !== null) return match.version;
      } catch (error) {
        if (!(error instanceof RegistryError) || error.errorCode !== RegistryErrorCode.INVALID_SCHEMA)
          throw error;
      }
    }
  }
  return null;
}

export interface Creation {
  /** `add` returns the version that has this content already, if there is one. */
  readonly ifExists: 'fail' | 'return-latest' | 'add';
  readonly version: string | undefined;
}

export async function create(
  call: Call,
  artifact: Artifact,
  content: Content,
  creation: Creation,
): Promise<SubjectVersion> {
  checkDefaultContext(artifact);
  const { registry, writerError } = call;
  const { subject } = artifact;
  const input = inputOf(call, artifact, content);
  const latest = call.state.latest(subject);
  if (writerError !== null && creation.ifExists !== 'add') throw writerError;
  if (latest !== null && creation.ifExists === 'fail')
    throw new RegistryError(ARTIFACT_EXISTS, `Artifact '${artifact.artifactId}' already exists`);
  if (latest !== null && creation.ifExists === 'return-latest') return latest;
  const options = { normalize: content.isCanonical, onRejected: call.request.onRejected };
  if (writerError !== null || creation.version !== undefined) {
    const known = await registry.submit(subject, input, options).findRegistered();
    if (known !== null) return known;
    if (writerError !== null) throw writerError;
    const next = nextVersion(call.state, subject);
    if (creation.version !== String(next))
      throw badRequest(`Versions are consecutive numbers: the next one is ${next}, not ${creation.version}`);
  }
  return registry.registerAs(subject, input, options);
}

export function readIfExists(
  call: Call,
  values: Readonly<Record<string, Creation['ifExists']>>,
): Creation['ifExists'] {
  const text = call.text('ifExists') || 'FAIL';
  if (!Object.hasOwn(values, text))
    throw badRequest(`ifExists must be one of ${Object.keys(values).join(', ')}`);
  return values[text]!;
}

/** The fields of a version that both versions of the API have. */
export function versionFields(artifact: Artifact, { version, schema }: SubjectVersion) {
  checkDefaultContext(artifact);
  return {
    groupId: isDefaultGroup(artifact.groupId) ? undefined : artifact.groupId,
    version: String(version),
    globalId: schema.id,
    contentId: schema.id,
    state: 'ENABLED',
  };
}
