/** Tells the page which actions the ACLs would refuse, and why. The requests are authorized again when they are made. */
import { CLUSTER_NAME, Operation, Resource } from '../../../security/authorizer/actions';
import type { GroupDenials, TopicDenials } from './api';
import type { Denial } from './common-api';
import type { Context } from './context';

type Requester = Pick<Context, 'permissions' | 'principal'>;

const OPERATIONS = {
  Read: Operation.read,
  Write: Operation.write,
  Delete: Operation.delete,
  Alter: Operation.alter,
  AlterConfigs: Operation.alterConfigs,
} as const;

export const denialOf = (
  { permissions, principal }: Requester,
  operation: keyof typeof OPERATIONS,
  type: 'topic' | 'group',
  name: string,
  isLogged = false,
): Denial =>
  permissions[isLogged ? 'may' : 'sees'](OPERATIONS[operation], Resource[type], name)
    ? null
    : `${principal} has no ${operation} permission on ${type} ${name}`;

export const clusterDenial = (
  { permissions, principal }: Requester,
  operation: 'Alter' | 'AlterConfigs',
): Denial =>
  permissions.sees(OPERATIONS[operation], Resource.cluster, CLUSTER_NAME)
    ? null
    : `${principal} has no ${operation} permission on the cluster`;

export const creationDenial = ({ permissions, principal }: Requester): Denial =>
  permissions.sees(Operation.create, Resource.cluster, CLUSTER_NAME) ||
  permissions.mayAny(Operation.create, Resource.topic)
    ? null
    : `${principal} has no Create permission on the cluster or on any topic`;

export function topicDenials(requester: Requester, topic: string): TopicDenials {
  const empty = denialOf(requester, 'Delete', 'topic', topic);
  return {
    download: denialOf(requester, 'Read', 'topic', topic),
    produce: denialOf(requester, 'Write', 'topic', topic),
    addPartitions: denialOf(requester, 'Alter', 'topic', topic),
    configure: denialOf(requester, 'AlterConfigs', 'topic', topic),
    empty,
    delete: requester.permissions.sees(Operation.delete, Resource.cluster, CLUSTER_NAME) ? null : empty,
  };
}

/** @param isLogged  false for a preview. */
export function resetDenial(
  requester: Requester,
  group: string,
  partitions: readonly { readonly topic: string }[],
  isLogged: boolean,
): Denial {
  let denial = denialOf(requester, 'Read', 'group', group, isLogged);
  for (const { topic } of partitions) denial ??= denialOf(requester, 'Read', 'topic', topic, isLogged);
  return denial;
}

export const groupDenials = (requester: Requester, group: string): GroupDenials => ({
  reset: denialOf(requester, 'Read', 'group', group),
  delete: denialOf(requester, 'Delete', 'group', group),
});
