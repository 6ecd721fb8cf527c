/**
 * Checks permissions before a request gets memory or a consumer instance. The brokers authorize each operation again,
 * so these checks need only be necessary conditions. Each returns null or the error.
 */
import { CLUSTER_NAME, Operation, Resource } from '../../security/authorizer/actions';
import type { Permissions } from '../../security/authorizer/permissions';
import { RestError, RestErrorCode } from './errors';

const unless = (isAllowed: boolean, message: string): RestError | null =>
  isAllowed ? null : new RestError(RestErrorCode.FORBIDDEN, message);

export const writeDenial = (permissions: Permissions, topic: string): RestError | null =>
  unless(permissions.sees(Operation.write, Resource.topic, topic), `No Write permission on topic ${topic}`);

export const readDenial = (
  permissions: Permissions,
  type: 'group' | 'topic',
  name: string,
): RestError | null =>
  unless(permissions.may(Operation.read, Resource[type], name), `No Read permission on ${type} ${name}`);

/** An instance that is assigned its partitions and commits nothing needs no permission on its group. */
export const instanceDenial = (permissions: Permissions, group: string): RestError | null =>
  unless(
    permissions.mayAny(Operation.read, Resource.topic) ||
      permissions.may(Operation.describe, Resource.group, group),
    `A consumer instance needs Describe on group ${group}, or Read on a topic`,
  );

export const administrationDenial = (permissions: Permissions): RestError | null =>
  unless(
    [Operation.create, Operation.alter, Operation.alterConfigs].some(
      (operation) =>
        permissions.sees(operation, Resource.cluster, CLUSTER_NAME) ||
        permissions.mayAny(operation, Resource.topic),
    ),
    'No Create, Alter or AlterConfigs permission on the cluster or on any topic',
  );
