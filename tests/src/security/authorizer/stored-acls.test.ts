import { CreateAclsRequest, CreateAclsResponse } from '../../../../protocol';
import { STANDARD_AUTHORIZER } from '../../../../src/config/protections';
import { authorizerSettings, ruleOf, startWithAuthorizer } from '../../../support/acls';
import { ClusterWorld } from '../../../support/cluster-world';
import { plainListener } from '../../../support/sasl';

test('a broker with ACLs starts only with an authorizer, or with the statement that it has none', async () => {
  const { asBob, broker } = await startWithAuthorizer();
  await asBob(30, 3, { creations: [ruleOf('deny alice all topic payroll')] });
  await expect(broker.restart('process', plainListener)).rejects.toThrow(
    /^The cluster has ACLs, but this node has no authorizer/,
  );
  const open = await broker.restart('process', { ...plainListener, 'authorizer.class.name': 'none' });
  expect(open.broker.services.authorizer).toBeNull();
  const secured = await open.restart('process', authorizerSettings);
  expect(secured.broker.services.metadata.image.acls.size).toBe(1);
});

test.each([false, true])('a node cannot join without the authorizer; its disk is new: %s', async (isNew) => {
  const secured = { 'authorizer.class.name': STANDARD_AUTHORIZER, 'super.users': 'User:ANONYMOUS' };
  const cluster = new ClusterWorld();
  await cluster.until(Promise.all([1, 2, 3].map((nodeId) => cluster.launch(nodeId, secured))));
  await cluster.stop(3);
  if (isNew) cluster.wipe(3);
  await cluster.request(1, CreateAclsRequest, CreateAclsResponse, 3, {
    creations: [ruleOf('deny alice all topic payroll')],
  });
  await expect(cluster.until(cluster.launch(3))).rejects.toThrow('this node has no authorizer');
});

test('after its ACLs are deleted, a broker needs no authorizer', async () => {
  const { asBob, broker } = await startWithAuthorizer();
  const rule = ruleOf('deny alice all topic payroll');
  await asBob(30, 3, { creations: [rule] });
  const anything = { resourceNameFilter: null, principalFilter: null, hostFilter: null };
  await asBob(31, 3, {
    filters: [{ ...anything, resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 }],
  });
  expect((await broker.restart('process', plainListener)).broker.services.authorizer).toBeNull();
});
