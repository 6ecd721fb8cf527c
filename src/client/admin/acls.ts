/** Access control lists: describes, creates and deletes them, and knows which ones a producer or consumer needs. */
import {
  CreateAclsRequest,
  CreateAclsResponse,
  DeleteAclsRequest,
  DeleteAclsResponse,
  DescribeAclsRequest,
  DescribeAclsResponse,
  MetadataRequest,
  MetadataResponse,
} from '../../../protocol';
import type { Cluster } from '../cluster';
import { check } from '../errors';

// In each list the index is the code in the protocol.
const resourceTypes = [
  'UNKNOWN',
  'ANY',
  'TOPIC',
  'GROUP',
  'CLUSTER',
  'TRANSACTIONAL_ID',
  'DELEGATION_TOKEN',
  'USER',
] as const;
const patternTypes = ['UNKNOWN', 'ANY', 'MATCH', 'LITERAL', 'PREFIXED'] as const;
const permissions = ['UNKNOWN', 'ANY', 'DENY', 'ALLOW'] as const;
const operations = [
  'UNKNOWN',
  'ANY',
  'ALL',
  'READ',
  'WRITE',
  'CREATE',
  'DELETE',
  'ALTER',
  'DESCRIBE',
  'CLUSTER_ACTION',
  'DESCRIBE_CONFIGS',
  'ALTER_CONFIGS',
  'IDEMPOTENT_WRITE',
  'CREATE_TOKENS',
  'DESCRIBE_TOKENS',
  'TWO_PHASE_COMMIT',
] as const;

/** The values of each field of an ACL that has a fixed set; the first is UNKNOWN. */
export const aclNames = {
  resourceType: resourceTypes,
  patternType: patternTypes,
  operation: operations,
  permission: permissions,
} as const;

export type AclResourceType = (typeof resourceTypes)[number];
export type AclPatternType = (typeof patternTypes)[number];
export type AclOperation = (typeof operations)[number];

export interface AclResource {
  readonly resourceType: AclResourceType;
  readonly name: string;
  readonly patternType: AclPatternType;
}

export interface AclEntry {
  readonly principal: string;
  readonly host: string;
  readonly operation: AclOperation;
  readonly permission: (typeof permissions)[number];
}

export type Acl = AclResource & AclEntry;

/** A missing field matches every ACL. */
export type AclFilter = Partial<Acl>;

export const clusterResource: AclResource = {
  resourceType: 'CLUSTER',
  name: 'kafka-cluster',
  patternType: 'LITERAL',
};

type OperationTable = Readonly<Partial<Record<AclResourceType, readonly AclOperation[]>>>;

const configs = ['DESCRIBE_CONFIGS', 'ALTER_CONFIGS'] as const;
const supported: OperationTable = {
  TOPIC: ['READ', 'WRITE', 'CREATE', 'DELETE', 'ALTER', 'DESCRIBE', ...configs],
  GROUP: ['READ', 'DELETE', 'DESCRIBE', ...configs],
  CLUSTER: ['CREATE', 'ALTER', 'DESCRIBE', 'CLUSTER_ACTION', ...configs, 'IDEMPOTENT_WRITE'],
  TRANSACTIONAL_ID: ['WRITE', 'DESCRIBE', 'TWO_PHASE_COMMIT'],
  DELEGATION_TOKEN: ['DESCRIBE'],
  USER: ['CREATE_TOKENS', 'DESCRIBE_TOKENS'],
};

export const supportedOperations = (type: AclResourceType): readonly AclOperation[] => [
  'ALL',
  ...(supported[type] ?? []),
];

export type AclRole = 'producer' | 'consumer';

const roleTables: Readonly<Record<AclRole, OperationTable>> = {
  producer: { TOPIC: ['WRITE', 'CREATE', 'DESCRIBE'], TRANSACTIONAL_ID: ['WRITE', 'DESCRIBE'] },
  consumer: { TOPIC: ['READ', 'DESCRIBE'], GROUP: ['READ'] },
};

/** The operations that clients in these roles need on a resource; none if they do not use that type. */
export const roleOperations = (roles: readonly AclRole[], type: AclResourceType): readonly AclOperation[] => [
  ...new Set(roles.flatMap((role) => roleTables[role][type] ?? [])),
];

/** The operations that the client may perform on each topic. null: all topics. */
export async function authorizedOperations(
  cluster: Cluster,
  topics: readonly string[] | null,
): Promise<ReadonlyMap<string | null, readonly AclOperation[]>> {
  const response = await (await cluster.any()).send(
    { request: MetadataRequest, response: MetadataResponse },
    {
      topics: topics?.map((name) => ({ name })) ?? null,
      allowAutoTopicCreation: false,
      includeTopicAuthorizedOperations: true,
    },
  );
  const decode = (bits: number): readonly AclOperation[] =>
    operations.filter((_name, code) => (bits >> code) & 1);
  return new Map(response.topics.map((topic) => [topic.name, decode(topic.topicAuthorizedOperations)]));
}

/** Accepts `DescribeConfigs`, `DESCRIBE_CONFIGS` and `describe-configs`. */
export function parseOperation(text: string): AclOperation {
  const letters = (name: string): string => name.trim().replace(/[-_]/g, '').toUpperCase();
  return operations.find((name) => letters(name) === letters(text)) ?? 'UNKNOWN';
}

/** A name without a type stands for a user. */
export const principalNamed = (text: string): string => (/^[A-Za-z]+:/.test(text) ? text : `User:${text}`);

/** Rules out host names and wildcards within an address. The broker validates ranges. */
const ACL_HOST = /^(\*|(\d+\.){3}\d+|.*[:/].*)$/;
/** The broker compares a single address as text with the form that Java prints. */
const MATCHING_HOST =
  /^(?:\*|(?:(?:0|[1-9]\d{0,2})(?:\.(?!$)|$)){4}|(?:(?:0|[1-9a-f][\da-f]{0,3})(?::(?!$)|$)){8}|.*\/.*)$/;

/** How a message names the parts of an ACL, and the way to add a second one. */
export type AclTerms = Readonly<Record<'host' | 'topic' | 'prefixed' | 'repeat', string>>;

const OPTION_TERMS: AclTerms = {
  host: '--host',
  topic: '--topic',
  prefixed: '--prefixed',
  repeat: 'repeat the option',
};

export function unmatchedPart({ host, name, resourceType }: Acl, terms: AclTerms): string | null {
  if (!MATCHING_HOST.test(host))
    return `${terms.host} ${host} matches no client: leave out any port and leading zeros, and write an IPv6 address as a range, such as ::1/128`;
  return resourceType === 'TOPIC' && /[,\s]/.test(name)
    ? `${terms.topic} ${name} matches no topic: ${terms.repeat} for each topic`
    : null;
}

/** Why an ACL that is no mistake may still not do what its author meant; otherwise null. */
export function aclDoubt(acl: Acl, terms = OPTION_TERMS): string | null {
  // The commas of a distinguished name stand between attributes.
  return /^[^=]*,[^\s=][^=]*$/.test(acl.principal)
    ? `${acl.principal} is read as one user with a comma in the name: for several users, ${terms.repeat}`
    : unmatchedPart(acl, terms);
}

/** Why an ACL is rejected as one that would never apply to a request; otherwise null. */
export function aclMistake(acl: Acl, terms = OPTION_TERMS): string | null {
  const { host, name, patternType, permission, principal, resourceType } = acl;
  if (/^user:/i.test(principal) && !principal.startsWith('User:'))
    return `${principal} matches no client, because the type is case-sensitive: write User:${principal.slice('User:'.length)}`;
  if (!ACL_HOST.test(host))
    return `${terms.host} ${host} matches no client: use an IP address, a CIDR range or '*'`;
  // Such an ALLOW opens nothing, so a script may go on to add the ACLs that work.
  const unmatched = permission === 'DENY' ? unmatchedPart(acl, terms) : null;
  if (unmatched !== null) return unmatched;
  return resourceType === 'TOPIC' && name.endsWith('*') && (name !== '*' || patternType === 'PREFIXED')
    ? `${terms.topic} ${name} matches no topic: use '*' alone for all topics, or ${terms.prefixed} with a name without *`
    : null;
}

/** Equal for equal ACLs, and sorts them by resource, then by principal. */
export const aclKey = (acl: Acl): string =>
  [acl.resourceType, acl.name, acl.patternType, acl.principal, acl.host, acl.operation, acl.permission].join(
    '\0',
  );

/** Sorted, without duplicates. */
export const distinctAcls = (acls: readonly Acl[]): readonly Acl[] =>
  [...new Map(acls.map((acl) => [aclKey(acl), acl]))]
    .sort(([left], [right]) => (left < right ? -1 : 1))
    .map(([, acl]) => acl);

const encodeFilter = (filter: AclFilter) => ({
  resourceTypeFilter: resourceTypes.indexOf(filter.resourceType ?? 'ANY'),
  resourceNameFilter: filter.name ?? null,
  patternTypeFilter: patternTypes.indexOf(filter.patternType ?? 'ANY'),
  principalFilter: filter.principal ?? null,
  hostFilter: filter.host ?? null,
  operation: operations.indexOf(filter.operation ?? 'ANY'),
  permissionType: permissions.indexOf(filter.permission ?? 'ANY'),
});

export const decodeAcl = (
  resource: { readonly resourceType: number; readonly resourceName: string; readonly patternType: number },
  entry: Pick<AclEntry, 'principal' | 'host'> & {
    readonly operation: number;
    readonly permissionType: number;
  },
): Acl => ({
  resourceType: resourceTypes[resource.resourceType] ?? 'UNKNOWN',
  name: resource.resourceName,
  patternType: patternTypes[resource.patternType] ?? 'UNKNOWN',
  principal: entry.principal,
  host: entry.host,
  operation: operations[entry.operation] ?? 'UNKNOWN',
  permission: permissions[entry.permissionType] ?? 'UNKNOWN',
});

/** The ACLs that match at least one filter. @throws ResponseError */
export async function describeAcls(cluster: Cluster, filters: readonly AclFilter[]): Promise<readonly Acl[]> {
  const exchange = { request: DescribeAclsRequest, response: DescribeAclsResponse };
  const found: (readonly Acl[])[] = [];
  for (const filter of filters) {
    const response = await (await cluster.any()).send(exchange, encodeFilter(filter));
    check(response.errorCode, 'ACLs', response.errorMessage);
    for (const resource of response.resources)
      found.push(resource.acls.map((entry) => decodeAcl(resource, entry)));
  }
  return distinctAcls(found.flat());
}

/** @throws ResponseError  for the first ACL that was rejected; the others may have been created */
export async function createAcls(cluster: Cluster, acls: readonly Acl[]): Promise<void> {
  const creations = acls.map((acl) => ({
    resourceType: resourceTypes.indexOf(acl.resourceType),
    resourceName: acl.name,
    resourcePatternType: patternTypes.indexOf(acl.patternType),
    principal: acl.principal,
    host: acl.host,
    operation: operations.indexOf(acl.operation),
    permissionType: permissions.indexOf(acl.permission),
  }));
  const exchange = { request: CreateAclsRequest, response: CreateAclsResponse };
  await cluster.retrying(async () => {
    const { results } = await (await cluster.any()).send(exchange, { creations });
    for (const { errorCode, errorMessage } of results) check(errorCode, 'ACLs', errorMessage);
  });
}

/** Returns the deleted ACLs. @throws ResponseError */
export async function deleteAcls(cluster: Cluster, filters: readonly AclFilter[]): Promise<readonly Acl[]> {
  const exchange = { request: DeleteAclsRequest, response: DeleteAclsResponse };
  return cluster.retrying(async () => {
    const connection = await cluster.any();
    const { filterResults } = await connection.send(exchange, { filters: filters.map(encodeFilter) });
    const deleted = filterResults.flatMap(({ matchingAcls }) => matchingAcls);
    for (const { errorCode, errorMessage } of [...filterResults, ...deleted])
      check(errorCode, 'ACLs', errorMessage);
    return distinctAcls(deleted.map((acl) => decodeAcl(acl, acl)));
  });
}
