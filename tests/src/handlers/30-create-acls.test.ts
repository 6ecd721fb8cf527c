import { CreateAclsRequest, CreateAclsResponse } from '../../../protocol';
import { newTopic, ruleOf, startWithAuthorizer } from '../../support/acls';
import { servedVersions, startSimulatedBroker } from '../../support/simulated-broker';

const SECURITY_DISABLED = 54;

test('every version learns for each rule that there is no authorizer', async () => {
  const broker = await startSimulatedBroker();
  const rule = {
    resourceType: 2,
    resourceName: 't',
    resourcePatternType: 3,
    principal: 'User:alice',
    host: '*',
    operation: 3,
    permissionType: 3,
  };
  for (const version of servedVersions(30)) {
    const request = async (creations: readonly (typeof rule)[]) =>
      (await broker.request(CreateAclsRequest, CreateAclsResponse, version, { creations })).results;
    expect((await request([rule, rule])).map(({ errorCode }) => errorCode)).toEqual([
      SECURITY_DISABLED,
      SECURITY_DISABLED,
    ]);
    expect(await request([])).toEqual([]);
  }
});

test('with one, each rule succeeds or fails by itself, and counts at once', async () => {
  const { asAlice, asBob, broker } = await startWithAuthorizer();
  const good = ruleOf('allow alice create topic a');
  const creations = [
    good,
    good,
    { ...good, resourceName: '' },
    { ...good, principal: 'alice' },
    { ...good, operation: 99 },
    { ...good, resourceType: 1 },
    { ...good, resourcePatternType: 2 },
    { ...good, permissionType: 1 },
    ruleOf('allow alice create cluster mine'),
  ];
  const { results } = (await asBob(30, 3, { creations })) as CreateAclsResponse;
  expect(results.map(({ errorCode, errorMessage }) => `${errorCode} ${errorMessage}`)).toEqual([
    '0 ',
    '0 ',
    '42 Resource name should not be empty',
    '42 The principal alice has no type: write User:alice',
    '42 Invalid operation 99',
    '42 Invalid resourceType 1',
    '42 Invalid patternType 2',
    '42 Invalid permissionType 1',
    '42 The only valid name for the CLUSTER resource is kafka-cluster',
  ]);
  expect(broker.broker.services.metadata.image.acls.size).toBe(1);
  expect(await asAlice(19, 7, { topics: [newTopic('a')] })).toMatchObject({ topics: [{ errorCode: 0 }] });
});

test('hosts are validated, and a range is enforced from its creation to its deletion', async () => {
  const { asAlice, asBob } = await startWithAuthorizer();
  const allow = ruleOf('allow alice create topic *');
  const deny = { ...ruleOf('deny alice create topic *'), host: '0.0.0.0/0' };
  const twoPhaseCommit = { ...ruleOf('allow alice write transactionalId x'), operation: 15 };
  const creations = [allow, deny, twoPhaseCommit, { ...allow, host: '' }, { ...allow, host: 'a/99' }];
  const { results } = (await asBob(30, 3, { creations })) as CreateAclsResponse;
  expect(results.map(({ errorCode }) => errorCode)).toEqual([0, 0, 0, 42, 42]);
  const createTopic = (name: string) => asAlice(19, 7, { topics: [newTopic(name)] });
  expect(await createTopic('a')).toMatchObject({ topics: [{ errorCode: 29 }] });
  const filter = { resourceTypeFilter: 2, resourceNameFilter: '*', patternTypeFilter: 3, operation: 5 };
  await asBob(31, 3, {
    filters: [{ ...filter, principalFilter: 'User:alice', hostFilter: deny.host, permissionType: 2 }],
  });
  expect(await createTopic('a')).toMatchObject({ topics: [{ errorCode: 0 }] });
  await asBob(30, 3, { creations: [deny] });
  expect(await createTopic('b')).toMatchObject({ topics: [{ errorCode: 29 }] });
});
