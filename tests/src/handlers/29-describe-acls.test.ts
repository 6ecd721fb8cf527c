import { DescribeAclsRequest, DescribeAclsResponse } from '../../../protocol';
import { ruleOf, startWithAuthorizer } from '../../support/acls';
import { servedVersions, startSimulatedBroker } from '../../support/simulated-broker';

const SECURITY_DISABLED = 54;

test('every version learns that there is no authorizer', async () => {
  const broker = await startSimulatedBroker();
  for (const version of servedVersions(29)) {
    const response = await broker.request(DescribeAclsRequest, DescribeAclsResponse, version, {
      resourceTypeFilter: 1,
      resourceNameFilter: null,
      patternTypeFilter: 1,
      principalFilter: null,
      hostFilter: null,
      operation: 1,
      permissionType: 1,
    });
    expect(response).toMatchObject({ errorCode: SECURITY_DISABLED, resources: [] });
  }
});

test('with one, the rules that match a filter are listed by resource', async () => {
  const { asAlice, asBob } = await startWithAuthorizer();
  const rules = [
    'allow alice describe cluster kafka-cluster',
    'allow carol read topic orders',
    'deny * read topic or*',
  ];
  await asBob(30, 3, {
    creations: [...rules, 'allow alice write topic orders', 'allow dora all topic *'].map(ruleOf),
  });
  const all = {
    resourceTypeFilter: 2,
    resourceNameFilter: null,
    patternTypeFilter: 1,
    principalFilter: null,
    hostFilter: null,
    operation: 1,
    permissionType: 1,
  };
  const found = async (filter: object): Promise<string[]> => {
    const { resources } = (await asAlice(29, 3, { ...all, ...filter })) as DescribeAclsResponse;
    return resources.map(
      ({ acls, patternType, resourceName }) =>
        `${resourceName} ${patternType}: ${acls.map(({ operation, principal }) => `${principal} ${operation}`).sort()}`,
    );
  };
  const [orders, prefix, any] = ['orders 3: User:alice 4,User:carol 3', 'or 4: User:* 3', '* 3: User:dora 2'];
  expect((await found({})).sort()).toEqual([any, prefix, orders]);
  expect(await found({ resourceNameFilter: 'orders' })).toEqual([orders]);
  // 2 asks for what decides about this name.
  const deciding = await found({ resourceNameFilter: 'orders', patternTypeFilter: 2 });
  expect(deciding.sort()).toEqual([any, prefix, orders]);
  expect(await found({ principalFilter: 'User:carol', hostFilter: '*' })).toEqual(['orders 3: User:carol 3']);
  expect(await found({ permissionType: 2 })).toEqual([prefix]);
  expect(await asAlice(29, 3, { ...all, operation: 99 })).toMatchObject({ errorCode: 42, resources: [] });
});
