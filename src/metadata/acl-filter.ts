/** Matches ACLs against the filters of DescribeAcls and DeleteAcls. */
import type { AclFilter, AclImage, NewAcl } from './types';

export const AclCode = {
  unknown: 0,
  any: 1,
  /** Patterns that apply to a name: its own, prefixes of it, and `*`. */
  match: 2,
  literal: 3,
  prefixed: 4,
  deny: 2,
  allow: 3,
} as const;

/** Highest codes that this version of Kafka knows. */
const RESOURCE_TYPE_MAX = 7;
const OPERATION_MAX = 15;

export const isResourceType = (code: number): boolean => code > AclCode.any && code <= RESOURCE_TYPE_MAX;
export const isOperation = (code: number): boolean => code > AclCode.any && code <= OPERATION_MAX;

/** Equal for ACLs that differ only in their id. */
export function aclKey(acl: NewAcl): string {
  const { host, operation, patternType, permissionType, principal, resourceName, resourceType } = acl;
  return JSON.stringify([
    resourceType,
    resourceName,
    patternType,
    principal,
    host,
    operation,
    permissionType,
  ]);
}

const isAny = (code: number): boolean => code === AclCode.any;

/** null if the filter is valid. */
export function filterProblem(filter: AclFilter): string | null {
  const { operation, patternType, permissionType, resourceType } = filter;
  const isKnownPattern = patternType >= AclCode.any && patternType <= AclCode.prefixed;
  if (!(isAny(resourceType) || isResourceType(resourceType)) || !isKnownPattern)
    return 'Unknown patternFilter.';
  const isKnownPermission = permissionType >= AclCode.any && permissionType <= AclCode.allow;
  return (isAny(operation) || isOperation(operation)) && isKnownPermission ? null : 'Unknown entryFilter.';
}

export function matchesFilter(acl: AclImage, filter: AclFilter): boolean {
  const is = <Name extends 'resourceType' | 'operation' | 'permissionType'>(name: Name): boolean =>
    isAny(filter[name]) || filter[name] === acl[name];
  const isEqual = (name: 'principal' | 'host'): boolean =>
    filter[name] === null || filter[name] === acl[name];
  return (
    is('resourceType') &&
    is('operation') &&
    is('permissionType') &&
    isEqual('principal') &&
    isEqual('host') &&
    matchesPattern(acl, filter)
  );
}

function matchesPattern(acl: AclImage, { patternType, resourceName: name }: AclFilter): boolean {
  const isExact = isAny(patternType) || patternType === acl.patternType;
  if (!isExact && patternType !== AclCode.match) return false;
  if (name === null) return true;
  if (isExact) return name === acl.resourceName;
  return acl.patternType === AclCode.prefixed
    ? name.startsWith(acl.resourceName)
    : name === acl.resourceName || acl.resourceName === '*';
}
