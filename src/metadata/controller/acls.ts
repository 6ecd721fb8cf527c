/** Controller operations on the rules of the authorizer (KIP-801). */
import { ErrorCode } from '../../../protocol';
import { AclCode, filterProblem, isOperation, isResourceType, matchesFilter } from '../acl-filter';
import type { MetadataRecord } from '../records';
import { refused } from '../refused';
import { randomUuid } from '../topic-id';
import type { AclFilter, AclImage, NewAcl, RemovedAcls, Verdict } from '../types';
import type { ControllerContext, ControllerOutcome, ControllerState } from './state';

/** A rule that exists already succeeds and changes nothing. */
export function createAcls(
  { image }: Pick<ControllerState, 'image'>,
  { acls }: { readonly acls: readonly NewAcl[] },
  { random }: Pick<ControllerContext, 'random'>,
): ControllerOutcome<readonly Verdict[]> {
  const known = new Set([...image.acls.values()].map(keyOf));
  const records: MetadataRecord[] = [];
  const response = acls.map((acl): Verdict => {
    const problem = problemOf(acl);
    if (problem !== null) return refused(ErrorCode.INVALID_REQUEST, problem);
    const key = keyOf(acl);
    if (!known.has(key)) records.push({ kind: 'acl', acl: { ...acl, id: randomUuid(random) } });
    known.add(key);
    return { errorCode: ErrorCode.NONE, errorMessage: null };
  });
  return { records, response };
}

export function deleteAcls(
  { image }: Pick<ControllerState, 'image'>,
  { filters }: { readonly filters: readonly AclFilter[] },
): ControllerOutcome<readonly RemovedAcls[]> {
  const removed = new Set<string>();
  const response = filters.map((filter): RemovedAcls => {
    const problem = filterProblem(filter);
    if (problem !== null) return { ...refused(ErrorCode.INVALID_REQUEST, problem), acls: [] };
    const acls = [...image.acls.values()].filter((acl) => matchesFilter(acl, filter));
    for (const { id } of acls) removed.add(id);
    return { errorCode: ErrorCode.NONE, errorMessage: null, acls };
  });
  return { records: [...removed].map((id) => ({ kind: 'remove-acl', id })), response };
}

function keyOf(acl: NewAcl | AclImage): string {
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

function problemOf(acl: NewAcl): string | null {
  const { operation, patternType, permissionType, principal, resourceName, resourceType } = acl;
  if (!isResourceType(resourceType)) return `Invalid resourceType ${resourceType}`;
  if (patternType !== AclCode.literal && patternType !== AclCode.prefixed)
    return `Invalid patternType ${patternType}`;
  if (!isOperation(operation)) return `Invalid operation ${operation}`;
  if (permissionType !== AclCode.deny && permissionType !== AclCode.allow)
    return `Invalid permissionType ${permissionType}`;
  if (resourceName === '') return 'Resource name should not be empty';
  // Such a rule would never apply.
  return /^[^:]+:./.test(principal)
    ? null
    : `The principal ${principal} has no type: write User:${principal}`;
}
