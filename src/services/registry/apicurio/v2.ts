/** The calls that Apicurio's serializers and converters make to `/apis/registry/v2`. */
import { version } from '../../../version';
import { readBody, readText } from '../routing/body';
import { type Call, type Route, route } from '../routing/call';
import { headerOf } from '../routing/dispatch';
import { schemaNotFound, subjectNotFound } from '../state/errors';
import { requireString } from '../state/fields';
import type { SubjectVersion } from '../state/types';
import * as artifacts from './artifacts';

/** Without dates: old clients read only `+0000` as the zone, and new ones only `Z`. No serializer uses them. */
const metadataOf = (artifact: artifacts.Artifact, found: SubjectVersion) => ({
  ...artifacts.versionFields(artifact, found),
  id: artifact.artifactId,
  type: artifacts.typeOf(found.schema),
  createdBy: '',
});

/** The body is the schema, or an envelope with references. */
async function readContent(call: Call): Promise<artifacts.Content> {
  const common = {
    type: headerOf(call.request, 'x-registry-artifacttype'),
    isCanonical: call.flag('canonical'),
  };
  if (!headerOf(call.request, 'content-type')?.includes('.extended+json'))
    return { ...common, text: await readText(call), references: [] };
  const { content, references } = await readBody(call);
  return {
    ...common,
    text: requireString(content, 'content'),
    references: artifacts.readReferences(references),
  };
}

async function createArtifact(call: Call): Promise<unknown> {
  const artifactId = headerOf(call.request, 'x-registry-artifactid');
  const artifact = artifacts.artifactOf(call, 'register', call.params.group, artifactId);
  const values = { FAIL: 'fail', RETURN: 'return-latest', UPDATE: 'add', RETURN_OR_UPDATE: 'add' } as const;
  const creation = {
    ifExists: artifacts.readIfExists(call, values),
    version: headerOf(call.request, 'x-registry-version'),
  };
  return metadataOf(artifact, await artifacts.create(call, artifact, await readContent(call), creation));
}

function getMetadata(call: Call): unknown {
  const artifact = artifacts.artifactOf(call, 'read');
  return metadataOf(artifact, artifacts.findVersion(call, artifact));
}

async function findByContent(call: Call): Promise<unknown> {
  const artifact = artifacts.artifactOf(call, 'read');
  const found = await artifacts.findContent(call, artifact, await readContent(call));
  if (found !== null) return metadataOf(artifact, found);
  throw call.state.latest(artifact.subject) === null ? subjectNotFound(artifact.subject) : schemaNotFound();
}

const contentById = (call: Call) =>
  artifacts.contentOf(call, artifacts.schemaOfId(call), call.flag('dereference'));

const contentByVersion = (call: Call) =>
  artifacts.contentOf(call, artifacts.schemaOfVersion(call), call.flag('dereference'));

const ARTIFACT = '/groups/:group/artifacts/:artifact';

export const v2Routes: readonly Route[] = [
  ...['globalIds', 'contentIds'].flatMap((kind) => [
    route(`GET /ids/${kind}/:id?dereference`, 'local-first', contentById),
    route(`GET /ids/${kind}/:id/references`, 'local-first', (call) =>
      artifacts.referencesOf(artifacts.schemaOfId(call)),
    ),
  ]),
  route('POST /groups/:group/artifacts?ifExists&canonical', 'current-or-hit', createArtifact),
  route(`GET ${ARTIFACT}?dereference`, 'current', contentByVersion),
  route(`GET ${ARTIFACT}/meta`, 'current', getMetadata),
  route(`POST ${ARTIFACT}/meta?canonical`, 'current-or-hit', findByContent),
  route(`GET ${ARTIFACT}/versions/:version?dereference`, 'current-or-hit', contentByVersion),
  route(`GET ${ARTIFACT}/versions/:version/meta`, 'current-or-hit', getMetadata),
  route(`GET ${ARTIFACT}/versions/:version/references`, 'current-or-hit', (call) =>
    artifacts.referencesOf(artifacts.schemaOfVersion(call)),
  ),
  route('GET /system/info', 'none', () => ({ name: 'Pyralog', version })),
];
