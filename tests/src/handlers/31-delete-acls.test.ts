import { DeleteAclsRequest, DeleteAclsResponse } from '../../../protocol';
import { ruleOf, startWithAuthorizer } from '../../support/acls';
import { servedVersions, startSimulatedBroker } from '../../support/simulated-broker';

const SECURITY_DISABLED = 54;

test('every version learns for each filter that there is no authorizer', async () => {
  const broker = await startSimulatedBroker();
  const filter = {
    resourceTypeFilter: 1,
    resourceNameFilter: null,
    patternTypeFilter: 1,
    principalFilter: null,
    hostFilter: null,
    operation: 1,
    permissionType: 1,
  };
  for (const version of servedVersions(31)) {
    const request = async (filters: readonly (typeof filter)[]) =>
      (await broker.request(DeleteAclsRequest, DeleteAclsResponse, version, { filters })).filterResults;
    expect(await request([filter, filter])).toMatchObject([
      { errorCode: SECURITY_DISABLED, matchingAcls: [] },
      { errorCode: SECURITY_DISABLED, matchingAcls: [] },
    ]);
    expect(await request([])).toEqual([]);
  }
});

test('with one, the rules that match are gone and returned, also after a restart', async () => {
  const { asBob, broker } = await startWithAuthorizer();
  await asBob(30, 3, { creations: ['a', 'b', 'b*'].map((name) => ruleOf(`allow alice read topic ${name}`)) });
  const filter = {
    resourceTypeFilter: 2,
    resourceNameFilter: 'b',
    patternTypeFilter: 3,
    principalFilter: null,
    hostFilter: null,
    operation: 1,
    permissionType: 1,
  };
  expect(await asBob(31, 3, { filters: [filter, { ...filter, operation: 0 }] })).toMatchObject({
    filterResults: [
      { errorCode: 0, matchingAcls: [{ resourceName: 'b', patternType: 3, principal: 'User:alice' }] },
      { errorCode: 42, matchingAcls: [] },
    ],
  });
  const again = await broker.restart('power');
  const { acls } = again.broker.services.metadata.image;
  const left = [...acls.values()].map(({ patternType, resourceName }) => `${resourceName} ${patternType}`);
  expect(left.sort()).toEqual(['a 3', 'b 4']);
});
