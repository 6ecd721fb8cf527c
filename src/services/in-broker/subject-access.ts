/** Kafka's ACLs have no resource for subjects, so a subject follows the ACLs of its topic. */

import { CLUSTER_NAME, Operation, Resource } from '../../security/authorizer/actions';
import { everyRight, type Permissions } from '../../security/authorizer/permissions';
import { type Principal, principalText } from '../../security/principal';
import { FULL_ACCESS, type RegistryAccess, type RegistryAction } from '../registry/access';
import { splitSubject } from '../registry/state/names';

/** The operation on a subject's topic, and the one on the cluster for a context or the whole registry. */
const operations: Readonly<Record<RegistryAction, readonly [onTopic: number, onCluster: number]>> = {
  describe: [Operation.describe, Operation.describe],
  read: [Operation.read, Operation.describe],
  register: [Operation.write, Operation.alter],
  delete: [Operation.delete, Operation.alter],
  'describe-config': [Operation.describeConfigs, Operation.describeConfigs],
  'alter-config': [Operation.alterConfigs, Operation.alterConfigs],
};

/** Empty for a context. */
export const topicOfSubject = (subject: string): string =>
  splitSubject(subject).name.replace(/(?<=.)-(?:key|value)$/s, '');

export function subjectAccessOf(permissions: Permissions, principal?: Principal): RegistryAccess {
  if (permissions === everyRight) return FULL_ACCESS;
  const decide = (check: 'may' | 'sees', action: RegistryAction, subject: string | null): boolean => {
    const [onTopic, onCluster] = operations[action];
    const topic = topicOfSubject(subject ?? '');
    if (topic === '') return permissions[check](onCluster, Resource.cluster, CLUSTER_NAME);
    // Serializers read the schemas that they write with.
    if (action === 'read' && permissions.sees(Operation.write, Resource.topic, topic)) return true;
    return permissions[check](onTopic, Resource.topic, topic);
  };
  return {
    principal: principal && principalText(principal),
    may: (action, subject) => decide('may', action, subject),
    mayAny: (action) => permissions.mayAny(operations[action][0], Resource.topic),
    sees: (action, subject) => decide('sees', action, subject),
  };
}
