import { openConnectWarning } from '../../../../src/services/admin/console-policy';
import { ClusterWorld } from '../../../support/cluster-world';

const ACLS = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'admin.host': '0.0.0.0',
};

test.each([
  [{}, true],
  [{ 'console.connect.url': '' }, false],
  [{ 'admin.host': 'localhost' }, false],
  [{ 'console.mode': 'read-only' }, false],
  [{ 'console.mode': 'off' }, false],
  [ACLS, false],
  [{ ...ACLS, 'allow.everyone.if.no.acl.found': 'true' }, true],
])('with %j, the start warns of open connector controls: %s', async (settings, warns) => {
  const cluster = new ClusterWorld({
    nodeIds: [1],
    config: { 'console.connect.url': 'http://connect.invalid', ...settings },
  });
  await cluster.start();
  expect(openConnectWarning(cluster.broker(1).services) !== null).toBe(warns);
});
