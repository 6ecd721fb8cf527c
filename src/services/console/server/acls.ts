/** Lists and changes ACLs, and explains the authorizer's decisions. */
import { isIP } from 'node:net';
import {
  type Acl,
  type AclResourceType,
  type AclTerms,
  aclDoubt,
  aclMistake,
  aclNames,
  clusterResource,
  createAcls,
  decodeAcl,
  deleteAcls,
  describeAcls,
  principalNamed,
  supportedOperations,
  unmatchedPart,
} from '../../../client/admin/acls';
import { optionWith } from '../../../text/command-line';
import type { Calls } from './api';
import type { Change } from './common-api';
import { type Context, changedBy, connectionOptions, demandOnCluster } from './context';
import { clusterDenial } from './denials';
import { ConsoleError, invalid } from './errors';
import { type Input, isName } from './input';
import { checkAclChange } from './lockout';
import { shownCommand } from './shown-commands';

const RESOURCE_OPTIONS: Readonly<Partial<Record<AclResourceType, string>>> = {
  TOPIC: '--topic',
  GROUP: '--group',
  CLUSTER: '--cluster',
  TRANSACTIONAL_ID: '--transactional-id',
  DELEGATION_TOKEN: '--delegation-token',
  USER: '--user-principal',
};
const RESOURCE_TYPES = Object.keys(RESOURCE_OPTIONS) as AclResourceType[];

const FORM_TERMS: AclTerms = {
  host: 'The host',
  topic: 'The name',
  prefixed: 'the pattern "prefixed"',
  repeat: 'add a separate ACL',
};

const spelled = (name: string): string => name.toLowerCase().replaceAll('_', '-');

export async function listAcls(_input: Input, context: Context): Promise<Calls['acls']['response']> {
  const { authorizer } = context.broker.services;
  demandOnCluster(context, 'Describe');
  await context.memory.reserveListing('acls');
  return {
    hasAuthorizer: authorizer !== null,
    acls: authorizer === null ? [] : [...(await describeAcls(context.cluster, [{}]))],
    operations: Object.fromEntries(RESOURCE_TYPES.map((type) => [type, [...supportedOperations(type)]])),
    denial: clusterDenial(context, 'Alter'),
  };
}

function resourceIn(input: Input): Pick<Acl, 'name' | 'resourceType'> {
  const resourceType = input.choice('resourceType', RESOURCE_TYPES);
  const name = resourceType === 'CLUSTER' ? clusterResource.name : input.name('name');
  if (name === '') throw invalid('name: it must not be empty');
  return { resourceType, name };
}

function principalIn(input: Input): string {
  if (input.name('principal') === '') throw invalid('principal: it must not be empty');
  return principalNamed(input.name('principal'));
}

/** One for each operation. */
function aclsIn(input: Input): Acl[] {
  const common = {
    ...resourceIn(input),
    patternType: input.choice('patternType', ['LITERAL', 'PREFIXED']),
    principal: principalIn(input),
    host: input.has('host') ? input.name('host') : '*',
    permission: input.choice('permission', ['ALLOW', 'DENY']),
  };
  const operations = [...new Set(input.list('operations', isName))];
  if (operations.length === 0) throw invalid('operations: choose at least one');
  return operations.map((name) => {
    const operation = aclNames.operation.slice(2).find((known) => known === name);
    if (operation === undefined) throw invalid(`operations: there is no operation ${name}`);
    return { ...common, operation };
  });
}

function commandOptions(acls: readonly Acl[]): string[] {
  const { host, name, patternType, permission, principal, resourceType } = acls[0]!;
  return [
    ...optionWith(permission === 'ALLOW' ? '--allow' : '--deny', principal),
    ...(resourceType === 'CLUSTER' ? ['--cluster'] : optionWith(RESOURCE_OPTIONS[resourceType]!, name)),
    ...(patternType === 'PREFIXED' ? ['--prefixed'] : []),
    '--operation',
    acls.map(({ operation }) => spelled(operation)).join(),
    ...optionWith('--host', host),
  ];
}

export async function addAcls(input: Input, context: Context): Promise<Change> {
  const acls = aclsIn(input);
  for (const acl of acls) {
    const supported = supportedOperations(acl.resourceType);
    const mistake = supported.includes(acl.operation)
      ? (aclMistake(acl, FORM_TERMS) ?? unmatchedPart(acl, FORM_TERMS))
      : `A ${spelled(acl.resourceType)} supports ${supported.map(spelled).join(', ')}`;
    if (mistake !== null) throw invalid(mistake);
  }
  checkAclChange(context, 'add', acls);
  await createAcls(context.cluster, acls);
  const doubt = aclDoubt(acls[0]!, FORM_TERMS);
  return {
    ...changedBy(context, 'acl add', [], commandOptions(acls)),
    ...(doubt !== null && { note: `${doubt}.` }),
  };
}

export async function removeAcls(input: Input, context: Context): Promise<Change> {
  const acls = aclsIn(input);
  checkAclChange(context, 'remove', acls);
  if ((await deleteAcls(context.cluster, acls)).length === 0)
    throw new ConsoleError('not-found', 'There is no such ACL');
  return changedBy(context, 'acl remove', [], commandOptions(acls));
}

/** It tells what the list of ACLs and the broker's settings do, so it needs the permissions for both. */
export async function explainAccess(input: Input, context: Context): Promise<Calls['access']['response']> {
  demandOnCluster(context, 'Describe');
  demandOnCluster(context, 'DescribeConfigs');
  const { name, resourceType } = resourceIn(input);
  const [principal, host] = [principalIn(input), input.name('host')];
  const operation = input.choice('operation', supportedOperations(resourceType).slice(1));
  if (isIP(host) === 0) throw invalid('host: expected the IP address of a client');
  const { authorizer } = context.broker.services;
  if (authorizer === null)
    return {
      isAllowed: true,
      reason: 'The broker has no authorizer, so every client may do everything.',
      rule: null,
      command: null,
    };
  const codes = [aclNames.operation.indexOf(operation), aclNames.resourceType.indexOf(resourceType)] as const;
  const { basis, isAllowed } = authorizer.explain(principal, host, ...codes, name);
  const rule = typeof basis === 'string' ? null : decodeAcl(basis, basis);
  const reason =
    rule !== null
      ? `This ACL ${isAllowed ? 'allows it' : 'denies it, whatever others allow'}:`
      : {
          'super-user': `${principal} is in super.users.`,
          'no-rules': `No ACL names this resource, and allow.everyone.if.no.acl.found is ${isAllowed}.`,
          'other-rules': `ACLs name this resource, but none allows ${spelled(operation)} to ${principal} from ${host}.`,
        }[basis as string]!;
  const missing: Acl = {
    name,
    resourceType,
    operation,
    principal,
    host: '*',
    patternType: 'LITERAL',
    permission: 'ALLOW',
  };
  const command =
    isAllowed || rule !== null
      ? null
      : shownCommand('acl add', [], [...commandOptions([missing]), ...connectionOptions(context)]);
  return { isAllowed, reason, rule, command };
}
