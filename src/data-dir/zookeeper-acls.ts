/** An import cannot read ACLs from ZooKeeper. It must not leave topics open that they have protected. */
import type { BrokerConfig } from '../config/broker-config';
import { booleanValue } from '../config/keys';

export const ACLS_IN_ZOOKEEPER =
  'its ACLs are in ZooKeeper, and without them allow.everyone.if.no.acl.found=true would open every topic. Set it to false until you have added the ACLs again';

const hasAuthorizer = (config: BrokerConfig): boolean =>
  (config.value('authorizer.class.name')?.trim() ?? '') !== '';

export const allowsEveryoneWithoutAcls = (config: BrokerConfig): boolean =>
  hasAuthorizer(config) && booleanValue(config.value('allow.everyone.if.no.acl.found')!);
