/** The routes of Confluent's API. A test keeps docs/guides/registry.openapi.yaml equal to this table. */
import { version } from '../../../version';
import { type Route, route } from '../routing/call';
import * as ids from './ids';
import * as settings from './settings';
import * as subjects from './subjects';

const PAGE = 'offset&limit';
const RENDERING = 'format&referenceFormat&findTags';
const VERSIONS = '/subjects/:subject/versions';

export const routes: readonly Route[] = [
  route(`GET /schemas/ids/:id?subject&${RENDERING}&fetchMaxId&includeSubjects`, 'local-first', ids.getById),
  route('GET /schemas/ids/:id/schema?subject&format', 'local-first', ids.getTextById),
  route(`GET /schemas/ids/:id/subjects?subject&deleted&${PAGE}`, 'current', ids.listSubjectsOfId),
  route(`GET /schemas/ids/:id/versions?subject&deleted&${PAGE}`, 'current', ids.listVersionsOfId),
  route('GET /schemas/guids/:guid?format', 'local-first', ids.getByGuid),
  route('GET /schemas/guids/:guid/ids', 'current', ids.listIdsOfGuid),
  route('GET /schemas/types', 'none', () => ['JSON', 'PROTOBUF', 'AVRO']),
  route(`GET /schemas?subjectPrefix&aliases&deleted&latestOnly&ruleType&${PAGE}`, 'current', ids.listSchemas),

  route(`GET /subjects?subjectPrefix&deleted&deletedOnly&${PAGE}`, 'current', subjects.listSubjects),
  route('POST /subjects/:subject?normalize&format&deleted', 'current-or-hit', subjects.lookUp),
  route('DELETE /subjects/:subject?permanent', 'current', subjects.deleteSubject),
  route('GET /subjects/:subject/metadata?key&value&format&deleted', 'current', subjects.getByMetadata),
  route(`GET ${VERSIONS}?deleted&deletedOnly&deletedAsNegative&${PAGE}`, 'current', subjects.listVersions),
  route(`POST ${VERSIONS}?normalize&format`, 'current-or-hit', subjects.register),
  route(`GET ${VERSIONS}/:version?deleted&${RENDERING}`, 'current-or-hit', subjects.getVersion),
  route(`DELETE ${VERSIONS}/:version?permanent`, 'current', subjects.deleteVersion),
  route(`GET ${VERSIONS}/:version/schema?deleted&format`, 'current-or-hit', subjects.getVersionText),
  route(`GET ${VERSIONS}/:version/referencedby?deleted&${PAGE}`, 'current', subjects.listReferrers),
  // Redpanda also has this spelling.
  route(`GET ${VERSIONS}/:version/referencedBy?deleted&${PAGE}`, 'current', subjects.listReferrers),
  route(`POST ${VERSIONS}/:version/tags`, 'none', subjects.editTags),
  route(`POST /compatibility${VERSIONS}?verbose&normalize`, 'current', subjects.testCompatibility),
  route(`POST /compatibility${VERSIONS}/:version?verbose&normalize`, 'current', subjects.testCompatibility),

  ...['', '/:subject'].flatMap((scope) => [
    route(`GET /config${scope}?defaultToGlobal`, 'current', settings.getConfig),
    route(`PUT /config${scope}`, 'none', settings.updateConfig),
    route(`DELETE /config${scope}`, 'current', settings.deleteConfig),
    route(`GET /mode${scope}?defaultToGlobal`, 'current', settings.getMode),
    route(`PUT /mode${scope}?force`, 'none', settings.setMode),
    route(`DELETE /mode${scope}?recursive`, 'current', settings.deleteMode),
  ]),
  route(`GET /contexts?contextPrefix&${PAGE}`, 'current', settings.listContexts),
  route('DELETE /contexts/:context', 'none', settings.deleteContext),

  route('GET /', 'none', () => ({})),
  route('POST /', 'none', () => ({})),
  route('GET /v1/metadata/id', 'none', ({ server }) => ({
    scope: {
      path: [],
      clusters: { 'kafka-cluster': server.clusterId(), 'schema-registry-cluster': 'schema-registry' },
    },
  })),
  route('GET /v1/metadata/version', 'none', () => ({ version, commitId: 'pyralog' })),
  route('GET /v1/metadata/deployment', 'none', () => ({ attributes: [] })),
  // Redpanda's health check.
  route('GET /status/ready', 'current', () => ({})),
  // Serializers ask for these first, and use the subject TOPIC-value if there are none.
  route('GET /associations/resources/:namespace/:name', 'none', () => []),
  route('GET /associations/resources/:name', 'none', () => []),
  route('GET /associations/subjects/:name', 'none', () => []),
];
