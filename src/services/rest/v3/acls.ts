/** v3: access control lists. */
import {
  type Acl,
  type AclFilter,
  aclNames,
  createAcls,
  deleteAcls,
  describeAcls,
} from '../../../client/admin/acls';
import { badRequest } from '../errors';
import type { Fields } from '../fields';
import { NO_CONTENT, type RestRoute, respond } from '../routing/route';
import { bodyOf, clusterRoute, listResponse, type Scope, urlOf } from './resources';

/** The names in the API, by the names in the client. */
const FIELDS = {
  resourceType: 'resource_type',
  name: 'resource_name',
  patternType: 'pattern_type',
  principal: 'principal',
  host: 'host',
  operation: 'operation',
  permission: 'permission',
} as const;
const ENUMS = ['resourceType', 'patternType', 'operation', 'permission'] as const;
const KEYS = Object.keys(FIELDS) as readonly (keyof Acl)[];

function filterOf(fields: Fields, required: readonly (keyof Acl)[]): AclFilter {
  const entries = KEYS.flatMap((key) => {
    const choices: readonly string[] | undefined = aclNames[key as (typeof ENUMS)[number]];
    const value =
      choices === undefined ? fields.name(FIELDS[key]) : fields.choice(FIELDS[key], choices.slice(1));
    if (!value && required.includes(key)) throw badRequest(`${fields.pathOf(FIELDS[key])} is required`);
    return value ? [[key, value]] : [];
  });
  return Object.fromEntries(entries);
}

function aclOf(fields: Fields): Acl {
  const acl = filterOf(fields, KEYS) as Acl;
  const vague = ENUMS.find((key) => acl[key] === 'ANY' || acl[key] === 'MATCH');
  if (vague !== undefined)
    throw badRequest(`${fields.pathOf(FIELDS[vague])} may be ${acl[vague]} only in a search`);
  return acl;
}

const fieldsOf = (acl: Acl): Record<string, string> =>
  Object.fromEntries(KEYS.map((key) => [FIELDS[key], acl[key]]));

const aclUrl = (scope: Scope, acl: Acl): string =>
  `${urlOf(scope, ['acls'])}?${new URLSearchParams(fieldsOf(acl))}`;

const aclJson = (scope: Scope, acl: Acl): unknown => ({
  kind: 'KafkaAcl',
  metadata: { self: aclUrl(scope, acl) },
  cluster_id: scope.clusterId,
  ...fieldsOf(acl),
});

export const aclRoutes: readonly RestRoute[] = [
  clusterRoute('GET', '/acls', async (call) => {
    const filter = filterOf(call.query, []);
    await call.request.memory.reserveListing('acls');
    return listResponse(call, 'KafkaAcl', await describeAcls(call.cluster, [filter]), (acl) =>
      aclJson(call, acl),
    );
  }),
  clusterRoute('POST', '/acls', async (call) => {
    const acl = aclOf(bodyOf(call, Object.values(FIELDS)));
    await createAcls(call.cluster, [acl]);
    return { status: 201, headers: { location: aclUrl(call, acl) }, body: [] };
  }),
  // Some of the filter is required, so that a bare DELETE does not remove every ACL.
  clusterRoute('DELETE', '/acls', async (call) => {
    const filter = filterOf(call.query, ENUMS);
    await call.request.memory.reserveListing('acls');
    const deleted = await deleteAcls(call.cluster, [filter]);
    return respond(call, { data: deleted.map((acl) => aclJson(call, acl)) });
  }),
  clusterRoute('POST', '/acls:batch', async (call) => {
    const body = bodyOf(call, ['data']);
    await createAcls(
      call.cluster,
      (body.objects('data', Object.values(FIELDS)) ?? body.missing('data')).map(aclOf),
    );
    return NO_CONTENT;
  }),
];
