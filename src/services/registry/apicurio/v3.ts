/** The calls that Apicurio's serializers and converters make to `/apis/registry/v3`. */
import { version } from '../../../version';
import { readBody, readText } from '../routing/body';
import { type Call, forbidden, type Route, route } from '../routing/call';
import { subjectNotFound } from '../state/errors';
import { readString, requireObject, requireString } from '../state/fields';
import type { StoredSchema, SubjectVersion } from '../state/types';
import * as artifacts from './artifacts';

const PAGE_DEFAULT = 20;

/** Dates beyond this one have no four-digit year. */
const TIMESTAMP_MS_MAX = Date.UTC(9999, 11, 31);

function metadataOf(artifact: artifacts.Artifact, found: SubjectVersion) {
  const createdOn = new Date(Math.min(Math.max(found.timestampMs ?? 0, 0), TIMESTAMP_MS_MAX)).toISOString();
  return {
    ...artifacts.versionFields(artifact, found),
    artifactId: artifact.artifactId,
    artifactType: artifacts.typeOf(found.schema),
    owner: '',
    createdOn,
    modifiedBy: '',
    modifiedOn: createdOn,
  };
}

async function createArtifact(call: Call): Promise<unknown> {
  // The subject is named in the body.
  const isDenied = call.access.mayAny?.('register') === false;
  const body = await readBody(call, isDenied ? forbidden(call.access, 'register', 'any subject') : null);
  const artifact = artifacts.artifactOf(
    call,
    'register',
    call.params.group,
    readString(body.artifactId, 'artifactId'),
  );
  const first = requireObject(body.firstVersion, 'firstVersion');
  const { content, references, encoding } = requireObject(first.content, 'firstVersion.content');
  if (first.isDraft === true || encoding || call.flag('dryRun'))
    throw artifacts.badRequest('Drafts, dry runs and encoded content are not supported');
  const found = await artifacts.create(
    call,
    artifact,
    {
      text: requireString(content, 'firstVersion.content.content'),
      type: readString(body.artifactType, 'artifactType'),
      references: artifacts.readReferences(references),
      isCanonical: call.flag('canonical'),
    },
    {
      ifExists: artifacts.readIfExists(call, {
        FAIL: 'fail',
        CREATE_VERSION: 'add',
        FIND_OR_CREATE_VERSION: 'add',
      }),
      version: readString(first.version, 'firstVersion.version'),
    },
  );
  const metadata = metadataOf(artifact, found);
  const { version: _version, globalId: _globalId, contentId: _contentId, state: _state, ...rest } = metadata;
  return { artifact: rest, version: metadata };
}

function getMetadata(call: Call): unknown {
  const artifact = artifacts.artifactOf(call, 'read');
  return metadataOf(artifact, artifacts.findVersion(call, artifact));
}

function listVersions(call: Call): unknown {
  const artifact = artifacts.artifactOf(call, 'describe');
  const live = call.state.versions(artifact.subject).filter(({ isDeleted }) => !isDeleted);
  if (live.length === 0) throw subjectNotFound(artifact.subject);
  const page = call.page(live).slice(0, call.text('limit') ? undefined : PAGE_DEFAULT);
  return { count: live.length, versions: page.map((each) => metadataOf(artifact, each)) };
}

/** Searches one artifact, and returns its newest match. */
async function searchByContent(call: Call): Promise<unknown> {
  const artifact = artifacts.artifactOf(call, 'read', call.text('groupId'), call.text('artifactId'));
  const found = await artifacts.findContent(call, artifact, {
    text: await readText(call),
    type: call.text('artifactType'),
    references: [],
    isCanonical: call.flag('canonical'),
  });
  if (found === null && call.writerError !== null) throw call.writerError;
  return found === null ? { count: 0, versions: [] } : { count: 1, versions: [metadataOf(artifact, found)] };
}

function getContent(call: Call, schema: StoredSchema): unknown {
  const mode = call.text('references') || 'PRESERVE';
  if (mode !== 'PRESERVE' && mode !== 'DEREFERENCE')
    throw artifacts.badRequest('references must be PRESERVE or DEREFERENCE');
  return artifacts.contentOf(call, schema, mode === 'DEREFERENCE');
}

const VERSIONS = '/groups/:group/artifacts/:artifact/versions';

export const v3Routes: readonly Route[] = [
  ...['globalIds', 'contentIds'].flatMap((kind) => [
    route(`GET /ids/${kind}/:id?references`, 'local-first', (call) =>
      getContent(call, artifacts.schemaOfId(call)),
    ),
    route(`GET /ids/${kind}/:id/references`, 'local-first', (call) =>
      artifacts.referencesOf(artifacts.schemaOfId(call)),
    ),
  ]),
  route('POST /groups/:group/artifacts?ifExists&canonical&dryRun', 'current-or-hit', createArtifact),
  route(`GET ${VERSIONS}?offset&limit`, 'current', listVersions),
  route(`GET ${VERSIONS}/:version`, 'current-or-hit', getMetadata),
  route(`GET ${VERSIONS}/:version/content?references`, 'current-or-hit', (call) =>
    getContent(call, artifacts.schemaOfVersion(call)),
  ),
  route(`GET ${VERSIONS}/:version/references`, 'current-or-hit', (call) =>
    artifacts.referencesOf(artifacts.schemaOfVersion(call)),
  ),
  route('POST /search/versions?groupId&artifactId&artifactType&canonical', 'current-or-hit', searchByContent),
  route('GET /system/info', 'none', () => ({ name: 'Pyralog', version })),
];
