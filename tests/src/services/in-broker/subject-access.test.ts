import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { Authorizer } from '../../../../src/security/authorizer/authorizer';
import { subjectAccessOf } from '../../../../src/services/in-broker/subject-access';
import type { RegistryAction } from '../../../../src/services/registry/access';
import { ruleOf } from '../../../support/acls';
import { lineLogger } from '../../../support/fixtures';

const ACTIONS: readonly RegistryAction[] = [
  'describe',
  'read',
  'register',
  'delete',
  'describe-config',
  'alter-config',
];
const config = defaultBrokerConfig();

test.each([
  ['read topic orders', 'orders-value', 'describe read'],
  ['write topic orders', 'orders-key', 'describe read register'],
  ['write topic orders', ':.staging:orders-value', 'describe read register'],
  ['delete topic orders', 'orders-value', 'describe delete'],
  ['all topic orders', 'orders-value-value', ''],
  ['all topic orders', 'orders-com.example.Order', ''],
  ['describe topic orders*', 'orders-com.example.Order', 'describe'],
  ['all topic com.example.Order', 'com.example.Order', ACTIONS.join(' ')],
  ['all topic *', null, ''],
  ['all topic *', ':.staging:', ''],
  ['all topic *', ':.__GLOBAL:', ''],
  ['all cluster kafka-cluster', 'orders-value', ''],
  ['all cluster kafka-cluster', null, ACTIONS.join(' ')],
])('the ACL "%s" allows on the subject %s: %s', (rule, subject, allowed) => {
  const { resourcePatternType: patternType, ...acl } = ruleOf(`allow alice ${rule}`);
  const rules = new Map([['id', { ...acl, patternType }]]);
  const authorizer = new Authorizer({ config, logger: lineLogger([]), rules: () => rules });
  const principal = { type: 'User', name: 'alice' };
  const access = subjectAccessOf(
    authorizer.permissionsOf({ principal, remoteAddress: '127.0.0.1', request: 'HTTP' }),
  );
  for (const check of [access.may, access.sees])
    expect(ACTIONS.filter((action) => check(action, subject)).join(' ')).toBe(allowed);
});
