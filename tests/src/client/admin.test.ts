// Admin requests against a running broker.
import { type Acl, createAcls, deleteAcls, describeAcls, parseOperation } from '../../../src/client/acls';
import { useAdminBroker } from '../../support/admin-broker';

const admin = useAdminBroker();

describe('ACLs', () => {
  const acl: Acl = {
    resourceType: 'TOPIC',
    name: 'orders-',
    patternType: 'PREFIXED',
    principal: 'User:alice',
    host: '*',
    operation: 'DESCRIBE_CONFIGS',
    permission: 'DENY',
  };

  test('an ACL is listed once when several filters match it, and deleted by an exact filter only', async () => {
    const { cluster } = admin;
    await createAcls(cluster, [acl]);
    const matching = { resourceType: 'TOPIC', name: 'orders-eu', patternType: 'MATCH' } as const;
    expect(await describeAcls(cluster, [matching, { principal: 'User:alice' }])).toEqual([acl]);
    expect(await deleteAcls(cluster, [{ ...acl, patternType: 'LITERAL' }])).toEqual([]);
    expect(await deleteAcls(cluster, [acl])).toEqual([acl]);
    expect(await describeAcls(cluster, [{}])).toEqual([]);
  });

  test('a rejected ACL is an error', async () => {
    await expect(createAcls(admin.cluster, [{ ...acl, principal: 'alice' }])).rejects.toThrow(
      'INVALID_REQUEST',
    );
  });

  test.each(['DescribeConfigs', 'DESCRIBE_CONFIGS', ' describe-configs'])('%s names an operation', (text) => {
    expect(parseOperation(text)).toBe('DESCRIBE_CONFIGS');
  });
});
